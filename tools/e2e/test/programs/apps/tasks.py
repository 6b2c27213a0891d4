# A Celery worker whose job lasts for as long as a file with the name of the job exists.
import os
import time

from celery import Celery

app = Celery(broker=os.environ["BROKER"])


def note(line):
    with open("jobs", "a") as jobs:
        jobs.write(f"{line} with version {os.environ['VERSION']}\n")


@app.task
def job(name):
    note(f"{name} starts")
    while os.path.exists(name):
        time.sleep(0.02)
    note(f"{name} ends")
