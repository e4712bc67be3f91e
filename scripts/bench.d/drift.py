"""The section drift: values grow, and a few old ones keep the pages of their size class in use."""

import contextlib
import time
from typing import Callable, Iterator, NamedTuple

from comparison import compare_once
from report import Goal, Row
from sections import Bench, cleaned_up
from servers import MIB, Client, ReplyError, Server, encode, redis_program

FIXED_MIB = 32  # the part of memory-limit that is for the process itself
KEY_BYTES = 50  # about what a key takes beside its value
CACHE_LENGTHS = (100, 220, 440, 840)
HOT_ONE_IN = 25
# All servers know the last use of a key to the second, so the cache is replaced over several.
CACHE_STEP_S = 8
THINNED_LENGTHS = (100, 170, 270, 400, 600, 840)
THINNED_STEP_MIB = 110
# By default the peers accept 100 MB of waste, which is more than the data here.
PEER_DEFRAG = ("activedefrag", "yes", "active-defrag-ignore-bytes", "10mb")


class Scenario(NamedTuple):
    name: str
    limit_mib: int
    steps: Callable[[Client, float], Iterator[None]]  # takes the share; yields after each step


class Figures(NamedTuple):
    peak_mib: float
    resident_mib: float
    used_mib: float
    pause_ms: float
    idle_pause_ms: float
    slice_ms: float


def maxmemory(client: Client) -> int:
    return int(client.info("memory")["maxmemory"])


def write(client: Client, length: int, numbers: range) -> list[str]:
    keys = [f"key:{length}:{number:08}" for number in numbers]
    client.pipeline(encode(("SET", key, "v" * length)) for key in keys)
    return keys


def cache_steps(client: Client, _share: float) -> Iterator[None]:
    """Each step writes as much as the cache holds. The hot keys of all steps are read on."""
    client.command("CONFIG", "SET", "maxmemory-policy", "allkeys-lru")
    reads: list[bytes] = []
    for length in CACHE_LENGTHS:
        count = maxmemory(client) // (length + KEY_BYTES) // CACHE_STEP_S
        for second in range(CACHE_STEP_S):
            end = time.monotonic() + 1
            client.pipeline(reads)
            keys = write(client, length, range(second * count, (second + 1) * count))
            reads += [encode(("GET", key)) for key in keys[::HOT_ONE_IN]]
            time.sleep(max(0, end - time.monotonic()))
        yield


def thinning_steps(client: Client, share: float) -> Iterator[None]:
    for length in THINNED_LENGTHS:
        count = int(share * THINNED_STEP_MIB * MIB / (length + KEY_BYTES))
        keys = write(client, length, range(count))
        client.pipeline(encode(("DEL", *keys[first:first + 9])) for first in range(0, count, 10))
        yield


SCENARIOS = (Scenario("LRU cache", 256, cache_steps),
             Scenario("9 in 10 deleted", 512, thinning_steps))


def longest_ping_ms(client: Client, seconds: float) -> float:
    longest_s, end = 0.0, time.monotonic() + seconds
    while (begin := time.monotonic()) < end:
        client.command("PING")
        longest_s = max(longest_s, time.monotonic() - begin)
        time.sleep(0.0001)
    return longest_s * 1000


def measure_pauses(client: Client, seconds: float) -> tuple[float, float]:
    """The longest PING, and the longest slice of defragmenting in whole milliseconds."""
    client.command("CONFIG", "SET", "latency-monitor-threshold", 1)
    client.command("LATENCY", "RESET")
    ping_ms = longest_ping_ms(client, seconds)
    slices = client.command("LATENCY", "HISTORY", "active-defrag-cycle")
    return ping_ms, max((ms for _, ms in slices), default=0)


def play(bench: Bench, server: Server, client: Client, scenario: Scenario) -> Figures:
    """Pauses are measured between the steps, where only the server's own work causes them."""
    rest_s = bench.scale.drift_rest_s
    idle_ms = longest_ping_ms(client, rest_s)
    rests = [measure_pauses(client, rest_s)
             for _ in scenario.steps(client, bench.scale.drift_share)]
    pauses, slices = zip(*rests, measure_pauses(client, rest_s))
    return Figures(server.take_peak_rss_bytes() / MIB, server.rss_bytes() / MIB,
                   int(client.info("memory")["used_memory"]) / MIB, max(pauses), idle_ms,
                   max(slices) + 1)  # LATENCY rounds down


def scenario_rows(bench: Bench, scenario: Scenario) -> list[Row]:
    """The peers get the maxmemory that the subject derives from its limit."""
    limit_mib = FIXED_MIB + max(64, int((scenario.limit_mib - FIXED_MIB) * bench.scale.drift_share))
    figures: dict[str, Figures] = {}
    left_out = {}
    data_bytes = limit_mib * MIB // 2  # if the subject is no kvorum
    for index, template in enumerate(bench.templates):
        with cleaned_up([bench.server(index)]) as (server,):
            is_redis = redis_program(template) is not None
            server.more_flags = (["--maxmemory", str(data_bytes)] if is_redis
                                 else ["--memory-limit", f"{limit_mib}mb"])
            server.start("none")
            with contextlib.closing(server.client()) as client:
                try:
                    if is_redis:
                        client.command("CONFIG", "SET", *PEER_DEFRAG)
                except ReplyError:
                    if index == 0:
                        raise
                    left_out[server.name] = "built without activedefrag"
                    continue
                if index == 0:
                    data_bytes = maxmemory(client)
                figures[server.name] = play(bench, server, client, scenario)

    def row(label: str, unit: str, figure: Callable[[Figures], float], most: float = 0) -> Row:
        return compare_once(f"drift, {scenario.name}", label, unit,
                            {name: figure(each) for name, each in figures.items()},
                            goal=Goal("ours", at_most=most) if most else None, left_out=left_out)

    return [row("peak resident size", "MiB", lambda f: f.peak_mib, limit_mib),
            row("resident size at the end", "MiB", lambda f: f.resident_mib,
                1.3 * figures[bench.names[0]].used_mib + FIXED_MIB),
            row("used memory at the end", "MiB", lambda f: f.used_mib),
            row("resident / used", "×", lambda f: f.resident_mib / f.used_mib),
            row("longest pause between the steps", "ms", lambda f: f.pause_ms, 2),
            row("longest defragmenting slice, rounded up", "ms", lambda f: f.slice_ms, 2),
            row("longest pause of the empty server", "ms", lambda f: f.idle_pause_ms)]


def drift(bench: Bench) -> list[Row]:
    return [row for scenario in SCENARIOS for row in scenario_rows(bench, scenario)]
