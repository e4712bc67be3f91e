"""Subscribers of libraries with their default settings outlast outages and rolling restarts.

Each program prints `started` and then the messages that it gets, and logs the errors of PUBLISH.
The messages are rising numbers.
"""

import contextlib
import itertools
import signal
import time
from functools import partial
from typing import Callable, Dict, Iterator, List

from clients.versions import Versions
from cluster.probes import PATIENCE_S, Wrong, call, connected, encoded, expect, text
from harness.cluster import NODES, StartedCluster, eventually, source_address
from harness.network import Network
from harness.report import Report
from harness.resp import TIMEOUT
from manual.client import Program
from manual.pages import program_folder

SOCKET_IO = {
    "socket.io-ioredis": "node socket_io_news.mjs",
    "socket.io-node-redis": "node socket_io_news.mjs",
}
LIBRARIES = {
    "ioredis": "node ioredis_news.mjs",
    "node-redis": "node node_redis_news.mjs",
    "redis-py": "/usr/bin/python3 python_news.py",
    **SOCKET_IO,
}
OUTAGES_S = {"seconds": 3, "minute": 60}
SLOW_LOADING = "env KVORUM_FAIL_POINTS=wal.read=delay-2000"  # so that the clients meet it
MESSAGES = 20
# The pipelines of clients that give up before the confirmation.
ABANDONED = [
    [("SUBSCRIBE", "c")],
    [("PSUBSCRIBE", "c*"), ("PING",)],
    [("SSUBSCRIBE", "c"), ("SUNSUBSCRIBE", "c"), ("QUIT",)],
]


class Trial(contextlib.ExitStack):
    """Three nodes. The subscribers are at `node`, and each library has a sender at another.

    With `users` the nodes also have a `sentinel-name`, as the production node has. They then close
    all connections when an outage begins, so the libraries have to subscribe again during it.
    """

    def __init__(self, server_command: str, libraries: Dict[str, str], users: bool) -> None:
        super().__init__()
        self._libraries = libraries
        self._login = "shop:secret@" if users else ""
        self._numbers = itertools.count()
        self._received: Dict[Program, List[int]] = {}
        self._senders: List[Program] = []
        server_command += " --sentinel-name mymaster" if users else ""
        try:
            self._folder = self.enter_context(program_folder())
            self.network = self.enter_context(contextlib.closing(Network()))
            self.cluster = StartedCluster(f"{SLOW_LOADING} {server_command}", self.network)
            self.callback(self.cluster.end, signal.SIGKILL)
            self.node, *self.others = *self.cluster.followers(), self.cluster.leader()
            if users:
                call(self.cluster, self.node, *"ACL SETUSER shop on >secret &* +@all".split())
        except BaseException:
            self.close()
            raise

    def launch(self, role: str, library: str, node: int, *more: str, query: str = "") -> Program:
        url = f"redis://{self._login}127.0.0.1:{self.cluster.endpoints[node].port}{query}"
        command = self._libraries[library]
        program = Program(f"{library} {role}", command, [], self._folder, self, url, library, *more)
        expect(program.name, program.result(), "started")
        return program

    def add_senders(self) -> None:
        self._senders = [self.launch("sender", each, self.others[0]) for each in self._libraries]

    def add_subscribers(self, role: str) -> List[Program]:
        programs = [self.launch(role, each, self.node) for each in self._libraries]
        self._received.update({program: [] for program in programs})
        return programs

    def add_impatient_subscriber(self) -> None:
        """It connects anew after each second without a confirmation."""
        if "ioredis" in self._libraries:
            query = "?socketTimeout=1000&connectionName=impatient"
            self._received[self.launch("impatient", "ioredis", self.node, query=query)] = []

    def send(self) -> int:
        number = next(self._numbers)
        for sender in self._senders:
            sender.send(str(number))
        return number

    def _without(self, number: int) -> List[Program]:
        """The subscribers that have neither this message nor a later one."""
        for program in (*self._senders, *self._received):
            program.check_alive()
        for program, numbers in self._received.items():
            while program.has_result():
                line = program.result()
                if not line.isdigit() or (numbers and int(line) <= numbers[-1]):
                    raise Wrong(f"{program.name} got {line!r} after {numbers[-5:]}")
                numbers.append(int(line))
        return [each for each, got in self._received.items() if not got or got[-1] < number]

    def _wait_for(self, number: int, meanwhile: Callable[[], object]) -> None:
        deadline = time.monotonic() + PATIENCE_S
        while waiting := self._without(number):
            if time.monotonic() > deadline:
                logs = [f"{each.name} lacks {number}\n{each.log_tail()}" for each in waiting]
                raise Wrong("\n".join(logs))
            meanwhile()
            time.sleep(0.05)

    def expect_delivery(self) -> None:
        """A subscriber shows that it is back by getting a message. Then it may miss none."""
        self._wait_for(self.send(), meanwhile=self.send)
        wanted = [self.send() for _ in range(MESSAGES)]
        self._wait_for(wanted[-1], meanwhile=lambda: None)
        for program, numbers in self._received.items():
            expect(f"messages of {program.name}", numbers[-MESSAGES:], wanted)

    def wait_for_outage(self) -> None:
        def refuses() -> bool:
            with connected(self.cluster, self.node) as connection:
                return "CLUSTERDOWN" in connection.command("SET", "k", "v").show()

        eventually(refuses, "the node still takes writes", PATIENCE_S)

    def abandon_subscriptions(self, duration_s: float) -> None:
        deadline = time.monotonic() + duration_s
        while time.monotonic() < deadline:
            for pipeline in ABANDONED:
                with connected(self.cluster, self.node) as connection:
                    expect("name", connection.command("CLIENT", "SETNAME", "impatient").body, b"OK")
                    connection.send_raw(encoded(pipeline))
                    expect(f"reply to {pipeline[0][0]}", connection.read(0.02), TIMEOUT)

        def kept() -> int:
            return text(call(self.cluster, self.node, "CLIENT", "LIST")).count(" name=impatient ")

        # The impatient subscriber has one.
        eventually(lambda: kept() <= 1, "the node keeps abandoned connections", PATIENCE_S)


