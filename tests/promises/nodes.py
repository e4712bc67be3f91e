"""Real servers on directories that the caller prepares, alone or as a cluster of three."""

import contextlib
import os
import struct
import subprocess
import time
from pathlib import Path
from typing import Callable, Dict, Iterator, List, Optional, Sequence, Union

from harness.cluster import eventually
from harness.connection import Connection
from harness.processes import spawn
from harness.resp import Reply, encode_command
from harness.servers import START_TIMEOUT_S, STOP_TIMEOUT_S, free_port

Environment = Dict[str, str]
MEMBERS = (1, 2, 3)


class Broken(Exception):
    """A program did not do what is expected of it."""


def wait_until(condition: Callable[[], bool], what: str) -> None:
    eventually(condition, f"still waiting until {what}", START_TIMEOUT_S)


def text(reply: Reply) -> str:
    return reply.body.decode() if isinstance(reply.body, bytes) else ""


def clock_at(unix_s: int, library: Path, file: Path) -> Environment:
    """For processes whose wall clock runs on from `unix_s` (tests/chaos/shifted_clock.cc)."""
    file.write_bytes(struct.pack("=q", unix_s * 10**9 - time.time_ns()))
    # jemalloc's thread would spin: it sleeps until a time that, for the kernel, is long past.
    return {**os.environ, "LD_PRELOAD": str(library), "KVORUM_CLOCK_FILE": str(file),
            "MALLOC_CONF": "background_thread:false"}


class Node:
    """A server with one connection to it. It runs in `directory`'s parent and logs there."""

    def __init__(self, server: Path, directory: Path, flags: Sequence[str] = (),
                 environment: Optional[Environment] = None, port: int = 0) -> None:
        self.directory = directory
        self.port = port or free_port()
        self.command_line = [str(server), "--bind", "127.0.0.1", "--port", str(self.port),
                             "--data-dir", directory.name, *flags]
        self.password = ""
        self._environment = environment
        self._log = directory.with_suffix(".log")
        self._process: Optional["subprocess.Popen[bytes]"] = None
        self._connection: Optional[Connection] = None

    def start(self) -> None:
        with self._log.open("ab") as log:
            self._process = spawn(
                self.command_line, cwd=self.directory.parent, env=self._environment,
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        wait_until(self._is_loaded, f"{self.directory.name} is loaded")

    def expect_running(self) -> None:
        assert self._process is not None
        if self._process.poll() is not None:
            raise Broken(f"exit code {self._process.returncode}: {self.log_tail()}")

    def _is_loaded(self) -> bool:
        self.expect_running()
        if self._connection is None:
            try:
                self._connection = Connection("127.0.0.1", self.port)
            except ConnectionRefusedError:
                return False
            if self.password:
                self.do("AUTH", self.password)
        answer = text(self.ask("INFO", "persistence"))
        # A restored node with users tells nothing else until the other nodes are started.
        if "loading:0" in answer.split() or "The cluster is forming" in answer:
            return True
        # A member of an old format loads until the other nodes are started, too.
        return "cluster_version:" in text(self.ask("INFO", "quorum"))

    def stop(self) -> None:
        assert self._process is not None
        self._process.terminate()
        code = self._process.wait(STOP_TIMEOUT_S)
        self.kill()
        if code != 0:
            raise Broken(f"exit code {code} after SIGTERM: {self.log_tail()}")

    def kill(self) -> None:
        if self._process is not None:
            self._process.kill()
            self._process.wait()
        if self._connection is not None:
            self._connection.close()
        self._process = self._connection = None

    def ask(self, *words: Union[str, bytes, int]) -> Reply:
        assert self._connection is not None
        return self._connection.command(*words)

    def pipeline(self, commands: Sequence[Sequence[bytes]]) -> List[Reply]:
        assert self._connection is not None
        self._connection.send_raw(b"".join(map(encode_command, commands)))
        return [self._connection.read() for _ in commands]

    def do(self, *words: Union[str, bytes, int]) -> Reply:
        """Like ask(), but an error or a missing reply raises."""
        reply = self.ask(*words)
        if reply.is_error or len(reply.kind) != 1:
            raise Broken(f"{words!r:.200} was answered {reply.show()}\n{self.log_tail()}")
        return reply

    def info(self, section: str = "quorum") -> Dict[str, str]:
        lines = text(self.do("INFO", section)).splitlines()
        return dict(line.split(":", 1) for line in lines if ":" in line)

    def version(self) -> int:
        return int(self.info()["cluster_version"])

    def log_tail(self) -> str:
        lines = self._log.read_text(errors="replace").splitlines()
        return "\n".join([f"the log of {self.directory.name} ends with", *lines[-15:]])


def cluster(server: Path, directories: Sequence[Path], ports: Sequence[int],
            flags: Sequence[str] = (), environment: Optional[Environment] = None) -> List[Node]:
    peers = ",".join(f"{member}=127.0.0.1:{port}" for member, port in zip(MEMBERS, ports))
    common = ["--cluster-id", "promises", "--cluster-secret", "secret", "--peers", peers, *flags]
    return [Node(server, directory, ["--id", str(member), *common], environment, port)
            for member, directory, port in zip(MEMBERS, directories, ports)]


def settle(nodes: Sequence[Node]) -> Node:
    """Waits until all of `nodes` vote and have applied the leader's whole log; returns it."""
    leaders: List[Node] = []

    def settled() -> bool:
        for node in nodes:
            node.expect_running()
        # Data with users is loaded before INFO is answered.
        if any(text(node.ask("PING")).startswith(("LOADING", "CLUSTERDOWN")) for node in nodes):
            return False
        states = {node: node.info() for node in nodes}
        leaders[:] = [node for node in nodes if states[node].get("node_role") == "leader"]
        if len(leaders) != 1 or not all("leader_id" in state for state in states.values()):
            return False
        leader = states[leaders[0]]
        return int(leader["reachable_voters"]) >= len(nodes) and all(
            (state["leader_id"], state["applied_lsn"], state["doubtful"])
            == (leader["node_id"], leader["last_lsn"], "no") for state in states.values())

    wait_until(settled, "all nodes have the leader's log")
    return leaders[0]


@contextlib.contextmanager
def running(nodes: Sequence[Node]) -> Iterator[Node]:
    """Starts the nodes and yields their leader. Kills those that still run at the end."""
    try:
        for node in nodes:
            node.start()
        yield settle(nodes)
    finally:
        for node in nodes:
            node.kill()
