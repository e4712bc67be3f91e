"""The retries that docs/develop/retries.md shows, through a proxy that spoils every first answer.

It does so only after the request was executed, so each retry would count twice without its id.
"""

import re
import subprocess
from pathlib import Path
from typing import List, Optional

from clients.client_programs import install_node_packages
from harness.altering_proxy import AlteringProxy
from harness.cluster import NODES, StartedCluster
from harness.report import Report

HERE = Path(__file__).resolve().parent
DOCUMENT = HERE.parent.parent / "docs/develop/retries.md"
PROGRAMS = {
    "python3-redis": ("/usr/bin/python3", HERE / "python_redis_retry.py"),
    "ioredis": ("node", HERE / "ioredis_retry.mjs"),
}
# A round is a command and a transaction.
FAULTS = ["cut", "cut", "timeout", "timeout", "cut", "failover"]
ROUNDS = len(FAULTS) // 2
ANSWER = re.compile(rb"(\*3\r\n\+OK\r\n)?(^:-?\d+\r\n)+\Z", re.MULTILINE)


class Spoiler:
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
        if fault == "timeout":
            return ANSWER.sub(b"-TIMEOUT outcome unknown\r\n", data)
        if fault == "failover":
            self._cluster.kill(self._leader)
        raise ConnectionResetError()


def check(server_command: str, interpreter: str, program: Path) -> Optional[str]:
    example = re.search(r"example: begin\n(.*)\n\S+ example: end", program.read_text(), re.DOTALL)
    if example is None or example[1] not in DOCUMENT.read_text():
        return f"{DOCUMENT.name} does not show the example of {program.name}"
    if interpreter == "node" and (problem := install_node_packages()):
        return problem
    cluster = StartedCluster(server_command)
    try:
        leader = cluster.leader()
        asked = (leader + 1) % NODES
        spoiler = Spoiler(cluster, leader)
        with AlteringProxy(cluster.endpoints[asked], spoiler.alter) as proxy:
            words = [interpreter, str(program), str(proxy.endpoint.port), str(ROUNDS)]
            result = subprocess.run(words, capture_output=True, text=True, timeout=120, check=False)
        expected = "".join(f"10 0 {10 * (number + 1)}\n" for number in range(ROUNDS))
        if result.stdout != expected or spoiler.faults:
            return f"faults left: {spoiler.faults}; answers:\n{result.stdout}{result.stderr}"
        bob = cluster.ask(asked, "GET", "bob")
        return None if bob == b"%d" % (10 * ROUNDS) else f"bob has {bob!r}"
    finally:
        cluster.end()


def run(report: Report, server_command: str) -> None:
    for library, program in PROGRAMS.items():
        report.run(f"cluster/request-ids/{library}", lambda p=program: check(server_command, *p))
