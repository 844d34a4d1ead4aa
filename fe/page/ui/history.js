// The statements that a user ran in this browser, newest first, and the text of the SQL box. Logging out forgets them.

import {session} from './api.js';

/** @typedef {{sql: string, db: string, at: number, failed: boolean}} Entry */

const mostEntries = 100;
const longest = 10e3;
const secret = /\bidentified\b|passw|secret(?![aeio])|(access|private|ssl|api|account).?key|(session|aws|cluster).?token|(?<![a-z])sasl|(en|de)crypt(?!ed\b)|:\/\/[^\s/:]*:\S{0,500}@/i;

const key = () => `history of ${session().user}`, draftKey = () => `draft of ${session().user}`;

/** @type {(storage: Storage, name: string) => any} */
function read(storage, name) {
  try {
    return JSON.parse(storage.getItem(name) ?? 'null');
  } catch {
    return null;
  }
}

/** @type {(storage: Storage, name: string, value: unknown) => void} */
function keep(storage, name, value) {
  try {
    storage.setItem(name, JSON.stringify(value));
  } catch {
    // The browser's storage is full or switched off. The statement has run all the same.
  }
}

/** @returns {Entry[]} */
export const entries = () => read(localStorage, key()) ?? [];

/**
 * draft is that of this tab, or else the user's last, which outlives an expired login.
 * @returns {{sql: string, db: string}}
 */
export const draft = () => read(sessionStorage, draftKey()) ?? read(localStorage, draftKey()) ?? {sql: '', db: ''};

/** @type {(sql: string, db: string) => void} */
export function keepDraft(sql, db) {
  const kept = {sql: secret.test(sql) ? '' : sql, db};
  for (const storage of [sessionStorage, localStorage]) keep(storage, draftKey(), kept);
}

/**
 * remember leaves out what may have a password or a key in it.
 * @param {Entry} entry
 */
export function remember(entry) {
  if (entry.sql.length > longest || secret.test(entry.sql)) return;
  keep(localStorage, key(), [entry, ...entries().filter(e => e.sql !== entry.sql || e.db !== entry.db)].slice(0, mostEntries));
}

export const forget = () => [key(), draftKey()].forEach(name => localStorage.removeItem(name));
