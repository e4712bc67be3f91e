"""Clients of Redis Cluster that are given one follower's address, while the leader is killed.

They have to find the other nodes by themselves, read at all of them, and lose no write. Adding to
a set does no harm when a library sends it again.
"""

import contextlib
import json
import subprocess
from pathlib import Path
from typing import Dict, Iterable, Optional

from clients.client_programs import install_node_packages, run_command
from clients.versions import Versions
from harness.cluster import NODES, StartedCluster, eventually
from harness.processes import spawn
from harness.report import Report

HERE = Path(__file__).resolve().parent
LIBRARIES = {
    "python3-redis": "/usr/bin/python3 python_redis_cluster_load.py",
    "ioredis": "node ioredis_cluster_load.mjs",
}
# No election but the one that the test causes, even on a busy machine.
OPTIONS = " --emulate-redis-cluster yes --election-timeout-ms 1000"
PROGRESS = 50
TIMEOUT_S = 60.0


def members(cluster: StartedCluster, node: int, library: str) -> int:
    """Asks again while there is no leader."""
    replies = []

    def answered() -> bool:
        with contextlib.closing(cluster.endpoints[node].connect()) as connection:
            replies.append(connection.command("SCARD", library))
        return not replies[-1].is_error

    eventually(answered, f"node {node} answers no read", TIMEOUT_S)
    return replies[-1].integer()


def wait_for_progress(cluster: StartedCluster, node: int, libraries: Iterable[str]) -> None:
    for library in libraries:
        wanted = members(cluster, node, library) + PROGRESS
        eventually(
            lambda library=library, wanted=wanted: members(cluster, node, library) >= wanted,
            f"{library} does not go on\n{cluster.log_tail()}",
            TIMEOUT_S,
        )


def judge(cluster: StartedCluster, node: int, loads: Dict[str, subprocess.Popen]) -> Optional[str]:
    problems = []
    for library, process in loads.items():
        result = json.loads(process.communicate(timeout=TIMEOUT_S)[0])
        problems += [f"{library}: {error}" for error in result["errors"][:5]]
        if (found := members(cluster, node, library)) != result["answered"]:
            problems.append(f"{library}: {found} members, {result['answered']} were answered")
    return "\n".join(problems) or None


def through_failover(server_command: str, versions: Versions) -> Optional[str]:
    if problem := install_node_packages():
        return problem
    with contextlib.ExitStack() as cleanup:
        cluster = StartedCluster(server_command + OPTIONS)
        cleanup.callback(cluster.end)
        leader = cluster.leader()
        survivor = (leader + 1) % NODES
        port = cluster.endpoints[survivor].port
        loads = {}
        for library, command in versions.select(LIBRARIES).items():
            loads[library] = spawn(
                [*command.split(), "--port", str(port), "--key", library],
                cwd=HERE,
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=subprocess.DEVNULL,  # redis-py logs each lost connection
            )
            cleanup.callback(loads[library].kill)
        wait_for_progress(cluster, survivor, loads)
        if problem := run_command(["redis-cli", "--cluster", "check", f"127.0.0.1:{port}"]):
            return problem
        cluster.kill(leader)
        wait_for_progress(cluster, survivor, loads)
        return judge(cluster, survivor, loads)


def run(report: Report, server_command: str, versions: Versions) -> None:
    report.run("cluster/redis-cluster-clients", lambda: through_failover(server_command, versions))
