// The level of a log line, and the histogram of lines by level.

import {timeMarks} from './axes.js';
import {h} from './dom.js';
import {uncolored} from './fields.js';
import {count, counted} from './format.js';
import {stamp} from './search.js';

/** The usual names of the field with a line's level. */
export const levelNames = ['level', 'log.level', 'severity_text', 'severity', 'severity_number', 'status_code'];

// OpenTelemetry has four numbers for each level.
const numbered = ['TRACE', 'DEBUG', 'INFO', 'WARN', 'ERROR', 'FATAL'];
const kinds = [
  {tone: 'bad', noun: 'error', levels: /^(err|fatal|crit|emerg|alert|panic|severe)/i},
  {tone: 'warn', noun: 'warning', levels: /^warn/i},
  {tone: '', noun: 'other', levels: /^/},
];

/** @param {{name: string, value: string | null}[]} fields those of a line that have one of the levelNames, in that order */
export function levelOf(fields) {
  const texts = fields.flatMap(({name, value}) => {
    if (name === 'severity_number') return numbered[Math.ceil(Number(value) / 4) - 1] ?? [];
    return (name === 'status_code' ? value?.match(/error/i)?.[0] : uncolored(value ?? '')) || [];
  });
  const kind = kinds.find(({levels}) => texts.some(text => levels.test(text)));
  return {text: texts[0] ?? '', tone: kind?.tone ?? ''};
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
