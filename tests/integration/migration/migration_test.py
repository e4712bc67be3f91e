"""Moving in from a real Redis or Valkey, the switch, and the way back. See migration_fixture.py."""

import contextlib
import os
import signal
import subprocess
import time
import unittest

from integration.migration_fixture import (LIBRARY, ROOT, MigrationTest, Refused, Writer, contents,
                                           encode_command, free_port, replication, value_of,
                                           wait_for, write_at_random)


class Following(MigrationTest):
    def test_only_the_leader_stops_following(self):
        source, cluster = self.peer(), self.cluster(3)
        leader = cluster.leader()
        follower = next(node for node in cluster.nodes if node is not leader)
        self.follow(leader, source)
        self.check_follows(follower, source)
        with self.assertRaisesRegex(Refused, f"send the command to .*:{leader.port}.*FAILOVER"):
            follower.ask("REPLICAOF", "NO", "ONE")
        source.ask("SET", "k", "v")
        self.check_follows(follower, source)
        leader.ask("REPLICAOF", "NO", "ONE")
        self.assertEqual(follower.ask("APPEND", "k", "w"), 2)

    def test_the_copy_and_the_commands_give_the_same_data_at_every_node(self):
        source, cluster = self.peer(), self.cluster(3)
        source.ask("FUNCTION", "LOAD", LIBRARY)
        source.ask("EVAL", "for i = 1, 30000 do redis.call('HSET', 'long', i, i) end", 0)
        write_at_random(source, self.rng, 1500)
        follower = next(node for node in cluster.nodes if node is not cluster.leader())
        self.assertEqual(follower.ask("REPLICAOF", "127.0.0.1", source.port), b"OK")
        self.wait_for_link(cluster.leader())
        self.check_follows(follower, source)
        # A source does not tell its replicas of every idle consumer of a stream.
        source.ask("DEL", "long")
        replica = self.peer()
        self.follow(replica, source)
        for _ in range(5):
            write_at_random(source, self.rng, 600)
            self.assertEqual(source.ask_all(["INCR", "rounds"], ["WAIT", 2, 0])[1], 2)
            self.check_same(contents(follower), contents(replica))
        for node in cluster.nodes:
            with self.assertRaisesRegex(Refused, "^READONLY"):
                node.ask("SET", "k", "v")

    def test_it_goes_on_without_a_copy_after_a_broken_link_a_failover_and_a_restart(self):
        source, cluster = self.peer(), self.cluster(3)
        self.follow(cluster.leader(), source)

        def restart():
            for node in cluster.nodes:
                if node.process:
                    node.stop()
            cluster.start()

        for fault in (lambda: source.ask("CLIENT", "KILL", "TYPE", "replica"),
                      lambda: cluster.leader().kill(), restart):
            source.ask_all(["SELECT", 3], *[["INCR", "n"]] * 50)
            fault()
            source.ask_all(["SELECT", 3], *[["INCR", "n"]] * 50)
            self.check_follows(cluster.leader(), source)
        self.assertEqual(source.info("stats")["sync_full"], "1")

    def test_it_goes_on_at_the_replica_that_has_replaced_a_silent_source(self):
        source, heir = self.peer("--repl-ping-replica-period", "3600"), self.peer()
        node = self.node()
        self.follow(heir, source)
        self.follow(node, source)
        node.wait_for_line("following at offset")
        self.assertEqual(source.ask_all(["INCR", "n"], ["WAIT", 2, 0])[1], 2)
        source.process.send_signal(signal.SIGSTOP)
        node.ask("CONFIG", "SET", "repl-timeout", 1)
        self.wait_for_trouble(node, "silent for repl-timeout")
        node.ask("CONFIG", "SET", "repl-timeout", 60)
        heir.ask_all(["REPLICAOF", "NO", "ONE"], ["INCR", "n"])
        self.follow(node, heir)
        self.check_follows(node, heir)
        self.assertEqual(heir.info("stats")["sync_full"], "0")

    def test_it_waits_until_maxmemory_is_raised(self):
        source, node = self.peer(), self.node("--maxmemory", "2mb")
        source.ask("EVAL", "for i = 1, 500 do redis.call('SET', i, string.rep('x', 20000)) end", 0)
        node.ask("REPLICAOF", "127.0.0.1", source.port)
        self.wait_for_trouble(node, "more than maxmemory")
        source.ask_all(*[["APPEND", i, "y" * 500_000] for i in range(40)])
        node.ask("CONFIG", "SET", "maxmemory", 0)
        self.check_follows(node, source)
        wait_for(lambda: not list((self.directory / node.name).glob("*.part")), "no file waits")

    def test_it_waits_until_the_disk_has_room(self):
        source, (node, full) = self.peer(), self.node_with_quota()
        self.follow(node, source)
        self.check_follows(node, source)
        full.touch()
        source.ask_all(*[["APPEND", "k", "x" * 100_000]] * 60)
        self.wait_for_trouble(node, "the disk is full")
        full.unlink()
        self.check_follows(node, source)

    def test_messages_and_monitors_work_and_outlast_the_link(self):
        source, cluster = self.peer(), self.cluster(3)
        leader = cluster.leader()
        follower = next(node for node in cluster.nodes if node is not leader)
        self.follow(leader, source)
        listener, monitor = (self.enterContext(contextlib.closing(node.endpoint.connect()))
                             for node in (follower, leader))
        listener.command("SUBSCRIBE", "news")
        monitor.command("MONITOR")
        source.ask("PUBLISH", "news", "first")
        self.assertEqual(value_of(listener.read()), [b"message", b"news", b"first"])
        self.assertIn(b'"SELECT" "0"', value_of(monitor.read()))
        self.assertIn(b'"news" "first"', value_of(monitor.read()))
        follower.process.send_signal(signal.SIGSTOP)
        source.ask_all(["PUBLISH", "news", "unconfirmed"], ["SET", "k", "v"], ["WAIT", 1, 0],
                       ["CLIENT", "KILL", "TYPE", "replica"])
        self.check_follows(leader, source)
        follower.process.send_signal(signal.SIGCONT)
        self.check_follows(follower, source)

    def test_a_due_key_is_hidden_and_stays_until_the_source_removes_it(self):
        source, node = self.peer("--enable-debug-command", "yes"), self.node()
        source.ask("DEBUG", "SET-ACTIVE-EXPIRE", 0)
        self.follow(node, source)
        source.ask_all(["SET", "k", "v", "PX", 100], ["WAIT", 1, 0])
        wait_for(lambda: node.ask("GET", "k") is None, "it is hidden")
        self.assertEqual(node.ask("DBSIZE"), 1)
        # Redis keeps a key through the millisecond of its expiry.
        wait_for(lambda: source.ask("GET", "k") is None, "the source removes it")
        source.ask_all(["SET", "other", "v"], ["WAIT", 1, 0])
        self.assertEqual(node.ask("KEYS", "*"), [b"other"])
        self.assertEqual(node.ask("DBSIZE"), 1)

    def test_options_name_the_source_and_the_login_and_count_only_once(self):
        source = self.peer("--user", "mover", "on", ">secret", "+psync", "+replconf", "+ping")
        source.ask("SET", "k", "v")
        (node,) = self.world.add_cluster("configured").nodes
        node.command += ["--replicaof", "127.0.0.1", str(source.port), "--masteruser", "mover",
                         "--masterauth", "wrong"]
        node.start()
        self.wait_for_trouble(node, "WRONGPASS")
        node.ask("CONFIG", "SET", "masterauth", "secret")
        self.wait_for_link(node)
        self.assertEqual(node.ask("REPLICAOF", "NO", "ONE"), b"OK")
        node.ask("APPEND", "k", "w")
        node.stop()
        node.start()
        wait_for(lambda: node.ask("APPEND", "k", "x") == 3, "it takes writes")
        self.assertNotIn("secret", node.log())

    def test_a_node_with_keys_does_not_start_with_the_option(self):
        source, node = self.peer(), self.node()
        node.ask("SET", "job", "v")
        node.stop()
        node.command += ["--replicaof", "127.0.0.1", str(source.port)]
        node.start()
        self.assertEqual(node.process.wait(60), 1)
        self.assertIn("as replicaof says. To keep them, remove that option", node.log())
        del node.command[-3:]
        node.start()
        wait_for(lambda: node.ask("GET", "job") == b"v", "it has kept its keys")

    def test_the_link_uses_tls(self):
        files = self.directory / "tls"
        subprocess.run([ROOT / "scripts/certificates", "--dir", files], check=True,
                       stdout=subprocess.DEVNULL)
        tls = ["--tls-cert-file", f"{files}/node.crt", "--tls-key-file", f"{files}/node.key",
               "--tls-ca-cert-file", f"{files}/ca.crt", "--tls-replication", "yes"]
        source_port, our_port = free_port(), free_port()
        source = self.peer("--tls-port", str(source_port), *tls)
        node = self.node("--tls-port", str(our_port), *tls)
        node.ask("REPLICAOF", "127.0.0.1", source_port)
        self.wait_for_link(node)
        self.check_follows(node, source)
        source.ask("FAILOVER", "TO", "127.0.0.1", our_port)
        self.wait_for_link(source)
        self.check_follows(source, node)


