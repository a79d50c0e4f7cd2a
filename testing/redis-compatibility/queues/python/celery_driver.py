import os

from celery import Celery

import driver

app = Celery("jobs", broker=f"redis://127.0.0.1:{driver.PORTS[0]}")
app.conf.task_acks_late = True
app.conf.broker_transport_options = {"visibility_timeout": float(os.environ["LEASE_SECONDS"])}


@app.task(name="job", autoretry_for=(RuntimeError,), default_retry_delay=0.1)
def job(job_id):
    driver.perform(job_id)


def work():
    processes = os.environ["CONCURRENCY"]
    options = ["--concurrency", processes]
    if processes == "0":
        # Gossip and mingle take CPU time in proportion to the square of the number of workers.
        options = ["--pool", "solo", "--concurrency", "1", "--without-gossip", "--without-mingle"]
    app.worker_main(["worker", "--hostname", str(os.getpid()), *options])


driver.main(
    # A retry could hide the error of the server; see testing/findings/celery-retry-of-first-publish.sh.
    lambda job_id, delay: job.apply_async([job_id], countdown=delay or None, retry=False),
    work,
)
