// The Logs view: words, filters, a time range, a histogram and the newest lines. What its buttons do is in main.js.

import * as api from './api.js';
import {timeMarks, timeUnits} from './axes.js';
import {empty, h, notice, patch, tag} from './dom.js';
import {fieldList, fieldsOf, isDocument, nameOf, traceLink, traceNames, valueNamed} from './fields.js';
import * as filters from './filters.js';
import {count, counted, duration, elapsed, sqlName} from './format.js';
import {part, plain} from './parts.js';
import {ask, describe} from './requests.js';
import {failure} from './result.js';
import {clocksChangeQuery, plan, stamp, termsOf, textColumns} from './search.js';
import {timeOf} from './series.js';
import {fullName} from './suggest.js';

/**
 * @typedef {import('./requests.js').Outcome} Outcome
 * @typedef {import('./search.js').Source} Source
 * @typedef {(string | null)[]} Row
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
/** @type {{db: string, lines: import('./fields.js').Field[][]}} */
let shown = {db: '', lines: []};
let begun = false, timer = 0;

/**
 * offer lists the tables. The first time, it searches one that has an index of words.
 * @param {import('./sidebar.js').Relation[]} relations
 */
export async function offer(relations) {
  tables = new Map(relations.map(t => [fullName(t.database, t.table), {db: t.database, table: t.table}]));
  const chosen = tableBox.value;
  patch(tableBox, [...tables].map(([name, t]) => h('option', {value: name}, `${t.db}.${t.table}`)));
  if (tables.has(chosen)) tableBox.value = chosen;
  if (!tables.size) patch(found, h('div.card', empty('No tables yet. Logs that are sent by OTLP or by Elasticsearch\'s bulk API make their own.')));
  if (begun || !tables.size || form.offsetParent === null) return;
  begun = true;
  /** @type {{outcomes: Outcome[]}} */
  const {outcomes} = await api.run({sql: "SELECT table_schema, table_name FROM information_schema.statistics WHERE index_type = 'INVERTED' AND column_name != 'trace_id' ORDER BY 1, 2 LIMIT 1"});
  const [db, table] = outcomes[0].rows?.[0] ?? [];
  if (running) return; // the user was faster
  if (db && table && tables.has(fullName(db, table))) tableBox.value = fullName(db, table);
  await search();
}

/** @type {(from: number, to: number) => Promise<void>} */
export function zoom(from, to) {
  rangeBox.value = 'between';
  fromBox.valueAsNumber = Math.floor(from / 1e3) * 1e3;
  toBox.valueAsNumber = to;
  follow.checked = false;
  return search();
}

/** @param {boolean} again says that nobody has asked: the last result stays until the next is there */
async function search(again = false) {
  clearTimeout(timer);
  running?.abort();
  const {signal} = running = new AbortController(), began = performance.now();
  part('log-between', HTMLElement).hidden = rangeBox.value !== 'between';
  if (!again) refusal.textContent = '';
  found.ariaBusy = String(!again);
  const drawn = await find(signal).catch(err => failure({error: plain(err)}));
  if (signal.aborted) return;
  found.ariaBusy = 'false';
  patch(found, drawn);
  timer = setTimeout(followUp, Math.max(followMs, 4 * (performance.now() - began)));
}

function followUp() {
  if (!follow.checked) return;
  if (document.hidden || form.offsetParent === null) timer = setTimeout(followUp, followMs);
  else search(true);
}

/**
 * @param {AbortSignal} signal
 * @returns {Promise<Source>}
 */
