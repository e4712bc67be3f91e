"""The members follow `replicas`, unless that would lose the cluster."""

from fixture import KubernetesTest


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
