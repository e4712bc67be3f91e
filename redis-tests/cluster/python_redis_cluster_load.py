#!/usr/bin/python3
"""redis-py's client for Redis Cluster adds 0, 1, 2 ... to sets for as long as its input is open.

Started by redis_cluster_test.py.
"""

import argparse
import json
import select
import sys
import traceback

import redis
from redis.cluster import RedisCluster

IS_4_3 = redis.VERSION < (4, 4)


def connect(options: argparse.Namespace) -> RedisCluster:
    login = {
        "username": "shop",
        "password": "shop-password",
        "ssl": True,
        "ssl_ca_certs": f"{options.tls}/ca.crt",
        "ssl_certfile": f"{options.tls}/client.crt",
        "ssl_keyfile": f"{options.tls}/client.key",
    }
    return RedisCluster(
        host="127.0.0.1",
        port=options.port,
        **(login if options.tls else {}),
        read_from_replicas=True,
        # Only version 4.3 pauses after a refused connection. Later ones ignore even the backoff of
        # a Retry there, so an election takes many attempts.
        cluster_error_retry_attempts=50 if IS_4_3 else 5000,
        # Version 4.3 fails, with Redis too, when it asks a node for the slots that it has lost.
        # Versions 4.4 to 6 drop a startup node that fails, and need this option to get it back.
        dynamic_startup_nodes=not IS_4_3,
    )


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("--port", type=int, required=True)
    parser.add_argument("--key", required=True, help="one, or several with commas")
    parser.add_argument("--tls", help="a folder of certificates; it then logs in as shop")
    options = parser.parse_args()
    client = connect(options)
    keys = options.key.split(",")
    answered = 0
    errors = []
    while not select.select([sys.stdin], [], [], 0)[0]:
        key = keys[answered % len(keys)]
        try:
            client.sadd(key, answered)
            if not client.sismember(key, answered):
                errors.append(f"{answered} was added and is not there")
            answered += 1
        except IndexError:
            # Version 4.3 keeps the old role of a promoted replica, and then finds no master.
            client = connect(options)
        except Exception:  # pylint: disable=broad-except
            errors.append(traceback.format_exc(limit=-2, chain=False))
    print(json.dumps({"answered": answered, "errors": errors}))
    return 0


if __name__ == "__main__":
    sys.exit(main())
