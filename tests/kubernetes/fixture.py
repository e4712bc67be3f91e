"""What the tests share: a namespace, a release in it, and steps that are taken under load."""

import contextlib
import itertools
import tempfile
import time
import unittest
from pathlib import Path

import redis
import yaml

import image
from manual import CONTAINERS, Shell
from namespace import Namespace, run, wait_until
from release import ROOT, Release
from writers import Writers, connect

NUMBERS = itertools.count(1)


class KubernetesTest(unittest.TestCase):
    def setUp(self):
        print()
        self.namespace = Namespace(f"test-{next(NUMBERS)}")
        self.addCleanup(self.namespace.delete)
        self.release = Release(self.namespace)
        self.shell = self.enterContext(Shell())
        self.shell.type(f"kubectl config set-context --current --namespace {self.namespace.name}")

    def _callTestMethod(self, method):
        """Shows the pods of a failed test before they are deleted."""
        try:
            method()
        except Exception:
            self.namespace.print_state()
            raise

    def start_store(self):
        """Starts a WebDAV server as the manual's remote. Returns the chart's values for it."""
        self.namespace.kubectl(
            "run", "store", f"--image={image.REPOSITORY}:{image.TAGS[0]}",
            "--image-pull-policy=Never", "--port=8080", "--expose", "--command", "--",
            "rclone", "serve", "webdav", "--addr=:8080", "/data")
        self.namespace.kubectl("wait", "--for=condition=Ready", "pod/store", "--timeout=120s")
        self.namespace.create_secret("rclone", {"RCLONE_CONFIG_S3_TYPE": "webdav",
                                                "RCLONE_CONFIG_S3_URL": "http://store:8080"})
        return yaml.safe_load(CONTAINERS["envSecret"])["archive"]

    def make_certificates(self):
        """Creates the Secret `tls`. Returns a client's arguments."""
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        run(ROOT / "scripts/certificates", "--dir", folder, f"kvorum.{self.namespace.name}.svc")
        files = {"tls.crt": "node.crt", "tls.key": "node.key", "ca.crt": "ca.crt"}
        self.namespace.create_secret(
            "tls", {key: (folder / name).read_text() for key, name in files.items()})
        return {"ssl": True, "ssl_ca_certs": str(folder / "ca.crt"),
                "ssl_certfile": str(folder / "client.crt"),
                "ssl_keyfile": str(folder / "client.key")}

    def install_under_load(self, **values):
        self.release.install(**values)
        self.start_writers(password=self.release.password())

    def start_writers(self, **login):
        self.writers = Writers(self.namespace.service_address(), **login)
        self.addCleanup(self.writers.stop)
        self.writers.wait_for_writes()

    @contextlib.contextmanager
    def step(self, name):
        """Afterwards writes must work, and every acknowledged key must be there."""
        start = time.monotonic()
        yield
        self.writers.wait_for_writes()
        of_all, of_one = self.writers.longest_pauses(start)
        print(f"    {name}: {time.monotonic() - start:.0f} s; "
              f"writes paused for {of_all:.1f} s, and one client's for {of_one:.1f} s")
        self.assertEqual(len(self.writers.missing()), 0, f"writes were lost: {name}")

    def node(self, pod):
        address = self.namespace.nodes()[pod]["status"]["podIP"]
        return connect(address, password=self.release.password())

    def leaders(self):
        """With appear-as-master, ROLE is the same at all nodes."""
        infos = {pod: self.node(pod).info("quorum") for pod in self.namespace.nodes()}
        return [pod for pod, info in infos.items() if info["leader_id"] == info["node_id"]]

    def leader(self):
        (pod,) = self.leaders()
        return pod

    def wait_for_voters(self, count, shards=1):
        def all_agree():
            try:
                return all(self.node(pod).info("quorum").get("voters", 1) == count
                           for pod in self.namespace.nodes())
            except redis.RedisError:
                return False

        self.namespace.wait_for_nodes(count * shards)
        wait_until(f"every node counts {count} voters", all_agree)
