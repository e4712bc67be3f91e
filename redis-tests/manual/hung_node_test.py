"""The manual's clients for several nodes, while one node accepts connections and never answers.

The programs read keys and print results as those of snippets_test.py do. Those with a list of nodes
log in with TLS if their folder has certificates.
"""

import contextlib
import itertools
import os
import shutil
import signal
import subprocess
import time
from functools import partial
from pathlib import Path
from typing import Dict, List, NamedTuple, Sequence, Tuple

from clients.versions import OLDER, Versions
from cluster.probes import PATIENCE_S, Wrong, call
from harness.cluster import NODES, StartedCluster, eventually
from harness.processes import spawn
from harness.report import Report
from harness.servers import free_port
from manual import pages, production
from manual.client import PROGRAMS, Program

# The manual's nodes share the health check's port. Here they share its address, and differ in port.
HEALTH_ADDRESS = "127.0.0.2"
HEALTH_OPTIONS = f"--metrics-bind {HEALTH_ADDRESS} --metrics-port {{port}}"
PLACES = ("first", "middle", "last")
WRITES_IN_A_ROW = 5
REQUEST_INTERVAL_S = 0.1
# The counters for the time of the hang start here, so a late reply cannot pass for a new write.
HIGH_START = 1_000_000


class Setup(NamedTuple):
    options: str  # of the nodes
    commands: Dict[str, str]
    links: Sequence[str] = ("plain", "tls")
    balanced: bool = False
    patience_s: float = PATIENCE_S


SETUPS = {
    "sentinel": Setup("--sentinel-name mymaster", {
        "redis-py": "/usr/bin/python3 python_sentinel.py",
        "ioredis": "node ioredis_sentinel.mjs",
        "node-redis": "node node_redis_sentinel.mjs",
        "Sidekiq": "/usr/bin/ruby sidekiq_sentinel.rb",
    }),
    # A worker's timeout is 12 s, and BullMQ pauses after it.
    "bullmq": Setup(
        "--sentinel-name mymaster", {"BullMQ": "node bullmq_sentinel.mjs"}, patience_s=60
    ),
    "cluster": Setup("--emulate-redis-cluster yes", {
        "redis-py": "/usr/bin/python3 python_cluster.py",
        "ioredis": "node ioredis_cluster.mjs",
        "phpredis": "php phpredis_cluster.php",
    }),
    "balancer": Setup(HEALTH_OPTIONS, {
        "redis-py": "/usr/bin/python3 python_redis.py",
        "ioredis": "node ioredis.mjs",
        "node-redis": "node node_redis.mjs",
        "redis-rb": "/usr/bin/ruby redis_rb.rb",
        "phpredis": "php phpredis_renewed.php",
    }, links=["tls"], balanced=True),
    "glide": Setup(f"{HEALTH_OPTIONS} --bind 127.0.0.1 --appear-as-master yes", {
        "GLIDE": "node glide.mjs",
    }, links=["plain"], balanced=True),
}


def start_cluster(
    command: str, link: str, cleanup: contextlib.ExitStack
) -> Tuple[StartedCluster, Path]:
    if link == "tls":
        cluster, folder = production.start_cluster(command, cleanup)
    else:
        folder = cleanup.enter_context(pages.program_folder())
        cluster = StartedCluster(command)
        cleanup.callback(cluster.end)
    for shared in PROGRAMS.glob("listed.*"):
        shutil.copy(shared, folder)
    return cluster, folder


def start_balancer(nodes: Sequence[int], folder: Path, cleanup: contextlib.ExitStack) -> int:
    """Returns its port. Each program gets its own, which first connects it to the first node."""
    port = free_port()
    section = pages.block_with("operate/checklist.md", "haproxy", "listen kvorum")
    section = pages.on_loopback(section, port, *nodes).replace("bind :", "bind 127.0.0.1:")
    file = folder / f"haproxy-{port}.cfg"
    file.write_text(section.replace("port 9121", f"addr {HEALTH_ADDRESS}"))
    process = spawn(["/usr/sbin/haproxy", "-n", "100", "-f", file], stderr=subprocess.DEVNULL)
    cleanup.callback(process.wait)
    cleanup.callback(process.kill)
    # A trial connection would take the first node's turn.
    listening = f"0100007F:{port:04X} 00000000:0000 0A"
    eventually(lambda: listening in Path("/proc/net/tcp").read_text(), "no HAProxy", PATIENCE_S)
    return port


def expect_writes(programs: List[Program], counter: str, above: int, patience_s: float) -> None:
    """Requests keep coming, as at a web server. They may fail until a client has left the node."""
    results: Dict[Program, List[str]] = {program: [] for program in programs}
    deadline = time.monotonic() + patience_s
    while results and time.monotonic() < deadline:
        for program, lines in list(results.items()):
            while program.has_result():
                lines.append(program.result())
            newest = lines[-WRITES_IN_A_ROW:]
            if sum(line.isdigit() and int(line) > above for line in newest) == WRITES_IN_A_ROW:
                del results[program]
            else:
                program.increment(counter)
        time.sleep(REQUEST_INTERVAL_S)
    if results:
        raise Wrong("\n".join(
            f"{program.name} does not write {counter}: {lines[-2:]} {program.log_tail()[-300:]}"
            for program, lines in results.items()
        ))


def leave_hung_node(
    server_command: str, setup: Setup, role: str, link: str, places: Sequence[str]
) -> None:
    with contextlib.ExitStack() as cleanup:
        cluster, folder = start_cluster(f"{server_command} {setup.options}", link, cleanup)
        leader = cluster.leader()
        hung = leader if role == "leader" else (leader + 1) % NODES

        def prepare(when: str) -> List["partial[Program]"]:
            starters = []
            for place, (library, command) in itertools.product(places, setup.commands.items()):
                ports = [cluster.endpoints[node].port for node in range(NODES) if node != hung]
                ports.insert(PLACES.index(place), cluster.endpoints[hung].port)
                if setup.balanced:
                    ports = [start_balancer(ports, folder, cleanup)]
                name = f"{library}-{when}-{place}"
                call(cluster, leader, "SET", f"shop:{name}:afterwards", HIGH_START)
                starters.append(partial(Program, name, command, ports, folder, cleanup))
            return starters

        early, late = prepare("running"), prepare("starting")
        programs = [start() for start in early]
        expect_writes(programs, "before", 0, PATIENCE_S)
        cluster.make_leader(leader)  # starting the programs can cause an election on a busy machine
        os.kill(cluster.pid(hung), signal.SIGSTOP)
        cleanup.callback(cluster.kill, hung)
        programs += [start() for start in late]
        expect_writes(programs, "afterwards", HIGH_START, setup.patience_s)


def run(report: Report, server_command: str, versions: Versions) -> None:
    test = partial(leave_hung_node, server_command)
    if versions == OLDER:
        quick = partial(test, SETUPS["sentinel"], "leader", "plain", ["first"])
        report.run("manual/hung-first-sentinel", quick)
    for name, setup in SETUPS.items():
        if commands := versions.select(setup.commands):
            for role, link in itertools.product(("leader", "follower"), setup.links):
                case = partial(test, setup._replace(commands=commands), role, link, PLACES)
                report.run(f"manual/hung-node/{name}/{role}-{link}", case)
