"""redis-py with its defaults prints a channel's messages, and publishes each line of its input.

See ../outage_test.py.
"""

import sys
import threading
import time

import redis

url, channel = sys.argv[1:]
client = redis.Redis.from_url(url, decode_responses=True)


def publish() -> None:
    for line in sys.stdin:
        try:
            client.publish(channel, line.strip())
        except redis.RedisError as error:
            print(repr(error), file=sys.stderr, flush=True)


print("started", flush=True)
threading.Thread(target=publish, daemon=True).start()
while True:
    try:
        with client.pubsub(ignore_subscribe_messages=True) as subscriber:
            subscriber.subscribe(channel)
            for message in subscriber.listen():
                print(message["data"], flush=True)
    except redis.ConnectionError:  # redis-py leaves a closed connection to the program
        time.sleep(0.1)
