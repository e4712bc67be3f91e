"""Sections about three servers: writes that a majority has on disk, and the death of a leader."""

import contextlib
import time

from clusters import Cluster
from comparison import compare, latency_row, of_rounds, rate_row
from failover_clients import FailoverClients
from load import Spread, percentile_us, windows
from report import Goal, Row
from sections import rotated
from servers import BenchError

# connections, pipeline, requests per second (0: as many as there are answers to)
QUORUM_LOADS = ((1, 1, 0), (1, 16, 0), (50, 1, 0), (50, 16, 0), (200, 1, 0), (200, 16, 0),
                (50, 1, 8000), (200, 1, 8000))
# Of the rate, by connections and pipeline; the p99 of those with 50 connections is to be no worse.
RATE_GOALS = {(1, 1): 1.3, (50, 1): 2, (50, 16): 2}
FAILOVER_CLIENTS = 50
MAIN_FAILOVERS = 5
COMPACTION_CLIENTS = 200
COMPACTION_BYTES = 64 << 20  # where redis does it unless it is told otherwise
COMPACTION_LIMIT_S = 600
COMPACTION_ROUNDS = 2  # kvorum's own default takes a minute or two for each
POLL_S = 0.1


@contextlib.contextmanager
def running(clusters):
    try:
        for cluster in clusters:
            cluster.start()
        yield
    finally:
        for cluster in clusters:
            cluster.close()


def quorum(bench):
    """SET, answered when two of three have it on disk: kvorum's answer, or redis' to the WAIT 1
    that is sent behind each SET, or behind each pipeline of them."""
    clusters = bench.clusters()
    rows = []
    with running(clusters):
        for connections, pipeline, rate in QUORUM_LOADS:
            leaders = [cluster.wait_until_complete() for cluster in clusters]
            targets = bench.load(leaders, workload="set", keys=bench.scale.keys,
                                 connections=connections, pipeline=pipeline, rate=rate,
                                 slices=bench.scale.slices,
                                 slice_ms=bench.scale.slice_ms, warmup_slices=2).results()
            label = f"SET c={connections} P={pipeline}" + (f" at {rate:,} /s" if rate else "")
            bench.details[f"quorum: {label}"] = targets
            least = None if rate else RATE_GOALS.get((connections, pipeline))
            if not rate:
                rows.append(rate_row("quorum", label, targets, drawn=True,
                                     goal=least and Goal("ratio", at_least=least)))
            rows += latency_rows(label, targets, connections == 50 and least is not None)
    return rows


def latency_rows(label, targets, has_goal):
    return [latency_row("quorum", label, targets, name, drawn=name == "p99",
                        goal=Goal("ratio", at_most=1) if has_goal and name == "p99" else None)
            for name in ("p50", "p99", "p99.9")]


def compaction(bench):
    """SET as in quorum, with what both do to keep their logs short: redis rewrites its log and
    kvorum takes a snapshot, on all three servers. First each as it comes, then both as often."""
    return (compaction_rows(bench, "as they come", [], Goal("ratio", at_most=0.2))
            + compaction_rows(bench, f"every {COMPACTION_BYTES >> 20} MB",
                              ["--snapshot-wal-size", str(COMPACTION_BYTES)], None))


def compaction_rows(bench, how_often, kvorum_flags, tail_goal):
    clusters = bench.clusters()
    for cluster in clusters:
        flags = (["--auto-aof-rewrite-percentage", "100", "--auto-aof-rewrite-min-size",
                  str(COMPACTION_BYTES)]
                 if cluster.replicas_are_told_of_primary else kvorum_flags)
        for server in cluster.servers:
            server.more_flags += flags
    rounds = {cluster.name: [] for cluster in clusters}
    with running(clusters):
        for turn in range(COMPACTION_ROUNDS):
            for cluster in rotated(clusters, turn):
                rounds[cluster.name].append(compaction_round(bench, cluster))
    bench.details[f"compaction: {how_often}"] = rounds

    def row(name, unit, **more):
        return compare("compaction", f"SET c={COMPACTION_CLIENTS} P=1, logs kept short "
                       f"{how_often}, {name}", unit, of_rounds(rounds, lambda one: one[name]),
                       **more)

    return [row("rate", "/s", higher_is_better=True), row("p50", "ms"), row("p99", "ms"),
            row("p99.9", "ms", goal=tail_goal), row("max", "ms")]


