"""kvorum-wal beside servers that write, begin and reuse segments, and replace snapshots.
KVORUM_SERVER and KVORUM_WAL name the programs."""

import collections
import contextlib
import os
import re
import shutil
import subprocess
import sys
import tempfile
import threading
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "redis-tests"))

from harness.regions import Node, Region, value_of, wait_for  # noqa: E402

SERVER = os.environ["KVORUM_SERVER"] + " --port {port} --data-dir {dir}"
SMALL_FILES = " --segment-size 64kb --snapshot-wal-size 512kb"
RUNS = 5 if os.environ.get("KVORUM_SANITIZED") == "1" else 100  # these take as long
SECTOR = 4096


class Servers(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kvorum-live-")))
        self.data = self.root / "data"
        self.output = self.root / "output"
        self.acknowledged = 0

    def node(self, flags, name="data"):
        node = Node(SERVER + flags, self.root / name)
        self.addCleanup(node.kill)
        return node

    def standalone(self, flags):
        node = self.node(flags)
        node.start()
        wait_for(lambda: node.ask("SET", "key0", ""), "it serves")
        return node

    @contextlib.contextmanager
    def writer(self, node):
        """Each write makes a new key."""
        done = threading.Event()

        def write():
            with contextlib.closing(node.endpoint.connect()) as connection:
                while not done.is_set():
                    value_of(connection.command("SET", f"key{self.acknowledged}", "value"))
                    self.acknowledged += 1

        thread = threading.Thread(target=write)
        thread.start()
        try:
            wait_for(lambda: self.acknowledged > 200, "the log has grown")
            yield
            self.assertTrue(thread.is_alive(), "the writer has failed")
        finally:
            done.set()
            thread.join()

    def commands(self):
        return [("verify", self.data), ("stats", self.data), ("dump", self.data),
                ("export", self.data, self.output / "dump.rdb"),
                ("restore", "--from", self.data, "--to", self.output / "restored")]

    def tool(self, *words):
        shutil.rmtree(self.output, ignore_errors=True)
        self.output.mkdir()
        return subprocess.run([os.environ["KVORUM_WAL"], *words], capture_output=True, text=True,
                              timeout=60)


class UnderWrites(Servers):
    def expect_no_findings(self, commands):
        failures, examples = collections.Counter(), {}
        for _ in range(RUNS):
            for words in commands:
                acknowledged = self.acknowledged
                result = self.tool(*words)
                findings = re.sub(r".* was retired meanwhile.*\n", "", result.stderr)
                findings += "".join(re.findall(r".*(?:corrupt|lacks|missing).*", result.stdout))
                keys = re.search(r"Z: (\d+) keys, from", result.stdout)
                if keys and int(keys[1]) < acknowledged:
                    findings += f"{keys[1]} of {acknowledged} keys"
                if result.returncode != 0 or findings:
                    failures[words[0]] += 1
                    examples[words[0]] = findings
        self.assertFalse(failures, examples)


class Filling(UnderWrites):
    def test_a_segment_that_is_being_filled(self):
        with self.writer(self.standalone(" --segment-size 2mb --snapshot-wal-size 2mb")):
            self.expect_no_findings(self.commands())


class Reusing(UnderWrites):
    def test_segments_and_snapshots_that_are_retired_and_reused(self):
        with self.writer(self.standalone(SMALL_FILES)):
            self.expect_no_findings(self.commands())


class Members(UnderWrites):
    def test_two_members(self):
        cluster = Region("live", [self.node(SMALL_FILES, name) for name in ("data", "b", "c")])
        cluster.start()
        for node in cluster.nodes:
            wait_for(lambda node=node: node.ask("SET", "key0", ""), f"{node.name} serves")
        with self.writer(cluster.leader()):
            self.expect_no_findings([("diff", self.data, self.root / "b"), ("verify", self.data)])


class Unfinished(Servers):
    def test_a_segment_that_is_not_begun_yet(self):
        self.standalone("")
        newest = max(self.data.glob("segment-*"))
        following = self.data / f"segment-{int(newest.stem[8:]) + 1:010}.wal"
        for name, contents in (("new", b""), ("spare", newest.read_bytes()[:SECTOR])):
            following.write_bytes(contents)
            for words in self.commands():
                result = self.tool(*words)
                self.assertEqual((result.returncode, result.stderr), (0, ""), name)
            self.assertIn("not begun yet", self.tool("dump", following).stdout)

    def test_a_follower_that_has_stored_a_snapshot_and_not_yet_begun_its_log_anew(self):
        cluster = Region("live", [self.node("", name) for name in ("data", "b", "c")])
        cluster.start()
        for node in cluster.nodes:
            wait_for(lambda node=node: node.ask("SET", "key0", ""), f"{node.name} serves")
        cluster.nodes[0].kill()
        for _ in range(10):
            wait_for(lambda: cluster.nodes[1].ask("SET", "key0", "later"), "the others serve")
        cluster.nodes[1].ask("SAVE")
        shutil.copy(max(self.root.glob("b/snapshot-*.kvs")), self.data)
        result = self.tool("verify", self.data)
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertIn("has not finished installing", result.stdout)
        (self.data / "birth").unlink()  # a standalone node installs nothing
        self.assertEqual(self.tool("verify", self.data).returncode, 1)


class Damaged(Servers):
    def expect_damage(self, segment, offset):
        with open(segment, "r+b") as file:
            file.seek(offset)
            file.write(bytes(SECTOR))
        for _ in range(5):
            for words in self.commands():
                result = self.tool(*words)
                self.assertEqual(result.returncode, 1, (words, result.stderr))
                self.assertIn(f"{segment}: corrupt at offset {offset}", result.stderr)

    def test_in_the_segment_that_is_being_filled(self):
        with self.writer(self.standalone(" --sector-size 4096 --segment-size 1gb")):
            self.expect_damage(max(self.data.glob("segment-*")), 10 * SECTOR)

    def test_in_an_older_segment_while_new_ones_are_begun(self):
        with self.writer(self.standalone(" --sector-size 4096 --segment-size 64kb")):
            self.expect_damage(sorted(self.data.glob("segment-*"))[3], 2 * SECTOR)


if __name__ == "__main__":
    unittest.main()
