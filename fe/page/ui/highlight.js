// Colors in the SQL box. The text area's own text is transparent, and lies over a colored copy.

import {h} from './dom.js';

const keywords = new Set(`add all alter and as asc begin between buckets by case cast column commit create cross database databases
  default delete desc describe distinct distributed drop duplicate else end exists explain false from full grant group having if in
  inner insert interval into is join key left like limit not null offset on or order outer over partition properties random revoke
  right rollback select set show table tables then to true truncate union unique update use using values view when where with`.split(/\s+/));

// Comments, names in backticks, texts, and words. The first three may lack their end. a--b and --1 are arithmetic.
const tokens = /(--(?!\.?\d|(?<=[\w)`]--)[\w(`]).*|#.*|\/\*[^]*?(?:\*\/|$)|`[^`]*`?|'(?:\\[^]|[^'\\])*'?|"(?:\\[^]|[^"\\])*"?|[\p{L}\d_$]+)/u;

// A longer text stays plain, so that typing stays quick.
const longest = 20e3;

/** @param {string} token */
function toneOf(token) {
  if (/^[-#/]/.test(token)) return 'muted';
  if (/^['"]/.test(token)) return 'accent';
  if (/^\d+$/.test(token)) return 'warn';
  return keywords.has(token.toLowerCase()) ? 'second' : '';
}

/** @param {string} sql */
export const highlight = sql => sql.length > longest ? [sql] : sql.split(tokens).map((piece, i) => i % 2 && toneOf(piece) ? h(`span.token.${toneOf(piece)}`, piece) : piece);
