"""Shards as real processes. See migration_fixture.py."""

import contextlib
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import time
import unittest
from functools import partial
from types import SimpleNamespace

from integration.memory.memory_limit_test import LIMIT_MB, SANITIZED, SKIPPED, peak_mb
from integration.migration_fixture import READERS, MigrationTest, Refused, Writer, as_map, wait_for

from harness.altering_proxy import AlteringProxy
from harness.servers import Endpoint


def address(node):
    return f"127.0.0.1:{node.port}"


def keys_at(node):
    return {
        key: (READERS[node.ask("TYPE", key)](node.ask, key), node.ask("PEXPIRETIME", key))
        for key in node.ask("KEYS", "*")
    }


@contextlib.contextmanager
def unanswered_port(port):
    """Connecting times out, as behind a firewall: the queue of connections is full."""
    local = ("127.0.0.1", port)
    with socket.create_server(local, backlog=0), socket.socket() as queued:
        queued.setblocking(False)
        queued.connect_ex(local)
        yield


class ShardsTest(MigrationTest):
    def candidate(self, size=1, *flags):
        """A cluster that is ready for SHARD CREATE."""
        cluster = self.world.add_cluster(f"cluster{len(self.world.all)}", size)
        cluster.add_flags("--election-timeout-ms", "1000", "--shard-secret", "secret", *flags)
        if size == 1:
            peers = f"1={address(cluster.nodes[0])}"
            cluster.add_flags("--cluster-id", cluster.name, "--peers", peers)
        cluster.start()
        cluster.leader()
        return cluster

    def restore_from_new_backup(self, shard):
        backup = self.directory / "backup"
        shard.leader().ask("BACKUP", str(backup))
        for node in shard.nodes:
            node.kill()
            shutil.rmtree(self.directory / node.name)
        restore = ["restore", "--from", backup, "--to", self.directory / shard.nodes[0].name]
        subprocess.run([os.environ["KVORUM_WAL"], *restore], check=True, capture_output=True)
        shard.start()

    def create(self, *shards):
        addresses = [address(shard.nodes[0]) for shard in shards]
        self.assertEqual(shards[0].leader().ask("SHARD", "CREATE", *addresses), b"OK")

    def peer_list(self, shard):
        return ",".join(f"{i}={address(node)}" for i, node in enumerate(shard.nodes, 1))

    def behind_proxy(self, shard, **alterations):
        server = Endpoint("127.0.0.1", shard.nodes[0].port)
        proxy = self.enterContext(AlteringProxy(server, **alterations))
        return SimpleNamespace(nodes=[proxy.endpoint])

    def words(self, command, shards, *flags):
        return [os.environ["KVORUM_CTL"], command, *flags, *map(self.peer_list, shards)]

    def ctl(self, command, shards, *flags, code=0):
        words = self.words(command, shards, *flags)
        done = subprocess.run(words, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout


class Copies(ShardsTest):
    def copy_of(self, shard):
        """Its nodes have other addresses, and are not started."""
        copy = self.world.add_cluster(f"copy{len(self.world.all)}", len(shard.nodes))
        copy.add_flags("--shard-secret", "secret", "--cluster-id", shard.name)
        if len(shard.nodes) == 1:
            copy.add_flags("--peers", self.peer_list(copy))
        for node in shard.nodes:
            node.stop()
        for node, target in zip(shard.nodes, copy.nodes):
            shutil.copytree(self.directory / node.name, self.directory / target.name)
        return copy

    def leaders_known_at(self, shard):
        return [as_map(each)["leader"].decode() for each in shard.leader().ask("SHARD", "LIST")]

    def test_copies_stop_and_can_become_a_deployment_of_their_own(self):
        shards = self.candidate(3), self.candidate()
        self.create(*shards)
        shards[0].leader().ask("SET", "bar", "original")
        copies = list(map(self.copy_of, shards))
        shards[0].nodes.pop(0)  # it stays down
        for shard in shards:
            shard.start()
            shard.leader()
        for copy in copies:
            copy.start()
            wait_for(lambda: "this shard is a copy" in copy.leader().log(), "it has noticed")
        with self.assertRaisesRegex(Refused, "^CLUSTERDOWN"):
            copies[0].leader().ask("GET", "foo")
        self.create(*copies)
        self.assertEqual(copies[0].leader().ask("SET", "bar", "copy", "GET"), b"original")
        for group in (shards, copies):
            leaders = [address(shard.leader()) for shard in group]
            wait_for(lambda: self.leaders_known_at(group[1]) == leaders, "each knows its own")

    def test_a_node_that_is_left_over_from_a_move_stops_no_shard(self):
        old, other = self.candidate(3), self.candidate()
        self.create(old, other)
        moved = self.copy_of(old)
        old.nodes[0].start()
        moved.start()
        wait_for(lambda: self.leaders_known_at(other)[0] == address(moved.leader()), "it is known")
        self.assertEqual(moved.leader().ask("SET", "bar", 1), b"OK")

    def test_a_shard_that_has_moved_goes_on_even_if_its_old_machine_returns(self):
        old, other = self.candidate(), self.candidate()
        self.create(old, other)
        moved = self.copy_of(old)
        moved.start()
        wait_for(lambda: self.leaders_known_at(other)[0] == address(moved.nodes[0]), "it is known")
        moved.leader().ask("SET", "bar", 1)
        moved.nodes[0].stop()
        other.nodes[0].stop()
        old.start()
        old.leader()
        moved.start()
        wait_for(lambda: moved.nodes[0].ask("INCR", "bar"), "it serves")
        old.nodes[0].stop()
        other.start()
        wait_for(lambda: as_map(other.leader().ask("SHARD", "LIST")[0])["link"] == b"up", "linked")
        self.assertNotIn("this shard is a copy", moved.nodes[0].log())


class FullSender(ShardsTest):
    def test_a_large_key_is_overwritten_while_it_moves(self):
        # The copy must stay open while the receiver is stopped, or it keeps no old value alive.
        flags = ("--memory-limit", f"{LIMIT_MB}mb", "--maxmemory", "75mb",
                 "--shard-timeout-ms", "600000")
        shards = [self.candidate(1, *flags) for _ in range(2)]
        self.create(*shards)
        sender, receiver = (shard.leader() for shard in shards)

        def write(letter):
            for first in range(0, 60_000, 500):
                sender.ask("EVAL", f"for i = {first}, {first + 499} do "
                           "redis.call('HSET', KEYS[1], i, ARGV[1]) end", 1, "b", letter * 950)

        write("v")
        sender.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 3300, 3300,
                   "NODE", receiver.ask("CLUSTER", "MYID").decode())
        # Without a pause, or the copy could end before the receiver is stopped.
        while int(receiver.info("memory")["used_memory_dataset"]) < 1 << 20:
            pass
        receiver.process.send_signal(signal.SIGSTOP)
        try:
            write("w")
        finally:
            receiver.process.send_signal(signal.SIGCONT)
        wait_for(lambda: receiver.ask("HGET", "b", 59_999) == b"w" * 950, "the key has moved")
        if not SANITIZED:
            self.assertLess(max(peak_mb(sender), peak_mb(receiver)), LIMIT_MB)


