"""A Lock of redis-py excludes a client of another node, is handed over, and is held to the end."""

import steps
from redis import Redis
from redis.exceptions import LockNotOwnedError

clients = [Redis.from_url(url) for url in steps.URLS]
held = {}


def step(number):
    first, second = (client.lock(f"lock:{number}", timeout=3600) for client in clients)
    assert first.acquire(blocking=False), "a new lock was refused"
    assert not second.acquire(blocking=False), "two holders"
    try:
        first.extend(60)
        first.release()
    except LockNotOwnedError as error:
        raise AssertionError("the lock was lost") from error
    assert second.acquire(blocking=False), "a released lock was refused"
    held[number] = second


steps.run(step, lambda number: held[number].owned())
