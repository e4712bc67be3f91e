"""A deployment of the build that KVORUM_EARLIER_SERVER names is upgraded node by node, under load.
See tests/integration/migration_fixture.py."""

import contextlib
import itertools
import os
import sys
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from integration.migration_fixture import (  # noqa: E402
    MigrationTest, Refused, as_map, value_of, wait_for)

EARLIER, CURRENT = os.environ["KVORUM_EARLIER_SERVER"], os.environ["KVORUM_SERVER"]
CREATE_INDEX = "FT.CREATE i PREFIX 1 doc: SCHEMA n NUMERIC".split()
KEYS_OF_BOTH_HALVES = "doc:{b}", "doc:{a}"


class ClusterClient:
    """Follows -MOVED. After any other failure, its next command goes to another node."""

    def __init__(self, nodes):
        self._endpoints = {node.port: node.endpoint for node in nodes}
        self._ports = itertools.cycle(self._endpoints)
        self._port = next(self._ports)
        self._connections = {}

    def close(self):
        while self._connections:
            self._connections.popitem()[1].close()

    def ask(self, *words):
        try:
            return self._follow_redirections(words)
        except (Refused, OSError):
            self.close()
            self._port = next(self._ports)
            raise

    def _follow_redirections(self, words):
        for _ in self._endpoints:
            if self._port not in self._connections:
                self._connections[self._port] = self._endpoints[self._port].connect()
            try:
                return value_of(self._connections[self._port].command(*words))
            except Refused as error:
                if not str(error).startswith("MOVED "):
                    raise
                self._port = int(str(error).rsplit(":", 1)[1])
        raise Refused("too many redirections")


class KeyWriter:
    """Writes new keys all over the slots, and reads each back. It repeats a command until it is
    answered, so it stalls if any slot is not served."""

    def __init__(self, name, nodes, ended):
        self._name, self._ended = name, ended
        self._client = ClusterClient(nodes)
        self.keys = []  # acknowledged

    def run(self):
        with contextlib.closing(self._client):
            while not self._ended.wait(0.005):
                key = f"{self._name}:{len(self.keys)}"
                wait_for(lambda: self._client.ask("SET", key, key), f"{key} is written")
                self.keys.append(key)
                self._read_back(key)
            for key in self.keys:
                self._read_back(key)

    def _read_back(self, key):
        (value,) = wait_for(lambda: [self._client.ask("GET", key)], f"{key} is read")
        if value != key.encode():
            raise AssertionError(f"{key} was acknowledged, and now has the value {value}")


def is_upgraded(node):
    return node.command[0] == CURRENT


def version(node, field):
    return int(node.info("quorum")[field])