async function chosenSource(signal) {
  const table = tableBox.value, names = tables.get(table);
  columns = (names && (await describe(names, signal)).columns) ?? [];
  const texts = textColumns(columns).map(c => c.name), chosen = columnBox.value;
  patch(columnBox, texts.map(name => h('option', {value: name}, name)));
  columnBox.value = texts.includes(chosen) ? chosen : texts[0];
  const time = columns.find(c => /^(datetime|timestamp)/i.test(c.type)) ?? columns.find(c => /^date/i.test(c.type));
  if (!time) throw new Error('Choose a table that has a column of type DATETIME, TIMESTAMPTZ or DATE.');
  words.disabled = columnBox.disabled = !texts.length;
  return {table, time: time.name, text: columnBox.value, conditions: filters.conditions(columns)};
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

/** @param {AbortSignal} signal */
async function find(signal) {
  const source = await chosenSource(signal), typed = words.value;
  const {from, to} = await chosenRange(source, signal), clocksChange = (await ask([clocksChangeQuery({from, to})], signal))[0].rows?.[0][0] === '1';
  // Around a change of the clocks, the newest line need not have the latest local time.
  const slack = clocksChange && rangeBox.value !== 'between' ? timeUnits.hour : 0;
  const p = plan(source, {from: from - slack, to: to + slack, clocksChange}, typed);
  const [bars, warned, lines] = await ask([p.counts, 'SHOW WARNINGS', p.lines], signal);
  const counts = Array(p.bars).fill(0);
  for (const [bar, n] of bars.rows ?? []) counts[Number(bar)] = Number(n);
  const {rows = []} = lines, total = counts.reduce((a, b) => a + b);
  shown = {db: tables.get(source.table)?.db ?? '', lines: rows.map(row => fieldsOf(columns, row))};
  return [
    warned.rows?.map(row => notice('warn', row[2])),
    h('section.card.result',
      h('header', h('h2', counted(total, 'line')), h('small', `${duration(p.step)} a bar · ${duration((bars.ms ?? 0) + (lines.ms ?? 0))}`),
        h('div.actions', h('button.small', {'data-do': 'browse', 'data-sql': p.lines}, 'Open in SQL'))),
      total > 0 && histogram(counts, p.start, p.step),
      rows.length ? list(source, typed, rows) : empty('No line matches in this time range.'),
      rows.length > 0 && total > rows.length && empty(`These are the newest ${count(rows.length)}. For earlier ones, choose a bar.`)),
  ];
}

/** @type {(counts: number[], start: number, step: number) => HTMLElement} */
function histogram(counts, start, step) {
  const most = Math.max(...counts), span = counts.length * step;
  /** @type {(n: number, i: number) => HTMLElement} */
  const bar = (n, i) => {
    const from = start + i * step, label = `${counted(n, 'line')} from ${stamp(from).slice(0, 19)}`, height = Math.max(100 * n / most, 2);
    return !n ? h('span') : h('button', {'data-do': 'zoom', 'data-from': from, 'data-to': from + step, title: label, 'aria-label': label},
      h('svg', {viewBox: '0 0 1 100', preserveAspectRatio: 'none'}, h('rect', {width: 1, y: 100 - height, height})));
  };
  const marks = timeMarks(start + span / 20, start + span - span / 20, false);
  return h('div.histogram', h('small', count(most)), h('div', {role: 'group', 'aria-label': 'Lines over time'}, counts.map(bar)),
    h('svg.times', {'aria-hidden': true}, marks.map(m => h('text', {x: `${100 * (m.at - start) / span}%`, y: 12}, m.label))));
}

/** @type {[RegExp, string][]} */
const tones = [[/^(err|fatal|crit|emerg|alert|panic)/i, 'bad'], [/^warn/i, 'warn']];

/** @type {(source: Source, typed: string, rows: Row[]) => HTMLElement} */
function list(source, typed, rows) {
  const [time, text] = [source.time, source.text].map(name => columns.findIndex(c => c.name === name));
  const wanted = termsOf(typed).filter(t => !t.excluded).map(t => t.text.replace(/[^\p{L}\p{N} ]/gu, c => `\\u{${c.codePointAt(0)?.toString(16)}}`));
  const pattern = wanted.length ? new RegExp(`(${wanted.join('|')})`, 'iu') : null;
  /** @param {string} line */
  const marked = line => pattern ? line.split(pattern).map((piece, i) => i % 2 ? h('mark', piece) : piece) : line;
  /** @param {Row} row */
  const others = row => columns.flatMap(({name}, i) => i === time || !row[i] ? [] : `${name}=${row[i]}`).join(' ');
  return h('div.log', rows.map((row, i) => {
    const named = (/** @type {RegExp} */ names) => valueNamed(shown.lines[i], names);
    const service = named(/^(service([._]?name)?|app(lication|[-_]?name)?)$/i), trace = named(traceNames), span = named(/^span_name$/), micros = span && named(/^duration$/);
    const level = named(/^((log\.)?level|severity(_text)?)$/i) ?? named(/^status_code$/)?.match(/error/i)?.[0];
    return h('div', h('button', {'data-do': 'logLine', 'data-row': i},
      h('time', row[time]?.match(/^.{10}[ \d:.]{0,13}/)?.[0]), service && h('b', {title: service}, service),
      h('code', level && tag(tones.find(([names]) => names.test(level))?.[1] ?? '', level), span && span !== row[text] && `${span} `,
        marked((row[text] || others(row)).slice(0, 1000)), micros && h('small', ` ${elapsed(Number(micros) / 1e3)}`))),
    trace && /[^0]/.test(trace) && traceLink(trace, 'Trace', shown.db));
  }));
}

/** @param {number} line */
export const detail = line => fieldList(shown.lines[line], shown.db, filters.buttons);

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

fieldBox.onfocus = () => filters.suggest('log-fields', [...columns.filter(c => !isDocument(c.type)).map(c => c.name), ...shown.lines.flat().filter(f => !f.json).map(nameOf)]);
valueBox.onfocus = () => filters.suggest('log-values', shown.lines.flat().flatMap(f => nameOf(f) === fieldBox.value && f.value || []));
filterForm.onsubmit = (/** @type {Event} */ e) => {
  e.preventDefault();
  // The bare name of an attribute will do, if a listed line has it.
  const typed = fieldBox.value.trim(), member = !columns.some(c => c.name === typed) && shown.lines.flat().find(f => f.path.length && f.path.join('.') === typed);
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
    columnBox.replaceChildren();
    filters.drop();
  }
  if (e.target === follow && follow.checked && rangeBox.value === 'between') rangeBox.value = '15';
  if (e.target !== words) search();
};
