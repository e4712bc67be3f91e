"""packaging/container/compose.yaml under podman-compose."""

import json
import os
import shutil
import tempfile
import unittest
import urllib.request
from pathlib import Path

import redis

import podman
from manual import Shell
from namespace import run, wait_until
from podman import is_healthy
from release import ROOT
from writers import Writers, connect

EXAMPLES = ROOT / "packaging/container"
HOST, FIRST_PORT, FIRST_METRICS_PORT = "127.0.0.1", 7000, 7100
THREE, FIVE = (1, 2, 3), (1, 2, 3, 4, 5)
OPTIONS = "/run/kvorum/options"


def setUpModule():
    """Takes the image from scripts/package, which here neither compiles nor runs cpack."""
    podman.set_up()
    with Shell() as shell:
        podman.write_package(shell.home / "kvorum_1.deb")
        shell.write_script("scripts/optimize", "mkdir -p build/package")
        shell.write_script("bin/cpack", "cp ~/kvorum_1.deb . && touch kvorum-dbgsym_1.ddeb")
        shell.type("PATH=~/bin:$PATH scripts/package --image --chart out", "cd out",
                   "sha256sum kvorum_* *.ddeb *.tar *.tgz | cmp - SHA256SUMS",
                   "helm template kvorum kvorum-1.2.3.tgz | grep kvorum:1.2.3",
                   "podman rmi kvorum:1.2.3", "podman load --input kvorum-image-1.2.3.tar",
                   "podman tag kvorum:1.2.3 kvorum:local")


def container(node):
    return f"kvorum_kvorum-{node}_1"


def logs_in(client):
    try:
        return client.ping()
    except (redis.AuthenticationError, redis.ResponseError):
        return False


def peers(nodes):
    return ",".join(f"{node}=kvorum-{node}:6379" for node in nodes)


class Image(unittest.TestCase):
    def test_is_healthy_and_has_the_tools(self):
        self.addCleanup(run, "podman", "rm", "--force", "--volumes", "alone")
        run("podman", "run", "--detach", "--name=alone", "kvorum:local", "--requirepass", "secret")
        wait_until("the container is healthy", lambda: is_healthy("alone"))
        answer = run("podman", "exec", "alone", "redis-cli", "-a", "secret", "PING").stdout
        self.assertEqual(answer, "PONG\n")
        run("podman", "exec", "alone", "rclone", "version")


