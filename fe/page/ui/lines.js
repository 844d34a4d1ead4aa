// The list of log lines, and the fields that are shown beside each.

import {h, patch, tag} from './dom.js';
import {fieldNamed, fieldsOf, legible, nameOf, originNames, traceLink, traceNames, valueNamed} from './fields.js';
import {elapsed} from './format.js';
import {levelOf} from './levels.js';
import {part} from './parts.js';
import {marked} from './words.js';

/**
 * @typedef {import('./fields.js').Field} Field
 * @typedef {import('./search.js').Source} Source
 *
 * @typedef {object} Line
 * @property {string} key is the same for lines with the same values
 * @property {string} time as the database shows it
 * @property {string} at the time for comparisons, which is exact in the hour that clocks repeat
 * @property {number} place among the lines of its time that its search has found, from 0
 * @property {string} text
 * @property {Field[]} fields
 * @property {Map<string, string | null>} values by the names of the fields
 * @property {(string | null)[]} finds what the patterns have matched
 */

const mostWidth = 32, mostOffers = 200;
const origins = [...originNames.values()].map(names => new RegExp(`^(${names.join('|')})$`, 'i'));
// The host is not among the fields that are shown at first.
const shownOrigins = origins.slice(0, -1);

/**
 * momentOf is a line's time for comparisons. A local time that the clocks have skipped has no instant.
 * @type {(source: Source, time: string | null, instant: string | null) => string}
 */
export const momentOf = (source, time, instant) =>
  source.columns.some(c => c.name === source.time && /^datetime/i.test(c.type)) && instant?.startsWith(time ?? '') ? instant : time ?? '';

/**
 * linesOf reads the answer to a linesQuery.
 * @type {(source: Source, answer: import('./requests.js').Outcome, offset: number) => Line[]}
 */
export function linesOf(source, {rows = []}, offset) {
  const {columns} = source, places = new Map();
  const [timeAt, textAt] = [source.time, source.text].map(name => columns.findIndex(c => c.name === name));
  return rows.map(row => {
    const fields = fieldsOf(columns, row), time = row[timeAt] ?? '', [instant, ...finds] = row.slice(columns.length);
    const text = row[textAt] || columns.flatMap(({name}, i) => i === timeAt || !row[i] ? [] : `${name}=${row[i]}`).join(' ');
    const at = momentOf(source, time, instant), place = places.get(at) ?? offset;
    places.set(at, place + 1);
    return {key: JSON.stringify(row.slice(0, columns.length)), time, at, place, text: legible(text), fields, values: new Map(fields.map(f => [nameOf(f), f.value])), finds};
  });
}

/** @type {(line: Line, names?: RegExp[]) => Field[]} */
export const originOf = (line, names = origins) => names.flatMap(name => fieldNamed(line.fields, name) ?? []);

/**
 * usualFields are shown until the user chooses others.
 * @param {Line[]} lines
 */
export const usualFields = lines => [...new Set(shownOrigins.flatMap(name => lines.flatMap(line => originOf(line, [name]).map(nameOf))))].slice(0, shownOrigins.length);

/**
 * fitted keeps the end of a long value, where the names of pods differ.
 * @param {string | null | undefined} value
 */
function fitted(value) {
  const text = legible(value ?? '').replace(/\s/g, ' ');
  return text.length > mostWidth ? `${text.slice(0, mostWidth - 9)}…${text.slice(-8)}` : text;
}

/**
 * list draws lines. A click on one does an action of main.js.
 * @param {Line[]} lines
 * @param {{source: Source, typed: string, beside: string[], action: string, current?: Line}} options
 */
export function list(lines, {source, typed, beside, action, current}) {
  const widths = beside.map(name => Math.max(...lines.map(line => fitted(line.values.get(name)).length)));
  return h('div.log', lines.map((line, i) => {
    const named = (/** @type {RegExp} */ names) => valueNamed(line.fields, names);
    const trace = named(traceNames), span = named(/^span_name$/), micros = span && named(/^duration$/);
    const level = levelOf(source.levels, line);
    return h('div', {'aria-current': line === current}, h('button', {'data-do': action, 'data-row': i},
      h('time', line.time.match(/^.{10}[ \d:.]{0,13}/)?.[0]),
      beside.map((name, j) => widths[j] > 0 && h('b', {title: `${name}: ${legible(line.values.get(name) ?? '').slice(0, 200)}`}, fitted(line.values.get(name)).padEnd(widths[j]))),
      h('code', level.text && tag(level.tone ?? '', legible(level.text)), span && legible(span) !== line.text && `${legible(span)} `,
        marked(line, typed, source), micros && h('small', ` ${elapsed(Number(micros) / 1e3)}`))),
    trace && /[^0]/.test(trace) && traceLink(trace, 'Trace', source.db));
  }));
}

/**
 * offerFields lists the fields of some lines at the side.
 * @type {(source: Source, lines: Line[], beside: string[]) => void}
 */
export function offerFields({time, text}, lines, beside) {
  const fields = lines.flatMap(line => line.fields).filter(f => f.value != null && !f.json && (f.path.length || f.column !== time && f.column !== text));
  const labels = new Map(fields.map(f => [nameOf(f), f.path.join('.') || f.column]));
  const names = [...new Set([...beside, ...labels.keys()])].slice(0, mostOffers).map(name => ({name, label: labels.get(name) ?? name}));
  patch(part('log-side', HTMLElement), names.sort((a, b) => a.label.localeCompare(b.label)).map(({name, label}) => h('div', {'data-key': name},
    h('button.item', {'data-do': 'topValues', 'data-field': name, title: `Top values of ${name}`}, h('span', legible(label))),
    h('button.small', {'data-do': 'showField', 'data-field': name, 'aria-pressed': beside.includes(name), 'aria-label': `Show ${name} beside each line`}, 'Show'))));
}
