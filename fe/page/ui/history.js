// The statements that a user ran in this browser, newest first. Logging out forgets them.

import {session} from './api.js';

/** @typedef {{sql: string, db: string, at: number, failed: boolean}} Entry */

const mostEntries = 100;
const longest = 10e3;
const secret = /identified|passw|secret|(access|private|ssl|api|account).?key|(session|aws|cluster).?token|sasl|(en|de)crypt|:\/\/[^\s/]*:\S*@/i;

const key = () => `history of ${session().user}`;

/** @returns {Entry[]} */
export function entries() {
  try {
    return JSON.parse(localStorage.getItem(key()) ?? '[]');
  } catch {
    return [];
  }
}

/** @param {Entry[]} list */
function keep(list) {
  try {
    if (list.length) localStorage.setItem(key(), JSON.stringify(list));
    else localStorage.removeItem(key());
  } catch {
    // The browser's storage is full or switched off. The statement has run all the same.
  }
}

/**
 * remember leaves out what may have a password or a key in it.
 * @param {Entry} entry
 */
export function remember(entry) {
  if (entry.sql.length > longest || secret.test(entry.sql)) return;
  keep([entry, ...entries().filter(e => e.sql !== entry.sql || e.db !== entry.db)].slice(0, mostEntries));
}

export const forget = () => keep([]);
