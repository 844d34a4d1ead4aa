"""Writers for TestWriterOutlivesKills: write.py connector-python | pydoris | shell PATH | dbt."""

import itertools
import json
import os
import subprocess
import sys
import time
from collections.abc import Callable

PORT = os.environ["MYSQL_PORT"]
Rows = list[tuple[int, str]]
# It returns whether the rows are stored for sure.
Writer = Callable[[Rows], bool]


def connector_python() -> Writer:
    import mysql.connector
    from _mysql_connector import MySQLInterfaceError

    def write(rows: Rows) -> bool:
        try:
            with mysql.connector.connect(host="127.0.0.1", port=PORT, user="root", database="db") as conn:
                conn.cursor().executemany("INSERT INTO t VALUES (%s, %s)", rows)
                conn.commit()
        # In commit, the driver lets the error of its C extension through.
        except (mysql.connector.Error, MySQLInterfaceError) as e:
            print(e, file=sys.stderr)
            return False
        return True

    return write


def pydoris() -> Writer:
    import requests
    from pydoris.doris_client import DorisClient

    client = DorisClient("127.0.0.1", os.environ["HTTP_PORT"], "root", "")

    def write(rows: Rows) -> bool:
        try:
            return client.write("db", "t", "".join(f"{n},{name}\n" for n, name in rows))
        # A frontend's refusal has "status" in lower case, as in Doris, and pydoris looks for "Status".
        except (requests.RequestException, KeyError) as e:
            print(repr(e), file=sys.stderr)
            return False

    return write


def shell(path: str) -> Writer:
    def write(rows: Rows) -> bool:
        sql = f"SET group_commit = sync_mode; INSERT INTO db.t VALUES {str(rows)[1:-1]}"
        return subprocess.call([path, "--no-defaults", "-h", "127.0.0.1", "-P", PORT, "-u", "root", "-e", sql]) == 0

    return write


def dbt() -> Writer:
    from dbt.cli.main import dbtRunner

    def write(rows: Rows) -> bool:
        return dbtRunner().invoke(["run", "--select", "t", "--vars", json.dumps({"rows": rows})]).success

    return write


WRITERS = {"connector-python": connector_python, "pydoris": pydoris, "shell": shell, "dbt": dbt}
writer = WRITERS[sys.argv[1]](*sys.argv[2:])
for batch in itertools.count(int(os.environ["FIRST_BATCH"])):
    if writer([(n, f"row {n}") for n in range(batch * 10, batch * 10 + 10)]):
        print("batch", batch, flush=True)
    else:
        time.sleep(0.05)
