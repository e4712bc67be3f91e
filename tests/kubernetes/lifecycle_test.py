"""The life of a cluster under load, with one helm command for each step."""

import time

import redis

import image
from fixture import KubernetesTest
from manual import CONTAINERS
from namespace import wait_until
from release import image_values
from writers import connect

# Three times archive-interval.
MAX_LOST_SECONDS = 15


class Lifecycle(KubernetesTest):
    def test_upgrade_grow_shrink_new_secrets_destroy_restore(self):
        self.install_under_load(archive=self.start_store(), persistence={"deleteWithRelease": True})
        self.release.helm("test")
        self.assertRaises(redis.AuthenticationError,
                          connect(self.namespace.service_address()).get, "key")
        answer = self.namespace.kubectl("exec", "kvorum-1", "--", "redis-cli", "ping").stdout
        self.assertEqual(answer, "PONG\n")

        secrets = self.release.secrets()
        before = self.namespace.containers()
        with self.step("upgrade"):
            self.release.upgrade(image=image_values(image.TAGS[1]))
        containers = self.namespace.containers()
        self.assertFalse(containers.items() & before.items())

        for replicas in (5, 3):
            with self.step(f"{replicas} replicas"):
                self.shell.type(CONTAINERS["helm upgrade"].replace("=5", f"={replicas}"))
                self.wait_for_voters(replicas)
        self.assertEqual(self.release.secrets(), secrets)
        self.change_secrets()
        self.assertEqual(self.namespace.containers(), containers, "a node has restarted")
        self.destroy_and_restore()

    def change_secrets(self):
        address = self.namespace.service_address()
        old = self.release.secrets()
        with self.step("new secrets"):
            self.release.upgrade(auth={"generation": 2})
            new = self.release.secrets()
            # When helm returns, every node must have the new password.
            for pod in self.namespace.nodes():
                self.node(pod).ping()
            self.writers.reconnect(address, password=new["requirepass"])
        self.assertFalse(old.items() & new.items())
        self.assertRaises(redis.RedisError, connect(address, password=old["requirepass"]).ping)
        for auth in ({}, {"generation": 2}):
            self.release.upgrade(auth=auth)
            self.assertEqual(self.release.secrets(), new)
        with self.step("new secrets with an overlap"):
            self.release.upgrade(auth={"generation": 3, "overlapSeconds": 600})
            self.assertNotEqual(self.release.password(), new["requirepass"])
            for pod in self.namespace.nodes():
                self.assertTrue(self.node(pod).execute_command("AUTH", new["requirepass"]))

    def destroy_and_restore(self):
        destroyed = time.monotonic()
        self.release.helm("uninstall", "--wait")
        wait_until("the volumes are deleted",
                   lambda: not self.namespace.get("persistentvolumeclaims")["items"])
        self.writers.stop()
        archive = self.release.values["archive"]
        self.release.install(archive={**archive, "restoreFrom": archive["location"]})
        self.writers.reconnect(self.namespace.service_address(), password=self.release.password())
        missing = self.writers.missing()
        lost_seconds = destroyed - min([destroyed, *missing.values()])
        print(f"    destroy and restore: {time.monotonic() - destroyed:.0f} s; "
              f"{len(missing)} writes are lost, from {lost_seconds:.1f} s before the uninstall")
        self.assertLess(lost_seconds, MAX_LOST_SECONDS)
        self.release.helm("test")
