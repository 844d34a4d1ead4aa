// Writes and reads through a pool of the mysql package.
//
//   NODE_PATH=/usr/share/nodejs node rows.js [host [port]]
'use strict';
const assert = require('node:assert/strict');
const { promisify } = require('node:util');
const mysql = require('mysql');

const [host = '127.0.0.1', port = 9030] = process.argv.slice(2);
const pool = mysql.createPool({ host, port, user: 'root', charset: 'utf8mb4', timezone: 'Z', supportBigNumbers: true, multipleStatements: true });
const query = promisify(pool.query).bind(pool);

async function main() {
  await query(`DROP DATABASE IF EXISTS nodejs; CREATE DATABASE nodejs;
    CREATE TABLE nodejs.t (id BIGINT, name VARCHAR(50), price DECIMAL(9,2), at DATETIME(3)) DUPLICATE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 3`);

  const rows = Array.from({ length: 400 }, (_, id) => ({ id, name: `it's \\ "${id}"\n😀`, price: id / 4, at: new Date(Date.UTC(2024, 1, 29) + id) }));
  const results = await Promise.all([0, 100, 200, 300].map((i) => query('INSERT INTO nodejs.t VALUES ?', [rows.slice(i, i + 100).map(Object.values)])));
  assert.deepEqual(results.map((r) => r.affectedRows), [100, 100, 100, 100]);
  rows.push({ id: '9223372036854775807', name: null, price: null, at: null });
  await query('INSERT INTO nodejs.t SET ?', rows.at(-1));

  const got = await query('SELECT * FROM ?? ORDER BY id', ['nodejs.t']);
  assert.deepEqual(got.map((r) => ({ ...r })), rows);
  const [page, [{ n }]] = await query('SELECT id FROM nodejs.t WHERE id IN (?) ORDER BY id; SELECT found_rows() AS n', [[3, 5, 999]]);
  assert.deepEqual([page.map((r) => r.id), n], [[3, 5], 2]);
  await assert.rejects(query('SELECT nothing FROM nodejs.t'), { code: 'ER_BAD_FIELD_ERROR' });

  await query('DROP DATABASE nodejs');
  console.log(`node: ${rows.length} rows went in and came out equal`);
}

main().finally(() => pool.end());
