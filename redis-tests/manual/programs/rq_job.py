"""Runs one job of RQ, and prints its result. See ../advice_test.py."""

import os

import redis  # noqa: F401
import rq

password = os.environ["PASSWORD"]
# From develop/applications.md: the block with "redis.Redis("

queue = rq.Queue(connection=client)  # noqa: F821
job = queue.enqueue("operator.mul", 2, 5)
rq.SimpleWorker([queue], connection=queue.connection).work(burst=True, logging_level="ERROR")
print(job.return_value())
