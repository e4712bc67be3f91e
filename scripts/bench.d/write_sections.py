"""Sections about SET: without syncs, with a sync each second, on three nodes, via a follower."""

import time
from typing import Any, Sequence

from cluster_sections import running
from clusters import Cluster
from comparison import compare, of_rounds, rate_row
from follower_sections import a_follower, own_cluster
from report import Goal, Row
from sections import CONNECTIONS, Bench, headline, rotated, sliced, throughput
from servers import BenchError, Server

# By the length of the pipeline.
UNSYNCED_GOALS = {1: 1.05, 16: 1.2}
TWO_DISKS_GOALS = {1: 2.5, 16: 3.3}
NO_WAIT_GOALS = {1: 1.1, 16: 2.0}
FOLLOWER_GOALS = {1: None, 16: 0.9}

SEGMENT_REQUESTS = 800_000  # their keys and values alone almost fill kvorum's segment of 64 MiB
SYNC_INTERVAL_S = 1.1


def unsynced(bench: Bench) -> list[Row]:
    """kvorum writes its log and leaves syncing to the system. The peers keep no log."""
    keys = bench.scale.dataset_keys
    with bench.running("none") as servers:
        bench.fill(servers, keys)
        return [throughput(bench, servers, "set, fsync never", "set", pipeline, goal, keys=keys,
                           headline=headline("SET, not synced (peers: no log)", pipeline))[0]
                for pipeline, goal in UNSYNCED_GOALS.items()]


def pause_round(bench: Bench, server: Server, **load: Any) -> dict[str, Any]:
    # The server before this one has a last sync to come, on the same disk.
    time.sleep(SYNC_INTERVAL_S)
    target = bench.load([server], workload="set", connections=CONNECTIONS, pipeline=4, slice_ms=0,
                        **load).results()[0]
    return {**target["latency_us"], "seconds": target["seconds"]}


def pause_row(bench: Bench, servers: list[Server], what: str, title: str, **load: Any) -> Row:
    rounds: dict[str, list[dict[str, Any]]] = {name: [] for name in bench.names}
    for turn in range(bench.scale.pause_rounds):
        for server in rotated(servers, turn):
            rounds[server.name].append(pause_round(bench, server, **load))
    bench.details["pause" if title else f"pause, {what}"] = rounds
    return compare("set, fsync everysec", f"longest pause in {load['requests']:,} {what}", "ms",
                   of_rounds(rounds, lambda one: one["max"] / 1000), goal=Goal("ratio", at_most=1),
                   headline=title)


def pause(bench: Bench) -> list[Row]:
    """The longest wait of any request in a round. Keys are there already, so no table grows."""
    with bench.running("everysec") as servers:
        bench.fill(servers, bench.scale.keys)
        rows = [pause_row(bench, servers, "SETs", "longest pause, a sync each second",
                          keys=bench.scale.keys, requests=SEGMENT_REQUESTS)]
        if not bench.main_only:
            rows.append(pause_row(bench, servers, "SETs of 4 kB", "", keys=10_000, value_size=4000,
                                  requests=SEGMENT_REQUESTS // 40))
    return rows


def with_waitaof(clusters: Sequence[Cluster]) -> tuple[list[Server], list[str]]:
    """The leaders, to be loaded with WAITAOF if they need it; and the names of those without."""
    waiting, lacking = [], []
    for cluster in clusters:
        leader = cluster.wait_until_complete()
        if leader.wait_replicas and not leader.knows("WAITAOF"):
            lacking.append(leader.name)
        else:
            ports = [server.port for server in cluster.servers[1:]]
            waiting.append(leader.view(wait_with="WAITAOF", replica_ports=ports))
    return waiting, lacking


def three_nodes(bench: Bench) -> list[Row]:
    """All nodes sync every write. kvorum answers when two have. A primary is loaded in two ways:
    with WAITAOF 1 1 behind each SET or pipeline, and without."""
    clusters = bench.clusters()
    rows = []
    with running(clusters):
        ours, *others = [cluster.wait_until_complete() for cluster in clusters]
        primaries = [server for server in others if server.wait_replicas]
        waiting, lacking = with_waitaof(clusters[1:])
        not_waiting = [server.view(wait_replicas=0) for server in primaries]
        bench.fill([server.view(wait_replicas=0) for server in (ours, *others)], bench.scale.keys)
        for pipeline in TWO_DISKS_GOALS:
            label = f"SET c={CONNECTIONS} P={pipeline}"
            targets = sliced(bench, [ours, *waiting, *not_waiting], "set", pipeline)
            beside_waiting = targets[:1 + len(waiting)]
            beside_not_waiting = targets[:1] + targets[1 + len(waiting):]
            for how, some, goals, left_out in (
                    ("WAITAOF 1 1", beside_waiting, TWO_DISKS_GOALS, lacking),
                    ("no waiting", beside_not_waiting, NO_WAIT_GOALS, list[str]())):
                section = f"three nodes, peers: {how}"
                bench.details[f"{section}: {label}"] = some
                rows.append(rate_row(
                    section, label, some, goal=Goal("ratio", at_least=goals[pipeline]),
                    headline=headline(f"SET, three nodes (peers: {how})", pipeline),
                    left_out=dict.fromkeys(left_out, "no WAITAOF")))
    return sorted(rows, key=lambda row: row.section)


def follower_set(bench: Bench) -> list[Row]:
    cluster = own_cluster(bench)
    with running([cluster]):
        bench.fill([cluster.wait_until_complete()], bench.scale.keys)
        leader, follower = a_follower(cluster)
        pair = [follower.view(name="a follower", timed=True),
                leader.view(name="the leader", timed=True)]
        rows = []
        for pipeline, goal in FOLLOWER_GOALS.items():
            if goal is None and bench.main_only:
                continue
            row, targets = throughput(
                bench, pair, "follower / leader", "set", pipeline, goal,
                headline=headline("SET through a follower", pipeline) if goal else "")
            # That node is the busiest, so it sets the rate where each has its own machine.
            ours, theirs = (each["process_ns"] / each["requests"] / 1000 for each in targets)
            row.add_note(f"processor time of the node that is asked: {ours:.2f} µs for a write, "
                         f"and {theirs:.2f} µs at the leader")
            rows.append(row)
        if cluster.wait_until_complete() is not leader:
            raise BenchError("the leader changed during the measurement")
    return rows
