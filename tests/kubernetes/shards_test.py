"""The shards follow the value `shards`, unless that would lose keys."""

from shard_fixture import LIBRARY, SMALL, ShardsTest


class Shards(ShardsTest):
    def test_a_shard_that_keeps_its_keys_stays_and_a_removed_one_returns(self):
        certificate = self.make_certificates()
        self.release.install(shards=3, replicas=1, resources=SMALL,
                             tls={"secretName": "tls", "mode": "peers"})
        self.start_writers(password=self.release.password(), **certificate)
        self.assertIn("has shards=3", self.release.refused_upgrade(shards=0))
        with self.step("refused shrink"):
            self.node("kvorum-shard3-1").function_load(LIBRARY)
            self.release.refused_upgrade(shards=2)
            self.assertRegex(self.namespace.kubectl("logs", "job/kvorum-drain").stdout,
                             "could not move slots .*shop")
            self.check_slots(5461, 5461, 5462)
        with self.step("shrink"):
            self.node("kvorum-shard3-1").function_flush()
            self.release.upgrade(shards=2)
            self.check_slots(8192, 8192)
        with self.step("grow over the kept volume, and with more nodes"):
            self.release.upgrade(shards=3, replicas=3)
            self.wait_for_voters(3, shards=3)
            self.check_slots(5461, 5461, 5462)

    def test_a_rollback_to_a_cluster_without_shards_brings_the_keys_back(self):
        self.install_under_load(replicas=1, resources=SMALL)
        with self.step("grow"):
            self.release.upgrade(shards=2)
            self.check_slots(8192, 8192)
        with self.step("roll back"):
            self.release.helm("rollback", "--wait")
            self.check_slots(16384)
