// The Logs view: words, filters, a time range, a histogram and the newest lines. What its buttons do is in main.js.

import * as api from './api.js';
import {timeUnits} from './axes.js';
import {empty, h, notice, patch} from './dom.js';
import {isDocument, nameOf} from './fields.js';
import * as filters from './filters.js';
import {count, counted, duration, sqlName} from './format.js';
import * as inspect from './inspect.js';
import {histogram, levelNames, levelOf, toneSQL, totalOf} from './levels.js';
import {list, offerFields, usualFields} from './lines.js';
import {locate, placesOf} from './locate.js';
import {linesBeyond} from './order.js';
import {isNumeric, part, plain} from './parts.js';
import {ask, describe} from './requests.js';
import {failure} from './result.js';
import {clocksChangeQuery, colorsQuery, missedQuery, mostListed, pageLines, plan, textColumns} from './search.js';
import {timeOf} from './series.js';
import {fullName} from './suggest.js';
import {fieldNames, hasId, idNames, loosened, readingOf} from './words.js';

/**
 * @typedef {import('./requests.js').Outcome} Outcome
 * @typedef {import('./search.js').Source} Source
 * @typedef {import('./search.js').Range} Range
 *
 * @typedef {object} Shown a search and what it has found
 * @property {Source} source
 * @property {Range} range
 * @property {string} typed
 * @property {import('./lines.js').Line[]} lines
 * @property {import('./lines.js').Line[]} spare older lines that were read with them
 * @property {string[]} beside the fields that are shown beside each line
 * @property {number} total
 * @property {() => unknown[]} notices
 * @property {() => unknown[]} head
 * @property {number} passed how many newer lines are no longer listed
 * @property {boolean} [ended]
 * @property {string} [trouble] why the last request for more lines failed
 * @property {boolean} [loading]
 */

const form = part('log-search', HTMLFormElement), found = part('log-found', HTMLElement);
const tableBox = part('log-table', HTMLSelectElement), columnBox = part('log-column', HTMLSelectElement), rangeBox = part('log-range', HTMLSelectElement);
const words = part('log-words', HTMLInputElement), follow = part('log-follow', HTMLInputElement);
const fromBox = part('log-from', HTMLInputElement), toBox = part('log-to', HTMLInputElement);
const filterForm = part('log-filter', HTMLFormElement), refusal = part('log-refusal', HTMLElement);
const fieldBox = part('log-field', HTMLInputElement), valueBox = part('log-value', HTMLInputElement);

// A search that follows waits followMs, or longer if it is slow, so that it takes a fifth of the time at most.
const followMs = 2e3;
// A range that ends now includes the lines of senders whose clocks are this far ahead.
const aheadMs = 5e3;

/** @type {Map<string, {db: string, table: string}>} by their quoted names */
let tables = new Map();
/** @type {AbortController | undefined} */
let running;
/** @type {import('./requests.js').Column[]} those of the chosen table */
let columns = [];
/** @type {Shown | undefined} */
let shown;
/** @type {{column?: string, beside?: string[]}} what the user has chosen in place of the defaults */
let chosen = {};
/** @type {URLSearchParams | undefined} the search of an address, until its table is listed */
let awaited;
/** The query of the address that holds the present search. */
let address = '';
/** The words of the present search. Their box may hold the beginning of the next. */
let searched = '';
/** @type {EventTarget | null} the box of a time, if its change has led to the present search */
let retyped = null;
let offered = false, begun = false, timer = 0;

/**
 * offer lists the tables. The first time, it searches one that has an index of words.
 * @param {import('./sidebar.js').Relation[]} relations
 */
