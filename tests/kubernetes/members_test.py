"""The members follow `replicas`, unless that would lose the cluster."""

import json

from fixture import KubernetesTest
from namespace import wait_until
from release import CHART


class Members(KubernetesTest):
    def scale(self, name, replicas):
        with self.step(name):
            self.release.upgrade(replicas=replicas)
            self.wait_for_voters(replicas)

    def test_shrinking_without_a_majority_is_refused(self):
        self.install_under_load()
        with self.step("refused shrink"):
            self.namespace.signal("kvorum-1", "STOP")
            try:
                self.release.refused_upgrade(replicas=2)
            finally:
                self.namespace.signal("kvorum-1", "CONT")
            reason = self.namespace.kubectl("logs", "job/kvorum-members").stdout
            self.assertIn("no node is removed", reason)
            self.wait_for_voters(3)
        self.scale("the same shrink with all nodes up", 2)

    def test_growing_again_over_retained_volumes_and_rolling_back(self):
        self.install_under_load()
        self.scale("grow", 5)
        self.scale("shrink", 3)
        self.assertEqual(len(self.namespace.get("persistentvolumeclaims")["items"]), 5)
        self.scale("grow again", 5)
        self.release.helm("test")
        with self.step("roll back"):
            self.release.helm("rollback", "--wait")
            self.wait_for_voters(3)

    def test_one_node_loses_its_last_user_and_grows_to_three(self):
        self.install_under_load(replicas=1, users=["shop on >password"])
        self.release.helm("test")
        with self.step("remove the last user"):
            self.release.upgrade(users=[])
        self.assertEqual(self.node("kvorum-1").acl_users(), ["default"])
        self.scale("grow", 3)
        self.release.helm("test")

    def test_a_growth_whose_pods_never_start_is_rolled_back(self):
        def members():
            return len(self.node("kvorum-1").execute_command("MEMBER LIST"))

        self.install_under_load(replicas=1)
        self.namespace.kubectl("create", "quota", "volumes", "--hard=persistentvolumeclaims=1")
        with self.step("grow"):
            self.assertEqual(self.release.start_upgrade(replicas=3).returncode, 0)
            # A single node adds others only when the kubelet has delivered its file.
            wait_until("the learners are added", lambda: members() == 3)
        with self.step("roll back"):
            self.release.helm("rollback", "--wait")
            self.assertEqual(members(), 1)
        with self.step("the same with --atomic"):
            upgrade = self.release.helm("upgrade", CHART, "--reuse-values", "--set=replicas=3",
                                        "--atomic", "--timeout=60s", check=False)
            self.assertIn("has been rolled back", upgrade.stderr)
            self.assertEqual(members(), 1)
        with self.step("restart"):
            self.namespace.kubectl("delete", "pod/kvorum-1")
            self.wait_for_voters(1)

    def test_scaled_pods_wait_and_the_members_follow_without_hooks(self):
        self.install_under_load()
        with self.step("kubectl scale"):
            self.namespace.kubectl("scale", "statefulset/kvorum", "--replicas=4")
            wait_until("the fourth says why it is not ready", lambda: "not among its peers" in
                       self.namespace.kubectl("exec", "kvorum-4", "--", "kvorum-ctl", "ready",
                                              check=False).stderr)
        with self.step("undo it"):
            takes_over = "--force-conflicts" in self.release.helm("upgrade", "--help").stdout
            self.release.helm("upgrade", CHART, "--reuse-values", "--wait",
                              *(["--force-conflicts"] if takes_over else []))
            self.wait_for_voters(3)
        for replicas in (4, 3):
            with self.step(f"{replicas} without hooks"):
                self.release.helm("upgrade", CHART, "--values=-", "--no-hooks",
                                  text_in=json.dumps({**self.release.values, "replicas": replicas}))
                self.wait_for_voters(replicas)
                for pod in self.namespace.nodes().values():
                    self.assertEqual(pod["status"]["containerStatuses"][0]["restartCount"], 0)
