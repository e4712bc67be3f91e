"""kvorum does no harm to the Redis that it follows, nor to that one's Sentinels. See
migration_fixture.py; KVORUM_CLOCK_LIBRARY names tests/chaos/shifted_clock.cc."""

import contextlib
import hashlib
import os
import shlex
import shutil
import signal
import struct
import subprocess
import sys
import unittest

from integration.migration_fixture import (PEER, ROOT, MigrationTest, Node, Refused, Writer, as_map,
                                           contents, encode_command, free_port, replication,
                                           value_of, wait_for)

QUIET = ("--repl-ping-replica-period", "3600")
SENTINEL_RIGHTS = ("&__sentinel__:hello +multi +slaveof +replicaof +ping +exec +subscribe "
                   "+config|rewrite +role +publish +info +client|setname +client|kill "
                   "+script|kill").split()
FILL = "for i = 1, 500 do redis.call('SET', i, string.rep('x', 20000)) end"


def syncs(server, kind="full"):
    return int(server.info("stats")[f"sync_{kind}"])


def reconfigure(connection, *words):
    """As a Sentinel does it."""
    for command in (["MULTI"], ["SLAVEOF", *words], ["CONFIG", "REWRITE"],
                    ["CLIENT", "KILL", "TYPE", "normal"]):
        value_of(connection.command(*command))
    return value_of(connection.command("EXEC"))


class SourceTest(MigrationTest):
    def connect(self, node):
        return self.enterContext(contextlib.closing(node.endpoint.connect()))

    def wipe(self, node):
        node.kill()
        shutil.rmtree(self.directory / node.name)
        node.start()

    def fail_over(self, source, node):
        wait_for(lambda: f"port={node.port},state=online" in str(replication(source)),
                 "the source has ended the transfer")
        source.ask("FAILOVER", "TO", "127.0.0.1", node.port)

    def switch(self, source, node):
        def is_clear():
            fields = replication(node)  # it names no obstacle while the link is down
            return fields["master_link_status"] == "up" and "source_switch_obstacle" not in fields

        wait_for(is_clear, "nothing is in the way")
        self.fail_over(source, node)
        wait_for(lambda: replication(node)["source_phase"] == "none", "it has switched")
        self.wait_for_link(source)

    def check_switch_is_refused(self, source, node, text):
        self.fail_over(source, node)
        node.wait_for_line(f"the switch is refused: {text}")
        wait_for(lambda: replication(source)["master_failover_state"] == "no-failover", "it ends")
        self.assertEqual(replication(source)["role"], "master")
        self.assertEqual(replication(node)["source_phase"], "following")

    def wait_for_refusals(self, server, text):
        """After two, it has not fallen back on SYNC."""
        wait_for(lambda: server.log().count(text) >= 2, f"it is told {text}")


class UnfitForWayBack(SourceTest):
    def check_is_refused(self, flags, text):
        source, node = self.peer(*flags), self.node()
        self.follow(node, source)
        wait_for(lambda: text in replication(node).get("source_switch_obstacle", ""), text)
        self.check_switch_is_refused(source, node, text)
        self.assertEqual(node.ask("REPLICAOF", "NO", "ONE"), b"OK")

    def test_a_source_with_a_renamed_command_cannot_switch(self):
        self.check_is_refused(("--rename-command", "EVAL", "hidden"),
                              "the source lacks or has renamed EVAL,")

    def test_flushall_may_be_disabled_at_both(self):
        disabled = ("--rename-command", "FLUSHALL", "")
        source = self.peer(*disabled, "--rename-command", "LSET", "")
        node = self.node(*disabled)
        self.follow(node, source)
        text = "the source lacks or has renamed LSET,"
        wait_for(lambda: text in replication(node).get("source_switch_obstacle", ""), text)

    def test_a_denial_of_another_question_does_not_end_the_check(self):
        source = self.peer("--rename-command", "LSET", "")
        source.ask("ACL", "SETUSER", "mover", "on", ">secret", "~*", "&*", "+@all", "-time")
        node = self.node("--masteruser", "mover", "--masterauth", "secret")
        self.follow(node, source)
        text = "the source lacks or has renamed LSET,"
        wait_for(lambda: text in replication(node).get("source_switch_obstacle", ""), text)
        self.check_switch_is_refused(source, node, text)  # the switch begins with a new probe

    def test_a_source_with_too_few_databases_cannot_switch(self):
        self.check_is_refused(("--databases", "4"), "the source has fewer than this cluster's 16")