@contextlib.contextmanager
def cut_off(trial: Trial) -> Iterator[None]:
    trial.network.isolated = source_address(trial.node)
    trial.wait_for_outage()
    trial.send()
    yield
    trial.network.isolated = None


@contextlib.contextmanager
def majority_down(trial: Trial) -> Iterator[None]:
    for node in trial.others:
        trial.cluster.kill(node)
    trial.wait_for_outage()
    yield
    for node in trial.others:
        trial.cluster.start(node)


def expect_refusal(program: Program) -> None:
    """redis-py takes the code off the error."""
    program.send("refused")
    eventually(
        lambda: any(word in program.log() for word in ("CLUSTERDOWN", "ClusterDownError")),
        f"{program.name} has logged no refusal of PUBLISH",
        PATIENCE_S,
    )


def through_outage(new_trial: Callable[[], Trial], outage: Callable, duration_s: float) -> None:
    with new_trial() as trial:
        trial.add_senders()
        early = trial.add_subscribers("before")
        trial.expect_delivery()
        with outage(trial):
            trial.add_subscribers("during")
            trial.add_impatient_subscriber()
            for program in early:
                expect_refusal(program)
            trial.abandon_subscriptions(duration_s)
        trial.expect_delivery()


def through_rolling_restart(new_trial: Callable[[], Trial]) -> None:
    with new_trial() as trial:
        trial.add_senders()
        trial.add_subscribers("before")
        trial.expect_delivery()
        for node in range(NODES):
            trial.cluster.stop(node)
            if node == trial.others[-1]:
                trial.add_subscribers("during")
            trial.cluster.start(node)
            trial.expect_delivery()


def socket_io_needs_the_advice(server_command: str, libraries: Dict[str, str]) -> None:
    with Trial(server_command, libraries, users=False) as trial, majority_down(trial):
        for library in libraries:
            program = trial.launch("unchanged", library, trial.node, "without-advice")
            expect_refusal(program)
            expect(f"exit code of {program.name}", program.wait_for_exit(), 1)


def run(report: Report, server_command: str, versions: Versions) -> None:
    for login, users in {"no-users": False, "users": True}.items():
        new_trial = partial(Trial, server_command, versions.select(LIBRARIES), users)
        for length, duration_s in OUTAGES_S.items():
            for name, outage in {"cut-off": cut_off, "majority-down": majority_down}.items():
                test = partial(through_outage, new_trial, outage, duration_s)
                report.run(f"manual/outage/{length}/{name}/{login}", test)
        test = partial(through_rolling_restart, new_trial)
        report.run(f"manual/outage/rolling-restart/{login}", test)
    if libraries := versions.select(SOCKET_IO):
        test = partial(socket_io_needs_the_advice, server_command, libraries)
        report.run("manual/outage/socket.io-exits", test)
