// The lists beside the SQL box: tables with their columns, and the history. What their
// buttons do is in main.js.

import {empty, h, notice, patch} from './dom.js';
import {clock, count, short, sqlName} from './format.js';
import {entries} from './history.js';
import {part, plain} from './parts.js';
import {describe} from './requests.js';
import {fullName, rowsQuery} from './suggest.js';

/**
 * @typedef {{database: string, table: string, rows: number | null, buckets: number}} Relation
 * @typedef {{value?: {items: Relation[], total: number}, error?: string}} Relations an event of that feed
 */

const search = part('search', HTMLInputElement);
const mostTables = 200;

let tab = 'tables';
/** @type {Relations | undefined} */
let relations;
/** @type {Map<string, {db: string, table: string, columns?: import('./requests.js').Column[], error?: string}>} */
const opened = new Map();

/** @param {Relations} event */
export function offer(event) {
  relations = event;
  draw();
}

/** @param {string} name */
export function show(name) {
  tab = name;
  search.value = '';
  draw();
}

/** @type {(db: string, table: string) => void} */
export function toggle(db, table) {
  const key = fullName(db, table);
  if (!opened.delete(key)) {
    opened.set(key, {db, table});
    refresh([key]);
  }
  draw();
}

/** refresh reads the columns of open tables. */
export function refresh(keys = [...opened.keys()]) {
  return keys.reduce(async (earlier, key) => {
    await earlier; // one at a time, for the frontend's quota
    const entry = opened.get(key);
    if (!entry) return;
    Object.assign(entry, await describe({db: entry.db, table: entry.table}).then(t => ({columns: t.columns ?? [], error: ''}), err => ({error: plain(err)})));
    draw();
  }, Promise.resolve());
}

/** @param {string} text */
const matches = text => text.toLowerCase().includes(search.value.trim().toLowerCase());

export function draw() {
  for (const name of ['tables', 'history']) part(`tab-${name}`, HTMLElement).ariaPressed = String(tab === name);
  patch(part('listing', HTMLElement), tab === 'tables' ? tables() : history());
}

function tables() {
  if (!relations?.value) return relations?.error ? notice('bad', relations.error) : empty('Loading…');
  const {items, total} = relations.value;
  if (!items.length) return h('p.empty', 'No tables yet. ', h('a', {href: '#import'}, 'Import a file'), ' to make one.');
  const found = items.filter(t => matches(`${t.database}.${t.table}`)), listed = found.slice(0, mostTables);
  const more = found.length - listed.length + total - items.length;
  return [
    listed.map((t, i) => [t.database !== listed[i - 1]?.database && h('h3', {'data-key': sqlName(t.database)}, t.database), table(t)]),
    !found.length && empty('No table matches.'),
    more > 0 && empty(`${count(more)} more are not shown.`),
  ];
}

/**
 * rowCount leaves out a zero, which a table also has until its backends report its first rows.
 * @param {Relation} t
 */
const rowCount = t => t.rows ? short(t.rows) : '';

/** @param {Relation} t */
function table(t) {
  const key = fullName(t.database, t.table), open = opened.get(key), names = {'data-db': t.database, 'data-table': t.table};
  return h('div', {'data-key': key},
    h('button.item.fold', {'data-do': 'toggleTable', ...names, 'aria-expanded': !!open, title: t.table},
      h('span', t.table), h('small', t.buckets ? rowCount(t) : 'view')),
    open && h('div.inside',
      open.error && notice('bad', open.error),
      open.columns?.map(c => h('button.item', {'data-do': 'insert', 'data-text': sqlName(c.name), title: `Insert ${c.name} (${c.type})`}, h('code', c.name), h('small', c.type))),
      h('div.actions', {'data-key': 'actions'},
        h('button.small', {'data-do': 'browse', 'data-sql': rowsQuery(t.database, t.table)}, 'Rows'),
        h('button.small', {'data-do': 'chart', ...names}, 'Chart'),
        h('button.small', {'data-do': 'insert', 'data-text': key}, 'Insert name'))));
}

function history() {
  const all = entries(), found = all.filter(e => matches(e.sql));
  if (!found.length) return empty(all.length ? 'No statement matches.' : 'Statements that you run are kept here, until you log out.');
  return [
    found.map(e => h('button.item.past', {'data-key': `${e.at} ${e.sql}`, 'data-do': 'recall', 'data-sql': e.sql, 'data-db': e.db},
      h('code', e.sql.slice(0, 300)), h(`small.dot.${e.failed ? 'bad' : 'ok'}`, [e.failed && 'failed', clock(e.at), e.db].filter(Boolean).join(' · ')))),
    h('div.actions', h('button.small', {'data-do': 'forget'}, 'Clear history')),
  ];
}

search.oninput = draw;
