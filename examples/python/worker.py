# Registers itself, finds its service, follows a key, and works under a lock: python3 worker.py NAME
import json
import os
import sys
import threading
import time
from urllib.error import HTTPError
from urllib.request import Request, urlopen

API = os.environ.get("DISTER_URL", "http://127.0.0.1:4168") + "/api/v1"
TOKEN = os.environ.get("DISTER_TOKEN")
NAME = sys.argv[1]
INSTANCE = f"/services/painter/instances/{NAME}"


def send(method, path, body=None):
    request = Request(API + path, body and json.dumps(body).encode(), method=method)
    request.add_header("content-type", "application/json")
    if TOKEN:
        request.add_header("authorization", f"Bearer {TOKEN}")
    try:
        return urlopen(request, timeout=70)
    except HTTPError as error:
        raise OSError(error.read().decode()) from None


def call(method, path, body=None):
    with send(method, path, body) as reply:
        return None if reply.status == 204 else json.load(reply)


def keep_reporting():
    while True:
        time.sleep(3)
        try:
            call("POST", f"{INSTANCE}/report")
        except OSError as error:
            print("cannot report:", error, file=sys.stderr)


def follow(key):
    with send("GET", f"/watch?key={key}") as stream:
        for line in stream:
            event = json.loads(line[6:]) if line.startswith(b"data: ") else {}
            if event.get("type") == "put":
                yield event["value"]
    raise OSError("the node has ended the watch")


def paint(color):
    lock = call("PUT", "/locks/wall?waitMs=60000", {"ttlMs": 10000})
    # With the fence, the write fails if the lock was lost in the meantime.
    call("POST", f"/keys?fence=wall:{lock['token']}", {f"wall/{NAME}": color})
    call("DELETE", f"/locks/wall?lease={lock['lease']}")


call("PUT", INSTANCE, {"host": "127.0.0.1", "checks": [{"type": "ttl", "ttlMs": 10000}]})
try:
    call("POST", f"{INSTANCE}/report")
    threading.Thread(target=keep_reporting, daemon=True).start()
    print("found", call("GET", "/services/painter/balance")["id"], flush=True)
    for color in follow("color"):
        if color == "none":
            break
        paint(color)
        print("painted", color, flush=True)
finally:
    call("DELETE", INSTANCE)
