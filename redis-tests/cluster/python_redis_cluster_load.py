#!/usr/bin/python3
"""redis-py's client for Redis Cluster adds 0, 1, 2 ... to a set for as long as its input is open.

Started by redis_cluster_test.py.
"""

import argparse
import json
import select
import sys
import traceback

import redis
from redis.cluster import RedisCluster


def connect(port: int) -> RedisCluster:
    return RedisCluster(
        host="127.0.0.1",
        port=port,
        read_from_replicas=True,
        # Version 7.4 does not pause after a refused connection, so an election takes many attempts.
        cluster_error_retry_attempts=5000 if redis.VERSION >= (7,) else 50,
        # Version 4.3 fails, with Redis too, when it asks a node for the slots that it has lost.
        dynamic_startup_nodes=False,
    )


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("--port", type=int, required=True)
    parser.add_argument("--key", required=True)
    options = parser.parse_args()
    client = connect(options.port)
    answered = 0
    errors = []
    while not select.select([sys.stdin], [], [], 0)[0]:
        try:
            client.sadd(options.key, answered)
            if not client.sismember(options.key, answered):
                errors.append(f"{answered} was added and is not there")
            answered += 1
        except IndexError:
            # Version 4.3 keeps the old role of a promoted replica, and then finds no master.
            client = connect(options.port)
        except Exception:  # pylint: disable=broad-except
            errors.append(traceback.format_exc(limit=-2, chain=False))
    print(json.dumps({"answered": answered, "errors": errors}))
    return 0


if __name__ == "__main__":
    sys.exit(main())