class Obstacles(MigrationTest):
    def test_a_cluster_with_keys_or_functions_is_refused(self):
        node = self.node()
        node.ask_all(["SELECT", 9], ["SET", "k", "v"])
        with self.assertRaisesRegex(Refused, "this has 1 keys"):
            node.ask("REPLICAOF", "127.0.0.1", self.peer().port)
        node.ask_all(["FLUSHALL"], ["FUNCTION", "LOAD", LIBRARY])
        with self.assertRaisesRegex(Refused, "but functions"):
            node.ask("REPLICAOF", "127.0.0.1", self.peer().port)

    def test_the_files_of_a_replica_are_not_imported(self):
        source = self.peer()
        source.ask_all(["SET", "k", "v"], ["SAVE"])
        start = subprocess.run([os.environ["KVORUM_SERVER"], "--port", str(free_port()), "--dir",
                                self.directory / "peer0", "--replicaof", "127.0.0.1",
                                str(source.port)], capture_output=True, timeout=60, check=False)
        self.assertEqual(start.returncode, 1)
        self.assertIn(b"with replicaof the data comes from the source", start.stdout + start.stderr)

    def test_a_member_is_no_source(self):
        cluster = self.cluster(3)
        leader = cluster.leader()
        follower = next(node for node in cluster.nodes if node is not leader)
        for node in cluster.nodes:
            for host in ("127.0.0.1", "localhost"):
                self.assertEqual(node.ask("REPLICAOF", host, leader.port), b"OK")
                with self.assertRaisesRegex(Refused, "a node of this cluster"):
                    node.ask("REPLICAOF", host, follower.port)
                node.ask("SET", "k", "v")

    def test_a_member_under_another_name_is_not_followed(self):
        for size in (1, 3):
            cluster = self.cluster(size, "--bind", "127.0.0.1,127.0.0.2")
            for node in cluster.nodes:
                self.assertEqual(cluster.ask("REPLICAOF", "127.0.0.2", node.port), b"OK")
                cluster.leader().wait_for_line(f"no longer follows 127.0.0.2:{node.port}")
                cluster.leader().ask_all(["SET", "k", "v"], ["DEL", "k"])

    def test_a_cluster_is_no_region_and_a_replica_at_once(self):
        source, node = self.peer(), self.node_with_config_file()
        self.follow(node, source)
        node.save_options("region-name", "eu", "region-secret", "s" * 32)
        with self.assertRaisesRegex(Refused, "source"):
            node.ask("REGION", "CREATE")
        node.ask_all(["REPLICAOF", "NO", "ONE"], ["REGION", "CREATE"])
        with self.assertRaisesRegex(Refused, "a region cannot follow"):
            node.ask("REPLICAOF", "127.0.0.1", source.port)

    def test_a_part_of_a_copy_is_not_exported(self):
        node = self.node()
        node.ask("REPLICAOF", "127.0.0.1", self.fake_source(b""))
        node.stop()
        run = subprocess.run([os.environ["KVORUM_WAL"], "export", self.directory / node.name,
                              self.directory / "part.rdb"], capture_output=True, check=False)
        self.assertIn(b"the migration's source was not complete", run.stderr)
        self.assertEqual(list(self.directory.glob("part.rdb*")), [])

    def test_a_source_that_has_restarted_empty_deletes_nothing(self):
        source, node = self.peer("--dbfilename", "none"), self.node()
        source.ask("SET", "k", "v")
        self.follow(node, source)
        source.kill()
        (self.directory / "peer0" / "none").unlink(missing_ok=True)
        source.start()
        self.wait_for_trouble(node, "The data here is kept")
        self.assertEqual(node.ask("GET", "k"), b"v")

    def test_what_cannot_be_taken_stops_the_move_with_its_name(self):
        def copy(file):
            return b"+FULLRESYNC %s 0\r\n$%d\r\n%s" % (b"a" * 40, len(file), file)

        empty = copy(b"REDIS0009\xff" + bytes(8))
        transaction = [[b"MULTI"], [b"SET", b"k", b"v"], [b"TS.ADD", b"t", b"1", b"1"], [b"EXEC"]]
        # The id of the module type ReJSON-RL with the unknown version 9, and a value without parts.
        module_value = b"\x07\x01j\x81\x45\xe2\x52\x38\xdf\x91\x2c\x09\x00"
        for answer, text in (
                (empty + b"".join(map(encode_command, transaction)), "TS.ADD"),
                (empty + encode_command([b"SHUTDOWN"]), "SHUTDOWN"),
                (empty + b"*1\r\n$x\r\n", "malformed"),
                (copy(b"REDIS0009" + module_value + b"\xff" + bytes(8)), "ReJSON-RL"),
                (copy(b"REDIS0099\xff" + bytes(8)), "99"),
                (copy(b"REDIS0009\x00\x01k\x01v\xff" + b"checksum"), "checksum"),
                (b"HTTP/1.1 400 Bad Request\r\n", "HTTP/1.1")):
            with self.subTest(text):
                node = self.node()
                node.ask("REPLICAOF", "127.0.0.1", self.fake_source(answer))
                self.wait_for_trouble(node, text)
                node.ask("REPLICAOF", "NO", "ONE")
                self.assertEqual(node.ask("DBSIZE"), 0)
                node.stop()


