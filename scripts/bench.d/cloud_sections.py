"""The section cloud: waits on imitated rented machines, beside the least that they could be, and
beside the peers with WAITAOF."""

import contextlib
import os
import signal
import statistics
import time
from typing import Any, Iterator

from cloud_cluster import ROUND_TRIP_MS, TMPFS, in_the_cloud, set_sync_ms, with_rented_disk
from clusters import Cluster
from comparison import Target, compare, latency_row
from follower_sections import a_follower
from load import Load, Spread
from report import Goal, Row
from sections import CONNECTIONS, Bench
from servers import READY_LIMIT_S, BenchError, Server, Workspace
from write_sections import with_waitaof

SECTION = "imitated cloud"
SYNC_MS = 4
WRITE_GOALS = {2000: 1.25, 20_000: 1.5}  # by arrivals a second: the median over the minimum
ARRIVING = {"arrivals": "random", "connections": 500}  # a peer's connection has one write at a time
UNEQUAL_SYNCS_MS = (1, 1, 8)
FEW_KEYS = 10_000


def ratio_row(label: str, ours_ms: float, other: str, other_ms: float, most: float) -> Row:
    return Row(SECTION, label, "ms", ours_ms, other_ms, Spread.of([ours_ms / other_ms]),
               goal=Goal("ratio", at_most=most), peer=other)


def milliseconds(target: Target, figure: str) -> float:
    return float(target["latency_us"][figure]) / 1000


def run(bench: Bench, servers: list[Server], **options: Any) -> list[Target]:
    """For about as long as a row of GET or SET, in slices that outlast a queue's growth."""
    usual = {"keys": FEW_KEYS, "slices": 3, "slice_ms": bench.scale.slice_ms * 8}
    return list(bench.load(servers, **(usual | options)).results())


@contextlib.contextmanager
def background_load(bench: Bench, server: Server, **options: Any) -> Iterator[None]:
    """Requests arrive at the server meanwhile."""
    load: Load = bench.load([server], keys=FEW_KEYS, slice_ms=600_000, **ARRIVING, **options)
    try:
        time.sleep(bench.scale.slice_ms * 8 / 1000)
        yield
    finally:
        load.stop()
    load.results()


def write_rows(bench: Bench, clusters: list[Cluster]) -> Iterator[Row]:
    leaders, lacking = with_waitaof(clusters)
    for rate, goal in WRITE_GOALS.items():
        targets = run(bench, leaders, workload="set", rate=rate, **ARRIVING)
        label = f"SET, {rate:,} arrivals a second,"
        yield ratio_row(f"{label} p50", milliseconds(targets[0], "p50"), "a sync and a round trip",
                        SYNC_MS + ROUND_TRIP_MS, goal)
        for percentile in ("p50", "p99"):
            yield latency_row(SECTION, label, targets, percentile,
                              left_out=dict.fromkeys(lacking, "no WAITAOF"))


def read_rows(bench: Bench, cluster: Cluster) -> Iterator[Row]:
    leader, follower = a_follower(cluster)
    with background_load(bench, leader, command="SET brief:{0} v PX 20", rate=2000):
        hit, miss = (milliseconds(run(bench, [leader], workload="get", key_prefix=prefix, rate=1000,
                                      slices=1, **ARRIVING)[0], "p50")
                     for prefix in ("key:", "not:"))
    yield ratio_row("GET of a missing key while others expire, p50", miss, "a hit", hit, 1.1)
    target, = run(bench, [follower], workload="get", connections=CONNECTIONS, slices=1)
    yield ratio_row(f"GET at a follower, {CONNECTIONS} clients, p50", milliseconds(target, "p50"),
                    "a round trip", ROUND_TRIP_MS, 1.3)


def snapshots_taken(server: Server) -> int:
    with contextlib.closing(server.client()) as client:
        return int(client.info("persistence")["rdb_saves"])


def configure_all(cluster: Cluster, *names_and_values: object) -> None:
    for server in cluster.servers:
        with contextlib.closing(server.client()) as client:
            client.command("CONFIG", "SET", *names_and_values)


