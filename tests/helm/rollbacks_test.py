"""Series of upgrades and rollbacks. The test applies the objects and hooks in helm's order."""

import http.server
import os
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
import unittest
from pathlib import Path

from chart_test import SKIPPED, Rendered, annotation
from hooks_test import PROGRAMS
from lookups_test import ApiTest

SHOP = ["shop on >first ~* +@all"]


def key_of(target):
    return target["kind"], target["metadata"]["name"]


class RollbackTest(ApiTest):
    def setUp(self):
        super().setUp()
        self.api.objects = []
        self.manifest = []

    def delete(self, *keys):
        self.api.objects = [each for each in self.api.objects if key_of(each) not in keys]

    def run_hooks(self, revision, event):
        """Jobs are left out."""
        for hook in revision.hooks_of(event):
            self.delete(key_of(hook))
            if "hook-succeeded" not in annotation(hook, "helm.sh/hook-delete-policy"):
                self.api.objects.append(hook)

    def apply(self, revision, verb, fails=False, hooks=True):
        if hooks:
            self.run_hooks(revision, f"pre-{verb}")
        self.delete(*map(key_of, self.manifest))
        self.manifest = [each for each in revision.objects if not annotation(each, "helm.sh/hook")]
        self.api.objects += self.manifest
        if hooks and not fails:
            self.run_hooks(revision, f"post-{verb}")

    def upgrade(self, values, **how):
        revision = Rendered(values, result=self.render_upgrade(values))
        self.apply(revision, "upgrade", **how)
        return revision

    def environment(self, container):
        """The variables that are constants, or come from ConfigMaps."""
        maps = {each["metadata"]["name"]: each["data"]
                for each in self.api.objects if each["kind"] == "ConfigMap"}
        variables = {each["name"]: each["value"] for each in container["env"] if "value" in each}
        for each in container["env"]:
            source = each.get("valueFrom", {}).get("configMapKeyRef")
            if source and source["key"] in maps.get(source["name"], {}):
                variables[each["name"]] = maps[source["name"]][source["key"]]
        return variables


def run(command, variables):
    return subprocess.run([word.replace("$$", "$") for word in command], env=variables,
                          stdin=subprocess.DEVNULL, capture_output=True, text=True)


class Logins(RollbackTest):
    def roll_back(self, revision):
        """Returns the refusal, or nothing."""
        job = revision.hooks_of("pre-rollback")[0]
        self.assertEqual(key_of(job), ("Job", "kvorum-login"))
        (container,) = job["spec"]["template"]["spec"]["containers"]
        result = run(container["command"] + container["args"], self.environment(container))
        if result.returncode != 0:
            return result.stdout + result.stderr
        self.apply(revision, "rollback")
        return ""

    def test_an_old_login_is_refused(self):
        for old, new, reason in (
            ({}, {"auth": {"generation": 2}}, "its password"),
            ({"auth": {"password": "a"}}, {"auth": {"password": "b"}}, "its password"),
            ({}, {"auth": {"existingSecret": "own"}}, "its password"),
            ({"auth": {"existingSecret": "a"}}, {"auth": {"existingSecret": "b"}}, "its password"),
            ({"users": SHOP}, {"users": ["shop on >second ~* +@all"]}, "its users"),
            ({"users": SHOP}, {}, "its users"),
            ({"existingUsersSecret": "a"}, {"existingUsersSecret": "b"}, "its users"),
            ({"auth": {"enabled": False}}, {}, "auth.enabled=false"),
        ):
            with self.subTest((old, new)):
                first = self.upgrade(old)
                self.upgrade(new)
                self.assertIn(f"would bring back {reason}", self.roll_back(first))

    def test_a_rollback_that_lets_nobody_new_in_passes(self):
        for old, new in (
            ({"users": SHOP}, {"users": SHOP, "replicas": 5, "image": {"tag": "new"}}),
            ({}, {"users": SHOP}),
            ({}, {"auth": {"enabled": False}}),
            ({"auth": {"existingSecret": "a"}}, {"auth": {"existingSecret": "a"}, "shards": 2}),
        ):
            with self.subTest((old, new)):
                first = self.upgrade(old)
                self.upgrade(new)
                self.assertEqual(self.roll_back(first), "")

    def test_failed_upgrades_are_undone_up_to_the_last_successful_revision(self):
        first = self.upgrade({})
        good = self.upgrade({"auth": {"generation": 2}, "users": SHOP})
        failed = self.upgrade({"auth": {"generation": 3}}, fails=True)
        self.upgrade({"auth": {"generation": 4}}, fails=True)
        self.assertIn("refused", self.roll_back(first))
        self.assertEqual(self.roll_back(good), "")
        self.assertIn("refused", self.roll_back(failed))

    def test_a_change_is_final_once_any_upgrade_succeeds(self):
        for generation, steps in ((2, [{"fails": True}, {}]), (3, [{"hooks": False}])):
            before = self.upgrade({})
            for how in steps:
                self.upgrade({"auth": {"generation": generation}}, **how)
            self.assertIn("refused", self.roll_back(before))

    def test_the_operator_allows_one_rollback(self):
        first = self.upgrade({})
        second = self.upgrade({"auth": {"generation": 2}})
        self.assertIn("-n ns create configmap kvorum-login-undo --from-literal=allow=yes",
                      self.roll_back(first))
        self.api.objects.append({"apiVersion": "v1", "kind": "ConfigMap", "data": {"allow": "yes"},
                                 "metadata": {"name": "kvorum-login-undo"}})
        self.assertEqual(self.roll_back(first), "")
        self.assertIn("refused", self.roll_back(second))

    def test_an_unknown_login_counts_as_different(self):
        first = self.upgrade({})
        self.delete(("ConfigMap", "kvorum-login"))
        self.assertIn("unknown", self.roll_back(first))


