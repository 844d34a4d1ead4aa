"""A reader must agree with SELECT: through the scripts of test/lakehouse, with filters, and beside loads.

The arguments are the reader and a prefix for new databases. readers.sh sets the environment.
"""

import re
import sys
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from urllib.request import urlopen

from readers import canonical, connect, open_reader

HERE = Path(__file__).parent
SCRIPTS = [*sorted(HERE.parent.glob("lakehouse/testdata/*.sql")), HERE / "large.sql"]
# Readers skip files, row groups and pages by bounds, dictionaries and Bloom filters. These go with types.sql.
FILTERS = [
    "id = 4321",
    "id IS NULL",
    "b = false",
    "i8 = -128",
    "i16 > 32000",
    "i32 IN (2147483647, 506952113)",
    "i64 = 100000300",
    "f < -1000 AND id < 4",
    "d < -1000 AND id <> 4",
    "d4 = 998.0",
    "d18 >= 1999.0000",
    "d38 < -1999.0000000000",
    "day = DATE '1969-12-31'",
    "at6 >= TIMESTAMP '1970-01-01 00:39:00.123456'",
    "c = 'c7'",
    "v = 'Grüße, 世界 🙂'",
    "v IS NULL",
    "s LIKE 'ü59%'",
    "s > '世'",
]


def create(db):
    connect().execute(f"CREATE DATABASE {db}")
    return connect(db)


def agree(reader, cursor, db, where=""):
    """Returns the number of rows."""
    cursor.execute("SELECT * FROM t" + (where and " WHERE " + where))
    names, types = [c[0] for c in cursor.description], [c[1] for c in cursor.description]
    got_names, rows = reader.read(db, where)
    # Trino has only names in lower case.
    assert got_names in (names, [n.lower() for n in names]), f"the columns are {got_names}, want {names}"
    got, want = (
        Counter(tuple(canonical(value, kind) for value, kind in zip(row, types, strict=True)) for row in side)
        for side in (rows, cursor.fetchall())
    )
    assert got == want, f"WHERE {where or 'true'} has {list(got - want)!s:.1500} and lacks {list(want - got)!s:.1500}"
    return want.total()


def await_jobs(cursor):
    for _ in range(1200):
        cursor.execute("SHOW ALTER TABLE COLUMN")
        if all("FINISHED" in job for job in cursor.fetchall()):
            return
        time.sleep(0.1)
    raise TimeoutError("the table was not rewritten in two minutes")


def play(reader, db, script):
    """TestIcebergHistories in test/lakehouse describes the scripts."""
    cursor, statement = create(db), ""
    for number, line in enumerate(script.read_text().splitlines(), 1):
        if line.startswith("-- read "):
            print(f"{script.name}:{number}", flush=True)
            assert agree(reader, cursor, db) == int(line.split()[2])
        elif line == "-- wait":
            await_jobs(cursor)
        elif not line.startswith("--"):
            statement += line + "\n"
            if line.endswith(";"):
                cursor.execute(statement)
                statement = ""
    if script.stem == "types":
        for where in FILTERS:
            assert agree(reader, cursor, db, where) > 0, where


def compactions(cursor):
    cursor.execute("SHOW BACKENDS")
    port = [c[0] for c in cursor.description].index("HttpPort")
    pages = [urlopen(f"http://127.0.0.1:{row[port]}/metrics", timeout=60).read() for row in cursor.fetchall()]
    return sum(float(re.search(rb"(?m)^dorisgo_be_compactions_total (\S+)", page)[1]) for page in pages)


def beside_loads(reader, db, definition, value):
    """Each load adds 1 to the sum of every key. So a read has one sum in all tablets, of a load that it overlaps."""
    keys, loads_per_read, cursor = 600, 4, create(db)
    cursor.execute(f"CREATE TABLE t {definition} DISTRIBUTED BY HASH(k) BUCKETS 3")

    def load(first, count):
        for n in range(first, first + count):
            cursor.execute(f"INSERT INTO t SELECT number, {value.format(n=n)} FROM numbers('number' = '{keys}')")

    load(1, 1)
    before = compactions(cursor)
    with ThreadPoolExecutor(1) as writer:
        for read in range(100):
            done = 1 + read * loads_per_read
            loading = writer.submit(load, done + 1, loads_per_read)
            sums = Counter()
            for k, v in reader.read(db, "")[1]:
                sums[k] += v
            loading.result()
            seen = set(sums.values())
            assert len(sums) == keys and len(seen) == 1, f"{len(sums)} keys have the sums {seen}"
            assert done <= min(seen) <= done + loads_per_read, f"read load {seen} after load {done}"
            if read >= 10 and compactions(cursor) > before:
                return
    raise AssertionError("no file was compacted")


def main(name, prefix):
    reader = open_reader(name)
    for script in SCRIPTS:
        play(reader, f"{prefix}_{script.stem}", script)
    for model, definition, value in [
        ("duplicate", "(k INT, v INT) DUPLICATE KEY(k)", "1"),
        ("unique", "(k INT, v INT) UNIQUE KEY(k)", "{n}"),
        ("aggregate", "(k INT, v INT SUM) AGGREGATE KEY(k)", "1"),
    ]:
        print(model, "keys beside loads", flush=True)
        beside_loads(reader, f"{prefix}_loads_{model}", definition, value)


main(*sys.argv[1:])
