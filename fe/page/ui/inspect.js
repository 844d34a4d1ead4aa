// The dialogs of the Logs view: the values of a line, the lines around it, and the top values of a field.

import {timeUnits} from './axes.js';
import {meter} from './charts.js';
import {empty, h, scroll} from './dom.js';
import {fieldList, legible, nameOf} from './fields.js';
import * as filters from './filters.js';
import {count, counted} from './format.js';
import {list, originOf} from './lines.js';
import {linesAbout, linesBeyond} from './order.js';
import {button, dialog, part, plain} from './parts.js';
import {ask} from './requests.js';
import {failure} from './result.js';
import {mostListed, pageLines, topQuery} from './search.js';
import {timeOf} from './series.js';

/**
 * @typedef {import('./lines.js').Line} Line
 * @typedef {import('./logs.js').Shown} Shown
 * @typedef {import('./search.js').Search} Search
 */

const box = part('dialog', HTMLDialogElement);

/** @type {AbortController | undefined} */
let running;
/** @type {(row: number) => void} */
let openNeighbor = () => {};

// The event comes late, when the next dialog may be open already.
box.addEventListener('close', () => box.open || running?.abort());

/**
 * later opens a dialog at once, and fills it when its queries are answered.
 * @type {(title: string, note: string, fill: (signal: AbortSignal) => Promise<unknown>) => Promise<void>}
 */
async function later(title, note, fill) {
  running?.abort();
  const {signal} = running = new AbortController(), waiting = empty('Loading…');
  dialog(title, note, waiting);
  waiting.replaceWith(h('div', await fill(signal).catch(err => failure({error: plain(err)}))));
  if (!signal.aborted) box.querySelector('[aria-current=true]')?.scrollIntoView({block: 'center'});
}

/** @type {(shown: Shown, line: Line, foundBy?: Search) => void} */
export const values = (shown, line, foundBy = shown) => dialog('Line', '', h('div',
  h('div.actions', button('.small', 'Surrounding lines', () => surround(shown, line, foundBy, true))), fieldList(line.fields, shown.source.db, filters.buttons)));

/** @param {number} row of the surrounding lines */
export const neighbor = row => openNeighbor(row);

/**
 * surround shows the lines before and after one within a day, whatever the words and filters are.
 * @type {(shown: Shown, line: Line, foundBy: Search, sameOrigin: boolean) => Promise<void>}
 */
function surround(shown, line, foundBy, sameOrigin) {
  const {source, typed, beside} = shown, origin = originOf(line), scope = sameOrigin ? origin : [];
  return later('Surrounding lines', scope.map(f => legible(f.value ?? '')).join(' · '), async signal => {
    const conditions = scope.map(f => filters.condition(source.columns, {field: nameOf(f), sign: '=', value: f.value ?? ''}));
    const range = {from: timeOf(line.at) - timeUnits.day, to: timeOf(line.at) + timeUnits.day + timeUnits.second};
    const wider = {source: {...source, conditions}, range, typed: ''}, {lines, current} = await linesAbout(wider, foundBy, line, signal);
    current.finds = line.finds;
    openNeighbor = row => values(shown, lines[row], wider);
    const listed = () => list(lines, {source, typed, beside: beside.filter(name => !scope.map(nameOf).includes(name)), action: 'logNeighbor', current});
    const pane = scroll('Lines', listed()), answer = h('small', {role: 'status'});
    let busy = false;
    /** @param {boolean} newer */
    async function extend(newer) {
      if (busy) return;
      busy = true;
      try {
        const known = lines[newer ? lines.length - 1 : 0], next = (await linesBeyond(wider, {wanted: pageLines, known, newer}, signal)).slice(0, pageLines);
        answer.textContent = next.length ? '' : `There is no ${newer ? 'later' : 'earlier'} line within a day.`;
        lines.splice(0, lines.length, ...newer ? [...lines, ...next].slice(-mostListed) : [...next.reverse(), ...lines].slice(0, mostListed));
        pane.replaceChildren(listed());
        pane.querySelector(`[data-row="${lines.indexOf(known)}"]`)?.scrollIntoView({block: newer ? 'start' : 'end'});
      } catch (err) {
        answer.textContent = plain(err);
      }
      busy = false;
    }
    return [
      h('div.actions', button('.small', 'Earlier lines', () => extend(false)), button('.small', 'Later lines', () => extend(true)),
        origin.length > 0 && button('.small', sameOrigin ? 'From all sources' : 'From this source only', () => surround(shown, line, foundBy, !sameOrigin)), answer),
      pane,
    ];
  });
}

/** @type {(shown: Shown, field: string) => Promise<void>} */
export const topValues = ({source, range, typed}, field) => later('Top values', field, async signal => {
  const [{rows = [], cut}] = await ask([topQuery(source, range, typed, filters.valueOf(source.columns, field))], signal);
  if (!rows.length) return empty(cut ? 'The values are too long for this page.' : 'No line matches in this time range.');
  const [, , total, distinct] = rows[0].map(Number), rest = total - rows.reduce((sum, row) => sum + Number(row[1]), 0);
  return [
    scroll('Top values', h('div.top', rows.map(([value, n]) => h('div',
      value ? h('code', legible(value).slice(0, 300)) : h('i.muted', value == null ? 'no value' : 'empty'),
      meter(Number(n) / total, 'accent'), h('span.number', count(Number(n))), h('small.number', `${(100 * Number(n) / total).toFixed(1)} %`),
      h('span', value != null && filters.buttonsFor(field, value)))))),
    rest > 0 && empty(`${counted(distinct - rows.length, 'more value')} in ${counted(rest, 'line')}`),
  ];
});
