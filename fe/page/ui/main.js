// @ts-nocheck
import * as api from './api.js';
import {$, h, patch, scroll} from './dom.js';
import {setZone, sqlText} from './format.js';
import {forget} from './history.js';
import * as files from './import.js';
import * as inspect from './inspect.js';
import * as logs from './logs.js';
import {dialog} from './parts.js';
import {failure} from './result.js';
import * as sidebar from './sidebar.js';
import * as sql from './sql.js';
import * as trace from './trace.js';
import {alarm, views} from './views.js';

let view, stream, paused = false, pointer = null;
let feeds = {}; // the last event of each
let pages = []; // the addresses of the other frontends' pages, for when this one fails
let beforeTrace; // what gets the focus again when the user comes back from a trace

const feedsOf = view => [...view.feeds, 'cluster', 'health'];

// A row that moves, or a notice that appears above a list, makes patch replace the element with the focus.
function draw() {
  const focused = document.activeElement;
  patch($('view'), view.draw(feeds, {pointer, filter: $('filter').value, order: $('order').value, cost: $('cost').value}));
  if (focused && !focused.isConnected) [...$('view').querySelectorAll('a, button')].find(e => e.isEqualNode(focused))?.focus({preventScroll: true});
}

function navigate() {
  const [asked, query] = location.hash.slice(1).split(/\?(.*)/s), name = Object.hasOwn(views, asked) ? asked : 'overview';
  $('dialog').close();
  const left = view, focused = document.activeElement;
  view = views[name];
  feeds = Object.fromEntries(feedsOf(view).map(feed => [feed, paused ? undefined : feeds[feed]]));
  paused = false;
  document.title = `${view.title} · dorisgo`;
  $('title').textContent = view.title;
  for (const link of document.querySelectorAll('nav a')) link.ariaCurrent = link.hash === `#${name}` ? 'page' : null;
  for (const part of document.querySelectorAll('[data-view]')) part.hidden = part.dataset.view !== name;
  $('zone').hidden = !view.feeds.includes('zone');
  draw();
  connect();
  if (name === 'logs') logs.open(new URLSearchParams(query));
  if (name === 'import') files.refresh();
  if (name === 'sql') sidebar.draw();
  trace.leave();
  if (name === 'trace') trace.show(new URLSearchParams(query));
  if (left === views.trace) beforeTrace?.focus();
  else beforeTrace = focused;
}

// offers pass feeds on to the views that keep their own state.
const offers = {
  cluster({value, closed}) {
    if (!value || closed) return;
    pages = value.frontends.filter(f => f.alive && f.http_port).map(f => f.address.replace(/\d+$/, f.http_port))
      .filter(host => host !== location.host.replace(/^localhost:/, '127.0.0.1:'));
  },
  zone({value}) {
    if (!value || $('zone').dataset.name === value) return;
    $('zone').dataset.name = value;
    $('zone').textContent = `Time zone: ${value}`;
    setZone(value);
    sidebar.draw();
  },
  databases(event) {
    sql.offerDatabases(event.value?.items);
    files.offerDatabases(event.value?.items ?? []);
  },
  relations(event) {
    sidebar.offer(event);
    files.offerTables(event.value?.items ?? []);
    if (event.value) logs.offer(event.value.items);
  },
};

// connect follows the view's feeds, but only while somebody can see them.
function connect() {
  stream?.abort();
  if (paused || document.hidden) return showLink('', 'Paused');
  stream = new AbortController();
  api.follow(feedsOf(view), stream.signal, (name, event) => {
    feeds[name] = event;
    const {tone = 'ok', word = 'Live', text} = alarm(feeds) ?? {}, told = view === views.overview && feeds.cluster && !feeds.cluster.denied;
    showLink(tone, word, text && !told && h('span', text, event.closed ? otherPages() : feeds.cluster?.value && [' See the ', h('a', {href: '#overview'}, 'Overview'), '.']));
    offers[name]?.(event);
    queueMicrotask(draw); // a mistake in drawing is not a lost connection
  }, why => showLink('bad', 'Offline', h('span', `${why}\nWhat you see may be out of date. Trying again…`, otherPages())));
}

const otherPages = () => pages.length ? ['\nOther frontends have this page too:', pages.map(host => [' ', h('a', {href: `//${host}/${location.hash}`}, host)])]
  : feeds.cluster?.denied && '\nIf the cluster has other frontends, they have this page too.';

function showLink(tone, word, trouble) {
  patch($('live'), h(`span.dot.${tone}`, word));
  patch($('trouble'), trouble);
  $('trouble').className = `notice ${tone}`;
  $('view').classList.toggle('stale', word === 'Offline');
}

