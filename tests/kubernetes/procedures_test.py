"""The smaller procedures of the manual."""

import json
import re

from fixture import KubernetesTest
from namespace import wait_until
from release import CHART


class Procedures(KubernetesTest):
    def test_notes_backup_more_memory_and_kept_volumes(self):
        self.namespace.create_secret("own", {"requirepass": "password", "cluster-secret": "secret"})
        self.release.install(auth={"existingSecret": "own"}, replicas=4)
        notes = self.shell.type("helm get notes kvorum")
        self.assertEqual(self.shell.type(re.search(".* get secret .*", notes)[0]), "password")
        self.start_writers(password="password")

        self.shell.type("kubectl exec kvorum-2 -- redis-cli -e BACKUP /data/monday",
                        "kubectl cp kvorum-2:/data/monday monday",
                        "kubectl cp monday kvorum-1:/data/copy",
                        "kubectl exec kvorum-1 -- kvorum-wal verify /data/copy")

        with self.step("installation over the volumes of four nodes"):
            self.release.helm("uninstall", "--wait", "--cascade=foreground")
            self.release.install(replicas=3)
            self.writers.reconnect(self.namespace.service_address(), password="password")
            self.wait_for_voters(3)

        self.assertEqual(self.maxmemory(), 89 << 20)
        with self.step("more memory"):
            self.release.upgrade(resources={"limits": {"memory": "1Gi"}})
            wait_until("maxmemory has risen", lambda: self.maxmemory() == 633 << 20)

    def test_a_failed_installation_is_replaced_under_a_quota_and_shrinks_after_a_stop(self):
        self.namespace.kubectl("create", "quota", "cpu", "--hard=limits.cpu=20")
        self.release.values["resources"] = {"requests": {"cpu": "100m"}, "limits": {"cpu": "1"}}
        self.release.helm("install", CHART, "--values=-",
                          text_in=json.dumps({**self.release.values, "trial": False}))
        self.release.helm("uninstall", "--wait", "--cascade=foreground")
        self.install_under_load()
        with self.step("stop, start and shrink"):
            for count in (0, 3):
                self.namespace.kubectl("scale", "statefulset/kvorum", f"--replicas={count}")
                self.namespace.wait_for_nodes(count)
            self.release.upgrade(replicas=2)
            self.wait_for_voters(2)

    def maxmemory(self):
        return int(self.node("kvorum-1").config_get("maxmemory")["maxmemory"])
