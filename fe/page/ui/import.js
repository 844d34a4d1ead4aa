// The Import view: a file, the table that it goes into, and what became of it.

import {h, patch, tag} from './dom.js';
import {bytes} from './format.js';
import {button, part, plain} from './parts.js';
import {preview, receipt, trouble} from './report.js';
import {describe, upload} from './requests.js';
import * as sql from './sql.js';

// uploadBytes of upload.go. A browser would not show the answer to a larger file.
const mostBytes = 100 << 20;
const typingMs = 300;

const picker = part('file', HTMLInputElement);
const form = part('target', HTMLFormElement);
const db = part('into-db', HTMLInputElement);
const table = part('into-table', HTMLInputElement);
const skip = part('skip', HTMLInputElement);
const submit = part('load', HTMLButtonElement);
const progress = part('progress', HTMLElement);
const answer = part('answer', HTMLElement);
const found = part('found', HTMLElement);

/** @type {File | undefined} */
let file;
let offered = false, exists = false, loading = false, typing = 0;
/** What the preview on the page depends on: the file is sent again only when that changes. */
let previewed = '';
/** The names that exists tells about. */
let described = '';
const typedNames = () => JSON.stringify([db.value, table.value]);
let request = new AbortController();
/** @type {import('./sidebar.js').Relation[]} */
let relations = [];

/** @type {(id: string, names: string[]) => void} */
const propose = (id, names) => patch(part(id, HTMLDataListElement), names.map(value => h('option', {value})));
const proposeTables = () => propose('into-tables', relations.filter(t => t.database === db.value && t.buckets).map(t => t.table));

/** @param {string[]} names */
export function offerDatabases(names) {
  propose('into-dbs', names);
  if (offered) return;
  offered = true;
  db.value ||= part('db', HTMLSelectElement).value || names[0] || 'db';
  refresh();
}

/** @param {typeof relations} items */
export function offerTables(items) {
  relations = items;
  proposeTables();
}

/** @param {FileList | null | undefined} files */
function choose(files) {
  if (!files?.length || loading) return;
  request.abort();
  const [chosen] = files;
  const refusal = files.length > 1 ? 'Drop one file at a time. dorisgo load takes many.'
    : chosen.size > mostBytes ? `${chosen.name} has ${bytes(chosen.size)}, and the page takes ${bytes(mostBytes)}. dorisgo load takes any size.` : '';
  file = refusal ? undefined : chosen;
  const kept = db.value;
  form.reset();
  db.value = kept;
  picker.value = previewed = '';
  answer.replaceChildren(...refusal ? [trouble(refusal)] : []);
  found.replaceChildren();
  progress.replaceChildren();
  showFile();
  refresh();
}

function showFile() {
  form.hidden = !file;
  part('drop', HTMLElement).classList.toggle('chosen', !!file);
  part('chosen', HTMLElement).replaceChildren(...file ? [h('b', file.name), h('small', bytes(file.size))] : []);
}

function options() {
  const query = new URLSearchParams({
    'encoding': part('encoding', HTMLInputElement).value.trim(),
    'decimal': part('decimal', HTMLSelectElement).value,
    'date-order': part('date-order', HTMLSelectElement).value,
  });
  if (skip.checked) query.append('header', 'max_filter_ratio: 1');
  for (const line of part('headers', HTMLTextAreaElement).value.split('\n')) {
    if (line.trim()) query.append('header', line);
  }
  return query;
}

/**
 * send shows how far an upload is.
 * @template {'preview' | 'import'} Path
 * @param {Path} path
 * @param {File} what
 * @param {string[][]} more of the query
 */
async function send(path, what, more = []) {
  const {signal} = request;
  const bar = h('progress', {'aria-label': 'Upload'}), text = h('span', 'Sending…');
  progress.replaceChildren(text, bar, ...loading ? [button('.small.danger', 'Stop', () => request.abort())] : []);
  const query = new URLSearchParams([['db', db.value.trim()], ['table', table.value.trim()], ['file', what.name], ...more, ...options()]);
  try {
    return await upload(path, query, what, signal, share => {
      if (share < 1) return bar.setAttribute('value', String(share));
      bar.removeAttribute('value');
      text.textContent = loading ? 'Loading rows…' : 'Reading the file…';
    });
  } finally {
    if (bar.isConnected) progress.replaceChildren();
  }
}

