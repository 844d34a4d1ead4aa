// What a statement gave, as a card.

import {card, empty, h, scroll} from './dom.js';
import {asCSV, asJSON, save} from './download.js';
import {count, counted, duration} from './format.js';
import {button, grid, plain} from './parts.js';
import {plot} from './plot.js';
import {chartsOf} from './series.js';

/** @typedef {import('./requests.js').Outcome} Outcome */

// More would make the page slow. Charts and downloads have all.
const mostRows = 1000;

/** @param {Outcome} o */
export const failure = o => h('p.notice.bad', {role: 'alert'}, o.code && h('b', `Error ${o.code}\n`), plain(o.error), o.place && `\n${o.place}`);

/**
 * @param {Outcome} o
 * @param {boolean} drawn asks for a chart also of what is no time series
 */
export function outcome(o, drawn) {
  if (o.error) return failure(o);
  const note = [o.info, o.warnings && counted(o.warnings, 'warning'), duration(o.ms)].filter(Boolean).join(' · ');
  const {columns, kinds = [], rows = []} = o;
  if (!columns) return card(`OK, ${counted(o.affected, 'row')} affected`, note);
  if (columns[0].startsWith('Explain String') && !o.cut) return card('Plan', note, scroll('Plan', h('pre', rows.map(([line]) => h('div', line || ' ')))));

  const result = {columns, kinds, rows};
  const name = o.cut ? `result-first-${rows.length}-rows` : 'result';
  const {toggle, chart} = chartOf(result, drawn);
  // SHOW has numbers in columns of text.
  const aligned = columns.map((title, i) => ({title, number: kinds[i] === 'number' || rows.every(row => /^-?[\d.]*$/.test(row[i] ?? ''))}));
  return h('section.card.result',
    h('header',
      h('h2', counted(rows.length, 'row') + (o.cut ? ', the rest is cut off' : '')), h('small', note),
      h('div.actions', toggle,
        button('.small.download', 'CSV', () => save(`${name}.csv`, 'text/csv', asCSV(result))),
        button('.small.download', 'JSON', () => save(`${name}.json`, 'application/json', asJSON(result))))),
    chart,
    grid('Result', aligned, rows.slice(0, mostRows)),
    rows.length > mostRows && empty(`These are the first ${count(mostRows)}. Charts and downloads have all ${count(rows.length)}.`));
}

/**
 * chartOf is a chart and the button that shows it, if the result can be drawn.
 * @param {import('./requests.js').Result} result
 * @param {boolean} drawn
 */
function chartOf(result, drawn) {
  let charts = chartsOf(result);
  if (!charts.drawings.length && !drawn) return {};
  const chart = h('div');
  /** @type {(label: string, columns: number[], value: number, choose: (column: number) => import('./series.js').Choice) => HTMLElement} */
  const chooser = (label, columns, value, choose) => {
    const box = h('select', {name: label}, columns.map(i => h('option', {value: i, ...i === value && {selected: ''}}, result.columns[i] ?? 'nothing')));
    box.onchange = () => {
      charts = chartsOf(result, choose(Number(/** @type {HTMLSelectElement} */ (box).value)));
      show(true);
      chart.querySelectorAll('select').forEach(e => e.name === label && e.focus());
    };
    return h('label', label, box);
  };
  const show = (/** @type {boolean} */ on) => {
    const {x, by, labels, drawings, notes} = charts;
    toggle.ariaPressed = String(on);
    chart.replaceChildren(...!on ? [] : [...drawings.map(plot), h('div.roles',
      chooser('Draw over', [...result.columns.keys()], x, x => ({x})),
      labels.length > 0 && chooser('Split by', [-1, ...labels.map(l => l.column)], by, by => ({x, by})),
      notes.map(note => h('span.dot.warn', note)))]);
  };
  const toggle = button('.small', 'Chart', () => show(!chart.hasChildNodes()));
  show(drawn || charts.timeSeries);
  return {toggle, chart};
}
