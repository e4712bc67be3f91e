"""What the tests share: a namespace, a release in it, and steps that are taken under load."""

import contextlib
import itertools
import time
import unittest

import redis

from manual import Shell
from namespace import Namespace, wait_until
from release import Release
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

    def leader(self):
        (pod,) = [pod for pod in self.namespace.nodes() if self.node(pod).role()[0] == "master"]
        return pod

    def wait_for_voters(self, count):
        def all_agree():
            try:
                return all(self.node(pod).info("quorum").get("voters", 1) == count
                           for pod in self.namespace.nodes())
            except redis.RedisError:
                return False

        self.namespace.wait_for_nodes(count)
        wait_until(f"every node counts {count} voters", all_agree)
