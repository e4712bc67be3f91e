"""What the programs with a list of nodes share. See ../hung_node_test.py."""

import os
import sys

import redis

login = {}
if os.path.exists("ca.crt"):
    login = dict(
        username="shop", password=os.environ["PASSWORD"],
        ssl=True, ssl_ca_certs="ca.crt", ssl_certfile="client.crt", ssl_keyfile="client.key")


def serve(increment):
    for line in sys.stdin:
        try:
            print(increment(line.strip()), flush=True)
        except redis.RedisError as error:
            print("error", repr(error), flush=True)
