"""Shards take over from a live Redis Cluster. See migration_fixture.py."""

import contextlib
import unittest

from migration_fixture import Refused, Writer, free_port, replication, wait_for
from shards_test import ShardsTest, address, keys_at


class MovingIn(ShardsTest):
    SLOTS = ((0, 5999, 16000, 16383), (6000, 9999), (10000, 15999))

    def live_cluster(self):
        masters, buses = [], [free_port() for _ in self.SLOTS]
        for slots, bus in zip(self.SLOTS, buses, strict=True):
            masters.append(self.peer("--cluster-enabled", "yes", "--cluster-port", str(bus)))
            masters[-1].ask("CLUSTER", "ADDSLOTSRANGE", *slots)
            masters[0].ask("CLUSTER", "MEET", "127.0.0.1", masters[-1].port, bus)
        wait_for(
            lambda: all(b"state:ok" in each.ask("CLUSTER", "INFO") for each in masters),
            "the masters form a cluster",
        )
        return masters

    def fill(self, masters, prefix):
        commands = ("SET v EX 9999", "HSET f v", "ZADD 1 m", "XADD * f v", "SADD m")
        for number, command in enumerate(commands * 10):
            name, *rest = command.split()
            for master in masters:
                with contextlib.suppress(Refused):  # by all but the key's owner
                    master.ask(name, f"{prefix}:{number}", *rest)

    def cluster_in_use(self):
        masters = self.live_cluster()
        self.fill(masters, "before")
        writer = Writer("foo", masters[2:])
        writer.start()
        self.addCleanup(writer.ended.set)
        return masters, writer

    def test_a_live_redis_cluster_moves_in(self):
        masters, writer = self.cluster_in_use()
        shards = [self.candidate(size) for size in (1, 1, 3)]
        pairs = [(shard.leader(), master) for shard, master in zip(shards, masters, strict=True)]
        for node, master in pairs:
            self.follow(node, master)
        self.fill(masters, "during")
        writer.wait_for_more()

        def have_all():
            return all(
                replication(node)["slave_repl_offset"] == replication(master)["master_repl_offset"]
                for node, master in pairs
            )

        for master in masters:
            master.ask("CLIENT", "PAUSE", 600_000, "WRITE")
        wait_for(have_all, "the offsets are equal")
        create = ["SHARD", "CREATE"]
        for (node, _), slots in zip(pairs, self.SLOTS, strict=True):
            node.ask("REPLICAOF", "NO", "ONE")
            create += [address(node), "SLOTS", *slots]
        with self.assertRaisesRegex(Refused, "which it would not own"):
            self.create(*shards)
        self.assertEqual(shards[2].ask(*create), b"OK")
        for node, master in pairs:
            self.check_same(keys_at(node), keys_at(master))
        self.assertEqual(sum(shard.ask("DBSIZE") for shard in shards), 101)
        self.assertEqual(list(map(int, shards[2].ask("LRANGE", "foo", 0, -1))), writer.acknowledged)

    def test_one_command_copies_and_one_switches(self):
        masters, writer = self.cluster_in_use()
        shards = [self.candidate(size) for size in (1, 1, 3)]
        source = ("--source", address(masters[1]))
        self.assertIn("has 3 masters", self.ctl("move-in", shards[:2], *source, code=1))
        self.assertIn("--switch ends the move", self.ctl("move-in", shards, *source))
        self.fill(masters, "during")
        writer.wait_for_more()
        for _ in range(2):
            self.assertIn("0 5999 16000 16383", self.ctl("move-in", shards, *source, "--switch"))
        for shard, master in zip(shards, masters, strict=True):
            self.check_same(keys_at(shard.leader()), keys_at(master))
        self.assertEqual(list(map(int, shards[2].ask("LRANGE", "foo", 0, -1))), writer.acknowledged)

    def test_an_interrupted_switch_is_finished_only_if_no_write_is_missing(self):
        masters = self.live_cluster()
        self.fill(masters, "key")
        masters[1].ask("CONFIG", "SET", "repl-ping-replica-period", 3600)
        shards = [self.candidate() for _ in masters]
        source = ("--source", address(masters[0]))
        self.ctl("move-in", shards, *source)
        for shard in shards[:2]:
            shard.ask("REPLICAOF", "NO", "ONE")
        masters[0].ask("SET", "bar", 1)
        self.assertIn("may lack writes", self.ctl("move-in", shards, *source, "--switch", code=1))
        self.create(shards[0])
        self.assertIn("may lack writes", self.ctl("move-in", shards, *source, "--switch", code=1))
        shards[0] = self.candidate()
        self.create(shards[0])
        self.assertIn("shard", self.ctl("move-in", shards, *source, "--switch", code=1))
        shards[0] = self.candidate()
        self.ctl("move-in", shards, *source, "--switch")
        self.assertEqual(sum(shard.ask("DBSIZE") for shard in shards), 51)

    def test_a_switch_is_finished_in_any_order_while_a_master_pings_its_replica(self):
        masters = self.live_cluster()
        self.fill(masters, "key")
        masters[0].ask("CONFIG", "SET", "repl-ping-replica-period", 1)
        self.follow(self.peer(), masters[0])
        shards = [self.candidate() for _ in masters]
        source = ("--source", address(masters[0]))
        self.ctl("move-in", shards, *source)
        shards[0].ask("REPLICAOF", "NO", "ONE")
        ended = int(replication(shards[0].leader())["source_ended_offset"])
        wait_for(lambda: int(replication(masters[0])["master_repl_offset"]) > ended, "it pings")
        self.ctl("move-in", shards[::-1], *source, "--switch")
        for shard, master in zip(shards, masters, strict=True):
            self.check_same(keys_at(shard.leader()), keys_at(master))

    def test_a_missing_write_as_long_as_three_pings_is_noticed(self):
        masters = self.live_cluster()
        shards = [self.candidate() for _ in masters]
        source = ("--source", address(masters[0]))
        for _ in range(2):  # the first write to a new replica comes with a SELECT
            masters[0].ask("SET", "bar", 1)
            self.ctl("move-in", shards, *source)
        shards[0].ask("REPLICAOF", "NO", "ONE")
        ended = int(replication(shards[0].leader())["source_ended_offset"])
        masters[0].ask("SET", "bar", "x" * 13)
        gap = int(replication(masters[0])["master_repl_offset"]) - ended
        self.assertEqual(gap % len(b"*1\r\n$4\r\nping\r\n"), 0)
        self.assertIn("may lack writes", self.ctl("move-in", shards, *source, "--switch", code=1))

    def test_a_member_that_is_down_does_not_count_as_protected(self):
        masters = self.live_cluster()
        shards = [self.candidate(size, "--masterauth", "word") for size in (3, 1, 1)]
        leader = shards[0].leader()
        absent = next(node for node in shards[0].nodes if node is not leader)
        absent.kill()
        for node in masters + [node for shard in shards for node in shard.nodes]:
            if node is not absent:
                node.ask("CONFIG", "SET", "requirepass", "word")
        password = self.directory / "password"
        password.write_text("word")
        flags = ("--source", address(masters[0]), "--source-password-file", password,
                 "--password-file", password)
        self.assertIn(f"{address(absent)}: cannot connect",
                      self.ctl("move-in", shards, *flags, "--timeout", "3", code=1))
        absent.command += ["--requirepass", "word"]
        absent.start()
        self.ctl("move-in", shards, *flags)

    def test_a_source_whose_default_user_may_do_nothing_counts_as_protected(self):
        masters = self.live_cluster()
        for master in masters:
            master.ask("ACL", "SETUSER", "admin", "on", "nopass", "~*", "+@all")
            master.ask("ACL", "SETUSER", "default", "-@all")
        shards = [self.candidate() for _ in masters]
        flags = ("--source", address(masters[0]), "--source-user", "admin", "--timeout", "0")
        self.assertIn("needs none", self.ctl("move-in", shards, *flags, code=1))

    def test_protected_keys_go_to_open_clusters_only_if_that_is_allowed(self):
        masters = self.live_cluster()
        self.fill(masters, "key")
        for master in masters:
            master.ask("CONFIG", "SET", "requirepass", "word")
        shards = [self.candidate(1, "--masterauth", "word") for _ in masters]
        password = self.directory / "password"
        password.write_text("word")
        flags = ("--source", address(masters[0]), "--source-password-file", password, "--switch")
        for shard in shards:
            refusal = self.ctl("move-in", shards, *flags, code=1)
            self.assertIn(f"{address(shard.nodes[0])} needs none", refusal)
            self.assertNotIn("db0", shards[0].leader().info("keyspace"))
            shard.ask("CONFIG", "SET", "shard-allow-differences", "yes")
        self.ctl("move-in", shards, *flags)
        self.assertEqual(sum(shard.ask("DBSIZE") for shard in shards), 50)


if __name__ == "__main__":
    unittest.main(buffer=True)
