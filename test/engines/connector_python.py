"""MySQL's Connector/Python, with its C extension and without. The argument is a new database's name."""

import os
import sys
from datetime import date, datetime
from decimal import Decimal

import _mysql_connector  # noqa: F401 (it must load its own OpenSSL before Python loads an older one)
import mysql.connector

ROWS = [
    (1, "it's \\ 😀", Decimal("-1.2500"), 0.125, date(2024, 2, 29), datetime(2024, 2, 29, 12, 0, 0, 6)),
    (2**63 - 1, None, None, None, None, None),
]


def check(db: str, pure: bool, prepared: bool) -> None:
    pool = mysql.connector.pooling.MySQLConnectionPool(
        pool_size=1, host="127.0.0.1", port=os.environ["MYSQL_PORT"], user="root", use_pure=pure, get_warnings=True
    )
    with pool.get_connection() as conn, conn.cursor() as cursor:
        cursor.execute(
            f"""CREATE DATABASE {db};
            CREATE TABLE {db}.t (id BIGINT, name TEXT, price DECIMAL(20,4), ratio DOUBLE, born DATE, at DATETIME(6))"""
        )
        while cursor.nextset():
            pass
    # The pool has reset the session.
    with pool.get_connection() as conn, conn.cursor(prepared=prepared) as cursor:
        conn.cmd_init_db(db)
        for end in conn.rollback, conn.commit:
            cursor.executemany("INSERT INTO t VALUES (%s, %s, %s, %s, %s, %s)", ROWS)
            end()
        cursor.execute("SELECT * FROM t WHERE id > %s ORDER BY id LIMIT %s", (0, 5))
        got = cursor.fetchall()
        assert got == ROWS, (db, got)
    with pool.get_connection() as conn:
        conn.cmd_change_user("root", database=db)
        assert conn.database == db


for pure in False, True:
    for prepared in False, True:
        check(f"{sys.argv[1]}_{pure}_{prepared}", pure, prepared)
