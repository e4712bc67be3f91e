"""Increments keys with the manual's redis-py client. See ../snippets_test.py."""

import os
import sys

import redis

password = os.environ["PASSWORD"]
# From develop/applications.md: the block with "redis.Redis("

for line in sys.stdin:
    try:
        print(client.incr(line.strip()), flush=True)  # noqa: F821
    except redis.RedisError as error:
        print("error", repr(error), flush=True)