class FullReceiver(ShardsTest):
    def test_a_drain_gives_up_if_a_value_cannot_arrive_beside_the_data(self):
        shards = self.candidate(), self.candidate(
            1, "--memory-limit", f"{LIMIT_MB}mb", "--maxmemory", "75mb",
            "--maxmemory-policy", "allkeys-lru")
        self.create(*shards)
        sender, receiver = (shard.leader() for shard in shards)
        sender.ask("CONFIG", "SET", "maxmemory-policy", "allkeys-lru")
        sender.ask("BF.RESERVE", "bar", 0.01, 22_000_000)  # 29 MiB
        for first in range(0, 70_000, 500):
            receiver.ask("EVAL", f"for i = {first}, {first + 499} do "
                         "redis.call('SET', '{foo}' .. i, ARGV[1]) end", 1, "foo", "v" * 950)
        said = self.ctl("shrink", shards[1:], "--timeout", "60", code=1)
        self.assertIn("no room within memory-limit", said)
        moves = map(as_map, sender.ask("CLUSTER", "GETSLOTMIGRATIONS"))
        self.assertIn(b"failed", [move["state"] for move in moves])
        self.assertEqual((sender.ask("EXISTS", "bar"), receiver.ask("DBSIZE")), (1, 70_000))


class MovingSlots(ShardsTest):
    def test_long_values_arrive_whole_also_at_a_replica_of_the_receiver(self):
        shards = self.candidate(), self.candidate()
        self.create(*shards)
        sender, receiver = (shard.leader() for shard in shards)
        replica = self.peer()
        self.follow(replica, receiver)
        for call in (
            "'APPEND', '{bar}string', value",
            "'HSET', '{bar}hash', i, value",
            "'SADD', '{bar}set', value",
            "'RPUSH', '{bar}list', value",
            "'ZADD', '{bar}sorted', i, value",
            "'XADD', 'bar', i, 'field', value",
            "'XADD', '{bar}short', 'MAXLEN', 2, i, 'field', value",
        ):
            script = f"for i = 1, 300 do local value = ARGV[1] .. i redis.call({call}) end"
            sender.ask("EVAL", script, 0, "x" * 1000)
        for command in (
            "XGROUP CREATE bar group 0",
            "XREADGROUP GROUP group one COUNT 100 STREAMS bar >",
            "XREADGROUP GROUP group other STREAMS bar >",
            "XTRIM bar MINID 10",
            "XDEL bar 150 300",
            "EXPIRE bar 9999",
        ):
            sender.ask(*command.split())
        before = keys_at(sender)
        sender.ask("CONFIG", "SET", "shard-pause-ms", 10_000)  # for a machine that runs other tests
        target = receiver.ask("CLUSTER", "MYID")
        sender.ask("CLUSTER", "MIGRATESLOTS", b"SLOTSRANGE\0", 5061, 5061, "NODE", target)
        wait_for(lambda: sender.info("shards")["shard_moves"] == "0", "the move ends")
        (move,) = map(as_map, sender.ask("CLUSTER", "GETSLOTMIGRATIONS"))
        self.assertEqual((move["state"], move["slot_ranges"]), (b"success", b"5061-5061"))
        self.check_same(keys_at(receiver), before)
        receiver.ask("SET", "foo", "last")
        wait_for(lambda: replica.ask("GET", "foo"), "the replica has caught up")
        self.check_same(keys_at(replica), keys_at(receiver))


