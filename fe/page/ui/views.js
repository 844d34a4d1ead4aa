// @ts-nocheck
// A view names the feeds that it needs (feeds.go) and turns their last events into elements. All views also get cluster and health.
// Numbers that come straight from a backend are missing when they are 0.

import {chart, linear, logarithmic, meter, spark} from './charts.js';
import {card, empty, h, lines, list, notice, tag} from './dom.js';
import {bytes, clock, count, counted, duration, short, sum} from './format.js';
import {plain} from './parts.js';
import {rowsQuery} from './suggest.js';

export const views = {
  overview: {
    title: 'Overview', feeds: ['activity'],
    draw: (f, {pointer}) => [
      !f.cluster?.denied && shown(f.cluster, c => [verdict(c, f), figures(c, f.activity?.value)]),
      shown(f.activity, a => curves(a.seconds, pointer)),
      f.cluster?.value && nodes(f.cluster.value),
      f.cluster?.denied && h('p.muted', 'These are the loads into your tables. To see the nodes you need ADMIN_PRIV or NODE_PRIV.'),
    ],
  },
  tables: {
    title: 'Tables', feeds: ['tables', 'activity', 'jobs'],
    draw: (f, {filter, order}) => [
      card('Group commit queues', 'A group is committed when it is full or old enough', shown(f.activity, a => queues(a, filter))),
      f.jobs?.value?.length > 0 && card('Routine loads', 'Jobs that load Kafka topics', shown(f.jobs, j => jobs(j, filter))),
      card('All tables', 'Sizes as the backends last reported them', shown(f.tables, t => tables(t, f.activity?.value?.loads ?? {}, filter, order))),
    ],
  },
  logs: {title: 'Logs', feeds: ['relations', 'zone'], draw: () => []},
  trace: {title: 'Trace', feeds: ['databases', 'zone'], draw: () => []},
  activity: {
    title: 'Activity', feeds: ['statements', 'slow', 'transactions', 'activity', 'zone'],
    draw: (f, {cost}) => [
      card('Running statements', 'On all frontends, longest first', shown(f.statements, statements)),
      card('Slow queries', 'Those that took long_query_time or more', shown(f.slow, s => slowQueries(s, cost))),
      card('Transactions', 'Begun and not visible yet', shown(f.transactions, transactions)),
      h('div.columns',
        card('Write-ahead logs', 'One file for each async group', shown(f.activity, wals)),
        !f.cluster?.denied && card('Replicas under repair', '', shown(f.cluster, repairs))),
    ],
  },
  errors: {
    title: 'Errors', feeds: ['errors', 'zone'],
    draw: f => card('Loads that failed or filtered rows', 'Stream Load and LOAD DATA, newest first', shown(f.errors, errors)),
  },
  import: {title: 'Import a file', feeds: ['databases', 'relations'], draw: () => []},
  sql: {title: 'SQL', feeds: ['databases', 'relations', 'zone'], draw: () => []},
};

// shown draws a feed's value, or says why there is none, and what is missing from it.
function shown(event, draw) {
  if (!event) return empty('Loading…');
  if (event.error) return notice('bad', event.error);
  const {warnings = [], items, total} = event.value;
  return [warnings.map(text => notice('warn', sentence(text))), draw(event.value), total > items?.length && empty(`${count(total - items.length)} more are not shown.`)];
}

const sentence = text => text.charAt(0).toUpperCase() + text.slice(1);
const matches = (name, filter) => name.toLowerCase().includes(filter.trim().toLowerCase());

// outage reports whether a status says that some reads or writes fail.
export const outage = c => c.availability.writes !== 'all';

// alarm says how reads and writes are disturbed, if they are. Only operators have the status, and health is quicker.
export function alarm({cluster, health}) {
  if (cluster?.value && outage(cluster.value)) return {tone: 'bad', word: 'Outage', text: cluster.value.availability.summary};
  if (health?.closed || health?.value?.stopped) return {tone: 'bad', word: 'Outage', text: sentence(plain(health.error ?? health.value.trouble))};
  const text = health?.value?.trouble ?? health?.error ?? (!cluster?.denied && cluster?.error);
  return text ? {tone: 'warn', word: 'Degraded', text} : null;
}

