"""Adds 0, 1, 2 ... to sets, and prints each number or its error. Arguments: ports, keys."""

import itertools
import sys
import time

import redis
from redis.cluster import ClusterNode, RedisCluster

ports, *keys = sys.argv[1:]
client = RedisCluster(
    startup_nodes=[ClusterNode("127.0.0.1", int(port)) for port in ports.split(",")],
    # Version 4.3 fails, with Redis too, when it asks a node for the slots that it has lost.
    # Versions 4.4 to 6 drop a startup node that fails, and need this option to get it back.
    dynamic_startup_nodes=redis.VERSION >= (4, 4),
)
for number, key in enumerate(itertools.cycle(keys)):
    try:
        client.sadd(key, number)
        print(number, flush=True)
    except Exception as error:
        print(type(error).__name__, repr(str(error)), flush=True)
    time.sleep(0.05)
