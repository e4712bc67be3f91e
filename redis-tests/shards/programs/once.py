"""Sends the manual's transfer twice with one id, and prints both replies. Argument: port."""

import json
import sys
import uuid
from typing import Callable

import redis


def once(send: Callable[[str], list[int]]) -> list[int]:
    request_id = uuid.uuid4().hex
    return send(request_id) + send(request_id)


transfer: Callable[[redis.RedisCluster], list[int]]
# From develop/retries.md: the block with "def transfer(cluster)"

client = redis.RedisCluster(host="127.0.0.1", port=int(sys.argv[1]))
print(json.dumps(transfer(client)))  # noqa: F821
