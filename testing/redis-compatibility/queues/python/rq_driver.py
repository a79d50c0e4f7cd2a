import time
from datetime import timedelta

from redis import Redis
from rq import Queue, Retry, Worker

import driver

queue = Queue(connection=Redis("127.0.0.1", int(driver.PORTS[0])))


def enqueue(job_id, delay):
    if delay:
        queue.enqueue_in(timedelta(seconds=delay), driver.perform, job_id)
    else:
        queue.enqueue(driver.perform, job_id, retry=Retry(2))


def work():
    # RQ retries the job of a killed worker after more than a minute. This call runs that cleanup ahead of time.
    queue.started_job_registry.cleanup(time.time() + 3600)
    Worker([queue], connection=queue.connection).work(with_scheduler=True)


if __name__ == "__main__":
    driver.main(enqueue, work)
