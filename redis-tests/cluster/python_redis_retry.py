#!/usr/bin/python3
"""Runs the manual's recipe for redis-py. Started by request_id_test.py: port, rounds."""

import sys
import time
import uuid

import redis

# From develop/retries.md: the block with "def once("

if __name__ == "__main__":
    connection = redis.Redis(host="127.0.0.1", port=int(sys.argv[1]), retry=None)
    for _ in range(int(sys.argv[2])):
        print(deposit(connection), *transfer(connection))
