"""Fields of INFO: `SECTION FIELD ROLE...`. `slave0.lag` is a part of the field `slave0`.

The section `default` stands for INFO without arguments; its fields are the sections in that.
`followerN` stands for the line of a follower, whichever id it has.

The roles `region`, `moving` (it follows a source), `source` (it has a replica), `shard` and
`archiving` have lines of their own, for the one section that they add to.
"""

import re
from collections import defaultdict
from pathlib import Path
from typing import Dict, Iterator, List, Set, Tuple

from build import Build
from harness.cluster import lasting_ports
from nodes import MEMBERS, Node, cluster, running, settle, text, wait_until


def sections(node: Node, *words: str) -> List[str]:
    return re.findall(r"^# (\w+)", text(node.do("INFO", *words)), re.MULTILINE)


def fields_of_section(node: Node, section: str) -> Iterator[str]:
    for name, value in node.info(section.lower()).items():
        if name.startswith(("cmdstat_", "latency_percentiles_")) and name[-4:] != "_get":
            continue
        if name.startswith("errorstat_") and name != "errorstat_ERR":
            continue
        if name == "source_switch_obstacle":  # shown only while there is one
            continue
        name = re.sub(r"^follower\d+$", "followerN", name)
        yield f"{section} {name}"
        for part in re.findall(r"(?:^|,)([\w.]+)=", value):
            yield f"{section} {name}.{part}"


def fields(node: Node) -> Iterator[str]:
    # Some sections are empty until there has been a read and an error.
    node.do("GET", "key")
    node.ask("GET")
    yield from (f"default {section}" for section in sections(node))
    for section in sections(node, "everything"):
        yield from fields_of_section(node, section)


def roles_by_field(build: Build, work: Path) -> Dict[str, Set[str]]:
    standalone = Node(build.server, work / "standalone")
    nodes = cluster(build.server, [work / f"node-{member}" for member in MEMBERS],
                    list(lasting_ports()))
    roles: Dict[str, Set[str]] = defaultdict(set)
    with running([standalone]), running(nodes) as leader:
        for node in standalone, leader:
            node.do("SET", "key", "value", "EX", 100_000)

        def read_without_an_election() -> bool:
            leader = settle(nodes)
            term = leader.info()["term"]
            follower = next(node for node in nodes if node is not leader)
            roles.clear()
            asked = {"standalone": standalone, "leader": leader, "follower": follower}
            for role, node in asked.items():
                for field in fields(node):
                    roles[field].add(role)
            return settle(nodes).info()["term"] == term

        wait_until(read_without_an_election, "the leader stays")
    return roles


def fields_of_linked_nodes(build: Build, work: Path) -> Iterator[Tuple[str, str]]:
    """Each with its role."""
    secret = ["--region-secret", "the secret of the promises"]
    eu = Node(build.server, work / "eu", [*secret, "--region-name", "eu"])
    us = Node(build.server, work / "us",
              [*secret, "--region-name", "us", "--region-join", f"127.0.0.1:{eu.port}"])
    with running([eu]):
        eu.do("REGION", "CREATE")
        with running([us]):
            wait_until(lambda: us.info("regions").get("region_state") == "member", "it has joined")
            yield from ((field, "region") for field in fields_of_section(eu, "Regions"))
    source, moving = (Node(build.server, work / name) for name in ("source", "moving"))
    with running([source]), running([moving]):
        moving.do("REPLICAOF", "127.0.0.1", source.port)
        wait_until(lambda: moving.info("replication").get("master_link_status") == "up"
                   and "slave0" in source.info("replication"), "it follows its source")
        wait_until(lambda: "source_clock_behind_ms" in moving.info("replication"),
                   "it has read its source's clock")
        for role, node in ("source", source), ("moving", moving):
            yield from ((field, role) for field in fields_of_section(node, "Replication"))
    shard = Node(build.server, work / "shard", ["--archive", "archive"])
    shard.command_line += ["--peers", f"1=127.0.0.1:{shard.port}"]
    with running([shard]):
        shard.do("SHARD", "CREATE")
        wait_until(lambda: "archive_lsn" in shard.info("archive"), "it writes its archive")
        for role, section in ("shard", "Shards"), ("archiving", "Archive"):
            yield from ((field, role) for field in fields_of_section(shard, section))


def record(build: Build, work: Path) -> Iterator[str]:
    for field, roles in roles_by_field(build, work).items():
        yield " ".join([field, *sorted(roles)])
    yield from map(" ".join, fields_of_linked_nodes(build, work))


def check(build: Build, work: Path, lines: List[str]) -> Iterator[str]:
    today = roles_by_field(build, work)
    for field, role in fields_of_linked_nodes(build, work):
        today[field].add(role)
    for line in lines:
        section, field, *roles = line.split()
        if missing := set(roles) - today[f"{section} {field}"]:
            yield f"{line}: is missing at {', '.join(sorted(missing))}"