function verdict(c, {health, activity}) {
  const listed = (tone, list) => (list ?? []).map(p => notice(tone, h('b', sentence(p.problem)), '\n', sentence(p.cure)));
  // The leader takes some seconds to declare a backend dead.
  const silent = Math.max(health?.value?.silent ?? 0, activity?.value?.warnings?.length ?? 0) > sum(c.backends ?? [], b => !b.alive);
  if (!outage(c) && (silent || health?.value?.stopped)) {
    return [notice('warn', h('b.dot', health?.value?.trouble ?? 'A backend does not answer.'), ' The figures below do not show that yet.'), listed('warn', c.problems)];
  }
  const well = c.notices ? ' The cluster is healthy.' : ' All is well.';
  const tone = outage(c) ? 'bad' : c.healthy ? 'ok' : 'warn';
  return [
    notice(tone, h('b.dot', c.availability.summary), c.healthy ? well : c.problems.map(p => ['\n', h('span', sentence(p.problem), '. ', h('span.muted', sentence(p.cure)))])),
    listed('accent', c.notices)];
}

function figures(c, activity) {
  const backends = c.backends ?? [], databases = c.databases ?? [];
  const figure = (name, value, note, tone = '') => h('div', h('dt', name), h(`dd.${tone}`, value, ' ', h('small', note)));
  const share = (name, n, all) => figure(name, count(n), `of ${count(all)}`, n === all ? '' : outage(c) ? 'bad' : 'warn');
  const tablets = (name, n, tone) => figure(name, count(n), n == null ? 'not known' : `of ${count(sum(databases, d => d.tablets))}`, n ? tone : '');
  const total = key => bytes(backends.some(b => b[key] != null) ? sum(backends, b => b[key]) : null);
  return h('dl.card.figures.row',
    share('Frontends up', sum(c.frontends, f => f.alive), c.frontends.length),
    share('Backends up', sum(backends, b => b.alive), backends.length),
    tablets('Under-replicated tablets', c.availability.under_replicated_tablets, 'warn'),
    tablets('Unavailable tablets', c.availability.unavailable_tablets, 'bad'),
    figure('Data', total('data_bytes')),
    figure('Recycle bin', total('recycle_bin_bytes')),
    figure('Trash', total('trash_bytes')),
    figure('Free disk space', total('disk_free_bytes')),
    figure('WAL files', count(activity && sum(activity.wals, w => w.files))));
}

function curves(all, pointer) {
  const oldest = all.findLastIndex(s => s.loads || s.failed);
  if (oldest < 0) return card('Loads', '', h('p.empty',
    `No loads in the last ${duration(1e3 * all.length)}. Curves appear with the next INSERT or Stream Load, or when you `, h('a', {href: '#import'}, 'import a file'), '.'));
  const seconds = all.slice(0, [10, 30, 60].find(n => oldest < n));
  const of = key => seconds.map(s => s[key]);
  const ms = key => of(key).map(us => us ? us / 1e3 : null);
  // Between two commits, the delay of the last one stands for as long as loads arrive.
  const delays = ms('delay').map((v, age, each) => v ?? (seconds[age].loads ? each.slice(age).find(Boolean) : null) ?? null);
  return [h('div.columns.four',
    chart('Loads and commits per second', linear, short, pointer, [
      {name: 'loads', tone: 'accent', values: of('loads'), filled: true}, {name: 'commits', tone: 'second', values: of('commits')}, {name: 'failed', tone: 'bad', values: of('failed')}]),
    chart('Rows per second', linear, short, pointer, [{name: 'stored', tone: 'accent', values: of('rows'), filled: true}]),
    chart('Load latency', logarithmic, duration, pointer, [{name: 'p50', tone: 'accent', values: ms('p50')}, {name: 'p99', tone: 'second', values: ms('p99')}]),
    chart('Delay until visible', logarithmic, duration, pointer, [{name: 'longest', tone: 'accent', values: delays}])),
  h('small', 'Commits leave out UPDATEs, transactions and two-phase loads.')];
}

function nodes(c) {
  const state = n => !n.alive ? tag('bad', 'down') : n.decommissioned ? tag('warn', 'leaving') : tag('ok', 'up');
  const zone = n => n.zone ? ` · zone ${n.zone}` : '';
  const disk = used => used == null ? '–' : lines(`${Math.round(used)} %`, meter(used / 100, 'accent'));
  return h('div.columns',
    card('Frontends', '', list(c.frontends, '', [
      ['Address', 'wide', f => lines(h('b', f.address), h('small', f.version + zone(f)))],
      ['State', '', state],
      ['Role', '', f => f.leads ? 'leader' : f.role],
      ['Log index', 'number', f => count(f.applied_index)],
    ])),
    card('Backends', '', list(c.backends ?? [], 'No backend has joined yet.', [
      ['Address', 'wide', b => lines(h('b', b.address), h('small', `id ${b.id} · ${b.version}${zone(b)}`))],
      ['State', '', state],
      ['Disk used', '', b => disk(b.disk_used_percent)],
      ['Replicas', 'number', b => count(b.replicas)],
    ])));
}

