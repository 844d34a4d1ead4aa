// The fields of a log line or a span: its columns, and the members of its documents.

import {h, scroll} from './dom.js';
import {sqlText} from './format.js';

/**
 * @typedef {import('./requests.js').Column} Column
 * @typedef {object} Field
 * @property {string} column
 * @property {string[]} path the keys that lead to it within the column
 * @property {string | null} value
 * @property {boolean} [json] says that the value is an array or a whole object
 */

// A document with more members is shown whole.
const mostMembers = 500;
// Deeper levels of JSON stay on one line, so that a text grows by a bounded factor.
const mostIndents = 12;

/** The pattern, for JavaScript and SQL, of the codes that an index with ansi_escapes ignores. */
export const escapeCodes = String.raw`\x1b(?:\[[0-?]*[@-~]|\(B)`;
const codes = new RegExp(escapeCodes, 'g');

/** @param {string} text */
export const uncolored = text => text.replace(codes, '');

// These are invisible, or turn the text after them around.
const controls = /(?![\t\n\r])[\p{Cc}\p{Bidi_Control}\u200b\ufeff]/gu;

/**
 * legible drops color codes, and shows control characters by their numbers.
 * @param {string} text
 */
export const legible = text => uncolored(text).replace(controls, c => `<U+${c.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')}>`);

/** @param {string} type */
export const isDocument = type => /^(variant|json|map|struct|array)/i.test(type);

/** @param {{column: string, path: string[]}} field */
export const nameOf = ({column, path}) => column + path.map(key => `[${sqlText(key)}]`).join('');

/** @type {(columns: Column[], row: (string | null)[]) => Field[]} */
export const fieldsOf = (columns, row) => columns.flatMap(({name: column, type}, i) => {
  const value = row[i];
  if (!value || !isDocument(type) || !/^[{[]/.test(value)) return {column, path: [], value};
  const found = members(column, value);
  return found && found.length <= mostMembers ? found : {column, path: [], value, json: true};
});

/**
 * members takes its values from the text, since JSON.parse rounds large numbers.
 * @type {(column: string, json: string) => Field[] | null}
 */
function members(column, json) {
  try {
    JSON.parse(json);
  } catch {
    return null; // such as a MAP whose keys are numbers
  }
  const tokens = [...json.matchAll(/"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\]]|[^\s"{}[\],:]+/g)];
  let at = 0;
  const next = () => tokens[at++][0];
  /** @type {(path: string[]) => Field[]} */
  const read = path => {
    const {index} = tokens[at], first = next(), inside = [];
    if (!'{['.includes(first)) return [{column, path, value: /^["n]/.test(first) ? JSON.parse(first) : first}];
    while (!'}]'.includes(tokens[at][0])) inside.push(read(first === '{' ? [...path, JSON.parse(next())] : path));
    const value = json.slice(index, Number(tokens[at++].index) + 1);
    return first === '{' && inside.length ? inside.flat() : [{column, path, value, json: true}];
  };
  return read([]);
}

/** @param {string} part of Kubernetes */
const namesOf = part => [part, `${part}_name`, `${part}.name`, `${part}Name`, `kubernetes.${part}_name`, `kubernetes.${part}.name`, `k8s.${part}.name`, `k8s_${part}_name`, `kubernetes_${part}_name`];

/** The usual names of the fields that say where a line comes from. */
export const originNames = new Map([
  ['service', ['service', 'service_name', 'service.name', 'serviceName', 'app', 'app_name', 'app-name', 'appname', 'application', '_SYSTEMD_UNIT']],
  ['pod', namesOf('pod')],
  ['container', namesOf('container')],
  ['host', ['host', 'host_name', 'host.name', 'hostname', '_HOSTNAME', 'kubernetes.host']],
]);

/** @type {(field: Field, names: RegExp) => boolean} */
const isNamed = (field, names) => !!field.value && !field.json && names.test(field.path.join('.') || field.column);

/**
 * fieldNamed prefers a column to a member of a document.
 * @type {(fields: Field[], names: RegExp) => Field | undefined}
 */
export const fieldNamed = (fields, names) => fields.filter(f => isNamed(f, names)).sort((a, b) => a.path.length - b.path.length)[0];

/** @type {(fields: Field[], names: RegExp) => string | null | undefined} */
export const valueNamed = (fields, names) => fieldNamed(fields, names)?.value;

export const traceNames = /^trace[._]?id$/i;

/** @type {(id: string, text: string, db?: string) => HTMLElement} */
export const traceLink = (id, text, db) => h('a', {href: `#trace?${new URLSearchParams(db ? {id, db} : {id})}`}, text);

/**
 * fieldList shows all values of a row.
 * @param {Field[]} fields
 * @param {string} db where the spans of a trace_id are looked for first
 * @param {(field: Field) => unknown} [buttons]
 */
export const fieldList = (fields, db, buttons) => scroll('Values', h('dl.values', fields.map((field, i) => {
  const {column, path, value, json} = field;
  const shown = value == null ? h('i.muted', 'NULL') : /^(\{"|\[[{"]).*[}\]]$/.test(value) ? legible(indented(value)) : isNamed(field, traceNames) ? traceLink(value, legible(value), db) : legible(value);
  return [
    path.length > 0 && column !== fields[i - 1]?.column && h('div', h('dt', column), h('dd')),
    h('div', h(path.length ? 'dt.member' : 'dt', path.length ? legible(path.join('.')) : column), h('dd', h('pre', shown), value != null && !json && buttons?.(field))),
  ];
})));

/**
 * indented lays out JSON, with the lines of its strings. It does not parse it, which would round large numbers.
 * @param {string} json
 */
function indented(json) {
  let depth = 0;
  const line = () => depth > mostIndents ? '' : `\n${'  '.repeat(Math.max(depth, 0))}`;
  return json.replace(/"[^"\\]*(?:\\.[^"\\]*)*"?|\{\}|\[\]|[{}[\]]|[,:] ?/g, token => {
    if (token[0] === '"') return token.replace(/\\./g, escape => ({'\\n': `${line()}  `, '\\t': '\t', '\\r': ''})[escape] ?? escape);
    if (token === '{' || token === '[') depth++;
    else if (token === '}' || token === ']') depth--;
    return {'{': `{${line()}`, '[': `[${line()}`, '}': `${line()}}`, ']': `${line()}]`, ',': `,${line()}`, ':': ': '}[token.trimEnd()] ?? token;
  });
}
