"""Shards take over from a live Redis Cluster. See migration_fixture.py."""

import contextlib
import signal
import socket
import subprocess
import unittest

from integration.migration.record_search_source import ALL_OPTIONS
from integration.migration.search_indexes_test import RECORDED, ScriptedSource, commands
from integration.migration_fixture import Refused, Writer, free_port, replication, wait_for
from integration.shards.shards_test import ShardsTest, address, keys_at


class MoveInTest(ShardsTest):
    SLOTS = ((0, 5999, 16000, 16383), (6000, 9999), (10000, 15999))

    def live_cluster(self, *flags):
        flags += "--cluster-enabled", "yes"
        masters, buses = [], [free_port() for _ in self.SLOTS]
        for slots, bus in zip(self.SLOTS, buses, strict=True):
            masters.append(self.peer(*flags, "--cluster-port", str(bus)))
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


class MovingIn(MoveInTest):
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

    def test_the_switch_needs_the_same_indexes_and_aligns_their_definitions(self):
        """The source has no search module, so the clusters get their indexes when they have stopped
        following."""
        masters = self.live_cluster()
        for master, key in zip(masters, ("bar", "c", "foo"), strict=True):
            master.ask("HSET", key, "n", 1)
        shards = [self.candidate() for _ in masters]
        source = ("--source", address(masters[0]))
        self.ctl("move-in", shards, *source)
        for shard in shards:
            shard.ask("REPLICAOF", "NO", "ONE")
        for shard in shards[:2]:
            shard.ask("FT.CREATE", "i", "SCHEMA", "n", "NUMERIC")
        self.assertIn("different search indexes",
                      self.ctl("move-in", shards, *source, "--switch", code=1))
        shards[2].ask("FT.CREATE", "i", "ON", "HASH", "SCORE", 1, "SCHEMA", "n", "NUMERIC")
        self.ctl("move-in", shards, *source, "--switch")
        for shard in shards:
            self.assertEqual(shard.ask("FT.SEARCH", "i", "@n:[1 1]", "LIMIT", 0, 0), [3])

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
        for node in masters + [shard.leader() for shard in shards]:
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