class Reshaping(ShardsTest):
    def settle(self, nodes, slots):
        def figures(node):
            info = node.info("shards")
            return [int(info[f"shard_{name}"]) for name in ("slots", "moves", "hidden_keys")]

        wanted = [[count, 0, 0] for count in slots]
        wait_for(lambda: list(map(figures, nodes)) == wanted, "the moves end")

    def wait_until_archived(self, node):
        lsn = int(node.info("quorum")["commit_lsn"])
        wait_for(lambda: int(node.info("archive").get("archive_lsn", 0)) >= lsn, "all is archived")

    def restore(self, shard, source, *flags):
        (node,) = shard.nodes
        if node.process is not None:
            node.stop()
        shutil.rmtree(self.directory / node.name)
        restore = ["restore", "--from", source, "--to", self.directory / node.name, *flags]
        subprocess.run([os.environ["KVORUM_WAL"], *restore], check=True, capture_output=True)

    def check_start(self, shards, expected):
        for shard in shards:
            shard.start()
            shard.leader()
        self.create(*shards)
        self.assertEqual([keys_at(shard.leader()) for shard in shards], expected)

    def check_restore(self, shards, sources, expected):
        for shard, source in zip(shards, sources, strict=True):
            self.restore(shard, source)
        self.check_start(shards, expected)

    def test_archives_that_end_on_both_sides_of_a_move_say_which_moment_to_restore(self):
        archives = [str(self.directory / f"archive{number}") for number in range(2)]
        shards = [self.candidate(1, "--archive", archive) for archive in archives]
        self.create(*shards)
        sender, receiver = nodes = [shard.leader() for shard in shards]
        sender.ask("SET", "bar", "kept")
        before = [keys_at(sender), {}]  # the receiver has never had a key
        for node in nodes:
            self.wait_until_archived(node)
        next_second = int(time.time()) + 1  # moves are dated in seconds
        wait_for(lambda: time.time() > next_second, "the second is over")
        sender.ask("SHARD", "DRAIN", address(sender))
        self.settle(nodes, [0, 16384])
        for node in nodes:
            self.wait_until_archived(node)
            node.kill()
        self.restore(shards[0], archives[0])
        self.restore(shards[1], archives[1], "--until", f"{next_second}000")
        with self.assertRaisesRegex(Refused, "slots 0-8191 moved from") as refusal:
            self.check_start(shards, before)
        advice = re.search(r"--until \d+", str(refusal.exception))[0]
        self.restore(shards[0], archives[0], *advice.split())
        self.check_start(shards, before)

    def test_a_cluster_in_use_grows_to_four_shrinks_to_two_and_is_restored(self):
        archives = [str(self.directory / f"archive{number}") for number in range(4)]
        shards = [self.candidate(1, "--archive", archive) for archive in archives]
        first, *added = nodes = [shard.leader() for shard in shards]
        first.ask("SHARD", "CREATE")
        first.ask("EVAL", "for i = 1, 50 do redis.call('SET', i, i) end", 0)
        writers = [Writer(key, nodes) for key in "abcd"]  # one in each quarter of the slots
        for writer in writers:
            writer.start()
            self.addCleanup(writer.ended.set)
        for node in added:
            first.ask("SHARD", "ADD", address(node))
        leaving = [address(node) for node in nodes[:2]]
        for command, slots in (
            (["REBALANCE"], [4096] * 4),
            (["DRAIN", *leaving], [0, 0, 8192, 8192]),
        ):
            first.ask("SHARD", *command)
            self.settle(nodes, slots)
            for writer in writers:
                writer.wait_for_more()
        self.assertEqual(nodes[2].ask("SHARD", "REMOVE", *leaving), b"OK")
        for writer in writers:
            writer.ended.set()
            writer.join()
        for node in nodes[:2]:
            node.kill()
        held = [keys_at(node) for node in nodes[2:]]
        self.assertEqual(sum(map(len, held)), 54)
        for writer in writers:
            numbers, _ = (held[0] | held[1])[writer.key.encode()]
            self.assertEqual(list(map(int, numbers)), writer.acknowledged)

        rows = map(as_map, nodes[3].ask("SHARD", "BACKUP", str(self.directory / "backup")))
        backups = {row["node"].decode(): row["directory"] for row in rows}
        for node in nodes[2:]:
            self.wait_until_archived(node)
        self.check_restore(shards[2:], archives[2:], held)
        self.check_restore(shards[2:], [backups[address(node)] for node in nodes[2:]], held)


