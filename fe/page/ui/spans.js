// The spans of a trace: where they are stored, and how they nest.

import {fieldsOf} from './fields.js';
import {sqlText} from './format.js';
import {ask, describe} from './requests.js';
import {fullName} from './suggest.js';

/**
 * @typedef {{id: string, parentId: string, service: string, name: string, failed: boolean, start: string, ms: number | null}} Span
 * its start is a Unix time, and its duration is null if it has no end
 * @typedef {Span & {depth: number, orphan: boolean}} Nested
 * @typedef {{id: string, db: string, table: string, began: string, spans: Span[], cut: boolean}} Trace
 */

const mostSpans = 10000, mostTables = 20;
const needed = ['trace_id', 'span_id', 'parent_span_id', 'service_name', 'span_name', 'status_code', 'timestamp', 'duration'];

/**
 * findTrace reads the first table of spans that has the trace, beginning with those of one database.
 * @type {(id: string, firstDb: string, signal: AbortSignal) => Promise<Trace>}
 */
export async function findTrace(id, firstDb, signal) {
  const [{rows: tables = []}] = await ask([`SELECT table_schema, table_name FROM information_schema.columns WHERE column_name IN (${needed.map(sqlText)})
    GROUP BY 1, 2 HAVING count(*) = ${needed.length} ORDER BY table_schema != ${sqlText(firstDb)}, table_name != 'otel_traces', 1, 2 LIMIT ${mostTables}`], signal);
  const tried = [];
  for (const [db, table] of tables.map(row => row.map(String))) {
    /** @type {Trace} */
    const trace = {id, db, table, began: '', spans: [], cut: false};
    const error = await readSpans(trace, signal).catch(err => err);
    if (!error && trace.spans.length) return trace;
    tried.push(`${db}.${table}: ${error?.message ?? 'no spans. They may not have arrived yet, or were not sampled, or have expired.'}`);
  }
  throw new Error(`The trace ${id} was not found.\n${tried.join('\n') || 'You have access to no table of spans. Send traces by OTLP to create one.'}`);
}

/** @param {Trace} trace */
const rowsOf = ({db, table, id}) => `FROM ${fullName(db, table)} WHERE trace_id IN (${[...new Set([id, id.toLowerCase(), id.toUpperCase()])].map(sqlText)})`;

/** @param {Trace} trace */
export const spansQuery = trace => `SELECT * ${rowsOf(trace)} ORDER BY \`timestamp\``;

/**
 * readSpans asks again while the answer is cut off. DISTINCT drops the spans that a sender has repeated.
 * @type {(trace: Trace, signal: AbortSignal) => Promise<void>}
 */
async function readSpans(trace, signal) {
  for (let more = true; more;) {
    const [{rows = [], cut}] = await ask([`SELECT DISTINCT unix_timestamp(\`timestamp\`), duration, span_id, parent_span_id, left(service_name, 200), left(span_name, 200), status_code, \`timestamp\`
      ${rowsOf(trace)} AND \`timestamp\` IS NOT NULL ORDER BY 1, 2 DESC, 3, 4, 5, 6, 7 LIMIT ${mostSpans + 1 - trace.spans.length} OFFSET ${trace.spans.length}`], signal);
    for (const [start, micros, id, parentId, service, name, status, time] of rows.map(row => row.map(cell => cell ?? ''))) {
      if (!trace.began) trace.began = time;
      trace.spans.push({id, parentId, service, name, start, failed: /error/i.test(status), ms: micros ? Number(micros) / 1e3 : null});
    }
    trace.cut = trace.spans.splice(mostSpans).length > 0 || !!cut;
    more = !!cut && rows.length > 0 && trace.spans.length < mostSpans;
  }
}

/** @type {(trace: Trace, span: Span, signal: AbortSignal) => Promise<import('./fields.js').Field[]>} */
export async function spanFields(trace, span, signal) {
  const {columns} = await describe({db: trace.db, table: trace.table}, signal);
  const [{rows, cut}] = await ask([`SELECT * ${rowsOf(trace)} AND coalesce(span_id, '') = ${sqlText(span.id)}
    ORDER BY abs(unix_timestamp(\`timestamp\`) - ${Number(span.start)}), span_name != ${sqlText(span.name)} LIMIT 1`], signal);
  if (!rows || !columns) throw new Error(cut ? 'The span is too large for this page. Read it with dorisgo sql.' : 'The span is no longer in the table.');
  return fieldsOf(columns, rows[0]);
}

/**
 * nest puts each span below its parent. An orphan, whose parent is missing or in a cycle, begins a tree of its own.
 * @param {Span[]} spans in the order of their starts
 */
export function nest(spans) {
  const children = new Map(spans.filter(s => s.id).map(s => [s.id, /** @type {Span[]} */ ([])]));
  for (const span of spans) children.get(span.parentId)?.push(span);
  /** @type {Map<Span, Nested>} */
  const nested = new Map();
  // A chain of spans can be deeper than the call stack.
  const stack = [...spans.filter(s => !children.has(s.parentId)), ...spans].reverse().map(span => ({span, depth: 0}));
  for (let top = stack.pop(); top; top = stack.pop()) {
    const {span, depth} = top;
    if (nested.has(span)) continue;
    nested.set(span, {...span, depth, orphan: !depth && /[^0]/.test(span.parentId)});
    for (const child of children.get(span.id)?.splice(0).reverse() ?? []) stack.push({span: child, depth: depth + 1});
  }
  return [...nested.values()];
}
