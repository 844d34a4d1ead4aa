"""A writer for TestWriterOutlivesKills, whose batches go by Influx lines, OTLP and _bulk in turn.

The clients retry as they do by default, so a batch may be stored twice. db.t becomes a view of the distinct rows.
"""

import itertools
import os
import sys
import time

import requests
from elasticsearch import Elasticsearch, helpers
from influxdb_client import InfluxDBClient
from influxdb_client.client.write_api import SYNCHRONOUS
from opentelemetry.exporter.otlp.proto.http.trace_exporter import OTLPSpanExporter
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import SpanExportResult

URL = f"http://127.0.0.1:{os.environ['HTTP_PORT']}"
points = InfluxDBClient(URL, token="root:", org="any").write_api(SYNCHRONOUS)
documents = Elasticsearch(f"{URL}/elasticsearch/db", basic_auth=("root", ""))
spans = OTLPSpanExporter(f"{URL}/otlp/db/v1/traces", headers={"Authorization": "Bearer root:"})
tracer = TracerProvider().get_tracer("kills")


def send(batch: int) -> None:
    """Raises unless the rows are acknowledged."""
    ids = range(batch * 10, batch * 10 + 10)
    if batch % 3 == 0:
        points.write("db", record=[f"points id={n}i" for n in ids])
    elif batch % 3 == 1:
        helpers.bulk(documents, [{"_index": "documents", "id": n} for n in ids])
    else:
        ended = [tracer.start_span(str(n)) for n in ids]
        for span in ended:
            span.end()
        if spans.export(ended) != SpanExportResult.SUCCESS:
            raise ConnectionError("the spans were not exported")


def run(statement: str) -> None:
    answer = requests.post(
        f"{URL}/api/query/internal/db", json={"stmt": statement}, auth=("root", ""), timeout=60
    ).json()
    assert answer["code"] == 0, answer


first = int(os.environ["FIRST_BATCH"])
if first == 0:
    run('ADMIN SET FRONTEND CONFIG ("default_replication_num" = "3")')
    for batch in range(3):
        send(batch)
    run("DROP TABLE t")
    run("""CREATE VIEW t AS SELECT id FROM points UNION SELECT CAST(doc['id'] AS BIGINT) FROM documents
        UNION SELECT CAST(span_name AS BIGINT) FROM otel_traces""")
for batch in itertools.count(first):
    try:
        send(batch)
        print("batch", batch, flush=True)
    except Exception as e:  # noqa: BLE001 - each client has errors of its own
        print(repr(e), file=sys.stderr)
    time.sleep(0.02)
