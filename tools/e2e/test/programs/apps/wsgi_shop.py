import os
import time


def application(environ, start_response):
    body = environ["wsgi.input"].read()
    time.sleep(float(environ["QUERY_STRING"] or 0))
    start_response("200 OK", [("X-Version", os.environ["VERSION"])])
    return [body or b"up"]
