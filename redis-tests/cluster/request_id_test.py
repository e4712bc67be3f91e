"""The recipes of docs/develop/retries.md: through lost answers, and without a leader.

The libraries' own resends are off, so that each retry is the recipe's.
"""

import contextlib
import re
import subprocess
import threading
from functools import partial
from pathlib import Path
from typing import Iterator, List

from clients.versions import Versions
from cluster.probes import PATIENCE_S, call, expect, on_new_cluster
from harness.altering_proxy import Alter, AlteringProxy
from harness.cluster import NODES, StartedCluster, eventually
from harness.processes import spawn
from harness.report import Report
from manual import pages

HERE = Path(__file__).resolve().parent
PROGRAMS = {
    "python3-redis": "/usr/bin/python3 python_redis_retry.py",
    "ioredis": "node ioredis_retry.mjs",
}
# A round is a command and a transaction.
FAULTS = ["cut", "cut", "TIMEOUT", "TIMEOUT", "TRYAGAIN", "TRYAGAIN", "CLUSTERDOWN", "CLUSTERDOWN"]
FAULTS += ["NOREPLICAS", "NOREPLICAS", "LOADING", "LOADING", "cut", "failover"]
ROUNDS = len(FAULTS) // 2
ANSWER = re.compile(rb"(\*3\r\n\+OK\r\n)?(^:-?\d+\r\n)+\Z", re.MULTILINE)


class Spoiler:
    """Spoils every first answer. The request was executed, so a retry without id counts twice."""

    def __init__(self, cluster: StartedCluster, leader: int) -> None:
        self.faults: List[str] = list(FAULTS)
        self._cluster = cluster
        self._leader = leader
        self._retry_is_due = False

    def alter(self, data: bytes) -> bytes:
        if not ANSWER.search(data):
            return data
        self._retry_is_due = not self._retry_is_due
        if not self._retry_is_due:
            return data
        fault = self.faults.pop(0)
        if fault.isupper():
            return ANSWER.sub(f"-{fault} from the proxy\r\n".encode(), data)
        if fault == "failover":
            self._cluster.kill(self._leader)
        raise ConnectionResetError()


@contextlib.contextmanager
def running_recipe(
    command: str, cluster: StartedCluster, node: int, alter: Alter
) -> Iterator[subprocess.Popen]:
    """At the end, waits for the program and checks that each write has counted once."""
    with pages.program_folder() as folder, AlteringProxy(cluster.endpoints[node], alter) as proxy:
        words, port = command.split(), proxy.endpoint.port
        pages.write_program(HERE / words[-1], folder, port)
        words += [str(port), str(ROUNDS)]
        with spawn(words, cwd=folder, stdout=subprocess.PIPE, text=True) as process:
            try:
                yield process
                answers = process.communicate(timeout=120)[0].splitlines()
            finally:
                process.kill()
    expect("answers", answers, [f"10 0 {10 * (number + 1)}" for number in range(ROUNDS)])
    expect("bob", cluster.ask(node, "GET", "shop:bob"), b"%d" % (10 * ROUNDS))


def lost_answers(command: str, cluster: StartedCluster) -> None:
    leader = cluster.leader()
    spoiler = Spoiler(cluster, leader)
    with running_recipe(command, cluster, (leader + 1) % NODES, spoiler.alter):
        pass
    expect("faults left", spoiler.faults, [])


class Outages:
    """Holds back the answer to the first command, so that the transaction meets an outage too."""

    def __init__(self) -> None:
        self.refusals = 0
        self.answered = threading.Event()
        self.released = threading.Event()

    def alter(self, data: bytes) -> bytes:
        self.refusals += b"CLUSTERDOWN" in data
        if ANSWER.search(data):
            self.answered.set()
            self.released.wait(PATIENCE_S)
        return data

    def wait_for_retries(self, process: subprocess.Popen) -> None:
        wanted = self.refusals + 6  # more than the replies of one transaction
        eventually(
            lambda: self.refusals >= wanted or process.poll() is not None, "no retries", PATIENCE_S
        )
        expect("exit code without a leader", process.poll(), None)


def without_a_leader(command: str, cluster: StartedCluster) -> None:
    node, other = cluster.followers()
    leader = cluster.leader()
    for each in range(NODES):  # every node has joined before the outage
        call(cluster, each, "SET", "shop:bob", 0)
    cluster.kill(other)
    cluster.kill(leader)
    outages = Outages()
    with running_recipe(command, cluster, node, outages.alter) as process:
        outages.wait_for_retries(process)
        cluster.start(other)
        expect("the command was answered", outages.answered.wait(PATIENCE_S), True)
        cluster.kill(other)
        outages.released.set()
        outages.wait_for_retries(process)
        cluster.start(other)


def run(report: Report, server_command: str, versions: Versions) -> None:
    for library, command in versions.select(PROGRAMS).items():
        for name, body in ("lost-answers", lost_answers), ("no-leader", without_a_leader):
            test = on_new_cluster(server_command, partial(body, command))
            report.run(f"cluster/request-ids/{name}/{library}", test)
