// First queries of a table.

import {timeUnits} from './axes.js';
import {count, sqlName} from './format.js';
import {isIdentifier} from './parts.js';
import {ask} from './requests.js';
import {mostBars, mostLines, rolesOf, timeOf} from './series.js';

// A table of more rows is grouped.
const mostRows = 5000;
const mostPoints = 400, mostNames = 50;

/** @type {(db: string, table: string) => string} */
export const fullName = (db, table) => `${sqlName(db)}.${sqlName(table)}`;

/** @type {(db: string, table: string) => string} */
export const rowsQuery = (db, table) => `SELECT * FROM ${fullName(db, table)} LIMIT 100`;

/**
 * repeatedQuery gives a row if a column has an instant in the hour after the clocks were set back.
 * @type {(name: string, from: string) => string}
 */
const repeatedQuery = (name, from) =>
  `SELECT 1 ${from} WHERE timestampdiff(SECOND, CAST(${name} - INTERVAL 1 HOUR AS DATETIME(6)), CAST(${name} AS DATETIME(6))) < 3600 LIMIT 1`;

/**
 * chartQuery selects a table's rows as they are. If they are too many or have no amounts, it groups them, and its note says how.
 * @type {(db: string, table: string) => Promise<{sql: string, note?: string}>}
 */
export async function chartQuery(db, table) {
  const from = `FROM ${fullName(db, table)}`;
  const [{columns = [], kinds = [], rows = [], cut}] = await ask([`SELECT * ${from} LIMIT ${mostRows + 1}`]);
  const {x, over, measures, labels} = rolesOf({columns, kinds, rows}), amounts = measures.filter(i => !isIdentifier(columns[i]));
  const name = sqlName(columns[x]);
  // Only their offsets tell the two hours apart that the clocks show alike.
  const instant = kinds[x] === 'date' && (await ask([repeatedQuery(name, from)]))[0].rows && `CAST(${name} AS TIMESTAMPTZ(6))`;
  const place = instant ? `${instant} AS ${name}` : name;
  if (!cut && (!rows.length || amounts.length && rows.length <= (over === 'name' ? mostBars : mostRows))) {
    return {sql: `SELECT ${instant ? columns.map(sqlName).with(x, place).join(', ') : '*'} ${from}`};
  }

  const [total, places, first, last] = (await ask([`SELECT COUNT(*), COUNT(DISTINCT ${name})${kinds[x] === 'date' ? `, MIN(${name}), MAX(${name})` : ''} ${from}`]))[0].rows?.[0] ?? [];
  const unit = first && (Number(places) > mostPoints || !amounts.length && first.includes(':')) && unitOf(first, last);
  const by = labels.filter(l => over !== 'name' && l.size <= mostLines).slice(0, 1).map(l => columns[l.column]);
  const keys = [unit ? `date_trunc(${instant || name}, '${unit}') AS ${sqlName(unit)}` : place, ...by.map(sqlName)], numbers = keys.map((_, i) => i + 1).join(', ');
  const averages = amounts.map(i =>
    `AVG(${kinds[i] === 'number' ? sqlName(columns[i]) : `CAST(replace(${sqlName(columns[i])}, '%', '') AS DOUBLE)`}) AS ${sqlName(`avg_${columns[i]}`)}`);
  const limited = over === 'name' && Number(places) > mostNames, each = [unit || columns[x], ...by].join(' and ');
  return {
    sql: `SELECT ${[...keys, ...averages.length ? averages : ['COUNT(*) AS `rows`']].join(', ')}\n${from}\n` +
      `GROUP BY ${numbers} ORDER BY ${over === 'name' ? '2 DESC, 1' : numbers}${limited ? ` LIMIT ${mostNames}` : ''}`,
    note: (averages.length ? `The ${count(Number(total))} rows are too many for one chart, so this is the average for each ${each}.`
      : `The table has no amounts to draw, so this is the number of rows for each ${each}.`) +
      (unit ? ` A point stands at the start of its ${unit}.` : '') + (limited ? ` These are the ${mostNames} largest of ${count(Number(places))}.` : ''),
  };
}

/**
 * unitOf is the finest unit of time that leaves a line readable.
 * @type {(first: string, last: string | null) => string}
 */
function unitOf(first, last) {
  const least = Math.max((timeOf(last) - timeOf(first)) / mostPoints || 0, first.includes(':') ? 0 : timeUnits.day);
  return Object.entries(timeUnits).find(([, ms]) => ms >= least)?.[0] ?? 'year';
}