class Health(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(self.server.status)
        self.end_headers()

    def log_message(self, *_):
        pass


class Readiness(RollbackTest):
    """The probe of node 1, which has no leader unless a test says so."""

    def setUp(self):
        super().setUp()
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.health = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Health))
        self.health.status = 503
        threading.Thread(target=self.health.serve_forever).start()
        self.addCleanup(self.health.shutdown)
        self.revision = self.upgrade({})
        self.apply(self.revision, "rollback")

    def port(self, state):
        """It is `up`, `down`, or `silent` because its queue of connections is full."""
        holder = self.enterContext(socket.socket())
        holder.bind(("127.0.0.1", 0))
        if state != "down":
            holder.listen(0)
        if state == "silent":
            self.enterContext(socket.create_connection(holder.getsockname()))
        return holder.getsockname()[1]

    def is_ready(self, *others, metrics_port=None):
        (self.folder / "peers").write_text(",".join(
            f"{number}=127.0.0.1:{self.port(state)}"
            for number, state in enumerate(("down", *others), 1)))
        local = {"9121": str(metrics_port or self.health.server_port),
                 "/run/kvorum/options/peers": f"{self.folder}/peers",
                 "/tmp/was-ready": f"{self.folder}/was-ready"}
        server = self.revision.server
        command = [local.get(word, word) for word in server["readinessProbe"]["exec"]["command"]]
        variables = {"POD_INDEX": "1", "PATH": f"{PROGRAMS}:{os.environ['PATH']}"}
        return run(command, self.environment(server) | variables).returncode == 0

    def test_a_rollback_goes_on_only_while_no_majority_can_form(self):
        for others, ready in (
            ("down down", True), ("down silent", True), ("down", True), ("up down down down", True),
            ("up down", False), ("up up", False), ("up up down down", False),
            ("silent silent", False), ("", False),
        ):
            with self.subTest(others):
                self.assertEqual(self.is_ready(*others.split()), ready)

    def test_a_node_that_does_not_run_is_not_ready(self):
        self.assertFalse(self.is_ready("down", "down", metrics_port=self.port("down")))

    def test_a_node_that_has_served_needs_a_leader(self):
        self.health.status = 200
        self.assertTrue(self.is_ready("up", "up"))
        self.health.status = 503
        self.assertFalse(self.is_ready("down", "down"))

    def test_the_next_upgrade_waits_for_a_leader_again(self):
        self.revision = self.upgrade({}, fails=True)
        self.assertFalse(self.is_ready("down", "down"))
        self.health.status = 200
        self.assertTrue(self.is_ready("up", "up"))


if __name__ == "__main__":
    if not shutil.which("helm"):
        print("there is no helm in PATH")
        sys.exit(SKIPPED)
    unittest.main()
