"""The section regions: what local writes cost, when they show elsewhere, memory, and merges."""

import contextlib
import statistics
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Callable

from comparison import Target, compare, compare_once, of_rounds
from region_merges import merges
from region_pair import DELAY_MS, RegionPair, ask, info, region_pair, wait_until, without_regions
from report import Goal, Row
from sections import CONNECTIONS, Bench, rotated
from servers import BenchError, Server

SECTION = "regions"
MARK_INTERVAL_S = 0.005
SAME_LATENCY = 1.1  # what still counts as unchanged


def take_turns(bench: Bench, servers: list[Server], linked: list[RegionPair],
               **load: Any) -> dict[str, list[Target]]:
    """Each turn is a load of its own. Its warm-up fills the link, so the receiver works during all
    of the measured slice, and the next turn begins when the receiver is done."""
    turns: dict[str, list[Target]] = {server.name: [] for server in servers}
    for turn in range(max(2, bench.scale.slices // 6)):
        for server in rotated(servers, turn):
            turns[server.name] += bench.load(
                [server.view(timed=True)], keys=bench.scale.keys // 10, connections=CONNECTIONS,
                warmup_slices=1, slice_ms=bench.scale.slice_ms, seed=turn + 1, **load).results()
            for pair in linked:
                if pair.near is server:
                    pair.settle()
    return turns


def write_rows(label: str, turns: dict[str, list[Target]], pipeline: int, cut: bool) -> list[Row]:
    """`turns` has a region first, and then the node without regions."""
    def row(what: str, unit: str, figure: Callable[[Target], float], **more: Any) -> Row:
        return compare(SECTION, label + what, unit, of_rounds(turns, figure), **more)

    rows = [row("", "/s", lambda one: one["rate"], higher_is_better=True,
                goal=Goal("ratio", at_least=0.7)),
            row(": the writer's processor time", "µs",
                lambda one: one["process_ns"] / one["requests"] / 1000)]
    if pipeline == 1:
        rows.append(row(": p50", "ms", lambda one: one["latency_us"]["p50"] / 1000,
                        goal=Goal("ratio", at_most=SAME_LATENCY)))
        rows.append(row(": p99", "ms", lambda one: one["latency_us"]["p99"] / 1000))
    if cut:
        rows[0].add_note("no receiver shares the processor")
    return rows


def local_writes(bench: Bench, plain: Server, linked: list[RegionPair]) -> list[Row]:
    rows = []
    with region_pair(bench, "shared, link cut") as alone:
        alone.cut_and_wait()
        regions = [pair.near for pair in (*linked, alone)]
        for workload in ("set", "incr"):
            for pipeline in (1, 16):
                turns = take_turns(bench, [*regions, plain], linked, workload=workload,
                                   key_prefix=workload, pipeline=pipeline)
                for region in regions:
                    rows += write_rows(f"{workload.upper()} P={pipeline}, {region.name}",
                                       {each.name: turns[each.name] for each in (region, plain)},
                                       pipeline, cut=region is alone.near)
    return rows


def delays_of_marks(pair: RegionPair, seconds: float) -> list[float]:
    """Counts a key up in one region, and reads it every millisecond in the other. Returns the
    milliseconds from each reply until the other region has shown that count."""
    answered: list[float] = []
    shown: list[float] = []

    def write() -> None:
        end = time.monotonic() + seconds
        with contextlib.closing(pair.near.client()) as client:
            while time.monotonic() < end:
                client.command("INCR", "mark")
                answered.append(time.monotonic())
                time.sleep(MARK_INTERVAL_S)

    deadline = time.monotonic() + seconds + 60
    with ThreadPoolExecutor() as pool, contextlib.closing(pair.far.client()) as reader:
        writer = pool.submit(write)
        while not writer.done() or len(shown) < len(answered):
            if time.monotonic() > deadline:
                raise BenchError("writes do not show in the other region")
            count = int(reader.command("GET", "mark") or 0)
            shown += [time.monotonic()] * (count - len(shown))
            time.sleep(0.001)
        writer.result()
    return [1000 * (there - here) for here, there in zip(answered, shown)]


def visibility(bench: Bench, pair: RegionPair, full_rate: float) -> Row:
    rate = int(full_rate / 2)
    load = bench.load([pair.near], workload="set", key_prefix="set", keys=bench.scale.keys // 10,
                      connections=CONNECTIONS, rate=rate, slice_ms=600_000)
    try:
        delays = delays_of_marks(pair, bench.scale.baseline_ms / 2000)
    finally:
        load.stop()
    load.results()
    pair.check_equal()
    return compare_once(SECTION, f"visible in the other region, {pair.near.name}: p99", "ms",
                        {pair.near.name: statistics.quantiles(delays, n=100)[-1]},
                        goal=Goal("ours", at_most=DELAY_MS + 50),
                        note=f"at {rate:,} SET/s; median {statistics.median(delays):.0f} ms")


def bytes_at_rest(bench: Bench) -> Row:
    """The first half of the keys also fills the buffers and the cache of the log, so only the
    growth by the second half counts. The tables' memory is exact; all that is allocated varies by
    a few bytes for a key."""
    keys = max(bench.scale.keys // 2, 250_000)
    with region_pair(bench, "shared") as pair, without_regions(bench) as plain:
        def at_rest(server: Server) -> bool:
            figures = info(server)
            return figures["region_bases"] == figures["region_history_bytes"] == "0"

        used = []
        for prefix in ("a", "b"):
            bench.load([pair.near, plain], workload="set", order="sequential", key_prefix=prefix,
                       keys=keys, requests=keys, connections=CONNECTIONS, pipeline=16,
                       slice_ms=0).results()
            pair.settle()
            wait_until(lambda: at_rest(pair.near), "history and bases are freed")
            time.sleep(1.1)  # the pool of entries is emptied every second
            used.append([info(each, "memory") for each in (pair.near, plain)])
        if ask(pair.far, "DBSIZE") != 2 * keys:
            raise BenchError("keys are missing in the other region")
    (ours, theirs), allocated = (
        [(int(after[field]) - int(before[field])) / keys for before, after in zip(*used)]
        for field in ("used_memory_dataset", "used_memory"))
    return compare_once(SECTION, "memory for a shared key at rest", "B/key",
                        {"shared": ours, plain.name: theirs},
                        goal=Goal("ours", at_most=theirs + 0.5),
                        note=f"allocated: {allocated[0]:.0f} and {allocated[1]:.0f} B/key")


def regions(bench: Bench) -> list[Row]:
    with without_regions(bench) as plain, region_pair(bench, "home", shared=False) as home, \
            region_pair(bench, "shared") as shared:
        rows = local_writes(bench, plain, [home, shared])
        rates = {row.label: row.ours for row in rows}
        rows += [visibility(bench, pair, rates[f"SET P=1, {pair.near.name}"])
                 for pair in (home, shared)]
    return [*rows, bytes_at_rest(bench), *merges(bench)]
