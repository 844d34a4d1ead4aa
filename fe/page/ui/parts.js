// Pieces that several views share.

import {h, scroll} from './dom.js';
import {traceLink, traceNames} from './fields.js';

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

/** @type {(title: string, note: string, body: HTMLElement, ...buttons: HTMLElement[]) => void} */
export function dialog(title, note, body, ...buttons) {
  const box = part('dialog', HTMLDialogElement);
  box.close();
  box.ariaLabel = title;
  box.replaceChildren(h('header', h('h2', title), h('small', note)), body,
    h('div.tools', h('button', {'data-do': 'close', autofocus: ''}, buttons.length ? 'Cancel' : 'Close'), buttons));
  box.showModal();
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
  const kinds = columns.map(c => c.number ? 'number' : ''), traces = columns.map(c => traceNames.test(String(c.title)));
  return scroll(label, h('table',
    h('thead', h('tr', columns.map((c, i) => h(`th.${kinds[i]}`, {scope: 'col'}, c.title)))),
    h('tbody', rows.map(row => h('tr', row.map((cell, i) => h(`td.${cell && cell.length > longCell ? 'long' : kinds[i]}`,
      cell && traces[i] ? traceLink(cell, cell) : cell ?? h('i.muted', 'NULL'))))))));
}

/**
 * plain is the text of an error without the prefixes that Doris' clients expect.
 * @param {unknown} error
 */
export const plain = error => (error instanceof Error ? error.message : String(error))
  .replace(/^\[[A-Z_]+\]|(TStatus: )?errCode = 2, detailMessage = |\bTStatus: /g, '');

/** @param {string} type as SQL spells it */
export const isNumeric = type => /^(\w*int|float|double|decimal)/i.test(type);

/**
 * isIdentifier tells numbers that nobody wants to draw.
 * @param {string} name of a column
 */
export const isIdentifier = name => /(^|[\W_])(id|no|nr|key|zip|code|index)$/i.test(name) || /[a-z]I[Dd]$/.test(name);
