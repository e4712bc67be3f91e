"""The sample of two regions that were stopped while each had changes that the other lacks.

Only with their backlogs, bases and marks can a later build merge these as the writer did.
"""

import contextlib
import subprocess
import tarfile
from pathlib import Path
from typing import Iterator, List, Sequence

import contents
import samples
from nodes import Broken, Environment, Node, clock_at, settle, text, wait_until

KIND = "regions"
SINCE = 11
NAMES = ["eu", "us"]
SHARED, HOME_OF_US = 1, 2
MANY = " ".join(f"{number:060}" for number in range(300))

BEFORE = ["SET counter 100", "SET text start", "RPUSH list start", "HSET hash start 1",
          f"SADD large {MANY}", "ZADD zset 1 member", "SET resting v", "SET deleted v",
          "PFADD visitors start", "SETBIT bits 1 1"]
# No two of these conflict: the order in which regions list new conflicts is not promised.
APART = ["INCRBY counter 7", "APPEND text -{name}", "RPUSH list {name}", "HSET hash {name} 1",
         "SADD large {name}", "ZINCRBY zset 2 member", "RPUSH created {name}",
         "PFADD visitors {name}", "SETBIT bits {number} 1", "SET only-{name} v EXAT 32503680000"]
# What that gives, if `us` has written first.
MERGED = {"GET counter": "128", "GET text": "start-us-us-eu-eu", "LINDEX created 0": "us"}
# From version 13 on, the earlier of two expiries holds for a new counter.
WINDOW = ["INCR window", "EXPIREAT window 325036800{reverse}"]
SECRET = "the secret of the promises"


def kinds(version: int) -> List[str]:
    """All kinds of samples that this version has."""
    return [*samples.DIRECTORIES, *([KIND] if version >= SINCE else []),
            *([samples.SHARDS] if version >= samples.SHARDS_SINCE else [])]


def regions_on(server: Path, version: int, work: Path, clock: Environment) -> List[Node]:
    first, second = samples.ports(version)[:2]
    flags = ["--segment-size", "64kb", "--region-secret", SECRET]
    return [Node(server, work / "eu", [*flags, "--region-name", "eu"], clock, first),
            Node(server, work / "us",
                 [*flags, "--region-name", "us", "--region-join", f"127.0.0.1:{first}"], clock,
                 second)]


@contextlib.contextmanager
def killed_afterwards(nodes: Sequence[Node]) -> Iterator[None]:
    try:
        yield
    finally:
        for node in nodes:
            node.kill()


def start(node: Node) -> None:
    node.start()
    settle([node])


def run(node: Node, database: int, lines: Sequence[str]) -> None:
    node.do("SELECT", database)
    for line in lines:
        name = node.directory.name
        index = NAMES.index(name)
        node.do(*contents.words_of(line.format(name=name, number=10 + index, reverse=11 - index)))


def meet(nodes: Sequence[Node]) -> None:
    """Waits until each region shows all that the other has."""
    def met() -> bool:
        states = [node.info("regions") for node in nodes]
        if any((state.get("region_state"), state.get("region_merging")) != ("member", "0")
               for state in states):
            return False
        waits = [node.ask("REGION", "WAIT", 1, 100).body for node in nodes]
        digests = {text(node.ask("REGION", "DIGEST")) for node in nodes}
        return waits == [b"1", b"1"] and len(digests) == 1

    wait_until(met, "the regions have the same contents")


def write(server: Path, version: int, work: Path, clock: Environment) -> None:
    eu, us = nodes = regions_on(server, version, work, clock)
    with killed_afterwards(nodes):
        start(eu)
        # With its secret, a new cluster takes no key before it is a region.
        eu.do("CONFIG", "SET", "region-secret", "")
        run(eu, 0, ["SET at-home eu"])
        eu.do("CONFIG", "SET", "region-secret", SECRET)
        run(eu, 0, ["REGION CREATE", f"REGION SHARE {SHARED}"])
        run(eu, SHARED, BEFORE)
        start(us)
        meet(nodes)
        run(eu, 0, [f"REGION HOME {HOME_OF_US} us"])
        meet(nodes)

        # The regions are apart by running one at a time.
        us.stop()
        run(eu, SHARED, ["SET contested {name}"])
        eu.stop()
        start(us)
        run(us, SHARED, ["SET contested {name}"])
        start(eu)
        wait_until(lambda: all(node.info("regions").get("region_conflicts") == "1"
                               for node in nodes), "both regions list the conflict")
        meet(nodes)
        # The mark passes all of this, so that the next changes need bases.
        wait_until(lambda: all(node.info("regions")["region_history_bytes"] == "0"
                               for node in nodes), "the regions are at rest")

        eu.stop()
        window = WINDOW if version >= 13 else []
        run(us, HOME_OF_US, ["XADD at-home 1-1 name us"])
        run(us, SHARED, [*APART, "DEL deleted", "SAVE", *APART, *window])
        us.stop()
        start(eu)
        run(eu, SHARED, [*APART, "SAVE", *APART, *window])
        if eu.info("regions")["region_bases"] == "0":
            raise Broken("the sample has no bases")


def read(server: Path, version: int, work: Path, clock: Environment) -> List[List[str]]:
    """What each region answers after the merge."""
    nodes = regions_on(server, version, work, clock)
    with killed_afterwards(nodes):
        for node in nodes:
            start(node)
        meet(nodes)
        for node in nodes:
            node.do("SELECT", SHARED)
            for line, expected in MERGED.items():
                if text(node.do(*line.split())) != expected:
                    raise Broken(f"{node.directory.name}: {line} is not {expected}")
        # The version of a merged key is the time of the merge.
        questions = [line for line in contents.questions(nodes[0]) if "OBJECT VERSION" not in line]
        return [contents.answers(node, [*questions, "0 REGION CONFLICTS"], version)
                for node in nodes]


def check(server: Path, wal: Path, clock_library: Path, version: int, work: Path) -> None:
    with tarfile.open(samples.archive(version, KIND)) as archive:
        archive.extractall(work)
    expected = samples.expected_contents(version, KIND).read_text().splitlines()[1:]
    clock = clock_at(samples.READ_AT, clock_library, work / "clock")
    subprocess.run([wal, "verify", *NAMES], cwd=work, check=True, stdout=subprocess.DEVNULL)
    for name, lines in zip(NAMES, read(server, version, work, clock)):
        if lines != expected:
            raise Broken("\n".join([f"{name} differs:", *sorted(set(lines) ^ set(expected))]))
