// Pieces that the SQL view and the Import view share.

import {h, scroll} from './dom.js';

/**
 * part is an element of index.html.
 * @template {HTMLElement} T
 * @param {string} id
 * @param {new () => T} kind
 */
export function part(id, kind) {
  const found = document.getElementById(id);
  if (found instanceof kind) return found;
  throw new Error(`index.html has no ${kind.name} #${id}`);
}

/**
 * button is for places that are not patched: patch would drop its handler.
 * @param {string} classes such as '.primary'
 * @param {string} text
 * @param {() => unknown} act
 */
export function button(classes, text, act) {
  const made = h(`button${classes}`, {type: 'button'}, text);
  made.addEventListener('click', act);
  return made;
}

// A value of more characters, such as a document, is wrapped.
const longCell = 100;

/**
 * grid is a table of values.
 * @param {string} label
 * @param {{title: unknown, number: boolean}[]} columns
 * @param {(string | null)[][]} rows
 */
export function grid(label, columns, rows) {
  const kinds = columns.map(c => c.number ? 'number' : '');
  return scroll(label, h('table',
    h('thead', h('tr', columns.map((c, i) => h(`th.${kinds[i]}`, {scope: 'col'}, c.title)))),
    h('tbody', rows.map(row => h('tr', row.map((cell, i) => h(`td.${cell && cell.length > longCell ? 'long' : kinds[i]}`, cell ?? h('i.muted', 'NULL'))))))));
}

/**
 * plain is the text of an error without the prefix that Doris' clients expect.
 * @param {unknown} error
 */
export const plain = error => (error instanceof Error ? error.message : String(error)).replace('errCode = 2, detailMessage = ', '');

/** @param {string} type as SQL spells it */
export const isNumeric = type => /^(\w*int|float|double|decimal)/i.test(type);

/**
 * isIdentifier tells numbers that nobody wants to draw.
 * @param {string} name of a column
 */
export const isIdentifier = name => /(^|[\W_])(id|no|nr|key|zip|code|index)$/i.test(name) || /[a-z]I[Dd]$/.test(name);
