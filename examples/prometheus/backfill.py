#!/usr/bin/env python3
"""Sends the output of `promtool tsdb dump` by remote write.

    promtool tsdb dump DATA_DIR | backfill.py http://HOST:8030/prometheus/DB/api/v1/write USER:PASSWORD [LABEL=VALUE]...

The labels are Prometheus' external_labels, which its files lack. A second run changes no answer of PromQL.
"""

import ast
import base64
import itertools
import re
import struct
import sys
import time
import urllib.error
import urllib.request

BATCH, TRIES = 50_000, 60
QUOTED = r'"(?:[^"\\]|\\.)*"'
LABEL = re.compile(rf"({QUOTED}|\w+)=({QUOTED})")
STALE_MARKER = struct.pack("<Q", 0x7FF0000000000002)  # which a dump prints as NaN


def varint(n: int) -> bytes:
    return bytes([n]) if n < 128 else bytes([n & 127 | 128]) + varint(n >> 7)


def field(number: int, data: bytes) -> bytes:
    return varint(number << 3 | 2) + varint(len(data)) + data


def encode_labels(text: str, external: dict[str, str]) -> bytes:
    own = {
        ast.literal_eval(name) if name[0] == '"' else name: ast.literal_eval(value)
        for name, value in LABEL.findall(text)
    }
    return b"".join(
        field(1, field(1, name.encode()) + field(2, value.encode())) for name, value in sorted((external | own).items())
    )


def encode_sample(value: str, ms: str) -> bytes:
    return field(
        2,
        b"\x09"
        + (STALE_MARKER if value == "NaN" else struct.pack("<d", float(value)))
        + b"\x10"
        + varint(int(ms) % 2**64),
    )


def send(url: str, login: str, message: bytes) -> None:
    body = varint(len(message)) + b"\xfc" + struct.pack("<I", len(message) - 1) + message  # one literal of Snappy
    headers = {
        "Authorization": "Basic " + base64.b64encode(login.encode()).decode(),
        "Content-Type": "application/x-protobuf",
        "Content-Encoding": "snappy",
    }
    for tries in range(1, TRIES + 1):
        try:
            urllib.request.urlopen(urllib.request.Request(url, body, headers), timeout=120).close()
            return
        except OSError as error:
            cause = error.read().decode() if isinstance(error, urllib.error.HTTPError) else error
            if tries == TRIES or isinstance(error, urllib.error.HTTPError) and error.code < 500:
                sys.exit(f"the write failed: {cause}")
            print(f"trying again: {cause}", file=sys.stderr)
            time.sleep(5)


def main(url: str, login: str, *pairs: str) -> None:
    external = dict(pair.split("=", 1) for pair in pairs)
    sent = skipped = 0
    while lines := list(itertools.islice(sys.stdin, BATCH)):
        rows = [line.rsplit(" ", 2) for line in lines]
        floats = [row for row in rows if not row[1].endswith("}")]
        message = b"".join(
            field(1, encode_labels(labels, external) + b"".join(encode_sample(value, ms) for _, value, ms in samples))
            for labels, samples in itertools.groupby(floats, lambda row: row[0])
        )
        if message:
            send(url, login, message)
        sent += len(floats)
        skipped += len(rows) - len(floats)
    print(f"sent {sent} samples, and skipped {skipped} native histograms")


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    main(*sys.argv[1:])
