"""The section shard-search: the queries of the section shop at three shards, beside one cluster
with the same products. Each shard has as many products as that section."""

import binascii
import contextlib
import statistics
import time
from collections.abc import Sequence
from typing import NamedTuple

from comparison import compare
from report import Goal, Row
from search_indexes import create
from sections import Bench, cleaned_up, rotated
from servers import Client, Server, encode
from shard_sections import ALL_SLOTS, SHARDS, form_deployment
from shop_catalog import COMMON, QUERY_KINDS, Catalog, QueryKind, schema
from shop_section import PING, PONG
from waits import Request, check_replies

SECTION = "shard-search"
SINGLE = "one cluster"
MANY_MATCHES_US = 1000  # from this processor time at one cluster on, the goal holds
KEYS_IN_A_BATCH = 10_000


def aggregate(label: str, steps: str) -> QueryKind:
    return QueryKind(
        label, lambda shop: ("FT.AGGREGATE", "index", shop.word(COMMON), *steps.split()), 2
    )


KINDS = (
    *QUERY_KINDS,
    aggregate("mean price by brand", "GROUPBY 1 @brand REDUCE AVG 1 @price"),
    aggregate("median price by category", "GROUPBY 1 @category REDUCE QUANTILE 2 @price 0.5"),
    aggregate("sorted by an expression", "APPLY @price*2 AS twice SORTBY 1 @twice"),
    aggregate("all rows", "LOAD 2 @__key @price"),
)


class Side(NamedTuple):
    servers: Sequence[Server]
    clients: Sequence[Client]

    def run(self, requests: Sequence[Request]) -> tuple[float, float]:
        """The processor time of all servers and the wait, in microseconds for each request."""
        before_s, begin_s = sum(each.cpu_s() for each in self.servers), time.perf_counter()
        for request in requests:
            check_replies(self.servers[0], self.clients[0].exchange(encode(request) + PING, PONG))
        wait_s = time.perf_counter() - begin_s
        cpu_s = sum(each.cpu_s() for each in self.servers) - before_s
        return 1e6 * cpu_s / len(requests), 1e6 * wait_s / len(requests)


def fill(shards: Side, single: Side, catalog: Catalog, keys: int) -> None:
    slots = ALL_SLOTS[1] + 1
    owners: dict[int, int] = {}
    ports = [server.port for server in shards.servers]
    for first, last, (_, port, *_), *_ in shards.clients[0].command("CLUSTER", "SLOTS"):
        owners |= dict.fromkeys(range(first, last + 1), ports.index(port))
    for side in (shards, single):
        create(side.clients[0], schema(as_json=False))
    for first in range(0, keys, KEYS_IN_A_BATCH):
        writes = map(catalog.product, range(first, min(first + KEYS_IN_A_BATCH, keys)))
        placed = [
            (owners[binascii.crc_hqx(each.key.encode(), 0) % slots], each.encoded(as_json=False))
            for each in writes
        ]
        single.clients[0].pipeline(request for _, request in placed)
        for index, client in enumerate(shards.clients):
            client.pipeline(request for owner, request in placed if owner == index)


def measure(sides: dict[str, Side], catalog: Catalog, kind: QueryKind, turns: int) -> list[Row]:
    cpu_us: dict[str, list[float]] = {name: [] for name in sides}
    wait_us: dict[str, list[float]] = {name: [] for name in sides}
    for turn in range(1 + turns):
        requests = [kind.draw(catalog) for _ in range(kind.in_a_turn)]
        for name in rotated(list(sides), turn):
            cpu, wait = sides[name].run(requests)
            if turn > 0:  # the first warms up
                cpu_us[name].append(cpu)
                wait_us[name].append(wait)
    row = compare(SECTION, f"{kind.label}, processor time", "µs", cpu_us)
    if statistics.median(cpu_us[SINGLE]) < MANY_MATCHES_US:
        return [row, compare(SECTION, f"{kind.label}, wait", "µs", wait_us)]
    row.goal = Goal("ratio", at_most=1.3)
    return [row]


def shard_search(bench: Bench) -> list[Row]:
    with cleaned_up([bench.server(0) for _ in range(SHARDS + 1)]) as servers:
        *shards, single = servers
        form_deployment(shards, "none", (), slots_of_first=())
        single.start("none")
        with contextlib.ExitStack() as stack:
            clients = [stack.enter_context(contextlib.closing(each.client())) for each in servers]
            sides = {single.name: Side(shards, clients[:-1]), SINGLE: Side([single], clients[-1:])}
            catalog = Catalog(bench.scale.shop_words)
            fill(sides[single.name], sides[SINGLE], catalog, SHARDS * bench.scale.shop_keys)
            turns = bench.scale.slices // 2
            rows = [row for kind in KINDS for row in measure(sides, catalog, kind, turns)]
    return rows
