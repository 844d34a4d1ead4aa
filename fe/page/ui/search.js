// The statements of a log search. Times are those of the database's clock, as milliseconds that
// are read and printed as UTC.

import {stamp, timeUnits} from './axes.js';
import {escapeCodes, isDocument} from './fields.js';
import {sqlName, sqlText} from './format.js';
import {conditionsOf, findsOf, loosened} from './words.js';

/**
 * @typedef {import('./requests.js').Column} Column
 * @typedef {import('./locate.js').Place} Place
 *
 * @typedef {object} Range
 * @property {number} from
 * @property {number} to is not included
 * @property {boolean} [clocksChange] says that summer time begins or ends near one of its ends
 * @property {boolean} [repeats] says that it has an hour that the clocks repeat
 *
 * @typedef {object} Source
 * @property {string} db
 * @property {string} table quoted, with its database
 * @property {Column[]} columns
 * @property {string} time the column of times
 * @property {string} text the column of lines, if there is one
 * @property {string[]} conditions the filters in SQL
 * @property {'indexed' | 'unindexed'} [colors] says that lines have color codes, and whether the index ignores them
 * @property {Place[]} levels the fields that may have a line's level
 * @property {Map<string, Place[]>} named the fields that each name in a term `name:value` stands for
 * @property {Place[]} ids the fields with the ids of traces and spans, if an id is searched for
 *
 * @typedef {{source: Source, range: Range, typed: string}} Search
 */

export const pageLines = 200, mostListed = 5000;
const mostValues = 10;
// Questions that no index serves, and that the user has not asked, read this many lines.
const sampleLines = 50000;
const mostBars = 100;
// A line of so many characters fits into an answer, whatever bytes they take.
const lineChars = 200e3;
const nearMs = 2 * timeUnits.hour;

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

/** @type {(from: number, to: number) => string} */
const elapsed = (from, to) => `unix_timestamp('${stamp(to)}') - unix_timestamp('${stamp(from)}')`;

/**
 * clocksChangeQuery gives clocksChange and repeats of a range.
 * @param {Range} range
 */
export const clocksChangeQuery = ({from, to}) =>
  `SELECT ${[from, to].map(at => `${elapsed(at - nearMs, at + nearMs)} NOT IN (0, ${2 * nearMs / 1e3})`).join(' OR ')},
  ${elapsed(from, to + timeUnits.hour)} > ${Math.ceil((to + timeUnits.hour - from) / 1e3) + 1}`;

/** @type {(source: Source, typed: string) => string[]} */
const demandsOf = (source, typed) => [...source.conditions, ...conditionsOf(typed, source, textOf(source))];

/**
 * rowsOf is FROM and WHERE.
 * @param {Source} source
 * @param {Range} range
 * @param {string} typed
 */
function rowsOf(source, {from, to, clocksChange}, typed) {
  const {table, time} = source;
  /** @type {(of: string, slack: number) => string} */
  const within = (of, slack) => `${of} >= '${stamp(from - slack)}' AND ${of} < '${stamp(to + slack)}'`;
  // A local time that repeats stands for two instants. The wider condition still skips partitions.
  const times = clocksChange ? [within(sqlName(time), nearMs), within(local(time), 0)] : [within(sqlName(time), 0)];
  return `FROM ${table}\nWHERE ${[...times, ...demandsOf(source, typed)].join('\n  AND ')}`;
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
  const [whole, loose] = [typed, loosened(typed, source)].map(words => conditionsOf(words, source, textOf(source)).join(' AND '));
  return sampleQuery(source, range, `(${loose} AND NOT (${whole}))`);
}

/**
 * topQuery gives the most frequent values, each with its lines, the lines of all values, and the number of values.
 * @type {(source: Source, range: Range, typed: string, value: string) => string}
 */
export const topQuery = (source, range, typed, value) =>
  `SELECT v, n, sum(n) OVER (), count(*) OVER () FROM (SELECT ${value} AS v, count(*) AS n ${rowsOf(source, range, typed)} GROUP BY 1) t ORDER BY 2 DESC, 1 LIMIT ${mostValues}`;

/**
 * presenceQuery gives for each of some values NULL if no line has it, and otherwise whether any is an array or an object.
 * @type {(source: Source, range: Range, values: string[]) => string}
 */
export const presenceQuery = (source, range, values) => `SELECT ${values.map(value => `max(left(${value}, 1) IN ('[', '{'))`)} ${rowsOf(source, range, '')}`;

/** @param {string} time */
const instant = time => `CAST(${sqlName(time)} AS TIMESTAMPTZ(6))`;