class Control(ShardsTest):
    """kvorum-ctl, as the Helm chart runs it."""

    LIBRARY = "#!lua name={0}\nredis.register_function('{0}', function() return 1 end)"

    def shrink_once(self, staying, leaving, code=0):
        file = self.directory / "leaving"
        file.write_text(self.peer_list(leaving))
        return self.ctl("shrink", [staying], "--leaving", file, "--timeout", "0", code=code)

    def check_slots(self, shards, *counts):
        infos = [shard.leader().info("shards") for shard in shards]
        self.assertEqual(sorted(int(each["shard_slots"]) for each in infos), list(counts))
        self.assertEqual({int(each["shard_count"]) for each in infos}, {len(shards)})

    def test_shards_follow_the_lists_and_one_that_keeps_keys_stays(self):
        first, _, third = shards = [self.candidate(size) for size in (1, 3, 1)]
        self.ctl("join", [first])
        first.ask("EVAL", "for i = 1, 50 do redis.call('SET', i, i) end", 0)
        first.ask("FUNCTION", "LOAD", self.LIBRARY.format("common"))
        for _ in range(2):  # then the removed shard returns
            for command in ("join", "rebalance") * 2:
                self.ctl(command, shards)
            self.ctl("check", [third])
            third.ask("FUNCTION", "LOAD", self.LIBRARY.format("own"))
            self.ctl("shrink", shards[:2], "--leaving", self.directory / "missing")
            self.assertRegex(self.ctl("shrink", shards[:2], code=1), "do not stop.*'own'")
            self.check_slots(shards, 5461, 5461, 5462)
            third.ask("FUNCTION", "DELETE", "own")
            self.assertIn("SHARD REMOVE", self.ctl("shrink", shards[:2]))
            self.assertNotIn("SHARD", self.ctl("shrink", shards[:2]))
            self.check_slots(shards[:2], 8192, 8192)
            third.ask("FUNCTION", "LOAD", self.LIBRARY.format("own"))  # gone when it returns
            self.assertEqual(sum(shard.leader().ask("DBSIZE") for shard in shards[:2]), 50)

    def test_keys_that_were_never_evicted_go_to_a_cache_only_with_a_flag(self):
        durable = self.candidate()
        cache = self.candidate(1, "--maxmemory", "9mb", "--maxmemory-policy", "allkeys-lru",
                               "--rename-command", "CONFIG", "")
        self.create(durable, cache)
        self.assertIn("may evict the moved keys", self.ctl("remove", [durable], code=1))
        self.assertIn("may evict the moved keys", self.ctl("shrink", [cache], "--dry-run", code=1))
        self.check_slots([durable, cache], 8192, 8192)
        self.ctl("remove", [durable], "--drop-keys")
        self.check_slots([cache], 16384)

    def test_a_dry_run_shows_the_plan_and_changes_nothing(self):
        first, second = shards = [self.candidate() for _ in range(2)]
        self.assertIn("plan: SHARD ADD", self.ctl("join", shards, "--dry-run"))
        self.assertEqual(first.leader().info("shards")["shard_enabled"], "0")
        self.ctl("join", shards)
        self.assertIn("plan: move the slots", self.ctl("rebalance", shards, "--dry-run"))
        self.assertIn("plan: SHARD REMOVE", self.ctl("remove", [first], "--dry-run"))
        self.assertIn("plan: SHARD REMOVE", self.ctl("shrink", [second], "--dry-run"))
        self.check_slots(shards, 0, 16384)
        self.assertFalse(any(as_map(row)["drained"] for row in first.ask("SHARD", "LIST")))

    def test_join_asks_all_clusters_before_it_changes_the_first(self):
        first, second = shards = [self.candidate() for _ in range(2)]
        second.ask("CONFIG", "SET", "shard-secret", "another")
        self.assertIn("Nothing has changed", self.ctl("join", shards, "--timeout", "0", code=1))
        self.assertEqual(first.leader().info("shards")["shard_enabled"], "0")

    def test_a_shrink_for_the_chart_that_times_out_stops_draining(self):
        first, paused, leaving = shards = [self.candidate() for _ in range(3)]
        self.create(*shards)
        for key in ("a", "d", "e", "foo"):  # in both halves of its slots
            leaving.ask("SET", key, 1)
        paused.ask("CLIENT", "PAUSE", 600_000, "WRITE")
        file = self.directory / "leaving"
        file.write_text(self.peer_list(leaving))
        self.assertIn("The drain is cancelled", self.ctl(
            "shrink", [first, paused], "--leaving", file, "--timeout", "1", code=1))
        paused.ask("CLIENT", "UNPAUSE")
        own = next(row for row in map(as_map, leaving.ask("SHARD", "LIST"))
                   if row["link"] == b"self")
        self.assertEqual((own["moves"], own["drained"]), ([], 0))
        self.assertTrue(own["slots"])

    def test_a_mistyped_folder_and_a_misplaced_flag_are_named(self):
        shrink = ("shrink", [self.candidate()], "--leaving", self.directory / "mistyped/peers")
        self.assertIn("shrink does not take --switch", self.ctl(*shrink, "--switch", code=2))
        self.assertIn("no such folder", self.ctl(*shrink, code=1))

    def test_a_growth_that_is_stuck_is_taken_back(self):
        first, paused, dead = shards = [self.candidate() for _ in range(3)]
        self.ctl("join", shards)
        first.ask("EVAL", "for i = 1, 50 do redis.call('SET', i, i) end", 0)
        for shard in (paused, dead):
            shard.ask("CLIENT", "PAUSE", 600_000, "WRITE")
        first.ask("SHARD", "REBALANCE")
        dead.nodes[0].kill()
        self.ctl("shrink", [first])
        self.check_slots([first], 16384)
        self.assertEqual(first.ask("DBSIZE"), 50)

    def test_detached_shards_join_again_and_so_does_one_that_was_removed_before(self):
        shards = [self.candidate() for _ in range(2)]
        self.create(*shards)
        self.ctl("shrink", shards[:1])
        wait_for(lambda: shards[1].leader().info("shards")["shard_state"] == "removed", "it knows")
        shards[0].ask("SHARD", "DETACH")
        self.assertIn("SHARD CREATE", self.ctl("join", shards[:1]))
        for command in ("join", "rebalance"):
            self.ctl(command, shards)
        self.check_slots(shards, 8192, 8192)

    def test_a_join_that_waits_for_a_cluster_with_keys_undoes_no_shrink(self):
        first, second, foreign, late = shards = [self.candidate() for _ in range(4)]
        self.ctl("join", [foreign])
        foreign.ask("SET", "key", 1)
        self.ctl("join", [first])
        join = subprocess.Popen(self.words("join", shards), stdout=subprocess.PIPE, text=True)
        self.enterContext(join)
        self.addCleanup(join.kill)
        self.assertTrue(any("which it would not own" in line for line in join.stdout))
        self.assertIn("SHARD REMOVE", self.ctl("shrink", [first, late]))
        refusal = self.shrink_once(first, foreign, code=1)
        self.assertIn("still serves keys", refusal)
        foreign.ask("FLUSHALL")
        self.assertEqual(join.wait(60), 0)
        self.assertNotIn(address(second.nodes[0]), str(first.ask("SHARD", "LIST")))

    def test_a_leaving_cluster_that_refuses_the_login_may_have_keys(self):
        first, other = self.candidate(), self.candidate()
        self.ctl("join", [first])
        self.shrink_once(first, other)
        other.ask("CONFIG", "SET", "requirepass", "another")
        self.assertRegex(self.shrink_once(first, other, code=1), "do not stop.*NOAUTH")
        other.nodes[0].kill()
        self.shrink_once(first, other)

    def test_the_nodes_of_a_leaving_cluster_without_a_leader_are_asked_for_keys(self):
        first, empty, used = self.candidate(), self.candidate(2), self.candidate(2)
        self.ctl("join", [first])
        self.ctl("join", [used])
        used.leader().ask("SET", "key", 1)
        wait_for(lambda: all("db0" in node.info("keyspace") for node in used.nodes), "both have it")
        for other, code, text in ((empty, 0, "only the listed"), (used, 1, "still has keys")):
            other.leader().kill()
            self.assertIn(text, self.shrink_once(first, other, code=code))

    def test_a_leaving_node_that_does_not_answer_may_have_keys(self):
        first, other = self.candidate(), self.candidate()
        self.ctl("join", [first])
        other.nodes[0].process.send_signal(signal.SIGSTOP)
        self.addCleanup(other.nodes[0].kill)
        self.assertRegex(self.shrink_once(first, other, code=1), "do not stop.*no answer")

    def test_a_leaving_node_behind_a_firewall_may_have_keys(self):
        first, other = self.candidate(), self.candidate()
        self.ctl("join", [first])
        other.nodes[0].kill()
        with unanswered_port(other.nodes[0].port):
            self.assertRegex(self.shrink_once(first, other, code=1), "do not stop.*no answer")

    def unrelated_shards(self):
        """Two that know nothing of each other. The second has a key."""
        first, other = self.candidate(), self.candidate()
        for shard in (first, other):
            self.ctl("join", [shard])
        other.ask("SET", "key", 1)
        return first, other

    def test_a_leaving_cluster_whose_answer_is_lost_may_have_keys(self):
        def hang_up_at(word, request):
            if word in request:
                raise ConnectionError
            return request

        first, other = self.unrelated_shards()
        for word, text in ((b"DBSIZE", "still has keys"), (b"shards", "closed the connection")):
            with self.subTest(word):
                proxied = self.behind_proxy(other, alter_request=partial(hang_up_at, word))
                self.assertIn(text, self.shrink_once(first, proxied, code=1))

    def test_a_restored_shard_may_leave_with_its_keys(self):
        first, other = self.unrelated_shards()
        self.restore_from_new_backup(other)
        self.assertIn("db0", other.leader().info("keyspace"))
        self.shrink_once(first, other)

    def test_only_a_stopped_shard_may_leave_with_its_keys(self):
        def report(state, reply):
            line = b"shard_state:" + state
            return b"$%d\r\n%s\r\n" % (len(line), line) if b"shard_state:" in reply else reply

        first, other = self.unrelated_shards()
        for state, code in ((b"superseded", 0), (b"lost", 0), (b"serving", 1), (b"detached", 1)):
            with self.subTest(state):
                proxied = self.behind_proxy(other, alter=partial(report, state))
                self.assertIn("still serves keys" if code else "only the listed",
                              self.shrink_once(first, proxied, code=code))

    def test_a_cluster_that_waits_for_its_other_nodes_may_leave(self):
        first, other = self.candidate(), self.world.add_cluster("other", 3)
        self.ctl("join", [first])
        other.add_flags("--shard-secret", "secret")
        other.nodes[0].start()
        other.nodes[0].wait_for_line("Ready to accept connections")
        self.shrink_once(first, other)


