"""Relays POSTs from the first port to the second, and hangs up in place of every third reply."""

import http.client
import http.server
import itertools
import sys

counter = itertools.count()


class Relay(http.server.BaseHTTPRequestHandler):
    def body(self) -> bytes:
        """The request's body as it was sent, with the framing of its chunks, if any."""
        if "Content-Length" in self.headers:
            return self.rfile.read(int(self.headers["Content-Length"]))
        body, size = b"", -1
        while size:
            line = self.rfile.readline()
            size = int(line, 16)
            body += line + self.rfile.read(size + len(b"\r\n"))
        return body

    def do_POST(self) -> None:
        server = http.client.HTTPConnection("127.0.0.1", int(sys.argv[2]), timeout=60)
        server.request("POST", self.path, self.body(), dict(self.headers))
        reply = server.getresponse()
        body = reply.read()
        server.close()
        if next(counter) % 3 == 0:
            print("dropped", reply.status, flush=True)
            return
        self.send_response_only(reply.status)
        for name, text in reply.getheaders():
            self.send_header(name, text)
        self.end_headers()
        self.wfile.write(body)


http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Relay).serve_forever()
