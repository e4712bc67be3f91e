"""What an operator sets or sends has its effect. See migration_fixture.py for the programs."""

import contextlib
import signal
import socket
import ssl
import struct
import subprocess
import unittest

from integration.migration_fixture import (ROOT, MigrationTest, Refused, as_map, free_port,
                                           value_of, wait_for)


# For the commands that wait or listen, if a row of "k" is no valid call.
WAITING_CALLS = {
    "blpop": "k 0", "brpop": "k 0", "brpoplpush": "k to 0", "blmove": "k to LEFT LEFT 0",
    "blmpop": "0 1 k LEFT", "bzpopmin": "z 0", "bzpopmax": "z 0", "bzmpop": "0 1 z MIN",
    "xread": "BLOCK 0 STREAMS s $", "xreadgroup": "GROUP g c BLOCK 0 STREAMS s >",
    "changes": "NOW BLOCK 0", "psync": "? -1", "client|tracking": "ON BCAST",
    "wait": "0 0", "waitaof": "0 0 0", "member|upgrade": "", "region|wait": "0 0",
}


class Withdrawal(MigrationTest):
    def test_no_command_of_the_table_shows_anything_after_its_withdrawal(self):
        node = self.node("--fsync", "never")
        rows = [row for each in node.ask("COMMAND") for row in each[9] or [each]]
        self.assertGreater(len(rows), 300)
        for name, arity, flags, *_ in rows:
            if b"no_auth" not in flags and name != b"shutdown":
                with self.subTest(name):
                    self.assertTrue(b"blocking" not in flags or name.decode() in WAITING_CALLS)
                    self.check_withdrawal(node, name.decode(), abs(arity))

    def check_withdrawal(self, node, name, length):
        call = name.split("|") + WAITING_CALLS.get(name, "").split()
        line = " ".join(call + ["k"] * (length - len(call))).encode() + b"\r\n"
        node.ask_all(["FLUSHALL"], "ACL SETUSER u on nopass ~* &* +@all".split(),
                     "XGROUP CREATE s g $ MKSTREAM".split())
        with contextlib.closing(node.endpoint.connect()) as connection:
            own_id = as_map(value_of(connection.command("HELLO", 3, "AUTH", "u", "any")))["id"]
            connection.send_raw(line)
            wait_for(lambda: b"cmd=hello" not in node.ask("CLIENT", "LIST", "ID", own_id), "it ran")
            news = ("DEL k", "RPUSH k hush", "ZADD z 1 hush", "XADD s * f hush", "SET hush 1",
                    "PUBLISH k hush", "SPUBLISH k hush")
            node.ask_all(["ACL", "SETUSER", "u", f"-{name}"], *map(str.split, news))
            connection.send_raw(line + b"QUIT\r\n")
            received = b""
            with contextlib.suppress(ConnectionResetError):
                while more := connection._socket.recv(1 << 16):
                    received += more
        if not name.startswith(("slowlog", "commandlog")):  # they show those of earlier rounds
            self.assertNotIn(b"hush", received)
        if received.endswith(b"+OK\r\n") and received != b"+OK\r\n":  # it was not closed
            self.assertIn(b"NOPERM", received)

    def test_what_a_command_has_begun_ends_with_its_right(self):
        node = self.node()
        for call in (b"SYNC", b"PSYNC ? -1", b"MONITOR", b"CLIENT TRACKING ON BCAST",
                     b"SUBSCRIBE c", b"PSUBSCRIBE c", b"SSUBSCRIBE c"):
            name = call.split()[0].lower()
            with self.subTest(call), contextlib.closing(node.endpoint.connect()) as connection:
                node.ask("ACL", "SETUSER", name, "on", "nopass", "&*", "+@all")
                connection.command("AUTH", name, "any")
                connection.send_raw(call + b"\r\n")

                def listed():
                    return any(b" user=" + name in line and b" cmd=" + name in line
                               for line in node.ask("CLIENT", "LIST").splitlines())

                wait_for(listed, "the command has run")
                node.ask("ACL", "SETUSER", name, "-@all", b"+" + name)
                self.assertTrue(listed())
                node.ask("ACL", "SETUSER", name, "+@all", b"-" + name)
                wait_for(lambda: not listed(), "the connection is closed")


