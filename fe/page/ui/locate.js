// Finds the fields that a bare name such as log.level stands for.

import {isDocument, nameOf, originNames} from './fields.js';
import {valueOf} from './filters.js';
import {levelNames} from './levels.js';
import {ask} from './requests.js';
import {presenceQuery} from './search.js';

/** @typedef {{name: string, field: string, nested?: boolean}} Place a field for a name, and whether it holds arrays or objects */

const usualNames = new Map([...originNames, ['level', levelNames]]);
const mostDepth = 4;

/**
 * pathsOf lists the readings of a name, each of whose dots may be within a key or between two.
 * @type {(name: string, depth?: number) => string[][]}
 */
const pathsOf = (name, depth = mostDepth) => [[name], ...[...name.matchAll(/\./g)].slice(0, depth - 1).flatMap(({index = 0}) =>
  pathsOf(name.slice(index + 1), depth - 1).map(rest => [name.slice(0, index), ...rest]))];

/**
 * mayHave reports whether values of a type can have a member at a path. A STRUCT counts only with its own fields, since SQL refuses others.
 * @type {(type: string, path: string[]) => boolean}
 */
function mayHave(type, path) {
  if (/^(variant|json)/i.test(type)) return true;
  if (!/^struct</i.test(type)) return path.length === 1 && /^map<(text|string|varchar)/i.test(type);
  let fields = type.slice('struct<'.length, -1);
  while (/<[^<>]*>/.test(fields)) fields = fields.replace(/<[^<>]*>/g, '');
  return path.length === 1 && `,${fields}`.includes(`,${path[0]}:`);
}

/**
 * placesOf lists the columns with some names, and then the attributes that could have them.
 * @type {(columns: import('./requests.js').Column[], names: string[]) => Place[]}
 */
export function placesOf(columns, names) {
  const own = names.flatMap(name => columns.filter(c => c.name.toLowerCase() === name.toLowerCase()).map(c => ({name, field: c.name, nested: isDocument(c.type)})));
  const members = names.flatMap(name => columns.flatMap(({name: column, type}) =>
    pathsOf(name.startsWith(`${column}.`) ? name.slice(column.length + 1) : name).filter(path => mayHave(type, path)).map(path => ({name, field: nameOf({column, path})}))));
  return [...own, ...members].filter((place, i, all) => all.findIndex(other => other.field === place.field) === i);
}

/**
 * locate gives the columns with some names, or else the attributes that any line has. A name such as pod stands for all its usual fields.
 * @type {(search: Omit<import('./search.js').Search, 'typed'>, names: string[], signal: AbortSignal) => Promise<Place[]>}
 */
export async function locate({source, range}, names, signal) {
  const {columns} = source, usual = names.flatMap(name => usualNames.get(name.toLowerCase()) ?? []), places = placesOf(columns, [...usual, ...names]);
  const own = places.filter(({field}) => columns.some(c => c.name === field)), members = places.slice(own.length);
  if (!members.length || own.length && !usual.length) return own;
  const [{rows = []}] = await ask([presenceQuery(source, range, members.map(({field}) => valueOf(columns, field)))], signal);
  return [...own, ...members.flatMap((place, i) => rows[0][i] == null ? [] : {...place, nested: rows[0][i] === '1'})];
}
