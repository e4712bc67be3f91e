"""Two data nodes and a witness, which Kubernetes must never stop together with one of them."""

import concurrent.futures

import image
from fixture import KubernetesTest
from namespace import is_ready, wait_until
from release import image_values
from shard_fixture import SMALL, ShardsTest

ON = {"enabled": True, "resources": SMALL}
WITNESS = "kvorum-witness-100"


class WitnessTest(KubernetesTest):
    def witnesses(self):
        return [pod for pod in self.namespace.nodes()
                if self.node(pod).info("replication")["role"] == "witness"]

    def upgrade_and_watch(self, *shards):
        """Restarts all pods. Each argument has the pods of a shard, in their order of restarts."""
        seen = []
        with concurrent.futures.ThreadPoolExecutor() as pool:
            upgrade = pool.submit(self.release.upgrade, image=image_values(image.TAGS[1]))
            while not concurrent.futures.wait([upgrade], timeout=0.3).done:
                seen.append({name for name, pod in self.namespace.nodes().items() if is_ready(pod)})
            upgrade.result()
        for pods in shards:
            down = [tuple(pod for pod in pods if pod not in ready) for ready in seen]
            self.assertEqual(list(dict.fromkeys(filter(None, down))), [(pod,) for pod in pods])
        for pod in self.namespace.nodes().values():
            self.assertRegex(pod["spec"]["containers"][0]["image"], f":{image.TAGS[1]}$")


class Witness(WitnessTest):
    def test_failover_and_upgrade_lose_no_write(self):
        self.install_under_load(witness=ON)
        self.wait_for_voters(3)
        self.assertEqual(self.witnesses(), [WITNESS])
        with self.step("deleted leader"):
            self.namespace.kubectl("delete", "pod", self.leader())
            self.wait_for_voters(3)
        with self.step("upgrade"):
            self.upgrade_and_watch(["kvorum-2", "kvorum-1", WITNESS])
        self.release.helm("test")

    def test_no_data_node_restarts_while_the_witness_is_down(self):
        self.install_under_load(witness=ON, hookTimeoutSeconds=15)
        self.wait_for_voters(3)
        containers = self.namespace.containers()
        with self.step("refused upgrade"):
            self.namespace.signal(WITNESS, "STOP")
            try:
                wait_until("it is not ready", lambda: not is_ready(self.namespace.nodes()[WITNESS]))
                self.release.refused_upgrade(podAnnotations={"restart": "now"})
            finally:
                self.namespace.signal(WITNESS, "CONT")
        self.assertIn("node 100 (witness) is not answering. Nothing has changed",
                      self.namespace.kubectl("logs", "job/kvorum-members").stdout)
        for pod in ("kvorum-1", "kvorum-2"):
            self.assertEqual(self.namespace.containers()[pod], containers[pod])

    def test_a_witness_replaces_a_data_node_and_back(self):
        self.install_under_load(resources=SMALL)
        self.assertIn("in two upgrades", self.release.refused_upgrade(witness=ON))
        for witness, replicas in ((ON, 4), (ON, 3), (ON, 4), ({}, 3)):
            with self.step(f"{replicas} nodes {'with' if witness else 'without'} a witness"):
                self.release.upgrade(witness=witness, replicas=replicas)
                self.wait_for_voters(replicas)
                self.assertEqual(self.witnesses(), [WITNESS] if witness else [])


class WitnessesOfShards(WitnessTest, ShardsTest):
    def test_each_shard_has_its_own(self):
        second = "kvorum-shard2-witness-100"
        self.install_under_load(witness=ON, shards=2, resources=SMALL)
        self.wait_for_voters(3, shards=2)
        self.check_slots(8192, 8192)
        self.assertCountEqual(self.witnesses(), [WITNESS, second])
        with self.step("deleted leaders"):
            self.namespace.kubectl("delete", "pods", *self.leaders())
            self.wait_for_voters(3, shards=2)
        with self.step("upgrade"):
            self.upgrade_and_watch(["kvorum-2", "kvorum-1", WITNESS],
                                   ["kvorum-shard2-2", "kvorum-shard2-1", second])
        with self.step("shrink"):
            self.release.upgrade(shards=1)
            self.check_slots(16384)
