"""The section shop: a catalog's queries, indexed writes and memory, beside RediSearch. Both servers
are standalone, do not sync, and get the same requests in turns, each on one connection."""

import contextlib
import statistics
import time
from typing import Any, Callable, Sequence

import search_module
from comparison import compare, compare_once
from report import Goal, Row, number
from search_indexes import create
from sections import Bench, cleaned_up, rotated
from servers import MIB, BenchError, Client, Server, encode
from shop_catalog import FIELDS, QUERY_KINDS, Catalog, QueryKind, Request

SECTION = "shop"
PING, PONG = encode(("PING",)), b"+PONG\r\n"  # marks the end of replies that are not parsed
WRITES_IN_A_BATCH = 1000
OVERWRITTEN_SHARE = 0.1  # of the keys, in each row of overwrites
AGING_ROUNDS = 3

Rates = dict[str, list[float]]  # by the server's name, for each turn


def total(request: Request, reply: list[Any]) -> object:
    """What both servers must agree on. For a facet it is the size of each group, without names:
    either may put equal groups first."""
    return reply[0] if request[0] == "FT.SEARCH" else [group[-1] for group in reply[1:]]


def rate_row(label: str, rates: Rates, goal: float) -> Row:
    return compare(SECTION, label, "/s", rates, higher_is_better=True,
                   goal=Goal("ratio", at_least=goal))


def mean_row(label: str, kinds: Sequence[Rates]) -> Row:
    means = {name: [statistics.geometric_mean(turn) for turn in zip(*(k[name] for k in kinds))]
             for name in kinds[0]}
    return rate_row(label, means, 5)


def query_row(kind: QueryKind, rates: Rates) -> Row:
    row = rate_row(kind.label, rates, 2)
    row.add_note(" beside ".join(f"{number(1e6 / rate)} µs"
                                 for rate in (row.ours, row.theirs) if rate))
    return row


class Shop:
    """The same catalog in each server."""

    def __init__(self, clients: dict[Server, Client], keys: int, turns: int) -> None:
        self._clients = clients
        self._keys = keys
        self._turns = turns
        self._catalog = Catalog()

    def _take_turn(self, turn: int, batches: Sequence[bytes], count: int, rates: Rates) -> None:
        """Adds each server's rate for `count` requests, waiting for the replies to each batch."""
        marked = [batch + PING for batch in batches]
        for server in rotated(list(self._clients), turn):
            client = self._clients[server]
            begin = time.perf_counter()
            replies = [client.exchange(batch, PONG) for batch in marked]
            rates[server.name].append(count / (time.perf_counter() - begin))
            for reply in replies:  # in the catalog, no value begins with a minus
                if (at := (b"\n" + reply).find(b"\n-")) >= 0:
                    error = reply[at + 1:].splitlines()[0].decode(errors="replace")
                    raise BenchError(f"{server.name} answers {error}")

    def _no_rates(self) -> Rates:
        return {server.name: [] for server in self._clients}

    def write(self, numbers: Sequence[int], request: Callable[[int], bytes]) -> Rates:
        rates = self._no_rates()
        for turn in range(self._turns):
            part = numbers[len(numbers) * turn // self._turns:
                           len(numbers) * (turn + 1) // self._turns]
            if part:
                batches = [b"".join(map(request, part[at:at + WRITES_IN_A_BATCH]))
                           for at in range(0, len(part), WRITES_IN_A_BATCH)]
                self._take_turn(turn, batches, len(part), rates)
        return rates

    def fill_row(self) -> Row:
        for client in self._clients.values():
            create(client, FIELDS)
        rates = self.write(range(self._keys), self._catalog.product)
        return rate_row(f"filling {self._keys:,} keys with the index", rates, 2.5)

    def overwrite_rows(self) -> list[Row]:
        catalog, count = self._catalog, int(self._keys * OVERWRITTEN_SHARE)
        return [rate_row(f"overwriting {what}",
                         self.write(catalog.rng.sample(range(self._keys), count), request), 2.5)
                for what, request in (("one number", catalog.new_price),
                                      ("all fields", catalog.product))]

    def age(self) -> None:
        for _ in range(AGING_ROUNDS):
            self.write(self._catalog.rng.sample(range(self._keys), self._keys),
                       self._catalog.product)

    def _check(self, request: Request) -> None:
        totals = {server.name: total(request, client.command(*request))
                  for server, client in self._clients.items()}
        ours, *others = totals.values()
        if any(other != ours for other in others):
            raise BenchError(f"the totals of {' '.join(map(str, request))} differ: {totals}")

    def query(self, kind: QueryKind) -> Rates:
        """Each turn has the same queries. Checking their totals also warms the servers up."""
        requests = [kind.draw(self._catalog) for _ in range(kind.in_a_turn)]
        for request in dict.fromkeys(requests):
            self._check(request)
        rates, encoded = self._no_rates(), [encode(request) for request in requests]
        for turn in range(self._turns):
            self._take_turn(turn, encoded, len(encoded), rates)
        return rates

    def memory_row(self) -> Row:
        return compare_once(SECTION, "resident memory", "MiB",
                            {server.name: server.rss_bytes() / MIB for server in self._clients},
                            goal=Goal("ratio", at_most=0.8))


def measure(store: Shop, aged: bool) -> list[Row]:
    filling = store.fill_row()
    rates = [store.query(kind) for kind in QUERY_KINDS]
    memory = store.memory_row()  # before overwrites leave garbage
    rows = [*map(query_row, QUERY_KINDS, rates), mean_row("queries, geometric mean", rates),
            filling, *store.overwrite_rows(), memory]
    if aged:
        store.age()
        rows.append(mean_row(f"queries, geometric mean, all keys overwritten {AGING_ROUNDS} times",
                             [store.query(kind) for kind in QUERY_KINDS]))
    return rows


def shop(bench: Bench) -> list[Row]:
    peer = search_module.find(bench)
    servers = [bench.server(0)] + ([] if isinstance(peer, str) else [peer])
    with cleaned_up(servers), contextlib.ExitStack() as connections:
        for server in servers:
            server.start("none")
        clients = {server: connections.enter_context(contextlib.closing(server.client()))
                   for server in servers}
        rows = measure(Shop(clients, bench.scale.shop_keys, bench.scale.slices // 2),
                       bench.scale.shop_aged)
    if isinstance(peer, str):
        for row in rows:
            row.left_out = {search_module.NAME: peer}
    return rows
