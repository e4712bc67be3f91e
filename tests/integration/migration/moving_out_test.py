"""Moving out to a real Redis or Valkey: replicas, files and MIGRATE. See migration_fixture.py."""

import contextlib
import itertools
import os
import signal
import socket
import subprocess
import time
import unittest
from pathlib import Path

from integration.migration_fixture import (LIBRARY, PEER, MigrationTest, Refused, contents,
                                           free_port, replication, value_of, wait_for,
                                           write_at_random)
from harness.processes import spawn


class Replicas(MigrationTest):
    def test_a_replica_of_a_follower_has_the_same_data_through_a_failover(self):
        cluster, replica = self.cluster(3), self.peer()
        leader = cluster.leader()
        follower = next(node for node in cluster.nodes if node is not leader)
        leader.ask("FUNCTION", "LOAD", LIBRARY)
        write_at_random(leader, self.rng, 1500)
        self.follow(replica, follower)
        self.check_follows(replica, follower)
        for _ in range(8):
            write_at_random(leader, self.rng, 600)
            self.check_follows(replica, leader)
        leader.kill()
        wait_for(lambda: follower.ask("FUNCTION", "FLUSH"), "there is a new leader")
        replica.ask("CLIENT", "KILL", "TYPE", "master")
        write_at_random(follower, self.rng, 300)
        self.check_follows(replica, follower)
        self.assertEqual(follower.wait_for_line("gets a full copy"), 1)

    def test_info_counts_copies_resumptions_and_bytes(self):
        node, replica = self.node(), self.node()
        self.follow(replica, node)
        node.ask("SET", "first", "v")
        self.check_follows(replica, node)
        node.ask("CLIENT", "KILL", "TYPE", "replica")
        node.ask("SET", "second", "v" * 10_000)
        self.check_follows(replica, node)
        stats = node.info("stats")
        self.assertEqual([stats["sync_full"], stats["sync_partial_ok"], stats["sync_partial_err"]],
                         ["1", "1", "0"])
        self.assertGreater(int(stats["total_net_repl_output_bytes"]), 10_000)
        self.assertGreater(int(replica.info("stats")["total_net_repl_input_bytes"]), 10_000)

    def test_fields_that_expire_reach_a_server_that_knows_them(self):
        node, replica = self.node(), self.peer()
        if replica.ask("COMMAND", "INFO", "HPEXPIREAT") == [None]:
            replica = self.node()
        node.ask_all(["HSET", "h", "a", 1, "b", 2, "c", 3], ["HEXPIRE", "h", 900, "FIELDS", 1, "a"])
        self.follow(replica, node)
        node.ask_all(["HPEXPIRE", "h", 20, "FIELDS", 1, "b"],
                     ["HEXPIRE", "h", 50, "FIELDS", 1, "c"])
        wait_for(lambda: node.ask("HLEN", "h") == 2, "the field has expired")
        self.check_follows(replica, node)
        self.assertEqual(replica.ask("HLEN", "h"), 2)

    def test_a_lagging_replica_keeps_a_field_that_was_made_to_persist_in_time(self):
        node, replica = self.node(), self.peer()
        if replica.ask("COMMAND", "INFO", "HPEXPIREAT") == [None]:
            replica = self.node()
        self.follow(replica, node)
        node.ask("HSET", "h", "kept", 1, "clock", 2)
        self.check_follows(replica, node)
        replica.process.send_signal(signal.SIGSTOP)
        node.ask_all(["MULTI"], ["HPEXPIRE", "h", 100, "FIELDS", 2, "kept", "clock"],
                     ["HPERSIST", "h", "FIELDS", 1, "kept"], ["EXEC"])
        wait_for(lambda: node.ask("HLEN", "h") == 1, "the first expiry has passed")
        replica.process.send_signal(signal.SIGCONT)
        self.check_follows(replica, node)

    def test_a_server_without_expiring_fields_gets_the_rest_of_the_transaction(self):
        node, replica = self.node(), self.peer()
        self.follow(replica, node)
        node.ask_all(["MULTI"], ["HSET", "h", "a", 1, "b", 2], ["SET", "k", "v"],
                     ["HPEXPIRE", "h", 1, "FIELDS", 1, "a"], ["BITFIELD", "z", "SET", "u8", 80, 0],
                     ["EXEC"])
        wait_for(lambda: node.ask("HLEN", "h") == 1, "the field has expired")
        self.check_follows(replica, node)

    def test_a_count_that_a_replica_has_kept_in_a_sketch_gets_old(self):
        node, replica = self.node(), self.peer()
        node.ask("PFADD", "sketch", *range(20_000))
        self.follow(replica, node)
        before = replica.ask("PFCOUNT", "sketch")
        node.ask("PFADD", "sketch", *range(20_000, 20_100))
        self.check_follows(replica, node)
        after = replica.ask("PFCOUNT", "sketch")
        self.assertEqual(after, node.ask("PFCOUNT", "sketch"))
        self.assertGreater(after, before)

    def test_a_replica_that_does_not_read_costs_no_memory_and_loses_nothing(self):
        node, replica = self.node("--timeout", "1"), self.peer()
        self.follow(replica, node)
        self.check_follows(replica, node)
        replica.process.send_signal(signal.SIGSTOP)
        node.ask_all(*[["SET", "k", bytes([i]) * 500_000] for i in range(100)], ["INCR", "n"])
        (line,) = [line for line in node.ask("CLIENT", "LIST").split(b"\n") if b"flags=S" in line]
        self.assertLess(int(line.split(b"omem=")[1].split()[0]), 4_000_000)
        replica.process.send_signal(signal.SIGCONT)
        self.check_follows(replica, node)
        self.assertEqual(node.wait_for_line("gets a full copy"), 1)

    def test_a_replica_that_is_in_step_counts_for_min_replicas_to_write(self):
        node = self.node("--min-replicas-to-write", "1", "--min-slaves-max-lag", "1")
        replica = self.peer()

        def is_refused():
            try:
                return node.ask("SET", "k", "v") != b"OK"
            except Refused as error:
                return str(error).startswith("NOREPLICAS")

        self.assertTrue(is_refused())
        self.follow(replica, node)
        wait_for(lambda: node.ask("SET", "k", "v"), "the replica counts")
        replica.process.send_signal(signal.SIGSTOP)
        wait_for(is_refused, "it lags")
        replica.process.send_signal(signal.SIGCONT)
        wait_for(lambda: node.ask("SET", "k", "v"), "it counts again")
        replica.ask("REPLICAOF", "NO", "ONE")
        wait_for(is_refused, "it has left")

    def test_a_silent_replica_is_dropped_and_resumes_in_the_middle_of_the_log(self):
        node, replica = self.node(), self.peer()
        self.follow(replica, node)
        self.check_follows(replica, node)
        replica.process.send_signal(signal.SIGSTOP)
        node.ask_all(*[["RPUSH", "list", bytes([i]) * 100_000] for i in range(150)])
        node.ask("CONFIG", "SET", "repl-timeout", 1)
        node.wait_for_line("silent for repl-timeout")
        node.ask("CONFIG", "SET", "repl-timeout", 60)
        replica.process.send_signal(signal.SIGCONT)
        self.check_follows(replica, node)
        node.wait_for_line("resumes without a full copy")
        self.assertEqual(node.wait_for_line("gets a full copy"), 1)

    def psync(self, node, known_id=b"?", offset=-2):
        """Returns the words of the answer, and the stream of commands after any copy."""
        link = self.enterContext(socket.create_connection(("127.0.0.1", node.port), 60))
        stream = self.enterContext(link.makefile("rb"))
        link.sendall(b"PSYNC %s %d\r\n" % (known_id, offset + 1))
        lines = (line for line in stream if line != b"\n")
        answer = next(lines).split()
        if answer[0] == b"+FULLRESYNC":
            stream.read(int(next(lines)[1:]))
        return answer, stream

    def read_to_end(self, node, stream):
        node.ask("SET", "k", "end")
        return b"".join(itertools.takewhile(lambda line: line != b"end\r\n", stream)) + b"end\r\n"

    def test_a_replica_that_missed_the_answer_to_its_psync_can_ask_again(self):
        node = self.node()
        (_, first_id, _), stream = self.psync(node)
        offset = len(self.read_to_end(node, stream))
        for _ in range(3):
            answer, stream = self.psync(node, first_id, offset)
            self.assertEqual(answer[0], b"+CONTINUE")
        offset += len(self.read_to_end(node, stream))
        self.assertEqual(self.psync(node, first_id, offset)[0][0], b"+FULLRESYNC")

    def test_a_replica_resumes_at_the_right_byte_after_its_database_became_shared(self):
        node = self.node_with_config_file()
        node.ask("RPUSH", "list", *"abc")
        (_, first_id, _), stream = self.psync(node)
        node.ask_all(*[["RPUSH", "list", "x"], ["RPOP", "list"]] * 3)
        offset = len(self.read_to_end(node, stream))
        node.save_options("region-name", "eu", "region-secret", "ab" * 32)
        node.ask("REGION", "CREATE")
        node.ask("REGION", "SHARE", 0)
        answer, stream = self.psync(node, first_id, offset)
        self.assertEqual(answer[0], b"+CONTINUE")
        self.assertEqual(self.read_to_end(node, stream).replace(b"*1\r\n$4\r\nPING\r\n", b""),
                         b"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$3\r\nend\r\n")

    def test_a_copy_that_finds_no_room_is_an_error_after_a_pause(self):
        node, full = self.node_with_quota()
        node.ask("SET", "k", "v" * 500_000)
        full.touch()
        begin = time.monotonic()
        with socket.create_connection(("127.0.0.1", node.port), 60) as replica:
            replica.sendall(b"SYNC\r\n")
            self.assertRegex(replica.makefile("rb").read().strip(), b"^-ERR no copy can be made: ")
        self.assertGreater(time.monotonic() - begin, 1)

    def test_a_user_who_may_not_sync_gets_no_copy(self):
        node = self.node()
        node.ask("ACL", "SETUSER", "reader", "on", "nopass", "~*", "+@read")
        for command in (["SYNC"], ["PSYNC", "?", -1]):
            with self.assertRaisesRegex(Refused, "^NOPERM"):
                node.ask_all(["AUTH", "reader", "x"], command)


