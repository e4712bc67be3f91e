"""Runs the recipe for retries with the manual's client. See ../advice_test.py."""

import os
import time  # noqa: F401
import uuid  # noqa: F401

import redis

password = os.environ["PASSWORD"]
# From develop/applications.md: the block with "redis.Redis("
# From develop/retries.md: the block with "def once("

deposit(client)  # noqa: F821
_, received = transfer(client)  # noqa: F821

password = "wrong"
# From develop/applications.md: the block with "redis.Redis("
try:
    deposit(client)  # noqa: F821
except (redis.AuthenticationError, redis.ResponseError):
    print(received)
