"""Three bare systems, the package and one edited file each give a cluster."""

import unittest

import cluster
from clients import start_clients
from common import run
from packages import commit_of, packages
from systems import Switch, System


class ClusterTest(unittest.TestCase):
    def setUp(self):
        self.switch = Switch()
        self.systems = [System() for _ in range(3)]
        self.operator = cluster.Operator(self.switch, self.systems)
        self.processes, self.clients = {}, []
        self.addCleanup(self.stop_everything)
        for number, system in enumerate(self.systems, 1):
            self.switch.connect(system, f"10.0.0.{number}")
            system.install(packages()[0])
        for number, system in enumerate(self.systems, 1):
            cluster.configure(system, number, self.systems)
            self.start(system)

    def stop_everything(self):
        for client in self.clients:
            client.stop()
        for process in self.processes.values():
            process.kill()
            process.wait()

    def start(self, system):
        self.processes[system] = cluster.start_as_the_unit_does(system)

    def stop(self, system):
        self.processes[system].terminate()
        self.assertEqual(self.processes[system].wait(120), 0)

    def expect_progress(self):
        for client in self.clients:
            client.wait_for_more_writes()

    def expect_nothing_lost(self):
        for client in self.clients:
            acknowledged = set(client.acknowledged())
            for system in self.systems:
                stored = set(self.operator.ask(system, "SMEMBERS", client.key).split())
                self.assertEqual(acknowledged - stored, set(), client.key)

    def kill_the_leader(self):
        leader = self.operator.wait_until_whole()
        self.processes[leader].kill()
        self.processes[leader].wait()
        self.expect_progress()
        self.start(leader)

    def upgrade(self, system):
        self.operator.wait_until_whole()
        edited = system.path(cluster.CONFIGURATION).read_text()
        system.install(packages()[1])
        self.assertEqual(system.path(cluster.CONFIGURATION).read_text(), edited)
        self.stop(system)  # without systemd, the restart is the operator's
        self.expect_progress()
        self.start(system)
        log = system.path("/var/log/kvorum/kvorum.log").read_text()
        started = [line.split()[-1] for line in log.splitlines() if " kvorum-server " in line]
        self.assertEqual([started[0], started[-1]], [commit_of(each) for each in packages()])

    def remove_and_install_again(self):
        for system, removal in zip(self.systems, ("remove", "purge", "purge")):
            self.stop(system)
            system.run("apt", removal, "--yes", "kvorum")
            self.assertFalse(system.path("/usr/bin/kvorum-server").exists())
            for path in ("/etc/kvorum", "/var/log/kvorum"):
                self.assertEqual(system.path(path).exists(), removal == "remove", path)
        for number, system in enumerate(self.systems, 1):
            system.install(packages()[1])
            system.run("kvorum-wal", "verify", "/var/lib/kvorum")
            if number > 1:
                cluster.configure(system, number, self.systems)
            self.start(system)

    def test_clients_lose_nothing_through_a_killed_leader_an_upgrade_and_a_removal(self):
        self.operator.wait_until_whole()
        self.clients = start_clients(self.switch, self.systems)
        self.expect_progress()
        self.kill_the_leader()
        for system in self.systems:
            self.upgrade(system)
        self.operator.wait_until_whole()
        self.expect_progress()
        for client in self.clients:
            client.stop()
        self.expect_nothing_lost()
        self.remove_and_install_again()
        self.operator.wait_until_whole()
        self.expect_nothing_lost()


class LintianTest(unittest.TestCase):
    def test_it_finds_only_that_a_local_build_has_no_public_maintainer(self):
        tags = "bogus-mail-host,bogus-mail-host-in-debian-changelog,root-in-contact"
        run("lintian", "--fail-on", "error,warning", "--suppress-tags", tags, packages()[0])
