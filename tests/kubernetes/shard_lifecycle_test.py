"""The life of shards under load, with one helm command for each step."""

from manual import SHARDS
from namespace import wait_until
from shard_fixture import LIBRARY, SMALL, ShardsTest


class ShardLifecycle(ShardsTest):
    def wait_until_archived(self, pod):
        node = self.node(pod)
        lsn = node.info("quorum")["commit_lsn"]
        wait_until("all is archived", lambda: node.info("archive")["archive_lsn"] >= lsn)

    def test_a_cluster_in_use_grows_to_four_shrinks_to_two_and_is_restored(self):
        archive = self.start_store()
        self.install_under_load(archive=archive, resources=SMALL)
        self.node("kvorum-1").function_load(LIBRARY)
        with self.step("one shard"):
            self.release.upgrade(shards=1)
        containers = self.namespace.containers()
        for count in (4, 2):
            with self.step(f"{count} shards"):
                self.shell.type(SHARDS["helm upgrade"].replace("=4", f"={count}"))
                self.check_slots(*[16384 // count] * count)
        self.assertLess(containers.items(), self.namespace.containers().items())
        self.assertEqual(self.node("kvorum-shard2-1").fcall("one", 0), 1)

        self.writers.stop()
        for pod in self.leaders():
            self.wait_until_archived(pod)
        self.release.helm("uninstall", "--wait")
        self.namespace.kubectl("delete", "persistentvolumeclaims", "--all")
        self.release.install(shards=2, archive={**archive, "restoreFrom": archive["location"]})
        self.writers.reconnect(self.namespace.service_address(), password=self.release.password())
        self.assertEqual(self.writers.missing(), {})
        self.release.helm("test")
        self.assertIn("remove archive.restoreFrom", self.release.refused_upgrade(shards=3))