export async function offer(relations) {
  tables = new Map(relations.map(t => [fullName(t.database, t.table), {db: t.database, table: t.table}]));
  offered = true;
  const table = tableBox.value;
  patch(tableBox, [...tables].map(([name, t]) => h('option', {value: name}, `${t.db}.${t.table}`)));
  if (tables.has(table)) tableBox.value = table;
  if (awaited) return restore(awaited);
  if (!tables.size) patch(found, h('div.card', empty('No tables yet. Logs that are sent by OTLP or by Elasticsearch\'s bulk API make their own.')));
  if (begun || !tables.size || form.offsetParent === null) return;
  begun = true;
  /** @type {{outcomes: Outcome[]}} */
  const {outcomes} = await api.run({sql: "SELECT table_schema, table_name FROM information_schema.statistics WHERE index_type = 'INVERTED' AND column_name != 'trace_id' ORDER BY 1, 2 LIMIT 1"});
  const [db, indexed] = outcomes[0].rows?.[0] ?? [];
  if (running || awaited) return; // the user was faster
  if (db && indexed && tables.has(fullName(db, indexed))) tableBox.value = fullName(db, indexed);
  await search('opened');
}

/**
 * open shows the search of an address. An address without one gets the present search.
 * @param {URLSearchParams} query
 */
export function open(query) {
  awaited = undefined;
  if (query.has('table') && String(query) !== address) restore(query);
  else if (shown) remember(false);
  else if (running) search('opened');
  else begun = false;
}

/** @param {URLSearchParams} query */
function restore(query) {
  const get = (/** @type {string} */ name) => query.get(name) ?? '', table = fullName(get('db'), get('table'));
  begun = true;
  awaited = query;
  if (!tables.has(table)) {
    running?.abort();
    clearTimeout(timer);
    address = '';
    show(undefined, offered ? failure({error: `There is no table ${get('db')}.${get('table')} that you may see.`}) : []);
    return;
  }
  tableBox.value = table;
  words.value = get('words');
  fromBox.value = get('from');
  toBox.value = get('to');
  rangeBox.value = get('range');
  rangeBox.value ||= query.has('from') ? 'between' : '60';
  follow.checked = query.has('follow');
  chosen = {column: get('column'), beside: query.has('show') ? query.getAll('show').filter(Boolean) : undefined};
  filters.drop();
  query.getAll('field').forEach((field, i) => filters.add({field, sign: query.getAll('sign')[i] ?? '=', value: query.getAll('value')[i] ?? ''}));
  search('opened');
}

