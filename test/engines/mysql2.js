// The mysql2 package. With "check" and a new database's name it tests both protocols.
// With "write" it is a writer for TestWriterOutlivesKills.
'use strict';
const assert = require('node:assert/strict');
const { setTimeout: sleep } = require('node:timers/promises');
const mysql = require('mysql2/promise');

const pool = mysql.createPool({ host: '127.0.0.1', port: process.env.MYSQL_PORT, user: 'root', timezone: 'Z', supportBigNumbers: true });

async function check(db) {
  const conn = await pool.getConnection();
  await conn.query('CREATE DATABASE ??', [db]);
  await conn.changeUser({ database: db });
  await conn.query('CREATE TABLE t (id BIGINT NOT NULL PRIMARY KEY, name TEXT, price DECIMAL(9,2), ok BOOLEAN, at DATETIME(3), doc JSON)');
  const rows = [
    { id: 1, name: "it's \\ 😀", price: '-1.25', ok: 1, at: new Date(Date.UTC(2024, 1, 29) + 6), doc: { a: [1, null] } },
    { id: '9223372036854775807', name: null, price: null, ok: null, at: null, doc: null },
  ];
  for (const send of [conn.query.bind(conn), conn.execute.bind(conn)]) {
    await conn.beginTransaction();
    for (const row of rows) {
      await send('INSERT INTO t VALUES (?, ?, ?, ?, ?, ?)', Object.values({ ...row, doc: row.doc && JSON.stringify(row.doc) }));
    }
    await conn.commit();
    assert.deepEqual((await send('SELECT * FROM t ORDER BY id'))[0], rows);
    // A prepared statement gets every number as a DOUBLE.
    assert.deepEqual((await send('SELECT * FROM t ORDER BY id LIMIT ? OFFSET ?', [5, 1]))[0], rows.slice(1));
    assert.deepEqual((await send('SELECT * FROM t WHERE id = ?', [1]))[0], rows.slice(0, 1));
    assert.equal((await send('UPDATE t SET price = price + ? WHERE id = ?', [2, 1]))[0].changedRows, 1);
    assert.equal((await send('DELETE FROM t WHERE id > ? LIMIT ?', [0, 5]))[0].affectedRows, 2);
    await assert.rejects(send('SELECT nothing FROM t'), { code: 'ER_BAD_FIELD_ERROR' });
  }
}

async function write() {
  for (let batch = Number(process.env.FIRST_BATCH); ; batch++) {
    const ids = Array.from({ length: 10 }, (_, i) => batch * 10 + i);
    await pool.execute(`INSERT INTO db.t VALUES ${ids.map(() => '(?, ?)')}`, ids.flatMap((id) => [id, `row ${id}`]))
      .then(() => console.log(`batch ${batch}`), (error) => {
        console.error(error.message);
        return sleep(50);
      });
  }
}

({ check, write })[process.argv[2]](process.argv[3]).finally(() => pool.end());
