"""The snippets of docs/develop/applications.md, at a follower of a production cluster.

Each of its programs reads keys from its input, one on a line. It increments each with the
snippet's client, and prints one line: the new value, or `error` and the reason. The ioredis program
sends BLPOP instead if the key ends in `:queue`.
"""

import contextlib
import os
import re
import signal
import time
from functools import partial
from typing import Dict, List, Optional

from clients.versions import OLDER, Versions
from cluster.probes import PATIENCE_S, Wrong, call, expect, text
from harness.cluster import STALL_S, StartedCluster, eventually
from harness.report import Report
from manual import pages, production
from manual.advice_test import JOBS, SUBSCRIBERS
from manual.client import PROGRAMS, Client
from manual.hung_node_test import SETUPS

LIBRARIES = {
    "redis-py": "/usr/bin/python3 python_redis.py",
    "ioredis": "node ioredis.mjs",
    "node-redis": "node node_redis.mjs",
    "redis-rb": "/usr/bin/ruby redis_rb.rb",
    "phpredis": "php phpredis.php",
}
GO = {"go-redis": "go go_redis.go"}
PAUSE_S = 3.0  # longer than the snippets' timeouts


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
        cluster, folder = production.start_cluster(server_command, cleanup)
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
    groups = [LIBRARIES, GO, JOBS, SUBSCRIBERS, *(setup.commands for setup in SETUPS.values())]
    commands = [each for group in groups for each in group.values()]
    files = [PROGRAMS / each.split()[-1] for each in commands]
    files += [PROGRAMS / "socket_io_news.mjs", PROGRAMS.parents[1] / "shards/programs/once.py"]
    sources = "".join(map(pages.filled_in, files))
    for page in ("develop/applications.md", "develop/retries.md", "develop/sentinel.md"):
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