const mostQueues = 5;

// The busiest tables keep their rows between two groups, so that the list does not jump.
function queues(a, filter) {
  const open = new Set(a.queues.map(q => q.table));
  const busy = [...new Set([...open, ...Object.keys(a.loads)])].filter(table => matches(table, filter))
    .sort((x, y) => sum(a.loads[y] ?? []) - sum(a.loads[x] ?? []) || x.localeCompare(y));
  const all = busy.slice(0, mostQueues).flatMap(table => open.has(table) ? a.queues.filter(q => q.table === table) : {table})
    .sort((x, y) => x.table.localeCompare(y.table) || x.backend - y.backend || !x.async - !y.async);
  const ifOpen = cell => q => q.loads ? cell({age_ms: 0, seal_in_ms: 0, bytes: 0, ...q}) : '–';
  return [list(all, 'No group is open. Loads in async_mode or sync_mode gather here.', [
    ['Table', 'medium', q => lines(h('b', q.table), h('small', q.loads ? `on backend ${q.backend}` : 'no open group'))],
    ['Fill', 'medium', ifOpen(q => lines(h('span', bytes(q.bytes), h('small', ` of ${bytes(q.max_bytes)}`)), meter(q.bytes / q.max_bytes, 'accent')))],
    ['Mode', '', ifOpen(q => q.async ? tag('accent', 'async') : tag('second', 'sync'))],
    ['Next seal', '', ifOpen(q => lines(`≤ ${duration(q.seal_in_ms)}`, meter(q.age_ms / (q.age_ms + q.seal_in_ms), 'second')))],
    ['Age', 'number', ifOpen(q => duration(q.age_ms))],
    ['Loads', 'number', ifOpen(q => count(q.loads))],
    ['Rows', 'number', ifOpen(q => count(q.rows))],
    ['Waiters', 'number', ifOpen(q => count(q.async ? 0 : q.loads))],
  ]), busy.length > mostQueues && empty(`These are the busiest. Use the filter to find the other ${count(busy.length - mostQueues)}.`)];
}

const mostTables = 200;

function tables({items}, loads, filter, order) {
  const name = t => `${t.database}.${t.table}`;
  const weight = {size: t => t.bytes ?? 0, rows: t => t.rows ?? 0, loads: t => sum(loads[name(t)] ?? []), name: () => 0}[order];
  const found = items.filter(t => matches(name(t), filter)).sort((x, y) => weight(y) - weight(x));
  const browse = t => ({href: '#sql', 'data-do': 'browse', 'data-sql': rowsQuery(t.database, t.table)});
  return [list(found.slice(0, mostTables), filter ? 'No table matches.' : 'There is no table that you may see.', [
    ['Table', 'wide', t => h('a', browse(t), name(t))],
    ['Rows', 'number', t => count(t.rows)],
    ['Size', 'number', t => bytes(t.bytes)],
    ['Buckets × copies', 'number', t => `${t.buckets} × ${t.replication_num}`],
    ['Loads per second', 'wide.number', t => loads[name(t)] ? [count(loads[name(t)][0]), spark(loads[name(t)])] : h('span.muted', 'idle')],
  ], name), found.length > mostTables && empty(`Use the filter to find the other ${count(found.length - mostTables)}.`)];
}

// reason keeps a list readable. Its title has the whole text.
const reason = (selector, text) => h(`${selector}.clamped`, {title: plain(text)}, plain(text));

const beginning = sql => h('code', sql.length > 160 ? sql.slice(0, 160) + '…' : sql);

const statements = ({items}) => list(items, 'No statement is running.', [
  ['Statement', 'wide.half', s => beginning(s.Info)],
  ['User', 'medium', s => lines(s.User, h('small', s.Host))],
  ['Database', '', s => s.Db || '–'],
  ['Running for', 'number', s => s.Time > 0 ? duration(1e3 * s.Time) : '< 1 s'],
  ['Action', 'action.number', s => h('button.danger', {'data-do': 'askKill', 'data-id': s.Id, 'data-sql': s.Info, 'aria-label': `Kill the statement of connection ${s.Id}`}, 'Kill')],
], s => s.Id);

const mostSlow = 50;

