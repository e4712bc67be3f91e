"""Clients that write in one region each, and a ledger of what was acknowledged to them.

Every write has a request id, and is sent again within its region until it is answered. So no
outcome stays unknown, and the ledger says exactly what the regions have to hold in the end.
"""

import contextlib
import random
import threading
import time
from collections import Counter

from harness.regions import Refused, value_of

# After these a client may try again.
PASSING = ("TRYAGAIN", "CLUSTERDOWN", "NOREPLICAS", "LOADING", "TIMEOUT")
PAUSE_S = 0.005
SESSION_S = 86_400  # longer than any clock is wrong
KEYS = 4  # of each kind that all clients write


class Ledger:
    """Of one client. Values and elements are unique."""

    def __init__(self):
        self.writes = 0
        self.sums = Counter()  # by (key, field); None: a string
        self.own = {}  # keys that only this client writes; None: deleted
        self.contested = {}  # its last value of keys that all write
        self.added, self.removed = set(), set()  # (key, member)
        self.pushed, self.popped = set(), set()  # (key, element)
        self.journal = []
        self.reads_elsewhere = 0


class Client(threading.Thread):
    def __init__(self, name, region, seed):
        super().__init__(name=name, daemon=True)
        self.ledger = Ledger()
        self.failure = None
        self.finishing = threading.Event()
        self._region = region
        self._random = random.Random(f"{seed} {name}")
        self._connection = None
        self._serial = 0

    def run(self):
        try:
            while not self.finishing.wait(PAUSE_S):
                self._step()
        except Exception as error:
            self.failure = error

    def _step(self):
        self._random.choice([self._count, self._session, self._contest, self._set, self._list])()

    def _unique(self):
        self._serial += 1
        return f"{self.name}.{self._serial}".encode()

    def _key(self, kind):
        return f"{kind}:{self._random.randrange(KEYS)}".encode()

    def _ask(self, *words):
        while True:
            try:
                self._connection = (self._connection
                                    or self._random.choice(self._region.nodes).endpoint.connect())
                return value_of(self._connection.command(*words))
            except Refused as error:
                assert str(error).startswith(PASSING), f"{words}: {error}"
            except OSError:
                pass
            if self._connection:
                self._connection.close()
            self._connection = None
            time.sleep(10 * PAUSE_S)

    def _write(self, *words):
        reply = self._ask("ONCE", self._unique(), *words)
        self.ledger.writes += 1
        return reply

    def _count(self):
        amount, field = self._random.randint(-5, 20), self._key("field")
        key, field, words = self._random.choice([
            (self._key("counter"), None, ["INCRBY", amount]),
            (self._key("totals"), field, ["HINCRBY", field, amount]),
            (self._key("scores"), field, ["ZINCRBY", amount, field])])
        self._write(words[0], key, *words[1:])
        self.ledger.sums[key, field] += amount

    def _session(self):
        key = self._key(f"session:{self.name}")
        shown = self._ask("GET", key)
        assert shown == self.ledger.own.get(key), f"{key} is {shown}, not {self.ledger.own}"
        chance = self._random.random()
        if chance < 0.2:
            self._write("DEL", key)
            self.ledger.own[key] = None
        elif chance < 0.4:
            self._write("EXPIRE", key, SESSION_S)
        else:
            value = self._unique() + b" " * self._random.randrange(2000)
            self._write("SET", key, value, "EX", SESSION_S)
            self.ledger.own[key] = value

    def _contest(self):
        key, value = self._key("contested"), self._unique()
        self._write("SET", key, value)
        self.ledger.contested[key] = value

    def _set(self):
        key = self._key("set")
        if self._random.random() < 0.6:
            member = self._unique()
            self._write("SADD", key, member)
            self.ledger.added.add((key, member))
        elif (member := self._write("SPOP", key)) is not None:
            self.ledger.removed.add((key, member))

    def _list(self):
        key, element, chance = self._key("queue"), self._unique(), self._random.random()
        if chance < 0.2:
            self._write("RPUSH", "journal", element)
            self.ledger.journal.append(element)
        elif chance < 0.7:
            self._write(self._random.choice(["LPUSH", "RPUSH"]), key, element)
            self.ledger.pushed.add((key, element))
        elif (element := self._write(self._random.choice(["LPOP", "RPOP"]), key)) is not None:
            self.ledger.popped.add((key, element))


class Traveller(Client):
    """Writes in its region, and expects to read that in another one at once: by a token, or
    without one where quorums overlap."""

    def __init__(self, name, region, seed, nodes_elsewhere, with_token):
        super().__init__(name, region, seed)
        self._nodes_elsewhere = nodes_elsewhere
        self._with_token = with_token

    def _step(self):
        key = f"trips:{self.name}".encode()
        trips = self._write("INCR", key)
        self.ledger.sums[key, None] += 1
        commands = [["GET", key]]
        if self._with_token:
            # The read brings the write into the token even on a new connection.
            connection = None
            while connection is not self._connection:
                self._ask("GET", key)
                connection = self._connection
                token = self._ask("CLIENT", "TOKEN")
            commands.insert(0, ["CLIENT", "TOKEN", token])
        node = self._random.choice(self._nodes_elsewhere)
        try:
            with contextlib.closing(node.endpoint.connect()) as elsewhere:
                shown = [value_of(elsewhere.command(*command)) for command in commands][-1]
        except Refused as error:
            assert str(error).startswith(PASSING), f"{commands} at {node.name}: {error}"
        except OSError:
            pass
        else:
            assert shown == b"%d" % trips, f"{node.name} shows {shown} for {key}, not {trips}"
            self.ledger.reads_elsewhere += 1
