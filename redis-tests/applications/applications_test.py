"""All applications side by side: on one node, on a follower, and while leaders change."""

import contextlib
import re
import tempfile
import time
from functools import partial
from pathlib import Path
from typing import Callable, List, Sequence

from applications import promises_test
from applications.catalog import APPLICATIONS, Application, applications_with, arq
from applications.running import Running
from clients.client_programs import install_node_packages
from clients.versions import ARQ_IS_MISSING, OLDER, Versions, python_with_arq
from harness.cluster import NODES, StartedCluster
from harness.report import Report
from harness.servers import Endpoint, ServerFailure, StartedServer

# For each kill: whether the writes in flight have reached the followers' logs.
KILLS = (True, False, True, True)
HAND_OVERS = 2 * NODES
STEPS = 30  # in all, where no node is killed
TIMEOUT_S = 120.0


class Trial(contextlib.ExitStack):
    """An application that has failed is not waited for again; the others go on."""

    def __init__(self, applications: Sequence[Application]) -> None:
        super().__init__()
        self._applications = applications
        self.running: List[Running] = []

    def start(self, nodes: Sequence[Endpoint], own_nodes_die: bool = False) -> None:
        folder = Path(self.enter_context(tempfile.TemporaryDirectory(prefix="redis-tests-")))
        places = {each.name: place for place, each in enumerate(APPLICATIONS)}
        for application in self._applications:
            first = places.get(application.name, 0)
            pair = [nodes[index % len(nodes)] for index in (first, first + 1)]
            self.running.append(Running(application, pair, folder, own_nodes_die))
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

    def finish(self, steps: int = 0) -> None:
        """Ends each program once it has taken so many steps, and waits for the promises."""
        for each in self.running:
            each.finish_after(steps)
        self._wait_until_none(Running.unmet)


def on_one_node(trial: Trial, server_command: str) -> None:
    server = StartedServer("applications", server_command)
    trial.callback(server.stop)
    trial.start([server.endpoint])
    trial.finish(STEPS)


def start_cluster(trial: Trial, server_command: str) -> StartedCluster:
    # Long enough for a busy machine, and for an election that takes several rounds.
    patient = "--election-timeout-ms 1000 --write-timeout-ms 30000"
    cluster = StartedCluster(f"{server_command} {patient}")
    trial.callback(cluster.end)
    return cluster


def on_a_follower(trial: Trial, server_command: str) -> None:
    cluster = start_cluster(trial, server_command)
    trial.start([cluster.endpoints[(cluster.leader() + 1) % NODES]])
    trial.finish(STEPS)


def error_replies(cluster: StartedCluster, node: int) -> List[str]:
    """Includes those that a library hides. NOSCRIPT only asks it for its script, and a FAILOVER
    that was refused is the trial's own."""
    statistics = cluster.ask(node, "INFO", "errorstats", "commandstats")
    if statistics is None:
        raise ServerFailure(f"node {node} does not answer\n{cluster.log_tail()}")
    text = statistics.decode()
    own = re.findall(r"cmdstat_failover:.*failed_calls=(\d+)", text) or ["0"]
    errors = re.findall(r"errorstat_(?!NOSCRIPT)(\S+)", text)
    return [error for error in errors if error != f"ERR:count={own[0]}"]


def while_leaders_die(trial: Trial, server_command: str) -> None:
    """The applications use two nodes, and must not notice that the third dies as the leader."""
    cluster = start_cluster(trial, server_command)
    victim = cluster.leader()
    survivors = [node for node in range(NODES) if node != victim]
    trial.start([cluster.endpoints[node] for node in survivors])
    for replicated in KILLS:
        cluster.make_leader(victim)
        trial.wait_for_progress()
        cluster.kill_with_writes_in_flight(victim, replicated)
        cluster.leader()  # waits for the next one
        cluster.start(victim)
    trial.wait_for_progress()
    trial.finish()
    expected = {word for each in trial.running for word in each.application.expected_errors}
    errors = [each for node in survivors for each in error_replies(cluster, node)]
    problems = [f"error {each}" for each in errors if each.split(":")[0] not in expected]
    # A few applications alone may all be idle at each kill.
    if len(trial.running) == len(APPLICATIONS) and all(
        b"replies_from_log:0" in cluster.ask(node, "INFO", "stats") for node in survivors
    ):
        problems.append("no kill has met a write in flight")
    for each in trial.running if problems else []:
        each.fail(problems)


def while_own_nodes_die(trial: Trial, server_command: str) -> None:
    """Each node dies once, as the leader. So each connection of an application breaks once."""
    cluster = start_cluster(trial, server_command)
    trial.start(cluster.endpoints, own_nodes_die=True)
    trial.wait_for_progress()
    for victim in range(NODES):
        cluster.make_leader(victim)
        cluster.kill(victim)
        for each in trial.running:
            each.last_killed = cluster.endpoints[victim]
        cluster.leader()  # waits for the next one
        cluster.start(victim)
        trial.wait_for_progress()
    trial.finish()


def while_leaders_hand_over(trial: Trial, server_command: str) -> None:
    """Each node of an application is in turn the old leader, the next leader, and neither."""
    cluster = start_cluster(trial, server_command)
    trial.start(cluster.endpoints)
    for _ in range(HAND_OVERS):
        trial.wait_for_progress()
        cluster.make_leader((cluster.leader() + 1) % NODES)
    trial.wait_for_progress()
    trial.finish()


def run_trial(
    report: Report, prefix: str, applications: Sequence[Application], play: Callable[[Trial], None]
) -> None:
    with Trial(applications) as trial:
        problem = report.problem_of(partial(play, trial))
        for each in trial.running:
            name = f"{prefix}{each.application.name} ({each.ledger()})"
            report.add(name, each.problem or problem)
        for never_started in applications[len(trial.running):]:
            report.add(prefix + never_started.name, problem)


def run_arq(report: Report, server_command: str) -> None:
    settings = {"one-node": on_one_node}
    if "kvorum-server" in server_command:
        settings |= {"hand-over": while_leaders_hand_over, "leader-dies": while_leaders_die}
    for setting, play in settings.items():
        prefix = f"applications/{setting}/"
        if not report.wants(f"{prefix}arq"):
            continue
        if python := python_with_arq():
            run_trial(report, prefix, [arq(python)], partial(play, server_command=server_command))
        else:
            report.skip([f"{prefix}arq"], ARQ_IS_MISSING)


def run(report: Report, server_command: str, versions: Versions) -> None:
    if versions == OLDER:
        report.run("harness/promises", promises_test.check)
        run_arq(report, server_command)
    settings = {"one-node": on_one_node}
    if "kvorum-server" in server_command:
        settings |= {
            "follower": on_a_follower,
            "leader-dies": while_leaders_die,
            "own-node-dies": while_own_nodes_die,
        }
    for setting, play in settings.items():
        prefix = f"applications/{setting}/"
        wanted = [each for each in applications_with(versions) if report.wants(prefix + each.name)]
        if not wanted:
            continue
        if problem := install_node_packages():
            raise ServerFailure(problem)
        run_trial(report, prefix, wanted, partial(play, server_command=server_command))
