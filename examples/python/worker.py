# Registers itself, takes a lock, and follows a key, all under one lease: python3 worker.py NAME
import json
import os
import signal
import sys
import threading
import time
import uuid
from http.client import HTTPException
from urllib.error import HTTPError
from urllib.request import HTTPRedirectHandler, Request, build_opener

API = os.environ.get("DISTER_URL", "http://127.0.0.1:4168") + "/api/v1"
TOKEN = os.environ.get("DISTER_TOKEN")
NAME = sys.argv[1]
HOST = "127.0.0.1"  # the address at which callers reach this machine
TTL = 15  # seconds
TEMPORARY = (OSError, HTTPException, ValueError)  # no reply, a part of one, or "try again"
STOPS = (signal.SIGTERM, signal.SIGINT, signal.SIGALRM)  # the alarm: the lease or the lock is lost


class Refused(Exception):
    """The call has failed, and repeating it does not help. The first argument is the code."""


class NoRedirect(HTTPRedirectHandler):
    def redirect_request(self, *_):
        return None  # a node never redirects, and another page must not count as a renewal


def send(method, path, body=None, key=None, timeout=3):
    request = Request(API + path, body and json.dumps(body).encode(), method=method)
    request.add_header("content-type", "application/json")
    if key:
        request.add_header("idempotency-key", key)
    if TOKEN:
        request.add_header("authorization", f"Bearer {TOKEN}")
    try:
        return build_opener(NoRedirect).open(request, timeout=timeout)
    except HTTPError as error:
        if error.code >= 500 or error.code in (408, 429):
            raise
        is_problem = error.headers.get_content_type() == "application/problem+json"
        problem = json.load(error) if is_problem else {}  # a proxy answers in HTML
        raise Refused(problem.get("code"), problem.get("detail", str(error))) from None


def call(method, path, body=None, tries=sys.maxsize):
    key = str(uuid.uuid4())  # the same for each try, so that a write is applied only once
    for _ in range(tries):
        try:
            with send(method, path, body, key) as reply:
                return json.load(reply)
        except TEMPORARY as error:
            print(method, path, error, file=sys.stderr)
            time.sleep(1)


def follow(target):
    """Yields the current state, and then each change. Each new connection starts with the state."""
    while True:
        try:
            # A node sends an event at least every 10 seconds, so a silent connection is dead.
            with send("GET", f"/watch?{target}", timeout=15) as stream:
                yield from (json.loads(line[6:]) for line in stream if line.startswith(b"data: "))
        except TEMPORARY as error:
            print("watch", target, error, file=sys.stderr)
        time.sleep(1)


def renew(lease):
    """Renews the lease, moves the alarm to its end, and returns the time of the next renewal."""
    sent = time.monotonic()  # before the request, because the reply can be late
    call("POST", f"/leases/{lease}/renew")
    signal.setitimer(signal.ITIMER_REAL, max(0.001, sent + TTL - time.monotonic()))
    return sent + TTL / 3


def keep_renewing(lease, due):
    while True:
        time.sleep(max(0, due - time.monotonic()))
        due = renew(lease)


def register(lease, query=""):
    call("PUT", f"/services/painter/instances/{NAME}{query}", {"host": HOST, "checks": [], "lease": lease})


def keep_registered(lease):
    """Registers again if the instance was removed, but never takes the id from another process."""
    while True:
        time.sleep(TTL / 3)
        try:
            if call("GET", f"/leases/{lease}")["instanceCount"] == 0:
                register(lease, f"?ifLease={lease}")
        except Refused as error:
            if error.args[0] != "DISTER_ERR_CONFLICT":
                raise


def take_lock(lease):
    while True:
        try:
            return call("POST", "/locks/wall?waitMs=2000&keep=true", {"lease": lease})["token"]
        except Refused as error:
            if error.args[0] != "DISTER_ERR_LOCK_HELD":
                raise


def watch_lock(token):
    for _ in follow("lock=wall"):  # a new watch does not mention a free lock, so ask at each event
        if (call("GET", "/locks/wall")["holder"] or {}).get("token") != token:
            return


def stop_after(task, *args):
    """Runs a task in the background, and stops the work when the task returns or fails."""
    def run():
        try:
            task(*args)
        except Refused as error:
            print(error, file=sys.stderr)
        finally:
            signal.pthread_kill(threading.main_thread().ident, signal.SIGALRM)
    threading.Thread(target=run, daemon=True).start()


def work(lease):
    stop_after(keep_renewing, lease, renew(lease))
    register(lease)
    stop_after(keep_registered, lease)
    token = take_lock(lease)
    stop_after(watch_lock, token)
    print("leading", flush=True)
    for event in follow("key=color"):
        if event["type"] == "put":
            # With the fence, the write fails if the lock was lost in the meantime.
            call("POST", f"/batch/set-keys?fence=wall:{token}", {"wall": f"{event['value']} by {NAME}"})


def stop(number, _frame):
    sys.exit("the lease or the lock is lost" if number == signal.SIGALRM else 0)


for number in STOPS:
    signal.signal(number, stop)
lease = call("POST", "/leases", {"ttlMs": TTL * 1000})["id"]
try:
    work(lease)
finally:
    for number in STOPS:
        signal.signal(number, signal.SIG_IGN)
    print("stopped", flush=True)
    # This removes the instance, and frees the lock. If no node answers, the lease expires.
    call("DELETE", f"/leases/{lease}", tries=3)
