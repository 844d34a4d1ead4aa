// The Logs view's filters by field.

import {h, patch} from './dom.js';
import {isDocument, legible, nameOf} from './fields.js';
import {sqlName, sqlText} from './format.js';
import {isNumeric, part} from './parts.js';

/**
 * @typedef {import('./requests.js').Column} Column
 * @typedef {import('./fields.js').Field} Field
 * @typedef {{field: string, sign: string, value: string}} Filter
 */

const mostOffers = 500;
const signs = ['=', '≠', '>', '<'];
const subscripts = /^(\['([^'\\]|''|\\\\)*'\])*$/, number = /^-?\d+(\.\d+)?(e[-+]?\d+)?$/i;

/** @type {Map<string, Filter>} by their labels */
const chosen = new Map();

/** @param {Filter} filter */
const labelOf = ({field, sign, value}) => `${field} ${sign} ${value || "''"}`;

const draw = () => patch(part('log-filters', HTMLElement), [...chosen.keys()].map(label =>
  h('button.small', {type: 'button', 'data-do': 'dropFilter', 'data-label': label, title: label, 'aria-label': `Remove the filter ${label}`}, h('span', legible(label)))));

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

export const all = () => [...chosen.values()];

/** @type {(field: string, value: string | null) => HTMLElement[]} */
export const buttonsFor = (field, value) => [['=', 'Show only'], ['≠', 'Hide']].map(([sign, verb]) => {
  const title = `${verb} lines with this ${field}`;
  return h('button.small', {'data-do': 'addFilter', 'data-field': field, 'data-sign': sign, 'data-value': value, title, 'aria-label': title}, sign);
});

/** @param {Field} field */
export const buttons = field => buttonsFor(nameOf(field), field.value);

/** @type {(list: string, texts: string[]) => void} */
export const suggest = (list, texts) => patch(part(list, HTMLElement), [...new Set(texts)].slice(0, mostOffers).sort().map(value => h('option', {value})));

/** @param {Column[]} columns */
export const conditions = columns => all().map(filter => condition(columns, filter));

/**
 * resolve finds the column of a field, and spells the field in SQL. It throws if the table has no such field.
 * @type {(columns: Column[], field: string) => {column: Column, sql: string}}
 */
function resolve(columns, field) {
  const named = columns.filter(c => field.toLowerCase().startsWith(c.name.toLowerCase()));
  const column = named.find(c => c.name.length === field.length) ?? named.find(c => isDocument(c.type) && subscripts.test(field.slice(c.name.length)));
  if (!column) throw new Error(`The table has no field ${field}. Enter a column, or an attribute in the form column['key'].`);
  return {column, sql: sqlName(column.name) + field.slice(column.name.length)};
}

/**
 * valueOf is a field in SQL, as the filters = and ≠ compare it.
 * @type {(columns: Column[], field: string) => string}
 */
export function valueOf(columns, field) {
  const {column, sql} = resolve(columns, field);
  return isDocument(column.type) ? `CAST(${sql} AS STRING)` : sql;
}

/**
 * condition is a filter in SQL. It throws if the filter, which may come from a link, does not suit the table.
 * @type {(columns: Column[], filter: Filter) => string}
 */
export function condition(columns, {field, sign, value}) {
  if (!signs.includes(sign)) throw new Error(`The filter of ${field} must compare with one of ${signs.join(' ')}.`);
  const {column, sql} = resolve(columns, field);
  let left = sql, right = sqlText(value);
  if (isNumeric(column.type)) {
    if (!number.test(value)) throw new Error(`Enter a number to compare ${field} with.`);
    right = /^float/i.test(column.type) ? `CAST(${value} AS FLOAT)` : value;
  } else if (isDocument(column.type)) {
    // Members have no fixed type. Equality compares their texts, which keeps large ids exact.
    if ('<>'.includes(sign) && number.test(value)) right = value;
    else left = valueOf(columns, field);
  }
  return sign === '≠' ? `NOT (${left} <=> ${right})` : `${left} ${sign} ${right}`;
}
