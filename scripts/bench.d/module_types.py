"""The section json-bloom: documents beside strings, and Bloom filters beside sets. Both sides are
the subject, without syncs, so that the disk hides no difference."""

import contextlib
import json
from typing import Iterator, NamedTuple

from comparison import Target, compare, compare_once, of_slices, rate_row
from element_sizes import Memory, bytes_each
from report import Goal, Row
from sections import CONNECTIONS, Bench, cleaned_up, rotated
from servers import BenchError, Server, encode

DOCUMENT_BYTES = 1000
GROWTH = 10
PIPELINES = (1, 16)
READ, WRITE = "JSON.GET key:{0}", "JSON.SET key:{0} $ "


class Side(NamedTuple):
    server: Server
    command: str  # as kvorum_load takes it
    keys: int


def document(length: int) -> str:
    """An order with items. kvorum_load replaces the first braces of a word by eight digits, so the
    document is an array that begins with those."""
    items = [{"id": 1000 + n, "name": f"article-number-{n:03}", "price": n + 0.99, "stocked": True,
              "tags": ["new", "sale"]} for n in range(length // 100)]
    text = json.dumps(["{0}", {"items": items, "note": "@", "count": 0}], separators=(",", ":"))
    return text.replace("@", "n" * (length + 1 - len(numbered(text, 0))))


def numbered(text: str, number: int) -> str:
    return text.replace("{0}", f"{number:08}")


@contextlib.contextmanager
def started(bench: Bench, *names: str) -> Iterator[list[Server]]:
    with cleaned_up([bench.server(0, name) for name in names]) as servers:
        for server in servers:
            server.start("none")
        yield servers


def fill(side: Side) -> Memory:
    """Returns the memory of a key."""
    return bytes_each(side.server, [encode(numbered(side.command, number).split())
                                    for number in range(side.keys)])


def in_turns(bench: Bench, pipeline: int, *sides: Side) -> list[Target]:
    """One run of kvorum_load has one command, so each slice is a run. The first turn warms up."""
    runs: dict[str, list[Target]] = {side.server.name: [] for side in sides}
    for turn in range(1 + bench.scale.slices // 2):
        for server, command, keys in rotated(sides, turn):
            (target,) = bench.load([server], command=command, keys=keys, pipeline=pipeline,
                                   connections=CONNECTIONS, slice_ms=bench.scale.slice_ms,
                                   seed=1000 * pipeline + turn).results()
            if target["nils"]:
                raise BenchError(f"{command.split()[0]} did not find what was written")
            runs[server.name].append(target)
    return [{"name": name, "slices": [run["slices"][0] for run in each[1:]],
             "generator_busy": max(run["generator_busy"] for run in each[1:])}
            for name, each in runs.items()]


def rate_rows(bench: Bench, section: str, goal: float, *sides: Side) -> list[Row]:
    label = " beside ".join(side.command.split()[0] for side in sides)
    return [rate_row(section, f"{label} P={pipeline}", in_turns(bench, pipeline, *sides),
                     goal=Goal("ratio", at_least=goal)) for pipeline in PIPELINES]


def growth_row(bench: Bench, large: Side, small: Side) -> Row:
    times = of_slices(in_turns(bench, PIPELINES[-1], large, small), lambda one: 1e6 / one["rate"])
    return compare("ten times the size", f"{large.command.split()[0]}, {large.server.name}", "µs",
                   times, goal=Goal("ratio", at_most=GROWTH))


def beside_strings(bench: Bench) -> list[Row]:
    section, keys, text = "document of 1 kB", bench.scale.keys // 10, document(DOCUMENT_BYTES)
    with started(bench, "document", "string") as (documents, strings):
        writes = Side(documents, WRITE + text, keys), Side(strings, "SET key:{0} " + text, keys)
        reads = Side(documents, READ, keys), Side(strings, "GET key:{0}", keys)
        memory = {side.server.name: fill(side) for side in writes}
        rows = [compare_once(section, f"{measure} memory", "B each",
                             {name: getattr(each, measure) for name, each in memory.items()},
                             goal=Goal("ratio", at_most=1.1)) for measure in Memory._fields]
        rows += rate_rows(bench, section, 0.9, *reads)
        return rows + rate_rows(bench, section, 0.6, *writes)


def longer_documents(bench: Bench) -> list[Row]:
    with started(bench, "10 kB", "1 kB") as servers:
        writes = [Side(server, WRITE + document(factor * DOCUMENT_BYTES), bench.scale.keys // 100)
                  for server, factor in zip(servers, (GROWTH, 1))]
        for side in writes:
            fill(side)
        rows = [growth_row(bench, *(side._replace(command=command) for side in writes))
                for command in (READ, "JSON.NUMINCRBY key:{0} $[1].count 1")]
        return [*rows, growth_row(bench, *writes)]


def filters(bench: Bench) -> list[Row]:
    """Items are drawn from so many that nearly every request adds one, and is logged."""
    items, capacity = 10**8, 10 * bench.scale.keys

    def reserved(server: Server, size: int) -> Side:
        with contextlib.closing(server.client()) as client:
            client.command("BF.RESERVE", "seen", 0.01, size)
        return Side(server, "BF.ADD seen item:{0}", items)

    with started(bench, "filter", "set") as (ours, sets):
        rows = rate_rows(bench, "Bloom filter", 0.8, reserved(ours, capacity),
                         Side(sets, "SADD seen item:{0}", items))
    sizes = GROWTH * capacity, capacity
    with started(bench, *(f"capacity {size:,}" for size in sizes)) as servers:
        return [*rows, growth_row(bench, *map(reserved, servers, sizes))]


def json_and_bloom(bench: Bench) -> list[Row]:
    return beside_strings(bench) + longer_documents(bench) + filters(bench)
