"""The comparison with redis-server through a follower. All these tests share one cluster."""

import contextlib
import dataclasses
import random
from functools import partial
from typing import Callable, Dict, List, Optional

from differential import pipelines_test, random_test, scripts_test
from harness.cluster import StartedCluster
from harness.player import Player
from harness.report import Report
from harness.resp import Reply
from harness.servers import Endpoint
from harness.step import Script, Step, load_scripts

PREFIX = "through-follower/"
HLL_CACHE = "GET shows the count that a HyperLogLog has cached, which differs between nodes"
# Scripts that cannot pass through a follower.
LEFT_OUT = {
    "connection/client-list": "the links between nodes are listed, as a replica's are in Redis",
    "connection/client-kill-by-type": "CLIENT KILL TYPE replica finds the links between nodes",
    "connection/wait": "WAIT counts two replicas",
    "transactions/wait-never-blocks-inside": "WAIT counts two replicas",
    "server/role-and-replicaof": "ROLE says that the node follows, and REPLICAOF NO ONE ends that",
    "geo/events": "a write that finds no key announces `keymiss` at the leader",
    "hyperloglog/add-count-merge": HLL_CACHE,
    "hyperloglog/restored-by-its-bytes": HLL_CACHE,
    "hyperloglog/registers": HLL_CACHE,
}
RANDOM_KINDS = (
    "single-commands",
    "hashes",
    "lists",
    "sets",
    "sorted-sets",
    "streams",
    "bitmaps",
    "sort",
    "all-types",
    "transactions",
    "pipeline",
    "keyspace-events",
    "publish-and-subscribe",
)
RANDOM_LENGTH = 300
PIPELINE_ROUNDS, QUICK_PIPELINE_ROUNDS = 4, 1

# Takes redis-server and the nodes, of which the leader is the last. Returns its problem.
Comparison = Callable[[Endpoint, List[Endpoint]], Optional[str]]


def as_master(reply: Reply) -> Reply:
    """HELLO's reply with the role that redis-server names."""
    children = [as_master(child) for child in reply.children()]
    role = [Reply(b"$", b"role"), Reply(b"$", b"replica")]
    if children[10:12] == role:
        children[11] = Reply(b"$", b"master")
    return Reply(reply.kind, tuple(children)) if reply.is_aggregate else reply


class FollowerPlayer(Player):
    def close(self) -> None:
        """A script that fails may leave a password set. The next player could not remove it, and
        both servers would answer NOAUTH to all later tests, which most of them would pass."""
        for side in self.sides:
            side.control.command("CONFIG", "SET", "requirepass", side.endpoint.password or "")
        super().close()

    def _same(self, step: Step, reference: List[Reply], subject: List[Reply]) -> bool:
        return reference == subject or super()._same(step, reference, [*map(as_master, subject)])


def without_keymiss(step: Step) -> Step:
    """A write that finds no key, such as GETDEL, announces that at the leader."""
    if step.args[:3] != (b"CONFIG", b"SET", b"notify-keyspace-events"):
        return step
    return dataclasses.replace(step, args=(*step.args[:3], step.args[3].replace(b"m", b"")))


def for_follower(kind: random_test.Kind) -> random_test.Kind:
    def make_steps(rng: random.Random, length: int) -> List[Step]:
        return [without_keymiss(step) for step in kind.make_steps(rng, length)]

    return kind._replace(make_steps=make_steps, length=RANDOM_LENGTH)


def play_script(
    script: Script, protocol: int, reference: Endpoint, nodes: List[Endpoint]
) -> Optional[str]:
    with contextlib.closing(FollowerPlayer(reference, nodes[0])) as player:
        return scripts_test.play(player, script, protocol)


def play_random(
    kind: str, protocol: int, seed: int, reference: Endpoint, nodes: List[Endpoint]
) -> Optional[str]:
    with contextlib.closing(FollowerPlayer(reference, nodes[0])) as player:
        steps = for_follower(random_test.KINDS[kind])
        problem = random_test.RandomSequence(player, steps, protocol).problem(seed)
    return problem and f"seed {seed}\n{problem}"


def play_pipelines(
    protocol: int, seeds: range, reference: Endpoint, nodes: List[Endpoint]
) -> Optional[str]:
    with contextlib.closing(Player(reference, nodes[0])) as player:
        player.start(protocol)  # undoes the options that a script has set
    for seed in seeds:
        if problem := pipelines_test.problem(reference, nodes, protocol, seed):
            return f"seed {seed}\n{problem}"
    return None


def comparisons(seed: int, quick: bool) -> Dict[str, Comparison]:
    by_name: Dict[str, Comparison] = {}
    for path in sorted(scripts_test.SCRIPTS.glob("*.txt")):
        for script in load_scripts(path):
            if script.name not in LEFT_OUT:
                for protocol in script.protocols:
                    name = f"{script.name}/resp{protocol}"
                    by_name[name] = partial(play_script, script, protocol)
    seeds = range(seed, seed + (QUICK_PIPELINE_ROUNDS if quick else PIPELINE_ROUNDS))
    for protocol in (2, 3):
        for kind in RANDOM_KINDS:
            by_name[f"random/{kind}/resp{protocol}"] = partial(play_random, kind, protocol, seed)
        by_name[f"pipelines/resp{protocol}"] = partial(play_pipelines, protocol, seeds)
    return {PREFIX + name: comparison for name, comparison in by_name.items()}


def through_follower(
    comparison: Comparison, reference: Endpoint, cluster: StartedCluster
) -> Optional[str]:
    leader = cluster.leader()
    nodes = [cluster.endpoints[node] for node in (*cluster.followers(), leader)]
    problem = comparison(reference, nodes)
    if problem is None:
        cluster.check_leads(leader)
    return problem


def run(report: Report, reference: Endpoint, server_command: str, seed: int, quick: bool) -> None:
    by_name = comparisons(seed, quick)
    if not report.wants_any(by_name):
        return
    # Nothing crashes here, and most commands wait for the reply to the one before.
    cluster = StartedCluster(f"{server_command} --fsync never")
    try:
        for name, comparison in by_name.items():
            report.run(name, partial(through_follower, comparison, reference, cluster))
    finally:
        cluster.end()
