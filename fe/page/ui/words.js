// What the user enters under Words: its terms, their conditions in SQL, and their marks in a line.

import {h} from './dom.js';
import {condition, valueOf} from './filters.js';
import {sqlText} from './format.js';
import {levelNames, levelSQL} from './levels.js';

/**
 * @typedef {import('./search.js').Source} Source
 * @typedef {import('./locate.js').Place} Place
 * @typedef {{kind: 'words' | 'part' | 'pattern', text: string, excluded: boolean, fields: Place[]}} Term without fields, it is about the line's text
 */

// A path such as /api/v2/ is no pattern, since a pattern ends at its second slash. Neither http://a nor std::map names a field.
// A minus excludes, except in -1, --force and ->.
const tokens = /(-(?!-|[^\p{L}\p{N}\s"/]*(?!\S)|\d+(?:\.\d+)?[^\p{L}\p{N}\s]*(?!\S))|NOT\s+)?(?:([\p{L}_@][\p{L}\p{N}_@./-]*):(?!:|\/\/))?(?:"([^"]+)"?|\/((?:\\.|[^\\/])+)\/(?!\S)|([^\s"]+))/gu;
const operator = /^(OR|AND)$/, id = /^([\da-f]{16}){1,2}$/i;
/** The usual names of the fields in which an id is looked for too. */
export const idNames = ['trace', 'span'].flatMap(of => ['_id', '.id', 'Id', 'ID'].map(end => of + end));

/** @param {string} typed */
export const fieldNames = typed => [...new Set([...typed.matchAll(tokens)].flatMap(match => match[2] ?? []))];

/** @param {string} typed */
export const hasId = typed => typed.split(/[\s"-]/).some(word => id.test(word));

/**
 * groupsOf splits what was typed. A line must match one term of each group.
 * @type {(typed: string, source: Source) => Term[][]}
 */
function groupsOf(typed, source) {
  /** @type {Term[][]} */
  const groups = [];
  let joined = false;
  [...typed.matchAll(tokens)].forEach(([token, not, name, phrase, pattern, word], i, all) => {
    const between = operator.test(token) && i > 0 && i < all.length - 1, fields = source.named.get(name) ?? [];
    const text = (name && !fields.length ? `${name}:` : '') + (phrase ?? pattern ?? word);
    const places = fields.filter(({field}) => field !== source.text);
    // MATCH would drop the minus of -1, and find nothing for a term without words.
    const kind = pattern ? 'pattern' : text.includes('*') || !places.length && /^-|^[^\p{L}\p{N}]*$/u.test(text) ? 'part' : 'words';
    if (!between && !joined) groups.push([]);
    if (!between) groups[groups.length - 1].push({kind, text, excluded: !!not, fields: places});
    joined = between && token === 'OR';
  });
  return groups;
}

/**
 * loosened also finds the wanted words inside longer ones.
 * @type {(typed: string, source: Source) => string}
 */
export const loosened = (typed, {named}) => typed.replace(tokens, (token, not, name, phrase, pattern) =>
  not || pattern || named.get(name)?.length || operator.test(token) || token.includes('*') ? token : phrase ? `"*${token.replaceAll('"', '')}*"` : `*${token}*`);

/** @param {string} text */
const escaped = text => text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');

/** @param {Term} term a part or a pattern */
function patternOf({kind, text}) {
  if (kind === 'pattern') return sqlText(`(?i)${text}`);
  const start = /^[\p{L}\p{N}]/u.test(text) ? '(?:^|[^\\pL\\pN])' : '', end = /[\p{L}\p{N}]$/u.test(text) ? '(?:$|[^\\pL\\pN])' : '';
  return sqlText(`(?i)${start}${text.split('*').filter(Boolean).map(escaped).join('\\S*')}${end}`);
}

/** @param {string[]} conditions */
const anyOf = conditions => conditions.length > 1 ? `(${conditions.join(' OR ')})` : conditions[0];

/**
 * fieldCondition compares a field's value, each value within an array or an object, and a level also as the page names it.
 * @type {(source: Source, place: Place, term: Term) => string}
 */
function fieldCondition({columns}, {name, field, nested}, term) {
  const text = `CAST(${valueOf(columns, field)} AS STRING)`, [, sign, orEqual, value] = term.text.match(/^([<>])(=?)(-?\d.*)/) ?? [];
  /** @param {string} sql a string */
  const test = sql => term.kind !== 'words' ? `${sql} REGEXP ${patternOf(term)}`
    : !sign ? `lower(${sql}) = lower(${sqlText(term.text)})`
    : isFinite(Number(value)) ? `TRY_CAST(${sql} AS DOUBLE) ${sign}${orEqual} ${Number(value)}` : `${sql} ${sign}${orEqual} ${sqlText(value)}`;
  if (nested) return anyOf([test(text), `array_count(e -> ${test('e')}, CAST(json_extract(json_parse_error_to_null(${text}), '$**[*]', '$**.*') AS ARRAY<STRING>)) > 0`]);
  if (orEqual) return `NOT (${condition(columns, {field, sign: sign === '<' ? '>' : '<', value})})`;
  if (sign) return condition(columns, {field, sign, value});
  if (levelNames.includes(name)) return anyOf([test(text), test(levelSQL(name, text))]);
  const isText = !columns.some(c => c.name === field && !/^(string|text|varchar|char)/i.test(c.type));
  return isText || term.kind !== 'words' ? test(text) : condition(columns, {field, sign: '=', value: term.text});
}

/**
 * conditionsOf searches whole words with MATCH, which the index serves. Each is a phrase, since a parser may make several words of 10.0.0.7.
 * @param {string} typed
 * @param {Source} source
 * @param {{words: string, plain: string}} text the SQL for the left sides of MATCH and of REGEXP
 */
export const conditionsOf = (typed, source, {words, plain}) => groupsOf(typed, source).map(group => anyOf(group.map(term => {
  const ids = source.ids.filter(({name}) => id.test(term.text) && (term.text.length === 16 || name.startsWith('trace')));
  const inText = term.kind !== 'words' ? [`${plain} REGEXP ${patternOf(term)}`]
    : [words, ...ids.map(({field}) => valueOf(source.columns, field))].map(sql => `${sql} MATCH_PHRASE ${sqlText(term.text)}`);
  const found = anyOf(term.fields.length ? term.fields.map(place => fieldCondition(source, place, term)) : inText);
  return term.excluded ? `NOT coalesce(${found}, false)` : found;
})));

/**
 * readingOf tells of the terms that are not plain text to be found, since pasted text may have such terms by chance.
 * @type {(typed: string, source: Source) => string[]}
 */
export const readingOf = (typed, source) => groupsOf(typed, source).flat().filter(term => term.excluded || term.fields.length)
  .map(({text, excluded, fields}) => `${excluded ? 'without' : 'with'} “${text}”${fields.length ? ` in ${fields.map(f => f.field).join(' or ')}` : ''}`);

/** @type {(typed: string, source: Source) => Term[]} */
const wanted = (typed, source) => groupsOf(typed, source).flat().filter(term => !term.excluded && !term.fields.length);

/**
 * findsOf has the database tell what each pattern has matched. In the browser, a pattern from a link could run for ever.
 * @type {(typed: string, source: Source, plain: string) => string[]}
 */
export const findsOf = (typed, source, plain) =>
  wanted(typed, source).filter(term => term.kind === 'pattern').map(term => `left(regexp_extract(${plain}, ${patternOf(term)}, 0), 200)`);

// These count characters. The first of a line fit into its three rows even on a phone.
const mostShown = 1000, alwaysShown = 90, keptStart = 40, keptBefore = 30;

/**
 * marked is a line with marks on the matches. Text before a late match is left out.
 * @type {(line: import('./lines.js').Line, typed: string, source: Source) => unknown}
 */
export function marked({text, finds}, typed, source) {
  const parts = wanted(typed, source).flatMap(term => term.kind === 'pattern' ? [] : term.text.split('*').filter(Boolean).map(part => {
    // MATCH ignores what stands between the words of a phrase.
    const pattern = escaped(part).replace(/(?<=[\p{L}\p{N}]) +(?=[\p{L}\p{N}])/gu, '[^\\p{L}\\p{N}]+');
    return {pattern, exact: term.kind === 'words' ? `(?<![a-z\\d])${pattern}(?![a-z\\d])` : pattern};
  })).concat(finds.flatMap(find => find ? {pattern: escaped(find), exact: escaped(find)} : []));
  if (!parts.length) return text.slice(0, mostShown);
  const at = Math.max(text.search(new RegExp(parts.map(p => p.exact).join('|'), 'iu')), 0), rows = text.slice(0, at).split('\n');
  const excerpt = at > alwaysShown || rows.length > 1 ? `${rows[0].slice(0, keptStart)} … ${rows[rows.length - 1].slice(-keptBefore).trimStart()}${text.slice(at)}` : text;
  return excerpt.slice(0, mostShown).split(new RegExp(`(${parts.map(p => p.pattern).join('|')})`, 'iu')).map((piece, i) => i % 2 ? h('mark', piece) : piece);
}
