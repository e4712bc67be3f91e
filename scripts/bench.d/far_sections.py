"""Two sections on imitated rented machines. far-follower: a write through a follower beside
the same at the leader. busy-leader: writes while the leader's disk has other work."""

import contextlib
import time
from typing import Any, Callable

from cloud_cluster import in_the_cloud
from cloud_sections import (ARRIVING, FEW_KEYS, SYNC_MS, configure_all, milliseconds, ratio_row,
                            run)
from follower_sections import a_follower, offset_of, wait_until_in_step
from report import Row
from sections import CONNECTIONS, Bench

FAR_SYNC_MS, FAR_ROUND_TRIP_MS = 20, 10
FAR_LOADS: dict[str, dict[str, Any]] = {
    "one client": {"connections": 1},
    f"{CONNECTIONS} clients": {"connections": CONNECTIONS},
    "20 arrivals a second": {"rate": 20, **ARRIVING},
    "500 arrivals a second": {"rate": 500, **ARRIVING},
}
VALUE_BYTES = 1000
KEYS_PER_THOUSAND = 300  # of the usual number, which gives 300 MB


def far_follower(bench: Bench) -> list[Row]:
    rows = []
    with in_the_cloud(bench, 0, FAR_SYNC_MS, FAR_ROUND_TRIP_MS) as cluster:
        leader, follower = a_follower(cluster)
        for label, load in FAR_LOADS.items():
            through, at_leader = run(bench, [follower, leader], workload="set", **load)
            rows.append(ratio_row(f"SET through a follower, {label}, p50",
                                  milliseconds(through, "p50"), "at the leader",
                                  milliseconds(at_leader, "p50"), 1.1))
    return rows


def busy_leader(bench: Bench) -> list[Row]:
    keys = bench.scale.keys * KEYS_PER_THOUSAND // 1000
    writes = {"workload": "set", "rate": 2000, **ARRIVING}
    with in_the_cloud(bench, 0, SYNC_MS) as cluster:
        leader, follower = a_follower(cluster)
        configure_all(cluster, "snapshot-wal-size", 0, "snapshot-interval", 0)
        bench.load([leader], workload="set", order="sequential", keys=keys, requests=keys,
                   key_prefix="long:", value_size=VALUE_BYTES, connections=8, pipeline=64,
                   slice_ms=0).results()
        wait_until_in_step(follower, offset_of(leader))
        quiet, = run(bench, [leader], **writes)

        def during(what: str, work: Callable[[], object]) -> Row:
            load = bench.load([leader], keys=FEW_KEYS, slice_ms=600_000, **writes)
            work()
            load.stop()
            busy, = load.results()
            return ratio_row(f"SET while the leader {what}, p99", milliseconds(busy, "p99"),
                             "quiet", milliseconds(quiet, "p99"), 2)

        def take_snapshot() -> None:
            with contextlib.closing(leader.client()) as client:
                client.command("BGREWRITEAOF")
                while client.info("persistence")["aof_rewrite_in_progress"] != "0":
                    time.sleep(0.05)

        def fill_follower() -> None:
            follower.kill()
            follower.remove_data()
            follower.data_dir.mkdir()
            follower.launch("always", follower.wrapper)
            wait_until_in_step(follower, offset_of(leader))

        return [during("fills a follower from its log", fill_follower),
                during("takes a snapshot", take_snapshot),
                during("fills a follower from that snapshot", fill_follower)]