class Switch(MigrationTest):
    def test_an_answer_that_is_lost_leaves_the_old_server_the_only_master(self):
        source, node = self.peer("--repl-ping-replica-period", "3600"), self.node()
        self.follow(node, source)
        self.check_follows(node, source)
        state = replication(source)
        self.assertRegex(node.ask("PSYNC", state["master_replid"],
                                  int(state["master_repl_offset"]) + 1, "FAILOVER"), b"^CONTINUE")
        with self.assertRaisesRegex(Refused, "^READONLY"):
            node.ask("SET", "k", "v")
        self.check_follows(node, source)

    def test_an_old_server_that_follows_the_cluster_is_named_and_nobody_takes_writes(self):
        source, cluster = self.peer(), self.cluster(3)
        follower = next(node for node in cluster.nodes if node is not cluster.leader())
        self.follow(cluster.leader(), source)
        source.ask("SET", "k", "v")
        self.check_follows(follower, source)
        self.follow(source, follower)
        self.wait_for_trouble(cluster.leader(), "a replica of this cluster")
        self.wait_for_trouble(cluster.leader(), "send REPLICAOF NO ONE to this cluster")
        with self.assertRaisesRegex(Refused, "^READONLY"):
            follower.ask("APPEND", "k", "w")
        cluster.leader().ask("REPLICAOF", "NO", "ONE")
        self.assertEqual(follower.ask("APPEND", "k", "w"), 2)
        self.check_follows(source, follower)

    def test_a_switch_to_a_cluster_that_lacks_writes_is_refused(self):
        source, node = self.peer(), self.node()
        self.follow(node, source)
        self.check_follows(node, source)
        state = replication(source)
        with self.assertRaisesRegex(Refused, "does not have all"):
            node.ask("PSYNC", state["master_replid"], int(state["master_repl_offset"]) + 100,
                     "FAILOVER")
        self.check_follows(node, source)


