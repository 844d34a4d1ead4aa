"""An engine must answer TPC-H's 22 queries as SELECT does. Spark is timed on plain Parquet files too.

The arguments are the engine and a new database's name. SCALE is TPC-H's, and QUERIES='1 17' runs only those.
readers.sh sets the other variables.
"""

import os
import sys
import tempfile
import time
from decimal import Decimal
from pathlib import Path

import psutil
from readers import connect, dorisgo, duckdb_with, from_arrow, open_reader

SCHEMA = Path(__file__).parent.parent / "testcluster/testdata/tpch.sql"


def generate(directory):
    """Writes a Parquet file for each table, and returns the queries."""
    with duckdb_with("tpch") as duck:
        duck.execute(f"LOAD tpch; CALL dbgen(sf = {float(os.environ.get('SCALE', 1))})")
        for (table,) in duck.execute("SHOW TABLES").fetchall():
            duck.execute(f"COPY {table} TO '{directory}/{table}.parquet'")
        queries = [q.rstrip(";\n") for (q,) in duck.execute("SELECT query FROM tpch_queries()").fetchall()]
    assert len(queries) == 22
    # Q11 leaves the order of equal values open.
    queries[10] += ", ps_partkey"
    # Trino takes no alias in GROUP BY.
    queries[14] = queries[14].replace("supplier_no\n)", "l_suppkey\n)")
    return queries


def same(got, want):
    """Engines round or cut quotients, to different lengths. So the last digit of the shorter may be off by one."""
    if got is None or want is None or str(got) == want:
        return (got is None) == (want is None)
    a, b = Decimal(str(got)), Decimal(want)
    digits = max(a.as_tuple().exponent, b.as_tuple().exponent)
    quotient = b.as_tuple().exponent < -2
    return quotient and abs(a - b) <= Decimal(10) ** digits


def cost():
    """Returns the clock, and the CPU time of Spark's processes and of dorisgo's."""
    cpu = {"java": 0, "dorisgo": 0}
    for process in psutil.Process(int(os.environ["ROW_PID"])).children(recursive=True):
        if process.name() in cpu:
            cpu[process.name()] += sum(process.cpu_times()[:2])
    return time.monotonic(), cpu["java"], cpu["dorisgo"]


def main(name, db):
    engine, directory = open_reader(name), Path(tempfile.mkdtemp())
    queries = generate(directory)
    connect().execute(f"CREATE DATABASE {db}")
    cursor = connect(db)
    for statement in SCHEMA.read_text().split(";")[:-1]:
        cursor.execute(statement)
    for file in directory.iterdir():
        dorisgo("load", "--url", "127.0.0.1:" + os.environ["HTTP_PORT"], "--db", db, str(file))

    sources = {"dorisgo": lambda sql: engine.query(db, sql)}
    if name == "spark":
        plain = engine.session.newSession()
        for file in directory.iterdir():
            plain.read.parquet(str(file)).createTempView(file.stem)
        sources["Parquet"] = lambda sql: from_arrow(plain.sql(sql).toArrow())
        plan = engine.query(db, "EXPLAIN SELECT * FROM lineitem")[1][0][0]
        assert "ColumnarToRow" in plan, f"Spark does not read in batches: {plan}"
        # The first queries pay for loading and compiling Java's classes.
        for run in sources.values():
            run(queries[0])
            run(queries[2])

    totals = {source: [0, 0, 0] for source in sources}
    for number in map(int, os.environ.get("QUERIES", "").split() or range(1, 23)):
        sql = queries[number - 1]
        cursor.execute(sql)
        want = cursor.fetchall()
        for source in sorted(sources, reverse=number % 2 == 0):
            start = cost()
            got = sources[source](sql)[1]
            spent = [after - before for before, after in zip(start, cost(), strict=True)]
            totals[source] = [a + b for a, b in zip(totals[source], spent, strict=True)]
            report(f"Q{number} on {source}", spent)
            assert len(got) == len(want), f"{len(got)} rows, want {len(want)}"
            for row, wanted in zip(got, want, strict=True):
                assert all(same(*pair) for pair in zip(row, wanted, strict=True)), f"{row}, want {wanted}"
    for source, spent in totals.items():
        report(f"all on {source}", spent)


def report(what, spent):
    print("{}: {:.1f} s, with {:.1f} s of the engine's CPU and {:.1f} s of dorisgo's".format(what, *spent), flush=True)


main(*sys.argv[1:])
