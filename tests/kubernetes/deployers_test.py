"""The chart with Helm 3, and only rendered. The other modules use Helm 4."""

import json
import os

from fixture import KubernetesTest
from manual import CONTAINERS
from namespace import run, wait_until
from release import CHART


class Deployers(KubernetesTest):
    def test_helm_3_refuses_a_new_name_and_undoes_a_wrong_secret(self):
        self.release.program = os.environ["TOOLS"] + "/helm3/bin/helm"
        self.install_under_load(persistence={"deleteWithRelease": True})
        self.assertIn("cannot rename kvorum to kvorum-db",
                      self.release.refused_upgrade(nameOverride="db"))
        self.release.refused_upgrade(settings={"rename-command": ["MEMBER", ""]})
        self.assertIn("the chart needs",
                      self.namespace.kubectl("logs", "job/kvorum-settings").stdout)
        with self.step("a wrong cluster secret and rollback"):
            self.namespace.create_secret("own", {**self.release.secrets(), "cluster-secret": "x"})
            upgrade = self.release.start_upgrade(auth={"existingSecret": "own"})
            self.assertEqual(upgrade.returncode, 0, upgrade.stderr)
            wait_until("the last pod has it",
                       lambda: '"own"' in json.dumps(self.namespace.nodes().get("kvorum-3")))
            # The chart cannot know that the password in the other Secret is the same.
            self.shell.type(CONTAINERS["allow=yes"])
            # Helm has deleted the Secret of revision 1, so its Jobs cannot log in.
            self.assertNotEqual(self.release.helm("rollback", "1", check=False).returncode, 0)
            self.assertIn("roll back with --no-hooks",
                          self.namespace.kubectl("logs", "job/kvorum-rollback").stdout)
            self.release.helm("rollback", "1", "--wait", "--no-hooks")
            self.wait_for_voters(3)
        with self.step("scaled below a majority and back"):
            self.namespace.kubectl("scale", "statefulset/kvorum", "--replicas=1")
            wait_until("one pod is left", lambda: len(self.namespace.nodes()) == 1)
            self.namespace.kubectl("scale", "statefulset/kvorum", "--replicas=3")
            self.wait_for_voters(3)
        with self.step("grow and restart at once"):
            self.release.upgrade(replicas=4, podAnnotations={"restart": "now"})
            self.wait_for_voters(4)

    def apply(self, **changes):
        self.release.values.update(changes)
        objects = run("helm", "template", "kvorum", CHART, "--no-hooks", "--values=-",
                      "--namespace", self.namespace.name, text_in=json.dumps(self.release.values))
        self.namespace.kubectl("apply", "--filename=-", text_in=objects.stdout)
        self.namespace.kubectl("rollout", "status", "statefulset/kvorum", "--timeout=5m")
        self.wait_for_voters(self.release.values["replicas"])

    def test_kubectl_applies_the_rendered_chart(self):
        self.namespace.create_secret("own", {"requirepass": "password", "cluster-secret": "x"})
        self.apply(replicas=3, auth={"existingSecret": "own"})
        self.start_writers(password="password")
        with self.step("grow"):
            self.apply(replicas=5)
        with self.step("shrink"):
            self.apply(replicas=3)
        with self.step("a new setting"):
            self.apply(settings={"appear-as-master": True})
        for pod in self.namespace.nodes():
            self.assertEqual(self.node(pod).info("replication")["role"], "master")
