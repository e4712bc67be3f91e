"""The last release upgrades in place, and two copies in one release stay apart."""

import json
import sys

import image
from fixture import KubernetesTest
from namespace import wait_until
from release import CHART, ROOT, image_values, released_chart
from writers import connect

sys.path.append(str(ROOT / "tests/helm"))
from parent_chart import parent_chart  # noqa: E402

LAST = "0.7.0"


class Copies(KubernetesTest):
    def test_released_chart_upgrades_with_its_values(self):
        values = {**self.release.values, "users": ["shop on >password ~* +@all"],
                  "image": image_values(LAST),
                  "settings": {"maxmemory-policy": "volatile-lru"},
                  "podSecurityContext": {"runAsGroup": None}}
        self.release.helm("install", released_chart(LAST), "--values=-", "--wait",
                          text_in=json.dumps(values))
        self.start_writers(password=self.release.password())
        context = self.namespace.nodes()["kvorum-1"]["spec"]["securityContext"]
        with self.step(f"upgrade from chart {LAST}"):
            self.release.helm("upgrade", CHART, "--reuse-values", "--wait")
            self.wait_for_voters(3)
        self.assertEqual(self.running_releases(), {LAST})
        with self.step(f"upgrade from image {LAST}"):
            self.release.helm("upgrade", CHART, "--reuse-values", "--wait",
                              f"--set=image.tag={image.TAGS[0]}")
            self.wait_for_voters(3)
        self.assertEqual(self.node("kvorum-1").config_get("members-follow-peers"),
                         {"members-follow-peers": "yes"})
        roles = sorted(self.node(name).role()[0] for name in self.namespace.nodes())
        self.assertEqual(roles, ["master", "slave", "slave"])
        for pod in self.namespace.nodes().values():
            self.assertEqual(pod["spec"]["securityContext"], context)

    def test_last_release_upgrades_chart_and_image_at_once(self):
        values = {**self.release.values, "image": image_values(LAST)}
        self.release.helm("install", released_chart(LAST), "--values=-", "--wait",
                          text_in=json.dumps(values))
        self.start_writers(password=self.release.password())
        self.assertEqual(self.running_releases(), {LAST})
        with self.step(f"upgrade from chart and image {LAST}"):
            self.release.helm("upgrade", CHART, "--reuse-values", "--wait",
                              f"--set=image.tag={image.TAGS[0]}")
            self.wait_for_voters(3)
        self.assertNotIn(LAST, self.running_releases())

    def test_released_subchart_upgrades_and_gets_a_second_copy(self):
        cache = {**self.release.values, "auth": {"password": "same"}}
        queue = {**cache, "nameOverride": "queue"}
        earlier = parent_chart(self, released_chart(LAST), cache=cache)
        self.release.helm("install", earlier, "--wait")
        self.start_writers(password="same")
        both = parent_chart(self, CHART, cache=cache, queue=queue)
        with self.step(f"upgrade from subchart {LAST}"):
            self.release.helm("upgrade", parent_chart(self, CHART, cache=cache), "--wait")
            self.wait_for_voters(3)
        containers = self.namespace.containers()
        with self.step("second copy"):
            self.release.helm("upgrade", both, "--wait")
            self.namespace.wait_for_nodes(6)
        self.assertLess(containers.items(), self.namespace.containers().items())
        for name in ("kvorum", "kvorum-queue"):
            pods = {f"{name}-{number}" for number in (1, 2, 3)}
            wait_until(f"{name} has only its own pods", lambda: self.pods_of(name) == pods)
            self.assertEqual(self.pods_of(f"{name}-1"), {f"{name}-1"})
        address = self.namespace.service_address("kvorum-queue")
        self.assertEqual({connect(address, password="same").dbsize() for _ in range(50)}, {0})

    def running_releases(self):
        return {self.node(pod).info("server")["kvorum_version"] for pod in self.namespace.nodes()}

    def pods_of(self, service):
        found = self.namespace.get("endpointslices", "-l", f"kubernetes.io/service-name={service}")
        return {each["targetRef"]["name"] for item in found["items"] for each in item["endpoints"]}
