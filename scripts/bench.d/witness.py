"""The section witness: two data nodes and a witness, beside three data nodes.

Both are the same cluster, whose last node is restarted in the other role. Two clusters would need
memory for five copies of the data."""

import collections
import contextlib
import os
import shutil
import signal
import statistics
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Optional

from archive_sections import info
from cluster_sections import FAILOVER_CLIENTS, running
from clusters import NODES, Cluster
from comparison import compare, compare_once
from failover_clients import FailoverClients
from follower_sections import offset_of, own_cluster, replication_of, wait_until_in_step
from load import Load, Spread
from report import Goal, Row
from sections import CONNECTIONS, Bench
from servers import MIB, BenchError, Server

WITH_WITNESS, THREE_DATA_NODES = "with a witness", "three data nodes"
ROLES = (WITH_WITNESS, THREE_DATA_NODES)
VALUE_BYTES = 1000
PIPELINES = (1, 16)
LONG_PIPELINE = 16
PERIODS = 3
PERIOD_LIMIT_S = 1800
# Each turn and each failover restarts a node, which reads all its data. Above this there are fewer.
MUCH_DATA_GB = 1
FEW_ROUNDS = 2
# What the nodes' directories grow to in the snapshot periods, on average.
DISK_PER_DATA = 8
DISK_BASE_GB = 2
LOOK_S = 0.1
# A second of this is more than the 16 MiB that a leader sends to a silent follower.
LAG_RATE = 20_000
LAG_MS = 1000
FETCHED = "stored the snapshot at lsn"
CARETAKER = "is the caretaker"
ELECTED = ": leading, log ends"
MB = 1e6


@dataclass
class Usage:
    """What one node needed while the cluster was written to."""
    received_mb: float
    mean_disk_mb: float
    peak_disk_mb: float


def disk_bytes(directory: Path) -> int:
    total = 0
    for folder, _, names in os.walk(directory):
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                total += os.stat(os.path.join(folder, name)).st_blocks * 512
    return total


def info_number(server: Server, section: str, name: str) -> int:
    return int(info(server, section)[name])


def received_bytes(server: Server) -> int:
    return info_number(server, "stats", "total_net_repl_input_bytes")


def lag_bytes(leader: Server, follower_id: int) -> int:
    fields = info(leader, "quorum")[f"follower{follower_id}"]
    return int(dict(pair.split("=") for pair in fields.split(","))["lag_bytes"])


def by_role() -> dict[str, list[float]]:
    return {role: [] for role in ROLES}


