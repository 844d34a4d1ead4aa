"""Serves chdb, ClickHouse as a library, on the port given: the body of a POST is a statement."""

import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import chdb


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self) -> None:
        self.session = chdb.connect("data")
        super().handle()
        self.session.close()

    def do_POST(self) -> None:
        statement = self.rfile.read(int(self.headers["Content-Length"])).decode()
        try:
            status, answer = 200, self.session.query(statement, "CSV").bytes()
        except RuntimeError as error:
            status, answer = 400, str(error).encode()
        self.wfile.write(b"HTTP/1.1 %d \r\nContent-Length: %d\r\n\r\n%b" % (status, len(answer), answer))


engine = chdb.connect("data")  # ClickHouse stops with its last connection
ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