class LogFlood(MigrationTest):
    def test_clients_without_a_login_get_one_line(self):
        node = self.node()
        node.ask("CONFIG", "SET", "requirepass", "pw")
        for count in range(1, 6):
            with contextlib.closing(node.endpoint.connect()) as connection:
                connection.send_raw(b"PING\r\n" * 2000)
                closed = b"client_output_buffer_limit_disconnections:%d" % count
                wait_for(lambda: closed in node.ask_all(["AUTH", "pw"], ["INFO"])[1],
                         "the connection is closed")
        node.stop()
        self.assertEqual(node.log().count("its unsent output passed"), 1)


class ErrorCodes(MigrationTest):
    def test_a_colon_in_a_code_does_not_break_info(self):
        node = self.node()
        with self.assertRaises(Refused):
            node.ask("EVAL", "return redis.error_reply('failed: no stock')", 0)
        self.assertEqual(node.info("errorstats")["errorstat_failed_"], "count=1")


class Rules(MigrationTest):
    def test_the_manual_gives_a_sentinel_client_the_channels_of_go_redis(self):
        page = next(ROOT.glob("docs/**/sentinel.md")).read_text()
        (rules,) = [block for block in page.split("```")[1::2] if "&+switch-master" in block]
        node = self.node()
        node.ask("ACL", "SETUSER", "u", *rules.split())
        self.assertEqual(node.ask("ACL", "DRYRUN", "u", "SUBSCRIBE", "+switch-master",
                                  "+replica-reconf-done"), b"OK")

    def test_names_of_other_servers_are_accepted_and_typos_are_not(self):
        node = self.node()
        for name in [*self.peer().ask("COMMAND", "LIST"), b"arcount", b"clusterscan", b"@array",
                     b"ft.search", b"@search", b"ts.add", b"@cuckoo"]:
            node.ask("ACL", "SETUSER", "u", "reset", b"+" + name, b"-" + name)
        node.ask("ACL", "SETUSER", "u", "reset", "+module|load")
        self.assertIn(b"no permissions", node.ask("ACL", "DRYRUN", "u", "MODULE", "LIST"))
        for rule in ("+arcont", "-module|lod", "-cluster|", "+@arrays", "+"):
            with self.assertRaisesRegex(Refused, "Unknown command"):
                node.ask("ACL", "SETUSER", "u", rule)


class Alpn(MigrationTest):
    def test_a_source_is_offered_no_protocol(self):
        files = self.directory / "tls"
        subprocess.run([ROOT / "scripts/certificates", "--dir", files], check=True,
                       stdout=subprocess.DEVNULL)
        node = self.node("--tls-port", str(free_port()), "--source-tls", "yes",
                         "--tls-cert-file", f"{files}/node.crt", "--tls-key-file",
                         f"{files}/node.key", "--tls-ca-cert-file", f"{files}/ca.crt")
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(files / "node.crt", files / "node.key")
        context.set_alpn_protocols(["kvorum-node"])
        with socket.create_server(("127.0.0.1", 0)) as listener:
            node.ask("REPLICAOF", *listener.getsockname())
            with context.wrap_socket(listener.accept()[0], server_side=True) as link:
                self.assertIsNone(link.selected_alpn_protocol())


class HugePages(MigrationTest):
    def test_a_long_value_gets_none_if_they_are_off(self):
        node = self.node("--huge-pages", "no")

        def huge_kb():
            with open(f"/proc/{node.process.pid}/smaps", encoding="utf-8") as lines:
                return sum(int(line.split()[1]) for line in lines if "AnonHugePages" in line)

        before = huge_kb()
        node.ask("SET", "k", b"v" * 20_000_000)
        self.assertLessEqual(huge_kb(), before)


class Signals(MigrationTest):
    def test_an_import_outlasts_the_signals_of_log_rotation(self):
        peer = self.peer("--enable-debug-command", "yes")
        peer.ask_all(["DEBUG", "POPULATE", 500_000], ["SAVE"])
        peer.kill()
        (node,) = self.world.add_cluster("import").nodes
        node.command[-2:] = ["--dir", str(self.directory / "peer0")]
        node.start()
        node.wait_for_line("importing")
        node.process.send_signal(signal.SIGHUP)
        node.process.send_signal(signal.SIGUSR1)
        wait_for(lambda: node.ask("DBSIZE") == 500_000, "it serves")

    def test_a_second_signal_ends_a_script(self):
        node = self.node()
        with contextlib.closing(node.endpoint.connect()) as connection:
            connection.send_raw(b"""EVAL "redis.log(3, 'spins') while true do end" 0\r\n""")
            node.wait_for_line("spins")
            node.process.send_signal(signal.SIGTERM)
            node.process.send_signal(signal.SIGINT)  # two of one kind may arrive as one
            self.assertEqual(node.process.wait(10), 1)
        node.kill()


