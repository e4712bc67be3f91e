"""Libraries that need search indexes: LangGraph's saver and store, LangChain, Redis OM, redisvl."""

import json
import os
import re
import signal
import subprocess
import tempfile
from functools import partial
from pathlib import Path
from typing import Dict, Optional

from applications import applications_test
from applications.applications_test import KILLS, TIMEOUT_S, Trial, run_trial, start_cluster
from applications.catalog import LANGCHAIN, LANGGRAPH, REDIS_OM_NODE, redis_om_python, redisvl
from applications.running import PROGRAMS, kill_with_children
from clients.client_programs import FOLDER, install_node_packages
from clients.versions import (
    REDIS_OM_IS_MISSING,
    REDISVL_IS_MISSING,
    python_with_redis_om,
    python_with_redisvl,
)
from harness.cluster import StartedCluster, eventually
from harness.processes import spawn
from harness.report import Report
from harness.servers import ServerFailure

SETTINGS = {
    "one-node": applications_test.on_one_node,
    "follower": applications_test.on_a_follower,
    "leader-dies": applications_test.while_leaders_die,
    "own-node-dies": applications_test.while_own_nodes_die,
}
# For each setting, the kills during LangGraph's suites.
KILLS_IN_SUITES = {"follower": (), "leader-dies": KILLS}
SUITES = "langgraph-suites"
TESTS_IN_SUITES = 718 + 22  # of the saver and the store
CALLS_BETWEEN_KILLS = 80  # of about 900 searches and writes


def searches_and_writes(cluster: StartedCluster, node: int) -> int:
    statistics = cluster.ask(node, "INFO", "commandstats")
    if statistics is None:
        raise ServerFailure(f"node {node} does not answer\n{cluster.log_tail()}")
    return sum(map(int, re.findall(rb"cmdstat_(?:ft.search|json.set):calls=(\d+)", statistics)))


def wait_for_progress(cluster: StartedCluster, node: int, vitest: subprocess.Popen) -> None:
    goal = searches_and_writes(cluster, node) + CALLS_BETWEEN_KILLS
    eventually(
        lambda: vitest.poll() is not None or searches_and_writes(cluster, node) >= goal,
        "the suites make no progress",
        TIMEOUT_S,
    )


def failures_in(results: Dict) -> Optional[str]:
    if results["success"] and results["numPassedTests"] == TESTS_IN_SUITES:
        return None
    failures = [file["message"] for file in results["testResults"] if file["message"]] + [
        f"{test['fullName']}: {' '.join(test['failureMessages']):.400}"
        for file in results["testResults"]
        for test in file["assertionResults"]
        if test["status"] != "passed"
    ]
    return "\n".join([f"{results['numPassedTests']} of {TESTS_IN_SUITES} passed", *failures[:5]])


def run_suites(server_command: str, setting: str) -> Optional[str]:
    """The suites use a follower, and must not notice that another node dies as the leader."""
    with Trial([]) as cleanup:
        cluster = start_cluster(cleanup, server_command)
        victim, follower = cluster.leader(), cluster.followers()[0]
        folder = Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="redis-tests-")))
        results, log = folder / "results.json", folder / "log"
        endpoint = cluster.endpoints[follower]
        vitest = spawn(
            [str(FOLDER / "node_modules/.bin/vitest"), "run", "--no-cache", "--reporter=json",
             f"--outputFile={results}"],
            cwd=PROGRAMS / "langgraph",
            env={**os.environ, "FIRST_URL": f"redis://{endpoint.host}:{endpoint.port}"},
            stdin=subprocess.DEVNULL,
            stdout=cleanup.enter_context(log.open("wb")),
            stderr=subprocess.STDOUT,
            process_group=0,
        )
        cleanup.callback(kill_with_children, vitest)
        problem = None
        for replicated in KILLS_IN_SUITES[setting]:
            wait_for_progress(cluster, follower, vitest)
            if vitest.poll() is not None:
                problem = "the suites ended before the last kill"
                break
            cluster.kill_with_writes_in_flight(victim, replicated)
            cluster.leader()  # waits for the next one
            # The suites are short, and would end while the node starts.
            os.killpg(vitest.pid, signal.SIGSTOP)
            cluster.start(victim)
            cluster.make_leader(victim)
            os.killpg(vitest.pid, signal.SIGCONT)
        vitest.wait()
        if not KILLS_IN_SUITES[setting]:
            cluster.check_leads(victim)
        if results.exists() and (failures := failures_in(json.loads(results.read_text()))):
            return failures
        if vitest.returncode != 0 or not results.exists():
            output = log.read_text(errors="replace")[-1500:]
            return f"vitest ended with code {vitest.returncode}\n{output}"
        return problem


def run(report: Report, server_command: str) -> None:
    python = python_with_redis_om()
    redis_om, with_redisvl = redis_om_python(python or ""), redisvl(python or "")
    applications = [*LANGGRAPH, LANGCHAIN, REDIS_OM_NODE, redis_om, *with_redisvl]
    missing = {} if python else {redis_om.name: REDIS_OM_IS_MISSING}
    if not python_with_redisvl():
        missing |= {each.name: REDISVL_IS_MISSING for each in with_redisvl}

    def can_run(prefix: str, name: str) -> bool:
        if name in missing:
            report.skip([prefix + name], missing[name])
            return False
        if report.wants(prefix + name) and (problem := install_node_packages()):
            raise ServerFailure(problem)
        return report.wants(prefix + name)

    for setting, play in SETTINGS.items():
        prefix = f"applications/{setting}/search/"
        if wanted := [each for each in applications if can_run(prefix, each.name)]:
            run_trial(report, prefix, wanted, partial(play, server_command=server_command))
        if setting in KILLS_IN_SUITES and can_run(prefix, SUITES):
            report.run(prefix + SUITES, partial(run_suites, server_command, setting))
