"""Celery's tasks, and the program that sends them. The server is broker and result backend."""

import steps
from celery import Celery, chord

URL = steps.URLS[0 if __name__ == "__main__" else 1]
app = Celery("celery_jobs", broker=URL, backend=URL)
app.conf.update(
    task_default_queue="live",
    task_publish_retry=False,  # a retry after a lost reply would enqueue the task twice
)


@app.task(ignore_result=True)
def count(job):
    steps.note("done", job)


@app.task
def total(numbers):
    return sum(numbers)


if __name__ == "__main__":
    if not steps.FAILOVERS:
        assert chord([total.s([1, 2]), total.s([4])])(total.s()).get() == 7
    steps.run(lambda job: count.apply_async([job], queue=steps.queue_of(job)))
