#!/usr/bin/python3
"""redis-py asks the nodes for the master. See README.md."""

import json
import os
import select
import sys
from typing import Any, Dict

import redis
from redis.sentinel import Sentinel

PAUSE_S = 0.01


def connection_options() -> Dict[str, Any]:
    options: Dict[str, Any] = {
        "username": os.environ.get("REDIS_USER"),
        "password": os.environ.get("REDIS_PASSWORD"),
    }
    if "TLS_CA" in os.environ:
        options.update(
            ssl=True,
            ssl_check_hostname=True,
            ssl_ca_certs=os.environ["TLS_CA"],
            ssl_certfile=os.environ.get("TLS_CERT"),
            ssl_keyfile=os.environ.get("TLS_KEY"),
        )
    return options


def main() -> int:
    key = os.environ["KEY"]
    addresses = [address.rpartition(":") for address in os.environ["SENTINELS"].split(",")]
    sentinel = Sentinel(
        [(host, int(port)) for host, _, port in addresses],
        # By default, version 7.4 tries a dead Sentinel for seconds before it asks the next one.
        sentinel_kwargs={**connection_options(), "retry": None},
        **connection_options(),
    )
    master = sentinel.master_for(os.environ["SENTINEL_NAME"], client_name=key)
    answered = repeated = 0
    errors = []
    while not select.select([sys.stdin], [], [], PAUSE_S)[0]:
        try:
            master.sadd(key, answered)
            answered += 1
        except redis.ConnectionError:
            repeated += 1
        except redis.RedisError as error:
            errors.append(f"{type(error).__name__}: {error}")
    print(json.dumps({"answered": answered, "repeated": repeated, "errors": errors}))
    return 0


if __name__ == "__main__":
    sys.exit(main())
