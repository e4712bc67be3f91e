"""One value of 512 MiB is stored and read back while others write: how long they wait for it."""

import contextlib
import socket
import time

from cluster_sections import running
from clusters import Cluster
from comparison import compare, of_rounds
from load import windows
from report import Goal, Row
from sections import CONNECTIONS, cleaned_up, rotated
from servers import BenchError

VALUE_BYTES = 512 << 20  # the most that Redis takes
PIECE = b"kvorum's long value, 32 bytes..\n" * (1 << 15)
LIMIT_S = 120
AROUND_S = 1  # others' waits are looked at from so long before until so long after


def long_value(bench):
    """Through a follower of a cluster of three, beside peers that have no replicas."""
    cluster = Cluster(bench.workspace, bench.names[0], bench.templates[0], bench.build_dir)
    if cluster.replicas_are_told_of_primary:
        raise BenchError("not supported: this section asks a follower to store")
    alone = [bench.server(index) for index in range(1, len(bench.names))]
    rounds = {name: [] for name in bench.names}
    with running([cluster]), cleaned_up(alone):
        for server in alone:
            server.start("always")
        for turn in range(bench.scale.repeats):
            for server in rotated([cluster, *alone], turn):
                rounds[server.name].append(cluster_round(bench, cluster) if server is cluster
                                           else store_and_read(bench, server, server))
    return rows_of(bench, rounds)


def cluster_round(bench, cluster):
    leader = cluster.wait_until_complete()
    follower = next(server for server in cluster.servers if server is not leader)
    before = term_of(leader)
    measured = store_and_read(bench, leader, follower)
    return {**measured, "elections": max(term_of(s) for s in cluster.servers) - before,
            "peak_mb": max(peak_mb(server) for server in cluster.servers)}


def store_and_read(bench, written, through):
    """Others write to `written`."""
    load = bench.load([written], workload="set", keys=bench.scale.keys, connections=CONNECTIONS,
                      window_ms=20, slice_ms=LIMIT_S * 1000)
    time.sleep(2 * AROUND_S)
    begin = time.monotonic()
    with socket.create_connection(("127.0.0.1", through.port), LIMIT_S) as client:
        store(client)
        stored = time.monotonic()
        read(client)
        end = time.monotonic()
        client.sendall(b"DEL long\r\n")
        client.recv(100)
    time.sleep(AROUND_S)
    load.stop()
    others = windows(load.results()[0], begin - AROUND_S, end + AROUND_S)
    return {"longest_ms": max(w["max"] for w in others) / 1000, "store_s": stored - begin,
            "read_s": end - stored}


def store(client):
    client.sendall(b"*3\r\n$3\r\nSET\r\n$4\r\nlong\r\n$%d\r\n" % VALUE_BYTES)
    for _ in range(VALUE_BYTES // len(PIECE)):
        client.sendall(PIECE)
    client.sendall(b"\r\n")
    answer = client.recv(1000)
    if answer != b"+OK\r\n":
        raise BenchError(f"the long SET was answered with {answer.decode().strip()}")


def read(client):
    client.sendall(b"GET long\r\n")
    with client.makefile("rb") as answer:
        head = answer.readline()
        if head != b"$%d\r\n" % VALUE_BYTES:
            raise BenchError(f"the long GET was answered with {head.decode().strip()}")
        if any(answer.read(len(PIECE)) != PIECE for _ in range(VALUE_BYTES // len(PIECE))):
            raise BenchError("the long GET was answered with another value")
        answer.read(2)


def term_of(server):
    with contextlib.closing(server.client()) as client:
        return int(client.info("quorum")["term"])


def peak_mb(server):
    with open(f"/proc/{server.pid}/status", encoding="ascii") as status:
        return next(int(line.split()[1]) for line in status if line.startswith("VmHWM")) >> 10


def rows_of(bench, rounds):
    bench.details["long-value"] = rounds
    ours = rounds[bench.names[0]]

    def row(label, name, goal=None, note=""):
        return compare("long value", label, "s" if name.endswith("_s") else "ms",
                       of_rounds(rounds, lambda one: one[name]), goal=goal, note=note)

    elections = sum(one["elections"] for one in ours)
    return [row(f"longest wait of {CONNECTIONS} others that write, while 512 MiB are stored and "
                "read", "longest_ms", Goal("ratio", at_most=3),
                f"a node had at most {max(one['peak_mb'] for one in ours):,} MB of memory"),
            row("SET of 512 MiB, through a follower", "store_s"),
            row("GET of it there", "read_s"),
            Row("long value", "elections meanwhile", "", elections, None, None,
                goal=Goal("ours", at_most=0))]
