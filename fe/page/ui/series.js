// What can be drawn of a result.

import {timeUnits} from './axes.js';
import {isIdentifier} from './parts.js';

/**
 * @typedef {import('./requests.js').Result} Result
 * @typedef {{at: number, label: string, value: number | null, text: string}} Point
 * @typedef {{name: string, points: Point[]}} Series
 *
 * @typedef {object} Drawing
 * @property {'time' | 'number' | 'name'} over what the points are placed by: names get bars, the others lines
 * @property {string} title
 * @property {Series[]} series
 * @property {boolean} timeSeries says that no series has two values at one time
 */

const mostBars = 50;
const stamp = /^(\d{4}-\d\d)(-\d\d)?(?:[ T](\d\d:\d\d(?::\d\d)?)(\.\d+)?([-+]\d\d:\d\d)?)?$/;

/**
 * timeOf reads a date as UTC, so that the axis shows the times of the rows in every zone.
 * @param {string | null} text
 * @returns {number} milliseconds, NaN for what is no date
 */
export function timeOf(text) {
  const [, month, day = '-01', clock = '00:00', fraction = '0'] = text?.match(stamp) ?? [];
  return month ? Date.parse(`${month}${day}T${clock}Z`) + 1e3 * Number(fraction) : NaN;
}

/** @param {string | null | undefined} text a date, which has an offset if it is a TIMESTAMPTZ */
const offsetOf = text => -Date.parse(`1970-01-01T00:00${text?.match(stamp)?.[5] ?? 'Z'}`);

// A step is compared with this many before it and after it, since a sender may change its interval.
const nearSteps = 20;
// Numbers from here on are taken for Unix times.
const leastUnixTime = 1e9;

/** @param {number[]} values */
const median = values => [...values].sort((a, b) => a - b)[(values.length - 1) >> 1];

/**
 * longestStep that is no gap: one missing point makes a gap among even steps, but only a long silence among uneven ones.
 * @param {number[]} steps
 */
function longestStep(steps) {
  const usual = median(steps);
  return 1.5 * usual + 10 * median(steps.map(step => Math.abs(step - usual)));
}

/**
 * runsOf splits a series at its NULLs, and at its gaps in time.
 * @type {(points: Point[], over: Drawing['over']) => Point[][]}
 */
export function runsOf(points, over) {
  const times = over === 'time' || points[0].at >= leastUnixTime ? [...new Set(points.map(p => p.at))] : [];
  const steps = times.slice(1).map((at, i) => at - times[i]);
  const limits = steps.map((_, i) => longestStep(steps.slice(Math.min(i - steps.length, -nearSteps), i + nearSteps)));
  const afterGap = new Set(times.slice(1).filter((_, i) => steps[i] > Math.max(limits[Math.max(i - nearSteps, 0)], limits[i])));
  /** @type {Point[][]} */
  const runs = [[]];
  points.forEach((p, i) => {
    if (p.value == null || afterGap.has(p.at) && p.at > points[i - 1].at) runs.push([]);
    if (p.value != null) runs[runs.length - 1].push(p);
  });
  return runs;
}

/**
 * repeats are the places that come again with the same value in a column, or in any case if there is no column.
 * @type {(placed: {at: number, row: (string | null)[]}[], column?: number) => number[]}
 */
function repeats(placed, column = -1) {
  const keys = placed.map(p => `${p.at} ${p.row[column]}`), last = new Map(keys.map((key, i) => [key, i]));
  return placed.flatMap((p, i) => last.get(keys[i]) === i ? [] : p.at);
}

/**
 * oneHourAYear is how often clocks repeat themselves, when summer time ends.
 * @param {number[]} times in order
 */
function oneHourAYear(times) {
  let began = -Infinity;
  return times.every(at => {
    if (at - began > timeUnits.year / 2) began = at;
    return at - began < timeUnits.hour;
  });
}

/**
 * drawingOf puts numbers over the first date of a result, or else over its first column. Where
 * a date comes once for each value of a text, each of these gets a series.
 * @param {Result} result
 * @returns {Drawing | null}
 */
export function drawingOf({columns, kinds, rows}) {
  const all = columns.map((_, i) => i);
  const time = all.find(i => kinds[i] === 'date' || rows.some(row => row[i]) && rows.every(row => row[i] == null || stamp.test(row[i] ?? '')));
  const x = time ?? 0;
  const over = time != null ? 'time' : kinds[x] === 'number' ? 'number' : 'name';
  const numbers = all.filter(i => i !== x && kinds[i] === 'number');
  const amounts = numbers.filter(i => !isIdentifier(columns[i]));
  const measures = amounts.length ? amounts : numbers;

  // Instants keep their distances, on the clock of the last row.
  const offset = offsetOf(rows[rows.length - 1]?.[x]), moment = (/** @type {string | null} */ text) => timeOf(text) - offsetOf(text) + offset;
  const place = {time: moment, number: (/** @type {string | null} */ text) => parseFloat(text ?? ''), name: () => 0}[over];
  const placed = rows.map(row => ({at: place(row[x]), row})).filter(p => Number.isFinite(p.at)).sort((a, b) => a.at - b.at);
  if (!measures.length || !placed.length || (over === 'name' ? placed.length > mostBars : placed[0].at === placed[placed.length - 1].at)) return null;

  /** @type {(name: string, y: number, of: typeof placed) => Series} */
  const series = (name, y, of) => ({name, points: of.map(({at, row}) => {
    const value = parseFloat(row[y] ?? '');
    return {at, label: row[x] ?? 'NULL', value: Number.isFinite(value) ? value : null, text: row[y] ?? 'NULL'};
  })});
  const [y] = measures;
  if (over === 'name') return {over, title: `${columns[y]} by ${columns[x]}`, series: [series(columns[y], y, placed)], timeSeries: false};

  /** @param {number[]} again */
  const harmless = again => !again.length || over === 'time' && 2 * again.length < placed.length && oneHourAYear(again);
  const texts = all.filter(i => i !== x && kinds[i] === 'text' && rows.some(row => row[i] !== rows[0][i]));
  // Of equal splits the first wins. Devices rarely report at the same moments, and one line for all would hide their gaps.
  const splits = (over === 'time' && measures.length === 1 && texts.length === 1 ? [...texts, undefined] : [undefined, ...texts]).map(by => ({by, again: repeats(placed, by)})).filter(s => harmless(s.again));
  const single = splits.some(s => s.by == null), by = splits.sort((a, b) => a.again.length - b.again.length)[0]?.by;
  const groups = by == null ? [] : [...new Set(placed.map(p => p.row[by]))];
  if (by == null || groups.length > placed.length / 2) {
    return {over, title: `by ${columns[x]}`, series: measures.map(i => series(columns[i], i, placed)), timeSeries: over === 'time' && single};
  }
  return {
    over, title: `${columns[y]} by ${columns[x]} and ${columns[by]}`, timeSeries: over === 'time',
    series: groups.sort().map(name => series(name ?? 'NULL', y, placed.filter(p => p.row[by] === name))),
  };
}
