"""The snippets of docs/develop/applications.md, at a follower of a production cluster.

Each program of programs/ reads keys from its input, one on a line. It increments each with the
snippet's client, and prints one line: the new value, or `error` and the reason. The ioredis program
sends BLPOP instead if the key ends in `:queue`.
"""

import contextlib
import os
import re
import select
import signal
import subprocess
import time
from functools import partial
from pathlib import Path
from typing import Dict, List, Optional

from clients.versions import OLDER, Versions
from cluster import request_id_test
from cluster.probes import PATIENCE_S, Wrong, call, expect, text
from harness.altering_proxy import AlteringProxy
from harness.cluster import STALL_S, StartedCluster, eventually
from harness.processes import spawn
from harness.report import Report
from harness.servers import Endpoint
from manual import pages, production

PROGRAMS = Path(__file__).resolve().parent / "programs"
LIBRARIES = {
    "redis-py": "/usr/bin/python3 python_redis.py",
    "ioredis": "node ioredis.mjs",
    "node-redis": "node node_redis.mjs",
    "redis-rb": "/usr/bin/ruby redis_rb.rb",
    "phpredis": "php phpredis.php",
}
GO = {"go-redis": "go go_redis.go"}
PAUSE_S = 3.0  # longer than the snippets' timeouts


def build_go(source: Path) -> Path:
    """Debian has only go-redis 5. The snippet marks the line that it does not understand."""
    source.write_text(re.sub(r".*// omit in version 5\n", "", source.read_text()))
    environment = {**os.environ, "GO111MODULE": "off", "GOPATH": "/usr/share/gocode"}
    subprocess.run(["go", "build", source.name], cwd=source.parent, env=environment, check=True)
    return source.with_suffix("")


class Client:
    """One program, behind a proxy that can close its connection in place of the next reply."""

    def __init__(
        self, name: str, command: str, node: Endpoint, folder: Path, cleanup: contextlib.ExitStack
    ) -> None:
        self.name = name
        self.drop_next_reply = False
        proxy = cleanup.enter_context(AlteringProxy(node, self._alter))
        words = command.split()
        pages.write_program(PROGRAMS / words[-1], folder, proxy.endpoint.port)
        self._log = folder / f"{name}.log"
        self._process = spawn(
            [build_go(folder / words[-1])] if name in GO else words,
            cwd=folder,
            env={**os.environ, "PASSWORD": production.password_of("shop")},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=cleanup.enter_context(self._log.open("w")),
            bufsize=0,
        )
        cleanup.callback(self._process.wait)
        cleanup.callback(self._process.kill)

    def _alter(self, data: bytes) -> bytes:
        if self.drop_next_reply:
            self.drop_next_reply = False
            raise ConnectionResetError()
        return data

    def key(self, counter: str) -> str:
        return f"shop:{self.name}:{counter}"

    def increment(self, counter: str) -> None:
        self._process.stdin.write(f"{self.key(counter)}\n".encode())

    def result(self) -> str:
        ready = select.select([self._process.stdout], [], [], PATIENCE_S)[0]
        if not ready or not (line := self._process.stdout.readline()):
            raise Wrong(f"{self.name} printed nothing\n{self._log.read_text()[-1500:]}")
        return line.decode().strip()


class Trial:
    def __init__(self, cluster: StartedCluster, node: int, clients: List[Client]) -> None:
        self._cluster = cluster
        self._node = node
        self._clients = clients
        self._checks = 0

    def _increment(self, counter: str) -> None:
        for client in self._clients:
            client.increment(counter)

    def _expect_results(self, what: str, pattern: str) -> None:
        results = {client.name: client.result() for client in self._clients}
        wrong = {name: each for name, each in results.items() if not re.fullmatch(pattern, each)}
        if wrong:
            raise Wrong(f"{what}: {wrong} instead of {pattern}")

    def _expect_counted_once(self, counter: str) -> None:
        for client in self._clients:
            value = call(self._cluster, self._node, "GET", client.key(counter)).body
            expect(client.key(counter), value, b"1")

    def expect_working(self, when: str) -> None:
        """The value grows, so a client that takes an earlier command's late reply is noticed."""
        self._checks += 1
        self._increment("checks")
        self._expect_results(when, str(self._checks))

    def pause_node(self) -> None:
        pid = self._cluster.pid(self._node)
        os.kill(pid, signal.SIGSTOP)
        try:
            self._increment("paused")
            time.sleep(PAUSE_S)
        finally:
            os.kill(pid, signal.SIGCONT)
        self._expect_results("during the pause", "1|error .*")
        eventually(lambda: self._cluster.in_order(self._node), "no leader", PATIENCE_S)
        self.expect_working("after the pause")
        self._expect_counted_once("paused")

    def drop_replies(self) -> None:
        for client in self._clients:
            client.drop_next_reply = True
        self._increment("dropped")
        self._expect_results("without a reply", "error .*")
        self.expect_working("after a broken connection")
        self._expect_counted_once("dropped")

    def abandon_pop(self) -> None:
        """ioredis's commandTimeout alone leaves the pop waiting, and the next element is lost."""

        def nobody_waits() -> bool:
            return "blocked_clients:0" in text(call(self._cluster, self._node, "INFO", "clients"))

        for client in self._clients:
            if client.name == "ioredis":
                client.increment("queue")
                expect("a pop past the timeout", client.result().split()[0], "error")
                eventually(nobody_waits, "the abandoned pop still waits", PATIENCE_S)
        self.expect_working("after an abandoned pop")

    def kill_leader(self) -> None:
        leader = (self._node + 1) % len(self._cluster.endpoints)
        self._cluster.make_leader(leader)
        os.kill(self._cluster.pid(leader), signal.SIGSTOP)
        self._increment("failover")
        time.sleep(STALL_S)  # the forwarded writes reach the leader's socket
        self._cluster.kill(leader)
        self._expect_results("during the failover", "1")
        self._expect_counted_once("failover")


def count_once(server_command: str, commands: Dict[str, str]) -> None:
    with contextlib.ExitStack() as cleanup:
        folder = cleanup.enter_context(pages.program_folder())
        cluster = production.start_cluster(server_command, folder)
        cleanup.callback(cluster.end)
        node = cluster.followers()[0]
        endpoint = cluster.endpoints[node]
        clients = [Client(*each, endpoint, folder, cleanup) for each in commands.items()]
        trial = Trial(cluster, node, clients)
        trial.expect_working("after the login")
        trial.pause_node()
        trial.drop_replies()
        trial.abandon_pop()
        trial.kill_leader()


def every_block_has_a_program() -> Optional[str]:
    files = [PROGRAMS / each.split()[-1] for each in (LIBRARIES | GO).values()]
    files += [request_id_test.HERE / each.split()[-1] for each in request_id_test.PROGRAMS.values()]
    sources = "".join(map(pages.filled_in, files))
    for page in ("develop/applications.md", "develop/retries.md"):
        for block in pages.blocks(page, r"(?!toml|conf|console|text|sh)\w+"):
            if block not in sources:
                return f"no test runs this block of {page}:\n{block}"
    return None


def run(report: Report, server_command: str, versions: Versions) -> None:
    report.run("manual/snippets", partial(count_once, server_command, versions.select(LIBRARIES)))
    if versions == OLDER:
        # go-redis 5 cannot send a user name, so its certificate logs it in.
        by_certificate = f"{server_command} --tls-auth-clients-user cn"
        report.run("manual/go-snippet", partial(count_once, by_certificate, GO))
        report.run("manual/every-block-has-a-program", every_block_has_a_program)