class Files(MigrationTest):
    def loaded_by_peer(self, path):
        directory = self.directory / f"peer{len(self.peers)}"
        directory.mkdir()
        path.rename(directory / "dump.rdb")
        peer = self.peer()
        return wait_for(lambda: contents(peer), "it has loaded the file")

    def test_redis_cli_gets_the_data_or_the_functions(self):
        node, path = self.node(), self.directory / "fetched.rdb"
        node.ask("FUNCTION", "LOAD", LIBRARY)
        node.ask("ACL", "SETUSER", "somebody", ">secret")
        write_at_random(node, self.rng, 2000)
        for flag, expected in (("--rdb", contents(node)),
                               ("--functions-rdb", {"functions": [LIBRARY.encode()]})):
            subprocess.run(["redis-cli", "-p", str(node.port), flag, path], check=True,
                           capture_output=True, timeout=60)
            self.assertNotIn(b"somebody", path.read_bytes())
            self.check_same(self.loaded_by_peer(path), expected)

    def test_redis_cli_shows_the_commands(self):
        node = self.node()
        path = self.directory / "shown"
        with open(path, "wb") as output:
            cli = spawn(["redis-cli", "-p", str(node.port), "--replica"], stdout=output,
                        stderr=output)
        self.addCleanup(cli.wait)
        self.addCleanup(cli.kill)
        wait_for(lambda: b"Logging commands" in path.read_bytes(), "it has its copy")
        node.ask("INCR", "n")
        wait_for(lambda: b'"SET","n","1"' in path.read_bytes(), "it shows the command")

    def test_a_tool_that_asks_for_no_keys_gets_none(self):
        node = self.node()
        node.ask_all(["SET", "a key", "v"], ["FUNCTION", "LOAD", LIBRARY])
        with socket.create_connection(("127.0.0.1", node.port), 60) as tool:
            tool.sendall(b'REPLCONF rdb-only 1 rdb-filter-only ""\r\nSYNC\r\n')
            copy = tool.makefile("rb").read()
        self.assertIn(b"REDIS0009", copy)
        self.assertLess(len(copy), 80)
        self.assertNotIn(b"a key", copy)

    def test_export_for_valkey_keeps_the_expiries_of_fields(self):
        node, path = self.node(), self.directory / "exported.rdb"
        node.ask_all(["HSET", "h", "a", 1, "b", 2], ["HEXPIRE", "h", 900, "FIELDS", 1, "a"])
        expected = contents(node)
        node.stop()
        subprocess.run([os.environ["KVORUM_WAL"], "export", self.directory / node.name, path,
                        "--valkey"], check=True, stdout=subprocess.DEVNULL)
        self.assertEqual(path.read_bytes()[:9], b"VALKEY080")
        if "valkey" in Path(PEER).name:
            self.check_same(self.loaded_by_peer(path), expected)
        else:
            subprocess.run([os.environ["KVORUM_WAL"], "import", path, f"{path}.data"], check=True,
                           stdout=subprocess.DEVNULL)
            self.check_same(contents(self.node("--data-dir", f"{path}.data")), expected)

    def test_export_writes_any_moment_of_a_directory_and_a_backup(self):
        node, path = self.node(), self.directory / "exported.rdb"
        write_at_random(node, self.rng, 1000)
        node.ask("SAVE")
        write_at_random(node, self.rng, 1000)
        earlier, lsn = contents(node), replication(node)["master_repl_offset"]
        node.ask("BACKUP", self.directory / "backup")
        write_at_random(node, self.rng, 1000)
        later, data = contents(node), self.directory / node.name
        node.stop()
        for source, flags, expected in ((data, [], later), (data, ["--until", lsn], earlier),
                                        (self.directory / "backup", [], earlier)):
            subprocess.run([os.environ["KVORUM_WAL"], "export", source, path, *flags], check=True,
                           stdout=subprocess.DEVNULL)
            self.check_same(self.loaded_by_peer(path), expected)


