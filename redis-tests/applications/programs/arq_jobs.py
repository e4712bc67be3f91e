"""Enqueues jobs for arq, or with the argument `work` runs them.

arq enqueues under WATCH, and takes a nil from EXEC to mean that the job exists already.
"""

import asyncio
import dataclasses
import sys

import steps
from arq import Worker, create_pool
from arq.connections import RedisSettings


def settings(url):
    # The default of 1 s is too short for a busy machine.
    return dataclasses.replace(RedisSettings.from_dsn(url), conn_timeout=60)


async def note_done(_context, job):
    steps.note("done", job)


async def work():
    await Worker([note_done], redis_settings=settings(steps.URLS[1]), poll_delay=0.05).async_run()


def enqueue_jobs():
    loop = asyncio.new_event_loop()
    pool = loop.run_until_complete(create_pool(settings(steps.URLS[0])))

    async def enqueue(job):
        assert await pool.enqueue_job("note_done", job), "arq has dropped the job"

    # Without a pause, so that a hand-over is likely to come between a WATCH and its EXEC.
    steps.run(lambda job: loop.run_until_complete(enqueue(job)), pause_s=0)


if sys.argv[1:] == ["work"]:
    asyncio.run(work())
else:
    enqueue_jobs()
