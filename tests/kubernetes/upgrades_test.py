"""Upgrades that would do harm are refused, and one that has failed is rolled back."""

import redis

from fixture import KubernetesTest
from manual import CONTAINERS
from namespace import is_ready, wait_until
from release import CHART
from writers import connect


class Upgrades(KubernetesTest):
    def test_harmful_upgrades_leave_the_cluster_serving(self):
        self.install_under_load(hookTimeoutSeconds=15)
        self.assertIn("the chart's own Secret",
                      self.release.refused_upgrade(auth={"existingSecret": "kvorum"}))
        self.namespace.create_secret("echoed", {"requirepass": "password\n"})
        self.assertIn("line end", self.release.refused_upgrade(auth={"existingSecret": "echoed"}))
        self.assertIn("cannot change the volumes",
                      self.release.refused_upgrade(replicas=2, persistence={"size": "20Gi"}))
        with self.step("typing errors"):
            self.refuse_typing_errors()
        with self.step("upgrade while a pod hangs"):
            self.upgrade_while_a_pod_hangs()
        with self.step("bad setting and rollback"):
            self.roll_back_a_bad_setting()
        self.release.helm("test")

    def test_the_password_is_turned_off_and_on(self):
        self.install_under_load(users=["shop on >password ~* +@all"])
        address = self.namespace.service_address()
        self.writers.reconnect(address, username="shop", password="password")
        with self.step("no password"):
            self.release.upgrade(auth={"enabled": False})
        self.assertTrue(connect(address).set("key", "value"))
        with self.step("password"):
            self.release.upgrade(auth={})
        self.assertRaises(redis.AuthenticationError, connect(address).get, "key")

    def test_an_old_password_returns_only_after_a_failed_upgrade_or_if_allowed(self):
        self.release.install(replicas=1)
        first = self.release.password()
        upgrade = self.release.helm(
            "upgrade", CHART, "--reuse-values", "--atomic", "--timeout=40s",
            "--set=auth.generation=2,readinessProbe.initialDelaySeconds=600", check=False)
        self.assertIn("has been rolled back", upgrade.stderr)
        self.assertEqual(self.release.password(), first)

        self.release.upgrade(auth={"generation": 2})
        second = self.release.password()
        self.assertNotEqual(self.release.helm("rollback", "1", check=False).returncode, 0)
        self.assertIn("would bring back its password",
                      self.namespace.kubectl("logs", "job/kvorum-login").stdout)
        self.assertEqual(self.release.password(), second)

        self.shell.type(CONTAINERS["allow=yes"])
        self.release.helm("rollback", "1")
        self.assertEqual(self.release.password(), first)
        self.assertNotIn("login-undo", self.namespace.kubectl("get", "configmaps").stdout)

    def refuse_typing_errors(self):
        def state():
            return self.namespace.containers(), self.namespace.get("secret", "kvorum-users")

        before = state()
        for values, reason in (({"settings": {"maxmemory": "1Gi"}}, "must be a memory value"),
                               ({"users": ["shop on +@al"]}, "cannot read the users")):
            self.release.refused_upgrade(**values)
            self.assertIn(reason, self.namespace.kubectl("logs", "job/kvorum-settings").stdout)
        self.assertEqual(state(), before)

    def upgrade_while_a_pod_hangs(self):
        containers = self.namespace.containers()
        self.namespace.signal("kvorum-1", "STOP")
        try:
            wait_until("it is not ready", lambda: not is_ready(self.namespace.nodes()["kvorum-1"]))
            harmless = self.release.start_upgrade(service={"annotations": {"team": "shop"}})
            self.assertEqual(harmless.returncode, 0, harmless.stderr)
            self.release.refused_upgrade(podAnnotations={"restart": "now"})
        finally:
            self.namespace.signal("kvorum-1", "CONT")
        self.assertIn("would leave no majority",
                      self.namespace.kubectl("logs", "job/kvorum-members").stdout)
        self.assertEqual(self.namespace.containers()["kvorum-3"], containers["kvorum-3"])
        self.wait_for_voters(3)

    def roll_back_a_bad_setting(self):
        self.release.start_upgrade(settings={"no-such-option": 1}, checks={"settings": False})
        wait_until("the last pod has exited", lambda: "no-such-option" in self.namespace.kubectl(
            "logs", "kvorum-3", check=False).stdout)
        self.release.helm("rollback", "1", "--wait")
        self.wait_for_voters(3)
