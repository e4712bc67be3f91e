"""Enqueues jobs for RQ's worker."""

import steps
from redis import Redis
from rq import Queue

connection = Redis.from_url(steps.URLS[0])


def enqueue(job):
    # Without failovers each job waits for the one before it, for which RQ uses WATCH.
    before = None if steps.FAILOVERS or job == 1 else f"job-{job - 1}"
    queue = Queue(steps.queue_of(job), connection=connection)
    queue.enqueue(steps.note, "done", job, job_id=f"job-{job}", depends_on=before)


steps.run(enqueue, pause_s=0.15)  # the worker sends many commands for each job