const slowQueries = ({items}, cost) => list(items.toSorted((x, y) => (y[cost] ?? 0) - (x[cost] ?? 0)).slice(0, mostSlow), 'No frontend remembers a slow query.', [
  ['Statement', 'wide.half', q => lines(beginning(q.statement), q.error && reason('small.dot.bad', q.error))],
  ['Started', 'medium', q => lines(clock(q.start_ms), h('small', `${q.user} at ${q.host}`))],
  ['Read', 'number', q => lines(bytes(q.scan_bytes ?? 0), h('small', `${short(q.scan_rows ?? 0)} rows`))],
  ['CPU, memory', 'number', q => lines(duration(q.cpu_ms ?? 0), h('small', bytes(q.peak_bytes ?? 0)))],
  ['Took', 'number', q => lines(duration(q.ms ?? 0), q.queue_ms > 0 && h('small', `${duration(q.queue_ms)} queued`))],
  ['Action', 'action.number', q => h('button', {
    'data-do': 'slowQuery', 'data-sql': q.statement, 'data-db': q.db ?? '', 'data-note': `${counted(q.rows ?? 0, 'row')} in ${duration(q.ms ?? 0)} on frontend ${q.frontend}`, 'aria-label': `Show query ${q.id}`,
  }, 'Show')],
], q => q.id);

const transactions = ({items}) => list(items, 'No transaction is open.', [
  ['Label', 'wide.half', t => h('code', t.label)],
  ['Table', 'medium', t => t.table],
  ['Status', '', t => tag({PREPARE: '', COMMITTED: 'ok', LOST: 'bad'}[t.status] ?? 'warn', t.status.toLowerCase())],
  ['Age', 'number', t => duration(t.age_ms)],
  ['Id', 'number', t => t.id],
], t => t.id);

const wals = a => list(a.wals, 'No WAL file waits for its commit.', [
  ['Table', 'wide', w => lines(h('b', w.table), w.problem && reason('small', w.problem))],
  ['Backend', '', w => w.backend],
  ['Files', 'number', w => count(w.files)],
  ['To replay', 'number', w => w.waiting ? tag('warn', count(w.waiting)) : 0],
]);

function jobs(all, filter) {
  const state = j => tag(j.state === 'RUNNING' ? 'ok' : 'warn', j.state.toLowerCase().replace('need_schedule', 'starting'));
  return list(all.filter(j => matches(`${j.database}.${j.table} ${j.name}`, filter)), 'No job matches.', [
    ['Job', 'wide', j => lines(h('b', `${j.database}.${j.name}`), h('small', `${j.topic} into ${j.table}`), j.message && reason('small', j.message))],
    ['State', '', state],
    ['Messages behind', 'number', j => j.lag == null ? '–' : count(j.lag)],
    ['Rows', 'number', j => count(j.loaded_rows)],
    ['Bad rows', 'number', j => count(j.error_rows)],
  ]);
}

function repairs(c) {
  if (c.availability.unavailable_tablets == null) return empty('This is not known without a leader.');
  const lacking = sum(c.databases ?? [], d => d.tablets - d.healthy);
  return list(c.repairs, lacking ? `No copy is under way for ${counted(lacking, 'tablet')} with too few replicas.` : 'Every tablet has its replicas.', [
    ['Tablet', 'wide', r => h('b', r.tablet_id)],
    ['From backend', 'number', r => r.from_backend_id],
    ['To backend', 'number', r => r.to_backend_id],
  ]);
}

const errors = ({items, warnings, since_ms}) => [flawedLoads(items, warnings ? 'No load with errors can be shown.' : 'The backends remember no load with errors.'),
  since_ms > 0 && empty(`A backend forgets its loads when it starts, and the last start was on ${clock(since_ms)}.`)];

const flawedLoads = (items, ifNone) => list(items, ifNone, [
  ['Load', 'medium', l => lines(h('b', `${l.db}.${l.table}`), h('small', l.label))],
  ['Reason', 'wide', l => lines(reason('span', l.first_error || l.message), l.first_error && l.status !== 'Success' && reason('small', l.message))],
  ['Finished', 'medium', l => lines(clock(l.finish_ms), h('small', [l.user, l.client_ip].filter(Boolean).join(' at ')))],
  ['Status', '', l => l.status === 'Success' ? tag('warn', 'filtered') : tag('bad', l.status === 'Label Already Exists' ? 'label used' : l.status.toLowerCase())],
  ['Bad rows', 'number', l => lines(count(l.filtered_rows ?? 0), h('small', `of ${count(l.total_rows ?? 0)}`))],
  ['Action', 'action.number', l => l.error_url && h('button', {'data-do': 'errorRows', 'data-url': l.error_url, 'aria-label': `Rows that ${l.label} filtered`}, 'Rows')],
], l => `${l.label} ${l.start_ms}`);
