"""Clients that write new keys all the time, and remember which writes were acknowledged."""

import itertools
import threading
import time

import redis

from namespace import wait_until

WRITERS = 4


def connect(host, timeout=10, **login):
    return redis.Redis(host, socket_timeout=timeout, socket_connect_timeout=timeout,
                       decode_responses=True, **login)


def answers(client):
    try:
        return client.ping()
    except (redis.ConnectionError, redis.TimeoutError):
        return False


def longest_gap(times, since):
    later = [since, *sorted(each for each in times if each > since)]
    return max(second - first for first, second in zip(later, later[1:]))


class Writers:
    def __init__(self, host, client=connect, **login):
        self._connect = client
        self.reconnect(host, **login)
        # For each writer, (key, time of the acknowledgement). A key's value is its name.
        self._acknowledged = [[] for _ in range(WRITERS)]
        self._stop = threading.Event()
        self._threads = [threading.Thread(target=self._write, args=[number], daemon=True)
                         for number in range(WRITERS)]
        for thread in self._threads:
            thread.start()

    def reconnect(self, host, **login):
        self._target = {"host": host, **login}

    def stop(self):
        self._stop.set()
        for thread in self._threads:
            thread.join()

    def wait_for_writes(self):
        now = time.monotonic()
        wait_until("every writer has written again",
                   lambda: all(keys and keys[-1][1] > now for keys in self._acknowledged))

    def longest_pauses(self, since):
        """The longest time in which no writer had an answer, and the longest of a single writer."""
        times = [[at for _, at in keys] for keys in self._acknowledged]
        return (longest_gap(itertools.chain(*times), since),
                max(longest_gap(each, since) for each in times))

    def missing(self):
        """Reads every acknowledged key. Returns the acknowledgement time of each that is wrong."""
        written = dict(itertools.chain(*map(list, self._acknowledged)))
        keys = list(written)
        values = []
        client = self._connect(**self._target)
        # kube-proxy follows the pods' readiness with a delay.
        wait_until("the Service answers", lambda: answers(client))
        for start in range(0, len(keys), 1000):
            values += client.mget(keys[start:start + 1000])
        return {key: written[key] for key, value in zip(keys, values) if value != key}

    def _write(self, number):
        target = None
        keys = (f"shop:{number}:{count}" for count in itertools.count())
        while not self._stop.wait(0.01):
            if target is not self._target:
                target = self._target
                client = self._connect(timeout=1, **target)
            key = next(keys)
            try:
                client.set(key, key)
                self._acknowledged[number].append((key, time.monotonic()))
            except (redis.RedisError, OSError):
                # The next attempt lets the Service choose a pod again.
                target = None
