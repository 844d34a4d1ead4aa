// The SQL box.

import * as api from './api.js';
import {h, patch} from './dom.js';
import {highlight} from './highlight.js';
import {entries, remember} from './history.js';
import {part, plain} from './parts.js';
import {failure, outcome} from './result.js';
import {chartQuery} from './suggest.js';

const editor = part('editor', HTMLTextAreaElement);
const chooser = part('db', HTMLSelectElement);
const results = part('results', HTMLElement);

/** @type {AbortController | null} */
let running = null;
/** @type {string[]} */
let databases = [];

/** Tells of each run, by an event 'ran' whose detail says whether it may have changed a table. */
export const runs = new EventTarget();

export function offerDatabases(names = databases, chosen = chooser.value) {
  databases = names;
  patch(chooser, [...new Set(['', ...names, chosen])].map(name => h('option', {value: name}, name || 'No database')));
  chooser.value = chosen;
}

// The last line needs a height even when it is empty.
const paint = () => part('colors', HTMLElement).replaceChildren(...highlight(editor.value), '\n');
editor.oninput = paint;
paint(); // some browsers keep the text over a reload

function typed() {
  const {value, selectionStart, selectionEnd} = editor;
  return (value.slice(selectionStart, selectionEnd) || value).trim();
}

export const run = () => send({sql: typed()});
export const explain = () => send({sql: typed(), explain: true});
export const stop = () => running?.abort();

/**
 * offer puts statements into the editor. They replace a text that the history has. Any other
 * stays above them, and they are selected, so that Run runs them alone.
 * @param {string} sql
 * @param {string} [db]
 */
export function offer(sql, db) {
  const draft = editor.value.trim();
  editor.value = !draft || draft === sql || entries().some(e => e.sql === draft) ? '' : `${draft}${draft.endsWith(';') ? '' : ';'}\n`;
  const start = editor.value.length;
  editor.setRangeText(sql, start, start, start ? 'select' : 'end');
  paint();
  const sheet = part('sheet', HTMLElement);
  sheet.scrollTop = start && sheet.scrollHeight;
  if (db != null) offerDatabases(databases, db);
  editor.focus();
}

/**
 * insert types a name at the cursor.
 * @param {string} text
 */
export function insert(text) {
  const {value, selectionStart, selectionEnd} = editor;
  const before = value.slice(0, selectionStart);
  editor.setRangeText((before.endsWith('`') ? ', ' : /[^\s(.]$/.test(before) ? ' ' : '') + text, selectionStart, selectionEnd, 'end');
  paint();
  editor.focus();
}

/** @param {string} sql */
export function browse(sql) {
  offer(sql);
  return send({sql});
}

/** @type {(db: string, table: string) => Promise<void>} */
export async function chart(db, table) {
  if (running) return;
  showRunning();
  try {
    const sql = await chartQuery(db, table);
    offer(sql, chooser.value || db);
    await send({sql}, true);
  } catch (err) {
    results.replaceChildren(failure({error: plain(err)}));
  }
}

const showRunning = () => results.replaceChildren(h('p.muted', {role: 'status'}, 'Running…'));

/**
 * @param {{sql: string, explain?: boolean}} script
 * @param {boolean} drawn
 */
async function send(script, drawn = false) {
  if (running || !script.sql) return;
  const controller = new AbortController(), before = chooser.value;
  setRunning(controller);
  showRunning();
  /** @type {{outcomes: import('./requests.js').Outcome[], db: string}} */
  const {outcomes, db} = await api.run({...script, db: before}, controller.signal);
  if (controller.signal.aborted) outcomes[0] = {error: 'Stopped. A change may have been made all the same.'};
  setRunning(null);
  offerDatabases(databases, db);
  results.replaceChildren(...outcomes.map(o => outcome(o, drawn)));
  remember({sql: script.sql, db: before, at: Date.now(), failed: outcomes.some(o => o.error)});
  runs.dispatchEvent(new CustomEvent('ran', {detail: outcomes.some(o => !o.columns && !o.error)}));
}

/** @param {AbortController | null} controller */
function setRunning(controller) {
  running = controller;
  for (const id of ['run', 'explain']) part(id, HTMLElement).ariaDisabled = String(!!running);
  part('stop', HTMLElement).hidden = !running;
}
