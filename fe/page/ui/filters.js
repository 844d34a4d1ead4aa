// The Logs view's filters by field.

import {h, patch} from './dom.js';
import {isDocument, nameOf} from './fields.js';
import {sqlName, sqlText} from './format.js';
import {isNumeric, part} from './parts.js';

/**
 * @typedef {import('./requests.js').Column} Column
 * @typedef {import('./fields.js').Field} Field
 * @typedef {{field: string, sign: string, value: string}} Filter
 */

const mostOffers = 500;
const subscripts = /^(\['([^'\\]|''|\\\\)*'\])*$/, number = /^-?\d+(\.\d+)?(e[-+]?\d+)?$/i;

/** @type {Map<string, Filter>} by their labels */
const chosen = new Map();

/** @param {Filter} filter */
const labelOf = ({field, sign, value}) => `${field} ${sign} ${value || "''"}`;

const draw = () => patch(part('log-filters', HTMLElement), [...chosen.keys()].map(label =>
  h('button.small', {type: 'button', 'data-do': 'dropFilter', 'data-label': label, title: label, 'aria-label': `Remove the filter ${label}`}, h('span', label))));

/** @param {Filter} filter */
export function add(filter) {
  chosen.set(labelOf(filter), filter);
  draw();
}

/** drop removes some filters, or all. */
export function drop(labels = [...chosen.keys()]) {
  for (const label of labels) chosen.delete(label);
  draw();
}

/** @param {Field} field */
export const buttons = field => [['=', 'Show only'], ['≠', 'Hide']].map(([sign, verb]) => {
  const title = `${verb} lines with this ${nameOf(field)}`;
  return h('button.small', {'data-do': 'addFilter', 'data-field': nameOf(field), 'data-sign': sign, 'data-value': field.value, title, 'aria-label': title}, sign);
});

/** @type {(list: string, texts: string[]) => void} */
export const suggest = (list, texts) => patch(part(list, HTMLElement), [...new Set(texts)].slice(0, mostOffers).sort().map(value => h('option', {value})));

/** @param {Column[]} columns */
export const conditions = columns => [...chosen.values()].map(filter => condition(columns, filter));

/**
 * condition is a filter in SQL. It throws if the filter does not suit the table.
 * @type {(columns: Column[], filter: Filter) => string}
 */
export function condition(columns, {field, sign, value}) {
  const named = columns.filter(c => field.toLowerCase().startsWith(c.name.toLowerCase()));
  const column = named.find(c => c.name.length === field.length) ?? named.find(c => isDocument(c.type) && subscripts.test(field.slice(c.name.length)));
  if (!column) throw new Error(`The table has no field ${field}. Enter a column, or an attribute in the form column['key'].`);
  let left = sqlName(column.name) + field.slice(column.name.length), right = sqlText(value);
  if (isNumeric(column.type)) {
    if (!number.test(value)) throw new Error(`Enter a number to compare ${field} with.`);
    right = /^float/i.test(column.type) ? `CAST(${value} AS FLOAT)` : value;
  } else if (isDocument(column.type)) {
    // Members have no fixed type. Equality compares their texts, which keeps large ids exact.
    if ('<>'.includes(sign) && number.test(value)) right = value;
    else left = `CAST(${left} AS STRING)`;
  }
  return sign === '≠' ? `NOT (${left} <=> ${right})` : `${left} ${sign} ${right}`;
}
