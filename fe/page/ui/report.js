// What the Import view says of a file, before and after its load.

import {empty, h} from './dom.js';
import {count, counted, duration} from './format.js';
import {button, grid, isNumeric, plain} from './parts.js';
import {rowsQuery} from './suggest.js';

/** @type {Record<string, string>} */
const optionNames = {'--encoding': 'Encoding', '--decimal': 'Decimal mark', '--date-order': 'Date order', '--skip': 'Leave out bad rows'};

/**
 * worded names the options of this view where a text names those of `dorisgo load`.
 * @param {string} text
 */
const worded = text => plain(text)
  .replace(/: give another --label.*| --force loads .*|; --check_utf8[^)]*/g, '')
  .replace('the statement of --dry-run', '“Edit CREATE TABLE”')
  .replace(/-H 'max_filter_ratio: 0.1' loads the good rows if at most a tenth are bad/, '--skip loads the good rows')
  .replace(/^(?!dorisgo)[a-z]+ /gm, word => word[0].toUpperCase() + word.slice(1))
  .split(/(-H '[^']*'|--(?:encoding|decimal|date-order|skip)\b)/)
  .map((piece, i) => i % 2 === 0 ? piece : piece.startsWith('-H') ? ['header ', h('code', piece.slice(4, -1))] : ['option ', h('i', optionNames[piece])]);

/** @param {string} text */
export const trouble = text => h('p.notice.bad', {role: 'alert'}, worded(text));

/** @param {string[]} texts */
const warnings = (texts = []) => texts.map(text => h('p.notice.warn', worded(text)));

/**
 * @param {import('./requests.js').Preview} p
 * @param {import('./requests.js').Column[] | null} existing the columns of the table, if there is one
 * @param {() => void} edit
 */
export function preview(p, existing, edit) {
  const columns = p.columns ?? existing ?? [], names = p.names ?? [];
  const titles = names.map((name, i) => {
    const column = columns.find(c => c.name.toLowerCase() === name.toLowerCase()) ?? p.columns?.[i];
    return {title: h('div.lines', h('b', column?.name ?? name), h('code.type', column?.type.toUpperCase() ?? 'no column')), number: isNumeric(column?.type ?? '')};
  });
  return h('section.card.result',
    h('header', h('h2', `${counted(names.length, 'column')}, first rows`), h('small', p.found),
      p.statement && h('div.actions', button('.small', 'Edit CREATE TABLE', edit))),
    warnings(p.warnings),
    names.length ? grid('First rows', titles, p.rows ?? []) : empty('The file has no rows to show.'));
}

/**
 * @param {import('./requests.js').Receipt} r
 * @param {{db: string, table: string}} names
 * @param {{again: () => void, force: () => void, skip: () => void}} retry
 */
export function receipt(r, {db, table}, retry) {
  const name = `${db}.${table}`;
  const again = button('', 'Add its rows again', retry.again);
  const badRows = r.error_url && h('button', {'data-do': 'errorRows', 'data-url': r.error_url}, 'Show bad rows');
  /** @type {(tone: string, title: string, note: unknown, ...body: unknown[]) => Element} */
  const card = (tone, title, note, ...body) => h('section.card.receipt', {role: 'status'}, h('header', h(`h2.dot.${tone}`, title), h('small', note)), body);
  if (r.status !== 'Success') {
    const title = r.unknown ? 'The rows may be loaded: loading the file again adds none twice' : r.loaded ? `Only ${counted(r.loaded, 'row')} loaded` : 'Nothing was loaded';
    const cures = badRows ? [badRows, button('', 'Load the good rows', retry.skip)]
      : r.failure?.includes('--force') ? button('', 'Add all its rows anyway', retry.force) : r.failure?.includes('--label') && again;
    return card('bad', title, r.created && `Table ${name} was created`, trouble(r.failure ?? ''), warnings(r.warnings), cures && h('div.tools', cures));
  }
  const next = [
    r.log ? h('button.primary', {'data-do': 'openLogs', 'data-db': db, 'data-table': table}, 'Open in Logs')
      : h('button.primary', {'data-do': 'chart', 'data-db': db, 'data-table': table}, 'Draw a chart'),
    h('button', {'data-do': 'browse', 'data-sql': rowsQuery(db, table)}, 'Show rows'),
  ];
  if (r.already) return card('warn', `This file was loaded into ${name} before`, 'No row was added', h('div.tools', next, again));
  /** @type {(label: string, n: number, tone?: string) => Element} */
  const figure = (label, n, tone = 'warn') => h('div', h('dt', label), h(`dd.${n ? tone : ''}`, count(n)));
  return card(r.filtered || r.unconverted || !r.loaded ? 'warn' : 'ok', `Loaded into ${r.created ? 'the new table ' : ''}${name}`, duration(r.ms),
    h('dl.figures', figure('Rows loaded', r.loaded, ''), figure('Rows filtered out', r.filtered), figure('Unreadable values, now NULL', r.unconverted),
      r.unselected > 0 && figure('Rows not selected', r.unselected, '')),
    warnings(r.warnings), h('div.tools', next, badRows));
}