/** begin ends the request that is under way, whose answer would be out of date. */
function begin() {
  clearTimeout(typing);
  request.abort();
  request = new AbortController();
  return request.signal;
}

/** refresh finds out whether the table exists, and how the file would go into it. */
export async function refresh() {
  if (!file || loading || form.hidden || !offered) return;
  const signal = begin(), first = !found.hasChildNodes(), names = typedNames();
  try {
    const target = await describe({db: db.value.trim(), table: table.value.trim(), file: file.name}, signal);
    table.placeholder = target.table;
    if (first) table.value ||= target.table;
    exists = !!target.columns;
    described = names;
    submit.textContent = exists ? 'Load into this table' : 'Create table and load';
    part('standing', HTMLElement).replaceChildren(exists ? tag('second', 'exists: rows are added') : tag('accent', 'new'));
    const key = JSON.stringify([String(options()), target.columns]);
    if (key === previewed) return;
    previewed = '';
    const shown = await send('preview', file);
    previewed = key;
    found.replaceChildren(preview(shown, target.columns, editStatement));
    if (first && !form.contains(document.activeElement)) submit.focus();
  } catch (err) {
    if (signal.aborted) return;
    previewed = '';
    found.replaceChildren(explained(err));
  }
}

/**
 * explained opens the options if an error speaks of them.
 * @param {unknown} err
 */
function explained(err) {
  const shown = trouble(plain(err));
  if (shown.querySelector('code, i')) part('options', HTMLDetailsElement).open = true;
  return shown;
}

/** editStatement asks for the statement anew, since the table may have got another name. */
async function editStatement() {
  if (!file || loading) return;
  const signal = begin();
  try {
    const {statement} = await send('preview', file);
    if (!statement) return refresh();
    window.addEventListener('hashchange', () => sql.offer(statement), {once: true});
    location.hash = 'sql';
  } catch (err) {
    if (!signal.aborted) answer.replaceChildren(explained(err));
  }
}

/** @param {'again' | 'force'} [repeat] loads a file that was loaded before: the same one, or one that has changed */
async function load(repeat) {
  if (!file || loading) return;
  const signal = begin(), names = {db: db.value.trim(), table: table.value.trim() || table.placeholder};
  setLoading(true);
  answer.replaceChildren();
  try {
    // Enter may come before the refresh that follows typing.
    if (described !== typedNames()) exists = !!(await describe({db: names.db, table: table.value.trim(), file: file.name}, signal)).columns;
    const r = await send('import', file, [...exists ? [] : [['create', '']], ...repeat ? [[repeat, '']] : []]);
    exists = true;
    answer.replaceChildren(receipt(r, names, {
      again: () => load('again'),
      force: () => load('force'),
      skip() {
        skip.checked = true;
        load(repeat);
      },
    }));
    form.hidden = r.status === 'Success' && !r.already;
    if (form.hidden) found.replaceChildren();
  } catch (err) {
    answer.replaceChildren(signal.aborted ? trouble('Stopped. The rows may be loaded all the same: loading the file again adds none twice.') : explained(err));
  }
  setLoading(false);
  // No button that loads gets the focus: a second Enter would press it.
  /** @type {HTMLElement | null} */ (answer.querySelector('[data-do]'))?.focus();
  refresh();
}

/** @param {boolean} on */
function setLoading(on) {
  loading = picker.disabled = part('settings', HTMLFieldSetElement).disabled = on;
}

/** listen makes the whole window take files. */
export function listen() {
  picker.onchange = () => choose(picker.files);
  form.onsubmit = e => {
    e.preventDefault();
    load();
  };
  form.oninput = () => {
    proposeTables();
    answer.replaceChildren();
    clearTimeout(typing);
    typing = setTimeout(refresh, typingMs);
  };
  /** @type {(e: DragEvent, over: boolean) => boolean} */
  const dragged = (e, over) => {
    if (!e.dataTransfer?.types.includes('Files')) return false;
    e.preventDefault();
    document.body.classList.toggle('dragging', over);
    return true;
  };
  window.addEventListener('dragover', e => dragged(e, true));
  window.addEventListener('dragleave', e => dragged(e, !!e.relatedTarget));
  window.addEventListener('drop', e => {
    if (!dragged(e, false)) return;
    location.hash = 'import';
    choose(e.dataTransfer?.files);
  });
}
