"""Three bare systems, the package and one edited file each give a cluster with TLS and users."""

import unittest

import cluster
from capture import Capture
from clients import KEY_PREFIX, Reader, start_writers
from common import run, wait_for
from packages import commit_of, packages
from status_page import StatusPage
from systems import Switch, System


class ClusterTest(unittest.TestCase):
    def setUp(self):
        self.switch = Switch()
        self.capture = Capture(self, self.switch)
        self.systems = [System() for _ in range(3)]
        self.operator = self.with_tls(*cluster.login_flags("admin"))
        self.processes, self.writers = {}, []
        self.addCleanup(self.stop_everything)
        for number, system in enumerate(self.systems, 1):
            self.switch.connect(system, f"10.0.0.{number}")
            system.install(packages()[0])
        for number, system in enumerate(self.systems, 1):
            cluster.configure(system, number)
            self.start(system)

    def with_tls(self, *flags):
        return cluster.Operator(self.switch, self.systems,
                                [*cluster.tls_flags(cluster.certificates()), *flags])

    def stop_everything(self):
        for process in self.processes.values():
            process.kill()
            process.wait()

    def start(self, system):
        self.processes[system] = cluster.start_as_the_unit_does(system)

    def stop(self, system):
        self.processes[system].terminate()
        self.assertEqual(self.processes[system].wait(120), 0)

    def running(self):
        return [system for system in self.systems if self.processes[system].poll() is None]

    def expect_progress(self):
        """Each writer writes, and each node that runs serves and denies the reader."""
        for writer in self.writers:
            writer.wait_for_more_writes(self.operator, self.running()[0])
        self.reader.wait_for_more_denials(self.running())

    def expect_nothing_lost(self, acknowledged):
        for key, numbers in acknowledged.items():
            for system in self.systems:
                stored = set(self.operator.ask(system, "SMEMBERS", key).split())
                self.assertEqual(numbers - stored, set(), key)

    def kill_the_leader(self, leader):
        self.processes[leader].kill()
        self.processes[leader].wait()
        self.expect_progress()
        self.page.expect_down(leader, "killed")
        self.start(leader)

    def upgrade(self, system):
        self.operator.wait_until_whole()
        edited = system.path(cluster.CONFIGURATION).read_text()
        system.install(packages()[1])
        self.assertEqual(system.path(cluster.CONFIGURATION).read_text(), edited)
        self.stop(system)  # without systemd, the restart is the operator's
        self.expect_progress()
        self.page.expect_down(system, f"upgrade-{system.address}")
        self.start(system)
        log = system.path("/var/log/kvorum/kvorum.log").read_text()
        started = [line.split()[-1] for line in log.splitlines() if " kvorum-server " in line]
        self.assertEqual([started[0], started[-1]], [commit_of(each) for each in packages()])

    def expect_nothing_in_the_clear(self):
        private = [cluster.SECRET, *map(cluster.password_of, ("admin", "shop", "reports"))]
        self.assertEqual(self.capture.found([*private, KEY_PREFIX, "mymaster"]), [])
        self.assertEqual(self.capture.connections_without_tls(), [])
        for system in self.systems:
            self.assertIn("10.0.0.254", self.capture.partners_of(system.address))
            self.assertEqual(len(self.capture.partners_of(system.address)), 3)
            listeners = run(*system.network, "ss", "--no-header", "--listening", "-tun")
            self.assertLessEqual({line.split()[4] for line in listeners.splitlines()},
                                 {"0.0.0.0:6379", "127.0.0.1:9121", "[::1]:9121"})
            log = system.path("/var/log/kvorum/kvorum.log").read_text()
            self.assertEqual([text for text in private if text in log], [])
        # Plain text gets no answer, and the capture would have shown it.
        plain = cluster.Operator(self.switch, self.systems, [])
        self.assertIn("Error", plain.ask(self.systems[0], "GET", KEY_PREFIX))
        wait_for("the plain text", lambda: self.capture.found([KEY_PREFIX]))
        self.assertEqual(len(self.capture.connections_without_tls()), 1)

    def expect_only_users_are_served(self):
        for system in self.systems:
            self.assertIn("NOAUTH", self.with_tls().ask(system, "GET", KEY_PREFIX))
            shop = self.with_tls(*cluster.login_flags("shop"))
            for command in (["SET", "other", "v"], ["FLUSHALL"], ["ACL", "LIST"]):
                self.assertIn("NOPERM", shop.ask(system, *command))

    def expect_the_socket_serves_without_a_leader(self):
        last = self.systems[0]
        for system in self.systems[1:]:
            self.stop(system)
        wait_for("a refusal", lambda: "CLUSTERDOWN" in self.operator.ask(last, "ACL", "USERS"))
        local = ["redis-cli", "-s", last.path(cluster.SOCKET)]
        self.assertIn("NOAUTH", run(*local, "ACL", "USERS"))
        self.assertEqual(run(*local, *cluster.login_flags("admin"), "ACL", "USERS").split(),
                         ["admin", "default", "reports", "shop"])
        self.stop(last)

    def remove_and_install_again(self):
        for system, removal in zip(self.systems, ("remove", "purge", "purge")):
            system.run("apt", removal, "--yes", "kvorum")
            self.assertFalse(system.path("/usr/bin/kvorum-server").exists())
            self.assertTrue(system.path("/etc/kvorum/tls/node.key").exists())
            for path in (cluster.CONFIGURATION, "/var/log/kvorum"):
                self.assertEqual(system.path(path).exists(), removal == "remove", path)
        for number, system in enumerate(self.systems, 1):
            system.install(packages()[1])
            system.run("kvorum-wal", "verify", "/var/lib/kvorum")
            if number > 1:
                cluster.configure(system, number)
            self.start(system)

    def test_clients_lose_nothing_through_a_killed_leader_an_upgrade_and_a_removal(self):
        leader = self.operator.wait_until_whole()
        self.page = StatusPage(self, next(each for each in self.systems if each is not leader))
        self.writers = start_writers(self, self.switch, self.systems)
        self.reader = Reader(self, self.switch, self.systems)
        self.expect_progress()
        self.expect_only_users_are_served()
        self.page.expect_whole("before")
        self.kill_the_leader(self.operator.wait_until_whole())
        for system in self.systems:
            self.upgrade(system)
        self.operator.wait_until_whole()
        self.expect_progress()
        self.page.expect_whole("after")
        acknowledged = {writer.key: writer.finish() for writer in self.writers}
        self.reader.finish()
        self.expect_nothing_lost(acknowledged)
        self.expect_nothing_in_the_clear()

        self.expect_the_socket_serves_without_a_leader()
        self.remove_and_install_again()
        self.operator.wait_until_whole()
        self.expect_nothing_lost(acknowledged)
        self.expect_only_users_are_served()


class LintianTest(unittest.TestCase):
    def test_it_finds_only_that_a_local_build_has_no_public_maintainer(self):
        tags = "bogus-mail-host,bogus-mail-host-in-debian-changelog,root-in-contact"
        run("lintian", "--fail-on", "error,warning", "--suppress-tags", tags, packages()[0])
