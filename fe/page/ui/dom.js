// @ts-nocheck
// Elements are built from values, never parsed from text: no name or row can become markup.

export const $ = id => document.getElementById(id);

const svgTags = new Set(['svg', 'path', 'rect', 'text']);
const present = children => children.flat(Infinity).filter(c => c != null && c !== false && c !== '');

// h('td.number', {title: 'x'}, children…) makes an element. Attributes are optional.
/** @returns {HTMLElement} */
export function h(selector, ...children) {
  const [tag, ...classes] = selector.split('.');
  const el = svgTags.has(tag) ? document.createElementNS('http://www.w3.org/2000/svg', tag) : document.createElement(tag);
  el.classList.add(...classes.filter(Boolean));
  if (children[0]?.constructor === Object) {
    for (const [name, value] of Object.entries(children.shift())) el.setAttribute(name, value);
  }
  el.append(...present(children));
  return el;
}

// patch gives parent these children, changing only what differs, so that focus and selected
// text survive an update. An element with data-key is never reused for another key.
export function patch(parent, ...children) {
  const wanted = present(children);
  const keyOf = node => node.dataset?.key;
  const keys = new Set(wanted.map(keyOf));
  for (const old of [...parent.children]) {
    if (keyOf(old) && !keys.has(keyOf(old))) old.remove();
  }
  wanted.forEach((node, i) => {
    const old = parent.childNodes[i];
    if (!old || keyOf(old) !== keyOf(node)) parent.insertBefore(node, old ?? null);
    else if (old.nodeName !== node.nodeName) old.replaceWith(node);
    else if (!old.isEqualNode(node)) update(old, node);
  });
  while (parent.childNodes.length > wanted.length) parent.lastChild.remove();
}

function update(old, node) {
  if (node.nodeType === Node.TEXT_NODE) {
    old.data = node.data;
    return;
  }
  for (const name of old.getAttributeNames()) {
    if (!node.hasAttribute(name)) old.removeAttribute(name);
  }
  for (const {name, value} of node.attributes) old.setAttribute(name, value);
  patch(old, [...node.childNodes]);
}

export const card = (title, note, ...body) => h('section.card', h('header', h('h2', title), h('small', note)), body);
export const notice = (tone, ...text) => h(`p.notice.${tone}`, text);
export const tag = (tone, text) => h(`span.tag.${tone}`, text);
export const lines = (...parts) => h('div.lines', parts);
export const empty = text => h('p.empty', text);
export const scroll = (label, body) => h('div.scroll', {tabindex: 0, role: 'region', 'aria-label': label}, body);

// list is a table. A column is [title, class, item => content].
export function list(items, ifNone, columns, key = () => '') {
  if (!items.length) return empty(ifNone);
  return h('table.list',
    h('thead', h('tr', columns.map(([title, kind]) => h(`th.${kind}`, {scope: 'col'}, title)))),
    h('tbody', items.map(item => h('tr', {'data-key': key(item)},
      columns.map(([title, kind, cell]) => h(`td.${kind}`, {'data-label': title}, cell(item)))))));
}
