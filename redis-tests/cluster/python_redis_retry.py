#!/usr/bin/python3
"""The retry of docs/develop/retries.md, with redis-py. Run by request_id_test.py: port, rounds."""

import sys
import time
import uuid

import redis

# example: begin
AGAIN = ("TIMEOUT", "TRYAGAIN", "CLUSTERDOWN", "NOREPLICAS")


def once(send):
    request_id = uuid.uuid4().hex
    deadline = time.monotonic() + 60  # well within request-id-ttl
    while time.monotonic() < deadline:
        try:
            return send(request_id)
        except (redis.ConnectionError, redis.TimeoutError):
            pass
        except redis.ResponseError as error:
            if not any(code in str(error) for code in AGAIN):
                raise
        time.sleep(0.05)
    raise TimeoutError("outcome unknown")


def deposit(client):
    return once(lambda id: client.execute_command("ONCE", id, "INCRBY", "alice", 10))


def transfer(client):
    def send(id):
        transaction = client.pipeline().execute_command("ONCE", id)
        return transaction.decrby("alice", 10).incrby("bob", 10).execute()[1:]

    return once(send)
# example: end


if __name__ == "__main__":
    connection = redis.Redis(host="127.0.0.1", port=int(sys.argv[1]))
    for _ in range(int(sys.argv[2])):
        print(deposit(connection), *transfer(connection))