def compaction_round(bench, cluster):
    """From the end of one compaction of the leader to the end of the next."""
    leader = cluster.wait_until_complete()
    with contextlib.closing(leader.client()) as client:
        load = bench.load([leader], workload="set", keys=bench.scale.keys, window_ms=20,
                          connections=COMPACTION_CLIENTS, slice_ms=2 * COMPACTION_LIMIT_S * 1000)
        client.command("BGREWRITEAOF")
        begin = wait_for_compaction(client)
        end = wait_for_compaction(client)
        load.stop()
    loaded = windows(load.results()[0], begin, end)
    return {"rate": sum(count for w in loaded for _, count in w["buckets_us"]) / (end - begin),
            **{name: percentile_us(loaded, fraction) / 1000
               for name, fraction in (("p50", 0.5), ("p99", 0.99), ("p99.9", 0.999))},
            "max": max(w["max"] for w in loaded) / 1000, "seconds": end - begin}


def wait_for_compaction(client):
    """When the next one has ended."""
    before = int(client.info("persistence")["aof_rewrites"])
    deadline = time.monotonic() + COMPACTION_LIMIT_S
    while time.monotonic() < deadline:
        time.sleep(POLL_S)
        info = client.info("persistence")
        if int(info["aof_rewrites"]) > before and info["aof_rewrite_in_progress"] == "0":
            return time.monotonic()
    raise BenchError(f"no compaction of the log ended in {COMPACTION_LIMIT_S} s")


def failover(bench):
    """Ours alone: a redis primary that dies has no successor by itself."""
    cluster = Cluster(bench.workspace, bench.names[0], bench.templates[0], bench.build_dir)
    if cluster.replicas_are_told_of_primary:
        raise BenchError("not supported: this server elects nobody")
    rounds = []
    with running([cluster]):
        clients = FailoverClients([server.port for server in cluster.servers], FAILOVER_CLIENTS)
        with contextlib.closing(clients):
            for _ in range(MAIN_FAILOVERS if bench.main_only else bench.scale.failovers):
                rounds.append(failover_round(cluster, clients))
            cluster.wait_until_complete()
            lost = clients.lost_writes()
    bench.details["failover"] = {"rounds": rounds, "acknowledged_writes": clients.acknowledged,
                                 "unknown_writes": clients.unknown, "lost": len(lost),
                                 "refusals": clients.refusals}
    if lost:
        raise BenchError(f"{len(lost)} of {clients.acknowledged} acknowledged writes are lost, "
                         f"such as {lost[0]}")
    gaps = Spread.of([r["gap_ms"] for r in rounds])
    longest = max(r["gap_ms"] for r in rounds)
    note = (f"{len(rounds)} rounds, quartiles {gaps.low:.0f} and {gaps.high:.0f} ms; "
            f"{clients.acknowledged:,} acknowledged writes were looked for: none is lost")
    return [Row("failover", f"no write acknowledged after kill -9 of the leader, "
                f"{FAILOVER_CLIENTS} clients, median", "ms", gaps.median, None, None, note=note,
                goal=Goal("ours", at_most=350), headline="kill -9 of the leader, median"),
            Row("failover", "the same, longest", "ms", longest, None, None,
                goal=Goal("ours", at_most=500),
                headline=f"kill -9 of the leader, worst of {len(rounds)}")]


def failover_round(cluster, clients):
    leader = cluster.wait_until_complete()
    clients.run(0.5)
    killed = clients.now()
    leader.kill()
    gap_s = clients.run_until_acknowledged_again(killed)
    clients.run(0.5)
    leader.launch("always")
    return {"gap_ms": round(gap_s * 1000, 1), "leader": cluster.servers.index(leader) + 1}
