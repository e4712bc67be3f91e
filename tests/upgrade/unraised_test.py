"""Clusters that run the last release, and whose format was never raised: it serves the samples of
tests/promises as they are, and this build joins it."""

import contextlib
import os
import subprocess
import sys
import tarfile
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/promises"), str(ROOT / "redis-tests")]

import samples  # noqa: E402
import shard_sample  # noqa: E402
from harness.connection import Connection  # noqa: E402
from nodes import clock_at, settle, text, wait_until  # noqa: E402
from region_sample import killed_afterwards, start  # noqa: E402

EARLIER, CURRENT = os.environ["KVORUM_EARLIER_SERVER"], os.environ["KVORUM_SERVER"]


def replace(node, program):
    node.stop()
    node.command_line[0] = program
    node.start()


def served(node, *words):
    """The reply, once the node has a leader to ask."""
    replies = []
    wait_until(lambda: replies.append(node.ask(*words)) or not replies[-1].is_error,
               f"{words} is served")
    return text(replies[-1])


class Unraised(unittest.TestCase):
    def unpack(self, version, kind):
        work = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(samples.own_ports(version))
        with tarfile.open(samples.archive(version, kind)) as archive:
            archive.extractall(work)
        library = Path(os.environ["KVORUM_CLOCK_LIBRARY"])
        return work, clock_at(samples.READ_AT, library, work / "clock")

    def start_cluster(self, version):
        work, clock = self.unpack(version, "cluster")
        directories = [work / name for name in samples.DIRECTORIES["cluster"]]
        nodes = samples.nodes_on(EARLIER, version, directories, clock)
        self.enterContext(killed_afterwards(nodes))
        for node in nodes:
            node.start()
        leader = settle(nodes)
        return leader, *(node for node in nodes if node is not leader)

    def check_first_node_harms_nothing(self, version):
        first, second, third = nodes = self.start_cluster(version)
        replace(first, CURRENT)
        wait_until(lambda: "Send MEMBER UPGRADE" in text(first.ask("GET", "k")), "it gives advice")
        served(second, "SET", "k", "mixed")
        wait_until(lambda: first.info()["last_lsn"] == second.info()["last_lsn"], "it follows")
        self.assertEqual({node.version() for node in nodes}, {version})
        replace(first, EARLIER)
        self.assertEqual(served(first, "GET", "k"), "mixed")

        replace(first, CURRENT)
        replace(second, CURRENT)
        served(third, "SET", "k", "two new nodes")
        self.assertEqual(served(first, "MEMBER", "UPGRADE"), "OK")
        settle(nodes)
        self.assertEqual({node.version() for node in nodes}, {16})
        self.assertEqual(served(first, "GET", "k"), "two new nodes")

    def test_the_first_upgraded_node_says_what_to_do_and_harms_nothing(self):
        for version in 1, 7, 12, 15:
            with self.subTest(version=version):
                self.check_first_node_harms_nothing(version)
            self.doCleanups()

    def test_the_last_upgraded_node_brings_the_raise_though_it_lags(self):
        first, second, third = nodes = self.start_cluster(12)
        third.stop()
        for number in range(300):
            served(first, "SET", f"k{number}", "v" * 1000)
        for node in first, second:
            node.do("SAVE")
            replace(node, CURRENT)
        third.command_line[0] = CURRENT
        third.start()
        settle(nodes)
        self.assertEqual(served(third, "GET", "k299"), "v" * 1000)

    def test_ctl_removes_a_dead_member_that_holds_the_raise_back(self):
        first, second, third = self.start_cluster(12)
        served(first, "SET", "k", "old")
        settle([first, second, third])
        staying = ",".join(f"{node.info()['node_id']}=127.0.0.1:{node.port}"
                           for node in (first, second))
        third.stop()
        for node in first, second:
            replace(node, CURRENT)
        wait_until(lambda: "The raise waits for node" in text(first.ask("GET", "k")),
                   "it names the dead member")
        done = subprocess.run([os.environ["KVORUM_CTL"], "members", staying], text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, 0, done.stdout)
        self.assertIn("MEMBER REMOVE", done.stdout)
        self.assertEqual(served(first, "GET", "k"), "old")
        self.assertEqual(first.version(), 16)

    def test_a_withdrawn_password_shows_no_users_at_an_upgraded_node_that_lags(self):
        first, second, third = self.start_cluster(12)
        served(first, "ACL", "SETUSER", "operator", "on", ">old", "+@all")
        settle([first, second, third])
        third.stop()
        served(first, "ACL", "SETUSER", "operator", "resetpass", ">new")
        third.command_line[0] = CURRENT
        third.start()
        # Until it has a link to the leader, it checks the login only at the next command.
        with contextlib.closing(Connection("127.0.0.1", third.port)) as stale:
            if not stale.command("AUTH", "operator", "old").is_error:
                self.assertNotIn("operator", stale.command("ACL", "LIST").show())
        self.assertEqual(served(third, "AUTH", "operator", "new"), "OK")

    def test_shards_finish_a_move_that_was_under_way(self):
        work, clock = self.unpack(14, samples.SHARDS)
        first, second = nodes = shard_sample.shards_on(EARLIER, 14, work, clock)
        self.enterContext(killed_afterwards(nodes))
        for node in nodes:
            start(node)
        shard_sample.wait_for_rest(nodes)
        keys = [b"%s%d" % (shard_sample.STAYS.encode(), number) for number in range(2000)]
        for key in keys:
            first.do("SETRANGE", key, 20_000, "x")
        slot = text(first.do("CLUSTER", "KEYSLOT", shard_sample.STAYS))
        before = int(second.do("DBSIZE").body)
        first.do("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot,
                 "NODE", text(second.do("CLUSTER", "MYID")))
        self.assertEqual(first.info("shards")["shard_moves"], "1")
        for node in nodes:
            node.kill()
            node.command_line[0] = CURRENT
        for node in nodes:
            start(node)
        shard_sample.wait_for_rest(nodes)
        self.assertEqual(second.do("EXISTS", *keys).body, b"2000")
        self.assertEqual(int(second.do("DBSIZE").body), before + 2000 + len(shard_sample.WRITES))


if __name__ == "__main__":
    unittest.main(buffer=True)
