"""Sends the same random lines to InfluxDB and to dorisgo. SEED repeats a run.

Each point that InfluxDB stores must be a row with the same values, or a bad row for a reason
in CAUSES. Different names must have different tables and columns.
"""

import collections
import contextlib
import datetime
import http.client
import itertools
import json
import os
import pathlib
import random
import re
import socket
import subprocess
import sys
import tempfile
import time
import urllib.parse

INFLUXD, HTTP_PORT, MYSQL_PORT, DATABASE = sys.argv[1:]
SEED = int(os.environ.get("SEED", time.time()))
DAY = 86400 * 10**9
CAUSES = ["field type conflict", "not valid UTF-8", "two values", "no value for this key column", "no partition"]
CAUSES += ["outside the years", "cannot add column", "a request may write to at most", "65535 bytes"]
NAMES = ["a.b", "a_b", "a b", "A_b", "a,b", "a=b", "%", "€", "°", "_", "5x", "time", "Time"]
NAMES += ["time__field", "i", "İ", "a`b", "it's", "a\\b", 'a"b', "__DORIS_DELETE_SIGN__", "\x01"]
NAMES += ["x" * 70, "x" * 71, "é" * 150, "é" * 151, "t$rejected", "a\tb", "b "]
TEXTS = ["", " ", ",", "=", "'", '"', "\\x", "\\N", "😀", "NULL"]
rng, numbers = random.Random(SEED), itertools.count(1000)


def post(port, path, body=""):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", int(port), timeout=90)) as c:
        headers = {"Authorization": "Basic cm9vdDo=", "group_commit": "sync_mode"}
        c.request("POST", path, body.encode(errors="surrogateescape"), headers)
        reply = c.getresponse()
        text = reply.read().decode(errors="replace")
    assert reply.status < 300 or reply.status == 400, (port, reply.status, text)
    return text


def influxql(port, query):
    parameters = urllib.parse.urlencode({"db": DATABASE, "q": query, "epoch": "ns"})
    result = json.loads(post(port, "/query?" + parameters))["results"][0]
    assert "error" not in result, result
    return result.get("series", [])


def sql(query):
    command = [os.environ["DORISGO_BIN"], "sql", "--host", "127.0.0.1", "--port", MYSQL_PORT]
    lines = subprocess.check_output([*command, "--output", "json", "-e", query]).splitlines()
    return [json.loads(line) for line in lines]


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as s:
        return s.getsockname()[1]


@contextlib.contextmanager
def influxdb():
    port = free_port()
    with tempfile.TemporaryDirectory() as top:
        conf = pathlib.Path(top, "conf")
        conf.write_text(f"""reporting-disabled = true
            reporting-enabled = false
            bind-address = "127.0.0.1:{free_port()}"
            [meta]
            dir = "{top}/meta"
            [data]
            dir = "{top}/data"
            wal-dir = "{top}/wal"
            [logging]
            level = "error"
            suppress-logo = true
            [http]
            bind-address = "127.0.0.1:{port}"
            log-enabled = false""")
        with subprocess.Popen([INFLUXD, "-config", conf]) as server:
            try:
                for _ in range(300):
                    with contextlib.suppress(ConnectionError):
                        influxql(port, "CREATE DATABASE " + DATABASE)
                        break
                    time.sleep(0.1)
                yield port
            finally:
                server.kill()


def escaped(text, special=", ="):
    return "".join("\\" + c if c in special else c for c in text)


def random_text():
    return rng.choice(TEXTS) + "\udcff" * (rng.random() < 0.01) + f"s{next(numbers)}"


def random_field(kind):
    """A value and its spelling. Only booleans are ever repeated."""
    n = next(numbers)
    if kind == 0:
        value = rng.choice([n + 0.5, -n * 1e290, n * 1e-290])
        return value, repr(value)
    if kind == 1:
        value = rng.choice([n, 2**63 - n, n - 2**63])
        return value, f"{value}i"
    if kind == 2:
        return n % 2, rng.choice([["f", "False"], ["T", "true"]][n % 2])
    value = rng.choice(["", "\n"]) + random_text()
    return value, '"' + escaped(value, '"\\') + '"'


