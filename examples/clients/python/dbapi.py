"""Writes and reads through a DB-API driver.

    python3 dbapi.py pymysql|MySQLdb [host [port]]

MySQLdb is the module of mysqlclient.
"""
import importlib
import sys
import tempfile
import uuid
from datetime import date, datetime
from decimal import Decimal

driver = importlib.import_module(sys.argv[1])
cursors = importlib.import_module(sys.argv[1] + ".cursors")
host = sys.argv[2] if len(sys.argv) > 2 else "127.0.0.1"
port = int(sys.argv[3]) if len(sys.argv) > 3 else 9030


def check(what, got, want):
    if got != want:
        sys.exit(f"{driver.__name__}: {what}: {got!r}, want {want!r}")


conn = driver.connect(host=host, port=port, user="root", charset="utf8mb4", local_infile=True)
cur = conn.cursor()
cur.execute("DROP DATABASE IF EXISTS dbapi")
cur.execute("CREATE DATABASE dbapi")
conn.select_db("dbapi")
cur.execute("CREATE TABLE t (id BIGINT, name VARCHAR(50), price DECIMAL(20,4), ratio DOUBLE, born DATE, at DATETIME(6), ok BOOLEAN) "
            "DUPLICATE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 3")

rows = [(i, f"it's \\ \"{i}\"\n% 😀", Decimal(i) / 8, i / 16, date(2024, 2, 29), datetime(2024, 2, 29, 12, 0, 0, i), i % 2 == 0) for i in range(1000)]
rows.append((2**63 - 1,) + (None,) * 6)
insert = "INSERT INTO t VALUES (%s, %s, %s, %s, %s, %s, %s)"
# Both drivers turn autocommit off.
cur.execute(insert, rows[0])
conn.rollback()
check("executemany", cur.executemany(insert, rows), len(rows))
conn.commit()

with conn.cursor(cursors.SSCursor) as streamed:
    streamed.execute("SELECT * FROM t ORDER BY id")
    check("rows", list(streamed), rows)
with conn.cursor(cursors.DictCursor) as named:
    named.execute("SELECT count(*) AS n, sum(price) FROM t WHERE id IN %s AND born = %s", ((1, 2, 3), date(2024, 2, 29)))
    check("parameters", named.fetchone(), {"n": 3, "sum(price)": Decimal("0.75")})

conn.autocommit(True)
with tempfile.NamedTemporaryFile("w") as file:
    file.write("-1,Ann\n-2,Bob\n")
    file.flush()
    check("LOAD DATA", cur.execute("LOAD DATA LOCAL INFILE %s INTO TABLE t COLUMNS TERMINATED BY ',' (id, name)", (file.name,)), 2)
check("INSERT SELECT", cur.execute("INSERT INTO t (id, name) SELECT id - 2, upper(name) FROM t WHERE id < 0"), 2)
cur.execute("SELECT name FROM t WHERE id < 0 ORDER BY id")
check("loaded and copied rows", [name for name, in cur], ["BOB", "ANN", "Bob", "Ann"])

# The drivers split a batch at 1 MB or less, and send each row alone unless the statement begins with INSERT and ends with its values.
cur.execute("CREATE TABLE sums (id INT, n INT, filler STRING) UNIQUE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 1")
cur.execute("CREATE TABLE events (id INT, n INT, filler STRING)")
for autocommit in (False, True):
    conn.autocommit(autocommit)
    for table, n, sql in (
        ("events", 5, "/* group_commit_token='a' */ INSERT INTO events VALUES (%s, %s, %s)"),
        ("events", 5, "INSERT INTO events VALUES (%s, %s, %s) /* group_commit_token='a' */"),
        ("events", 30000, "INSERT /* group_commit_token='a' */ INTO events VALUES (%s, %s, %s)"),
        ("events", 30000, "INSERT INTO events VALUES (%s, %s, %s)"),
        ("sums", 30000, "INSERT /* group_commit_token='a' */ INTO sums VALUES (%s, %s, %s) ON DUPLICATE KEY UPDATE n = n + 1"),
    ):
        token, batch = uuid.uuid4().hex, [(i, 1, "x" * 50) for i in range(n)]
        for attempt in (batch[:-1] + [("bad", 1, "")], batch, batch):
            cur.execute("SET group_commit_token = %s", ("" if "token" in sql else token,))
            try:
                cur.executemany(sql.replace("'a'", repr(token)), attempt)
                conn.commit()
            except driver.Error:
                conn.rollback()
                if attempt is batch:
                    raise
        cur.execute(f"SELECT count(DISTINCT id), sum(n) FROM {table}")
        check(f"{sql}, sent three times with autocommit {autocommit}", cur.fetchone(), (n, n))
        cur.execute(f"TRUNCATE TABLE {table}")

code = None
try:
    cur.execute("SELECT nothing FROM t")
except driver.Error as e:
    code = e.args[0]
check("the code of an unknown column", code, 1054)
conn.ping(False)
cur.execute("DROP DATABASE dbapi")
conn.close()
print(f"{driver.__name__}: {len(rows)} rows went in and came out equal")
