"""Python's own server with HTTP/1.1 and one thread, which a kept-alive connection would occupy."""
import os
import time
from http.server import BaseHTTPRequestHandler, HTTPServer


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        body = self.rfile.read(int(self.headers["Content-Length"] or 0)) or b"up"
        time.sleep(float(self.path.partition("?")[2] or 0))
        self.send_response(200)
        self.send_header("X-Version", os.environ["VERSION"])
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_GET


HTTPServer((os.environ["HOST"], int(os.environ["PORT"])), Handler).serve_forever()
