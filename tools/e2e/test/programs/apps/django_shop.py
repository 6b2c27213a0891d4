# A Django program that answers only requests for the host shop.example. callers.ts describes its routes.
import hashlib
import os
import time

from django.conf import settings
from django.core.wsgi import get_wsgi_application
from django.http import HttpResponse, StreamingHttpResponse
from django.urls import path

settings.configure(
    ALLOWED_HOSTS=["shop.example"],
    MIDDLEWARE=["django.middleware.common.CommonMiddleware"],
    ROOT_URLCONF=__name__,
    SECRET_KEY="test",
)
# The parent of a worker is the master process of gunicorn.
HEADERS = {"X-Version": os.environ["VERSION"], "X-Process": os.getppid()}


def order(request):
    with open("orders", "ab") as orders:
        orders.write(request.body + b"\n")
    time.sleep(0.01)
    return HttpResponse(request.body, headers=HEADERS)


def lines():
    line = 0
    while os.path.exists("streaming"):
        yield f"{line}\n"
        line += 1
        time.sleep(0.02)
    yield "end"


urlpatterns = [
    path("up", lambda request: HttpResponse("up", headers=HEADERS)),
    path("order", order),
    path("upload", lambda request: HttpResponse(hashlib.sha256(request.body).hexdigest(), headers=HEADERS)),
    path("stream", lambda request: StreamingHttpResponse(lines(), headers=HEADERS)),
]
application = get_wsgi_application()
