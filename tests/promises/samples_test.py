"""What each format version stored opens whole in this build.

    samples_test.py SERVER WAL CLOCK VERSION    the samples of that version
    samples_test.py SERVER WAL CLOCK crashes    a crash during the raise loses nothing
    samples_test.py SERVER WAL CLOCK newest     every version up to the server's has samples
"""

import itertools
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[2] / "redis-tests"))

import contents  # noqa: E402
import region_sample  # noqa: E402
import samples  # noqa: E402
import shard_sample  # noqa: E402
from nodes import Broken, Node, clock_at, running, settle, text  # noqa: E402

# Each changes one value from the snapshot or the log. The first number is the version it needs.
WRITES = [
    (1, "APPEND snapshot:text !"),
    (1, "SETRANGE log:long 5 x"),
    (4, "HSET snapshot:large-hash today x"),
    (4, "LPUSH log:large-list today"),
    (4, "SADD snapshot:set today"),
    (4, "ZADD log:zset 1 today"),
    (5, "XACK snapshot:stream readers 3-1"),
    (9, "XNACK log:extras readers FAIL IDS 1 2-1"),
    (15, "JSON.SET snapshot:long-document $.today 1"),
    (15, "BF.ADD log:filter today"),
]

# Older data is raised to this version before it is served.
OLDEST_RUNNING = 16
# Data of these versions keeps the 17 digits with which its scripts have passed numbers.
LONG_NUMBERS = range(6, 15)

# These small lists and sets were stored before OBJECT ENCODING called any of them a listpack.
NOW_LISTPACKS = re.compile(
    r'(OBJECT ENCODING "\w+:(?:list|set|union)" => \$)"(?:quicklist|hashtable)"')


def expect(nodes, version, lines, when):
    settle(nodes)
    for node in nodes:
        differences = [f"expected {line}\n     got {answer}"
                       for line, answer in zip(lines, contents.answers(node, lines, version))
                       if line != answer]
        if differences:
            raise Broken("\n".join([f"{node.directory.name}, {when}:", *differences]))
        if node.version() < OLDEST_RUNNING:
            raise Broken(f"{node.directory.name} serves at version {node.version()}, {when}")
        if version in LONG_NUMBERS:
            number = text(node.do("EVAL_RO", "return redis.call('ECHO', 19.99)", 0))
            if number != "19.989999999999998":
                raise Broken(f"{node.directory.name} spells {number}, {when}")


def expect_version(nodes, version):
    for node in nodes:
        if node.version() != version:
            raise Broken(f"{node.directory.name} has version {node.version()}, not {version}")


