// What the user enters under Words: its terms, their conditions in SQL, and their marks in a line.

import {h} from './dom.js';
import {sqlText} from './format.js';

/** @typedef {{kind: 'words' | 'part' | 'pattern', text: string, excluded: boolean}} Term */

// A path such as /api/v2/ is no pattern, since a pattern ends at its second slash.
const tokens = /(-?)(?:"([^"]+)"?|\/((?:\\.|[^\\/])+)\/(?!\S)|([^\s"]+))/g;
const operator = /^(OR|AND)$/;

/**
 * groupsOf splits what was typed. A line must match one term of each group.
 * @param {string} typed
 */
function groupsOf(typed) {
  /** @type {Term[][]} */
  const groups = [];
  let joined = false;
  [...typed.matchAll(tokens)].forEach(([token, minus, phrase, pattern, word], i, all) => {
    const between = operator.test(token) && i > 0 && i < all.length - 1, text = phrase ?? pattern ?? word;
    if (!between && !joined) groups.push([]);
    if (!between) groups[groups.length - 1].push({kind: pattern ? 'pattern' : text.includes('*') ? 'part' : 'words', text, excluded: !!minus});
    joined = between && token === 'OR';
  });
  return groups;
}

/**
 * loosened also finds the wanted words inside longer ones.
 * @param {string} typed
 */
export const loosened = typed => typed.replace(tokens, (token, minus, phrase, pattern) =>
  minus || pattern || operator.test(token) || token.includes('*') ? token : phrase ? `"*${phrase}*"` : `*${token}*`);

/** @param {string} text */
const escaped = text => text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');

/** @param {Term} term a part or a pattern */
function patternOf({kind, text}) {
  if (kind === 'pattern') return sqlText(`(?i)${text}`);
  const start = /^[\p{L}\p{N}]/u.test(text) ? '(?:^|[^\\pL\\pN])' : '', end = /[\p{L}\p{N}]$/u.test(text) ? '(?:$|[^\\pL\\pN])' : '';
  return sqlText(`(?i)${start}${text.split('*').filter(Boolean).map(escaped).join('\\S*')}${end}`);
}

/**
 * conditionsOf searches whole words with MATCH, which the index serves. Each is a phrase, since a parser may make several words of 10.0.0.7.
 * @param {string} typed
 * @param {{words: string, plain: string}} text the SQL for the left sides of MATCH and of REGEXP
 */
export const conditionsOf = (typed, {words, plain}) => groupsOf(typed).map(group => {
  const either = group.map(term => {
    const found = term.kind === 'words' ? `${words} MATCH_PHRASE ${sqlText(term.text)}` : `${plain} REGEXP ${patternOf(term)}`;
    return term.excluded ? `NOT coalesce(${found}, false)` : found;
  });
  return either.length > 1 ? `(${either.join(' OR ')})` : either[0];
});

/** @param {string} typed */
const wanted = typed => groupsOf(typed).flat().filter(term => !term.excluded);

/**
 * findsOf has the database tell what each pattern has matched. In the browser, a pattern from a link could run for ever.
 * @type {(typed: string, plain: string) => string[]}
 */
export const findsOf = (typed, plain) => wanted(typed).filter(term => term.kind === 'pattern').map(term => `left(regexp_extract(${plain}, ${patternOf(term)}, 0), 200)`);

/** @type {(line: string, typed: string, finds: (string | null)[]) => unknown} */
export function marked(line, typed, finds) {
  const texts = [...wanted(typed).flatMap(term => term.kind === 'pattern' ? [] : term.text.split('*')), ...finds].flatMap(text => text ? escaped(text) : []);
  return texts.length ? line.split(new RegExp(`(${texts.join('|')})`, 'iu')).map((piece, i) => i % 2 ? h('mark', piece) : piece) : line;
}
