"""The section move: full copies, following a peer under load, the switch, a stalled replica."""

import contextlib
import random
import socket
import statistics
import time
from dataclasses import asdict, dataclass
from typing import Iterator

from comparison import compare, of_rounds
from follower_sections import offset_of
from peers import major_version
from region_pair import ask, info, wait_until
from report import Goal, Row
from sections import CONNECTIONS, Bench, cleaned_up, rotated
from servers import BenchError, ReplyError, Server, redis_program

SECTION = "move"
OURS = 0  # the index of kvorum among the servers
COPY_ROUNDS = 2  # each has three full copies
PAUSE_GOAL_MS = 200
SWITCH_LIMIT_S = 30
POLL_S = 0.001
# A peer neither waits five seconds for more replicas, nor hangs up on one that falls behind.
PEER_FLAGS = ["--repl-diskless-sync-delay", "0", "--client-output-buffer-limit", "replica 0 0 0"]


def chosen_peer(bench: Bench) -> int:
    """The index of the newest Valkey, which the goals are about, or else of the newest Redis."""
    peers = [i for i in range(1, len(bench.names)) if redis_program(bench.templates[i])]
    if not peers:
        raise BenchError("not supported: this section needs a Redis or Valkey")
    return max(peers, key=lambda i: (bench.names[i].startswith("Valkey"),
                                     major_version(bench.names[i])))


@contextlib.contextmanager
def empty_server(bench: Bench, index: int) -> Iterator[Server]:
    """kvorum syncs every write; a peer keeps no log."""
    with cleaned_up([bench.server(index)]) as (server,):
        if redis_program(bench.templates[index]):
            server.more_flags = PEER_FLAGS
            server.start("none")
        else:
            server.start("always")
        yield server
        server.kill()  # an orderly stop would wait for replicas


def has_up_to(replica: Server, offset: int) -> bool:
    figures = info(replica, "replication")
    if "source_trouble" in figures:
        raise BenchError(f"{replica.name} cannot follow: {figures['source_trouble']}")
    return (figures.get("master_link_status") == "up"
            and figures.get("source_phase", "following") == "following"
            and int(figures["slave_repl_offset"]) >= offset)


def copy_seconds(source: Server, replica: Server) -> float:
    keys = ask(source, "DBSIZE")
    begin = time.monotonic()
    ask(replica, "REPLICAOF", "127.0.0.1", source.port)
    wait_until(lambda: has_up_to(replica, 0), f"{replica.name} has a copy of {source.name}")
    seconds = time.monotonic() - begin
    present = ask(replica, "DBSIZE")
    if present != keys:
        raise BenchError(f"{replica.name} has {present} of the {keys} keys of {source.name}")
    return seconds


def full_copies(bench: Bench, peer: int) -> list[Row]:
    """From REPLICAOF at an empty server until it serves all keys."""
    keys, between_peers = bench.scale.dataset_keys, bench.names[peer]
    with empty_server(bench, OURS) as ours, empty_server(bench, peer) as theirs:
        bench.fill([ours, theirs], keys)
        ways = {"in": (theirs, OURS), "out": (ours, peer), between_peers: (theirs, peer)}
        seconds: dict[str, list[float]] = {way: [] for way in ways}
        for turn in range(min(COPY_ROUNDS, bench.scale.repeats)):
            for way in rotated(list(ways), turn):
                source, index = ways[way]
                with empty_server(bench, index) as replica:
                    seconds[way].append(copy_seconds(source, replica))
    bench.details["move: full copies"] = seconds
    return [compare(SECTION, f"full copy of {keys / 1e6:g} M keys {way}", "s",
                    {way: seconds[way], between_peers: seconds[between_peers]},
                    goal=Goal("ratio", at_most=1), note=f"{note}, beside a copy between two peers")
            for way, note in (("in", "from the peer to one node that syncs its log"),
                              ("out", "from one node to the peer"))]


class PacedWriter:
    """Sends pipelines of SETs at a steady rate. kvorum_load keeps a rate only without pipelines,
    and then cannot send as fast as is needed here."""

    REQUEST = b"*3\r\n$3\r\nSET\r\n$16\r\nkey:%012d\r\n$64\r\n" + b"v" * 64 + b"\r\n"
    REPLY = b"+OK\r\n"
    LONGEST_PIPELINE = CONNECTIONS * 64

    def __init__(self, keys: int, rate: float) -> None:
        self.rate = rate
        self._keys = keys
        order = random.Random(1).sample(range(keys), keys)
        self._requests = memoryview(b"".join(self.REQUEST % number for number in order))

    def write(self, server: Server, seconds: float) -> float:
        """Returns the rate that it reached, as soon as the last SET is answered."""
        size, sent = len(self._requests) // self._keys, 0
        with socket.create_connection(("127.0.0.1", server.port), 60) as connection, \
                connection.makefile("rb") as replies:
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            begin = time.monotonic()
            while (elapsed := time.monotonic() - begin) < seconds:
                due = int(self.rate * elapsed) - sent
                if due < self.rate * POLL_S:
                    time.sleep(POLL_S)
                    continue
                first = sent % self._keys
                count = min(due, self.LONGEST_PIPELINE, self._keys - first)
                connection.sendall(self._requests[first * size:(first + count) * size])
                if replies.read(count * len(self.REPLY)) != count * self.REPLY:
                    raise BenchError(f"{server.name} does not answer OK to every SET")
                sent += count
        return sent / elapsed


