// Reads log lines by time, and lines of one time in their order of arrival. A tablet stores
// them in that order, but ORDER BY would shuffle them. So only the times are sorted in SQL.

import {linesOf, momentOf} from './lines.js';
import {ask} from './requests.js';
import {linesQuery, nearestQuery, placeQuery, timesQuery} from './search.js';

/**
 * @typedef {import('./lines.js').Line} Line
 * @typedef {import('./search.js').Search} Search
 * @typedef {{at: string, from: number, to: number, whole: boolean}} Slice the places of some lines of one time
 */

// The lines of one time are read together if possible, since backends may answer the next query in another order.
const mostAtOnce = 2000, tiesAround = 250;
const mostAnswers = 4, linesAround = 50;

/**
 * linesBeyond reads at least some lines before or after a known one, the nearest first. It reads fewer if they are long, and none only if there are none.
 * @param {Search} search
 * @param {{wanted: number, known?: Line, newer?: boolean}} options
 * @param {AbortSignal} signal
 */
export async function linesBeyond(search, {wanted, known, newer = false}, signal) {
  const [{rows: nearest = []}] = await ask([nearestQuery(search, wanted, newer, known)], signal);
  const times = new Set(nearest.map(([time, instant]) => momentOf(search.source, time, instant)));
  if (known) times.add(known.at);
  if (!times.size) return [];
  const [{rows = []}] = await ask([timesQuery(search, [...times], newer)], signal);
  let slices = rows.map(([time, instant, count]) => {
    const all = {at: momentOf(search.source, time, instant), from: 0, to: Number(count), whole: true};
    return all.at === known?.at ? {...all, whole: false, ...newer ? {from: known.place + 1} : {to: known.place}} : all;
  }).filter(s => s.from < s.to);
  /** @type {Line[]} */
  const lines = [];
  let short = false;
  for (let most = mostAtOnce, answers = 0; slices.length && lines.length < wanted && answers < mostAnswers;) {
    if (!most) throw new Error('A line is too long for this page. Read it with dorisgo sql.');
    const [next, rest] = divide(slices, wanted - lines.length, most, newer), {whole, from, to} = next[0];
    const [answer] = await ask([linesQuery(search, next, whole ? 2 * mostAtOnce : to - from, from, short)], signal);
    if (answer.cut) {
      if (short) most = Math.floor(Math.min(most, next.reduce((n, s) => n + s.to - s.from, 0)) / 2);
      short = true;
      continue;
    }
    const found = linesOf(search.source, answer, from);
    if (!newer) found.reverse();
    lines.push(...next.flatMap(s => found.filter(line => line.at === s.at)));
    slices = rest;
    answers++;
  }
  return lines;
}

/**
 * divide takes what one query reads: all lines of some times, or a part of the lines of one.
 * @type {(slices: Slice[], wanted: number, most: number, newer: boolean) => Slice[][]}
 */
function divide(slices, wanted, most, newer) {
  const [first, ...others] = slices;
  let size = first.to - first.from, n = 1;
  if (size > most) {
    const middle = newer ? first.from + most : first.to - most;
    const early = {...first, to: middle, whole: false}, late = {...first, from: middle, whole: false};
    return newer ? [[early], [late, ...others]] : [[late], [early, ...others]];
  }
  for (; first.whole && n < slices.length && size < wanted && size + slices[n].to <= most; n++) size += slices[n].to;
  return [slices.slice(0, n), slices.slice(n)];
}

/**
 * linesAbout reads the lines of a wider search before and after a line, from old to new.
 * @type {(wider: Search, foundBy: Search, line: Line, signal: AbortSignal) => Promise<{lines: Line[], current: Line}>}
 */
export async function linesAbout(wider, foundBy, line, signal) {
  const place = Number((await ask([placeQuery(wider, foundBy, line)], signal))[0].rows?.[0][0] ?? 0), from = Math.max(place - tiesAround, 0);
  const ties = linesOf(wider.source, (await ask([linesQuery(wider, [line], 2 * tiesAround, from)], signal))[0], from);
  const current = [ties[place - from], ...ties].find(tie => tie?.key === line.key) ?? {...line, place}, middle = ties.includes(current) ? ties : [current];
  const [before, after] = await Promise.all([
    linesBeyond(wider, {wanted: linesAround, known: middle[0]}, signal),
    linesBeyond(wider, {wanted: linesAround, known: middle[middle.length - 1], newer: true}, signal),
  ]);
  const lines = [...before.reverse(), ...middle, ...after], at = lines.indexOf(current);
  return {lines: lines.slice(Math.max(at - linesAround, 0), at + linesAround + 1), current};
}
