// The level of a log line, and the histogram of lines by level.

import {stamp, timeMarks} from './axes.js';
import {h} from './dom.js';
import {escapeCodes, uncolored} from './fields.js';
import {valueOf} from './filters.js';
import {count, counted, sqlText} from './format.js';

/**
 * @typedef {import('./locate.js').Place} Place
 * @typedef {import('./search.js').Source} Source
 */

/** The usual names of the field with a line's level. Of several, the first that has a known level counts. */
export const levelNames = ['level', 'log.level', 'severity_text', 'severity', 'severity_number', 'status_code', 'Level', 'LEVEL', 'Severity'];

// OpenTelemetry has four numbers for each level, and Pino has one.
const numbered = ['TRACE', 'DEBUG', 'INFO', 'WARN', 'ERROR', 'FATAL'], tens = numbered.map((_, i) => `${i + 1}0`);
const kinds = [
  {tone: 'bad', noun: 'error', levels: /^(err|fatal|crit|emerg|alert|panic|severe)/i},
  {tone: 'warn', noun: 'warning', levels: /^warn/i},
  {tone: '', noun: 'other', levels: /^(info|debug|trace|notice)/i},
];

/** @type {(name: string, value: string) => string | undefined} */
function levelText(name, value) {
  if (name === 'severity_number') return numbered[Math.ceil(Number(value) / 4) - 1];
  if (name === 'status_code') return /error/i.test(value) ? 'ERROR' : undefined;
  return numbered[tens.indexOf(value)] ?? uncolored(value);
}

/**
 * levelSQL is levelText in SQL.
 * @type {(name: string, value: string) => string}
 */
export function levelSQL(name, value) {
  if (name === 'severity_number') return `elt((TRY_CAST(${value} AS INT) + 3) DIV 4, ${numbered.map(sqlText)})`;
  if (name === 'status_code') return `if(${value} REGEXP '(?i)error', 'ERROR', NULL)`;
  return `coalesce(elt(field(${value}, ${tens.map(sqlText)}), ${numbered.map(sqlText)}), regexp_replace(${value}, ${sqlText(escapeCodes)}, ''))`;
}

/** @type {(places: Place[], line: import('./lines.js').Line) => {text: string, tone?: string}} */
export function levelOf(places, {values}) {
  const texts = places.flatMap(({name, field}) => levelText(name, values.get(field) ?? '') || []);
  return {text: texts[0] ?? '', tone: texts.flatMap(text => kinds.find(({levels}) => levels.test(text)) ?? [])[0]?.tone};
}

/**
 * toneSQL gives the tone of levelOf, from values that a query has grouped by and named v0, v1 and so on.
 * @type {(source: Source, places: Place[]) => {values: string[], tone: string}}
 */
export function toneSQL({columns}, places) {
  const cases = places.flatMap(({name}, i) => kinds.map(({tone, levels}) => `WHEN ${levelSQL(name, `v${i}`)} REGEXP '(?i)${levels.source}' THEN '${tone}'`));
  return {values: places.map(({field}) => `CAST(${valueOf(columns, field)} AS STRING)`), tone: cases.length ? `CASE ${cases.join(' ')} END` : 'NULL'};
}

/** @typedef {{bar: number, tone: string, lines: number}} Count */

/** @param {Count[]} counts */
export const totalOf = counts => counts.reduce((sum, c) => sum + c.lines, 0);

/** @param {Count[]} counts */
const byKind = counts => kinds.map(kind => ({...kind, lines: totalOf(counts.filter(c => c.tone === kind.tone))})).filter(kind => kind.lines);

/** @type {(counts: Count[], plan: {start: number, step: number, bars: number}) => HTMLElement} */
export function histogram(counts, {start, step, bars}) {
  const stacks = Array.from({length: bars}, (_, i) => counts.filter(c => c.bar === i)), most = Math.max(...stacks.map(totalOf)), span = bars * step;
  /** @type {(stack: Count[], i: number) => HTMLElement} */
  const bar = (stack, i) => {
    const from = start + i * step, parts = byKind(stack);
    const label = [`${counted(totalOf(stack), 'line')} from ${stamp(from).slice(0, 19)}`, ...parts.filter(p => p.tone).map(p => counted(p.lines, p.noun))].join(', ');
    let y = 100;
    const rects = parts.map(({tone, lines}) => {
      const height = Math.max(100 * lines / most, 2);
      y -= height;
      return h(`rect.${tone}`, {width: 1, y, height});
    });
    return !stack.length ? h('span') : h('button', {'data-do': 'zoom', 'data-from': from, 'data-to': from + step, title: label, 'aria-label': label},
      h('svg', {viewBox: '0 0 1 100', preserveAspectRatio: 'none'}, rects));
  };
  const marks = timeMarks(start + span / 20, start + span - span / 20, false);
  return h('div.histogram', h('p', h('small', count(most)), byKind(counts).map(p => p.tone && h(`small.dot.${p.tone}`, counted(p.lines, p.noun)))),
    h('div', {role: 'group', 'aria-label': 'Lines over time'}, stacks.map(bar)),
    h('svg.times', {'aria-hidden': true}, marks.map(m => h('text', {x: `${100 * (m.at - start) / span}%`, y: 12}, m.label))));
}