/**
 * nearestQuery gives the times and instants of the lines nearest to a known one's time. Unlike a GROUP BY, it reads only the nearest files.
 * @type {(search: Search, limit: number, newer: boolean, known?: {at: string}) => string}
 */
export function nearestQuery({source, range, typed}, limit, newer, known) {
  const time = sqlName(source.time), beyond = known ? ` AND ${time} ${newer ? '>' : '<'} ${sqlText(known.at)}` : '';
  return `SELECT ${time}, ${instant(source.time)} ${rowsOf(source, range, typed)}${beyond} ORDER BY ${time} ${newer ? 'ASC' : 'DESC'} LIMIT ${limit}`;
}

/**
 * timesQuery gives some times in order, each with its instant and its number of lines.
 * @type {(search: Search, times: string[], newer: boolean) => string}
 */
export function timesQuery({source, range, typed}, times, newer) {
  const time = sqlName(source.time);
  return `SELECT ${time}, ${instant(source.time)}, count(*) ${rowsOf(source, range, typed)}
  AND ${time} IN (${times.map(at => sqlText(at))}) GROUP BY ${time} ORDER BY ${time} ${newer ? 'ASC' : 'DESC'}`;
}

/** @param {Column[]} columns */
function shortened(columns) {
  const long = columns.filter(c => isDocument(c.type) || /^(string|text|varchar)/i.test(c.type)), most = Math.floor(lineChars / long.length);
  return columns.map(c => {
    const text = `CAST(${sqlName(c.name)} AS STRING)`;
    return long.includes(c) ? `if(char_length(${text}) > ${most}, concat(left(${text}, ${most}), '… (cut off: dorisgo sql shows the rest)'), ${text})` : sqlName(c.name);
  });
}

/**
 * linesQuery gives the lines of some times in the order of storage. short cuts off the values that would fill an answer.
 * @type {(search: Search, times: {at: string}[], limit: number, offset: number, short?: boolean) => string}
 */
export const linesQuery = ({source, range, typed}, times, limit, offset, short) =>
  `SELECT ${[short ? shortened(source.columns) : '*', instant(source.time), ...findsOf(typed, source, textOf(source).plain)]} ${rowsOf(source, range, typed)}
  AND ${sqlName(source.time)} IN (${times.map(t => sqlText(t.at))}) LIMIT ${limit} OFFSET ${offset}`;

/**
 * placeQuery gives the place that a line has among those of its time in another search.
 * @type {(other: Search, foundBy: Search, line: {at: string, place: number}) => string}
 */
export function placeQuery(other, foundBy, {at, place}) {
  const [there, here] = [other, foundBy].map(({source, typed}) =>
    `sum(if(${demandsOf(source, typed).join(' AND ') || 'true'}, 1, 0)) OVER (ROWS BETWEEN UNBOUNDED PRECEDING AND CURRENT ROW) - 1`);
  const {table, time} = other.source;
  return `SELECT min(there) FROM (SELECT ${there} AS there, ${here} AS here FROM ${table} WHERE ${sqlName(time)} = ${sqlText(at)}) s WHERE here = ${place}`;
}

const {second, minute, hour, day} = timeUnits;
const steps = [...[second, minute].flatMap(unit => [1, 2, 5, 10, 15, 30].map(n => n * unit)), ...[1, 3, 6, 12].map(n => n * hour)];

/**
 * plan has the bars of the histogram, which begin at round times, the query of their counts, and that of the newest lines for the SQL view.
 * @param {Search} search
 * @param {{values: string[], tone: string}} levels by which the lines of a bar are counted
 */
export function plan({source, range, typed}, {values, tone}) {
  const least = (range.to - range.from) / mostBars, step = steps.find(ms => ms >= least) ?? Math.ceil(least / day) * day;
  const start = Math.floor(range.from / step) * step, rows = rowsOf(source, range, typed), time = sqlName(source.time);
  const bar = `timestampdiff(SECOND, '${stamp(start)}', ${local(source.time)}) DIV ${step / second}`;
  return {
    start, step, bars: Math.ceil((range.to - start) / step),
    counts: `SELECT bar, ${tone}, sum(n) FROM (SELECT ${[`${bar} AS bar`, ...values.map((value, i) => `${value} AS v${i}`)]}, count(*) AS n ${rows}
      GROUP BY ${[bar, ...values].map((_, i) => i + 1)}) t GROUP BY 1, 2`,
    lines: `SELECT * ${rows}\nORDER BY ${time} DESC LIMIT ${pageLines}`,
  };
}