class Migrate(MigrationTest):
    def test_keys_go_to_the_target_and_stay_where_it_refuses_them(self):
        cluster, target = self.cluster(3), self.peer()
        node = next(node for node in cluster.nodes if node is not cluster.leader())
        node.ask_all(["SET", "a", 1, "EX", 1000], ["RPUSH", "b", "x", "y"],
                     ["SET", "taken", "ours"])
        target.ask_all(["SELECT", 2], ["SET", "taken", "theirs"])

        def migrate(key, *more, port=target.port):
            return node.ask("MIGRATE", "127.0.0.1", port, key, 2, 5000, *more)

        self.assertEqual(migrate("missing"), b"NOKEY")
        self.assertEqual(migrate("a", "COPY"), b"OK")
        with self.assertRaisesRegex(Refused, "^IOERR"):
            migrate("a", port=free_port())
        with self.assertRaisesRegex(Refused, "Target instance replied with error"):
            migrate("a", "AUTH", "wrong")
        with self.assertRaisesRegex(Refused, "BUSYKEY"):
            migrate("", "KEYS", "taken", "b")
        self.assertEqual(sorted(node.ask("KEYS", "*")), [b"a", b"taken"])
        self.assertEqual(migrate("", "REPLACE", "KEYS", "a", "taken"), b"OK")
        self.assertEqual(node.ask("DBSIZE"), 0)
        _, values, items, lifetime = target.ask_all(
            ["SELECT", 2], ["MGET", "a", "taken"], ["LRANGE", "b", 0, -1], ["TTL", "a"])
        self.assertEqual((values, items), ([b"1", b"ours"], [b"x", b"y"]))
        self.assertGreater(lifetime, 800)

    def begin_migrate(self, node, prefix=b""):
        """Returns the client's connection and the target's, which has been sent the key."""
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        client = self.enterContext(contextlib.closing(node.endpoint.connect()))
        client.send_raw(prefix + b"MIGRATE 127.0.0.1 %d k 0 60000\r\n" % listener.getsockname()[1])
        target = self.enterContext(listener.accept()[0])
        self.assertIn(b"SELECT", target.recv(1000))
        target.sendall(b"+OK\r\n")
        self.assertIn(b"RESTORE", target.recv(1000))
        return client, target

    def test_writes_wait_for_the_target_and_reads_do_not(self):
        node = self.node()
        node.ask("SET", "k", "v")
        client, target = self.begin_migrate(node)
        writer = self.enterContext(contextlib.closing(node.endpoint.connect()))
        writer.send_raw(b"PING\r\nAPPEND k w\r\n")
        self.assertEqual(value_of(writer.read()), b"PONG")
        self.assertEqual(node.ask("GET", "k"), b"v")
        target.sendall(b"+OK\r\n")
        self.assertEqual((value_of(client.read()), value_of(writer.read())), (b"OK", 1))

    def test_a_leader_that_is_deposed_says_that_both_may_have_the_key(self):
        cluster = self.cluster(3)
        leader = cluster.leader()
        leader.ask("SET", "k", "v")
        client, _ = self.begin_migrate(leader)
        for node in cluster.nodes:
            if node is not leader:
                node.kill()
        with self.assertRaisesRegex(Refused, "^TIMEOUT .* at both servers"):
            value_of(client.read())

    def begin_migrate_and_stop(self, node):
        node.ask("SET", "k", "v")
        client, target = self.begin_migrate(node)
        node.process.terminate()
        node.wait_for_line("stopping")
        return client, target

    def restart_when_stopped(self, node):
        self.assertEqual(node.process.wait(30), 0)
        node.start()
        wait_for(lambda: node.ask("DBSIZE") >= 0, "it serves")

    def test_a_stop_waits_until_the_key_is_deleted(self):
        node = self.node()
        client, target = self.begin_migrate_and_stop(node)
        target.sendall(b"+OK\r\n")
        self.assertEqual(value_of(client.read()), b"OK")
        self.restart_when_stopped(node)
        self.assertEqual(node.ask("DBSIZE"), 0)

    def test_a_silent_target_does_not_prevent_a_stop(self):
        node = self.node()
        self.begin_migrate_and_stop(node)
        self.restart_when_stopped(node)
        self.assertEqual(node.ask("GET", "k"), b"v")

    def test_a_follower_does_not_repeat_it_at_the_next_leader(self):
        for prefix in (b"", b"ONCE id "):
            cluster = self.cluster(3)
            leader = cluster.leader()
            node = next(node for node in cluster.nodes if node is not leader)
            node.ask("SET", "k", "v")
            client, _ = self.begin_migrate(node, prefix)
            leader.kill()
            with self.assertRaisesRegex(Refused, "^TIMEOUT The leader was lost"):
                value_of(client.read())

    def test_its_reply_waits_for_the_write_quorum_of_regions(self):
        secret = "ab" * 32
        node = self.node_with_config_file("--write-timeout-ms", "2000")
        node.save_options("region-name", "eu", "region-secret", secret)
        node.ask("REGION", "CREATE")
        node.ask("REGION", "SHARE", 0)
        other = self.node("--region-name", "us", "--region-secret", secret,
                          "--region-join", f"127.0.0.1:{node.port}")
        wait_for(lambda: node.ask_all(["CLIENT", "REGIONS", 1, 2], ["SET", "k", "v"]), "a quorum")
        client, target = self.begin_migrate(node, b"CLIENT REGIONS 1 2\r\n")
        self.assertEqual(value_of(client.read()), b"OK")
        other.kill()
        target.sendall(b"+OK\r\n")
        with self.assertRaisesRegex(Refused, "^TIMEOUT The write quorum"):
            value_of(client.read())

    def test_a_request_id_does_not_stop_a_second_migrate(self):
        node, target = self.node(), self.peer()
        node.ask("SET", "k", "v")
        migrate = ["ONCE", "id", "MIGRATE", "127.0.0.1", target.port, "k", 0, 5000]
        self.assertEqual([node.ask(*migrate), node.ask(*migrate)], [b"OK", b"NOKEY"])
        self.assertEqual((node.ask("DBSIZE"), target.ask("GET", "k")), (0, b"v"))

    def test_a_target_that_reads_nothing_for_a_while_has_the_whole_timeout(self):
        node = self.node()
        node.ask("SET", "k", self.rng.randbytes(20 << 20) + b"the end")
        client, target = self.begin_migrate(node)
        time.sleep(7)  # between nodes, a connection that takes nothing for 5 s is ended
        tail = b""
        while b"the end" not in tail:
            received = target.recv(1 << 20)
            self.assertTrue(received, "the connection has ended")
            tail = tail[-10:] + received
        target.sendall(b"+OK\r\n")
        self.assertEqual(value_of(client.read()), b"OK")

    def test_a_silent_target_and_a_transaction_leave_the_key(self):
        node = self.node()
        node.ask("SET", "k", "v")
        with socket.create_server(("127.0.0.1", 0)) as silent:
            migrate = ["MIGRATE", "127.0.0.1", silent.getsockname()[1], "k", 0, 100]
            with self.assertRaisesRegex(Refused, "^IOERR"):
                node.ask(*migrate)
            with self.assertRaisesRegex(Refused, "in a transaction"):
                node.ask_all(["MULTI"], migrate, ["EXEC"])
        self.assertEqual(node.ask("APPEND", "k", "w"), 2)


if __name__ == "__main__":
    unittest.main(buffer=True)
