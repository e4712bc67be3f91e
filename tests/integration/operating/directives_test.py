"""Directives of Redis that operators rely on. See migration_fixture.py for the programs."""

import contextlib
import os
import signal
import socket
import syslog
import unittest
from pathlib import Path

from integration.migration_fixture import MigrationTest, Refused, as_map, wait_for


class Honoured(MigrationTest):
    def test_the_log_goes_to_syslog(self):
        (node,) = self.world.add_cluster("syslog").nodes
        node.command += ["--bind", "127.0.0.1", "--syslog-enabled", "yes",
                         "--syslog-facility", "local3"]
        node.environment = {"LD_PRELOAD": os.environ["KVORUM_SYSLOG_LIBRARY"]}
        node.start()
        node.wait_for_line(f"syslog {syslog.LOG_INFO} loaded: 0 keys")
        self.assertIn(f"openlog redis {syslog.LOG_LOCAL3}", node.log())
        node.ask_all(("CONFIG", "SET", "syslog-ident", "shop", "syslog-facility", "user"), ["SAVE"])
        node.wait_for_line(f"openlog shop {syslog.LOG_USER}")
        node.ask("CONFIG", "SET", "syslog-enabled", "no")
        node.stop()
        self.assertEqual(node.log().count("got signal"), 1)

    def test_quotes_are_removed_from_lists_but_not_from_passwords_and_names(self):
        node = self.node("--save", "60 1", "--save", '""', "--bind", '"127.0.0.1"',
                         "--shutdown-on-sigint", "'nosave' \"now\"", "--dbfilename", '"a"',
                         "--client-output-buffer-limit", '"pubsub" 3 0 0',
                         "--user", 'bob on >"secret" +ping')
        for name, value in (("save", b""), ("bind", b"127.0.0.1"), ("dbfilename", b'"a"'),
                            ("shutdown-on-sigint", b"nosave now")):
            self.assertEqual(node.ask("CONFIG", "GET", name)[1], value)
        self.assertIn(b"pubsub 3 0 0", node.ask("CONFIG", "GET", "client-output-buffer-limit")[1])
        self.assertEqual(node.ask("AUTH", "bob", '"secret"'), b"OK")

    def test_the_oom_score_is_set_and_put_back(self):
        own = int(Path("/proc/self/oom_score_adj").read_text())
        node = self.node("--oom-score-adj", "yes", "--oom-score-adj-values", "7", "8", "9")
        score = Path(f"/proc/{node.process.pid}/oom_score_adj")
        self.assertEqual(int(score.read_text()), min(own + 7, 1000))
        node.ask("CONFIG", "SET", "oom-score-adj", "absolute", "oom-score-adj-values", "2000 0 0")
        self.assertEqual(int(score.read_text()), 1000)
        with self.assertRaisesRegex(Refused, "three numbers"):
            node.ask("CONFIG", "SET", "oom-score-adj-values", "1")
        node.ask("CONFIG", "SET", "oom-score-adj", "no")
        self.assertEqual(int(score.read_text()), own)

    def test_each_signal_has_its_own_arguments(self):
        for number, dumps in ((signal.SIGINT, False), (signal.SIGTERM, True)):
            node = self.node("--shutdown-on-sigterm", "SAVE", "now")
            dump = Path(node.ask("CONFIG", "GET", "dir")[1].decode(), "dump.rdb")
            node.process.send_signal(number)
            self.assertEqual(node.process.wait(60), 0)
            node.kill()
            self.assertEqual(dump.exists(), dumps)

    def test_systemd_hears_of_no_stop_that_fails_or_is_aborted(self):
        manager = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        manager.bind("")  # the kernel chooses an abstract name
        manager.settimeout(60)
        (node,) = self.world.add_cluster("supervised").nodes
        node.command += ["--supervised", "systemd"]
        node.environment = {"NOTIFY_SOCKET": "@" + manager.getsockname()[1:].decode(),
                            "KVORUM_FAIL_POINTS": "snapshot.rename:times:always=eio"}
        node.start()
        while b"READY=1" not in manager.recv(256):
            pass
        wait_for(lambda: node.ask("SET", "k", "v"), "it takes writes")
        with self.assertRaisesRegex(Refused, "SHUTDOWN"):
            node.ask("SHUTDOWN", "SAVE")
        with socket.create_connection(("127.0.0.1", node.port), 60) as stopper:
            node.ask("SET", "k", "w")
            stopper.sendall(b"SHUTDOWN SAVE\r\n")
            with contextlib.suppress(Refused):  # the stop may have failed already
                node.ask("SHUTDOWN", "ABORT")
            self.assertIn(b"SHUTDOWN", stopper.recv(256))
        manager.setblocking(False)
        self.assertRaises(BlockingIOError, manager.recv, 256)
        node.stop()
        self.assertEqual(manager.recv(256), b"STOPPING=1\n")

    def test_safe_keeps_a_node_that_the_majority_needs(self):
        node = self.cluster(2, "--shutdown-on-sigterm", "safe").leader()
        node.process.terminate()
        node.wait_for_line("too few voters")
        self.assertEqual(node.ask("SET", "k", "v"), b"OK")
        node.ask("CONFIG", "SET", "shutdown-on-sigterm", "default")
        node.stop()

    def test_connections_come_from_the_source_address_if_it_fits(self):
        for source, seen in (("127.0.0.2", "127.0.0.2"), ("::1", "127.0.0.1")):
            with socket.create_server(("127.0.0.1", 0)) as listener:
                node = self.node("--bind-source-addr", source)
                node.ask("REPLICAOF", *listener.getsockname())
                link, (host, _) = listener.accept()
                link.close()
                node.kill()
                self.assertEqual(host, seen)

    def test_a_member_dials_another_from_the_source_address(self):
        node, other = self.world.add_cluster("source", 2).nodes
        node.command += ["--bind-source-addr", "127.0.0.2"]
        with socket.create_server(("127.0.0.1", other.port)) as listener:
            listener.settimeout(60)
            node.start()
            link, (host, _) = listener.accept()
            link.close()
            node.kill()
        self.assertEqual(host, "127.0.0.2")

    def test_no_node_lists_a_replica_that_is_not_announced(self):
        cluster = self.cluster(3)
        hidden, shown = set(cluster.nodes) - {cluster.leader()}
        hidden.ask("CONFIG", "SET", "replica-announced", "no")
        self.assertEqual(hidden.info("replication")["replica_announced"], "0")
        for node in cluster.nodes:
            wait_for(lambda: [int(as_map(each)["port"]) for each in
                              node.ask("SENTINEL", "REPLICAS", cluster.name)] == [shown.port],
                     f"{node.name} lists one replica")

    def test_clients_learn_the_zone(self):
        node = self.node("--availability-zone", "west-1")
        self.assertEqual(node.info("server")["availability_zone"], "west-1")
        self.assertEqual(as_map(node.ask("HELLO", 2))["availability_zone"], b"west-1")
        with self.assertRaisesRegex(Refused, "one line"):
            node.ask("CONFIG", "SET", "availability-zone", "a\r\nrole:slave")


if __name__ == "__main__":
    unittest.main()