class Comparison:
    """Each public method is a phase. It leaves the nodes in step, and adds rows."""

    def __init__(self, bench: Bench, cluster: Cluster) -> None:
        self._bench = bench
        self._cluster = cluster
        self._section = f"witness, {bench.scale.data_gb:g} GB"
        self._keys = int(bench.scale.data_gb * 1e9 / VALUE_BYTES)
        self._turn_pairs, self._failovers = bench.scale.witness_turns, bench.scale.witness_failovers
        if bench.scale.data_gb > MUCH_DATA_GB:
            self._turn_pairs = min(self._turn_pairs, FEW_ROUNDS)
            self._failovers = min(self._failovers, FEW_ROUNDS)
        self._free_gb = shutil.disk_usage(bench.workspace.path).free / 1e9
        self._last = cluster.servers[-1]
        self._data_flags = self._last.more_flags
        self._peaks_mib: dict[str, float] = collections.defaultdict(float)
        self._configure(WITH_WITNESS)
        self.rows: list[Row] = []

    def fill(self) -> None:
        self._load(order="sequential", requests=self._keys, pipeline=LONG_PIPELINE,
                   slice_ms=0).results()
        with contextlib.closing(self._leader().client()) as client:
            if (present := client.command("DBSIZE")) != self._keys:
                raise BenchError(f"the cluster has {present} keys instead of {self._keys}")
        self._note_peak("filling")

    def rates(self) -> None:
        scale = self._bench.scale
        rates = {pipeline: by_role() for pipeline in PIPELINES}
        for role in self._turns():
            self._become(role)
            for pipeline in PIPELINES:
                (target,) = self._load(pipeline=pipeline, slices=scale.slices, warmup_slices=2,
                                       slice_ms=scale.slice_ms).results()
                rates[pipeline][role].append(
                    statistics.median(one["rate"] for one in target["slices"]))
            self._note_peak("writes")
        self._bench.details[f"{self._section}: rates"] = rates
        for pipeline in PIPELINES:
            self.rows.append(compare(self._section, f"SET c={CONNECTIONS} P={pipeline}", "/s",
                                     rates[pipeline], higher_is_better=True,
                                     goal=Goal("ratio", at_least=1)))

    def costs(self) -> None:
        """From one fetched snapshot to a later one. Three data nodes then write for as long."""
        needed_gb = NODES * (DISK_PER_DATA * self._bench.scale.data_gb + DISK_BASE_GB)
        if self._free_gb < needed_gb:
            self.rows[-1].add_note(f"the snapshot periods are left out: they need {needed_gb:.0f} "
                                   f"GB of disk, and {self._free_gb:.0f} are free")
            return
        self._become(WITH_WITNESS)
        leader = self._leader()
        follower = self._data_follower(leader)
        load = self._load(pipeline=LONG_PIPELINE, slice_ms=(PERIODS + 1) * PERIOD_LIMIT_S * 1000)
        elections = self._elections()
        self._watch_periods(1, [])
        begin, writes = time.monotonic(), info_number(leader, "stats", "total_commands_processed")
        witness, data_node = self._watch_periods(PERIODS, [self._last, follower])
        writes = info_number(leader, "stats", "total_commands_processed") - writes
        seconds = time.monotonic() - begin
        load.stop()
        load.results()
        self._note_peak("snapshot periods")
        elections = self._elections() - elections
        self._become(THREE_DATA_NODES)
        (target,) = self._load(pipeline=LONG_PIPELINE, slice_ms=int(seconds * 1000)).results()
        self.rows.append(compare_once(
            self._section, f"SET c={CONNECTIONS} P={LONG_PIPELINE} over {PERIODS} snapshot periods",
            "/s", {WITH_WITNESS: writes / seconds, THREE_DATA_NODES: target["slices"][0]["rate"]},
            higher_is_better=True, goal=Goal("ratio", at_least=1), note=f"{seconds:.0f} s each"))
        for label, ours, theirs in (
                ("bytes that the witness receives", witness.received_mb, data_node.received_mb),
                ("the witness's disk, mean", witness.mean_disk_mb, data_node.mean_disk_mb),
                ("the witness's disk, peak", witness.peak_disk_mb, data_node.peak_disk_mb)):
            self.rows.append(compare_once(self._section, label, "MB",
                                          {"witness": ours, "the follower": theirs}))
        if elections:
            self.rows[-1].add_note(f"{elections} changes of leader distort the last four rows")

    def failovers(self) -> None:
        in_step, lagging, lags_mb = by_role(), by_role(), by_role()
        for role in self._turns():
            self._become(role)
            for _ in range(self._failovers):
                in_step[role].append(self._fail_over(None))
                lagging[role].append(self._fail_over(lags_mb[role]))
            self._note_peak("failovers")
        self._bench.details[f"{self._section}: failovers"] = {
            "in_step_ms": in_step, "lagging_ms": lagging, "lags_mb": lags_mb}
        self._add_failover("no write acknowledged after kill -9 of the leader", in_step, 1.5)
        self._add_failover("the same if a data node lags by a second", lagging, 3)
        self.rows[-1].add_note("it lags by {:.0f} and {:.0f} MB".format(
            *(statistics.median(lags_mb[role]) for role in ROLES)))

    def memory(self) -> None:
        self.rows.append(Row(
            self._section, "the witness's peak resident size", "MiB", max(self._peaks_mib.values()),
            None, None, goal=Goal("ours", at_most=128),
            note=", ".join(f"{phase} {mib:.0f}" for phase, mib in self._peaks_mib.items())))

    def _turns(self) -> list[str]:
        """Each role is first in every other pair."""
        return [role for pair in range(self._turn_pairs)
                for role in (ROLES[::-1] if pair % 2 else ROLES)]

    def _configure(self, role: str) -> None:
        self._role = role
        is_witness = role == WITH_WITNESS
        self._last.more_flags = self._data_flags + (["--witness", "yes"] if is_witness else [])
        self._cluster.replicas = NODES - 1 - is_witness

    def _become(self, role: str) -> None:
        if role == self._role:
            return
        self._last.stop()
        self._configure(role)
        self._last.start("always")
        if (replication_of(self._last).get("role") == "witness") != (role == WITH_WITNESS):
            raise BenchError("the last node has not changed its role")

    def _leader(self) -> Server:
        """Waits until both others have all that it has."""
        leader = self._cluster.wait_until_complete()
        for server in self._cluster.servers:
            if server is not leader:
                wait_until_in_step(server, offset_of(leader))
        return leader

    def _elections(self) -> int:
        return sum(server.log().count(ELECTED) for server in self._cluster.servers)

    def _data_follower(self, leader: Server) -> Server:
        return next(server for server in self._cluster.servers if server is not leader)

    def _load(self, leader: Optional[Server] = None, **options: Any) -> Load:
        return self._bench.load([leader or self._leader()], workload="set", keys=self._keys,
                                value_size=VALUE_BYTES, connections=CONNECTIONS, **options)

    def _note_peak(self, phase: str) -> None:
        self._leader()
        if self._role == WITH_WITNESS:
            peak_mib = self._last.take_peak_rss_bytes() / MIB
            self._peaks_mib[phase] = max(self._peaks_mib[phase], peak_mib)

    def _watch_periods(self, periods: int, servers: list[Server]) -> list[Usage]:
        """Returns when the witness has fetched so many more snapshots."""
        wanted = self._last.log().count(FETCHED) + periods
        deadline = time.monotonic() + periods * PERIOD_LIMIT_S
        before = [received_bytes(server) for server in servers]
        sizes: list[list[int]] = [[] for _ in servers]
        while self._last.log().count(FETCHED) < wanted:
            if time.monotonic() > deadline:
                raise BenchError(f"the witness fetches no snapshot in {PERIOD_LIMIT_S} s")
            for server, samples in zip(servers, sizes):
                samples.append(disk_bytes(server.data_dir))
            time.sleep(LOOK_S)
        return [Usage((received_bytes(server) - received) / MB, statistics.mean(samples) / MB,
                      max(samples) / MB)
                for server, received, samples in zip(servers, before, sizes)]

    def _fail_over(self, lags_mb: Optional[list[float]]) -> float:
        """The milliseconds without writes. With a list, a data node lags, and its lag is added."""
        leader = self._leader()
        follower = self._data_follower(leader)
        servers = self._cluster.servers
        caretakers = self._last.log().count(CARETAKER)
        with contextlib.closing(
                FailoverClients([server.port for server in servers], FAILOVER_CLIENTS)) as clients:
            clients.run(0.5)
            try:
                if lags_mb is not None:
                    os.kill(follower.pid, signal.SIGSTOP)
                    self._load(leader, rate=LAG_RATE, slice_ms=LAG_MS).results()
                    lags_mb.append(lag_bytes(leader, servers.index(follower) + 1) / MB)
                    clients.run(0.05)  # the time without writes counts from their last one
                killed = clients.now()
                leader.kill()
            finally:
                os.kill(follower.pid, signal.SIGCONT)
            gap_s = clients.run_until_acknowledged_again(killed)
            leader.start("always")
            self._leader()
            if lost := clients.lost_writes():
                raise BenchError(f"{len(lost)} acknowledged writes are lost, such as {lost[0]}")
        if (lags_mb and self._role == WITH_WITNESS
                and self._last.log().count(CARETAKER) == caretakers):
            raise BenchError(f"the data node did not need the witness: its lag of "
                             f"{lags_mb[-1]:.0f} MB was waiting in socket buffers")
        return gap_s * 1000

    def _add_failover(self, label: str, gaps_ms: dict[str, list[float]], goal: float) -> None:
        """Election timers are random, so neighbouring rounds make no pair."""
        ours, theirs = (Spread.of(gaps_ms[role]) for role in ROLES)
        self.rows.append(compare_once(
            self._section, label, "ms",
            {WITH_WITNESS: ours.median, THREE_DATA_NODES: theirs.median},
            goal=Goal("ratio", at_most=goal),
            note=f"medians of {len(gaps_ms[WITH_WITNESS])}, quartiles {ours.low:.0f}–"
            f"{ours.high:.0f} and {theirs.low:.0f}–{theirs.high:.0f} ms"))


def witness(bench: Bench) -> list[Row]:
    cluster = own_cluster(bench)
    for server in cluster.servers:
        server.more_flags += bench.scale.witness_flags
    comparison = Comparison(bench, cluster)
    with running([cluster]):
        comparison.fill()
        comparison.rates()
        comparison.costs()
        comparison.failovers()
    comparison.memory()
    return comparison.rows
