"""One connection's pipeline through a follower beside the same pipeline at the leader."""

import contextlib
import hashlib
import socket
import time
from concurrent.futures import ThreadPoolExecutor

from cluster_sections import running
from follower_sections import a_follower, own_cluster
from load import Spread
from report import Goal, Row
from sections import Bench, rotated
from servers import BenchError, Server

STEPS = 1500
MOST_RATIO = 3
PAIRS = 15
# A mix gets no further pair of turns after this time, so that a slow build is measured too.
MIX_LIMIT_S = 6
REPLY_LIMIT_S = 120
SCRIPT = "return redis.call('INCR', KEYS[1])"
END = b"end-of-the-pipeline"

MIXES = {
    "MULTI, INCR, EXPIRE, EXEC": ["MULTI", "INCR count", "EXPIRE count 1000", "EXEC"],
    "INCR, PUBLISH": ["INCR count", "PUBLISH channel message"],
    "SET, GET, SELECT": ["SET key value", "GET key", "SELECT 1", "SET key value", "GET key",
                         "SELECT 0"],
    "EVALSHA, GET": [f"EVALSHA {hashlib.sha1(SCRIPT.encode()).hexdigest()} 1 count", "GET count"],
    "WATCH, GET, MULTI, SET, EXEC": ["WATCH key", "GET key", "MULTI", "SET key value", "EXEC"],
}
MIXES["all of them, PING, DBSIZE"] = [
    command for mix in MIXES.values() for command in (*mix, "PING", "DBSIZE")]


def encoded(command: str) -> bytes:
    words = command.encode().split()
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(w), w) for w in words)


def milliseconds_of(server: Server, pipeline: bytes) -> float:
    """From the first byte sent to the last one received. Replies are looked at afterwards."""
    with socket.create_connection(("127.0.0.1", server.port), REPLY_LIMIT_S) as connection, \
            ThreadPoolExecutor(1) as sender:
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        sender.submit(connection.sendall, encoded("PING")).result()
        connection.recv(100)
        replies = bytearray()
        begin = time.perf_counter()
        sending = sender.submit(connection.sendall, pipeline)
        while not replies.endswith(END + b"\r\n"):
            data = connection.recv(1 << 16)
            if not data:
                raise BenchError(f"{server.name} closed the connection")
            replies += data
        seconds = time.perf_counter() - begin
        sending.result()
    for failure in (b"\r\n-", b"\r\n*-1"):  # an error, a transaction that did not run
        place = (b"\r\n" + replies).find(failure)
        if place >= 0:
            raise BenchError(f"{server.name} answered {bytes(replies[place:place + 80])!r}")
    return 1000 * seconds


def compare(bench: Bench, follower: Server, leader: Server, label: str) -> Row:
    mix = MIXES[label]
    steps = min(STEPS, 6 * STEPS // len(mix))
    pipeline = b"".join(map(encoded, mix)) * steps + encoded(f"ECHO {END.decode()}")
    ours: list[float] = []
    theirs: list[float] = []
    deadline = time.monotonic() + MIX_LIMIT_S
    for turn in range(PAIRS):
        for server, times in rotated([(follower, ours), (leader, theirs)], turn):
            times.append(milliseconds_of(server, pipeline))
        if time.monotonic() > deadline:
            break
    bench.details[f"follower-pipelines: {label}"] = {"follower": ours, "leader": theirs}
    return Row("pipeline: follower / leader", f"{steps:,} × {label}", "ms",
               Spread.of(ours).median, Spread.of(theirs).median,
               Spread.of([a / b for a, b in zip(ours, theirs)]),
               goal=Goal("ratio", at_most=MOST_RATIO), peer="the leader")


def pipelines(bench: Bench) -> list[Row]:
    cluster = own_cluster(bench)
    with running([cluster]):
        leader, follower = a_follower(cluster)
        with contextlib.closing(leader.client()) as client:
            client.command("SCRIPT", "LOAD", SCRIPT)
        rows = [compare(bench, follower, leader, label) for label in MIXES]
        if cluster.leader() is not leader:
            raise BenchError("the leader changed during the measurement")
    rows[-1].note = "the first column is a follower, the second the leader of the same cluster"
    return rows
