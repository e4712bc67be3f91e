"""The section changes: how fast a consumer reads old segments, and what waiting consumers cost."""

import contextlib
import os
import re
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Iterator, Sequence

from cluster_sections import running
from comparison import Target, compare, of_rounds
from follower_sections import a_follower, offset_of, own_cluster, wait_until_in_step
from region_pair import ask
from report import Goal, Row
from sections import CONNECTIONS, Bench, cleaned_up, rotated
from servers import BenchError, Server, redis_program

SECTION = "changes"
COUNT = 1000  # changes that a consumer asks for at once
CONSUMERS = 10
READ_LIMIT_S = 120
NOBODY = "no consumers"
# What the consumers at a follower add to CHANGES. BLOCK is short, so that they soon see the end.
WAITING = {"get every change": ["BLOCK", "100"],
           "match no key": ["BLOCK", "100", "MATCH", "other:*"]}


def encoded(*words: str) -> bytes:
    return (f"*{len(words)}\r\n" + "".join(f"${len(w)}\r\n{w}\r\n" for w in words)).encode()


class Consumer:
    """Counts changes without parsing them, or Python would be the limit. The head of a reply has
    the next position and the count, and the reply to an ECHO behind it shows where it ends."""

    HEAD = re.compile(rb"\*2\r\n\$\d+\r\n([^\r]+)\r\n\*(\d+)\r\n")
    MARK = "end of the changes"
    END = f"${len(MARK)}\r\n{MARK}\r\n".encode()

    def __init__(self, server: Server, position: str, options: Sequence[str] = ()) -> None:
        self.changes = 0
        self._position = position
        self._options = ["COUNT", str(COUNT), *options]
        self._buffer = bytearray(2 << 20)  # the server ends a reply at about 1 MiB
        self._socket = socket.create_connection(("127.0.0.1", server.port), 60)

    def read(self) -> bool:
        """Takes one reply. Returns whether the position has moved."""
        self._socket.sendall(encoded("CHANGES", self._position, *self._options)
                             + encoded("ECHO", self.MARK))
        size = 0
        while not self._buffer.endswith(self.END, 0, size):
            received = self._socket.recv_into(memoryview(self._buffer)[size:])
            if not received:
                raise BenchError(f"the reply to CHANGES breaks off after {size} bytes")
            size += received
        head = self.HEAD.match(self._buffer, 0, size)
        if head is None:
            line = self._buffer[:self._buffer.find(b"\r\n")].decode(errors="replace")
            raise BenchError(f"CHANGES answers {line}")
        before, self._position = self._position, head[1].decode()
        self.changes += int(head[2])
        return self._position != before

    def close(self) -> None:
        self._socket.close()


def newest_position(server: Server) -> str:
    return str(ask(server, "CHANGES", "NOW")[0])


def drop_from_page_cache(server: Server) -> None:
    for path in server.data_dir.rglob("*"):
        with contextlib.suppress(FileNotFoundError, IsADirectoryError), open(path, "rb") as file:
            os.fsync(file.fileno())
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def reading_rate(server: Server, position: str, changes: int) -> float:
    with contextlib.closing(Consumer(server, position)) as consumer:
        begin = time.monotonic()
        while consumer.read() and time.monotonic() < begin + READ_LIMIT_S:
            pass
        seconds = time.monotonic() - begin
    if consumer.changes != changes:
        raise BenchError(f"a consumer got {consumer.changes} of {changes} changes "
                         f"in {seconds:.0f} s")
    return changes / seconds


