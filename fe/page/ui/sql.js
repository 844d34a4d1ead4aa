// The SQL box.

import * as api from './api.js';
import {h, notice, patch} from './dom.js';
import {highlight} from './highlight.js';
import {draft, entries, keepDraft, remember} from './history.js';
import {part, plain} from './parts.js';
import {failure, outcome} from './result.js';
import {chartQuery} from './suggest.js';

const editor = part('editor', HTMLTextAreaElement);
const chooser = part('db', HTMLSelectElement);
const results = part('results', HTMLElement);

// The second click of a double click may come after the answer to the first.
const repeatMs = 1e3;

/** @type {AbortController | null} */
let running = null;
/** The last script that may have changed something, and when its answer came. */
let lastChange = {sql: '', at: 0};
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

function edited() {
  paint();
  keepDraft(editor.value, chooser.value);
}
editor.oninput = chooser.onchange = edited;

/** restore brings back the text and the database from before a reload. */
export function restore() {
  const {sql, db} = draft();
  editor.value = sql;
  offerDatabases(databases, db);
  paint();
}

/** typed is the selection, or everything. Blanks stand for the text before it, so that an error has the editor's line. */
function typed() {
  const {value, selectionStart: start, selectionEnd: end} = editor;
  return start === end ? value : value.slice(0, start).replace(/[^\n]/g, ' ') + value.slice(start, end);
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
  const old = editor.value.trim();
  editor.value = !old || old === sql || entries().some(e => e.sql === old) ? '' : `${old}${old.endsWith(';') ? '' : ';'}\n`;
  const start = editor.value.length;
  editor.setRangeText(sql, start, start, start ? 'select' : 'end');
  if (db != null) offerDatabases(databases, db);
  edited();
  const sheet = part('sheet', HTMLElement);
  sheet.scrollTop = start && sheet.scrollHeight;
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
  edited();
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
    const {sql, note} = await chartQuery(db, table);
    offer(sql, chooser.value || db);
    await send({sql}, true);
    if (note) results.prepend(notice('accent', note));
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
  const sql = script.sql.trim();
  if (running || !sql || !script.explain && sql === lastChange.sql && performance.now() - lastChange.at < repeatMs) return;
  const controller = new AbortController(), before = chooser.value;
  setRunning(controller);
  showRunning();
  /** @type {{outcomes: import('./requests.js').Outcome[], db: string}} */
  const {outcomes, db} = await api.run({...script, db: before}, controller.signal);
  if (!api.session()) return; // the login has ended, and the page is reloading
  const {aborted} = controller.signal, unknown = aborted || outcomes[0].error?.startsWith(api.noAnswer);
  if (unknown) outcomes[0] = {error: `${aborted ? 'Stopped.' : outcomes[0].error} A change may have been made all the same.`};
  const changed = outcomes.some(o => !o.columns && !o.error), failures = outcomes.filter(o => o.error);
  if ((changed || unknown) && !script.explain) lastChange = {sql, at: performance.now()};
  setRunning(null);
  offerDatabases(databases, db);
  edited();
  results.replaceChildren(...[...failures, ...outcomes.filter(o => !o.error)].map(o => outcome(o, drawn)));
  remember({sql, db: before, at: Date.now(), failed: failures.length > 0});
  runs.dispatchEvent(new CustomEvent('ran', {detail: changed}));
}

/** @param {AbortController | null} controller */
function setRunning(controller) {
  running = controller;
  for (const id of ['run', 'explain']) part(id, HTMLElement).ariaDisabled = String(!!running);
  part('stop', HTMLElement).hidden = !running;
}