class ShardUpgrade(MigrationTest):
    def create_with_earlier_build(self):
        shards = [self.world.add_cluster(name, 3) for name in ("first", "second")]
        for shard in shards:
            # The long pause is for a machine that runs other tests.
            shard.add_flags("--election-timeout-ms", "1500", "--shard-secret", "secret",
                            "--shard-pause-ms", "10000")
            for node in shard.nodes:
                node.command[0] = EARLIER
            shard.start()
        leaders = [shard.leader() for shard in shards]
        addresses = [f"127.0.0.1:{node.port}" for node in leaders]
        self.assertEqual(leaders[0].ask("SHARD", "CREATE", *addresses), b"OK")
        return shards

    def start_load(self):
        self.ended = threading.Event()
        pool = self.enterContext(ThreadPoolExecutor())
        self.addCleanup(self.ended.set)
        writers = [KeyWriter(name, self.world.nodes(), self.ended) for name in "xyz"]
        self.runs = {writer: pool.submit(writer.run) for writer in writers}
        self.expect_progress()

    def expect_progress(self):
        wanted = {writer: len(writer.keys) + 20 for writer in self.runs}
        for writer, run in self.runs.items():
            wait_for(lambda: run.done() or len(writer.keys) >= wanted[writer], "writes go on")
            if run.done():
                run.result()  # raises its failure

    def end_load(self):
        """Returns the number of keys, after all have been read once more."""
        self.ended.set()
        for run in self.runs.values():
            run.result()
        return sum(len(writer.keys) for writer in self.runs)

    def upgrade(self, node):
        node.stop()
        self.expect_progress()
        node.command[0] = CURRENT
        node.start()
        wait_for(lambda: node.ask("DBSIZE") > 0, f"{node.name} serves")
        self.expect_progress()

    def hand_over(self, shard, successor):
        # The leader refuses a successor that has not caught up yet.
        wait_for(lambda: shard.leader().ask("FAILOVER", "TO", "127.0.0.1", successor.port),
                 "the hand-over begins")
        wait_for(lambda: shard.leader() is successor, f"{successor.name} leads")
        self.expect_progress()

    def move(self, sender, receiver, first, last):
        sender.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", first, last,
                   "NODE", receiver.ask("CLUSTER", "MYID"))
        wait_for(lambda: sender.info("shards")["shard_moves"] == "0", "the move ends")
        move = as_map(sender.ask("CLUSTER", "GETSLOTMIGRATIONS")[0])
        self.assertEqual((move["state"], move["slot_ranges"]),
                         (b"success", b"%d-%d" % (first, last)), move["message"])
        self.expect_progress()

    def check_message_crosses(self, sender, receiver):
        with contextlib.closing(receiver.endpoint.connect()) as subscriber:
            value_of(subscriber.command("SUBSCRIBE", sender.name))
            sender.ask("PUBLISH", sender.name, "hello")
            self.assertEqual(value_of(subscriber.read())[2], b"hello")

    def check_new_version_works(self, shards):
        for shard in shards:
            leader = shard.leader()
            newest = version(leader, "newest_version")
            self.assertLess(version(leader, "cluster_version"), newest)
            # The manual says to repeat it after -TIMEOUT or -TRYAGAIN.
            wait_for(lambda: leader.ask("MEMBER", "UPGRADE"), "the version is raised")
            self.assertEqual(version(leader, "cluster_version"), newest)
        first, second = leaders = [shard.leader() for shard in shards]
        first.ask("ACL", "SETUSER", "app", "on", ">word")
        self.assertEqual(first.ask("SHARD", "ALIGN"), b"OK")
        self.assertEqual(second.ask("AUTH", "app", "word"), b"OK")
        self.assertNotEqual(second.ask("SHARD", "REBALANCE"), [])

        def is_balanced(node):
            info = node.info("shards")
            return (info["shard_slots"], info["shard_moves"]) == ("8192", "0")

        wait_for(lambda: all(map(is_balanced, leaders)), "the slots are divided evenly")
        self.expect_progress()

    def check_search_works(self, shards):
        self.assertEqual(shards[0].leader().ask(*CREATE_INDEX), b"OK")
        with contextlib.closing(ClusterClient(self.world.nodes())) as client:
            for key in KEYS_OF_BOTH_HALVES:
                client.ask("HSET", key, "n", 1)
        for node in self.world.nodes():
            self.assertEqual(node.ask("FT.SEARCH", "i", "*", "LIMIT", 0, 0), [2])

    def test_a_cluster_with_indexes_grows_once_its_version_is_raised(self):
        old, added = shards = [self.world.add_cluster(name, 1) for name in ("old", "added")]
        for shard in shards:
            shard.add_flags("--shard-secret", "secret",
                            "--peers", f"1=127.0.0.1:{shard.nodes[0].port}")
        (node,), (other,) = old.nodes, added.nodes
        node.command[0] = EARLIER
        for shard in shards:
            shard.start()
        old.leader().ask("SHARD", "CREATE")
        node.ask(*CREATE_INDEX)
        for key in KEYS_OF_BOTH_HALVES:
            node.ask("HSET", key, "n", 1)
        node.stop()
        node.command[0] = CURRENT
        node.start()
        added.leader()
        add = ("SHARD", "ADD", f"127.0.0.1:{other.port}")
        with self.assertRaisesRegex(Refused, "search indexes.*MEMBER UPGRADE"):
            old.leader().ask(*add)
        wait_for(lambda: node.ask("MEMBER", "UPGRADE"), "the version is raised")
        self.assertEqual(node.ask(*add), b"OK")
        node.ask("SHARD", "REBALANCE")
        wait_for(lambda: other.ask("DBSIZE") == 1 and node.info("shards")["shard_moves"] == "0",
                 "a key has moved")
        for each in (node, other):
            self.assertEqual(each.ask("FT.SEARCH", "i", "*", "LIMIT", 0, 0), [2])

    def test_no_key_is_lost_and_mixed_builds_work_together(self):
        first, second = shards = self.create_with_earlier_build()
        self.start_load()
        # A new leader with old followers, and an old leader with a new follower.
        new, follower = (next(node for node in shard.nodes if node is not shard.leader())
                         for shard in shards)
        self.upgrade(new)
        self.upgrade(follower)
        self.hand_over(first, new)
        old = second.leader()
        self.move(old, new, 8192, 12287)
        self.move(new, old, 7000, 8191)
        self.check_message_crosses(old, new)
        self.check_message_crosses(new, old)
        self.assertEqual([is_upgraded(shard.leader()) for shard in shards], [True, False])
        with self.assertRaisesRegex(Refused, "MEMBER UPGRADE"):
            new.ask(*CREATE_INDEX)

        for node in self.world.nodes():
            if not is_upgraded(node):
                self.upgrade(node)
        self.check_new_version_works(shards)
        keys = self.end_load()
        self.assertEqual(sum(shard.leader().ask("DBSIZE") for shard in shards), keys)
        self.check_search_works(shards)


if __name__ == "__main__":
    unittest.main(buffer=True)
