"""Writes with the Python clients of InfluxDB, OpenTelemetry and Elasticsearch, for direct.sh.

send.py influx1|influx2|bulk URL DATABASE, or send.py otel with OTEL_EXPORTER_OTLP_ENDPOINT set.
"""

import logging
import os
import sys
from typing import Any
from urllib.parse import urlparse

POINT = {
    "measurement": "climate",
    "tags": {"room": "big hall"},
    "fields": {"celsius": 21.5, "people": 2, "open": True, "note": 'a "b", c'},
}
CONFLICT = {"measurement": "climate", "fields": {"celsius": "warm"}}


def influx1(url: str, database: str) -> None:
    from influxdb import InfluxDBClient

    client = InfluxDBClient("127.0.0.1", urlparse(url).port, "sender", "secret", database, gzip=True)
    assert client.ping() == "1.8.0"
    client.create_database(database)
    assert client.write_points([POINT])


def influx2(url: str, database: str) -> None:
    from influxdb_client import InfluxDBClient
    from influxdb_client.client.write_api import SYNCHRONOUS
    from influxdb_client.rest import ApiException

    with InfluxDBClient(url, token="sender:secret", org="any") as client:
        assert client.ping()
        try:
            client.write_api(SYNCHRONOUS).write(database, record=[POINT, CONFLICT])
        except ApiException as e:
            assert e.status == 400 and "1 of 2 points rejected" in e.message, e
        else:
            raise AssertionError("a string went into a column of floats")


def bulk(url: str, database: str) -> None:
    from elasticsearch import BadRequestError, Elasticsearch, helpers

    client = Elasticsearch(f"{url}/elasticsearch/{database}", basic_auth=("sender", "secret"), http_compress=True)
    assert client.ping() and client.info()["cluster_name"] == "dorisgo"
    documents: list[dict[str, Any]] = [{"_index": "app", "message": f"line {n} in Zürich", "n": n} for n in range(2000)]
    stored, errors = helpers.bulk(client, [*documents, {"_index": "app", "@timestamp": "soon"}], raise_on_error=False)
    assert stored == 2000 and "@timestamp" in str(errors), errors
    try:
        client.search(index="app")
    except BadRequestError as e:
        assert "no search API" in str(e), e
    else:
        raise AssertionError("a search was answered")


def otel() -> None:
    from opentelemetry.exporter.otlp.proto.http._log_exporter import OTLPLogExporter
    from opentelemetry.exporter.otlp.proto.http.metric_exporter import OTLPMetricExporter
    from opentelemetry.exporter.otlp.proto.http.trace_exporter import OTLPSpanExporter
    from opentelemetry.sdk._logs import LoggerProvider
    from opentelemetry.sdk._logs.export import BatchLogRecordProcessor
    from opentelemetry.sdk.metrics import MeterProvider
    from opentelemetry.sdk.metrics.export import PeriodicExportingMetricReader
    from opentelemetry.sdk.trace import TracerProvider
    from opentelemetry.sdk.trace.export import BatchSpanProcessor

    assert os.environ["OTEL_EXPORTER_OTLP_ENDPOINT"]
    logging.basicConfig()
    logs, spans = LoggerProvider(), TracerProvider()
    logs.add_log_record_processor(BatchLogRecordProcessor(OTLPLogExporter()))
    spans.add_span_processor(BatchSpanProcessor(OTLPSpanExporter()))
    metrics = MeterProvider([PeriodicExportingMetricReader(OTLPMetricExporter())])
    with spans.get_tracer("shop").start_as_current_span("checkout", attributes={"items": 3}):
        logs.get_logger("shop").emit(body="card declined")
        metrics.get_meter("shop").create_counter("orders").add(7)
        metrics.get_meter("shop").create_histogram("latency").record(1.5)
    logs.shutdown()
    spans.shutdown()
    metrics.shutdown()


CLIENTS: dict[str, Any] = {"influx1": influx1, "influx2": influx2, "bulk": bulk, "otel": otel}
CLIENTS[sys.argv[1]](*sys.argv[2:])
