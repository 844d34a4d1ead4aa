// Charts of results. As in charts.js the picture is 100 by 100 and stretched, and its labels are HTML.

import {numberMarks, timeMarks, timeUnits, valueMarks} from './axes.js';
import {h} from './dom.js';
import {counted} from './format.js';
import {button} from './parts.js';
import {runsOf} from './series.js';

/**
 * @typedef {import('./series.js').Drawing} Drawing
 * @typedef {import('./series.js').Point} Point
 */

const stretched = {viewBox: '0 0 100 100', preserveAspectRatio: 'none'};
const tones = ['accent', 'second', 'amber', 'blue', 'pink', 'olive'];
const rounded = new Intl.NumberFormat('en', {maximumSignificantDigits: 6, ...{roundingPriority: 'morePrecision'}});

const mostReadings = 3;

/** @param {Point} p */
const shown = p => p.value == null || p.text.endsWith('%') ? p.text : rounded.format(p.value);

/** @param {Point[]} points those of a series at one place */
const readingOf = points => points.slice(0, mostReadings).map(shown).join('; ') + (points.length > mostReadings ? ' …' : '') || '–';

/** @param {Point[]} points */
const valuesOf = points => points.flatMap(p => p.value ?? []);

/** @type {(values: number[]) => [number, number]} */
const rangeOf = values => [values.reduce((a, b) => Math.min(a, b), values[0] ?? 0), values.reduce((a, b) => Math.max(a, b), values[0] ?? 0)];

/** @type {(low: number, high: number) => (v: number) => number} */
const percent = (low, high) => v => 100 * (v - low) / (high - low || 1);

/** @param {Drawing} drawing */
export const plot = drawing => drawing.over === 'name' ? bars(drawing) : lines(drawing);

/** @param {Drawing} drawing */
function bars({title, series: [{points}]}) {
  const x = percent(...rangeOf([0, ...valuesOf(points)]));
  return h('figure.chart', h('figcaption.muted', title), h('div.bars', points.map(p => [
    h('span', {title: p.label}, p.label),
    h('svg.accent', {...stretched, 'aria-hidden': true}, h('rect', {x: x(Math.min(p.value ?? 0, 0)), width: Math.abs(x(p.value ?? 0) - x(0)), height: 100})),
    h('span.number', shown(p)),
  ])));
}

/**
 * largest are the series that reach farthest from zero, as many as there are colors, in their order.
 * @param {Drawing['series']} all
 */
function largest(all) {
  const peaks = all.map(series => ({series, peak: rangeOf(valuesOf(series.points).map(Math.abs))[1]}));
  const kept = peaks.sort((a, b) => b.peak - a.peak).slice(0, tones.length).map(p => p.series);
  return all.filter(series => kept.includes(series));
}

/**
 * lines has a legend that hides and shows each series, and reads out the values where the
 * pointer is or the arrow keys lead.
 * @param {Drawing} drawing
 */
function lines({over, title, series: all}) {
  const series = largest(all).map((s, i) => ({...s, runs: s.joined ? runsOf(s.points, over) : s.points.filter(p => p.value != null).map(p => [p]), tone: tones[i], on: true, reading: h('b')}));
  const labels = new Map(series.flatMap(s => s.points.map(p => [p.at, p.label])));
  const stops = [...labels.keys()].sort((a, b) => a - b);
  const [first, last] = rangeOf(stops), x = percent(first, last);
  let stop = stops.length - 1;

  const place = h('span'), cursor = h('path.cursor'), yAxis = h('div.y', {'aria-hidden': true}), picture = h('svg', stretched);
  const marks = over === 'time' ? timeMarks(first, last, stops.every(at => at % timeUnits.day === 0)) : numberMarks(first, last);
  const xAxis = h('div.marks', {'aria-hidden': true}, marks.map(({at, label}) => {
    const mark = h('span', label);
    mark.style.left = `${x(at)}%`;
    mark.style.translate = x(at) > 96 ? '-100%' : '-50%';
    return mark;
  }));
  const area = h('div.area', {tabindex: 0, role: 'slider', 'aria-label': `Chart ${title}`, 'aria-valuemin': 0, 'aria-valuemax': stops.length - 1}, picture);

  function draw() {
    const visible = series.filter(s => s.on);
    const levels = valueMarks(...rangeOf(visible.flatMap(s => valuesOf(s.points))));
    const y = percent(levels[levels.length - 1].at, levels[0].at);
    /** @param {Point[]} run */
    const through = run => `M${run.map(p => `${x(p.at).toFixed(2)} ${y(Number(p.value)).toFixed(2)}`).join('L')}`;
    yAxis.replaceChildren(...levels.map(mark => h('span', mark.label)).reverse());
    picture.replaceChildren(
      h('path.grid', {d: levels.map(mark => `M0 ${y(mark.at)}H100`).join('')}),
      ...visible.flatMap(({runs, tone}) => [
        h(`path.curve.${tone}`, {d: runs.filter(run => run.length > 1).map(through).join('')}),
        h(`path.lone.${tone}`, {d: runs.filter(run => run.length === 1).map(run => `${through(run)}h0`).join('')}),
      ]),
      cursor);
  }

  /** @param {number} to */
  function point(to) {
    stop = Math.min(Math.max(to, 0), stops.length - 1);
    const at = stops[stop];
    place.textContent = labels.get(at) ?? '';
    for (const s of series) s.reading.textContent = readingOf(s.points.filter(p => p.at === at));
    cursor.setAttribute('d', `M${x(at)} 0V100`);
    area.ariaValueNow = String(stop);
    area.ariaValueText = [place.textContent, ...series.map(s => `${s.name} ${s.reading.textContent}`)].join(', ');
  }

  area.onpointermove = e => {
    const box = area.getBoundingClientRect(), at = first + (last - first) * (e.clientX - box.left) / box.width;
    point(stops.reduce((best, next, i) => Math.abs(next - at) < Math.abs(stops[best] - at) ? i : best, 0));
  };
  area.onkeydown = e => {
    const leap = Math.ceil(stops.length / 10);
    const to = {ArrowLeft: stop - 1, ArrowRight: stop + 1, PageDown: stop - leap, PageUp: stop + leap, Home: 0, End: Infinity}[e.key];
    if (to == null) return;
    e.preventDefault();
    point(to);
  };
  const legend = series.map(s => {
    const toggle = button(`.quiet.dot.${s.tone}`, '', () => {
      s.on = !s.on;
      toggle.ariaPressed = String(s.on);
      draw();
    });
    toggle.ariaPressed = 'true';
    toggle.append(h('span', s.name), s.reading);
    return toggle;
  });
  draw();
  point(stop);
  const left = all.length - series.length;
  return h('figure.chart',
    h('figcaption', h('div.legend', legend), h('small', title, ' · ', place, left > 0 && ` · ${counted(left, 'smaller line')} not drawn`)),
    h('div.plot', yAxis, area, xAxis));
}
