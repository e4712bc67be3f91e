"""The section long-json: reads and edits of a long JSON document beside the same in a short one,
at the leader and at a follower of three nodes without syncs, and beside Kvrocks.

kvorum_load does not send these requests. It takes the braces of a JSON object for a placeholder,
and cannot time the appends and the pops of one array separately."""

import collections
import contextlib
import itertools
import json
import random
import re
import time
from typing import NamedTuple

import kvrocks
from comparison import compare
from follower_sections import a_follower, own_cluster
from report import Goal, Row
from sections import Bench, cleaned_up, rotated
from servers import BenchError, Client, Server, encode

SIZES = {"1 kB": 1000, "1 MB": 10**6, "10 MB": 10**7}
SHORT, *LONG = SIZES
GOAL = Goal("ratio", at_most=3)
PIPELINE = 32  # so that the round trip does not hide the command's own time
MEMBER_BYTES = len('"m00000000":"00000000",')
ELEMENT = 100
ELEMENT_BYTES = len(f"{ELEMENT},")
LEADER, FOLLOWER = "leader", "follower"


class Step(NamedTuple):
    label: str
    command: str  # a format with the fields of Document.request
    reply: bytes  # a regular expression
    has_goal: bool = True


OK, INTEGER = rb"\+OK\r\n", rb"\*1\r\n:\d+\r\n"
# The steps of a group send their pipelines in turn, which keeps the document's size.
GROUPS = (
    (Step("JSON.ARRAPPEND", f"JSON.ARRAPPEND {{key}} $.history {ELEMENT}", INTEGER),
     Step("JSON.ARRPOP", "JSON.ARRPOP {key} $.history", rb"\*1\r\n\$\d+\r\n\d+\r\n")),
    (Step("JSON.ARRLEN", "JSON.ARRLEN {key} $.history", INTEGER),),
    (Step("JSON.GET of a member", "JSON.GET {key} $.members.{member}",
          rb'\$\d+\r\n\["\d+"\]\r\n'),),
    (Step("JSON.SET of a member", 'JSON.SET {key} $.members.{member} "{value}"', OK),),
    (Step("JSON.MERGE of a member",
          'JSON.MERGE {key} $ {{"members":{{"{member}":"{value}"}}}}', OK),),
    (Step("JSON.SET of another length", 'JSON.SET {key} $.note "{note}"', OK, has_goal=False),),
)


def member_name(number: int) -> str:
    return f"m{number:08}"


class Document:
    """Half of the text is an object, and half an array at the end. A short string is between."""

    def __init__(self, client: Client, size: str, pipeline: int) -> None:
        self._client = client
        self._pipeline = pipeline
        self._key = "document:" + size.replace(" ", "")
        self._members = SIZES[size] // 2 // MEMBER_BYTES
        self._elements = SIZES[size] // 2 // ELEMENT_BYTES
        self._random = random.Random(0)
        self._notes = itertools.cycle(("a-longer-note", "short"))

    def store(self) -> None:
        value = {"members": {member_name(n): f"{n:08}" for n in range(self._members)},
                 "note": "", "history": [ELEMENT] * self._elements}
        self._client.command("JSON.SET", self._key, "$", json.dumps(value, separators=(",", ":")))

    def request(self, step: Step) -> bytes:
        return encode(step.command.format(
            key=self._key, member=member_name(self._random.randrange(self._members)),
            value=f"{self._random.randrange(10**8):08}", note=next(self._notes)).split())

    def time_pipeline_us(self, step: Step) -> float:
        """Returns the time per request. EXISTS makes a follower wait until it has applied the
        edits, and PING marks the end of the replies."""
        requests = b"".join([*(self.request(step) for _ in range(self._pipeline)),
                             encode(["EXISTS", self._key]), encode(["PING"])])
        begin = time.perf_counter()
        replies = self._client.exchange(requests, until=b"+PONG\r\n")
        seconds = time.perf_counter() - begin
        if not re.fullmatch(rb"(?:%s){%d}:1\r\n\+PONG\r\n" % (step.reply, self._pipeline), replies):
            raise BenchError(f"unexpected replies to {step.label} in {self._key}: {replies!r:.500}")
        return 1e6 * seconds / self._pipeline

    def time_slice_us(self, steps: tuple[Step, ...], seconds: float) -> dict[Step, float]:
        """Returns each step's mean time per request. Every step runs at least once."""
        end = time.monotonic() + seconds
        rounds: list[list[float]] = []
        while not rounds or time.monotonic() < end:
            rounds.append([self.time_pipeline_us(step) for step in steps])
        return {step: sum(times) / len(times) for step, times in zip(steps, zip(*rounds))}


Documents = dict[tuple[str, str], Document]  # by server and size
Times = dict[tuple[Step, str, str], list[float]]  # µs in each turn, by step, server and size


def connect(cleanup: contextlib.ExitStack, name: str, server: Server,
            long_pipeline: int = PIPELINE) -> Documents:
    client = cleanup.enter_context(contextlib.closing(server.client()))
    return {(name, size): Document(client, size, long_pipeline if size in LONG else PIPELINE)
            for size in SIZES}


def measure(bench: Bench, documents: Documents) -> Times:
    """The first turn is not counted: it makes the indexes, and warms up."""
    times: Times = collections.defaultdict(list)
    slice_s = bench.scale.slice_ms / 5 / 1000
    for steps, turn in itertools.product(GROUPS, range(1 + bench.scale.slices // 2)):
        for server, size in rotated(list(documents), turn):
            for step, time_us in documents[server, size].time_slice_us(steps, slice_s).items():
                if turn > 0:
                    times[step, server, size].append(time_us)
    return times


def growth_rows(times: Times, server: str) -> list[Row]:
    return [compare(f"long-json, {server}", f"{step.label}, {size}", "µs",
                    {each: times[step, server, each] for each in (size, SHORT)},
                    goal=GOAL if step.has_goal else None)
            for step in itertools.chain(*GROUPS) for size in LONG]


def rate_rows(times: Times, peers: list[str]) -> list[Row]:
    return [compare("long-json, rates", f"{step.label}, {size}", "/s",
                    {server: [1e6 / time_us for time_us in times[step, server, size]]
                     for server in (LEADER, *peers)}, higher_is_better=True)
            for step in itertools.chain(*GROUPS) for size in SIZES]


def long_json(bench: Bench) -> list[Row]:
    peer = kvrocks.find(bench.workspace, bench.peer_folders)
    with contextlib.ExitStack() as cleanup:
        cluster = cleanup.enter_context(contextlib.closing(own_cluster(bench)))
        cluster.start("none")
        leader, follower = a_follower(cluster)
        documents = connect(cleanup, LEADER, leader)
        if peer:
            cleanup.enter_context(cleaned_up([peer]))
            peer.start("none")
            # Each request to a long document takes it milliseconds, so a pipeline gains nothing.
            documents |= connect(cleanup, peer.name, peer, long_pipeline=1)
        for document in documents.values():
            document.store()
        times = measure(bench, documents | connect(cleanup, FOLLOWER, follower))
    rates = rate_rows(times, [peer.name] if peer else [])
    if not peer:
        rates[-1].left_out["Kvrocks"] = kvrocks.MISSING
    return growth_rows(times, LEADER) + growth_rows(times, FOLLOWER) + rates
