"""A node stays within memory-limit under full load; see container_fixture.py."""

import contextlib
import os
import signal
import subprocess
import sys
import time
import unittest
from pathlib import Path

from integration.container_fixture import ContainerTest
from integration.migration_fixture import Refused, free_port, value_of, wait_for

LIMIT_MB = 128
PROCESS_MB = 32  # what memory-limit sets aside for the program itself
SKIPPED = 77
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


class Bursts(ContainerTest):
    def test_small_writes_to_long_strings_wait_for_a_snapshot(self):
        self.make_nodes(3, "--memory-limit", "256mb", "--maxmemory", "158mb")
        self.run_first(3)
        with contextlib.closing(self.nodes[0].endpoint.connect()) as connection:
            def set_bits(offset):
                for number in range(150):
                    connection.send(b"SETBIT", b"%d" % number, offset, b"1")
                for _ in range(150):
                    self.assertEqual(value_of(connection.read()), 0)
            set_bits(b"8000000")
            for number, node in enumerate(self.nodes):
                self.assertEqual(node.ask("EXISTS", *range(150)), 150)
                node.ask("BGSAVE")
                set_bits(b"%d" % number)
                self.assertEqual(node.ask("BITCOUNT", 149), 2 + number)
        if not SANITIZED:
            self.assertLess(max(map(peak_mb, self.nodes)), 256)

    def test_clients_that_do_not_read_are_freed_as_they_are_evicted(self):
        self.make_nodes(3, "--memory-limit", "256mb")
        self.run_first(3)
        for number in range(85):
            self.nodes[0].ask("SETRANGE", number, 100_000, "v")
        for node in self.nodes:
            clients = [self.enterContext(contextlib.closing(node.endpoint.connect()))
                       for _ in range(30)]
            node.process.send_signal(signal.SIGSTOP)  # so that all commands arrive together
            for index, client in enumerate(clients):
                keys = [b"%d" % key for key in range(85 - index // 3)]
                for _ in range(3):  # equal replies of different clients would be shared
                    client.send(b"MGET", *keys, *[b"missing"] * index)
            node.process.send_signal(signal.SIGCONT)
            wait_for(lambda: int(node.info("stats")["evicted_clients"]) >= 25, "evictions")
        if not SANITIZED:
            self.assertLess(max(map(peak_mb, self.nodes)), 256)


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
        wait_for(lambda: len({node.info("quorum")["digest"] for node in self.nodes}) == 1,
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


class ThreeLimits(ContainerTest):
    def restart(self, node, limit):
        node.stop()
        node.command += ["--memory-limit", limit]
        self.run_first(3)

    def expect_maxmemory(self, mebibytes):
        for node in self.nodes:
            wait_for(lambda: int(node.ask("CONFIG", "GET", "maxmemory")[1]) == mebibytes << 20,
                     f"{node.name} has {mebibytes} MiB")
            self.assertNotIn("alarm=1", node.ask("INFO", "settings").decode())


class Changes(ThreeLimits):
    def test_maxmemory_follows_the_limits_and_a_command_outlasts_new_limits(self):
        self.make_nodes(3, "--memory-limit", "128mb")
        self.run_first(3)
        for node in self.nodes:
            self.expect_maxmemory(38)
            self.restart(node, "1gb")
        self.expect_maxmemory(633)
        for node in self.nodes[:2]:
            self.expect_maxmemory(633)
            self.restart(node, "256mb")
        self.expect_maxmemory(89)
        self.nodes[1].ask("CONFIG", "SET", "maxmemory", "100mb")
        for node in self.nodes[:2]:
            self.restart(node, "512mb")
        self.expect_maxmemory(100)
        self.nodes[1].ask("CONFIG", "SET", "maxmemory", "own")
        self.expect_maxmemory(223)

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

    def test_a_larger_node_takes_no_longer_writes_than_the_others(self):
        self.make_nodes(3, "--memory-limit", "128mb")
        self.run_first(3)
        limit = "CONFIG", "GET", "max-bulk-bytes"
        small = self.nodes[2].ask(*limit)
        for node, larger in zip(self.nodes, ("2gb", "0")):
            self.restart(node, larger)
            wait_for(lambda: node.ask(*limit) == small, "it has the limit of the third")
        self.restart(self.nodes[2], "2gb")
        wait_for(lambda: {each.ask(*limit)[1] for each in self.nodes} == {b"%d" % (161 << 20)},
                 "the limit rises with the last node")

    def test_a_node_without_a_limit_has_the_maxmemory_of_the_others(self):
        self.make_nodes(3, "--memory-limit", "128mb")
        self.run_first(3)
        for node in self.nodes:
            self.expect_maxmemory(38)
            self.restart(node, "0")
        self.expect_maxmemory(0)

    def test_a_cache_that_was_shrunk_starts_within_the_lower_limit(self):
        self.make_nodes(1, "--memory-limit", "512mb", "--maxmemory-policy", "allkeys-lru")
        self.run_first(1)
        node, = self.nodes
        for number in range(150):
            node.ask("SETRANGE", number, 1_000_000, "v")
        node.ask("CONFIG", "SET", "maxmemory", "38mb")
        node.wait_for_line("snapshot at lsn")
        node.stop()
        node.command += ["--memory-limit", f"{LIMIT_MB}mb"]
        self.run_first(1)
        if not SANITIZED:
            self.assertLess(peak_mb(node), LIMIT_MB)

    def test_one_command_cannot_fill_the_memory(self):
        self.make_nodes(1, "--memory-limit", "128mb")
        self.run_first(1)
        node, = self.nodes
        script = "for i = 1, 100000 do redis.call('SET', i, string.rep('v', 1000)) end"
        for command in (("SETBIT", "key", 2**31, 1), ("EVAL", script, 0)):
            self.assertRaises(Refused, node.ask, *command)
        self.assertEqual(node.ask("DBSIZE"), 0)


class WholeKeys(ContainerTest):
    def test_a_transaction_cannot_fill_the_nodes_or_their_next_start(self):
        self.make_nodes(3, "--memory-limit", f"{LIMIT_MB}mb")
        self.run_first(3)
        for node in self.nodes:
            with contextlib.closing(node.endpoint.connect()) as connection:
                connection.command("MULTI")
                for day in range(24):
                    connection.command("SETBIT", f"day:{day}", "50000000", "1")
                self.assertRegex(connection.command("EXEC").body, b"OOM .* memory-limit")
        self.assertEqual([node.ask("DBSIZE") for node in self.nodes], [0] * 3)
        peaks = list(map(peak_mb, self.nodes))
        self.nodes[2].stop()
        self.run_first(3)
        self.assertEqual(wait_for(lambda: [self.nodes[2].ask("DBSIZE")], "it serves again"), [0])
        if not SANITIZED:
            self.assertLess(max(*peaks, peak_mb(self.nodes[2])), LIMIT_MB)

    def test_reading_or_trimming_all_data_does_not_double_it(self):
        self.make_nodes(1, "--memory-limit", f"{LIMIT_MB}mb", "--maxmemory", "70mb")
        self.run_first(1)
        node, = self.nodes
        for add, refused, trim in (
                ("'XADD', 'k', '*', 'f', v", ["XRANGE k - +", "DUMP k"], "XTRIM k MAXLEN 10"),
                ("'RPUSH', 'k', v", ["LRANGE k 0 -1"], "LTRIM k 0 9"),
                ("'ZADD', 'k', i, i .. v", ["ZRANGE k 0 -1", "ZPOPMIN k 60000"],
                 "ZREMRANGEBYRANK k 1 -1"),
                ("'SADD', 'k', i .. v", ["SPOP k 60000"], "DEL k"),
                ("'SET', i .. v, 1", ["KEYS *"], "FLUSHALL")):
            for first in range(0, 60_000, 1000):
                node.ask("EVAL", f"local v = string.rep('v', 950) "
                         f"for i = {first}, {first + 999} do redis.call({add}) end", 0)
            for command in refused:
                with self.assertRaisesRegex(Refused, "max-reply-bytes|memory-limit"):
                    node.ask(*command.split())
            node.ask(*trim.split())
            node.ask("FLUSHALL")
            if not SANITIZED:
                self.assertLess(peak_mb(node), LIMIT_MB, add)

    def test_a_command_that_copies_a_key_needs_room_for_that(self):
        self.make_nodes(1, "--memory-limit", f"{LIMIT_MB}mb", "--maxmemory", "70mb")
        self.run_first(1)
        node, = self.nodes
        node.ask("RPUSH", "long", *["v" * 16_000] * 100)
        self.assertGreater(node.ask("MEMORY", "USAGE", "long"), 100 * 20 * 1024)
        self.assertEqual(len(node.ask("SORT", "long", "ALPHA", "LIMIT", 0, 1)), 1)
        if SANITIZED:  # its allocator cannot be asked
            return
        for _ in range(20):
            node.ask("EVAL", "local t = {} for i = 1, 1000 do t[i] = string.rep('1', 20) end "
                     "for i = 1, 100 do redis.call('RPUSH', 'k', unpack(t)) end", 0)
        for command in ("SORT k LIMIT 0 10", f"MIGRATE 127.0.0.1 {node.port} k 1 100"):
            with self.assertRaisesRegex(Refused, "OOM .* memory-limit"):
                node.ask(*command.split())
        self.assertLess(peak_mb(node), LIMIT_MB)

    def test_a_transaction_whose_last_reply_is_too_long_selects_no_database(self):
        self.make_nodes(1, "--memory-limit", f"{LIMIT_MB}mb")
        self.run_first(1)
        node, = self.nodes
        node.ask("SETRANGE", "k", 7_000_000, "v")
        node.ask("MOVE", "k", 1)
        with contextlib.closing(node.endpoint.connect()) as connection:
            for command in (b"MULTI", b"SELECT 1", b"GET k", b"GET k", b"EXEC"):
                connection.send(*command.split())
                reply = connection.read()
            self.assertIn(b"max-reply-bytes", reply.body)
            connection.send(b"TYPE", b"k")
            self.assertEqual(connection.read().body, b"none")

    def test_a_long_trim_is_rolled_back(self):
        self.make_nodes(1)
        self.run_first(1)
        node, = self.nodes
        node.ask("EVAL", "for i = 1, 5000 do local v = i .. string.rep('v', 950) "
                 "redis.call('XADD', 's', '*', 'f', v) redis.call('RPUSH', 'l', v) end", 0)
        before = node.ask("DUMP", "s"), node.ask("DUMP", "l")
        trim = (b"redis.call('RPUSH', 'l', 1) redis.call('XTRIM', 's', 'MAXLEN', 10) "
                b"redis.call('LTRIM', 'l', 3, 9) redis.call('XADD', 's', '*', 'f', 1) ")
        with contextlib.closing(node.endpoint.connect()) as connection:
            connection.send(b"CLIENT", b"ROLLBACK", b"ON")
            connection.send(b"EVAL", trim + b"redis.call('INCR', 'l')", b"0")
            self.assertEqual(connection.read().body, b"OK")
            self.assertIn(b"WRONGTYPE", connection.read().body)
        self.assertTrue((node.ask("DUMP", "s"), node.ask("DUMP", "l")) == before)
        node.ask("EVAL", trim.decode(), 0)
        self.assertEqual((node.ask("XLEN", "s"), node.ask("LLEN", "l")), (11, 7))


class Copies(ContainerTest):
    def start(self, count):
        self.make_nodes(count, "--memory-limit", f"{LIMIT_MB}mb", "--maxmemory", "70mb")
        self.run_first(count)
        return self.nodes[0]

    def expect_no_room(self, *command):
        with self.assertRaisesRegex(Refused, "OOM .* memory-limit"):
            self.nodes[0].ask(*command)

    def test_a_copy_needs_the_room_that_it_takes_after_a_restart(self):
        node = self.start(1)
        for _ in range(10):
            node.ask("RPUSH", "k", *["v" * 950] * 3000)
        self.assertEqual(node.ask("COPY", "k", "second"), 1)
        self.expect_no_room("COPY", "k", "third")
        self.assertEqual(node.ask("COPY", "k", "second", "REPLACE"), 1)
        node.ask("RPUSH", "short", *["v" * 950] * 1000)
        self.expect_no_room("EVAL", "for i = 1, 100 do redis.call('COPY', 'short', i) end", 0)

    def test_a_leader_without_a_limit_refuses_a_copy_that_its_followers_cannot_hold(self):
        self.make_nodes(3, "--maxmemory", "70mb")
        leader, *followers = self.nodes
        for node in followers:
            node.command += ["--memory-limit", f"{LIMIT_MB}mb"]
        self.run_first(3)

        def leads():
            for node in followers:
                if node.info("quorum")["node_role"] == "leader":
                    node.ask("FAILOVER", "TO", "127.0.0.1", leader.port)
            return leader.info("quorum")["node_role"] == "leader"

        wait_for(leads, "the node without a limit leads")
        limit = "CONFIG", "GET", "max-bulk-bytes"
        wait_for(lambda: leader.ask(*limit) == followers[0].ask(*limit), "it knows their limits")
        for _ in range(10):
            leader.ask("RPUSH", "k", *["v" * 950] * 3000)
        self.assertEqual(leader.ask("COPY", "k", "second"), 1)
        self.expect_no_room("COPY", "k", "third")
        self.expect_no_room("BF.RESERVE", "filter", 0.01, 50_000_000)
        self.assertEqual(leader.info("quorum")["node_role"], "leader")
        self.assertEqual([node.ask("DBSIZE") for node in self.nodes], [2] * 3)

    def change_often(self, count):
        """In one transaction; returns the reply of EXEC."""
        with contextlib.closing(self.nodes[0].endpoint.connect()) as connection:
            connection.command("MULTI")
            for first in range(1, count, 1000):
                for number in range(first, first + 1000):
                    connection.send(b"SETRANGE", b"k", b"0", b"%d" % number)
                for _ in range(1000):
                    connection.read()
            return value_of(connection.command("EXEC"))

    def test_a_transaction_keeps_old_entries_only_at_the_leader_and_within_the_limit(self):
        node = self.start(3)
        node.ask("SETRANGE", "k", 3900, "v")
        self.change_often(10_000)
        for each in self.nodes:
            self.assertEqual(each.ask("GETRANGE", "k", 0, 4), b"10000")
        if SANITIZED:  # its allocator cannot be asked
            return
        self.assertLess(sorted(map(peak_mb, self.nodes))[1], PROCESS_MB + 10)
        with self.assertRaisesRegex(Refused, "OOM .* memory-limit"):
            self.change_often(30_000)
        self.assertEqual(node.ask("GETRANGE", "k", 0, 4), b"10000")
        self.assertLess(max(map(peak_mb, self.nodes)), LIMIT_MB)

    def test_json_writes_need_room_for_their_matches_and_their_text(self):
        node = self.start(1)
        node.ask("JSON.SET", "few", "$", str([0] * 600))
        node.ask("JSON.SET", "few", "$[*]", 1)
        self.assertEqual(node.ask("JSON.GET", "few", "$[-1]"), b"[1]")
        if SANITIZED:  # its allocator cannot be asked
            return
        text = f'"{"x" * 100_000}"'
        self.expect_no_room("JSON.SET", "few", "$[*]", text)
        self.expect_no_room("JSON.MERGE", "few", "$[*]", text)
        node.ask("JSON.SET", "many", "$", f"[{'1,' * 3_000_000}1]")
        for name, *value in (("SET", 2), ("NUMINCRBY", 1), ("CLEAR",), ("TYPE",)):
            self.expect_no_room(f"JSON.{name}", "many", "$[*]", *value)
        self.expect_no_room("JSON.DEL", "many", "$[1::2]")
        self.assertEqual(node.ask("JSON.GET", "many", "$[-1]"), b"[1]")
        # Neighbours go in one piece, without a list of the matches.
        self.assertEqual(node.ask("JSON.DEL", "many", "$[1:1000001]"), 1_000_000)
        self.assertEqual(node.ask("JSON.DEL", "many", "$[*]"), 2_000_001)
        self.assertLess(peak_mb(node), LIMIT_MB)

    def test_unions_need_room_for_their_members(self):
        node = self.start(1)
        add = ("for j = ARGV[1], ARGV[1] + 99999, 1000 do local t = {} for i = 1, 1000 do "
               "t[i] = j + i end redis.call('SADD', j / 1000 % 3, unpack(t)) end")
        node.ask("EVAL", add, 0, 0)
        self.assertEqual(node.ask("ZUNIONSTORE", "d", 3, 0, 1, 2), 100_000)
        if SANITIZED:  # its allocator cannot be asked
            return
        for first in range(100_000, 3_000_000, 100_000):
            node.ask("EVAL", add, 0, first)
        for command in ("ZUNION 3 0 1 2", "ZUNIONSTORE d 3 0 1 2", "SUNION 0 1 2"):
            self.expect_no_room(*command.split())
        self.assertEqual(node.ask("ZCARD", "d"), 100_000)
        self.assertLess(peak_mb(node), LIMIT_MB - PROCESS_MB / 4)


class SmallNode(ThreeLimits):
    def readiness(self, port):
        return self.run_ctl("ready", str(port))

    def test_it_is_not_ready_and_costs_no_keys_until_the_cache_is_shrunk_on_purpose(self):
        self.make_nodes(3, "--memory-limit", "256mb", "--maxmemory-policy", "allkeys-lru")
        small, port = self.nodes[2], free_port()
        small.command += ["--metrics-port", str(port)]
        self.run_first(3)
        for number in range(56):
            self.nodes[0].ask("SETRANGE", number, 1_000_000, "v")
        self.restart(small, "128mb")
        small.wait_for_line("or send CONFIG SET maxmemory 38mb")
        wait_for(lambda: "memory-limit is too small" in self.readiness(port).stdout, "it says why")
        self.expect_maxmemory(89)
        small.ask("SET", "key", "value")
        self.assertEqual(small.ask("DBSIZE"), 57)
        limits = "CONFIG", "GET", "max-record-bytes"
        self.assertEqual(small.ask(*limits), self.nodes[0].ask(*limits))
        small.ask("CONFIG", "SET", "maxmemory", "38mb")
        wait_for(lambda: small.ask("DBSIZE") <= 38, "keys are evicted")
        wait_for(lambda: self.readiness(port).returncode == 0, "it is ready")

    def test_its_own_maxmemory_waits_for_a_majority(self):
        self.make_nodes(3, "--memory-limit", "256mb", "--maxmemory-policy", "allkeys-lru")
        self.run_first(3)
        for number in range(56):
            self.nodes[0].ask("SETRANGE", number, 1_000_000, "v")
        for node in self.nodes[1:]:
            self.assertEqual(self.nodes[0].ask("DBSIZE"), 56)
            node.command += ["--maxmemory", "38mb"]
            self.restart(node, "128mb")
            self.nodes[1].wait_for_line("wait, and are not in force: maxmemory")
        wait_for(lambda: self.nodes[0].ask("DBSIZE") <= 38, "keys are evicted")

    def test_what_a_command_accepts_every_start_accepts(self):
        self.make_nodes(3, "--memory-limit", "1gb")
        large, small = self.nodes[0], self.nodes[2]
        (self.directory / "small.toml").touch()
        small.command += ["--config", str(self.directory / "small.toml")]
        self.run_first(3)
        with self.assertRaisesRegex(Refused, "a node needs 32mb beside its maxmemory"):
            large.ask("CONFIG", "SET", "maxmemory", "1gb")
        large.ask("CONFIG", "SET", "maxmemory", "900mb")
        self.restart(small, "256mb")
        self.expect_maxmemory(900)
        small.ask("CONFIG", "REWRITE")
        self.restart(small, "256mb")
        with self.assertRaisesRegex(Refused, "node 3 allows at most 224mb"):
            large.ask("CONFIG", "SET", "maxmemory", "225mb")


class Drift(ContainerTest):
    # Each pair adds and removes element number i, whose text is v.
    KINDS = {
        "strings that expire": ("'SET', i, v, 'EX', 9999", "'DEL', i"),
        "small streams": ("'XADD', i, '*', 'field', v", "'DEL', i"),
        "small sorted sets": ("'ZADD', i, 1, v:rep(3), 2, v:rep(4)", "'DEL', i"),
        "ten lists": ("'RPUSH', i % 10, v", "'DEL', i % 10"),
        "ten hashes": ("'HSET', i % 10, i, v", "'DEL', i % 10"),
    }

    def test_every_node_frees_the_pages_of_every_type(self):
        self.make_nodes(3, "--memory-limit", "512mb", "--activedefrag", "no",
                        "--active-defrag-ignore-bytes", "1mb", "--active-defrag-cycle-min", "25")
        self.run_first(3)
        for kind, (add, remove) in self.KINDS.items():
            with self.subTest(kind):
                count = 20_000 if kind.startswith("small") else 100_000
                self.for_each(count, f"redis.call({add})")
                self.for_each(count, f"if i % 10 > 0 then redis.call({remove}) end")
                for node in self.nodes:
                    self.check_waste_goes(node)
                self.assertEqual(len({n.info("quorum")["digest"] for n in self.nodes}), 1)
                self.nodes[0].ask("FLUSHALL")

    def for_each(self, count, statement):
        for first in range(0, count, 1000):
            self.nodes[0].ask("EVAL", f"local v = string.rep('v', 200) "
                              f"for i = {first}, {first + 999} do {statement} end", 0)

    def check_waste_goes(self, node):
        def wasted_mb():
            return int(node.info("memory")["allocator_frag_bytes"]) / 2**20

        node.ask("DBSIZE")  # waits until the node has applied all
        wait_for(lambda: wasted_mb() > 6, "memory is wasted")
        node.ask("CONFIG", "SET", "activedefrag", "yes")
        wait_for(lambda: wasted_mb() < 3, "the waste is gone")
        node.ask("CONFIG", "SET", "activedefrag", "no")


class GrowingValues(ContainerTest):
    """A few old values keep the pages of each size in use. These are smaller forms of the loads in
    scripts/bench.d/drift.py, with the default options of defragmentation."""

    KEY_BYTES = 50  # about what a key takes beside its value

    def start(self, *flags):
        self.make_nodes(1, "--memory-limit", f"{LIMIT_MB}mb", "--fsync", "never", *flags)
        self.run_first(1)
        return self.nodes[0]

    def for_keys(self, length, numbers, statement):
        """The statement has the number i, its key k, and a value v of that length."""
        batches = (numbers[first:first + 500] for first in range(0, len(numbers), 500))
        self.nodes[0].ask_all(*(
            ["EVAL", "local v = string.rep('v', ARGV[1]) for i = ARGV[2], ARGV[3], ARGV[4] do "
             f"local k = #v .. ':' .. i {statement} end", 0, length, each[0], each[-1], each.step]
            for each in batches))

    def test_a_cache_in_which_one_key_in_25_stays_hot(self):
        node = self.start("--maxmemory-policy", "allkeys-lru")
        maxmemory, seconds, hot = int(node.info("memory")["maxmemory"]), 4, {}
        for length in (100, 220, 440, 840):
            count = maxmemory // (length + self.KEY_BYTES) // seconds
            for end in range(count, seconds * count + 1, count):
                next_second = time.monotonic() + 1  # the last use of a key is known to the second
                for each, numbers in hot.items():
                    self.for_keys(each, numbers, "redis.call('GET', k)")
                self.for_keys(length, range(end - count, end), "redis.call('SET', k, v)")
                hot[length] = range(0, end, 25)
                time.sleep(max(0, next_second - time.monotonic()))
        self.assertGreater(node.ask("EXISTS", *(f"100:{i}" for i in hot[100])), len(hot[100]) / 2)
        self.assertLess(peak_mb(node), LIMIT_MB)

    def test_nine_keys_in_ten_are_deleted_six_times(self):
        node, kept = self.start(), 0
        for length in (100, 170, 270, 400, 600, 840):
            numbers = range((24 << 20) // (length + self.KEY_BYTES))
            self.for_keys(length, numbers, "redis.call('SET', k, v)")
            self.for_keys(length, numbers, "if i % 10 > 0 then redis.call('DEL', k) end")
            kept += len(numbers[::10])
        self.assertEqual(node.ask("DBSIZE"), kept)
        self.assertLess(peak_mb(node), LIMIT_MB)


if __name__ == "__main__":
    if SANITIZED and sys.argv[1:] in (["Drift"], ["GrowingValues"]):
        print("a sanitizer replaces jemalloc")
        sys.exit(SKIPPED)
    unittest.main()
