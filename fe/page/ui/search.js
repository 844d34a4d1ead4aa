// The statements of a log search. Times are those of the database's clock, as milliseconds that
// are read and printed as UTC.

import {timeUnits} from './axes.js';
import {escapeCodes, isDocument} from './fields.js';
import {sqlName, sqlText} from './format.js';
import {timeOf} from './series.js';
import {conditionsOf, findsOf, loosened} from './words.js';

/**
 * @typedef {import('./requests.js').Column} Column
 * @typedef {{from: number, to: number, clocksChange?: boolean}} Range without its end, and whether summer time begins or ends near one of its ends
 *
 * @typedef {object} Source
 * @property {string} db
 * @property {string} table quoted, with its database
 * @property {Column[]} columns
 * @property {string} time the column of times
 * @property {string} text the column of lines, if there is one
 * @property {string[]} conditions the filters in SQL
 * @property {'indexed' | 'unindexed'} [colors] says that lines have color codes, and whether the index ignores them
 */

const pageLines = 200, mostValues = 10;
export const linesAround = 50;
// Questions that no index serves, and that the user has not asked, read this many lines.
const sampleLines = 50000;
const mostBars = 100;
const nearMs = 2 * timeUnits.hour;

/** @param {number} ms */
export const stamp = ms => new Date(ms).toISOString().slice(0, 23).replace('T', ' ');

/**
 * textColumns can be searched. The one that most likely has the lines comes first.
 * @param {Column[]} columns
 */
export function textColumns(columns) {
  /** @param {Column} c */
  const rank = c => /^(message|body|msg|log|line|span_name)$/i.test(c.name) ? 0 : /^(string|text)/i.test(c.type) ? 1 : 2;
  return columns.filter(c => /^(string|text|varchar|char|variant)/i.test(c.type)).sort((a, b) => rank(a) - rank(b));
}

/**
 * textOf is what MATCH and REGEXP search. MATCH gets the bare column if it can, since no index serves an expression.
 * @param {Source} source
 */
function textOf({columns, text, colors}) {
  const name = sqlName(text), string = columns.some(c => c.name === text && isDocument(c.type)) ? `CAST(${name} AS STRING)` : name;
  const plain = colors ? `regexp_replace(${string}, ${sqlText(escapeCodes)}, '')` : string;
  return {words: colors === 'unindexed' ? plain : name, plain};
}

/** @param {string} time a column, which may hold instants */
const local = time => `CAST(${sqlName(time)} AS DATETIME(6))`;

/** @param {Range} range */
export const clocksChangeQuery = ({from, to}) =>
  `SELECT ${[from, to].map(at => `unix_timestamp('${stamp(at + nearMs)}') - unix_timestamp('${stamp(at - nearMs)}') NOT IN (0, ${2 * nearMs / 1e3})`).join(' OR ')}`;

/**
 * rowsOf is FROM and WHERE.
 * @param {Source} source
 * @param {Range} range
 * @param {string} typed
 */
function rowsOf(source, {from, to, clocksChange}, typed) {
  const {table, time, conditions} = source, terms = conditionsOf(typed, textOf(source));
  /** @type {(of: string, slack: number) => string} */
  const within = (of, slack) => `${of} >= '${stamp(from - slack)}' AND ${of} < '${stamp(to + slack)}'`;
  // A local time that repeats stands for two instants. The wider condition still skips partitions.
  const times = clocksChange ? [within(sqlName(time), nearMs), within(local(time), 0)] : [within(sqlName(time), 0)];
  return `FROM ${table}\nWHERE ${[...times, ...conditions, ...terms].join('\n  AND ')}`;
}

/** @type {(source: Source, range: Range, condition: string) => string} */
const sampleQuery = (source, range, condition) => `SELECT 1 FROM (SELECT ${condition} AS hit ${rowsOf(source, range, '')} LIMIT ${sampleLines}) s WHERE hit LIMIT 1`;

/**
 * colorsQuery gives a row if a sample of the lines has color codes.
 * @type {(source: Source, range: Range) => string}
 */
export const colorsQuery = (source, range) => sampleQuery(source, range, `instr(${textOf(source).plain}, char(27)) > 0`);

/**
 * missedQuery gives a row if a sample has lines with the wanted words only inside longer ones.
 * @type {(source: Source, range: Range, typed: string) => string}
 */
export function missedQuery(source, range, typed) {
  const [whole, loose] = [typed, loosened(typed)].map(words => conditionsOf(words, textOf(source)).join(' AND '));
  return sampleQuery(source, range, `(${loose} AND NOT (${whole}))`);
}

/**
 * topQuery gives the most frequent values, each with its lines, the lines of all values, and the number of values.
 * @type {(source: Source, range: Range, typed: string, value: string) => string}
 */
export const topQuery = (source, range, typed, value) =>
  `SELECT v, n, sum(n) OVER (), count(*) OVER () FROM (SELECT ${value} AS v, count(*) AS n ${rowsOf(source, range, typed)} GROUP BY 1) t ORDER BY 2 DESC, 1 LIMIT ${mostValues}`;

/** @type {(source: Source, typed: string) => string} */
const selectLines = (source, typed) => `SELECT ${['*', `CAST(${sqlName(source.time)} AS TIMESTAMPTZ(6))`, ...findsOf(typed, textOf(source).plain)].join(', ')}`;

/**
 * linesQuery gives a page of lines. Lines of one time have no order, so the next page has the known lines of the last time again.
 * @type {(source: Source, range: Range, typed: string, ties?: {at: string}[]) => string}
 */
export function linesQuery(source, range, typed, ties = []) {
  const time = sqlName(source.time), older = ties.length ? ` AND ${time} <= ${sqlText(ties[0].at)}` : '';
  return `${selectLines(source, typed)} ${rowsOf(source, range, typed)}${older} ORDER BY ${time} DESC LIMIT ${pageLines + ties.length}`;
}

/**
 * aroundQueries give the lines after a line, and those up to it, within a day. The nearest come first.
 * @type {(source: Source, line: {at: string}) => string[]}
 */
export function aroundQueries(source, {at}) {
  const time = sqlName(source.time), range = {from: timeOf(at) - timeUnits.day, to: timeOf(at) + timeUnits.day + timeUnits.second};
  const lines = `${selectLines(source, '')} ${rowsOf(source, range, '')} AND ${time}`;
  return [`${lines} > ${sqlText(at)} ORDER BY ${time} LIMIT ${linesAround}`, `${lines} <= ${sqlText(at)} ORDER BY ${time} DESC LIMIT ${linesAround + 1}`];
}

const {second, minute, hour, day} = timeUnits;
const steps = [...[second, minute].flatMap(unit => [1, 2, 5, 10, 15, 30].map(n => n * unit)), ...[1, 3, 6, 12].map(n => n * hour)];

/**
 * plan has the bars of the histogram, which begin at round times, the query of their counts, and that of the newest lines for the SQL view.
 * @param {Source} source
 * @param {Range} range
 * @param {string} typed
 */
export function plan(source, range, typed) {
  const least = (range.to - range.from) / mostBars, step = steps.find(ms => ms >= least) ?? Math.ceil(least / day) * day;
  const start = Math.floor(range.from / step) * step, rows = rowsOf(source, range, typed), time = sqlName(source.time);
  return {
    start, step, bars: Math.ceil((range.to - start) / step),
    counts: `SELECT timestampdiff(SECOND, '${stamp(start)}', ${local(source.time)}) DIV ${step / second}, count(*) ${rows}\nGROUP BY 1`,
    lines: `SELECT * ${rows}\nORDER BY ${time} DESC LIMIT ${pageLines}`,
  };
}