class SlowSyncs(MigrationTest):
    def test_a_leader_is_elected_though_a_vote_takes_longer_than_the_timeout(self):
        clusters = [self.world.add_cluster(f"slow{size}", size) for size in (1, 3)]
        for cluster in clusters:
            cluster.add_flags("--fsync", "everysec")
            for node in cluster.nodes:
                node.environment["KVORUM_FAIL_POINTS"] = "wal.sync:times:always=delay-800"
            cluster.start()
        for cluster in clusters:
            wait_for(lambda: cluster.ask("SET", "k", "v"), f"{cluster.name} takes writes")


class Packets(MigrationTest):
    def packets_of_a_transaction(self, node):
        expected = b"+OK\r\n+QUEUED\r\n*1\r\n+OK\r\n"
        with socket.create_connection(("127.0.0.1", node.port), 20) as link:
            link.sendall(b"MULTI\r\nSET k v\r\nEXEC\r\n")
            with link.makefile("rb") as replies:
                self.assertEqual(replies.read(len(expected)), expected)
            info = link.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 256)
        return struct.unpack_from("I", info, 152)[0]  # tcpi_data_segs_in

    def test_a_transaction_is_answered_in_one_packet_unless_a_tick_comes_between(self):
        for node in self.cluster(3, "--fsync", "never").nodes:
            wait_for(lambda: self.packets_of_a_transaction(node) == 1, "one packet has all replies")


class AtAnyNode(MigrationTest):
    def test_each_order_has_its_effect_or_says_why_not(self):
        cluster = self.cluster(3)
        for at_leader in (True, False):
            leader = cluster.leader()
            asked = next(node for node in cluster.nodes if (node is leader) == at_leader)
            with self.subTest(at_leader=at_leader):
                self.check_members(cluster, asked)
                self.check_leadership(cluster, asked)

    def check_members(self, cluster, asked):
        first, second = (f"127.0.0.1:{free_port()}" for _ in range(2))
        for order, shown in ((f"ADD 4 {first} LEARNER", [(first, b"none")]),
                             (f"MOVE 4 {second}", [(second, b"none")]),
                             ("PROMOTE 4", [(second, b"under-way")]),
                             ("REMOVE 4", []), ("UPGRADE", [])):
            self.assertEqual(asked.ask("MEMBER", *order.split()), b"OK")
            for node in cluster.nodes:
                self.assertEqual([(each["address"].decode(), each["promotion"])
                                  for each in map(as_map, node.ask("MEMBER", "LIST")[3:])], shown)
        for order, cause in ((f"MEMBER ADD 1 {first}", "member already"),
                             (f"MEMBER ADD 4 127.0.0.1:{asked.port}", "has the address"),
                             (f"MEMBER MOVE 4 {first}", "not a member"),
                             ("MEMBER PROMOTE 1", "voter already"),
                             ("MEMBER REMOVE 4", "not a member"),
                             ("CONFIG SET write-quorum 4", "never be reached"),
                             ("CONFIG SET cluster-id other", "immutable"),
                             ("FAILOVER ABORT", "No failover in progress")):
            with self.assertRaisesRegex(Refused, cause):
                asked.ask(*order.split())

    def check_leadership(self, cluster, asked):
        leader = cluster.leader()
        target = next(node for node in cluster.nodes if node not in (asked, leader))
        if asked is not leader:
            self.assertTrue(asked.ask("REPLICAOF", "localhost", leader.port).startswith(b"OK"))
            with self.assertRaisesRegex(Refused, "replica"):
                asked.ask("FAILOVER")
        for order, chosen in ((["REPLICAOF", "NO", "ONE"], asked),
                              (["FAILOVER", "TO", "127.0.0.1", target.port], target)):
            self.assertEqual(asked.ask(*order), b"OK")
            wait_for(lambda: cluster.leader() is chosen, f"{chosen.name} leads")
            asked.ask_all(["CLIENT", "QUORUM", "ALL"], ["INCR", "n"])


if __name__ == "__main__":
    unittest.main(buffer=True)
