// The statements of a log search. Times are those of the database's clock, as milliseconds that
// are read and printed as UTC.

import {timeUnits} from './axes.js';
import {sqlName, sqlText} from './format.js';

/**
 * @typedef {import('./requests.js').Column} Column
 * @typedef {{table: string, time: string, text?: string, conditions: string[]}} Source a quoted table, its columns of times and of lines, and its filters in SQL
 * @typedef {{from: number, to: number, clocksChange?: boolean}} Range without its end, and whether summer time begins or ends near one of its ends
 */

const mostLines = 200;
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
 * termsOf splits what was typed into "phrases" and words. A minus in front excludes one.
 * @param {string} typed
 */
export const termsOf = typed => [...typed.matchAll(/(-?)(?:"([^"]+)"?|([^\s"]+))/g)].map(m => ({text: m[2] ?? m[3], excluded: !!m[1]}));

/** @param {string} time a column, which may hold instants */
const local = time => `CAST(${sqlName(time)} AS DATETIME(6))`;

/** @param {Range} range */
export const clocksChangeQuery = ({from, to}) =>
  `SELECT ${[from, to].map(at => `unix_timestamp('${stamp(at + nearMs)}') - unix_timestamp('${stamp(at - nearMs)}') NOT IN (0, ${2 * nearMs / 1e3})`).join(' OR ')}`;

/**
 * rowsOf is FROM and WHERE. Each term is a phrase, since a parser may make several words of 10.0.0.7.
 * @param {Source} source
 * @param {Range} range
 * @param {string} typed
 */
function rowsOf({table, time, text, conditions}, {from, to, clocksChange}, typed) {
  const terms = text ? termsOf(typed).map(t => `${t.excluded ? 'NOT ' : ''}${sqlName(text)} MATCH_PHRASE ${sqlText(t.text)}`) : [];
  /** @type {(of: string, slack: number) => string} */
  const within = (of, slack) => `${of} >= '${stamp(from - slack)}' AND ${of} < '${stamp(to + slack)}'`;
  // A local time that repeats stands for two instants. The wider condition still skips partitions.
  const times = clocksChange ? [within(sqlName(time), nearMs), within(local(time), 0)] : [within(sqlName(time), 0)];
  return `FROM ${table}\nWHERE ${[...times, ...conditions, ...terms].join('\n  AND ')}`;
}

const {second, minute, hour, day} = timeUnits;
const steps = [...[second, minute].flatMap(unit => [1, 2, 5, 10, 15, 30].map(n => n * unit)), ...[1, 3, 6, 12].map(n => n * hour)];

/**
 * plan has the bars of the histogram, which begin at round times, the query of their counts, and that of the newest lines.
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
    lines: `SELECT * ${rows}\nORDER BY ${time} DESC LIMIT ${mostLines}`,
  };
}
