"""What the manual does with the package's build, besides packaging it."""

import unittest

import cluster
from booted import BootedTest
from common import run, work
from manual import INSTALLATION, PERFORMANCE
from packages import packages, source_tree
from systems import System


class WithoutPackageTest(BootedTest):
    @classmethod
    def setUpClass(cls):
        cls.installed = System()
        libraries = run("dpkg-deb", "--field", packages()[0], "Depends")
        cls.installed.run("apt-get", "update")
        cls.installed.run("apt-get", "satisfy", "--yes", "--no-install-recommends",
                          f"{libraries}, systemd, redis-tools")
        into_that_system = f"DESTDIR={cls.installed.root}"
        steps = INSTALLATION["scripts/optimize"].replace("sudo ", "")
        with source_tree() as source:
            run("env", into_that_system, "sh", "-ec", steps, cwd=source)

    def test_the_service_can_write_its_data_its_configuration_and_a_backup(self):
        self.inside("sh", "-ec", INSTALLATION["systemd-sysusers"])
        self.inside("systemctl", "enable", "--now", "kvorum")
        self.assertIn("/usr/local/bin/kvorum-server", self.service("ExecStart"))
        for command in ("SET k v", "CONFIG SET timeout 77", "CONFIG REWRITE",
                        "BACKUP /var/backups/kvorum/monday"):
            self.assertEqual(self.ask("-s", cluster.SOCKET, *command.split()), "OK")


class PlainPackageTest(unittest.TestCase):
    def test_the_default_of_the_image_has_the_files_of_the_optimised_package(self):
        def files_of(package):
            return {line.split()[5] for line in run("dpkg-deb", "--contents", package).splitlines()}

        optimised = packages()[0]
        with source_tree() as source:
            run("packaging/container/plain-package", work() / "plain", cwd=source)
        [plain] = (work() / "plain").iterdir()
        self.assertEqual(files_of(plain), files_of(optimised))


class BenchTest(unittest.TestCase):
    def test_it_writes_the_main_table(self):
        with source_tree() as source:
            run("sh", "-ec", PERFORMANCE["scripts/bench"].strip() + " --quick", cwd=source)
            self.assertRegex((source / "build/bench/main.md").read_text(), r"GET.*\d×")