def best_rate(bench: Bench, peer: int) -> float:
    """Of a primary without replicas."""
    with empty_server(bench, peer) as primary:
        bench.fill([primary], bench.scale.keys)
        targets = [bench.load([primary], workload="set", keys=bench.scale.keys, pipeline=pipeline,
                              connections=CONNECTIONS, slices=4,
                              slice_ms=bench.scale.slice_ms).results()[0] for pipeline in (16, 64)]
    return max(statistics.median(float(one["rate"]) for one in target["slices"])
               for target in targets)


def lag_ms(primary: Server, replica: Server) -> float:
    """How long the replica takes to have what the primary has now."""
    begin = time.monotonic()
    offset = offset_of(primary)
    wait_until(lambda: has_up_to(replica, offset), f"{replica.name} catches up")
    return 1000 * (time.monotonic() - begin)


def switch_ms(primary: Server, replica: Server) -> float:
    """From FAILOVER, which holds the primary's writers, until the replica has taken a write."""
    with contextlib.closing(primary.client()) as old, contextlib.closing(replica.client()) as new:
        last = old.command("INCR", "switch")
        begin = time.monotonic()
        old.command("FAILOVER", "TO", "127.0.0.1", replica.port)
        while time.monotonic() < begin + SWITCH_LIMIT_S:
            try:
                if new.command("INCR", "switch") != last + 1:
                    raise BenchError(f"{replica.name} took over without the last write")
                return 1000 * (time.monotonic() - begin)
            except ReplyError as error:
                if not str(error).startswith("READONLY"):
                    raise
            time.sleep(POLL_S)
    raise BenchError(f"{replica.name} takes no write {SWITCH_LIMIT_S} s after FAILOVER")


@dataclass
class Move:
    rate: float
    lag_ms: float
    pause_ms: float


def move_round(primary: Server, replica: Server, writer: PacedWriter, seconds: float) -> Move:
    copy_seconds(primary, replica)
    ask(primary, "INCR", "switch")
    lag_ms(primary, replica)  # the stream may begin a second after the copy
    rate = writer.write(primary, seconds)
    lag = lag_ms(primary, replica)
    # The switch comes under load, and at any moment between the replica's periodic reports.
    writer.write(primary, seconds * random.uniform(0.1, 0.35))
    return Move(rate, lag, switch_ms(primary, replica))


def following(bench: Bench, peer: int) -> list[Row]:
    """A replica keeps up if, after seconds of load, it lags by less than the switch may take."""
    seconds = bench.scale.baseline_ms / 1500
    writer = PacedWriter(bench.scale.keys, best_rate(bench, peer) / 2)
    rounds: dict[str, list[Move]] = {bench.names[index]: [] for index in (OURS, peer)}
    for turn in range(bench.scale.repeats):
        for index in rotated([OURS, peer], turn):
            with empty_server(bench, peer) as primary, empty_server(bench, index) as replica:
                rounds[replica.name].append(move_round(primary, replica, writer, seconds))
    bench.details["move: following"] = {name: [asdict(one) for one in each]
                                        for name, each in rounds.items()}
    longest = max(one.pause_ms for one in rounds[bench.names[OURS]])
    return [compare(SECTION, "following: SETs at the primary", "/s",
                    of_rounds(rounds, lambda one: one.rate), higher_is_better=True,
                    goal=Goal("ours", at_least=0.95 * writer.rate),
                    note=f"{writer.rate:,.0f} /s are sent: half of the best rate of "
                    f"{bench.names[peer]} alone"),
            compare(SECTION, f"following: lag after {seconds:.2g} s of these", "ms",
                    of_rounds(rounds, lambda one: one.lag_ms),
                    goal=Goal("ours", at_most=PAUSE_GOAL_MS),
                    note="kvorum has synced the writes by then; the peer keeps no log"),
            compare(SECTION, "the writers' pause at the switch", "ms",
                    of_rounds(rounds, lambda one: one.pause_ms),
                    goal=Goal("ours", at_most=PAUSE_GOAL_MS),
                    note=f"under the same load; the longest took {longest:.0f} ms")]


def stalled_replica(bench: Bench) -> Row:
    """The writers' rate at one node, in turns with and without a replica that reads nothing."""
    turns: dict[str, list[float]] = {"with it": [], "no replica": []}
    for turn in range(2 * bench.scale.repeats):
        for kind in rotated(list(turns), turn):
            with empty_server(bench, OURS) as server, \
                    socket.create_connection(("127.0.0.1", server.port), 60) as replica:
                if kind == "with it":
                    replica.sendall(b"PSYNC ? -1\r\n")
                    wait_until(lambda: "online" in info(server, "replication").get("slave0", ""),
                               "the replica has its copy")
                target = bench.load([server], workload="set", keys=bench.scale.keys // 10,
                                    connections=CONNECTIONS, pipeline=16,
                                    slice_ms=4 * bench.scale.slice_ms).results()[0]
                turns[kind].append(float(target["rate"]))
    return compare(SECTION, "SET P=16 with a replica that has stalled", "/s", turns,
                   higher_is_better=True, goal=Goal("ratio", at_least=0.95))


def move(bench: Bench) -> list[Row]:
    peer = chosen_peer(bench)
    return full_copies(bench, peer) + following(bench, peer) + [stalled_replica(bench)]
