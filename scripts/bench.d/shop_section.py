"""The section shop: a catalog's queries, indexed writes, memory and a start, beside RediSearch, and
how long other clients wait. Both servers are standalone, do not sync, and get the same requests in
turns, each on one connection."""

import contextlib
import itertools
import math
import random
import statistics
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Callable, Sequence

import search_module
from comparison import compare, compare_once
from module_types import started
from report import Goal, Row, number
from search_indexes import TEXT_BYTES, create, hashes, restart_s
from sections import Bench, Scale, cleaned_up, rotated
from servers import MIB, BenchError, Client, Server, encode
from shop_catalog import QUERY_KINDS, Catalog, QueryKind, Write, distinct_words, key, schema, search
from waits import Request, check_replies, wait_row

SECTION = "shop"
PING, PONG = encode(("PING",)), b"+PONG\r\n"  # marks the end of replies that are not parsed
WRITES_IN_A_BATCH = 1000
OVERWRITTEN_SHARE = 0.1  # of the keys, in each row of overwrites
AGING_ROUNDS = 3
WRITES_PER_S = 1000  # during queries
DICTIONARY_FACTOR = 5  # words, and as many tags, for each key of the catalog
START_GOAL_MB, START_GOAL_S = 1000, 20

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


def write_steadily(server: Server, writes: Sequence[bytes], stop: threading.Event) -> float:
    """Returns the rate that it reached. All writes that are due go out together, so that a server
    with slow queries gets no fewer."""
    endless, sent = itertools.cycle(writes), 0
    with contextlib.closing(server.client()) as client:
        begin = time.monotonic()
        while not stop.wait(1 / WRITES_PER_S):
            due = min(int((time.monotonic() - begin) * WRITES_PER_S) - sent, WRITES_IN_A_BATCH)
            client.pipeline(itertools.islice(endless, due))
            sent += due
        return sent / (time.monotonic() - begin)


