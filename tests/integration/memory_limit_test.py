"""A node stays within memory-limit under full load; see container_fixture.py."""

import contextlib
import os
import subprocess
import unittest
from pathlib import Path

from container_fixture import ContainerTest
from migration_fixture import Refused, wait_for

LIMIT_MB = 128
PROCESS_MB = 32  # what memory-limit sets aside for the program itself
SANITIZED = os.environ.get("KVORUM_SANITIZED") == "1"


def peak_mb(node):
    status = Path(f"/proc/{node.process.pid}/status").read_text()
    return int(status.split("VmHWM:")[1].split()[0]) / 1024


class UnderLoad(ContainerTest):
    def test_a_full_cache_is_overwritten_during_snapshots_and_dumps(self):
        self.make_nodes(3, "--memory-limit", f"{LIMIT_MB}mb", "--maxmemory-policy", "allkeys-lru")
        self.run_first(3)
        written = 60_000_000
        if SANITIZED:  # each dump takes many times as long, and memory is not measured
            written //= 10
            self.nodes[0].ask("CONFIG", "SET", "maxmemory", "4mb")
        for node, size in zip(self.nodes, (1000, 10_000, 100_000)):
            load = self.enterContext(subprocess.Popen(
                ["redis-benchmark", "-p", str(node.port), "-a", "first", "-t", "set", "-c", "20",
                 "-P", "2", "-r", "100000000", "-d", str(size), "-n", str(written // size)],
                stdout=subprocess.DEVNULL))
            while load.returncode is None:
                for each in self.nodes:
                    with contextlib.suppress(Refused):  # the last one is still being written
                        each.ask("BGSAVE")
                with contextlib.suppress(subprocess.TimeoutExpired):
                    load.wait(0.2)
            self.assertEqual(load.returncode, 0)
        self.assertGreater(sum(int(node.info("stats")["evicted_keys"]) for node in self.nodes), 0)
        if not SANITIZED:  # a sanitizer takes more than the data
            self.assertLess(max(map(peak_mb, self.nodes)), LIMIT_MB)


class CatchUp(ContainerTest):
    def test_a_follower_catches_up_from_the_log(self):
        self.make_nodes(3, "--memory-limit", f"{LIMIT_MB}mb", "--maxmemory-policy", "allkeys-lru")
        self.run_first(3)
        self.nodes[2].stop()
        with contextlib.closing(wait_for(self.serving_connection, "a leader")) as connection:
            for first in range(0, 5000, 20):  # in pipelines, so that they share their syncs
                for number in range(first, first + 20):
                    connection.send(b"SET", b"%d" % number, b"v" * 30_000)
                self.assertEqual([connection.read().body for _ in range(20)], [b"OK"] * 20)
        self.run_first(3)
        if not SANITIZED:
            self.assertLess(peak_mb(self.nodes[2]), LIMIT_MB * 3 / 4)

    def test_a_follower_that_needs_a_snapshot_does_not_hold_the_data_twice(self):
        self.make_nodes(3, "--segment-size", "1mb", "--snapshot-wal-size", "1mb",
                        "--backlog-size", "1mb")
        self.run_first(3)
        follower = self.nodes[2]
        batches = 20 if SANITIZED else 200
        self.write_batches(batches, b"old.")
        wait_for(lambda: f"keys={batches * 500 + 1}," in follower.info("keyspace").get("db0", ""),
                 "the follower has all keys")
        follower.stop()
        self.write_batches(20, b"new.")
        for node in self.nodes[:2]:
            wait_for(lambda: node.ask("SAVE"), "a snapshot replaces the log")
        self.run_first(3)
        follower.wait_for_line(f"dropping {batches * 500 + 1} keys")
        wait_for(lambda: len({node.info("replication")["digest"] for node in self.nodes}) == 1,
                 "the follower has the new values")
        if not SANITIZED:
            data_mb = int(follower.info("memory")["used_memory_dataset"]) / 2**20
            self.assertLess(peak_mb(follower), data_mb * 1.1 + PROCESS_MB)

    def write_batches(self, count, word):
        """Each has 500 values of 1,200 bytes."""
        with contextlib.closing(wait_for(self.serving_connection, "a leader")) as connection:
            for batch in range(count):
                connection.send(b"MSET", *(part for number in range(500)
                                           for part in (b"%d:%d" % (batch, number), word * 300)))
                self.assertEqual(connection.read().body, b"OK")

    def serving_connection(self):
        self.nodes[0].ask("SET", "key", "value")
        return self.nodes[0].endpoint.connect()


class Changes(ContainerTest):
    def restart(self, node, limit):
        node.stop()
        node.command += ["--memory-limit", limit]
        self.run_first(3)

    def expect_maxmemory(self, mebibytes):
        for node in self.nodes:
            wait_for(lambda: int(node.ask("CONFIG", "GET", "maxmemory")[1]) == mebibytes << 20,
                     f"{node.name} has {mebibytes} MiB")
            self.assertNotIn("alarm=1", node.ask("INFO", "settings").decode())

    def test_the_smallest_limit_counts_and_a_command_outlasts_new_limits(self):
        self.make_nodes(3, "--memory-limit", "128mb")
        self.run_first(3)
        for node in self.nodes:
            self.expect_maxmemory(38)
            self.restart(node, "1gb")
        self.expect_maxmemory(396)
        self.restart(self.nodes[0], "256mb")
        self.expect_maxmemory(89)
        self.nodes[1].ask("CONFIG", "SET", "maxmemory", "100mb")
        self.restart(self.nodes[0], "512mb")
        self.expect_maxmemory(100)
        self.nodes[1].ask("CONFIG", "SET", "maxmemory", "own")
        self.expect_maxmemory(191)

    def test_a_maxmemory_that_comes_with_a_new_limit_waits_for_the_last_node(self):
        self.make_nodes(3, "--memory-limit", "128mb", "--maxmemory", "38mb")
        self.run_first(3)
        for node in self.nodes[:2]:
            node.command += ["--maxmemory", "190mb"]
            self.restart(node, "512mb")
            node.wait_for_line("wait, and are not in force: maxmemory")
            self.assertEqual({each.info("memory")["maxmemory"] for each in self.nodes},
                             {str(38 << 20)})
        self.nodes[2].command += ["--maxmemory", "190mb"]
        self.restart(self.nodes[2], "512mb")
        self.expect_maxmemory(190)

    def test_one_command_cannot_fill_the_memory(self):
        self.make_nodes(1, "--memory-limit", "128mb")
        self.run_first(1)
        node, = self.nodes
        script = "for i = 1, 100000 do redis.call('SET', i, string.rep('v', 1000)) end"
        for command in (("SETBIT", "key", 2**31, 1), ("EVAL", script, 0)):
            self.assertRaises(Refused, node.ask, *command)
        self.assertEqual(node.ask("DBSIZE"), 0)


if __name__ == "__main__":
    unittest.main()
