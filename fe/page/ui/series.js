// What can be drawn of a result.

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
const stamp = /^(\d{4}-\d\d)(-\d\d)?(?:[ T](\d\d:\d\d(?::\d\d)?)(\.\d+)?)?$/;

/**
 * timeOf reads a date as UTC, so that the axis shows the times of the rows in every zone.
 * @param {string | null} text
 * @returns {number} milliseconds, NaN for what is no date
 */
export function timeOf(text) {
  const [, month, day = '-01', clock = '00:00', fraction = '0'] = text?.match(stamp) ?? [];
  return month ? Date.parse(`${month}${day}T${clock}Z`) + 1e3 * Number(fraction) : NaN;
}

/** @param {unknown[]} values */
const distinct = values => new Set(values).size === values.length;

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

  const place = {time: timeOf, number: (/** @type {string | null} */ text) => parseFloat(text ?? ''), name: () => 0}[over];
  const placed = rows.map(row => ({at: place(row[x]), row})).filter(p => Number.isFinite(p.at)).sort((a, b) => a.at - b.at);
  if (!measures.length || !placed.length || (over === 'name' ? placed.length > mostBars : placed[0].at === placed[placed.length - 1].at)) return null;

  /** @type {(name: string, y: number, of: typeof placed) => Series} */
  const series = (name, y, of) => ({name, points: of.map(({at, row}) => {
    const value = parseFloat(row[y] ?? '');
    return {at, label: row[x] ?? 'NULL', value: Number.isFinite(value) ? value : null, text: row[y] ?? 'NULL'};
  })});
  const [y] = measures;
  if (over === 'name') return {over, title: `${columns[y]} by ${columns[x]}`, series: [series(columns[y], y, placed)], timeSeries: false};

  const single = distinct(placed.map(p => p.at));
  const by = single ? undefined : all.find(i => i !== x && kinds[i] === 'text' && distinct(placed.map(p => `${p.at} ${p.row[i]}`)));
  const groups = by == null ? [] : [...new Set(placed.map(p => p.row[by]))];
  if (by == null || groups.length > placed.length / 2) {
    return {over, title: `by ${columns[x]}`, series: measures.map(i => series(columns[i], i, placed)), timeSeries: over === 'time' && single};
  }
  return {
    over, title: `${columns[y]} by ${columns[x]} and ${columns[by]}`, timeSeries: over === 'time',
    series: groups.sort().map(name => series(name ?? 'NULL', y, placed.filter(p => p.row[by] === name))),
  };
}