class Sample:
    def __init__(self, programs, version, kind, work):
        self.server, self.wal, clock = programs
        self.version = version
        self.kind = kind
        self.work = work
        self.clock = clock_at(samples.READ_AT, clock, work / "clock")
        self.lines = samples.expected_contents(version, kind).read_text().splitlines()[1:]
        self.lines = [NOW_LISTPACKS.sub(r'\1"listpack"', line) for line in self.lines]
        self.directories = [work / name for name in samples.DIRECTORIES[kind]]
        with tarfile.open(samples.archive(version, kind)) as archive:
            archive.extractall(work)

    def nodes(self, directories):
        return samples.nodes_on(self.server, self.version, directories, self.clock)

    def run_wal(self, *words):
        result = subprocess.run([self.wal, *words], env=self.clock, capture_output=True, text=True)
        if result.returncode != 0:
            raise Broken(f"kvorum-wal {words[0]}: {result.stdout}{result.stderr}")

    def verify(self):
        self.run_wal("verify", *self.directories, self.work / "backup")
        self.run_wal("diff", self.directories[0], self.directories[-1])

    def write(self, leader):
        """Returns the contents afterwards, in which the written keys and no others differ."""
        writes = [line.split() for since, line in WRITES if since <= self.version]
        # With the sample's write quorum of 1, an election could drop these writes.
        leader.do("CLIENT", "QUORUM", "ALL")
        leader.do("SELECT", 0)
        for words in writes:
            leader.do(*words)
        lines = contents.answers(leader, self.lines, self.version)
        keys = {f'"{words[1]}"' for words in writes}
        changed = [new.split(contents.ARROW)[0].split()
                   for old, new in zip(self.lines, lines) if old != new]
        if not all(keys & set(words) for words in changed) or keys.difference(*changed):
            raise Broken(f"writing {keys} changed {changed}")
        return lines

    def restore(self, source):
        """The steps of docs/operate/backup.md: in a cluster the other nodes start empty."""
        directories = [self.work / f"{path.name}-from-{source.name}" for path in self.directories]
        self.run_wal("restore", "--from", source, "--to", directories[0])
        nodes = self.nodes(directories)
        with running(nodes):
            expect(nodes, self.version, self.lines, "restored")

    def start_on_backup(self):
        nodes = self.nodes([shutil.copytree(self.work / "backup", self.work / "copied-backup")])
        with running(nodes):
            expect(nodes, self.version, self.lines, "as it is")

    def open_write_and_upgrade(self):
        nodes = self.nodes(self.directories)
        with running(nodes):
            expect(nodes, self.version, self.lines, "opened")
            lines = self.write(settle(nodes))
            settle(nodes)
            for node in nodes:
                node.stop()
        with running(nodes) as leader:
            expect(nodes, self.version, lines, "after writes and a restart")
            expect_version(nodes, max(self.version, OLDEST_RUNNING))
            leader.do("MEMBER", "UPGRADE")
            settle(nodes)
            for node in nodes:
                node.do("SAVE")
        with running(nodes) as leader:
            expect_version(nodes, int(leader.info()["newest_version"]))
            expect(nodes, self.version, lines, "after MEMBER UPGRADE")

    def check(self):
        self.verify()
        self.restore(self.work / "backup")
        self.restore(self.directories[0])
        if self.kind == "standalone":
            self.start_on_backup()
        self.open_write_and_upgrade()
        self.verify()

    def crash_and_open(self, fail_point):
        """Starts all nodes with the fail point. False if none reaches it before it is raised."""
        nodes = samples.nodes_on(self.server, self.version, self.directories,
                                 {**self.clock, "KVORUM_FAIL_POINTS": fail_point})
        try:
            with running(nodes):
                return False
        except (Broken, OSError, KeyError):
            pass  # A fault other than the kill shows again at the next start.
        nodes = self.nodes(self.directories)
        with running(nodes):
            expect(nodes, self.version, self.lines, f"after {fail_point}")
        return True


def check_crashes(programs):
    """Kills the nodes after each of their syncs and renames in turn. The raise of version 14 writes
    the most."""
    version = 14
    for kind, operation in itertools.product(samples.DIRECTORIES, ("sync", "rename")):
        for calls in itertools.count():
            fail_point = f"any.{operation}:after:{calls}=kill-after"
            print(kind, fail_point, flush=True)
            with tempfile.TemporaryDirectory() as work, samples.own_ports(version):
                if not Sample(programs, version, kind, Path(work)).crash_and_open(fail_point):
                    break
        if calls < 2:
            raise Broken(f"the raise makes only {calls} calls of {operation}")


def check_every_version_has_samples(server):
    with tempfile.TemporaryDirectory() as work, running([Node(server, Path(work) / "d")]) as node:
        newest = int(node.info()["newest_version"])
    for version in range(1, newest + 1):
        for kind in region_sample.kinds(version):
            for path in samples.archive(version, kind), samples.expected_contents(version, kind):
                if not path.exists():
                    raise Broken(f"{path} is missing: see tests/promises/README.md")


def main():
    *programs, version = sys.argv[1:]
    programs = [Path(program).resolve() for program in programs]
    if version == "newest":
        check_every_version_has_samples(programs[0])
        return
    if version == "crashes":
        check_crashes(programs)
        return
    for kind in samples.DIRECTORIES:
        print(f"version {version}, {kind}", flush=True)
        with tempfile.TemporaryDirectory() as work, samples.own_ports(int(version)):
            Sample(programs, int(version), kind, Path(work)).check()
    for kind, sample in (region_sample.KIND, region_sample), (samples.SHARDS, shard_sample):
        if kind in region_sample.kinds(int(version)):
            print(f"version {version}, {kind}", flush=True)
            with tempfile.TemporaryDirectory() as work, samples.own_ports(int(version)):
                sample.check(*programs, int(version), Path(work))


if __name__ == "__main__":
    main()
