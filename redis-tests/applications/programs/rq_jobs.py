"""Enqueues jobs for RQ's worker."""

import time

import steps
from redis import Redis
from rq import Queue

connection = Redis.from_url(steps.URLS[0])
jobs = {}


def enqueue(job, depends_on=None):
    queue = Queue(steps.queue_of(job), connection=connection)
    jobs[job] = queue.enqueue(steps.note, "done", job, depends_on=depends_on)


def enqueue_and_await_previous(job):
    previous = jobs.get(job - 1)
    enqueue(job, depends_on=previous)  # for which RQ uses WATCH
    while previous and (status := previous.get_status()) != "finished":
        assert status != "failed", "the previous job has failed"
        time.sleep(0.05)


if steps.OWN_NODES_DIE:
    steps.run(enqueue, pause_s=0.15)  # the worker sends many commands for each job
else:
    steps.run(enqueue_and_await_previous)
