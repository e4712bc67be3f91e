"""Celery's tasks, and the program that sends them. The server is broker and result backend."""

import time

import steps
from celery import Celery, chord

URL = steps.URLS[0 if __name__ == "__main__" else 1]
app = Celery("celery_jobs", broker=URL, backend=URL)
app.conf.update(task_default_queue="live", worker_concurrency=2)
if steps.OWN_NODES_DIE:
    # A retry after a lost connection would enqueue the task twice; a lost task has no result.
    app.conf.update(task_publish_retry=False, task_ignore_result=True)
results = {}


@app.task
def count(job):
    steps.note("done", job)
    if not steps.OWN_NODES_DIE:
        time.sleep(0.1)  # so that a kill finds a result about to be stored
    return job


@app.task
def total(numbers):
    return sum(numbers)


def send_and_await_previous(job):
    results[job] = count.delay(job)
    if previous := results.pop(job - 1, None):
        assert previous.get(timeout=60) == job - 1, "the result of another task"


if __name__ == "__main__":
    if steps.OWN_NODES_DIE:
        steps.run(lambda job: count.apply_async([job], queue=steps.queue_of(job)))
    else:
        assert chord([total.s([1, 2]), total.s([4])])(total.s()).get() == 7
        steps.run(send_and_await_previous)
