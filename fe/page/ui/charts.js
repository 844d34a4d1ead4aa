// @ts-nocheck
// Values are one a second, newest first, and null where there is none. Pictures are 100 by
// 100 and stretched; their labels are HTML, so that they stay readable at any width.

import {card, h} from './dom.js';

const stretched = {viewBox: '0 0 100 100', preserveAspectRatio: 'none'};
const xOf = (age, values) => 100 - 100 * age / (values.length - 1);

function curve(values, share, tone, filled) {
  const d = values.map((v, age) => {
    if (v == null) return '';
    const point = `${xOf(age, values).toFixed(2)} ${(100 - 100 * share(v)).toFixed(2)}`;
    return values[age - 1] == null ? `M${point}h-.4` : `L${point}`;
  }).join('');
  return [filled && h(`path.area.${tone}`, {d: d + 'V100H100Z'}), h(`path.curve.${tone}`, {d})];
}

// withoutFloor leaves out stretches of zeros: no red line runs where nothing failed.
const withoutFloor = values => values.map((v, i) => v || values[i - 1] || values[i + 1] ? v : null);

// A scale has round marks for top, middle and bottom, and each value's share of the height.
export function linear(values) {
  const most = Math.max(2, ...values);
  const unit = 10 ** Math.floor(Math.log10(most));
  const top = unit * [1, 2, 4, 6, 8, 10].find(n => n * unit >= most);
  return {marks: [top, top / 2, 0], share: v => v / top};
}

// Async loads take a millisecond and sync ones a second: only this scale shows both.
export function logarithmic(values) {
  const powers = values.some(Boolean) ? values.filter(Boolean).map(Math.log10) : [0];
  const low = Math.floor(Math.min(...powers));
  const half = Math.ceil((Math.max(...powers) - low) / 2) || 1;
  return {marks: [2, 1, 0].map(i => 10 ** (low + i * half)), share: v => (Math.log10(v) - low) / (2 * half)};
}

// chart draws series of {name, tone, values, filled}. pointer is where the user points, from
// 0 (left) to 1, or null.
export function chart(title, scale, format, pointer, series) {
  const {values} = series[0];
  const {marks, share} = scale(series.flatMap(s => s.values));
  const age = pointer == null ? 0 : Math.round((1 - pointer) * (values.length - 1));
  const axis = (name, labels) => h(`div.${name}`, {'aria-hidden': true}, labels.map(text => h('span', text)));
  return card(title, age > 0 && `${age} s ago`,
    h('div.reading', series.map(s => h(`span.dot.${s.tone}`, h('b', format(s.values[age])), ' ', h('small', s.name)))),
    h('div.plot',
      axis('y', marks.map(format)),
      h('svg', {...stretched, role: 'img', 'aria-label': `${title} in the last ${values.length} seconds`},
        h('path.grid', {d: 'M0 0H100M0 50H100M0 100H100'}),
        series.map(s => curve(s.filled ? s.values : withoutFloor(s.values), share, s.tone, s.filled)),
        pointer != null && h('path.cursor', {d: `M${xOf(age, values)} 0V100`})),
      axis('x', [`${values.length} s ago`, `${values.length / 2} s`, 'now'])));
}

export const spark = values => h('svg.spark', {...stretched, 'aria-hidden': true}, curve(values, v => v / Math.max(1, ...values), 'accent', true));

export const meter = (share, tone) =>
  h(`svg.meter.${tone}`, {...stretched, 'aria-hidden': true}, h('rect', {height: 100, width: Math.min(Math.max(100 * share || 0, 1), 100)}));
