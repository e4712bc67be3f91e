"""A test on a system that a real systemd has booted, in a container of systemd-nspawn."""

import subprocess
import unittest
from pathlib import Path

from common import run, wait_for
from systems import ENVIRONMENT, System


class BootedTest(unittest.TestCase):
    """Each test boots a copy of the system `installed`, which the subclass makes."""

    def setUp(self):
        self.system = System(lower=self.installed.root)
        run("umount", self.system.path("/proc"))
        with self.system.output.open("w") as output:
            self.container = subprocess.Popen(
                ["systemd-nspawn", "--boot", "--register=no", "--keep-unit", "--private-network",
                 "--link-journal=no", "--directory", self.system.root],
                stdin=subprocess.DEVNULL, stdout=output, stderr=output)
        self.addCleanup(self.container.wait, 120)
        self.addCleanup(self.container.terminate)
        self.init = wait_for("systemd", self.find_init)
        state = ["systemctl", "is-system-running"]
        wait_for("the boot", lambda: self.inside(*state, check=False) in ("running", "degraded"))

    def find_init(self):
        self.assertIsNone(self.container.poll(), self.system.output.read_text())
        pid = self.container.pid
        children = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
        is_init = (child for child in children
                   if run("cat", f"/proc/{child}/comm", check=False) == "systemd")
        return next(is_init, None)

    def inside(self, *command, **options):
        return run("nsenter", "--target", self.init, "--all", "env", "-i", *ENVIRONMENT, *command,
                   **options)

    def ask(self, *command):
        return self.inside("redis-cli", *command, check=False)

    def service(self, name):
        return self.inside("systemctl", "show", "--value", "--property", name, "kvorum")
