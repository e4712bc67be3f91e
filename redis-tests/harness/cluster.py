"""Three servers of our own that are one cluster, each of which can be stopped and started again."""

import contextlib
import random
import shlex
import shutil
import signal
import socket
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Any, Callable, List, Optional, Set

from harness.network import Network
from harness.processes import spawn
from harness.servers import START_TIMEOUT_S, STOP_TIMEOUT_S, Endpoint, ServerFailure

NODES = 3
# Below the ports that the system gives to connections: a node comes back to its own.
LOWEST_PORT, HIGHEST_PORT = 10_000, 32_000
STALL_S = 0.15


def lasting_ports() -> Set[int]:
    ports: Set[int] = set()
    while len(ports) < NODES:
        port = random.randint(LOWEST_PORT, HIGHEST_PORT)
        with socket.socket() as probe, contextlib.suppress(OSError):
            probe.bind(("127.0.0.1", port))
            ports.add(port)
    return ports


def eventually(condition: Callable[[], bool], what: str, timeout_s: float) -> None:
    deadline = time.monotonic() + timeout_s
    while not condition():
        if time.monotonic() > deadline:
            raise ServerFailure(f"after {timeout_s:.0f} s: {what}")
        time.sleep(0.02)


def source_address(node: int) -> str:
    """By which a Network knows the node."""
    return f"127.0.1.{node + 1}"


class StartedCluster:
    """Nodes are counted from 0. `login` has the fields of Endpoint that the nodes require.
    With a `network`, the nodes reach each other through it, and clients reach them directly."""

    def __init__(
        self, command_template: str, network: Optional[Network] = None, **login: Any
    ) -> None:
        self._network = network
        self._template = command_template
        self._directory = Path(tempfile.mkdtemp(prefix="redis-tests-cluster-"))
        self._processes: List[Optional[subprocess.Popen]] = [None] * NODES
        self.endpoints = [Endpoint("127.0.0.1", port, **login) for port in lasting_ports()]
        self._peer_ports = [
            network.open_port(source_address(node), endpoint.port) if network else endpoint.port
            for node, endpoint in enumerate(self.endpoints)
        ]
        try:
            for node in range(NODES):
                self._launch(node)
            for node in range(NODES):
                self.wait_until_in_order(node)
        except BaseException:
            self.end()
            raise

    def _launch(self, node: int) -> None:
        peers = ",".join(
            f"{number}=127.0.0.1:{port}" for number, port in enumerate(self._peer_ports, start=1)
        )
        words = [
            word.replace("{port}", str(self.endpoints[node].port)).replace(
                "{dir}", str(self._directory / f"node-{node}")
            )
            for word in shlex.split(self._template)
        ]
        words += ["--id", str(node + 1), "--cluster-id", "redis-tests", "--peers", peers]
        if not {"--cluster-secret", "--config"} & set(words):
            words += ["--cluster-secret", "of redis-tests"]
        if self._network:
            words += ["--bind-source-addr", source_address(node)]
        with open(self._directory / f"log-{node}", "ab") as log:
            self._processes[node] = spawn(
                words, stdin=subprocess.DEVNULL, stdout=log, stderr=subprocess.STDOUT
            )

    def ask(self, node: int, *words: str) -> Optional[bytes]:
        """The bulk string, or None for anything else and where there is no connection."""
        try:
            connection = self.endpoints[node].connect()
            try:
                body = connection.command(*words).body
            finally:
                connection.close()
        except (OSError, ServerFailure):
            return None
        return body if isinstance(body, bytes) else None

    def in_order(self, node: int) -> bool:
        quorum = self.ask(node, "INFO", "quorum") or b""
        return b"leader_id:" in quorum and b"leader_id:0\r" not in quorum

    def wait_until_in_order(self, node: int) -> None:
        def in_order() -> bool:
            self._check_alive(node)
            return self.in_order(node)

        eventually(in_order, f"node {node} is not in order\n{self.log_tail()}", START_TIMEOUT_S)

    def _check_alive(self, node: int) -> None:
        process = self._processes[node]
        if process is not None and process.poll() is not None:
            raise ServerFailure(
                f"node {node} exited with code {process.returncode}\n{self.log_tail()}"
            )

    def stop(self, node: int) -> None:
        """SIGTERM; anything but a clean end is a failure."""
        process = self._processes[node]
        assert process is not None
        process.terminate()
        code = process.wait(STOP_TIMEOUT_S)
        self._processes[node] = None
        if code != 0:
            raise ServerFailure(f"node {node} ended with code {code}\n{self.log_tail()}")

    def kill(self, node: int) -> None:
        process = self._processes[node]
        assert process is not None
        process.kill()
        process.wait()
        self._processes[node] = None

    def kill_with_writes_in_flight(self, leader: int, replicated: bool) -> None:
        """The leader is suspended first, so that forwarded writes pile up in its sockets. If they
        are to be `replicated`, it then runs while the followers are suspended: it sends them the
        records, and dies before it can commit and answer any."""
        followers = [self._processes[node] for node in range(NODES) if node != leader]
        self._processes[leader].send_signal(signal.SIGSTOP)
        time.sleep(STALL_S)
        if replicated:
            for follower in followers:
                follower.send_signal(signal.SIGSTOP)
            self._processes[leader].send_signal(signal.SIGCONT)
            time.sleep(STALL_S)
        self.kill(leader)
        for follower in followers:
            follower.send_signal(signal.SIGCONT)

    def make_leader(self, node: int) -> None:
        """FAILOVER is refused until the node has caught up."""

        def leads() -> bool:
            leader = self.leader()
            if leader != node:
                self.ask(leader, "FAILOVER", "TO", "127.0.0.1", str(self._peer_ports[node]))
            return leader == node

        eventually(leads, f"node {node} does not become the leader", START_TIMEOUT_S)

    def leader(self) -> int:
        """Waits until there is one."""
        leaders: List[int] = []

        def found() -> bool:
            roles = [self.ask(node, "INFO", "quorum") or b"" for node in range(NODES)]
            leaders[:] = [node for node in range(NODES) if b"node_role:leader" in roles[node]]
            return len(leaders) == 1

        eventually(found, "there is no leader", START_TIMEOUT_S)
        return leaders[0]

    def start(self, node: int) -> None:
        self._launch(node)
        self.wait_until_in_order(node)

    def followers(self) -> List[int]:
        leader = self.leader()
        return [node for node in range(NODES) if node != leader]

    def pid(self, node: int) -> int:
        process = self._processes[node]
        assert process is not None
        return process.pid

    def check_leads(self, leader: int) -> None:
        """For tests that are meant to go through a follower: an election would hide that they
        did not."""
        for node in range(NODES):
            self._check_alive(node)
        if self.leader() != leader:
            raise ServerFailure(f"node {leader} is no longer the leader\n{self.log_tail()}")

    def log_tail(self, lines: int = 15) -> str:
        text = ""
        for path in sorted(self._directory.glob("log-*")):
            tail = path.read_text(errors="replace").splitlines()[-lines:]
            text += "\n".join([path.name, *tail, ""])
        return text

    def end(self, how: signal.Signals = signal.SIGTERM) -> None:
        running = [process for process in self._processes if process is not None]
        for process in running:
            process.send_signal(how)
        for process in running:
            try:
                process.wait(STOP_TIMEOUT_S)
            except subprocess.TimeoutExpired:
                process.kill()
                process.wait()
        shutil.rmtree(self._directory, ignore_errors=True)
