"""The section full-nodes: the peak resident size of three nodes that are full under memory-limit.

The limit is the smallest that has room for the chosen amount of data. Nothing enforces it here, so
a node that outgrows it shows by how much."""

import bisect
import collections
import contextlib
import random
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Iterator, Optional

from cluster_sections import FAILOVER_CLIENTS, running
from clusters import Cluster
from data_sections import (POLL_S, begin_snapshot, settled_rss_bytes, take_snapshot,
                           wait_for_snapshot)
from drift import maxmemory
from eviction import counted_bytes
from failover_clients import FailoverClients
from follower_sections import a_follower, offset_of, own_cluster, wait_until_in_step
from report import Goal, Row
from sections import Bench, cleaned_up
from servers import MIB, PIPELINE, READY_LIMIT_S, BenchError, ReplyError, Server, encode

VALUE_BYTES = 200
GROUP_KEYS = 10  # in one MSET
FULL = 0.97  # of maxmemory; the rest is for the keys that the failover writes
LEAST_LIMIT_MIB = 96
SHARE_GOALS = ((4096, 70), (1024, 60))  # from this limit in MiB, so many percent are for data
INSTALLED = "installed the snapshot"


def limit_mib_for(bench: Bench, data_bytes: int) -> int:
    def room_bytes(limit_mib: int) -> int:
        with cleaned_up([bench.server(0)]) as (server,):
            server.more_flags = ["--memory-limit", f"{limit_mib}mb"]
            server.start("none")
            with contextlib.closing(server.client()) as client:
                return maxmemory(client)

    limits = range(LEAST_LIMIT_MIB, LEAST_LIMIT_MIB + 4 * data_bytes // MIB)
    return LEAST_LIMIT_MIB + bisect.bisect_left(limits, data_bytes, key=room_bytes)


def writes(first_group: int) -> Iterator[bytes]:
    """One pipeline. Its value is new, and random so that the dump cannot compress it."""
    value = random.randbytes(VALUE_BYTES // 2).hex()
    request = encode(("MSET", *(word for key in range(GROUP_KEYS)
                                for word in (f"key:{'#' * 10}:{key}", value))))
    return (request.replace(b"#" * 10, b"%010d" % group)
            for group in range(first_group, first_group + PIPELINE))


class FullCluster:
    """Each public method is a phase. It leaves the nodes full and in step, and adds rows."""

    def __init__(self, cluster: Cluster, section: str, limit_mib: int) -> None:
        self._cluster = cluster
        self._section = section
        self._limit_mib = limit_mib
        self._groups = 0
        self._refusals: collections.Counter[str] = collections.Counter()
        self.rows: list[Row] = []

    def fill(self) -> None:
        leader = self._leader()
        with contextlib.closing(leader.client()) as client:
            room = maxmemory(client)
            while counted_bytes(client) < FULL * room:
                self._write(leader, self._groups)
                self._groups += PIPELINE
        goal = next((Goal("ours", at_least=percent) for least_mib, percent in SHARE_GOALS
                     if self._limit_mib >= least_mib), None)
        self._add("memory-limit", "MiB", self._limit_mib,
                  note=f"{self._groups * GROUP_KEYS:,} values of {VALUE_BYTES} bytes")
        self._add("share of maxmemory", "%", 100 * room / MIB / self._limit_mib, goal)
        self.rows[-1].higher_is_better = True
        self._add_peak("filling")

    def snapshot(self, with_dump: bool) -> None:
        phase = ("snapshot and dump" if with_dump else "snapshot") + " under overwrites"
        leader = self._leader()
        with contextlib.closing(leader.client()) as client:
            wait_for_snapshot(client)
            with self._overwrites(leader):
                begin = time.monotonic()
                begin_snapshot(client, with_dump)
                wait_for_snapshot(client)
                self._add(f"time of {phase}", "s", time.monotonic() - begin)
            client.command("CONFIG", "SET", "write-dump", "no")
        if with_dump:
            (leader.data_dir / "dump.rdb").unlink()  # fails if none was written
        self._add_peak(phase)

    def start(self) -> None:
        _, follower = a_follower(self._cluster)
        take_snapshot(follower)
        follower.stop()
        self._add("time of a follower's start from its snapshot", "s", follower.start("always"))
        self._add_peak("start")

    def catch_up(self) -> None:
        """The follower returns with its old data."""
        leader, follower = a_follower(self._cluster)
        follower.stop()
        installed = follower.log().count(INSTALLED)
        self._drop_log(leader)
        offset = offset_of(leader)
        begin = follower.launch("always")
        self._add("time of start and catch-up by snapshot", "s",
                  wait_until_in_step(follower, offset) - begin)
        if follower.log().count(INSTALLED) == installed:
            raise BenchError("the follower caught up without a snapshot")
        self._add_peak("catch-up by snapshot")

    def flush_and_refill(self) -> None:
        leader = self._leader()
        with contextlib.closing(leader.client()) as client:
            client.command("FLUSHALL")
        for group in range(0, self._groups, PIPELINE):
            self._write(leader, group)
        self._add_peak("FLUSHALL and refill")

    def failover(self) -> None:
        leader = self._leader()
        ports = [server.port for server in self._cluster.servers]
        with contextlib.closing(FailoverClients(ports, FAILOVER_CLIENTS)) as clients:
            clients.run(0.5)
            killed = clients.now()
            leader.kill()
            self._add("time without writes after kill -9 of the leader", "ms",
                      1000 * clients.run_until_acknowledged_again(killed))
        self._add("time of its start from snapshot and log", "s", leader.start("always"))
        self._add_peak("failover")

    def _drop_log(self, leader: Server) -> None:
        """A leader keeps its newest segment, and twice snapshot-wal-size for a follower."""
        with contextlib.closing(leader.client()) as client:
            segment_bytes = int(client.command("CONFIG", "GET", "segment-size")[1])
            for group in range(0, 2 * segment_bytes // (GROUP_KEYS * VALUE_BYTES), PIPELINE):
                self._write(leader, group % self._groups)
            usual = client.command("CONFIG", "GET", "snapshot-wal-size")
            client.command("CONFIG", "SET", "snapshot-wal-size", 0)
            take_snapshot(leader)
            client.command("CONFIG", "SET", *usual)

    def _write(self, server: Server, first_group: int) -> None:
        """A full node may refuse writes for a while. They are counted and sent again."""
        deadline = time.monotonic() + READY_LIMIT_S
        while True:
            try:
                with contextlib.closing(server.client()) as client:
                    return client.pipeline(writes(first_group))
            except ReplyError as error:
                if time.monotonic() > deadline:
                    raise
                self._refusals[str(error).split()[0]] += 1
                time.sleep(POLL_S)

    @contextlib.contextmanager
    def _overwrites(self, server: Server) -> Iterator[None]:
        """As fast as the cluster takes them. Their rate is noted in the last row."""
        done = threading.Event()

        def overwrite() -> float:
            begin, groups = time.monotonic(), 0
            while not done.is_set():
                self._write(server, groups % self._groups)
                groups += PIPELINE
            return groups * GROUP_KEYS / (time.monotonic() - begin)

        with ThreadPoolExecutor() as pool:
            rate = pool.submit(overwrite)
            try:
                yield
            finally:
                done.set()
        self.rows[-1].add_note(f"{rate.result():,.0f} keys overwritten a second")

    def _leader(self) -> Server:
        return self._cluster.wait_until_complete()

    def _add(self, label: str, unit: str, figure: float, goal: Optional[Goal] = None,
             note: str = "") -> None:
        self.rows.append(Row(self._section, label, unit, figure, None, None, goal=goal, note=note))

    def _add_peak(self, phase: str) -> None:
        leader = self._leader()
        followers = [server for server in self._cluster.servers if server is not leader]
        for follower in followers:
            wait_until_in_step(follower, offset_of(leader))
        settled_rss_bytes(self._cluster.servers)  # or the next phase would inherit this peak
        peaks = [server.take_peak_rss_bytes() / MIB for server in (leader, *followers)]
        self._add(f"peak resident size, {phase}", "MiB", max(peaks),
                  Goal("ours", at_most=self._limit_mib),
                  "leader {:,.0f}, followers {:,.0f} and {:,.0f}".format(*peaks))
        for word, count in self._refusals.items():
            self.rows[-1].add_note(f"{count} pipelines got -{word}")
        self._refusals.clear()


def full_nodes(bench: Bench) -> list[Row]:
    cluster = own_cluster(bench)
    limit_mib = limit_mib_for(bench, int(bench.scale.data_gb * 1e9 / FULL))
    for server in cluster.servers:
        server.more_flags += ["--memory-limit", f"{limit_mib}mb"]
    full = FullCluster(cluster, f"full nodes, {bench.scale.data_gb:g} GB", limit_mib)
    with running([cluster]):
        full.fill()
        full.snapshot(with_dump=False)
        full.snapshot(with_dump=True)
        full.start()
        full.catch_up()
        full.flush_and_refill()
        full.failover()
    return full.rows
