"""redis_py_client.py write|read: redis-py without Sentinels, for clients.py."""

import itertools
import json
import os
import select
import sys

import redis

KEY = os.environ["KEY"]
FORBIDDEN = [("SADD", KEY, "forbidden"), ("DEL", KEY), ("GET", "other"), ("ACL", "LIST")]


def connect(address):
    host, _, port = address.partition(":")
    return redis.Redis(
        host, int(port), username=os.environ["REDIS_USER"], password=os.environ["REDIS_PASSWORD"],
        ssl=True, ssl_check_hostname=True, ssl_ca_certs=os.environ["TLS_CA"],
        ssl_certfile=os.environ["TLS_CERT"], ssl_keyfile=os.environ["TLS_KEY"], socket_timeout=30)


def goes_on(pause_s):
    return not select.select([sys.stdin], [], [], pause_s)[0]


def write(nodes):
    """Goes to the next node when its own one is gone."""
    node, answered, repeated = next(nodes), 0, 0
    while goes_on(0.01):
        try:
            node.sadd(KEY, answered)
            answered += 1
        except redis.ConnectionError:
            node, repeated = next(nodes), repeated + 1
    print(json.dumps({"answered": answered, "repeated": repeated, "errors": []}))


def read(nodes):
    """Prints the address of each node that has denied all that is forbidden, and served a read."""
    while goes_on(0.03):
        node = next(nodes)
        try:
            for command in FORBIDDEN:
                try:
                    sys.exit(f"{node} has answered {command}: {node.execute_command(*command)}")
                except redis.exceptions.NoPermissionError:
                    pass
            node.scard(KEY)
            print(node.connection_pool.connection_kwargs["host"], flush=True)
        except redis.ConnectionError:  # also -LOADING
            pass


if __name__ == "__main__":
    role = {"write": write, "read": read}[sys.argv[1]]
    role(itertools.cycle(map(connect, os.environ["SENTINELS"].split(","))))