class Shop:
    """The same catalog in each server. Only the first may hold it as JSON."""

    def __init__(self, clients: dict[Server, Client], scale: Scale) -> None:
        self._clients = clients
        self._keys = scale.shop_keys
        self._words = scale.shop_words
        self._turns = scale.slices // 2
        self._as_json = {server: scale.shop_json and at == 0 for at, server in enumerate(clients)}
        self._catalog = Catalog(scale.shop_words)

    def _encoded(self, writes: Sequence[Write]) -> dict[Server, list[bytes]]:
        return {server: [write.encoded(as_json) for write in writes]
                for server, as_json in self._as_json.items()}

    def _take_turn(self, turn: int, requests: dict[Server, list[bytes]], in_a_batch: int,
                   rates: Rates) -> None:
        """Adds each server's rate for its requests, waiting for the replies to each batch."""
        for server in rotated(list(self._clients), turn):
            client, count = self._clients[server], len(requests[server])
            batches = [b"".join(requests[server][at:at + in_a_batch]) + PING
                       for at in range(0, count, in_a_batch)]
            begin = time.perf_counter()
            replies = [client.exchange(batch, PONG) for batch in batches]
            rates[server.name].append(count / (time.perf_counter() - begin))
            check_replies(server, b"".join(replies))

    def _no_rates(self) -> Rates:
        return {server.name: [] for server in self._clients}

    def write(self, numbers: Sequence[int], request: Callable[[int], Write]) -> Rates:
        rates = self._no_rates()
        for turn in range(self._turns):
            part = numbers[len(numbers) * turn // self._turns:
                           len(numbers) * (turn + 1) // self._turns]
            if part:
                self._take_turn(turn, self._encoded([*map(request, part)]), WRITES_IN_A_BATCH,
                                rates)
        return rates

    def send(self, requests: Sequence[Request], in_a_batch: int) -> Rates:
        """Each server gets each request once, and a part of them in each turn."""
        rates, size = self._no_rates(), math.ceil(len(requests) / self._turns)
        for turn, at in enumerate(range(0, len(requests), size)):
            encoded = [*map(encode, requests[at:at + size])]
            self._take_turn(turn, dict.fromkeys(self._clients, encoded), in_a_batch, rates)
        return rates

    def fill_row(self) -> Row:
        for server, as_json in self._as_json.items():
            create(self._clients[server], schema(as_json), "JSON" if as_json else "HASH")
        rates = self.write(range(self._keys), self._catalog.product)
        return rate_row(f"filling {self._keys:,} keys of {self._words} words with the index",
                        rates, 2.5)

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

    def query(self, kind: QueryKind, check_totals: bool = True) -> Rates:
        """Each turn has the same queries. Checking their totals also warms the servers up."""
        requests = [kind.draw(self._catalog) for _ in range(kind.in_a_turn)]
        for request in dict.fromkeys(requests if check_totals else ()):
            self._check(request)
        rates, encoded = self._no_rates(), [encode(request) for request in requests]
        for turn in range(self._turns):
            self._take_turn(turn, dict.fromkeys(self._clients, encoded), 1, rates)
        return rates

    def during_writes_row(self) -> Row:
        """The servers' catalogs differ from here on, until all keys are overwritten."""
        numbers = self._catalog.rng.sample(range(self._keys), int(self._keys * OVERWRITTEN_SHARE))
        # Two versions of each product, so that a write changes it however often they repeat.
        writes = self._encoded([*map(self._catalog.product, 2 * numbers)])
        stop = threading.Event()
        with ThreadPoolExecutor(len(writes)) as threads:
            writers = [threads.submit(write_steadily, *each, stop) for each in writes.items()]
            try:
                rates = [self.query(kind, check_totals=False) for kind in QUERY_KINDS]
            finally:
                stop.set()
        row = mean_row(f"queries, geometric mean, during {WRITES_PER_S:,} overwrites/s", rates)
        row.add_note(" beside ".join(f"{each.result():,.0f} writes/s" for each in writers))
        return row

    def memory_row(self) -> Row:
        return compare_once(SECTION, "resident memory", "MiB",
                            {server.name: server.rss_bytes() / MIB for server in self._clients},
                            goal=Goal("ratio", at_most=0.8))


def measure(store: Shop, aged: bool) -> list[Row]:
    filling = store.fill_row()
    rates = [store.query(kind) for kind in QUERY_KINDS]
    memory = store.memory_row()  # before overwrites leave garbage
    rows = [*map(query_row, QUERY_KINDS, rates), mean_row("queries, geometric mean", rates),
            filling, *store.overwrite_rows(), memory, store.during_writes_row()]
    if aged:
        store.age()
        rows.append(mean_row(f"queries, geometric mean, all keys overwritten {AGING_ROUNDS} times",
                             [store.query(kind) for kind in QUERY_KINDS]))
    return rows


def catalog_rows(bench: Bench, servers: list[Server]) -> list[Row]:
    with cleaned_up(servers), contextlib.ExitStack() as connections:
        for server in servers:
            server.start("none")
        clients = {server: connections.enter_context(contextlib.closing(server.client()))
                   for server in servers}
        rows = measure(Shop(clients, bench.scale), bench.scale.shop_aged)
    if bench.scale.shop_json:
        for row in rows:
            row.add_note("JSON documents" + (f"; {row.peer} has hashes with the same content"
                                             if row.peer else ""))
    return rows


def start_rows(bench: Bench, servers: list[Server]) -> list[Row]:
    """With the hashes and the text index of the section search. One server runs at a time."""
    size_mb, seconds = bench.scale.shop_start_mb, {}
    for server in servers:
        with cleaned_up([server]):
            server.start("none")
            with contextlib.closing(server.client()) as client:
                client.pipeline(hashes(size_mb * 10**6 // TEXT_BYTES))
                create(client, "text TEXT")  # last, because only the build at the start counts
            seconds[server.name] = restart_s(server)["index"]
    goal = Goal("ours", at_most=START_GOAL_S * size_mb / START_GOAL_MB)
    return [compare_once(SECTION, f"restart until the index of {size_mb:,} MB of text is ready",
                         "s", seconds, goal=goal if size_mb >= START_GOAL_MB else None)]


def beside_peer(bench: Bench, rows_of: Callable[[Bench, list[Server]], list[Row]]) -> list[Row]:
    peer = search_module.find(bench)
    if not isinstance(peer, str):
        return rows_of(bench, [bench.server(0), peer])
    rows = rows_of(bench, [bench.server(0)])
    for row in rows:
        row.left_out = {search_module.NAME: peer}
    return rows


def dictionary_rows(bench: Bench) -> list[Row]:
    """Requests that walk a large dictionary. Each key has one word, which is also its tag."""
    words = distinct_words(random.Random(1), DICTIONARY_FACTOR * bench.scale.shop_keys)
    word = next(each for each in words if len(each) == 6)
    queries = {"a suffix pattern": f"*{word[-3:]}", "an infix pattern": f"*{word[1:4]}*",
               "a fuzzy word of distance 3": f"%%%{word}%%%"}
    with started(bench, bench.names[0]) as (server,):
        with contextlib.closing(server.client()) as client:
            create(client, "word TEXT NOSTEM tag TAG")
            client.pipeline(encode(("HSET", key(at), "word", each, "tag", each))
                            for at, each in enumerate(words))
            client.command(*search(word))  # waits until the index is up to date
        return [*(wait_row(bench, SECTION, server, f"{label}, {len(words):,} words",
                           [search(query, "TIMEOUT", 0)]) for label, query in queries.items()),
                wait_row(bench, SECTION, server, f"FT.TAGVALS, {len(words):,} tags",
                         [("FT.TAGVALS", "index", "tag")])]


def shop(bench: Bench) -> list[Row]:
    return [*beside_peer(bench, catalog_rows), *dictionary_rows(bench),
            *(beside_peer(bench, start_rows) if bench.scale.shop_start_mb else [])]
