// The Trace view: the spans of one trace as a waterfall.

import {numberMarks} from './axes.js';
import {h, notice, tag} from './dom.js';
import {fieldList, valueNamed} from './fields.js';
import {count, counted, elapsed} from './format.js';
import {button, dialog, part, plain} from './parts.js';
import {failure} from './result.js';
import {findTrace, nest, spanFields, spansQuery} from './spans.js';

/** @typedef {import('./spans.js').Trace} Trace */

const place = part('waterfall', HTMLElement);
// None of them is near red, which marks errors.
const tones = ['accent', 'second', 'blue', 'amber', 'olive'];

/** @type {AbortController | undefined} */
let running;

export function leave() {
  running?.abort();
  place.replaceChildren();
}

/** @param {URLSearchParams} query */
export async function show(query) {
  const {signal} = running = new AbortController(), id = query.get('id')?.trim();
  place.replaceChildren(h('p.muted', {role: 'status'}, id ? 'Loading…' : 'Click a trace_id in the Logs view or in the result of a query.'));
  if (!id) return;
  const drawn = await findTrace(id, query.get('db') ?? 'otel', signal).then(trace => waterfall(trace, signal), err => failure({error: plain(err)}));
  if (signal.aborted) return;
  place.replaceChildren(drawn);
  /** @type {HTMLElement | null} */ (drawn.querySelector('.span'))?.focus();
}

/** @type {(element: HTMLElement, variables: Record<string, number>) => HTMLElement} */
function styled(element, variables) {
  for (const [name, value] of Object.entries(variables)) element.style.setProperty(`--${name}`, String(value));
  return element;
}

/** @type {(trace: Trace, signal: AbortSignal) => HTMLElement} */
function waterfall(trace, signal) {
  const spans = nest(trace.spans).map(s => ({...s, at: Math.round(1e6 * (Number(s.start) - Number(trace.spans[0].start))) / 1e3}));
  const total = Math.max(...spans.map(s => s.at + Math.max(s.ms ?? 0, 0))), scale = total || 1;
  const services = [...new Set(spans.map(s => s.service))], failed = spans.flatMap((s, i) => s.failed ? i : []);
  const rows = spans.map((s, i) => styled(h(`div.span.${s.failed ? 'bad' : tones[services.indexOf(s.service) % tones.length]}`,
    {role: 'treeitem', tabindex: i ? -1 : 0, 'aria-level': s.depth + 1, title: `${s.service} ${s.name}\nstarts at ${elapsed(s.at)}`, ...spans[i + 1]?.depth > s.depth && {'aria-expanded': true}},
    h('div', h('i'), h('b', s.service), h('span', s.name), s.failed && tag('bad', 'error'), s.orphan && tag('warn', 'no parent')),
    h('small.number', s.ms == null ? 'no end' : elapsed(s.ms))),
  {depth: s.depth, at: s.at / scale, share: (s.ms ?? 0) / scale}));
  const {element, next} = tree(rows, spans.map(s => s.depth), async i => {
    const body = await spanFields(trace, spans[i], signal).then(fields => details(fields, spans[i].failed, trace.db), err => failure({error: plain(err)}));
    if (!signal.aborted) dialog(spans[i].name || 'Span', `starts at ${elapsed(spans[i].at)}`, body);
  });
  return h('section.card.result',
    h('header', h('h2', (spans.find(s => !s.depth && !s.orphan) ?? spans[0]).name),
      h('small', `${trace.began.slice(0, 19)} · ${elapsed(total)} · ${counted(spans.length, 'span')} · ${counted(services.length, 'service')}`), failed.length > 0 && tag('bad', counted(failed.length, 'error')),
      h('div.actions', failed.length > 0 && button('.small', 'Next error', () => next(failed)), h('button.small', {'data-do': 'browse', 'data-sql': spansQuery(trace)}, 'Open in SQL'))),
    trace.cut && notice('warn', `These are the first ${count(spans.length)} spans. The trace has more.`),
    h('div.ruler', h('small', `${trace.id} in ${trace.db}.${trace.table}`),
      h('div.marks', {'aria-hidden': true}, numberMarks(0, scale).map(({at}) => styled(h('span', elapsed(at)), {at: at / scale})))),
    element);
}

/** @type {(fields: import('./fields.js').Field[], failed: boolean, db: string) => HTMLElement} */
const details = (fields, failed, db) => h('div', failed && notice('bad', valueNamed(fields, /^status_message$/)?.slice(0, 300)),
  fieldList(fields.filter(f => f.path.length || f.value && f.column !== 'trace_id'), db));

/**
 * tree lets the keyboard and the pointer walk, fold and open rows. Its next goes round some of them.
 * @param {HTMLElement[]} rows
 * @param {number[]} depths
 * @param {(row: number) => unknown} open
 */
function tree(rows, depths, open) {
  const element = h('div', {role: 'tree', 'aria-label': 'Spans'}, rows);
  let current = 0;
  /** @param {number} i */
  const parentOf = i => depths.lastIndexOf(depths[i] - 1, i);
  /** @param {number} i */
  function go(i) {
    if (!rows[i]) return;
    for (let up = parentOf(i); up >= 0; up = parentOf(up)) if (rows[up].ariaExpanded === 'false') toggle(up);
    rows[current].tabIndex = -1;
    rows[current = i].tabIndex = 0;
    rows[i].focus({preventScroll: true});
    rows[i].scrollIntoView({block: 'nearest'});
  }
  /** @param {number} i */
  function toggle(i) {
    rows[i].ariaExpanded = String(rows[i].ariaExpanded === 'false');
    let folded = Infinity; // the depth of the folded row that the loop is inside
    rows.forEach((row, j) => {
      row.toggleAttribute('hidden', depths[j] > folded);
      if (!row.hidden) folded = row.ariaExpanded === 'false' ? depths[j] : Infinity;
    });
  }
  element.onclick = e => {
    const target = /** @type {Element} */ (e.target);
    go(rows.findIndex(row => row.contains(target)));
    if (target.matches('[aria-expanded] i')) toggle(current);
    else open(current);
  };
  element.onkeydown = e => {
    const visible = rows.flatMap((row, i) => row.hidden ? [] : i), expanded = rows[current].ariaExpanded;
    /** @param {number} by */
    const move = by => () => go(visible[Math.min(Math.max(visible.indexOf(current) + by, 0), visible.length - 1)]);
    const act = {
      ArrowUp: move(-1), ArrowDown: move(1), PageUp: move(-20), PageDown: move(20), Home: move(-Infinity), End: move(Infinity),
      ArrowLeft: () => expanded === 'true' ? toggle(current) : go(parentOf(current)),
      ArrowRight: () => expanded === 'false' ? toggle(current) : expanded && go(current + 1),
      Enter: () => open(current),
    }[e.key];
    if (!act || e.altKey || e.metaKey) return; // with those, the arrows go back and forward
    e.preventDefault();
    act();
  };
  return {element, next: (/** @type {number[]} */ among) => go(among.find(i => i > current) ?? among[0])};
}
