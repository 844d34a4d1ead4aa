// The SQL box.

import * as api from './api.js';
import {$, card, h, patch, scroll} from './dom.js';
import {counted, duration} from './format.js';

let running = null;
let databases = [];

export function offerDatabases(names = databases, chosen = $('db').value) {
  databases = names;
  patch($('db'), [...new Set(['', ...names, chosen])].map(name => h('option', {value: name}, name || 'No database')));
  $('db').value = chosen;
}

function typed() {
  const {value, selectionStart, selectionEnd} = $('editor');
  return (value.slice(selectionStart, selectionEnd) || value).trim();
}

export const run = () => send({sql: typed()});
export const explain = () => send({sql: typed(), explain: true});
export const stop = () => running?.abort();

async function send(script) {
  if (running || !script.sql) return;
  setRunning(new AbortController());
  $('results').replaceChildren(h('p.muted', {role: 'status'}, 'Running…'));
  const {outcomes, db} = await api.run({...script, db: $('db').value}, running.signal);
  if (running.signal.aborted) outcomes[0] = {error: 'Stopped. A change may have been made all the same.'};
  setRunning(null);
  offerDatabases(databases, db);
  $('results').replaceChildren(...outcomes.map(outcome));
}

function setRunning(controller) {
  running = controller;
  $('run').ariaDisabled = $('explain').ariaDisabled = String(!!running);
  $('stop').hidden = !running;
}

export const failure = o => h('p.notice.bad', {role: 'alert'}, o.code && h('b', `Error ${o.code}\n`), o.error.replace('errCode = 2, detailMessage = ', ''));

function outcome(o) {
  if (o.error) return failure(o);
  const note = [o.info, o.warnings && counted(o.warnings, 'warning'), duration(o.ms)].filter(Boolean).join(' · ');
  if (!o.columns) return card(`OK, ${counted(o.affected, 'row')} affected`, note);
  const rows = o.rows ?? [];
  if (o.columns[0].startsWith('Explain String') && !o.cut) return card('Plan', note, scroll('Plan', h('pre', rows.map(([line]) => h('div', line || ' ')))));
  const kinds = o.columns.map((_, i) => rows.every(row => /^-?[\d.]*$/.test(row[i] ?? '')) ? 'number' : '');
  return card(counted(rows.length, 'row') + (o.cut ? ', the rest is cut off' : ''), note, scroll('Result', h('table',
    h('thead', h('tr', o.columns.map((name, i) => h(`th.${kinds[i]}`, {scope: 'col'}, name)))),
    h('tbody', rows.map(row => h('tr', row.map((cell, i) => h(`td.${kinds[i]}`, cell ?? h('i.muted', 'NULL')))))))));
}
