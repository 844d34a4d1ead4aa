// Results as files.

import {h} from './dom.js';

/** @typedef {import('./requests.js').Result} Result */

const number = /^-?(0|[1-9]\d*)(\.\d+)?(e[-+]?\d+)?$/i;

/**
 * A spreadsheet takes a cell for a formula by its first sign, also in quotes and after white
 * space. An apostrophe in front keeps it text. Some know the full-width signs too.
 * @param {string} text
 */
const quoted = text => `"${/^([\t\r]|\s*[-=+@－＝＋＠])/.test(text) ? "'" : ''}${text.replaceAll('"', '""')}"`;

/**
 * asCSV follows RFC 4180. NULL is an empty field, and the mark in front tells Excel of UTF-8.
 * @param {Result} result
 */
export function asCSV({columns, kinds, rows}) {
  const lines = rows.map(row => row.map((cell, i) => {
    if (cell == null) return '';
    return kinds[i] === 'number' && number.test(cell) ? cell : quoted(cell);
  }));
  return '\ufeff' + [columns.map(quoted), ...lines].map(cells => cells.join(',') + '\r\n').join('');
}

/**
 * asJSON is an array of objects. Numbers keep all their digits, which JavaScript's would not.
 * @param {Result} result
 */
export function asJSON({columns, kinds, rows}) {
  /** @type {Set<string>} */
  const keys = new Set();
  for (const name of columns) {
    let key = name;
    for (let n = 2; keys.has(key); n++) key = `${name}_${n}`;
    keys.add(key);
  }
  /** @type {(cell: string | null, kind: string) => string | null} */
  const valueOf = (cell, kind) => kind === 'number' && number.test(cell ?? '') ? cell : JSON.stringify(kind === 'boolean' && cell ? cell !== '0' : cell);
  const objects = rows.map(row => [...keys].map((key, i) => `${JSON.stringify(key)}: ${valueOf(row[i], kinds[i])}`));
  return `[${objects.map(members => `\n  {${members.join(', ')}}`).join(',')}\n]\n`;
}

/**
 * @param {string} name
 * @param {string} type
 * @param {string} text
 */
export function save(name, type, text) {
  const href = URL.createObjectURL(new Blob([text], {type}));
  h('a', {href, download: name}).dispatchEvent(new MouseEvent('click'));
  setTimeout(() => URL.revokeObjectURL(href), 60e3);
}