class Sentinels(SourceTest):
    def sentinel(self, source, replicas, *lines):
        """Waits until it has read INFO of so many replicas."""
        directory = self.directory / f"peer{len(self.peers)}"
        directory.mkdir()
        (directory / "conf").write_text("\n".join([
            f"sentinel monitor app 127.0.0.1 {source.port} 1",
            "sentinel down-after-milliseconds app 2000", *lines, ""]))
        sentinel = Node(shlex.quote(PEER) + " {dir}/conf --sentinel --port {port} --dir {dir}"
                        " --bind 127.0.0.1", directory)
        self.peers.append(sentinel)
        self.world.callback(sentinel.kill)
        sentinel.start()
        wait_for(lambda: sum(bool(as_map(each)["runid"]) for each in
                             sentinel.ask("SENTINEL", "REPLICAS", "app")) == replicas,
                 "the Sentinel knows the replicas")
        return sentinel

    def start_writer(self, servers):
        writer = Writer("list", servers)
        self.addCleanup(writer.ended.set)
        writer.start()
        return writer

    def test_the_switch_is_refused_until_the_sentinels_are_told_and_then_loses_nothing(self):
        source, replica = self.peer(), self.peer()
        cluster = self.cluster(3, "--sentinel-name", "app")
        leader = cluster.leader()
        self.follow(replica, source)
        self.follow(leader, source)
        sentinel = self.sentinel(source, 2)
        writer = self.start_writer([source, replica, *cluster.nodes])
        self.check_switch_is_refused(source, leader, "Sentinels watch the source")
        wait_for(lambda: f"SENTINEL REMOVE app to each of them (127.0.0.1:{sentinel.port})"
                 in replication(leader).get("source_switch_obstacle", ""), "it names the step")
        source.ask("CLIENT", "KILL", "TYPE", "replica")
        for node in cluster.nodes:
            with self.assertRaisesRegex(Refused, "SENTINEL REMOVE app"):
                node.ask("REPLICAOF", "NO", "ONE")
        writer.wait_for_more()

        sentinel.ask("SENTINEL", "REMOVE", "app")
        wait_for(lambda: replication(leader)["source_sentinels"] == "0", "the Sentinel is gone")
        self.switch(source, leader)
        writer.wait_for_more()
        writer.ended.set()
        writer.join()
        stored = [int(number) for number in leader.ask("LRANGE", "list", 0, -1)]
        self.assertEqual([each for each in stored if each not in writer.unknown],
                         writer.acknowledged)
        self.assertEqual(cluster.ask("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "app"),
                         [b"127.0.0.1", b"%d" % leader.port])
        self.check_follows(replica, leader)
        self.assertEqual({replication(each)["role"] for each in (source, replica)}, {"slave"})

    def test_a_move_under_load_goes_through_a_failover_and_back(self):
        source, heir = self.peer(), self.peer()
        cluster = self.cluster(3, "--source-accept-loss", "yes")
        leader = cluster.leader()
        self.follow(heir, source)
        self.follow(leader, source)
        sentinel = self.sentinel(source, 2)
        writer = self.start_writer([source, heir, *cluster.nodes])
        writer.wait_for_more()
        sentinel.ask("SENTINEL", "FAILOVER", "app")
        for server in (source, leader):
            wait_for(lambda: replication(server).get("master_port") == str(heir.port), "it follows")
            self.wait_for_link(server)
        writer.wait_for_more()
        sentinel.ask("SENTINEL", "REMOVE", "app")
        self.switch(heir, leader)
        writer.wait_for_more()
        writer.ended.set()
        writer.join()
        self.check_follows(heir, leader)
        self.assertEqual({replication(each)["role"] for each in (source, heir)}, {"slave"})
        compared = subprocess.run([os.environ["KVORUM_COMPARE"], f"127.0.0.1:{leader.port}",
                                   f"127.0.0.1:{heir.port}"], capture_output=True, text=True)
        self.assertRegex(compared.stdout, "^EQUAL")
        leader.ask("CLIENT", "PAUSE", 600_000, "WRITE")
        heir.ask("REPLICAOF", "NO", "ONE")
        self.check_same(contents(heir), contents(leader))
        leader.ask_all(["REPLICAOF", "127.0.0.1", heir.port], ["CLIENT", "UNPAUSE"])
        sentinel.ask("SENTINEL", "MONITOR", "app", "127.0.0.1", heir.port, 1)
        self.check_follows(leader, heir)
        wait_for(lambda: b"%d" % source.port in [
            as_map(each)["port"] for each in sentinel.ask("SENTINEL", "REPLICAS", "app")],
            "the Sentinel knows the replica again")

    def test_a_user_that_may_only_replicate_finds_the_sentinels_too(self):
        source = self.peer("--user", "mover", "on", ">secret", "+psync", "+replconf")
        node = self.node("--masteruser", "mover", "--masterauth", "secret")
        self.follow(node, source)
        self.sentinel(source, 1)
        wait_for(lambda: replication(node)["source_sentinels"] == "1", "it hears the Sentinel")
        self.check_switch_is_refused(source, node, "Sentinels watch the source")

    def test_a_failover_is_followed_through_a_node_that_no_longer_leads(self):
        source, heir, other = self.peer(), self.peer("--replica-priority", "200"), self.peer(
            "--replica-priority", "300")
        cluster = self.cluster(3)
        first = cluster.leader()
        for server in (source, heir, other, first):
            server.ask("ACL", "SETUSER", "watcher", "on", ">secret", *SENTINEL_RIGHTS)
        for server in (heir, other, first):
            self.follow(server, source)
        sentinel = self.sentinel(source, 3, "sentinel auth-user app watcher",
                                 "sentinel auth-pass app secret")
        first.ask("FAILOVER")
        wait_for(lambda: cluster.leader() is not first, "another node leads")
        self.wait_for_link(cluster.leader())
        # The Sentinel's own messages end here, so that no replica gets ahead of another.
        self.assertEqual(source.ask_all(["SET", "k", "v"], ["CLIENT", "PAUSE", 60000, "WRITE"],
                                        ["WAIT", 3, 0])[2], 3)
        wait_for(lambda: replication(heir)["slave_repl_offset"]
                 == replication(source)["master_repl_offset"], "the heir has all")
        source.kill()
        sentinel.wait_for_line(f"+switch-master app 127.0.0.1 {source.port} 127.0.0.1 {heir.port}")
        self.assertIn(f"+slave-reconf-done slave 127.0.0.1:{first.port}", sentinel.log())
        self.check_follows(first, heir)
        self.check_follows(other, heir)
        self.assertEqual(syncs(heir), 0)

    def test_no_replica_waits_for_a_cluster_that_cannot_follow_the_new_master(self):
        source, heir, node = self.peer(), self.peer(), self.node()
        self.follow(heir, source)
        self.follow(node, source)
        sentinel = self.sentinel(source, 2)
        heir.ask_all(["CONFIG", "SET", "masteruser", "nobody", "masterauth", "wrong"],
                     ["CLIENT", "KILL", "TYPE", "master"])
        source.ask("SET", "only here", "v")
        wait_for(lambda: node.ask("GET", "only here"), "the cluster has it")
        source.kill()
        sentinel.wait_for_line("+switch-master")
        self.wait_for_trouble(node, "it lacks writes of the earlier source")
        self.assertEqual(node.ask("GET", "only here"), b"v")
        self.assertEqual(syncs(heir), 0)


class Orders(SourceTest):
    """The test says what a Sentinel would."""

    def test_no_node_is_promoted_also_after_a_wipe(self):
        source, cluster = self.peer(), self.cluster(3)
        leader = cluster.leader()
        self.follow(leader, source)
        for node in cluster.nodes:
            self.check_follows(node, source)
            self.assertEqual(replication(node)["slave_priority"], "0")
            with self.assertRaisesRegex(Refused, "no Sentinel may promote"):
                reconfigure(self.connect(node), "NO", "ONE")
        wiped = self.node()
        sentinel = self.connect(wiped)
        with self.assertRaisesRegex(Refused, "^EXECABORT"):
            reconfigure(sentinel, "127.0.0.1", source.port)
        self.assertRegex(value_of(sentinel.command("INFO")), b"(?s)role:slave.*slave_priority:0")
        self.assertEqual(replication(wiped)["role"], "master")

    def test_a_sentinel_that_has_not_subscribed_at_the_new_master_yet_holds_up_the_switch(self):
        source, heir, node = self.peer(*QUIET), self.peer(), self.node()
        self.follow(heir, source)
        self.follow(node, source)
        self.check_follows(heir, source)
        heir.ask("REPLICAOF", "NO", "ONE")
        reconfigure(self.connect(node), "127.0.0.1", heir.port)
        wait_for(lambda: replication(node)["master_port"] == str(heir.port)
                 and "source_clock_behind_ms" in replication(node), "it has asked the heir")
        self.assertEqual(replication(node)["source_sentinels"], "1")
        with self.assertRaisesRegex(Refused, "Sentinels watch the source"):
            node.ask("REPLICAOF", "NO", "ONE")
        self.check_switch_is_refused(heir, node, "Sentinels watch the source")
        self.switch(heir, node)

    def promote_early(self, *last_command):
        """The heir misses this command, and the node gets it."""
        source, heir, node = self.peer(), self.peer(), self.node()
        self.follow(heir, source)
        self.follow(node, source)
        self.check_follows(heir, source)
        heir.ask("REPLICAOF", "NO", "ONE")
        self.assertEqual(source.ask_all(last_command, ["WAIT", 1, 0])[1], 1)
        end = int(replication(source)["master_repl_offset"])
        wait_for(lambda: int(replication(node)["source_offset"]) >= end, "the node has it")
        node.stop()
        node.start()
        self.wait_for_link(node)
        reconfigure(self.connect(node), "127.0.0.1", heir.port)
        return heir, node

    def test_a_new_master_gets_no_ack_of_the_earlier_ones_offset(self):
        heir, node = self.promote_early("PUBLISH", "channel", "x" * 100_000)
        heir.ask("SET", "newer", 1)
        wait_for(lambda: node.ask("GET", "newer") == b"1", "it has the new copy")
        self.assertEqual(heir.ask_all(["INCR", "newer"], ["WAIT", 1, 0]), [2, 1])
        info = replication(heir)
        replica = dict(field.split("=") for field in info["slave0"].split(","))
        self.assertLessEqual(int(replica["offset"]), int(info["master_repl_offset"]))

    def test_a_new_master_that_lacks_only_messages_is_followed(self):
        heir, node = self.promote_early("PUBLISH", "channel", "hello")
        self.check_follows(node, heir)

    def test_a_new_master_that_lacks_writes_is_followed_once_their_loss_is_accepted(self):
        heir, node = self.promote_early("SET", "only here", "v")
        self.wait_for_trouble(node, "set source-accept-loss yes")
        self.assertEqual((node.ask("GET", "only here"), syncs(heir)), (b"v", 0))
        node.ask_all(["CONFIG", "SET", "source-accept-loss", "yes"],
                     ["REPLICAOF", "127.0.0.1", heir.port])
        self.check_follows(node, heir)
        node.wait_for_line("its copy replaces them")

    def test_a_second_failover_is_followed_though_the_first_was_not(self):
        heir, node = self.promote_early("SET", "only here", "v")
        self.wait_for_trouble(node, "set source-accept-loss yes")
        second = self.peer()
        self.follow(second, heir)
        second.ask("REPLICAOF", "NO", "ONE")
        node.ask("CONFIG", "SET", "source-accept-loss", "yes")
        reconfigure(self.connect(node), "127.0.0.1", second.port)
        self.check_follows(node, second)

    def check_old_dump_replaces_nothing(self, other=None):
        source, node = self.peer(), self.node("--source-accept-loss", "yes")
        self.follow(node, source)
        source.ask("SET", "saved", 1)
        wait_for(lambda: source.ask("SAVE"), "the fork of the copy has ended")
        self.check_follows(node, source)
        source.kill()
        if other is not None:
            other.kill()
            for peer in (other, source):
                node.ask("REPLICAOF", "127.0.0.1", peer.port)
        source.start()
        self.wait_for_trouble(node, "The data here is kept")
        self.assertEqual(node.ask("DBSIZE"), 2)

    def test_a_source_that_restarts_from_an_old_dump_replaces_nothing(self):
        self.check_old_dump_replaces_nothing()

    def test_an_address_that_changes_and_changes_back_is_no_failover(self):
        self.check_old_dump_replaces_nothing(other=self.peer())

    def test_no_sentinel_replaces_a_source_that_has_never_answered(self):
        earlier, source, node = self.peer(), self.peer(), self.node("--masterauth", "wrong")
        node.ask("REPLICAOF", "127.0.0.1", source.port)
        self.wait_for_trouble(node, "it refuses masteruser")
        reconfigure(self.connect(node), "127.0.0.1", earlier.port)
        began = int(node.info("server")["uptime_in_seconds"])
        wait_for(lambda: int(node.info("server")["uptime_in_seconds"]) > began + 1, "time passes")
        node.ask("CONFIG", "SET", "masterauth", "")
        self.check_follows(node, source)
        self.assertEqual(syncs(earlier), 0)

    def test_the_sentinel_of_an_earlier_source_is_not_obeyed(self):
        earlier, source, cluster = self.peer(), self.peer(), self.cluster(3)
        earlier.ask("SET", "of the earlier source", 1)
        self.follow(cluster.leader(), source)
        follower = next(node for node in cluster.nodes if node is not cluster.leader())
        self.check_follows(follower, source)
        reconfigure(self.connect(follower), "127.0.0.1", earlier.port)
        cluster.leader().wait_for_line("a Sentinel has named the unrelated server")
        sentinel = self.connect(cluster.leader())
        reconfigure(sentinel, "127.0.0.1", earlier.port)
        self.assertIn(b"replica_announced:0", value_of(sentinel.command("INFO")))
        self.check_follows(follower, source)
        self.assertEqual(syncs(earlier), 0)

    def test_a_sentinel_that_cannot_log_in_is_hung_up_on(self):
        source, node = self.peer(), self.node()
        self.follow(node, source)
        node.ask("CONFIG", "SET", "requirepass", "another")
        sentinel = self.connect(node)
        with self.assertRaisesRegex(Refused, "^NOAUTH"):
            value_of(sentinel.command("SUBSCRIBE", "__sentinel__:hello"))
        with self.assertRaises(OSError):
            value_of(sentinel.command("PING"))


class WrongClock(SourceTest):
    def test_a_clock_that_is_ahead_deletes_nothing_and_holds_up_the_switch(self):
        source, (node,) = self.peer(), self.world.add_cluster("ahead").nodes
        shift = self.directory / "shift"
        shift.write_bytes(struct.pack("q", 2 * 3600 * 10**9))
        node.environment = {"LD_PRELOAD": os.environ["KVORUM_CLOCK_LIBRARY"],
                            "KVORUM_CLOCK_FILE": str(shift)}
        node.start()

        def write(name):
            source.ask_all(["SET", name, 1, "EX", 3600], ["INCR", name],
                           ["HSET", name + "s", "a", 1, "b", 2])
            with contextlib.suppress(Refused):  # by a server whose fields do not expire
                source.ask("HEXPIRE", name + "s", 3600, "FIELDS", 1, "a")
            source.ask("HINCRBY", name + "s", "a", 1)

        write("copied")
        wait_for(lambda: node.ask("DBSIZE") == 0, "it serves")
        self.follow(node, source)
        write("sent")
        wait_for(lambda: node.ask("DBSIZE") == 4, "it has the keys")
        node.ask("SAVE")
        node.stop()
        node.start()
        self.wait_for_trouble(node, "clock is more than 5 s ahead")
        self.check_switch_is_refused(source, node, "this cluster's clock")
        self.wait_for_link(node)
        with self.assertRaisesRegex(Refused, "correct the clock"):
            node.ask("REPLICAOF", "NO", "ONE")
        with open(shift, "r+b") as file:  # in place, as the node has mapped it
            file.write(bytes(8))
        wait_for(lambda: "source_trouble" not in replication(node), "the clock is right")
        self.check_follows(node, source)
        self.switch(source, node)
        self.check_follows(source, node)
        self.assertEqual(node.ask_all(["MGET", "copied", "sent"], ["HGET", "sents", "a"]),
                         [[b"2", b"2"], b"2"])


class Switch(SourceTest):
    def test_the_next_leader_finishes_a_switch_that_was_cut_short(self):
        """A stand-in for the leader answers the old server, and the cluster never hears of it."""
        source, node = self.peer(*QUIET), self.node()
        self.follow(node, source)
        self.check_follows(node, source)
        feed = replication(node)["master_replid"][:16].encode() + b"0" * 24
        node.stop()
        source.ask("REPLICAOF", "127.0.0.1", self.fake_source(b"+CONTINUE %s\r\n" % feed))
        self.wait_for_link(source)
        node.start()
        wait_for(lambda: node.ask("APPEND", "mark", "!"), "it takes writes")
        self.assertEqual(syncs(source), 1)

    def test_a_leader_that_cannot_commit_the_last_write_refuses_the_switch(self):
        source, cluster = self.peer(*QUIET), self.cluster(3, "--election-timeout-ms", "2000")
        leader = cluster.leader()
        self.follow(leader, source)
        self.check_follows(leader, source)
        followers = [node for node in cluster.nodes if node is not leader]
        for node in followers:
            node.process.send_signal(signal.SIGSTOP)
        source.ask("SET", "last", "v")
        state = replication(source)
        wait_for(lambda: replication(leader)["source_offset"] == state["master_repl_offset"],
                 "the leader has logged it")
        with self.assertRaisesRegex(Refused, "^TRYAGAIN The leader has changed"):
            leader.ask("PSYNC", state["master_replid"], int(state["master_repl_offset"]) + 1,
                       "FAILOVER")
        for node in followers:
            node.process.send_signal(signal.SIGCONT)
        self.check_follows(leader, source)


class Waiters(SourceTest):
    def test_a_blocked_pop_ends_when_the_move_begins_and_a_blocked_read_goes_on(self):
        source, cluster = self.peer(), self.cluster(3)
        pops = [self.connect(node) for node in cluster.nodes]
        read = self.connect(cluster.leader())
        for number, connection in enumerate(pops):
            connection.send_raw(b"BLPOP queue%d 0\r\n" % number)
        read.send_raw(b"XREAD BLOCK 0 STREAMS stream 0\r\n")
        wait_for(lambda: cluster.leader().info("clients")["total_blocking_keys"] == "4", "all wait")
        self.follow(cluster.leader(), source)
        for connection in pops:
            with self.assertRaisesRegex(Refused, "^UNBLOCKED"):
                value_of(connection.read())
        source.ask("XADD", "stream", 1, "f", "v")
        self.assertEqual(value_of(read.read())[0][0], b"stream")


class Overwrites(SourceTest):
    def test_a_wiped_node_does_not_empty_the_old_server(self):
        source, node = self.peer(), self.node()
        source.ask("SET", "k", "v")
        self.follow(node, source)
        self.switch(source, node)
        source.process.send_signal(signal.SIGSTOP)
        self.wipe(node)
        wait_for(lambda: node.ask("SET", "new", "v"), "it takes writes")
        source.process.send_signal(signal.SIGCONT)
        self.wait_for_refusals(source, "this node has lost the data")
        self.assertEqual(source.ask("KEYS", "*"), [b"k"])
        source.ask("REPLICAOF", "NO", "ONE")
        self.follow(source, node)
        self.check_follows(source, node)

    def test_neither_an_empty_cluster_nor_one_that_is_behind_overwrites_the_source(self):
        source, node, empty = self.peer(), self.node(), self.node()
        self.follow(node, source)
        self.check_follows(node, source)
        node.ask("CLIENT", "PAUSE", 100_000, "WRITE")
        source.ask("SET", "k", "v")
        for master, text in ((node, "that this cluster lacks"), (empty, "this cluster is empty")):
            source.ask("REPLICAOF", "127.0.0.1", master.port)
            wait_for(lambda: text in source.log(), f"it is told {text}")
        self.wait_for_refusals(source, "this cluster is empty")
        self.assertEqual(source.ask("GET", "k"), b"v")

    def test_an_old_server_resumes_after_a_switch_by_hand(self):
        source, node = self.peer(*QUIET), self.node()
        self.follow(node, source)
        self.check_follows(node, source)
        node.ask("REPLICAOF", "NO", "ONE")
        source.ask("REPLICAOF", "127.0.0.1", node.port)
        self.check_follows(source, node)
        node.wait_for_line("resumes without a full copy")


class Burden(SourceTest):
    def test_a_whole_copy_outlasts_its_connection_and_its_source(self):
        source, heir, node = self.peer(*QUIET), self.peer(), self.node("--maxmemory", "2mb")
        source.ask("EVAL", FILL, 0)
        self.follow(heir, source)
        node.ask("REPLICAOF", "127.0.0.1", source.port)
        self.wait_for_trouble(node, "more than maxmemory")
        source.ask_all(["INCR", "n"], ["CLIENT", "KILL", "TYPE", "replica"], ["INCR", "n"])
        wait_for(lambda: syncs(source, "partial_ok") == 2, "both have connected again")
        wait_for(lambda: heir.ask("GET", "n") == b"2", "the heir has all")
        self.assertEqual(syncs(source), 2)
        source.kill()
        heir.ask_all(["REPLICAOF", "NO", "ONE"], ["INCR", "n"])
        node.ask_all(["REPLICAOF", "127.0.0.1", heir.port], ["CONFIG", "SET", "maxmemory", 0])
        self.check_follows(node, heir)
        self.assertEqual(syncs(heir), 0)

    def test_a_short_backlog_costs_no_fork_and_only_an_heir_gives_a_new_copy(self):
        source, heir = (self.peer("--repl-backlog-size", "16kb") for _ in range(2))
        node = self.node()
        self.follow(heir, source)
        self.follow(node, source)
        self.check_follows(node, source)
        node.stop()
        for _ in range(20):  # the backlog shrinks a little with each write
            source.ask_all(["APPEND", "k", "x" * 50_000], ["WAIT", 1, 0])
        node.start()
        self.wait_for_trouble(node, "its repl-backlog-size is too small")
        self.assertEqual(syncs(source), 2)
        heir.ask_all(["REPLICAOF", "NO", "ONE"], ["DEL", "mark"])
        self.follow(node, heir)
        self.assertIsNone(node.ask("GET", "mark"))
        self.check_follows(node, heir)

    def test_a_cluster_that_logs_nothing_does_not_count_and_fills_no_buffer(self):
        source = self.peer("--client-output-buffer-limit", "replica 0 0 0")
        node, full = self.node_with_quota()
        self.follow(node, source)
        self.check_follows(node, source)
        node.ask("CLIENT", "PAUSE", 300_000, "WRITE")
        source.ask_all(["SET", "k", "v"],
                       ["CONFIG", "SET", "min-replicas-to-write", 1, "min-replicas-max-lag", 1])
        wait_for(lambda: replication(source)["min_slaves_good_slaves"] == "0", "it does not count")
        source.ask("CONFIG", "SET", "min-replicas-to-write", 0)
        full.touch()
        source.ask_all(*[["SET", "k", "x" * 1_000_000]] * 40)
        wait_for(lambda: replication(source)["connected_slaves"] == "0", "it has hung up")
        full.unlink()
        node.ask("CLIENT", "UNPAUSE")
        self.check_follows(node, source)
        self.assertEqual(syncs(source), 1)

    def test_no_copy_is_asked_for_while_the_disk_has_no_room_for_it(self):
        source, (node, full) = self.peer(), self.node_with_quota()
        source.ask("EVAL", FILL, 0)
        source.process.send_signal(signal.SIGSTOP)
        node.ask("REPLICAOF", "127.0.0.1", source.port)
        full.touch()
        source.process.send_signal(signal.SIGCONT)
        self.wait_for_trouble(node, "the move waits until there is room")
        began = int(node.info("server")["uptime_in_seconds"])
        wait_for(lambda: int(node.info("server")["uptime_in_seconds"]) > began + 2, "time passes")
        self.assertEqual(syncs(source), 1)
        full.unlink()
        self.check_follows(node, source)
        self.assertEqual(syncs(source), 2)

    def test_copies_that_fail_get_rarer(self):
        # The fork of Redis 7.0 keeps a killed connection open until it has something to send.
        source = self.peer("--rdb-key-save-delay", "200000", "--rdbcompression", "no")
        node = self.node()
        source.ask("EVAL", FILL, 0)
        node.ask("REPLICAOF", "127.0.0.1", source.port)
        for pause in (1, 4, 16):
            wait_for(lambda: replication(node)["master_sync_in_progress"] == "1", "it copies")
            source.ask("CLIENT", "KILL", "TYPE", "replica")
            node.wait_for_line(f"The next copy is asked for in {pause} s")
        source.ask("CONFIG", "SET", "rdb-key-save-delay", 0)
        self.follow(node, source)


class Settings(SourceTest):
    def test_the_source_is_told_the_announced_address(self):
        source = self.peer()
        node = self.node("--replica-announce-ip", "127.0.0.7", "--replica-announce-port", "7777")
        self.follow(node, source)
        self.assertIn("ip=127.0.0.7,port=7777,", replication(source)["slave0"])
        with self.assertRaisesRegex(Refused, "an IP address or a host name"):
            node.ask("CONFIG", "SET", "replica-announce-ip", "a,port=1")

    def test_tls_to_the_source_is_chosen_by_itself_and_a_mismatch_is_named(self):
        files = self.directory / "tls"
        subprocess.run([ROOT / "scripts/certificates", "--dir", files], check=True,
                       stdout=subprocess.DEVNULL)
        tls = ["--tls-cert-file", f"{files}/node.crt", "--tls-key-file", f"{files}/node.key",
               "--tls-ca-cert-file", f"{files}/ca.crt"]
        tls_port = free_port()
        source = self.peer("--tls-port", str(tls_port), *tls)
        for among_nodes, port, right in (("no", tls_port, "yes"), ("yes", source.port, "no")):
            node = self.node(*tls, "--tls-replication", among_nodes)
            node.ask("REPLICAOF", "127.0.0.1", port)
            self.wait_for_trouble(node, f"set source-tls {right}")
            node.wait_for_line(f"set source-tls {right}")
            node.ask("CONFIG", "SET", "source-tls", right)
            self.check_follows(node, source)
            node.ask_all(["REPLICAOF", "NO", "ONE"], ["SET", right, "v"])
            self.assertEqual(node.ask("MIGRATE", "127.0.0.1", port, right, 0, 10_000), b"OK")

    def test_no_limit_for_clients_stops_the_move(self):
        source = self.peer()
        node = self.node("--proto-max-bulk-len", "1mb", "--max-record-bytes", "1mb",
                         "--client-query-buffer-limit", "1mb")
        self.follow(node, source)
        source.ask_all(["SET", "a", "x" * 1_500_000], ["APPEND", "a", "y"],
                       ["SETRANGE", "b", 2_000_000, "z"], ["SETBIT", "c", 16_000_000, 1],
                       ["BITFIELD", "d", "SET", "u8", 16_000_000, 7])
        self.check_follows(node, source)
        node.ask("REPLICAOF", "NO", "ONE")
        with self.assertRaisesRegex(Refused, "proto-max-bulk-len"):
            node.ask("APPEND", "a", "y")

    def test_the_scripts_of_redis_6_run_by_their_sha_and_without_limits(self):
        copied = b"return redis.call('INCR', 'n')"
        sent = (b"for i = 1, 3000000 do end redis.call('SETRANGE', 'a', 600000, 'x') "
                b"return #redis.call('MGET', 'a', 'a', 'a', 'a')")
        file = b"REDIS0009" + b"".join(b"\xfa\x03lua%c%s" % (len(body), body)
                                       for body in (copied, b"not Lua")) + b"\xff" + bytes(8)
        sha = [hashlib.sha1(body).hexdigest().encode() for body in (copied, sent)]
        commands = [[b"EVAL", sent, b"0"], [b"EVALSHA", sha[1], b"0"], [b"EVALSHA", sha[0], b"0"]]
        node = self.node("--script-time-limit-ms", "1", "--max-reply-bytes", "1mb",
                         "--rename-command", "INCR", "ADD")
        node.ask("REPLICAOF", "127.0.0.1", self.fake_source(
            b"+FULLRESYNC %s 0\r\n$%d\r\n%s" % (b"a" * 40, len(file), file)
            + b"".join(map(encode_command, commands))))
        wait_for(lambda: node.ask("GET", "n") == b"1", "the scripts have run")
        node.stop()
        node.start()
        wait_for(lambda: node.ask("SCRIPT", "EXISTS", *sha) == [1, 1], "the log has both")


if __name__ == "__main__":
    if os.environ.get("KVORUM_SANITIZED") == "1" and sys.argv[1:] == ["WrongClock"]:
        print("a sanitizer's runtime has to be loaded first, and the node's clock is preloaded")
        sys.exit(77)
    unittest.main(buffer=True)
