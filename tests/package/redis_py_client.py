"""A client as clients.py describes it. It goes to the next node when its own one is gone."""

import itertools
import json
import sys
import time

import redis

settings = json.loads(sys.argv[1])
number = 1
for host in itertools.cycle(settings["hosts"]):
    client = redis.Redis(host, settings["port"], password=settings["password"], socket_timeout=30)
    try:
        while True:
            client.sadd(settings["key"], number)
            print(number, flush=True)
            number += 1
            time.sleep(0.01)
    except redis.ConnectionError:
        time.sleep(0.05)
