#!/usr/bin/env python3
"""Lets a kvorum-server write the samples of its format version into samples/."""

import argparse
import re
import shutil
import sys
import tarfile
import tempfile
from pathlib import Path
from typing import Iterator, List, Sequence, Set

HERE = Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path.append(str(HERE.parents[1] / "redis-tests"))

import contents  # noqa: E402
import region_sample  # noqa: E402
import samples  # noqa: E402
import shard_sample  # noqa: E402
from nodes import Broken, Node, clock_at, running, settle, text, wait_until  # noqa: E402

RUNS = ("snapshot", "log")
MANY = " ".join(f"{number:060}" for number in range(300))
# From this version on, the log notes that a node has restarted with other flags.
EDITS_SINCE = 13
EDIT = ["--maxmemory-samples", "9"]
# From this version on, the log has the default of maxmemory.
LIMIT_SINCE = 15
LIMIT = ["--memory-limit", "2gb"]


def workload(version: int, run: str, tags: Set[str]) -> Iterator[str]:
    """The commands of workload.txt whose heading fits."""
    wanted = False
    for line in (HERE / "workload.txt").read_text().splitlines():
        if line.startswith("["):
            since, *only = line.strip("[]").split()
            wanted = (int(since) <= version and set(only) <= {run, *tags}
                      and ("read" in only) == ("read" in tags))
        elif wanted and line and not line.startswith("#"):
            yield line.replace("${p}", run).replace("${many}", MANY)


def store(nodes: Sequence[Node], commands: Iterator[str]) -> None:
    """Through a follower if there is one: records of forwarded commands hold more."""
    leader = settle(nodes)
    asked = next((node for node in nodes if node is not leader), leader)
    for line in commands:
        words = contents.words_of(line)
        for node in nodes if words[0] == b"CONFIG" else [asked]:
            node.do(*words)
    settle(nodes)


def merge_an_orphan(nodes: Sequence[Node]) -> None:
    """The leader writes alone and dies. When it is back, the next leader merges that record."""
    leader = settle(nodes)
    followers = [node for node in nodes if node is not leader]
    for node in followers:
        node.kill()
    leader.do("SET", "merged", "written by a leader that was cut off")
    leader.kill()
    for node in followers:
        node.start()
    successor = settle(followers)
    leader.start()
    wait_until(lambda: bool(text(successor.ask("GET", "merged"))), "the record is merged")


def write(nodes: Sequence[Node], version: int, kind: str, backup: Path) -> None:
    with running(nodes):
        store(nodes, workload(version, "snapshot", {kind}))
        for node in nodes:
            node.do("SAVE")
        if kind == "cluster":
            for node in nodes:
                node.command_line += EDIT if version >= EDITS_SINCE else []
                node.command_line += LIMIT if version >= LIMIT_SINCE else []
            merge_an_orphan(nodes)
        store(nodes, workload(version, "log", {kind}))
        leader = settle(nodes)
        leader.do("BACKUP", str(backup))
        # The standalone node is killed instead, so that the samples have both ends of a log.
        if kind == "cluster":
            for node in sorted(nodes, key=lambda node: node is leader):
                node.stop()


def is_version_of_reading(line: str) -> bool:
    """Removing an expired field gives its hash a new version, which differs from run to run."""
    version = re.search(r' OBJECT VERSION .*"(\d+)-\d+-\d+"$', line)
    return version is not None and int(version[1]) >= samples.READ_AT * 1000


def read(nodes: Sequence[Node], version: int, kind: str) -> List[str]:
    further = [f"0 {line}" for run in RUNS for line in workload(version, run, {kind, "read"})]
    with running(nodes) as leader:
        lines = contents.answers(leader, [*contents.questions(leader), *further], version)
    return [line for line in lines if not is_version_of_reading(line)]