class Moves(MigrationTest):
    """KVORUM_MOVES says how many. Each kills the leader at another moment."""

    TIMEOUT_SECONDS = 1800

    def kill_leader(self, cluster):
        time.sleep(self.rng.choice([0, 0.002, 0.01, 0.1]) * self.rng.random())
        self.leader.kill()
        cluster.start()

    def switch(self, source, cluster, kills):
        """As docs/migrate/migrating.md says."""
        self.leader = cluster.leader()
        while (ours := replication(self.leader))["source_phase"] != "none":
            if "a replica of this cluster" in ours.get("source_trouble", ""):
                self.leader.ask("REPLICAOF", "NO", "ONE")
            state = replication(source)
            if state["role"] == "master" and state["master_failover_state"] == "no-failover":
                with contextlib.suppress(Refused):
                    source.ask("FAILOVER", "TO", "127.0.0.1", self.leader.port, "TIMEOUT", 1000)
                    if kills:
                        self.kill_leader(cluster)
                        kills = False
            self.assertLess(time.monotonic(), self.deadline, "the switch does not end")
            time.sleep(0.02)
            self.leader = cluster.leader()

    def move(self, moment):
        self.deadline = time.monotonic() + 120
        source, cluster = self.peer(), self.cluster(3)
        source.ask("EVAL", "for i = 1, 300 do redis.call('SET', i, string.rep('x', 5000)) end", 0)
        writers = [Writer(f"list{i}", [source, *cluster.nodes]) for i in range(3)]
        self.addCleanup(lambda: [writer.ended.set() for writer in writers])
        self.leader = cluster.leader()
        self.leader.ask("REPLICAOF", "127.0.0.1", source.port)
        for writer in writers:
            writer.start()
        if moment != "copy":
            self.wait_for_link(self.leader)
        if moment in ("copy", "following"):
            self.kill_leader(cluster)
        self.switch(source, cluster, kills=moment == "switch")
        if moment == "afterwards":
            self.kill_leader(cluster)
        for writer in writers:
            writer.wait_for_more()

        # And back. The old server follows the node that it has switched to.
        followed = next(node for node in cluster.nodes
                        if node.port == int(replication(source)["master_port"]))
        self.wait_for_link(source)
        wait_for(lambda: followed.ask("CLIENT", "PAUSE", 100_000, "WRITE"), "writes are paused")

        def has_all():
            state = replication(followed)
            return any(f"port={source.port},state=online,offset={state['master_repl_offset']},"
                       in line for line in state.values())

        wait_for(has_all, "the old server has all")
        source.ask("REPLICAOF", "NO", "ONE")
        for writer in writers:
            writer.servers[:] = [source]
        for node in cluster.nodes:
            node.kill()
        for writer in writers:
            writer.wait_for_more()
            writer.ended.set()
            writer.join()
            stored = [int(number) for number in source.ask("LRANGE", writer.key, 0, -1)]
            self.assertEqual(len(stored), len(set(stored)))
            self.assertEqual([number for number in stored if number not in writer.unknown],
                             writer.acknowledged)
        self.assertEqual(source.ask("DBSIZE"), 303)
        source.kill()

    def test_no_acknowledged_write_is_missing_or_doubled(self):
        moments = ("switch", "copy", "following", "switch", "afterwards")
        for i in range(int(os.environ.get("KVORUM_MOVES", "2"))):
            self.move(moments[i % len(moments)])


if __name__ == "__main__":
    unittest.main(buffer=True)
