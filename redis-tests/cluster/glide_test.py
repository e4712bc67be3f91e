"""Valkey GLIDE, whose standalone client writes only to a master, while the leader is killed.

Each setup that docs/develop/applications.md names goes on afterwards, and loses no write.
"""

import contextlib
import subprocess
from pathlib import Path
from typing import Dict, List, Optional

from clients.client_programs import install_node_packages
from cluster.redis_cluster_test import PROGRESS, TIMEOUT_S, judge, members
from harness.cluster import NODES, StartedCluster, eventually
from harness.processes import spawn
from harness.report import Report
from harness.servers import ServerFailure

LOAD = str(Path(__file__).resolve().parent / "glide_load.mjs")
# No election but the one that the test causes, even on a busy machine.
OPTIONS = " --election-timeout-ms 1000"


def wait_for_progress(
    cluster: StartedCluster, node: int, loads: Dict[str, subprocess.Popen]
) -> None:
    for kind, process in loads.items():
        wanted = members(cluster, node, kind) + PROGRESS

        def goes_on() -> bool:
            if process.poll() is not None:
                raise ServerFailure(f"{kind} has ended: {process.communicate()[0][-600:]}")
            return members(cluster, node, kind) >= wanted

        eventually(goes_on, f"{kind} does not go on\n{cluster.log_tail()}", TIMEOUT_S)


def through_failover(
    server_command: str, kinds: Dict[str, List[int]], restart: bool = False
) -> Optional[str]:
    """`kinds`: the nodes that each load is given, counted from the leader."""
    if problem := install_node_packages():
        return problem
    with contextlib.ExitStack() as cleanup:
        cluster = StartedCluster(server_command + OPTIONS)
        cleanup.callback(cluster.end)
        leader = cluster.leader()
        survivor = (leader + 1) % NODES
        loads = {}
        for kind, nodes in kinds.items():
            ports = [str(cluster.endpoints[(leader + node) % NODES].port) for node in nodes]
            loads[kind] = spawn(
                ["node", LOAD, kind, *ports],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                text=True,
            )
            cleanup.callback(loads[kind].kill)
        wait_for_progress(cluster, survivor, loads)
        cluster.kill(leader)
        if restart:
            cluster.leader()  # another one, so that the old leader comes back as a follower
            cluster.start(leader)
        wait_for_progress(cluster, survivor, loads)
        problem = judge(cluster, survivor, loads)
    return problem


def run(report: Report, server_command: str) -> None:
    report.run(
        "cluster/glide/appear-as-master",
        lambda: through_failover(
            server_command + " --appear-as-master yes", {"follower": [1], "balanced": [0, 1, 2]}
        ),
    )
    report.run(
        "cluster/glide/cluster-client",
        lambda: through_failover(
            server_command + " --emulate-redis-cluster yes", {"cluster": [0, 1, 2]}
        ),
    )
    report.run(
        "cluster/glide/all-addresses",
        lambda: through_failover(server_command, {"all": [0, 1, 2]}, restart=True),
    )