class Compose(unittest.TestCase):
    def setUp(self):
        self.folder = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.folder)
        self.password = "password"
        secrets = self.folder / "kvorum.toml"
        secrets.write_text(f'node.requirepass = "{self.password}"\ncluster.secret = "a-secret"\n')
        self.variables = {"KVORUM_SECRETS": secrets}
        self.addCleanup(self.destroy)

    def _callTestMethod(self, method):
        """Shows the logs of a failed test before its containers are removed."""
        try:
            method()
        except Exception:
            for node in FIVE:
                logs = run("podman", "logs", "--tail=25", container(node), check=False)
                print(f"--- {container(node)}\n{logs.stdout}{logs.stderr}")
            raise

    def compose(self, *arguments):
        """podman-compose exits with 0 even if podman fails."""
        variables = [f"{name}={value}" for name, value in self.variables.items()]
        return run("env", *variables, "podman-compose", "--project-name=kvorum",
                   f"--file={EXAMPLES / 'compose.yaml'}", *arguments)

    def up(self, nodes=THREE):
        output = self.compose("up", "--detach").stderr
        running = run("podman", "ps", "--all", "--format={{.Names}}").stdout.split()
        self.assertCountEqual(running, map(container, nodes), output)
        self.wait_for(nodes)

    def destroy(self):
        run("podman", "rm", "--all", "--force", "--time=0")
        run("podman", "volume", "rm", "--all")

    def wait_for(self, nodes):
        wait_until("all are healthy", lambda: all(is_healthy(container(node)) for node in nodes))
        self.control("check", peers(nodes))

    def control(self, *arguments):
        run("podman", "exec", f"--env=KVORUM_PASSWORD={self.password}", container(1), "kvorum-ctl",
            *arguments, "--option-dir", OPTIONS, "--timeout=60")

    def share(self, variable):
        """A new directory that the nodes may write to."""
        path = self.variables[variable] = self.folder / variable
        path.mkdir()
        os.chown(path, 999, 999)
        return path

    def node(self, node):
        return connect(HOST, port=FIRST_PORT + node - 1, password=self.password)

    def leader(self):
        (leader,) = [node for node in THREE if self.node(node).role()[0] == "master"]
        return leader

    def start_writers(self, node):
        self.writers = Writers(HOST, port=FIRST_PORT + node - 1, password=self.password)
        self.addCleanup(self.writers.stop)
        self.writers.wait_for_writes()

    def expect_all_writes(self):
        self.writers.wait_for_writes()
        self.assertEqual(len(self.writers.missing()), 0)

    def grow(self, options):
        self.control("members", peers(FIVE))
        (options / "peers").write_text(peers(FIVE))
        self.variables["KVORUM_FIVE"] = 1
        self.up(FIVE)
        self.expect_all_writes()

    def shrink(self, options):
        self.control("members", peers(THREE))
        self.compose("down", "kvorum-4", "kvorum-5")
        (options / "peers").write_text(peers(THREE))
        del self.variables["KVORUM_FIVE"]
        self.up()
        self.expect_all_writes()

    def test_survives_a_killed_leader_with_only_the_secrets_file(self):
        self.up()
        self.assertEqual(self.node(1).config_get("maxmemory"), {"maxmemory": "0"})
        for port in range(FIRST_METRICS_PORT, FIRST_METRICS_PORT + 3):
            with urllib.request.urlopen(f"http://{HOST}:{port}/metrics", timeout=10) as reply:
                self.assertIn(b"kvorum_", reply.read())
        leader = self.leader()
        self.start_writers(leader % 3 + 1)
        run("podman", "kill", container(leader))
        self.expect_all_writes()
        self.up()
        self.expect_all_writes()

    def test_grows_shrinks_and_takes_new_secrets_without_a_restart(self):
        options = self.share("KVORUM_OPTIONS")
        self.variables["KVORUM_MEMORY"] = "256mb"
        self.up()
        (details,) = json.loads(run("podman", "inspect", container(1)).stdout)
        self.assertEqual(details["HostConfig"]["Memory"], 256 << 20)
        self.assertIn(int(self.node(1).config_get("maxmemory")["maxmemory"]), range(1, 128 << 20))
        run_ids = [self.node(node).info("server")["run_id"] for node in THREE]
        self.start_writers(1)

        self.password = "new-password"
        (options / "cluster-secret").write_text("a-new-secret\n")
        (options / "requirepass").write_text(f"{self.password}\n")
        wait_until("the password works", lambda: all(logs_in(self.node(node)) for node in THREE))
        self.assertFalse(logs_in(connect(HOST, port=FIRST_PORT, password="password")))
        self.writers.reconnect(HOST, port=FIRST_PORT, password=self.password)
        self.expect_all_writes()

        # The new nodes know only the new cluster secret.
        self.grow(options)
        self.shrink(options)
        self.grow(options)  # with the volumes that the removed nodes have left
        self.assertEqual([self.node(node).info("server")["run_id"] for node in THREE], run_ids)

    def destroy_and_restore(self, location):
        self.share("KVORUM_ARCHIVE_DIR")
        self.variables["KVORUM_ARCHIVE"] = location
        self.up()
        self.start_writers(1)
        self.writers.stop()
        leader = self.node(self.leader())
        lsn = leader.info("quorum")["commit_lsn"]
        wait_until("the archive has every write",
                   lambda: leader.info("archive")["archive_lsn"] >= lsn)
        self.compose("down", "--volumes")
        self.assertNotIn("data", run("podman", "volume", "ls", "--quiet").stdout)
        self.variables["KVORUM_RESTORE_FROM"] = location
        self.up()
        self.assertEqual(len(self.writers.missing()), 0)

    def test_is_restored_from_a_directory(self):
        self.destroy_and_restore("/archive")

    def test_is_restored_through_rclone(self):
        path = self.variables["KVORUM_RCLONE_ENV"] = self.folder / "rclone.env"
        path.write_text("RCLONE_CONFIG_STORE_TYPE=local\n")
        self.destroy_and_restore("store:/archive")
