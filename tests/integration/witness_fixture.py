"""Clusters whose last node is a witness. See migration_fixture.py."""

import shutil

from integration.migration_fixture import wait_for
from integration.shards.shards_test import ShardsTest

WITNESS = ("--witness", "yes")


class WitnessTest(ShardsTest):
    def with_witness(self, *flags, witness_id=3):
        cluster = self.world.add_cluster(f"cluster{len(self.world.all)}", 3)
        cluster.add_flags("--election-timeout-ms", "600", *flags)
        cluster.nodes[witness_id - 1].command += WITNESS
        cluster.start()
        self.wait_until_complete(cluster, witness_id)
        return cluster

    def candidate_with_witness(self, witness_id=3):
        """A cluster that is ready for SHARD CREATE."""
        return self.with_witness("--shard-secret", "secret", witness_id=witness_id)

    def wait_until_complete(self, cluster, witness_id=3):
        def is_complete(node):
            quorum = node.info("quorum")
            return (quorum.get("voters") == "3" and quorum["witnesses"] == str(witness_id)
                    and quorum["node_role"] in ("leader", "follower")
                    and quorum["leader_id"] != "0" and quorum["doubtful"] == "no")

        for node in cluster.nodes:
            wait_for(lambda: is_complete(node), f"{node.name} votes, and knows the others")

    def destroy(self, node):
        node.kill()
        shutil.rmtree(self.directory / node.name)
