"""The section `slot-move`: one shard gives all its slots to another, while a client writes."""

import contextlib
import time
from collections.abc import Callable
from dataclasses import dataclass
from operator import attrgetter

from comparison import compare, compare_once, of_rounds
from report import Goal, Row
from sections import Bench, cleaned_up
from servers import BenchError, ReplyError, Server, redis_program
from shard_sections import ALL_SLOTS, ask, form_deployment, form_redis_cluster

SECTION = "moving slots"
DURABILITY = "always"
KEY = "large"
Fill = Callable[[Bench, Server, int], None]


@dataclass
class Measured:
    seconds: float
    wait_ms: float  # the longest, redirections included
    extra_percent: float  # the higher peak of the two sides, beyond the sender's memory before


def fill_keys(bench: Bench, server: Server, size: int) -> None:
    bench.fill([server], size)


def fill_hash(_bench: Bench, server: Server, size: int) -> None:
    script = "for i = ARGV[1], ARGV[2] do redis.call('HSET', KEYS[1], 'field:' .. i, ARGV[3]) end"
    for first in range(0, size, 20_000):
        ask(server, "EVAL", script, 1, KEY, first + 1, min(size, first + 20_000), "x" * 32)


def check_move(sender: Server) -> None:
    flat = ask(sender, "CLUSTER", "GETSLOTMIGRATIONS")[0]
    move = dict(zip(flat[::2], flat[1::2], strict=True))
    if move["state"] == "failed":
        raise BenchError(f"{sender.name} could not move its slots: {move['message']}")


def watch_move(servers: list[Server]) -> Measured:
    """Until the receiver has taken a write. The sender's memory includes its forked children."""
    sender, receiver = servers
    before = peak = sender.quick_rss_bytes()
    longest_s, owner, writes = 0.0, 0, 0
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(contextlib.closing(each.client())) for each in servers]
        target = ask(receiver, "CLUSTER", "MYID")
        begin = time.monotonic()
        ask(sender, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", *ALL_SLOTS, "NODE", target)
        while owner == 0:
            asked = time.monotonic()
            while True:
                try:
                    clients[owner].command("HSET", KEY, "probe", writes)
                    break
                except ReplyError as error:
                    if "MOVED" not in str(error):
                        raise
                    owner = 1 - owner
            answered = time.monotonic()
            longest_s = max(longest_s, answered - asked)
            writes += 1
            children = 0
            if writes % 200 == 0:
                check_move(sender)
                children = sender.child_copies_bytes()
            peak = max(peak, sender.quick_rss_bytes() + children, receiver.quick_rss_bytes())
            time.sleep(0.001)
    return Measured(answered - begin, 1000 * longest_s, 100 * (peak / before - 1))


def measure(bench: Bench, index: int, fill: Fill, size: int) -> Measured:
    with cleaned_up([bench.server(index), bench.server(index)]) as servers:
        if redis_program(bench.templates[index]):
            form_redis_cluster(servers, DURABILITY)
        else:
            form_deployment(servers, DURABILITY, ())
        fill(bench, servers[0], size)
        ask(servers[0], "HSET", KEY, "probe", 0)
        held = ask(servers[0], "DBSIZE"), ask(servers[0], "HLEN", KEY)
        measured = watch_move(servers)
        if (ask(servers[1], "DBSIZE"), ask(servers[1], "HLEN", KEY)) != held:
            raise BenchError(f"{servers[1].name} has not received everything")
        return measured


def can_move_slots(bench: Bench, index: int) -> bool:
    with cleaned_up([bench.server(index)]) as (server,):
        server.start("none")
        return ask(server, "COMMAND", "INFO", "cluster|migrateslots")[0] is not None


def slot_move(bench: Bench) -> list[Row]:
    able = [index for index in range(len(bench.names)) if can_move_slots(bench, index)]
    rows = []
    for fill, size, what in (
        (fill_keys, bench.scale.keys, "keys"),
        (fill_hash, 2 * bench.scale.keys, "fields of one hash"),
    ):
        rounds: dict[str, list[Measured]] = {bench.names[index]: [] for index in able}
        for index in able * bench.scale.repeats:
            rounds[bench.names[index]].append(measure(bench, index, fill, size))
        for label, unit, field, goal in (
            ("longest wait", "ms", "wait_ms", Goal("ours", at_most=50)),
            ("more memory", "%", "extra_percent", Goal("ours", at_most=10)),
            ("time", "s", "seconds", Goal("ratio", at_most=1)),
        ):
            figures = of_rounds(rounds, attrgetter(field))
            rows.append(compare(SECTION, f"{size:,} {what}: {label}", unit, figures, goal=goal))
        large = measure(bench, 0, fill, 10 * size)
        for label, unit, ours, other_name, other in (
            ("time", "s", large.seconds, "in proportion", 10 * rows[-1].ours),
            ("longest wait", "ms", large.wait_ms, "a tenth", rows[-3].ours),
        ):
            both = {bench.names[0]: ours, other_name: other}
            rows.append(compare_once(SECTION, f"{10 * size:,} {what}: {label}", unit, both))
    return rows
