"""Clients that share a few counters, and the check that what they saw is linearizable."""

import bisect
import collections
import contextlib
import itertools
import random
import threading
import time

from harness.regions import Refused, value_of

KEYS = [f"counter:{number}" for number in range(16)]
PATIENCE_S = 120
TRANSIENT_ERRORS = ("TRYAGAIN", "CLUSTERDOWN", "TIMEOUT", "LOADING", "NOREPLICAS")
Seen = collections.namedtuple("Seen", "key writes value begin end")


class Client(threading.Thread):
    """It repeats a command until it has a reply, and also repeats earlier writes."""

    def __init__(self, name, nodes, seed):
        super().__init__(name=name, daemon=True)
        self.nodes = {node.port: node for node in nodes}
        self.chance = random.Random(f"{seed} {name}")
        self.history, self.failure = [], None
        self.finishing = threading.Event()

    def insist(self, *words):
        port, deadline = None, time.monotonic() + PATIENCE_S
        while True:
            assert time.monotonic() < deadline, f"no shard serves {words}"
            node, port = self.nodes[port or self.chance.choice(list(self.nodes))], None
            try:
                with contextlib.closing(node.endpoint.connect()) as connection:
                    connection.command("CLIENT", "CONSISTENCY", "linearizable")
                    return int(value_of(connection.command(*words)) or 0)
            except Refused as refusal:
                if str(refusal).startswith("MOVED"):
                    port = int(str(refusal).rpartition(":")[2])
                elif not str(refusal).startswith(TRANSIENT_ERRORS):
                    raise
            except OSError:
                pass
            self.finishing.wait(0.002)

    def work(self):
        recent = collections.deque(maxlen=50)
        while not self.finishing.wait(0.002):
            key, writes = self.chance.choice(KEYS), self.chance.random() < 0.5
            begin = time.monotonic()
            request_id = f"{self.name}:{len(self.history)}"
            words = ("ONCE", request_id, "INCR", key) if writes else ("GET", key)
            self.history.append(Seen(key, writes, self.insist(*words), begin, time.monotonic()))
            if writes:
                recent.append((words, self.history[-1].value))
                words, value = self.chance.choice(recent)
                assert self.insist(*words) == value, f"{words} has run twice"

    def run(self):
        try:
            self.work()
        except (AssertionError, Refused) as error:
            self.failure = error


def check_counter(history, final):
    """Each write got its own number, and nothing comes before what had ended when it began."""
    numbers = sorted(each.value for each in history if each.writes)
    assert numbers == list(range(1, final + 1)), f"{len(numbers)} writes have counted to {final}"
    history = sorted(history, key=lambda each: each.end)
    ends = [each.end for each in history]
    highest = list(itertools.accumulate((each.value for each in history), max, initial=0))
    for each in history:
        before = highest[bisect.bisect_left(ends, each.begin)]
        assert before + each.writes <= each.value <= final, f"{each} comes after {before}"
