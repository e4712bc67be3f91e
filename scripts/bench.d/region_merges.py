"""Regions that were apart: merging their backlogs, and the section absence."""

import os
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from comparison import compare_once
from load import Load
from region_pair import RegionPair, ask, info, region_pair, wait_until, without_regions
from report import Goal, Row
from sections import CONNECTIONS, Bench
from servers import BenchError, Server

MIB = 1 << 20
PROBE_RATE = 100  # so low that a request finds a free connection, and waits only for itself
SLOWEST_MERGE = 5000  # records/s of a merge that is not given up
PIPELINE = 16


def write(bench: Bench, server: Server, requests: int, **load: Any) -> Load:
    return bench.load([server], requests=requests, connections=CONNECTIONS, pipeline=PIPELINE,
                      slice_ms=0, **load)


def longest_plain_sync_ms(path: Path, done: threading.Event) -> float:
    """What the machine alone makes a synced write wait."""
    longest = 0.0
    with open(path, "wb", buffering=0) as file:
        while not done.wait(1 / PROBE_RATE):
            begin = time.monotonic()
            os.pwrite(file.fileno(), bytes(4096), 0)
            os.fdatasync(file.fileno())
            longest = max(longest, time.monotonic() - begin)
    path.unlink()
    return 1000 * longest


def merge_rows(bench: Bench, pair: RegionPair, section: str, label: str,
               records: int) -> list[Row]:
    """Heals the link. The time runs from then until both regions show all writes. Meanwhile each
    has clients that write at a steady rate."""
    leaders = (pair.near, pair.far)
    for server in leaders:
        ask(server, "SADD", "ends", server.name)
    term = int(info(pair.near, "quorum")["term"])
    probes = [bench.load([server], workload="set", key_prefix=f"probe{i}", keys=1000,
                         connections=CONNECTIONS, rate=PROBE_RATE, slice_ms=36_000_000)
              for i, server in enumerate(leaders)]
    merged = threading.Event()
    pool = ThreadPoolExecutor()
    plain = pool.submit(longest_plain_sync_ms, pair.near.data_dir.with_name("sync-probe"), merged)
    try:
        pair.heal()
        begin = time.monotonic()
        for server in leaders:
            wait_until(lambda: ask(server, "SCARD", "ends") == len(leaders)
                       and info(server)["region_merging"] == "0",
                       "the backlog is merged", 60 + records / SLOWEST_MERGE)
        seconds = time.monotonic() - begin
    finally:
        for probe in probes:
            probe.stop()
        merged.set()
        pool.shutdown()
    longest_ms = max(probe.results()[0]["latency_us"]["max"] for probe in probes) / 1000
    elections = max(int(info(server, "quorum")["term"]) for server in pair.near_nodes) - term
    wait_until(lambda: ask(pair.far, "REGION", "WAIT", 1, 1000) == 1, "the last writes arrive")
    pair.check_equal()
    rows = [compare_once(section, label, "records/s", {label: records / seconds},
                         higher_is_better=True, goal=Goal("ours", at_least=200_000),
                         note=f"{records:,} records in {seconds:.2f} s"),
            compare_once(section, f"{label}: longest wait of a client", "ms", {label: longest_ms},
                         goal=Goal("ours", at_most=50),
                         note=f"a plain file's longest sync meanwhile: {plain.result():.0f} ms")]
    if len(pair.near_nodes) > 1:
        rows.append(compare_once(section, f"{label}: elections", "", {label: elections},
                                 goal=Goal("ours", at_most=0)))
    return rows


def merges(bench: Bench) -> list[Row]:
    """Both regions write at the same time, so nearly every record is late where it arrives."""
    records, rows = bench.scale.missed_records // 2, []
    for label, three_nodes, workload, keys in (
            ("merge SETs of many keys", False, "set", records),
            ("merge INCRs of one key", False, "incr", 1),
            ("merge SETs of many keys, three nodes", True, "set", records)):
        with region_pair(bench, "near", three_nodes=three_nodes) as pair:
            pair.cut_and_wait()
            loads = [write(bench, server, records, workload=workload, keys=keys, seed=seed)
                     for seed, server in enumerate((pair.near, pair.far), 1)]
            written = [load.results()[0]["requests"] for load in loads]
            rows += merge_rows(bench, pair, "regions", label, min(written))
            if workload == "incr":
                (counter,) = ask(pair.far, "KEYS", "key*")
                if int(ask(pair.far, "GET", counter)) != sum(written):
                    raise BenchError("the counter is not the sum of the increments")
    return rows


def peak_mib(server: Server) -> float:
    with open(f"/proc/{server.pid}/status", encoding="ascii") as status:
        return next(int(line.split()[1]) for line in status if line.startswith("VmHWM")) / 1024


def watch_backlog(server: Server, load: Load) -> tuple[int, float, float]:
    """Waits for the load, which fails on any refusal. Returns its writes, and the seconds for which
    the room would last from the middle of the load: as the server said, and by the growth since."""
    looks = []
    with ThreadPoolExecutor() as pool:
        running = pool.submit(load.results)
        while not running.done():
            looks.append((time.monotonic(), info(server)))
            time.sleep(0.1)
        writes = running.result()[0]["requests"]
    then, middle = looks[len(looks) // 2]
    growth = int(info(server)["region_backlog_bytes"]) - int(middle["region_backlog_bytes"])
    lasts_s = int(middle["region_backlog_room_bytes"]) * (time.monotonic() - then) / max(1, growth)
    return writes, float(middle["region_backlog_room_seconds"]), lasts_s


def absence(bench: Bench) -> list[Row]:
    """One region writes on while the other is away. That one has changed the same keys."""
    keys, section = bench.scale.keys, "absence"
    with without_regions(bench) as plain:
        bench.fill([plain], keys)
        data = {"the data alone": peak_mib(plain)}
    with region_pair(bench, "near") as pair:
        bench.fill([pair.near], keys)
        pair.settle()
        pair.cut_and_wait()
        write(bench, pair.far, keys // 10, workload="set", keys=keys, seed=2).results()
        wait_until(lambda: info(pair.near)["region_backlog_room_seconds"] != "-1",
                   "the room is estimated")
        load = write(bench, pair.near, bench.scale.absence_writes, workload="set", keys=keys)
        writes, said_s, lasts_s = watch_backlog(pair.near, load)
        backlog_mib = int(info(pair.near)["region_backlog_bytes"]) / MIB
        rows = [compare_once(section, "peak memory while the other is away", "MiB",
                             {"near": peak_mib(pair.near), **data},
                             note=f"{writes:,} writes, none refused; a backlog of "
                             f"{backlog_mib:,.0f} MiB"),
                compare_once(section, "the room lasts, as estimated", "s",
                             {"near": said_s, "by the growth since": lasts_s})]
        rows += merge_rows(bench, pair, section, "merge after the absence", writes)
        return rows + [compare_once(section, f"peak memory of the region that {what}", "MiB",
                                    {what: peak_mib(server), **data})
                       for what, server in (("stayed", pair.near), ("returned", pair.far))]