def old_segments(bench: Bench) -> list[Row]:
    """After a snapshot and a restart, the changes are only in files that keep-bytes has kept."""
    changes = 2 * bench.scale.missed_records
    cold, warm = [], []
    with cleaned_up([bench.server(0)]) as (server,):
        server.more_flags = ["--keep-bytes", "4gb"]
        server.start("always")
        position = newest_position(server)
        bench.fill([server], changes)
        ask(server, "SAVE")
        server.stop()
        server.start("always")
        for _ in range(bench.scale.repeats):
            drop_from_page_cache(server)
            cold.append(reading_rate(server, position, changes))
            warm.append(reading_rate(server, position, changes))
    rates = {"from the disk": cold, "in the page cache": warm}
    bench.details["changes: old segments"] = rates
    return [compare(SECTION, f"one consumer, old segments {where}", "changes/s", {where: each},
                    higher_is_better=True, goal=Goal("ours", at_least=500_000),
                    note=f"{changes:,} SETs, COUNT {COUNT}; {len(each)} rounds, from "
                    f"{min(each):,.0f} to {max(each):,.0f}") for where, each in rates.items()]


@contextlib.contextmanager
def consuming(server: Server, options: Sequence[str], count: int) -> Iterator[list[Consumer]]:
    """Consumers that follow the changes from now on, each on a thread of its own."""
    ended = threading.Event()

    def follow(consumer: Consumer) -> None:
        with contextlib.closing(consumer):
            while not ended.is_set():
                consumer.read()

    position = newest_position(server)
    consumers = [Consumer(server, position, options) for _ in range(count)]
    with ThreadPoolExecutor(CONSUMERS) as pool:
        threads = [pool.submit(follow, consumer) for consumer in consumers]
        try:
            yield consumers
        finally:
            ended.set()
    for thread in threads:
        thread.result()


def writers_turn(bench: Bench, leader: Server, follower: Server, kind: str,
                 pipeline: int) -> Target:
    wait_until_in_step(follower, offset_of(leader))
    with consuming(follower, WAITING.get(kind, []), 0 if kind == NOBODY else CONSUMERS) as waiting:
        cpu_s = time.process_time()
        target: Target = bench.load([leader], workload="set", keys=bench.scale.keys // 10,
                                    connections=CONNECTIONS, pipeline=pipeline,
                                    slice_ms=2 * bench.scale.slice_ms).results()[0]
        return target | {"consumer_changes": sum(each.changes for each in waiting) / CONSUMERS,
                         "consumers_cpu_s": time.process_time() - cpu_s}


def cost_row(kind: str, pipeline: int, turns: dict[str, list[Target]]) -> Row:
    """Consumers that fall behind cost less, so the note says how much they got."""
    def share(part: str, whole: str) -> str:
        total = sum(one[whole] for one in turns[kind])
        return f"{100 * sum(one[part] for one in turns[kind]) / total:.0f} %"

    return compare(SECTION, f"SET P={pipeline}, {CONSUMERS} consumers at a follower {kind}", "/s",
                   of_rounds({name: turns[name] for name in (kind, NOBODY)},
                             lambda one: one["rate"]),
                   higher_is_better=True, goal=Goal("ratio", at_least=0.9),
                   note=f"each got {share('consumer_changes', 'requests')} of the changes "
                   f"meanwhile; together they took {share('consumers_cpu_s', 'seconds')} of a core")


def waiting_consumers(bench: Bench) -> list[Row]:
    """The writers' rate at the leader of three nodes, with and without consumers in turns."""
    cluster = own_cluster(bench)
    rows = []
    with running([cluster]):
        bench.fill([cluster.wait_until_complete()], bench.scale.keys // 10)
        leader, follower = a_follower(cluster)
        for pipeline in (1, 16):
            turns: dict[str, list[Target]] = {kind: [] for kind in (*WAITING, NOBODY)}
            for turn in range(max(2, bench.scale.slices // 4)):
                for kind in rotated(list(turns), turn):
                    turns[kind].append(writers_turn(bench, leader, follower, kind, pipeline))
            bench.details[f"changes: SET P={pipeline}"] = turns
            rows += [cost_row(kind, pipeline, turns) for kind in WAITING]
        if cluster.wait_until_complete() is not leader:
            raise BenchError("the leader changed during the measurement")
    return rows


def changes(bench: Bench) -> list[Row]:
    if redis_program(bench.templates[0]):
        raise BenchError("not supported: this section is about kvorum's own change stream")
    return old_segments(bench) + waiting_consumers(bench)
