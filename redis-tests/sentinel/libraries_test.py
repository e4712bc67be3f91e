"""Four libraries, each given the nodes as its Sentinels, write while the leader changes."""

import contextlib
import json
import os
import re
import subprocess
import tempfile
from functools import partial
from pathlib import Path
from typing import Callable, Dict, Iterator, Optional, Sequence, Set

from clients.client_programs import install_node_packages
from clients.versions import Versions
from cluster.probes import PATIENCE_S, Wrong, call, expect, on_new_cluster, text
from harness.cluster import NODES, StartedCluster, eventually
from harness.processes import spawn
from harness.report import Test
from harness.servers import ServerFailure

PROGRAMS = Path(__file__).resolve().parent / "programs"
MANUAL = Path(__file__).resolve().parents[2] / "docs/develop/sentinel.md"
LIBRARIES = {
    "redis-py": "/usr/bin/python3 -B python_redis.py",
    "ioredis": "node ioredis.mjs",
    "node-redis": "node node_redis.mjs",
    "sidekiq": "/usr/bin/ruby sidekiq_jobs.rb",
}
WORKER = "/usr/bin/sidekiq --require ./sidekiq_jobs.rb --queue sidekiq --concurrency 1"
# These listen to the nodes' events. The others stay with a former leader while it serves them.
LISTENERS = ("ioredis", "node-redis")
NAME = "mymaster"
# No election but those that the test causes, even on a busy machine.
OPTIONS = f" --sentinel-name {NAME} --election-timeout-ms 1000"
PROGRESS = 10
DATA_RIGHTS = "~* +@read +@write +@transaction +@scripting".split()


class Libraries:
    """The programs of programs/, and a worker for Sidekiq."""

    def __init__(
        self,
        cluster: StartedCluster,
        versions: Versions,
        cleanup: contextlib.ExitStack,
        login: Dict[str, str],
    ) -> None:
        self._cluster = cluster
        self._login = login
        self._cleanup = cleanup
        self._log = cleanup.enter_context(tempfile.TemporaryFile("a+"))
        # The leader comes first, so that each library also loses the Sentinel that it uses.
        nodes = [cluster.endpoints[node] for node in (cluster.leader(), *cluster.followers())]
        self._sentinels = ",".join(f"{node.host}:{node.port}" for node in nodes)
        commands = versions.select(LIBRARIES)
        self._programs = {key: self._start(key, command) for key, command in commands.items()}
        self._workers = [self._start("sidekiq", WORKER)] if "sidekiq" in commands else []

    def _start(self, key: str, command: str) -> subprocess.Popen:
        process = spawn(
            ["nice", "-n", "5", *command.split()],
            cwd=PROGRAMS,
            env={
                "PATH": os.environ["PATH"],
                "SENTINELS": self._sentinels,
                "SENTINEL_NAME": NAME,
                "KEY": key,
                **self._login,
            },
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=self._log,
            text=True,
        )
        self._cleanup.callback(process.wait)
        self._cleanup.callback(process.kill)
        return process

    def _numbers(self, key: str) -> Set[int]:
        members = call(self._cluster, self._cluster.leader(), "SMEMBERS", key)
        return {int(text(member)) for member in members.children()}

    def _wait(self, condition: Callable[[], bool], what: str) -> None:
        def checked() -> bool:
            if any(process.poll() for process in (*self._programs.values(), *self._workers)):
                raise ServerFailure("a program has failed")
            return condition()

        try:
            eventually(checked, what, 2 * PATIENCE_S)
        except ServerFailure as failure:
            self._log.seek(0)
            raise Wrong(f"{failure}\n{self._log.read()[-1500:]}") from failure

    def _has_more(self, key: str, count: int) -> bool:
        return len(self._numbers(key)) > count

    def wait_for_progress(self) -> None:
        before = {key: len(self._numbers(key)) for key in self._programs}
        for key, count in before.items():
            self._wait(partial(self._has_more, key, count + PROGRESS), f"{key} does not go on")

    def wait_for_listeners(self) -> None:
        def at_leader() -> bool:
            clients = text(call(self._cluster, self._cluster.leader(), "CLIENT", "LIST"))
            return all(f" name={key} " in clients for key in LISTENERS if key in self._programs)

        self._wait(at_leader, f"{LISTENERS} have not moved to the new leader")

    def finish(self, kills: int) -> None:
        answered = {}
        for key, process in self._programs.items():
            result = json.loads(process.communicate(timeout=PATIENCE_S)[0].splitlines()[-1])
            expect(f"errors of {key}", result["errors"], [])
            answered[key] = set(range(result["answered"]))
        jobs = answered.pop("sidekiq", set())
        for key, numbers in answered.items():
            expect(f"lost writes of {key}", numbers - self._numbers(key), set())
        kept = call(self._cluster, self._cluster.leader(), "LRANGE", "queue:sidekiq-kept", 0, -1)
        queued = {json.loads(text(job))["args"][0] for job in kept.children()}
        expect("lost jobs", jobs - queued, set())
        # As with Redis, a job that the worker is fetching dies with its node.
        self._wait(lambda: len(jobs - self._numbers("sidekiq")) <= kills, "jobs were not done")