def random_point(number, times):
    """A line, its measurement, and its values by role and name."""
    measurement, values = rng.choice(NAMES), {}
    line = escaped(measurement, ", ")
    for name in rng.sample(NAMES, rng.randrange(3)):
        values["tag", name] = random_text()
        line += f",{escaped(name)}={escaped(values['tag', name])}"
    line += f" point={number}i"
    for name in rng.choices(NAMES, k=rng.randrange(5)):
        kind = rng.randrange(4) if rng.random() < 0.02 else NAMES.index(name) % 4
        values["field", name], text = random_field(kind)
        line += f",{escaped(name)}={text}"
    return f"{line} {rng.choice(times) + number}", measurement, values


def as_stored(value):
    """InfluxDB answers with U+FFFD for the byte that is not UTF-8."""
    return re.sub("[\udcff\ufffd]", r"\\xFF", value) if isinstance(value, str) else value


def their_points(port):
    for series in influxql(port, "SELECT * FROM /.*/ GROUP BY *"):
        for row in series["values"]:
            values = [v for v in [*row[1:], *series.get("tags", {}).values()] if v not in (None, "")]
            yield row[series["columns"].index("point")], row[0], [as_stored(v) for v in values]


def our_points():
    rows, reasons = {}, {}
    for shown in sql("SHOW TABLES FROM " + DATABASE):
        (table,) = shown.values()
        utc = "convert_tz(time, @@time_zone, 'UTC') AS utc"
        for row in sql(f"SELECT *, {utc} FROM {DATABASE}.`{table}`"):
            assert row["point"] not in rows, row
            rows[row["point"]] = table, row
        for row in sql(f"SELECT line, reason FROM {DATABASE}.`{table}$rejected`"):
            reasons[int(re.search(r" point=(\d+)i", row["line"])[1])] = row["reason"]
    return rows, reasons


def check_names(points, rows):
    pairs = set()
    for number, (table, row) in rows.items():
        line, measurement, values = points[number]
        pairs.add((measurement, table))
        for name, value in values.items():
            columns = [c for c, v in row.items() if v == as_stored(value) and c != "point"]
            assert columns, (line, row)
            if value not in (0, 1):
                pairs.add(((measurement, name), (table, *columns)))
    assert len(pairs) == len({a for a, _ in pairs}) == len({b for _, b in pairs}), pairs


def main():
    print(f"SEED={SEED}", flush=True)
    now = time.time_ns()
    times = [now + days * DAY for days in (-4000, -40, 0, 0, 0, 14)] * 3
    times += [-1000, 2**63 - 10**6, 10**6 - 2**63]
    points = [random_point(number, times) for number in range(2000)]
    with influxdb() as port:
        for start in range(0, len(points), 40):
            body = "\n".join(line for line, _, _ in points[start : start + 40])
            for to in port, HTTP_PORT:
                post(to, "/write?db=" + DATABASE, body)
        theirs = list(their_points(port))
    rows, reasons = our_points()
    outcomes = collections.Counter()
    for number, nanos, values in theirs:
        line = points[number][0]
        if number not in rows:
            listed = [cause for cause in CAUSES if cause in reasons.get(number, "")]
            assert listed, (line, reasons.get(number))
            outcomes[listed[0]] += 1
            continue
        row = rows[number][1]
        at = datetime.datetime.fromisoformat(row["utc"] + "+00:00")
        epoch = datetime.datetime.fromtimestamp(0, datetime.UTC)
        assert at - epoch == datetime.timedelta(microseconds=nanos // 1000), (line, row)
        # InfluxDB answers with floats for a field that is an integer in only some shards.
        floats = [float(v) for v in row.values() if isinstance(v, int)]
        assert all(v in row.values() or float(v) in floats for v in values), (line, values, row)
        outcomes["stored"] += 1
    check_names(points, rows)
    print(f"InfluxDB has {len(theirs)} of {len(points)} points: {dict(outcomes)}")
    assert outcomes["stored"] > len(points) / 2


main()
