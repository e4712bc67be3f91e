"""redis-py's Sentinel and cluster clients, whose first address is that of a witness."""

import json
import subprocess
import sys
import unittest
from pathlib import Path

from integration.migration_fixture import wait_for
from integration.witness_fixture import WitnessTest


class Libraries(WitnessTest):
    def start_client(self, kind, cluster):
        program = Path(__file__).with_name("library_client.py")
        ports = [str(node.port) for node in reversed(cluster.nodes)]
        self.client = self.enterContext(subprocess.Popen(
            ["/usr/bin/python3", program, kind, *ports], stdin=subprocess.PIPE,
            stdout=subprocess.PIPE, stderr=sys.__stderr__, text=True))
        self.addCleanup(self.client.kill)

    def check_client_uses_the_data_nodes(self, clusters):
        print(self.rng.random(), file=self.client.stdin, flush=True)
        answer = self.client.stdout.readline()
        self.assertTrue(answer, "the client has failed")
        self.assertEqual(json.loads(answer),
                         sorted(node.port for each in clusters for node in each.nodes[:2]))

    def check_through_killed_leaders(self, kind, *clusters):
        self.start_client(kind, clusters[0])
        self.check_client_uses_the_data_nodes(clusters)
        for cluster in clusters:
            for _ in range(2):  # each data node dies once
                leader = cluster.leader()
                leader.kill()
                self.check_client_uses_the_data_nodes(clusters)
                leader.start()
                self.wait_until_complete(cluster)

    def test_a_sentinel_client(self):
        cluster = self.with_witness("--sentinel-name", "mymaster")
        self.check_through_killed_leaders("sentinel", cluster)

    def test_a_cluster_client(self):
        cluster = self.with_witness("--emulate-redis-cluster", "yes")
        self.check_through_killed_leaders("cluster", cluster)

    def test_a_cluster_client_with_two_shards(self):
        shards = self.candidate_with_witness(), self.candidate_with_witness()
        self.create(*shards)
        for node in self.world.nodes():
            wait_for(lambda: [len(row[2:]) for row in node.ask("CLUSTER", "SLOTS")] == [2, 2],
                     f"{node.name} knows both shards")
        self.check_through_killed_leaders("cluster", *shards)
        for shard in shards:
            self.assertGreater(shard.leader().ask("DBSIZE"), 0)


if __name__ == "__main__":
    unittest.main()
