// First queries of a table.

import {run} from './api.js';
import {timeUnits} from './axes.js';
import {sqlName} from './format.js';
import {isIdentifier, isNumeric} from './parts.js';
import {describe} from './requests.js';
import {timeOf} from './series.js';

const mostPoints = 400;
const mostLines = 5;

/** @type {(db: string, table: string) => string} */
export const fullName = (db, table) => `${sqlName(db)}.${sqlName(table)}`;

/** @type {(db: string, table: string) => string} */
export const rowsQuery = (db, table) => `SELECT * FROM ${fullName(db, table)} LIMIT 100`;

/**
 * chartQuery is the average of a table's first amount, or else the number of its rows: over
 * time if it has a date or a year, with a line for each value of a text that has few.
 * @param {string} db
 * @param {string} table
 */
export async function chartQuery(db, table) {
  const columns = (await describe({db, table})).columns ?? [];
  if (!columns.length) throw new Error(`There is no table ${db}.${table}.`);
  const from = `FROM ${fullName(db, table)}`;
  const date = columns.find(c => /^(date|timestamp)/i.test(c.type));
  const year = columns.find(c => isNumeric(c.type) && /^year$/i.test(c.name));
  const amounts = columns.filter(c => isNumeric(c.type) && c !== year && !isIdentifier(c.name));
  const amount = amounts.find(c => !/int/i.test(c.type)) ?? amounts[0];
  const measure = amount ? `AVG(${sqlName(amount.name)}) AS ${sqlName(`avg_${amount.name}`)}` : 'COUNT(*) AS `rows`';

  const texts = columns.filter(c => /^(text|string|varchar|char)/i.test(c.type)).slice(0, 8).map(c => sqlName(c.name));
  const sizes = texts.length ? await numbers(`SELECT ${texts.map(t => `COUNT(DISTINCT ${t})`)} FROM (SELECT ${texts} ${from} LIMIT 10000) sample`) : [];
  const fewest = texts.map((name, i) => ({name, size: sizes[i]})).filter(t => t.size > 1).sort((a, b) => a.size - b.size)[0];
  const time = date ? await bucket(date, from) : year && sqlName(year.name);
  if (time && fewest?.size <= mostLines) return `SELECT ${time}, ${fewest.name}, ${measure}\n${from}\nGROUP BY 1, 2 ORDER BY 1, 2`;
  if (time) return `SELECT ${time}, ${measure}\n${from}\nGROUP BY 1 ORDER BY 1`;
  if (texts.length) return `SELECT ${fewest?.name ?? texts[0]}, ${measure}\n${from}\nGROUP BY 1 ORDER BY 2 DESC LIMIT 20`;
  return `SELECT ${sqlName(columns[0].name)}, ${amount === columns[0] ? 'COUNT(*) AS `rows`' : measure}\n${from}\nGROUP BY 1 ORDER BY 1`;
}

/**
 * @param {string} sql
 * @returns {Promise<(string | null)[]>}
 */
async function firstRow(sql) {
  const [o] = (await run({sql})).outcomes;
  if (o.error) throw new Error(o.error);
  return o.rows[0];
}

/** @param {string} sql */
const numbers = async sql => (await firstRow(sql)).map(Number);

/**
 * bucket cuts dates to the finest unit that leaves a line readable.
 * @param {import('./requests.js').Column} date
 * @param {string} from
 */
async function bucket(date, from) {
  const name = sqlName(date.name);
  const [first, last] = (await firstRow(`SELECT MIN(${name}), MAX(${name}) ${from}`)).map(timeOf);
  const least = Math.max((last - first) / mostPoints || 0, /time/i.test(date.type) ? 0 : timeUnits.day);
  const [unit] = Object.entries(timeUnits).find(([, ms]) => ms >= least) ?? ['year'];
  return `date_trunc(${name}, '${unit}') AS ${sqlName(unit)}`;
}