// actions are what data-do names. Each gets its element's other data.
const actions = {
  run: sql.run,
  explain: sql.explain,
  stop: sql.stop,
  logOut() {
    forget();
    api.endLogin();
    api.logOut();
  },
  close: () => $('dialog').close(),
  pause() {
    paused = !paused;
    connect();
  },
  browse(data) {
    location.hash = 'sql';
    sql.browse(data.sql);
  },
  openLogs({db, table}) {
    location.hash = `logs?${new URLSearchParams({db, table, range: 'all'})}`;
  },
  chart(data) {
    location.hash = 'sql';
    sql.chart(data.db, data.table);
  },
  insert: data => sql.insert(data.text),
  recall: data => sql.offer(data.sql, data.db),
  showList: data => sidebar.show(data.list),
  toggleTable: data => sidebar.toggle(data.db, data.table),
  forget() {
    forget();
    sidebar.draw();
    $('tab-history').focus();
  },
  zoom: data => logs.zoom(Number(data.from), Number(data.to)),
  logLine: data => logs.detail(Number(data.row)),
  logNeighbor: data => inspect.neighbor(Number(data.row)),
  moreLines: logs.more,
  topValues: data => logs.topValues(data.field),
  showField: data => logs.toggleField(data.field),
  searchWords: data => logs.searchWords(data.words),
  addFilter(data) {
    $('dialog').close();
    logs.addFilter(data);
  },
  dropFilter: data => logs.dropFilter(data.label),
  slowQuery: data => dialog('Slow query', data.note, scroll('Statement', h('pre', data.sql)),
    h('button', {'data-do': 'edit', 'data-sql': data.sql, 'data-db': data.db}, 'Open in SQL')),
  edit(data) {
    location.hash = 'sql';
    sql.offer(data.sql, data.db);
  },
  askKill: data => dialog('Kill this statement?', `Connection ${data.id}`, scroll('Statement', h('pre', data.sql)),
    h('button.danger', {'data-do': 'kill', 'data-id': data.id, 'data-sql': data.sql}, 'Kill')),
  async kill(data) {
    $('dialog').close();
    // KILL names a connection, which may have gone on to another statement meanwhile.
    const id = Number(data.id);
    let [o] = (await api.run({sql: `SHOW PROCESSLIST WHERE Id = ${id}`})).outcomes;
    if (o.rows?.[0][o.columns.indexOf('Info')] === data.sql) [o] = (await api.run({sql: `KILL QUERY ${id}`})).outcomes;
    else o.error ??= 'The statement is no longer listed.';
    if (o.error) dialog('Nothing was killed', '', failure(o));
  },
  async errorRows(data) {
    const [o] = (await api.run({sql: `SHOW LOAD WARNINGS ON ${sqlText(data.url)}`})).outcomes;
    if (o.error) return dialog('Error rows', '', failure(o));
    dialog('First error rows', o.rows[0][1], scroll('Error rows', h('ul', o.rows.map(([, , text]) => {
      const [, reason, row] = text.match(/^Reason: (.*?)\. src line \[(.*)\];$/s) ?? [, '', text];
      return h('li.lines', h('code', row), h('small', reason));
    }))));
  },
};

function point(e) {
  const box = e.target.closest('.plot svg')?.getBoundingClientRect();
  if (!box && pointer == null) return;
  pointer = box ? Math.min(Math.max((e.clientX - box.left) / box.width, 0), 1) : null;
  draw();
}

function enter() {
  $('door').remove();
  $('app').hidden = false;
  $('who').textContent = api.session().user;
  $('filter').oninput = $('order').onchange = $('cost').onchange = draw;
  $('view').onpointermove = $('view').onpointerleave = point;
  $('editor').onkeydown = e => {
    if (e.key !== 'Enter' || !(e.ctrlKey || e.metaKey)) return;
    e.preventDefault();
    sql.run();
  };
  document.onclick = e => {
    const data = e.target.closest('[data-do]')?.dataset;
    if (data) actions[data.do]({...data});
  };
  // Neither a double click nor a held key acts twice, also not on a button that has taken the first one's place.
  const once = e => {
    if (e.type === 'click' ? e.detail < 2 || !e.target.closest('button') : !e.repeat || e.key !== 'Enter' || e.target.matches('textarea') && !e.ctrlKey && !e.metaKey) return;
    e.preventDefault();
    e.stopPropagation();
  };
  for (const type of ['click', 'keydown']) addEventListener(type, once, {capture: true});
  document.onvisibilitychange = connect;
  window.onhashchange = navigate;
  sql.runs.addEventListener('ran', ({detail: changed}) => {
    sidebar.draw();
    if (!changed) return;
    sidebar.refresh();
    connect(); // a new stream has the new tables at once
  });
  files.listen();
  sql.restore();
  showLink('', 'Connecting');
  navigate();
}

function askForPassword() {
  $('door').hidden = false;
  $('refusal').textContent = sessionStorage.getItem('farewell');
  sessionStorage.clear();
  $('user').focus();
  $('sign-in').onsubmit = e => {
    e.preventDefault();
    api.logIn($('user').value, $('password').value).then(() => $('door') && enter(), err => {
      $('refusal').textContent = err.message;
      $('password').select();
    });
  };
}

if (api.session()) enter();
else askForPassword();
