"""The part of the driver protocol (see ../run) that the Python drivers share."""
import os
import sys
import time

PORTS = os.environ["PORTS"].split(",")


def record(event, job_id):
    with open("events", "a") as events:
        events.write(f"{event} {job_id}\n")


def perform(job_id):
    record("started", job_id)
    if os.path.exists(f"{job_id}.fail"):
        os.remove(f"{job_id}.fail")
        raise RuntimeError("planned failure")
    while os.path.exists(f"{job_id}.hold"):
        time.sleep(0.02)
    record("done", job_id)


def main(enqueue, work):
    if sys.argv[1] == "work":
        work()
        return
    for line in sys.stdin:
        delay_seconds, *job_ids = line.split()
        for job_id in job_ids:
            enqueue(job_id, int(delay_seconds))
            record("enqueued", job_id)
