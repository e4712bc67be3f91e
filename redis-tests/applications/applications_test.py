"""All applications side by side: on one node, on a follower, and while leaders are killed."""

import contextlib
import tempfile
import time
from pathlib import Path
from typing import Callable, List, Sequence

from applications import promises_test
from applications.catalog import APPLICATIONS, Application
from applications.running import Running
from clients.client_programs import install_node_packages
from harness.cluster import NODES, StartedCluster
from harness.report import Report
from harness.servers import Endpoint, ServerFailure, StartedServer

KILLS = 3
TIMEOUT_S = 120.0


class Trial(contextlib.ExitStack):
    """An application that has failed is not waited for again; the others go on."""

    def __init__(self, applications: Sequence[Application]) -> None:
        super().__init__()
        self._applications = applications
        self.running: List[Running] = []

    def start(self, nodes: Sequence[Endpoint], failovers: bool = False) -> None:
        folder = Path(self.enter_context(tempfile.TemporaryDirectory(prefix="redis-tests-")))
        for application in self._applications:
            first = APPLICATIONS.index(application)
            pair = [nodes[index % len(nodes)] for index in (first, first + 1)]
            self.running.append(Running(application, pair, folder, failovers))
            self.callback(self.running[-1].end)

    def _wait_until_none(self, problems_of: Callable[[Running], List[str]]) -> None:
        """The time limit is for standing still: a slow machine has a long backlog."""
        deadline, done_before = 0.0, None
        while True:
            for each in self.running:
                each.supervise()
            waiting = [each for each in self.running if not each.problem and problems_of(each)]
            if not waiting:
                return
            ledgers = [each.ledger() for each in waiting]
            done = sum(len(ledger.accepted & ledger.done) for ledger in ledgers)
            if done != done_before:
                deadline, done_before = time.monotonic() + TIMEOUT_S, done
            if time.monotonic() > deadline:
                for each in waiting:
                    each.fail([f"nothing was done for {TIMEOUT_S:.0f} s:", *problems_of(each)])
            time.sleep(0.1)

    def wait_for_progress(self) -> None:
        for each in self.running:
            each.mark_progress()
        self._wait_until_none(Running.lacks_progress)

    def wait_for_promises(self, leader_changes: int = 0) -> None:
        self._wait_until_none(lambda each: each.unmet(leader_changes))


def on_one_node(trial: Trial, server_command: str) -> None:
    server = StartedServer("applications", server_command)
    trial.callback(server.stop)
    trial.start([server.endpoint])
    trial.wait_for_promises()


def start_cluster(trial: Trial, server_command: str) -> StartedCluster:
    # The promises depend on when leaders change, so a busy machine must not cause an election.
    cluster = StartedCluster(f"{server_command} --election-timeout-ms 1500")
    trial.callback(cluster.end)
    return cluster


def on_a_follower(trial: Trial, server_command: str) -> None:
    cluster = start_cluster(trial, server_command)
    trial.start([cluster.endpoints[(cluster.leader() + 1) % NODES]])
    trial.wait_for_promises()


def through_failovers(trial: Trial, server_command: str) -> None:
    """At least two different nodes die, so every application loses one of its own."""
    cluster = start_cluster(trial, server_command)
    trial.start(cluster.endpoints, failovers=True)
    trial.wait_for_progress()
    for _ in range(KILLS):
        leader = cluster.leader()
        cluster.kill(leader)
        cluster.leader()  # waits for the next one
        cluster.start(leader)
        trial.wait_for_progress()
    for each in trial.running:
        each.finish()
    trial.wait_for_promises(KILLS)


def run(report: Report, server_command: str) -> None:
    report.run("harness/promises", promises_test.check)
    settings = {"one-node": on_one_node}
    if "kvorum-server" in server_command:
        settings |= {"follower": on_a_follower, "failover": through_failovers}
    for setting, play in settings.items():
        prefix = f"applications/{setting}/"
        wanted = [each for each in APPLICATIONS if report.wants(prefix + each.name)]
        if not wanted:
            continue
        if problem := install_node_packages():
            raise ServerFailure(problem)
        with Trial(wanted) as trial:
            play(trial, server_command)
            for each in trial.running:
                report.add(f"{prefix}{each.application.name} ({each.ledger()})", each.problem)
