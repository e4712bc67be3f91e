"""Increments keys with the manual's Sentinel client of redis-py. See ../hung_node_test.py."""

import redis  # noqa: F401
from listed import login, serve  # noqa: F401

# From develop/sentinel.md: the block with "redis.Sentinel("

serve(client.incr)  # noqa: F821
