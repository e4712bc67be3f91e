"""The sample of two shards that moved slots before and after a snapshot, with their archives."""

import subprocess
import tarfile
from pathlib import Path
from typing import List, Sequence

import contents
import samples
from nodes import Broken, Environment, Node, clock_at, text, wait_until
from region_sample import MANY, killed_afterwards, start

SHARDS = ["first", "second"]
NAMES = [*SHARDS, *(f"{name}-archive" for name in SHARDS)]
# Hash tags of slots that the first shard has at the beginning.
MOVED_EARLY, MOVED_LATE, STAYS = "{b}", "{c}", "{f}"
WRITES = ["SET {}:text v EXAT 32503680000", "HSET {}:hash a 1", "RPUSH {}:list a b",
          "SADD {}:set " + MANY, "ZADD {}:zset 1 a", "XADD {}:stream 1-1 a b"]


def shards_on(server: Path, version: int, work: Path, clock: Environment,
              suffix: str = "") -> List[Node]:
    flags = ["--segment-size", "64kb", "--shard-secret", "the secret of the promises",
             "--archive-interval", "1"]
    return [Node(server, work / (name + suffix),
                 [*flags, "--peers", f"1=127.0.0.1:{port}", "--archive", f"{name}{suffix}-archive"],
                 clock, port)
            for name, port in zip(SHARDS, samples.ports(version))]


def address(node: Node) -> str:
    return f"127.0.0.1:{node.port}"


def wait_for_rest(nodes: Sequence[Node]) -> None:
    rest = {"shard_links": "1", "shard_moves": "0", "shard_hidden_keys": "0"}
    wait_until(lambda: all(rest.items() <= node.info("shards").items() for node in nodes),
               "the shards are linked, and no slot moves")


def wait_for_archives(nodes: Sequence[Node]) -> None:
    # A node shows archive_lsn only once its archiver has seen that it leads.
    wait_until(lambda: all(node.info("archive").get("archive_lsn") == node.info()["last_lsn"]
                           for node in nodes), "the archives have the whole logs")


def move(tag: str, sender: Node, receiver: Node) -> None:
    slot = text(sender.do("CLUSTER", "KEYSLOT", tag))
    sender.do("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot,
              "NODE", text(receiver.do("CLUSTER", "MYID")))
    wait_until(lambda: text(receiver.ask("GET", f"{tag}:text")) == "v", "the slot has moved")
    wait_for_rest([sender, receiver])


def write(server: Path, version: int, work: Path, clock: Environment) -> None:
    first, second = nodes = shards_on(server, version, work, clock)
    with killed_afterwards(nodes):
        for node in nodes:
            start(node)
        first.do("SHARD", "CREATE", *map(address, nodes))
        wait_for_rest(nodes)
        for tag in MOVED_EARLY, MOVED_LATE, STAYS:
            for line in WRITES:
                first.do(*line.format(tag).split())
        move(MOVED_EARLY, first, second)
        for node in nodes:
            node.do("SAVE")
        move(MOVED_LATE, first, second)
        wait_for_archives(nodes)
        first.stop()


def answers(node: Node, version: int) -> List[str]:
    """Its keys, and where it sends clients for the others."""
    owners = [f"0 GET {tag}:text" for tag in (MOVED_EARLY, MOVED_LATE, STAYS)]
    lines = contents.answers(node, [*contents.questions(node, databases=1), *owners], version)
    return [f"{node.port} {line}" for line in lines]


def read(server: Path, version: int, work: Path, clock: Environment,
         suffix: str = "") -> List[str]:
    """`suffix`: that of restored directories."""
    nodes = shards_on(server, version, work, clock, suffix)
    with killed_afterwards(nodes):
        for node in nodes:
            start(node)
        if suffix:
            nodes[0].do("SHARD", "CREATE", *map(address, nodes))
        wait_for_rest(nodes)
        wait_for_archives(nodes)
        return [line for node in nodes for line in answers(node, version)]


def check(server: Path, wal: Path, clock_library: Path, version: int, work: Path) -> None:
    with tarfile.open(samples.archive(version, samples.SHARDS)) as archive:
        archive.extractall(work)
    expected = samples.expected_contents(version, samples.SHARDS).read_text().splitlines()[1:]
    clock = clock_at(samples.READ_AT, clock_library, work / "clock")

    def expect(what: str, suffix: str) -> None:
        lines = read(server, version, work, clock, suffix)
        if lines != expected:
            raise Broken("\n".join([f"the {what} differ:", *sorted(set(lines) ^ set(expected))]))

    def restore(suffix: str) -> None:
        for name in SHARDS:
            for words in (["verify", name], ["verify", f"{name}-archive"],
                          ["restore", "--from", f"{name}-archive", "--to", name + suffix]):
                subprocess.run([str(wal), *words], cwd=work, env=clock, check=True,
                               stdout=subprocess.DEVNULL)

    restore("-restored")
    expect("restored archives", "-restored")
    expect("shards", "")
    # The shards have gone on with their archives, whose histories now mix two formats.
    restore("-continued")
    expect("continued archives", "-continued")