@contextlib.contextmanager
def at_work(
    cluster: StartedCluster, versions: Versions, kills: int, login: Optional[Dict[str, str]] = None
) -> Iterator[Libraries]:
    if problem := install_node_packages():
        raise ServerFailure(problem)
    with contextlib.ExitStack() as cleanup:
        libraries = Libraries(cluster, versions, cleanup, login or {})
        libraries.wait_for_progress()
        yield libraries
        libraries.finish(kills)


def killed_leader(cluster: StartedCluster, versions: Versions) -> None:
    with at_work(cluster, versions, kills=1) as libraries:
        cluster.kill(cluster.leader())
        libraries.wait_for_progress()


def each_leader_ends(cluster: StartedCluster, versions: Versions, ways: Sequence[str]) -> None:
    """The libraries have to keep, or find again, the nodes that come back."""
    with at_work(cluster, versions, kills=ways.count("kill")) as libraries:
        for way in ways:
            leader = cluster.leader()
            (cluster.kill if way == "kill" else cluster.stop)(leader)
            libraries.wait_for_progress()
            cluster.start(leader)
            libraries.wait_for_progress()


def failover_at_each_node(cluster: StartedCluster, versions: Versions) -> None:
    with at_work(cluster, versions, kills=0) as libraries:
        for steps_from_leader in range(NODES):
            before = cluster.leader()
            asked = (before + steps_from_leader) % NODES
            expect("FAILOVER", text(call(cluster, asked, "SENTINEL", "FAILOVER", NAME)), "OK")
            eventually(lambda: cluster.leader() != before, "no new leader", PATIENCE_S)
            libraries.wait_for_listeners()
            libraries.wait_for_progress()


def with_the_manuals_rights(cluster: StartedCluster, versions: Versions) -> None:
    """Libraries hide some denials, so the nodes are asked for them."""
    rights = re.findall(r"### Rights\n.*?```\n(.*?)```", MANUAL.read_text(), re.DOTALL)[0].split()
    call(cluster, cluster.leader(), "ACL", "SETUSER", "app", "on", ">pw", *DATA_RIGHTS, *rights)
    with at_work(cluster, versions, 0, {"REDIS_USER": "app", "REDIS_PASSWORD": "pw"}) as libraries:
        before = cluster.leader()
        call(cluster, before, "SENTINEL", "FAILOVER", NAME)
        eventually(lambda: cluster.leader() != before, "no new leader", PATIENCE_S)
        libraries.wait_for_listeners()
        libraries.wait_for_progress()
    for node in range(NODES):
        denials = call(cluster, node, "ACL", "LOG").children()
        expect("denials", [denial.show() for denial in denials], [])


def tests(server_command: str, versions: Versions) -> Dict[str, Test]:
    def test(body: Callable[..., None], options: str = "") -> Test:
        return on_new_cluster(server_command + OPTIONS + options, partial(body, versions=versions))

    ways = ["kill", "stop"] * 2
    return {
        "sentinel/libraries/killed-leader": test(killed_leader),
        "sentinel/libraries/kills-and-stops": test(partial(each_leader_ends, ways=ways)),
        "sentinel/libraries/failover": test(failover_at_each_node),
        "sentinel/libraries/rights": test(with_the_manuals_rights),
        "sentinel/libraries/appear-as-master": test(
            partial(each_leader_ends, ways=ways[:2]), " --appear-as-master yes"
        ),
    }
