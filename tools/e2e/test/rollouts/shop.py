# The program of shop.mjs in Python, with the standard library alone.
import os
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

PORT, GREETING, FAULT, FAULT_AFTER = map(os.environ.get, ["PORT", "GREETING", "FAULT", "FAULT_AFTER"])
INSTANCE = os.environ["DISTER_INSTANCE"]
EDITION = "first"
WORK_SECONDS = 0.1
status = 200


def fail():
    global status
    if FAULT == "exit":
        os._exit(3)
    if FAULT == "500":
        status = 500


class Shop(BaseHTTPRequestHandler):
    def do_GET(self):
        self.reply(b"")

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        if FAULT_AFTER:
            threading.Timer(float(FAULT_AFTER), fail).start()
        time.sleep(WORK_SECONDS)
        self.reply(f"{EDITION} {GREETING} {INSTANCE}".encode())

    def reply(self, body):
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


print(f"starting with {GREETING}", flush=True)
if not FAULT_AFTER:
    fail()
ThreadingHTTPServer(("127.0.0.1", int(PORT)), Shop).serve_forever()