def snapshot_row(bench: Bench, cluster: Cluster) -> Row:
    """From when all nodes are due until each has written one."""
    leader = cluster.wait_until_complete()
    configure_all(cluster, "snapshot-wal-size", 0)
    bench.fill([leader], bench.scale.keys)
    writes = {"workload": "set", "rate": 2000, **ARRIVING}
    quiet, = run(bench, [leader], **writes)
    before = {server: snapshots_taken(server) for server in cluster.servers}
    load = bench.load([leader], keys=FEW_KEYS, slice_ms=600_000, **writes)
    configure_all(cluster, "snapshot-changes", 1, "snapshot-interval", 5)
    deadline = time.monotonic() + READY_LIMIT_S
    while any(snapshots_taken(server) == taken for server, taken in before.items()):
        if time.monotonic() > deadline:
            raise BenchError(f"a node has written no snapshot in {READY_LIMIT_S} s")
        time.sleep(0.05)
    load.stop()
    busy, = load.results()
    configure_all(cluster, "snapshot-interval", 0)
    return ratio_row("SET while every node has a snapshot due, p99", milliseconds(busy, "p99"),
                     "without snapshots", milliseconds(quiet, "p99"), 2)


def standalone_save_row(bench: Bench) -> Row:
    """A standalone node has no other disk that could answer meanwhile."""
    with contextlib.closing(Workspace(TMPFS)) as workspace:
        server = Server(workspace, bench.names[0], bench.templates[0], bench.build_dir)
        server.start("always", with_rented_disk(bench, server, SYNC_MS))
        bench.fill([server], bench.scale.keys)
        writes = {"workload": "set", "rate": 2000, **ARRIVING}
        quiet, = run(bench, [server], **writes)
        load = bench.load([server], keys=FEW_KEYS, slice_ms=600_000, **writes)
        with contextlib.closing(server.client()) as client:
            client.command("SAVE")
        load.stop()
        busy, = load.results()
    return ratio_row("SET at a standalone node during SAVE, p99", milliseconds(busy, "p99"),
                     "without snapshots", milliseconds(quiet, "p99"), 2)


def silent_leader_row(bench: Bench, cluster: Cluster) -> Row:
    """The longest wait of a follower's writers. No connection ends, as when a machine is lost."""
    with contextlib.closing(cluster.servers[0].client()) as client:
        timeout_ms = int(client.command("CONFIG", "GET", "election-timeout-ms")[1])
    pauses = []
    for _ in range(bench.scale.failovers // 2):
        leader, follower = a_follower(cluster)
        load = bench.load([follower], workload="set", keys=FEW_KEYS, connections=8,
                          slice_ms=5 * timeout_ms)
        time.sleep(timeout_ms / 1000)
        os.kill(leader.pid, signal.SIGSTOP)
        try:
            pauses.append(milliseconds(load.results()[0], "max"))
        finally:
            os.kill(leader.pid, signal.SIGCONT)
        time.sleep(timeout_ms / 1000)  # until it knows that it no longer leads
    return ratio_row("pause of writes after the leader goes silent", statistics.median(pauses),
                     "an election timeout", timeout_ms, 1.5)


def write_without_faster_follower_ms(bench: Bench, cluster: Cluster) -> float:
    (leader,), _ = with_waitaof([cluster])
    faster, slower = (server for server in cluster.servers if server.port != leader.port)
    for server, sync_ms in zip((leader, faster, slower), UNEQUAL_SYNCS_MS):
        set_sync_ms(server, sync_ms)
    leader = leader.view(replica_ports=[slower.port])
    with background_load(bench, leader, workload="set", rate=20_000):
        faster.kill()
        first, = bench.load([leader], workload="set", connections=1, requests=1,
                            slice_ms=0).results()
    return milliseconds(first, "max")


def cloud(bench: Bench) -> list[Row]:
    with contextlib.ExitStack() as stack:
        clusters = [stack.enter_context(in_the_cloud(bench, index, SYNC_MS))
                    for index in range(len(bench.names))]
        ours = clusters[0]
        bench.fill([ours.wait_until_complete()], FEW_KEYS)
        rows = [*write_rows(bench, clusters), *read_rows(bench, ours)]
        time.sleep(0.1)  # the brief keys expire
        rows += [snapshot_row(bench, ours), silent_leader_row(bench, ours)]
        _, lacking = with_waitaof(clusters)
        waits = {cluster.name: [write_without_faster_follower_ms(bench, cluster)]
                 for cluster in clusters if cluster.name not in lacking}
    rows.append(standalone_save_row(bench))
    return [*rows, compare(SECTION, "first SET after the faster follower dies", "ms", waits,
                           goal=Goal("ratio", at_most=2))]
