// Finds the fields that a bare name such as log.level stands for.

import {nameOf} from './fields.js';
import {valueOf} from './filters.js';
import {ask} from './requests.js';
import {presenceQuery} from './search.js';

const mostDepth = 4;

/**
 * pathsOf lists the readings of a name, each of whose dots may be within a key or between two.
 * @type {(name: string, depth?: number) => string[][]}
 */
const pathsOf = (name, depth = mostDepth) => [[name], ...[...name.matchAll(/\./g)].slice(0, depth - 1).flatMap(({index = 0}) =>
  pathsOf(name.slice(index + 1), depth - 1).map(rest => [name.slice(0, index), ...rest]))];

/**
 * locate gives the columns with some names, or else the attributes that a sample of the lines has.
 * @param {Omit<import('./search.js').Search, 'typed'>} search
 * @param {{names: string[], thorough?: boolean}} wanted thorough reads all lines unless the sample has every reading of the names
 * @param {AbortSignal} signal
 */
export async function locate({source, range}, {names, thorough}, signal) {
  const {columns} = source, own = names.flatMap(name => columns.filter(c => c.name.toLowerCase() === name.toLowerCase()).map(c => ({name, field: c.name})));
  const documents = columns.filter(c => /^(variant|json|map<(text|string|varchar))/i.test(c.type));
  if (own.length || !documents.length) return own;
  const candidates = names.flatMap(name => documents.flatMap(({name: column, type}) =>
    pathsOf(name.startsWith(`${column}.`) ? name.slice(column.length + 1) : name, /^map/i.test(type) ? 1 : mostDepth).map(path => ({name, field: nameOf({column, path})}))));
  /** @param {boolean} sampled */
  const present = async sampled => {
    const [{rows = []}] = await ask([presenceQuery(source, range, candidates.map(c => valueOf(columns, c.field)), sampled)], signal);
    return candidates.filter((_, i) => rows[0][i] !== '0');
  };
  const found = await present(true);
  return thorough && found.length < candidates.length ? present(false) : found;
}
