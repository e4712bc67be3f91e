"""Servers with a metrics port, on loopback and in a temporary directory."""

import http.client
import os
import re
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path
from typing import Callable, Optional, TypeVar, Union

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "redis-tests"))

from harness.connection import Connection  # noqa: E402
from harness.processes import spawn  # noqa: E402
from harness.resp import Reply  # noqa: E402
from harness.servers import free_port  # noqa: E402

T = TypeVar("T")
Word = Union[str, bytes]
SECRET = "nobody-may-see-this"


def eventually(condition: Callable[[], T], what: str, timeout_s: float = 60) -> T:
    """The first result that is true. A port that is not open yet counts as false."""
    deadline = time.monotonic() + timeout_s
    while time.monotonic() < deadline:
        try:
            if result := condition():
                return result
        except ConnectionError:
            pass
        time.sleep(0.02)
    raise AssertionError(f"not within {timeout_s} s: {what}")


def end(process: "subprocess.Popen[bytes]") -> None:
    process.kill()
    process.wait()


def temporary_directory(test: unittest.TestCase) -> Path:
    directory = tempfile.TemporaryDirectory(prefix="kvorum-monitoring-")
    test.addCleanup(directory.cleanup)
    return Path(directory.name)


def get(port: int, path: str, host: Optional[str] = None) -> tuple[int, str]:
    """Status and body, which has to be valid UTF-8."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=30)
    try:
        connection.request("GET", path, headers={"Host": host} if host else {})
        response = connection.getresponse()
        return response.status, response.read().decode()
    finally:
        connection.close()


class Node:
    """Lives until the end of the test."""

    def __init__(self, test: unittest.TestCase, *flags: str, data: str = "data") -> None:
        self._test = test
        self.directory = temporary_directory(test)
        self.data = self.directory / data
        self.port, self.http_port = free_port(), free_port()
        self.flags = list(flags)

    def start(self, fail_points: str = "") -> "Node":
        command = [os.environ["KVORUM_SERVER"], "--port", str(self.port), "--data-dir",
                   str(self.data), "--metrics-port", str(self.http_port), *self.flags]
        with open(self.directory / "log", "ab") as log:
            self.process = spawn(
                command, cwd=self.directory, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                env={**os.environ, "KVORUM_FAIL_POINTS": fail_points,
                     "KVORUM_CGROUP_ROOT": str(self.directory)})
        self._test.addCleanup(end, self.process)
        return self

    def stop(self) -> int:
        self.process.send_signal(signal.SIGTERM)
        return self.process.wait(60)

    def log(self) -> str:
        return (self.directory / "log").read_text(errors="replace")

    def get(self, path: str) -> tuple[int, str]:
        return get(self.http_port, path)

    def wait_ready(self) -> "Node":
        eventually(lambda: self.get("/ready") == (200, "ready\n"), "the node is ready")
        return self

    def wait_not_ready(self, why: str) -> None:
        def says_so() -> bool:
            status, body = self.get("/ready")
            return status == 503 and body.startswith(f"not ready: {why}")

        eventually(says_so, f"not ready: {why}")

    def metrics(self) -> dict[str, float]:
        """By the series as it is written: name{labels}."""
        lines = [line for line in self.get("/metrics")[1].splitlines() if not line.startswith("#")]
        series = {line.rpartition(" ")[0]: float(line.rpartition(" ")[2]) for line in lines}
        self._test.assertEqual(len(series), len(lines), "a series is there twice")
        return series

    def wait_metric(self, series: str, value: float) -> dict[str, float]:
        def all_if_equal() -> dict[str, float]:
            metrics = self.metrics()
            return metrics if metrics.get(series) == value else {}

        return eventually(all_if_equal, f"{series} is {value}")

    def connect(self) -> Connection:
        connection = Connection("127.0.0.1", self.port)
        self._test.addCleanup(connection.close)
        return connection

    def command(self, *words: Word) -> Reply:
        connection = self.connect()
        connection.send(*(word.encode() if isinstance(word, str) else word for word in words))
        reply = connection.read(60)
        connection.close()
        return reply


def cluster(test: unittest.TestCase, name: str = "shop", data: str = "data") -> list[Node]:
    """Three nodes that are not started yet."""
    nodes = [Node(test, data=data) for _ in range(3)]
    peers = ",".join(f"{i}=127.0.0.1:{node.port}" for i, node in enumerate(nodes, 1))
    for i, node in enumerate(nodes, 1):
        node.flags += ["--id", str(i), "--cluster-id", name, "--peers", peers,
                       "--cluster-secret", SECRET]
    return nodes


def leader_among(nodes: list[Node]) -> Node:
    """Waits until all of them are ready."""
    def leaders() -> list[Node]:
        metrics = [node.metrics() for node in nodes]
        leads = [each['kvorum_role{role="leader"}'] for each in metrics]
        settled = all(each["kvorum_ready"] for each in metrics) and sum(leads) == 1
        return [nodes[leads.index(1)]] if settled else []

    return eventually(leaders, "one leader, and all are ready")[0]


def two_regions(test: unittest.TestCase, *flags: str) -> tuple[Node, Node]:
    """Single nodes with the regions' options. Only the first is started, and is no region yet."""
    eu, us = (Node(test, "--region-name", name, "--region-secret", SECRET, *flags)
              for name in ("eu", "us"))
    us.flags += ["--region-join", f"127.0.0.1:{eu.port}"]
    eu.start().wait_not_ready("it is not a region yet")
    return eu, us


def create_and_share(first: Node) -> None:
    for words in (["CREATE"], ["SHARE", "0"]):
        reply = first.command("REGION", *words)
        assert reply.body == b"OK", reply.show()


def two_shards(test: unittest.TestCase) -> tuple[Node, Node]:
    """Single nodes. The first has the key bar, and sends its slots to the second, which is paused
    and so takes nothing."""
    nodes = Node(test), Node(test)
    addresses = [f"127.0.0.1:{node.port}" for node in nodes]
    for node, address in zip(nodes, addresses):
        node.flags += ["--shard-secret", SECRET, "--cluster-id", "shard", "--peers", f"1={address}"]
        node.start().wait_not_ready("it is not a shard yet")
    for index, *words in ((0, "SHARD", "CREATE", *addresses),
                          (0, "SET", "bar", SECRET),
                          (0, "CONFIG", "SET", "shard-pause-ms", "60000"),
                          (1, "CLIENT", "PAUSE", "600000", "WRITE"),
                          (0, "SHARD", "DRAIN", addresses[0])):
        reply = nodes[index].command(*words)
        assert not reply.is_error, reply.show()
    return nodes


def metric_names(text: str) -> set[str]:
    """In a query, a document or the lines of /metrics; a histogram's series count as one."""
    names = re.findall(r"\b(?:kvorum|process)_[a-z_]+\b", text)
    return {re.sub(r"_(bucket|sum|count)$", "", name) for name in names}
