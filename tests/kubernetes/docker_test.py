"""The manual's commands with Docker's own clients. podman is the engine behind them."""

import os
import shutil
import subprocess
import threading
import unittest
from pathlib import Path

import podman
from manual import CONTAINERS, Shell
from namespace import run, wait_until
from writers import Writers, answers, connect

HOST = "127.0.0.1"
PLAIN, OPTIMISED = "packaging/container/plain-package", "scripts/package"


def check_health(stop):
    while not stop.wait(2):
        for name in run("podman", "ps", "--quiet", check=False).stdout.split():
            podman.is_healthy(name)


class Docker(unittest.TestCase):
    def setUp(self):
        podman.set_up()
        self.shell = self.enterContext(Shell())
        plugin = self.shell.home / ".docker/cli-plugins/docker-compose"
        plugin.parent.mkdir(parents=True)
        plugin.symlink_to(shutil.which("docker-compose"))
        socket = Path("/run/podman.sock")
        os.environ["DOCKER_HOST"] = f"unix://{socket}"
        engine = subprocess.Popen(["podman", "system", "service", "--time=0", f"unix://{socket}"],
                                  stderr=subprocess.DEVNULL)  # it complains that systemd is missing
        self.addCleanup(engine.wait)
        self.addCleanup(engine.terminate)
        self.addCleanup(run, "podman", "rm", "--all", "--force", "--time=0")
        wait_until("the engine listens", socket.exists)
        stop = threading.Event()
        threading.Thread(target=check_health, args=[stop]).start()
        self.addCleanup(stop.set)

    def let_only_this_make_a_package(self, script):
        """tests/package runs the real scripts, which need a compiler and a network."""
        podman.write_package(self.shell.home / "kvorum_1.deb")
        self.shell.write_script("scripts/install-toolchain", "command -v micromamba")
        for each in (PLAIN, OPTIMISED):
            self.shell.write_script(each, "exit 1")
        self.shell.write_script(script, 'install -D -t "$1" /src/*.deb')

    def test_an_argument_asks_for_the_optimised_package(self):
        self.let_only_this_make_a_package(OPTIMISED)
        build = CONTAINERS.lines("docker build")[0]
        self.shell.type(f"{build} --build-arg OPTIMIZE=yes")
        self.assertIn("kvorum-server", self.shell.type("docker image inspect kvorum:local"))

    def test_one_container_and_a_cluster_that_grows_shrinks_and_is_recreated(self):
        self.let_only_this_make_a_package(PLAIN)
        self.shell.type(CONTAINERS["docker build"])
        password = self.shell.type('printf %s "$REDISCLI_AUTH"')
        wait_until("the container answers", lambda: answers(connect(HOST, password=password)))
        self.shell.type("unset REDISCLI_AUTH")

        self.shell.type(CONTAINERS["mkdir -m 700"])
        self.writers = Writers(HOST, port=7000, password=self.shell.password())
        self.addCleanup(self.writers.stop)
        self.expect_voters(3)
        first_three = self.containers()

        growth = CONTAINERS["KVORUM_FIVE"].replace("…", self.shell.password())
        self.shell.type(growth)
        self.expect_voters(5)

        peers, members, write_peers, _, up = growth.splitlines()
        self.shell.type(peers.partition(",4=")[0], members, "docker compose down kvorum-4 kvorum-5",
                        write_peers, "unset KVORUM_FIVE", up)
        self.expect_voters(3)
        self.assertEqual(self.containers(), first_three)

        self.shell.type("export KVORUM_MEMORY=256mb",
                        *(f"docker compose up -d --wait kvorum-{node}" for node in (1, 2, 3)))
        self.expect_voters(3)
        self.assertFalse(self.containers() & first_three)

    def containers(self):
        return set(self.shell.type("docker compose ps --quiet").split())

    def expect_voters(self, count):
        node = connect(HOST, port=7000 + count - 1, password=self.shell.password())
        wait_until(f"there are {count} voters", lambda: node.info("quorum")["voters"] == count)
        self.writers.wait_for_writes()
        self.assertEqual(len(self.writers.missing()), 0)
