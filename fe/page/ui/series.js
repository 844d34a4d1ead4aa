// What can be drawn of a result.

import {timeUnits} from './axes.js';
import {counted} from './format.js';
import {isIdentifier} from './parts.js';

/**
 * @typedef {import('./requests.js').Result} Result
 * @typedef {{at: number, label: string, value: number | null, text: string}} Point
 * @typedef {{name: string, points: Point[], joined: boolean}} Series not joined if it has several values at one place
 *
 * @typedef {object} Drawing
 * @property {'time' | 'number' | 'name'} over what the points are placed by: names get bars, the others lines
 * @property {string} title
 * @property {Series[]} series
 *
 * @typedef {{x?: number, by?: number}} Choice the columns that place the points and that split them into series. by is -1 for none.
 */

export const mostBars = 500;
/** There are as many colors. */
export const mostLines = 6;
const mostCharts = 6;
const percentage = /^[-+]?\d+(\.\d+)? ?%$/;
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
 * rolesOf puts a result's amounts over its first date or year, or else over its first column or its first text.
 * Its labels are the other columns that tell rows apart, those with the fewest values first.
 * @param {Result} result
 * @param {number} [chosen] the column that places the points
 */
export function rolesOf({columns, kinds, rows}, chosen) {
  const all = columns.map((_, i) => i);
  /** @type {(i: number, test: (text: string) => boolean) => boolean} */
  const holds = (i, test) => rows.some(row => row[i]) && rows.every(row => row[i] == null || test(row[i]));
  const times = all.filter(i => kinds[i] === 'date' || holds(i, text => !isNaN(timeOf(text))));
  const numbers = all.filter(i => kinds[i] === 'number' || holds(i, text => percentage.test(text)));
  const amounts = numbers.filter(i => !isIdentifier(columns[i]));
  const first = amounts[0] === 0 && amounts.length > 1 ? 0 : all.find(i => !numbers.includes(i)) ?? 0;
  const x = chosen ?? times[0] ?? amounts.find(i => amounts.length > 1 && /^year$/i.test(columns[i])) ?? first;
  const measures = (amounts.some(i => i !== x) ? amounts : numbers).filter(i => i !== x);
  const labels = all.filter(i => i !== x && !measures.includes(i) && !times.includes(i))
    .map(column => ({column, size: new Set(rows.map(row => row[column])).size})).filter(l => l.size > 1).sort((a, b) => a.size - b.size);
  /** @type {Drawing['over']} */
  const over = times.includes(x) ? 'time' : numbers.includes(x) ? 'number' : 'name';
  return {x, over, measures, labels};
}

/**
 * chartsOf makes a point of each row and amount. Its notes tell of all that it leaves out.
 * @param {Result} result
 * @param {Choice} choice
 */
export function chartsOf(result, choice = {}) {
  const {columns, rows} = result, {x, over, measures, labels} = rolesOf(result, choice.x);
  // Instants keep their distances, on the clock of the last row.
  const offset = offsetOf(rows.at(-1)?.[x]), names = new Map(rows.map((row, i) => [row[x], i]));
  /** @type {(text: string | null) => number} */
  const place = text => over === 'time' ? timeOf(text) - offsetOf(text) + offset : over === 'number' ? parseFloat(text ?? '') : Number(names.get(text));
  const all = rows.map(row => ({at: place(row[x]), row})).filter(p => Number.isFinite(p.at));
  const barred = over === 'name' || all.every(p => p.at === all[0].at);
  const placed = barred ? all.slice(0, mostBars) : all.sort((a, b) => a.at - b.at);

  /** @type {(of: typeof placed, column?: number) => boolean} */
  const distinct = (of, column) => {
    const again = repeats(of, column);
    return !again.length || over === 'time' && 2 * again.length < of.length && oneHourAYear(again);
  };
  const recurring = labels.filter(l => barred || l.size <= Math.max(mostLines, placed.length / 2));
  // Devices rarely report at the same moments, and one line for all would hide their gaps.
  const guess = !distinct(placed) ? recurring.find(l => distinct(placed, l.column)) ?? recurring[0]
    : recurring.find(l => !barred && l.size < placed.length && (l.size <= mostLines || labels.length + measures.length === 2));
  const by = choice.by ?? guess?.column ?? -1, keys = by < 0 ? [x] : [x, by];

  /** @type {(name: string, y: number, of: typeof placed) => Series} */
  const series = (name, y, of) => ({name, joined: distinct(of), points: of.map(({at, row}) => {
    const value = parseFloat(row[y] ?? ''), label = (barred ? keys : [x]).map(i => row[i] ?? 'NULL').join(' · ');
    return {at, label, value: Number.isFinite(value) ? value : null, text: row[y] ?? 'NULL'};
  })});
  const title = `by ${keys.map(i => columns[i]).join(' and ')}`, together = !barred && by < 0;
  const groups = [...Map.groupBy(placed, p => barred ? '' : p.row[by] ?? 'NULL')].sort(([a], [b]) => a < b ? -1 : 1);
  /** @type {Drawing[]} */
  const drawings = !placed.length || !measures.length ? []
    : together ? [{over, title, series: measures.map(y => series(columns[y], y, placed))}]
    : measures.slice(0, mostCharts).map(y => ({over: barred ? 'name' : over, title: `${columns[y]} ${title}`, series: groups.map(([name, of]) => series(name, y, of))}));
  const notes = [
    !rows.length ? 'There are no rows to draw.' : !measures.length && `There is no column of numbers to draw over ${columns[x]}.`,
    all.length < rows.length && `${counted(rows.length - all.length, 'row')} without ${columns[x]} not drawn.`,
    over === 'time' && placed.some(p => offsetOf(p.row[x]) !== offset) && !barred && `The clocks changed. The whole axis is in UTC${rows.at(-1)?.[x]?.match(stamp)?.[5] ?? ''}.`,
    placed.length < all.length && `Only the first ${mostBars} rows are drawn.`,
    !together && measures.length > mostCharts && `Only the first ${mostCharts} columns of numbers are drawn.`,
  ].filter(Boolean);
  return {x, by, labels, drawings, notes, timeSeries: drawings[0]?.over === 'time' && drawings[0].series.every(s => s.joined)};
}