def anonymous(entry: tarfile.TarInfo) -> tarfile.TarInfo:
    entry.uid = entry.gid = 0
    entry.uname = entry.gname = ""
    entry.mtime = samples.WRITTEN_AT
    return entry


def pack(work: Path, names: Sequence[str]) -> None:
    with tarfile.open(work / "archive", "w:xz") as archive:
        for name in names:
            archive.add(work / name, name, filter=anonymous)


def write_regions(arguments: argparse.Namespace, version: int, work: Path) -> None:
    clock = clock_at(samples.WRITTEN_AT, arguments.clock, work / "clock")
    region_sample.write(arguments.server, version, work, clock)
    pack(work, region_sample.NAMES)
    clock = clock_at(samples.READ_AT, arguments.clock, work / "clock")
    lines, others = region_sample.read(arguments.server, version, work, clock)
    if lines != others:
        raise Broken(f"the regions differ: {sorted(set(lines) ^ set(others))}")
    keep(arguments, version, region_sample.KIND, work, lines)


def write_shards(arguments: argparse.Namespace, version: int, work: Path) -> None:
    clock = clock_at(samples.WRITTEN_AT, arguments.clock, work / "clock")
    shard_sample.write(arguments.server, version, work, clock)
    pack(work, shard_sample.NAMES)
    clock = clock_at(samples.READ_AT, arguments.clock, work / "clock")
    keep(arguments, version, samples.SHARDS, work,
         shard_sample.read(arguments.server, version, work, clock))


def write_sample(arguments: argparse.Namespace, version: int, kind: str, work: Path) -> None:
    names = samples.DIRECTORIES[kind]
    directories = [work / name for name in names]
    clock = clock_at(samples.WRITTEN_AT, arguments.clock, work / "clock")
    write(samples.nodes_on(arguments.server, version, directories, clock), version, kind,
          work / "backup")
    pack(work, [*names, "backup"])
    clock = clock_at(samples.READ_AT, arguments.clock, work / "clock")
    lines = read(samples.nodes_on(arguments.server, version, directories, clock), version, kind)
    keep(arguments, version, kind, work, lines)


def keep(arguments: argparse.Namespace, version: int, kind: str, work: Path,
         lines: Sequence[str]) -> None:
    if errors := [line for line in lines if contents.ARROW + "-" in line and "MOVED" not in line]:
        raise Broken(f"the build cannot read what it wrote: {errors}")
    heading = f"# What the build of commit {arguments.commit} answered on this sample."
    samples.expected_contents(version, kind).write_text("\n".join([heading, *lines, ""]))
    shutil.copyfile(work / "archive", samples.archive(version, kind))
    print(f"wrote {samples.archive(version, kind)} and its contents")


def main() -> None:
    def absolute(path: str) -> Path:
        return Path(path).resolve(strict=True)

    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("server", type=absolute, help="the kvorum-server that writes")
    parser.add_argument("commit", help="from which it was built")
    parser.add_argument(
        "--clock", type=absolute, help="the built target kvorum_shifted_clock",
        default=str(HERE.parents[1] / "build/release/tests/chaos/libkvorum_shifted_clock.so"))
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory() as work:
        with running([Node(arguments.server, Path(work) / "data")]) as node:
            version = node.version()
    for kind in region_sample.kinds(version):
        if samples.archive(version, kind).exists():
            sys.exit(f"{samples.archive(version, kind)} exists: remove it if it is not released")
    for kind in samples.DIRECTORIES:
        with tempfile.TemporaryDirectory() as work, samples.own_ports(version):
            write_sample(arguments, version, kind, Path(work))
    if version >= region_sample.SINCE:
        with tempfile.TemporaryDirectory() as work, samples.own_ports(version):
            write_regions(arguments, version, Path(work))
    if version >= samples.SHARDS_SINCE:
        with tempfile.TemporaryDirectory() as work, samples.own_ports(version):
            write_shards(arguments, version, Path(work))


if __name__ == "__main__":
    main()