class Operating(ShardsTest):
    def test_a_node_that_restarts_without_the_secret_raises_an_alarm(self):
        shards = [self.candidate() for _ in range(2)]
        self.create(*shards)
        (node,) = shards[0].nodes
        node.stop()
        self.assertNotIn("ALARM", node.log())
        node.command = [word for word in node.command if word not in ("--shard-secret", "secret")]
        node.start()
        node.wait_for_line("ALARM: this node has no shard-secret")
        self.assertEqual(shards[0].leader().ask("SET", "bar", 1), b"OK")

    def test_a_cluster_that_is_restored_is_stopped_until_it_is_listed_again(self):
        first, second = self.candidate(), self.candidate(3)
        self.create(first, second)
        second.ask("SET", "foo", "kept")
        self.restore_from_new_backup(second)
        with self.assertRaisesRegex(Refused, "^CLUSTERDOWN This shard was restored"):
            second.leader().ask("GET", "foo")
        wait_for(
            lambda: b"was restored" in as_map(first.ask("SHARD", "LIST")[1])["error"],
            "the other shard names the cause",
        )
        first.ask("SHARD", "DETACH")
        self.create(first, second)
        self.assertEqual(second.leader().ask("GET", "foo"), b"kept")

    def test_a_new_shard_may_have_the_address_of_a_removed_node(self):
        first, second = self.candidate(3), self.candidate()
        self.create(first, second)
        leader = first.leader()
        number, node = next(each for each in enumerate(first.nodes, 1) if each[1] is not leader)
        leader.ask("MEMBER", "REMOVE", number)
        node.kill()
        shutil.rmtree(self.directory / node.name)
        for flag, value in (("--cluster-id", "new"), ("--peers", f"{number}={address(node)}")):
            node.command[node.command.index(flag) + 1] = value
        node.start()
        self.assertEqual(leader.ask("SHARD", "ADD", address(node)), b"OK")
        self.assertEqual(node.info("shards")["shard_state"], "serving")

    def test_a_shard_of_one_node_moves_to_another_node(self):
        first, second = self.candidate(), self.candidate()
        self.create(first, second)
        second.ask("SET", "foo", "kept")
        (old,), (new,) = second.nodes, self.world.add_cluster("new").nodes
        new.command += ["--id", "2", "--cluster-id", second.name, "--shard-secret", "secret"]
        peers = f"1={address(old)},2={address(new)}"
        new.command += ["--peers", peers, "--cluster-secret", "another"]
        old.stop()
        old.command[old.command.index("--peers") + 1] = peers
        old.command += ["--cluster-secret", "another"]
        old.start()
        new.start()
        wait_for(lambda: old.ask("MEMBER", "ADD", 2, address(new)), "the second node is added")
        wait_for(lambda: as_map(first.ask("SHARD", "LIST")[1])["voters"] == 2, "it votes")
        wait_for(lambda: old.ask("MEMBER", "REMOVE", 1), "the first node is removed")
        wait_for(
            lambda: as_map(first.ask("SHARD", "LIST")[1])["leader"] == address(new).encode(),
            "the other shard knows the new leader",
        )
        old.kill()
        new.stop()
        new.start()
        self.assertEqual(wait_for(lambda: new.ask("GET", "foo"), "it serves"), b"kept")


if __name__ == "__main__":
    if SANITIZED and sys.argv[1:] == ["FullReceiver"]:
        print("a sanitizer replaces jemalloc")
        sys.exit(SKIPPED)
    unittest.main(buffer=True)
