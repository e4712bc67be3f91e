"""The sections `shards` and `shard-cost`: one shard of a deployment under load.

It owns all slots, so that the load's keys need no hash tag and are hashed whole. A node does the
same work for a key whichever other slots it owns."""

import contextlib
import time
from collections.abc import Iterator, Sequence
from typing import Any

import sections
from comparison import compare_once
from report import Goal, Row
from sections import Bench, cleaned_up, throughput
from servers import READY_LIMIT_S, BenchError, Server, free_port, redis_program

SHARDS = 3
ALL_SLOTS = (0, 16383)


def ask(server: Server, *words: object) -> Any:
    with contextlib.closing(server.client()) as client:
        return client.command(*words)


def form_redis_cluster(servers: list[Server], durability: str) -> None:
    for server in servers:
        bus = free_port()
        server.more_flags = ["--cluster-enabled", "yes", "--cluster-port", str(bus)]
        server.start(durability)
        ask(servers[0], "CLUSTER", "MEET", "127.0.0.1", server.port, bus)
    ask(servers[0], "CLUSTER", "ADDSLOTSRANGE", *ALL_SLOTS)
    deadline = time.monotonic() + READY_LIMIT_S
    while not all("cluster_state:ok" in ask(server, "CLUSTER", "INFO") for server in servers):
        if time.monotonic() > deadline:
            raise BenchError(f"{servers[0].name} forms no cluster in {READY_LIMIT_S} s")
        time.sleep(0.05)


def form_deployment(
    servers: list[Server],
    durability: str,
    wrapper: Sequence[str],
    slots_of_first: Sequence[object] = ("SLOTS", *ALL_SLOTS),
) -> None:
    """Without `slots_of_first` the slots are divided evenly."""
    addresses = [f"127.0.0.1:{server.port}" for server in servers]
    for server, address in zip(servers, addresses, strict=True):
        server.more_flags = f"--shard-secret bench --cluster-id bench --peers 1={address}".split()
        server.start(durability, wrapper if server is servers[0] else ())
    ask(servers[0], "SHARD", "CREATE", addresses[0], *slots_of_first, *addresses[1:])


@contextlib.contextmanager
def loaded_shard(
    bench: Bench, index: int, count: int, durability: str, wrapper: Sequence[str] = ()
) -> Iterator[Server]:
    """The first of `count` shards of one node each. With a count of 1 it is an ordinary node."""
    with cleaned_up([bench.server(index) for _ in range(count)]) as servers:
        if count == 1:
            servers[0].start(durability, wrapper)
        elif redis_program(bench.templates[index]):
            form_redis_cluster(servers, durability)
        else:
            form_deployment(servers, durability, wrapper)
        yield servers[0]


def shards(bench: Bench) -> list[Row]:
    rows = []
    for workload, durability, goal in (("get", "none", 1.5), ("set", "always", 2.0)):
        with contextlib.ExitStack() as stack:
            servers = [
                stack.enter_context(loaded_shard(bench, index, SHARDS, durability))
                for index in range(len(bench.names))
            ]
            bench.fill(servers, bench.scale.keys)
            rows.append(throughput(bench, servers, "one of three shards", workload, 16, goal)[0])
    return rows


def instructions(bench: Bench, count: int, durability: str, workload: str) -> float:
    by_perf = sections.instruction_counter(bench) is sections.count_with_perf
    output = bench.workspace.path / f"callgrind.{count}.{workload}"
    wrapper = () if by_perf else sections.callgrind_wrapper(output)
    with loaded_shard(bench, 0, count, durability, wrapper) as server:
        bench.fill([server], sections.COUNTED_KEYS)
        if by_perf:
            return float(sections.perf_count(bench, server, workload))
        return float(sections.callgrind_count(bench, server, workload, output))


def shard_cost(bench: Bench) -> list[Row]:
    rows = []
    goal = Goal("ratio", at_most=1.08)
    for workload, durability in (("get", "none"), ("set", "always")):
        plain = instructions(bench, 1, durability, workload)
        for count in (2, 8):
            sharded = instructions(bench, count, durability, workload)
            label = f"{workload.upper()} P=16, {count} shards"
            figures = {bench.names[0]: sharded, "no shards": plain}
            rows.append(compare_once("instructions with shards", label, "", figures, goal=goal))
    return rows