/** @param {boolean} step says that Back should lead to the search before this one */
function remember(step) {
  if (!/^#logs(\?|$)/.test(location.hash)) return;
  if (location.hash !== `#logs?${address}`) history[step ? 'pushState' : 'replaceState'](null, '', `#logs?${address}`);
}

function addressOfForm() {
  const query = new URLSearchParams(tables.get(tableBox.value));
  const time = rangeBox.value === 'between' ? {from: fromBox.value, to: toBox.value} : {range: rangeBox.value};
  for (const [name, value] of Object.entries({column: chosen.column, words: searched, ...time, follow: follow.checked && '1'})) if (value) query.append(name, value);
  for (const {field, sign, value} of filters.all()) for (const pair of Object.entries({field, sign, value})) query.append(...pair);
  for (const name of chosen.beside?.length === 0 ? [''] : chosen.beside ?? []) query.append('show', name);
  return query;
}

/** @type {(from: number, to: number) => Promise<void>} */
export function zoom(from, to) {
  rangeBox.value = 'between';
  fromBox.valueAsNumber = Math.floor(from / 1e3) * 1e3;
  toBox.valueAsNumber = to;
  follow.checked = false;
  return search();
}

/** @param {'asked' | 'opened' | 'retyped' | 'followed'} why nobody has asked for a search that follows: the last result stays until the next is there */
async function search(why = 'asked') {
  const again = why === 'followed';
  awaited = undefined;
  if (!again) {
    retyped = null;
    searched = words.value;
    address = String(addressOfForm());
    remember(why === 'asked');
  }
  clearTimeout(timer);
  running?.abort();
  const {signal} = running = new AbortController(), began = performance.now();
  part('log-between', HTMLElement).hidden = rangeBox.value !== 'between';
  if (!again) refusal.textContent = '';
  found.ariaBusy = String(!again);
  try {
    const result = await find(signal);
    if (!signal.aborted) show(result);
  } catch (err) {
    if (!signal.aborted) show(undefined, failure({error: plain(err)}));
  }
  if (signal.aborted) return;
  timer = setTimeout(followUp, Math.max(followMs, 4 * (performance.now() - began)));
}

function followUp() {
  if (!follow.checked) return;
  if (document.hidden || form.offsetParent === null) timer = setTimeout(followUp, followMs);
  else search('followed');
}

/**
 * @param {AbortSignal} signal
 * @returns {Promise<Source>}
 */
async function chosenSource(signal) {
  const table = tableBox.value, names = tables.get(table);
  columns = (names && (await describe(names, signal)).columns) ?? [];
  const texts = textColumns(columns).map(c => c.name);
  patch(columnBox, texts.map(name => h('option', {value: name}, name)));
  columnBox.value = texts.find(name => name === chosen.column) ?? texts[0];
  const time = columns.find(c => /^(datetime|timestamp)/i.test(c.type)) ?? columns.find(c => /^date/i.test(c.type));
  if (!time) throw new Error('Choose a table that has a column of type DATETIME, TIMESTAMPTZ or DATE. A log file gets one if you drop it on this page.');
  words.disabled = columnBox.disabled = !texts.length;
  return {db: names?.db ?? '', table, columns, time: time.name, text: columnBox.value, conditions: filters.conditions(columns), levels: placesOf(columns, levelNames), named: new Map(), ids: []};
}

/**
 * @param {Source} source
 * @param {AbortSignal} signal
 */
async function chosenRange({table, time}, signal) {
  if (rangeBox.value === 'between') {
    if (fromBox.valueAsNumber < toBox.valueAsNumber) return {from: fromBox.valueAsNumber, to: toBox.valueAsNumber};
    throw new Error('Choose a start, and an end that is later.');
  }
  const all = rangeBox.value === 'all';
  const sql = all ? `SELECT coalesce(min(${sqlName(time)}), now()), coalesce(max(${sqlName(time)}), now()) FROM ${table}` : 'SELECT now(), now()';
  const [first, last] = ((await ask([sql], signal))[0].rows?.[0] ?? []).map(text => Math.floor(timeOf(text) / 1e3) * 1e3);
  fromBox.valueAsNumber = all ? first : first - 60e3 * Number(rangeBox.value);
  toBox.valueAsNumber = last + aheadMs;
  return {from: all ? first : fromBox.valueAsNumber, to: last + aheadMs};
}

/** @type {(source: Source, range: Range, signal: AbortSignal) => Promise<Source['colors']>} */
async function colorsOf(source, range, signal) {
  if (!(await ask([colorsQuery(source, range)], signal))[0].rows) return undefined;
  const [{columns: names = [], rows = []}] = await ask([`SHOW INDEX FROM ${source.table}`], signal);
  const ignores = rows.some(row => row[names.indexOf('Column_name')] === source.text && /"ansi_escapes" = "ignore"/i.test(row[names.indexOf('Properties')] ?? ''));
  return ignores ? 'indexed' : 'unindexed';
}

/**
 * find looks for whole words, and for parts of words instead if those are all that there is.
 * @type {(signal: AbortSignal) => Promise<Shown>}
 */
async function find(signal) {
  const source = await chosenSource(signal), typed = source.text ? searched.trim() : '';
  const {from, to} = await chosenRange(source, signal);
  const [clocksChange, repeats] = (await ask([clocksChangeQuery({from, to})], signal))[0].rows?.[0].map(flag => flag === '1') ?? [];
  // Around a change of the clocks, the newest line need not have the latest local time.
  const slack = clocksChange && rangeBox.value !== 'between' ? timeUnits.hour : 0, range = {from: from - slack, to: to + slack, clocksChange, repeats};
  if (typed) source.colors = await colorsOf(source, range, signal);
  for (const name of fieldNames(typed)) source.named.set(name, await locate({source, range}, [name], signal));
  if (hasId(typed)) source.ids = (await locate({source, range}, idNames, signal)).filter(f => !source.columns.some(c => c.name === f.field && isNumeric(c.type)));
  const whole = await read({source, range, typed}, signal), loose = loosened(typed, source);
  if (loose === typed) return whole;
  const missed = (await ask([missedQuery(source, range, typed)], signal))[0].rows;
  if (missed && !whole.total) {
    const parts = await read({source, range, typed: loose}, signal);
    return {...parts, notices: () => [notice('accent', 'No line has these as whole words. These lines match ', h('code', loose), '.'), parts.notices()]};
  }
  const hint = () => notice('accent', missed ? 'More lines have these words inside longer ones. ' : 'Only whole words were searched. ',
    h('button.small', {'data-do': 'searchWords', 'data-words': loose}, 'Search parts of words'));
  return {...whole, notices: () => [whole.notices(), (missed || !whole.total || whole.notices().length > 0) && hint()]};
}

/** @type {(query: import('./search.js').Search, signal: AbortSignal) => Promise<Shown>} */
async function read(query, signal) {
  const {source, typed} = query, began = performance.now(), lines = await linesBeyond(query, {wanted: pageLines}, signal);
  // An attribute that no line has is slow to read. The fields that come first do if they have the level of every line.
  const first = source.levels.slice(0, 1 + source.levels.findIndex((_, i) => lines.every(line => levelOf(source.levels.slice(0, i + 1), line).tone != null)) || undefined);
  const p = plan(query, toneSQL(source, first));
  let [bars, warned] = await ask([p.counts, 'SHOW WARNINGS'], signal);
  if (first.length < source.levels.length && bars.rows?.some(([, tone]) => tone == null)) [bars, warned] = await ask([plan(query, toneSQL(source, source.levels)).counts, 'SHOW WARNINGS'], signal);
  const counts = (bars.rows ?? []).map(([bar, tone, n]) => ({bar: Number(bar), tone: tone ?? '', lines: Number(n)})), reading = readingOf(typed, source);
  const total = totalOf(counts), ms = performance.now() - began;
  return {
    ...query, lines: lines.slice(0, pageLines), spare: lines.slice(pageLines), total, passed: 0, beside: [],
    notices: () => [
      ...[...source.named].filter(([, fields]) => !fields.length).map(([name]) => notice('accent', `No line in this time range has a field ${name}, so `, h('code', `${name}:`), ' was searched as text.')),
      ...(warned.rows ?? []).map(row => notice('warn', row[2]?.replace(/: use LIKE.*/, ': put * around the term'))),
    ],
    head: () => [
      h('header', h('h2', counted(total, 'line')), h('small', `${duration(p.step)} a bar · ${duration(ms)}`),
        h('div.actions', h('button.small', {'data-do': 'browse', 'data-sql': p.lines}, 'Open in SQL'))),
      reading.length > 0 && h('p.terms', h('small', `Lines ${reading.join(', ')}`),
        h('button.small', {'data-do': 'searchWords', 'data-words': `"${typed.replaceAll('"', '*')}"`}, 'Search the text as it is')),
      total > 0 && histogram(counts, p),
      total > 0 && query.range.repeats && h('p.terms', h('small', 'The clocks are set back in this time range. The bars of the repeated hour count both of its occurrences.')),
    ],
  };
}

/**
 * @param {Shown | undefined} result
 * @param {unknown} [instead] what is drawn without a result
 */
function show(result, instead) {
  shown = result;
  found.ariaBusy = 'false';
  part('log-aside', HTMLElement).hidden = !result?.lines.length;
  if (!result) return patch(found, instead);
  const {source, typed, lines, total, passed} = result, beside = result.beside = chosen.beside ?? usualFields(lines);
  const listed = passed ? `These are the lines ${count(passed + 1)} to ${count(passed + lines.length)}. ` : `These are the newest ${count(lines.length)}. `;
  const next = h('button.small', {'data-do': 'moreLines'}, lines.length < mostListed ? 'More lines' : 'Show older lines instead');
  offerFields(source, lines, beside);
  patch(found, result.notices(), h('section.card.result', {'data-key': 'lines'}, result.head(),
    lines.length ? list(lines, {source, typed, beside, action: 'logLine'}) : empty(`No line matches in this time range.${typed && ` Words are searched in the column ${source.text}.`}`),
    result.trouble && failure({error: result.trouble}),
    total > passed + lines.length && !result.ended ? empty([listed, next]) : passed > 0 && empty(listed)));
}

/** more appends the next page of lines, or begins a new list with it if the list is full. It ends following, which would take them away again. */
export async function more() {
  const result = shown;
  if (!result?.lines.length || result.loading || found.ariaBusy === 'true') return;
  running?.abort();
  const {signal} = running = new AbortController();
  if (follow.checked) {
    follow.checked = false;
    address = String(addressOfForm());
    remember(false);
  }
  result.loading = true;
  result.trouble = undefined;
  const {lines, spare} = result;
  try {
    if (spare.length < pageLines) spare.push(...await linesBeyond(result, {wanted: pageLines, known: spare.at(-1) ?? lines.at(-1)}, signal));
    result.ended = !spare.length;
    if (lines.length === mostListed && spare.length) {
      result.passed += lines.splice(0).length;
      found.scrollIntoView();
    }
    lines.push(...spare.splice(0, Math.min(pageLines, mostListed - lines.length)));
  } catch (err) {
    result.trouble = plain(err);
  }
  result.loading = false;
  if (!signal.aborted) show(result);
}

/** @param {number} row */
export const detail = row => shown && inspect.values(shown, shown.lines[row]);

/** @param {string} field */
export const topValues = field => shown && inspect.topValues(shown, field);

/** @param {string} field is shown beside each line, or no longer */
export function toggleField(field) {
  if (!shown) return;
  chosen.beside = shown.beside.includes(field) ? shown.beside.filter(name => name !== field) : [...shown.beside, field];
  address = String(addressOfForm());
  remember(false);
  if (found.ariaBusy !== 'true') show(shown);
}

/** @param {string} typed */
export function searchWords(typed) {
  words.value = typed;
  words.focus();
  search();
}

/** @param {import('./filters.js').Filter} filter */
export function addFilter(filter) {
  filters.add(filter);
  search();
}

/** @param {string} label */
export function dropFilter(label) {
  filters.drop([label]);
  if (!filterForm.contains(document.activeElement)) part('log-add', HTMLElement).focus();
  search();
}

const listedFields = () => shown?.lines.flatMap(line => line.fields) ?? [];

window.addEventListener('scroll', () => {
  const next = found.querySelector('[data-do=moreLines]');
  if (next && shown && shown.lines.length < mostListed && !shown.trouble && form.offsetParent !== null && next.getBoundingClientRect().top < 2 * innerHeight) more();
});
fieldBox.onfocus = () => filters.suggest('log-fields', [...columns.filter(c => !isDocument(c.type)).map(c => c.name), ...listedFields().filter(f => !f.json).map(nameOf)]);
valueBox.onfocus = () => filters.suggest('log-values', listedFields().flatMap(f => nameOf(f) === fieldBox.value && f.value || []));
filterForm.onsubmit = (/** @type {Event} */ e) => {
  e.preventDefault();
  // The bare name of an attribute will do, if a listed line has it.
  const typed = fieldBox.value.trim(), member = !columns.some(c => c.name === typed) && listedFields().find(f => f.path.length && f.path.join('.') === typed);
  const filter = {field: member ? nameOf(member) : typed, sign: part('log-sign', HTMLSelectElement).value, value: valueBox.value};
  try {
    filters.condition(columns, filter);
  } catch (err) {
    refusal.textContent = plain(err);
    return;
  }
  filterForm.reset();
  addFilter(filter);
};
form.onsubmit = (/** @type {Event} */ e) => {
  e.preventDefault();
  search();
};
form.onchange = (/** @type {Event} */ e) => {
  if (e.target === tableBox) {
    chosen = {};
    filters.drop();
  }
  if (e.target === columnBox) chosen.column = columnBox.value;
  if (e.target === follow && follow.checked && rangeBox.value === 'between') rangeBox.value = '15';
  // The box of a time changes with each digit.
  if (e.target !== words) search(e.target === retyped ? 'retyped' : 'asked');
  if (e.target === fromBox || e.target === toBox) retyped = e.target;
};
