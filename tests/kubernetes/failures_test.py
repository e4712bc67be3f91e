"""Pods and volumes are lost under load."""

import json

import image
from fixture import KubernetesTest
from manual import CONTAINERS
from namespace import wait_until


class Failures(KubernetesTest):
    def test_no_acknowledged_write_is_lost(self):
        self.shell.type(CONTAINERS["helm install"].replace("REGISTRY/kvorum", image.REPOSITORY)
                        .replace("TAG", f"{image.TAGS[0]},image.pullPolicy=Never,trial=true"))
        self.start_writers(password=self.release.password())
        for name, failure in (
            ("killed leader", self.kill_leader),
            ("evicted leader", self.evict_leader),
            ("deleted volume", self.delete_volume),
            ("all pods deleted", self.delete_all_pods),
        ):
            with self.step(name):
                failure()
                self.wait_for_voters(3)
        self.release.helm("test")

    def test_the_last_volume_restores_the_cluster(self):
        self.install_under_load()
        self.writers.stop()
        self.assertEqual(len(self.leaders()), 1)
        self.node("kvorum-2").get("key")  # A linearizable read waits until it has every write.
        self.namespace.kubectl("delete", "--wait=false", "pvc/data-kvorum-1", "pvc/data-kvorum-3")
        self.namespace.kubectl("delete", "pods", "kvorum-1", "kvorum-3")
        output = self.shell.type(CONTAINERS["kvorum-wal restore"].replace(
            "REGISTRY/kvorum:TAG", f"{image.REPOSITORY}:{image.TAGS[0]}"
        ).replace("IfNotPresent", "Never"))
        self.assertIn("Succeeded", output)
        self.shell.type(CONTAINERS["--replicas=3"])
        self.wait_for_voters(3)
        self.assertEqual(self.writers.missing(), {})
        self.namespace.kubectl("exec", "kvorum-2", "--", "kvorum-wal", "verify", "/data/old")

    def test_rollback_after_all_pods_have_a_bad_setting(self):
        self.install_under_load()
        with self.step("rollback without a leader"):
            self.release.start_upgrade(settings={"maxmemory": "1Gi"}, checks={"settings": False})
            self.delete_all_pods()
            # With --wait, Helm 4 gives up at the sight of the crashing pods that are next in line.
            self.release.helm("rollback", "1")
            self.wait_for_voters(3)

    def kill_leader(self):
        leader = self.leader()
        self.namespace.signal(leader, "KILL")
        wait_until("the leader has restarted", lambda: self.namespace.nodes()[leader]["status"]
                   ["containerStatuses"][0]["restartCount"])

    def evict(self, pod):
        path = f"/api/v1/namespaces/{self.namespace.name}/pods/{pod}/eviction"
        eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}}
        return self.namespace.kubectl("create", "--raw", path, "--filename=-",
                                      text_in=json.dumps(eviction), check=False)

    def evict_leader(self):
        wait_until("the budget allows an eviction",
                   lambda: self.namespace.get("pdb", "kvorum")["status"]["disruptionsAllowed"])
        leader = self.leader()
        follower = min(set(self.namespace.nodes()) - {leader})
        first = self.evict(leader)
        self.assertEqual(first.returncode, 0, first.stderr)
        self.assertIn("disruption budget", self.evict(follower).stderr)

    def delete_volume(self):
        leader = self.leader()
        claim = f"persistentvolumeclaim/data-{leader}"
        volume = self.namespace.get(claim)["spec"]["volumeName"]
        self.shell.type(CONTAINERS["kubectl delete --wait=false"].replace("kvorum-2", leader))
        self.namespace.wait_for_nodes(3)
        self.assertNotEqual(self.namespace.get(claim)["spec"]["volumeName"], volume)

    def delete_all_pods(self):
        self.namespace.kubectl("delete", "pods", *self.namespace.nodes())
