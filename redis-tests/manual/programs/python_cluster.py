"""Increments keys with the manual's cluster client of redis-py. See ../hung_node_test.py."""

import redis
from listed import login, serve  # noqa: F401
from redis.cluster import ClusterNode, RedisCluster  # noqa: F401

# From develop/applications.md: the block with "RedisCluster("

client = connect()  # noqa: F821


def increment(key):
    """The manual tells users of version 4.3 to connect again."""
    global client
    try:
        return client.incr(key)
    except (IndexError, redis.exceptions.RedisClusterException) as error:
        if redis.VERSION >= (4, 4):
            raise
        client = connect()  # noqa: F821
        return f"error {error!r}"


serve(increment)