class Switching(MoveInTest):
    """A switch that fails leaves the source serving."""

    def setUp(self):
        super().setUp()
        self.masters = self.live_cluster()
        self.shards = [self.candidate() for _ in self.masters]

    def move_in(self, *flags, code=0):
        source = ("--source", address(self.masters[0]), "--timeout", "5")
        return self.ctl("move-in", self.shards, *source, *flags, code=code)

    def is_paused(self, node):
        """A pause holds PUBLISH too, which needs no slot and works at a replica."""
        with socket.create_connection(("127.0.0.1", node.port), timeout=1) as connection:
            connection.sendall(b"PUBLISH channel message\r\n")
            with contextlib.suppress(TimeoutError):
                return not connection.recv(1)
        return True

    def check_source_serves(self):
        self.assertEqual([self.is_paused(master) for master in self.masters], [False] * 3)

    def check_refused_at_once(self, reason):
        output = self.move_in("--switch", code=1)
        self.assertRegex(output, f"{reason}.*Nothing has changed")
        self.check_source_serves()

    def test_a_target_with_another_secret_is_refused_before_the_copy(self):
        self.shards[2].ask("CONFIG", "SET", "shard-secret", "another")
        self.check_refused_at_once(f"no link to {address(self.shards[2].nodes[0])}")
        self.assertEqual(replication(self.shards[0].leader())["source_phase"], "none")

    def test_a_follower_without_peers_is_refused_before_the_pause(self):
        self.shards[1] = self.world.add_cluster("without-peers")
        self.shards[1].add_flags("--shard-secret", "secret")
        self.shards[1].start()
        for shard, master in zip(self.shards, self.masters, strict=True):
            self.follow(shard.leader(), master)
        self.check_refused_at_once("option peers")

    def test_keys_in_another_database_are_refused_before_the_pause(self):
        # A Redis Cluster has only database 0, so the key comes from an earlier source.
        plain = self.peer()
        plain.ask("EVAL", "redis.call('SELECT', 1) redis.call('SET', 'key', 1)", 0)
        self.follow(self.shards[0].leader(), plain)
        self.check_refused_at_once("keys in db1")

    def test_a_master_that_refuses_the_pause_leaves_the_others_serving(self):
        self.masters[2].ask("ACL", "SETUSER", "default", "-client|pause")
        self.check_refused_at_once("NOPERM")

    def test_a_dry_run_only_shows_the_plan(self):
        output = self.move_in("--switch", "--dry-run")
        self.assertRegex(output, "(?s)plan: REPLICAOF.*plan: pause.*plan: SHARD CREATE")
        self.assertIn("plan: SHARD ALIGN INDEXES", output)
        self.assertEqual(replication(self.shards[0].leader())["source_phase"], "none")
        self.check_source_serves()

    def test_a_user_who_may_not_list_indexes_is_told_to_align_them(self):
        self.shards[1].ask("ACL", "SETUSER", "default", "-ft._list")
        self.shards[1].ask("CONFIG", "SET", "shard-allow-differences", "yes")
        self.assertIn("may not send FT._LIST", self.move_in("--switch"))

    def test_a_refusal_after_the_pause_ends_the_pause(self):
        self.move_in()
        self.shards[2].ask("ACL", "SETUSER", "default", "-config")
        self.check_refused_at_once("NOPERM")
        self.shards[2].ask("ACL", "SETUSER", "default", "+config")
        self.shards[0].ask("ACL", "SETUSER", "default", "-shard|create")
        self.assertIn("The source takes writes again", self.move_in("--switch", code=1))
        self.check_source_serves()
        self.shards[0].ask("ACL", "SETUSER", "default", "+shard|create")
        self.move_in("--switch")

    def test_a_signal_ends_the_pause(self):
        def signal_at_switch(request):
            if b"ONE" in request:
                tool.send_signal(signal.SIGTERM)
            return request

        self.move_in()
        proxied = self.behind_proxy(self.shards[0], alter_request=signal_at_switch)
        listed = [proxied, *self.shards[1:]]
        words = self.words("move-in", listed, "--source", address(self.masters[0]), "--switch")
        tool = subprocess.Popen(words, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertRegex(tool.communicate()[0], "interrupted.*The source takes writes again")
        self.check_source_serves()

    def check_resharding_stops_the_switch(self, receiver, reason):
        def reshard_at_copy(request):
            if b"REPLICAOF" in request:
                owner = receiver.ask("CLUSTER", "MYID")
                for node in (receiver, *self.masters):
                    node.ask("CLUSTER", "SETSLOT", 10000, "NODE", owner)
            return request

        proxied = self.behind_proxy(self.shards[0], alter_request=reshard_at_copy)
        output = self.ctl("move-in", [proxied, *self.shards[1:]],
                          "--source", address(self.masters[0]), "--switch", code=1)
        self.assertRegex(output, f"{reason}.*The source takes writes again")
        self.check_source_serves()

    def test_a_slot_that_moves_to_a_new_master_during_the_copy_stops_the_switch(self):
        bus = free_port()
        added = self.peer("--cluster-enabled", "yes", "--cluster-port", str(bus))
        self.masters[0].ask("CLUSTER", "MEET", "127.0.0.1", added.port, bus)
        its_id = added.ask("CLUSTER", "MYID")
        wait_for(lambda: all(its_id in each.ask("CLUSTER", "NODES") for each in self.masters)
                 and b"state:ok" in added.ask("CLUSTER", "INFO"), "all masters know each other")
        self.check_resharding_stops_the_switch(added, "has 4 masters")

    def test_a_slot_that_moves_among_the_masters_during_the_copy_needs_another_run(self):
        self.check_resharding_stops_the_switch(self.masters[1], "repeat the command")
        self.assertIn("6000 10000", self.move_in("--switch"))

    def test_the_replicas_are_paused_too(self):
        master, bus = self.masters[0], free_port()
        replica = self.peer("--cluster-enabled", "yes", "--cluster-port", str(bus))
        master.ask("CLUSTER", "MEET", "127.0.0.1", replica.port, bus)
        wait_for(lambda: replica.ask("CLUSTER", "REPLICATE", master.ask("CLUSTER", "MYID")),
                 "it knows its master")
        wait_for(lambda: b"slave" in master.ask("CLUSTER", "NODES"), "its master knows it")
        self.move_in("--switch")
        self.assertTrue(self.is_paused(replica))


class MovingIndexesIn(ShardsTest):
    """Each master replays what a Redis 8 has sent, so no search module is needed."""

    TAGS = ("{b}", "{c}", "{a}")  # one for each of three shards
    EMPTY_COPY = b"REDIS0009\xff" + bytes(8)

    def shards_from(self, *histories):
        """Each history is a master's copy, and the commands that it sends after that."""
        shards = [self.candidate() for _ in histories]
        for shard, (copy, stream) in zip(shards, histories, strict=True):
            node, master = shard.leader(), ScriptedSource(self, RECORDED | {"copy": copy})
            self.follow(node, master)
            master.send(node, stream + commands("SET mark sent"), "sent")
            self.assertEqual(node.ask("REPLICAOF", "NO", "ONE"), b"OK")
            node.ask("DEL", "mark")
        self.create(*shards)
        return shards

    def writes_of_master(self, tag, rank):
        """Every copy has the key k:1, which only one master could own, so it is deleted."""
        return commands("DEL k:1", f"HSET k:{tag} t A n {rank} x Häuser later new",
                        f"HSET s:{tag} x car", f"HSET f:{tag} n {rank}")

    def check_finds(self, shard, index, query, prefix, tags=TAGS):
        total, *keys = shard.leader().ask("FT.SEARCH", index, query, "NOCONTENT")
        self.assertEqual((total, set(keys)), (len(tags), {f"{prefix}{t}".encode() for t in tags}))

    def test_any_shard_searches_all_with_the_indexes_of_the_copies(self):
        changes = commands("_FT._DROPINDEXIFX temporary _FORCEKEEPDOCS",
                           "_FT._DROPINDEXIFX phonetic _FORCEKEEPDOCS",
                           "_FT._ALTERIFNX hashes SCHEMA ADD later TAG")
        shards = self.shards_from(*((RECORDED["copy"], changes + self.writes_of_master(tag, rank))
                                    for rank, tag in enumerate(self.TAGS, 1)))
        for shard in shards:
            self.check_finds(shard, "hashes", "@tag:{A} haus", "k:")
            self.check_finds(shard, "first", "@later:{new}", "k:")  # an alias
            self.check_finds(shard, "synonyms", "automobile", "s:")
            self.check_finds(shard, "filtered", "*", "f:", self.TAGS[1:])
            self.assertEqual(shard.leader().ask("FT.DICTDUMP", "words"), [b"tea"])

    def test_a_copy_from_before_a_change_fits_one_from_after_it(self):
        before, after = (RECORDED["copy"], RECORDED["drops"]), (RECORDED["base"], b"")
        histories = before, after, before
        shards = self.shards_from(*((copy, stream + self.writes_of_master(tag, 1))
                                    for (copy, stream), tag in zip(histories, self.TAGS)))
        for shard in shards:
            self.check_finds(shard, "second", "@tag:{A} haus", "k:")

    def test_an_index_from_a_command_is_aligned_with_the_same_from_a_copy(self):
        """A cluster that copies its master again gets the index in another form than the others."""
        created = commands(*(f"_FT._CREATEIFNX {line}" for line in ALL_OPTIONS))
        copied = RECORDED["all options"], b""
        histories = (self.EMPTY_COPY, created), copied, copied
        shards = self.shards_from(*((copy, stream + commands(f"HSET a:{tag} x tea"))
                                    for (copy, stream), tag in zip(histories, self.TAGS)))
        self.assertEqual(shards[1].leader().ask("SHARD", "ALIGN", "INDEXES"), b"OK")
        for shard in shards:
            for line in ALL_OPTIONS:
                self.check_finds(shard, line.split()[0], "*", "a:")


if __name__ == "__main__":
    unittest.main(buffer=True)
