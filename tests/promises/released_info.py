"""Fields of INFO: `SECTION FIELD ROLE...`. `slave0.lag` is a part of the field `slave0`.

The section `default` stands for INFO without arguments; its fields are the sections in that.
`followerN` stands for the line of a follower, whichever id it has.
"""

import re
from collections import defaultdict
from pathlib import Path
from typing import Dict, Iterator, List, Set

from build import Build
from harness.cluster import lasting_ports
from nodes import MEMBERS, Node, cluster, running, settle, text, wait_until


def sections(node: Node, *words: str) -> List[str]:
    return re.findall(r"^# (\w+)", text(node.do("INFO", *words)), re.MULTILINE)


def fields(node: Node) -> Iterator[str]:
    # Some sections are empty until there has been a read and an error.
    node.do("GET", "key")
    node.ask("GET")
    yield from (f"default {section}" for section in sections(node))
    for section in sections(node, "everything"):
        for name, value in node.info(section.lower()).items():
            if name.startswith(("cmdstat_", "latency_percentiles_")) and name[-4:] != "_get":
                continue
            if name.startswith("errorstat_") and name != "errorstat_ERR":
                continue
            name = re.sub(r"^follower\d+$", "followerN", name)
            yield f"{section} {name}"
            for part in re.findall(r"(?:^|,)([\w.]+)=", value):
                yield f"{section} {name}.{part}"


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


def record(build: Build, work: Path) -> Iterator[str]:
    for field, roles in roles_by_field(build, work).items():
        yield " ".join([field, *sorted(roles)])


def check(build: Build, work: Path, lines: List[str]) -> Iterator[str]:
    today = roles_by_field(build, work)
    for line in lines:
        section, field, *roles = line.split()
        if missing := set(roles) - today[f"{section} {field}"]:
            yield f"{line}: is missing at {', '.join(sorted(missing))}"
