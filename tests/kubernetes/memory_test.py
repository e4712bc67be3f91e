"""A node stays within its container's memory limit."""

import subprocess
import time

from fixture import KubernetesTest
from namespace import wait_until

VALUE_BYTES = 4000


class Memory(KubernetesTest):
    def test_full_nodes_survive_load_with_dumps_and_the_archive(self):
        self.namespace.create({
            "apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "archive"},
            "spec": {"accessModes": ["ReadWriteOnce"],
                     "resources": {"requests": {"storage": "5Gi"}}}})
        nodes = self.overfill(256, archive={"existingClaim": "archive", "location": "kvorum"})
        wait_until("the archive is current", lambda: any(
            node.info("archive")["archive_state"] == "current" for node in nodes))

    def test_full_nodes_survive_with_most_of_the_memory_for_data(self):
        for node in self.overfill(1024):
            self.assertGreater(node.info("memory")["used_memory"], 0.6 * 2**30)

    def overfill(self, limit_mb, **values):
        # Only the load's keys expire, so the writers' keys are never evicted.
        self.install_under_load(settings={"maxmemory-policy": "volatile-lru"},
                                resources={"limits": {"memory": f"{limit_mb}Mi"}}, **values)
        containers = self.namespace.containers()
        nodes = [self.node(pod) for pod in containers]
        with self.step("the limit and 512 MiB more, with BGSAVE"):
            with self.start_load((limit_mb + 512) * 2**20 // VALUE_BYTES) as load:
                try:
                    self.save_until_the_end(load, nodes)
                finally:
                    load.kill()
            self.assertEqual(load.returncode, 0)
        self.assertEqual(self.namespace.containers(), containers, "a node has restarted")
        self.assertGreater(sum(node.info()["evicted_keys"] for node in nodes), 0)
        self.assertEqual([node.info()["rdb_last_bgsave_status"] for node in nodes], ["ok"] * 3)
        return nodes

    def start_load(self, writes):
        return subprocess.Popen(
            ["redis-benchmark", "-h", self.namespace.service_address(),
             "-a", self.release.password(), "-c", "30", "-P", "16", "-r", "1000000",
             "-n", str(writes), "SET", "load:__rand_int__", "v" * VALUE_BYTES, "EX", "3600"],
            stdout=subprocess.DEVNULL)

    def save_until_the_end(self, load, nodes):
        def has_ended():
            for node in nodes:
                if not node.info("persistence")["rdb_bgsave_in_progress"]:
                    node.bgsave()
            time.sleep(2)
            return load.poll() is not None

        wait_until("the load has ended", has_ended)
