"""The chart's witness: its objects, its refusals, and its Jobs against a small Kubernetes API."""

import http.server
import json
import os
import shutil
import ssl
import subprocess
import sys
import tempfile
import threading
import unittest
from pathlib import Path

from chart_test import (CHART, EVERYTHING, POD_NAME, ROOT, SKIPPED, Rendered, arguments_of, helm,
                        selects)
from hooks_test import RESTART, environment
from lookups_test import InstalledTest
from parent_chart import parent_chart

ON = {"witness": {"enabled": True}}
POD = "kvorum-witness-100"


def pods_of(chart):
    """The pods that the StatefulSets would create, by name."""
    pods = {}
    for each in chart.all("StatefulSet"):
        spec = each["spec"]
        for number in range(spec["replicas"]):
            name = f"{each['metadata']['name']}-{spec['ordinals']['start'] + number}"
            labels = {**spec["template"]["metadata"]["labels"], POD_NAME: name}
            pods[name] = {"metadata": {"labels": labels}}
    return pods


def selected(chart, selector):
    def matches(pod):
        return selects(selector["matchLabels"], pod) and all(
            each["operator"] == "In" and pod["metadata"]["labels"][each["key"]] in each["values"]
            for each in selector.get("matchExpressions", []))

    return {name for name, pod in pods_of(chart).items() if matches(pod)}


def behind(chart, service):
    return selected(chart, {"matchLabels": service["spec"]["selector"]})


def size_of(chart):
    return witness_of(chart)["volumeClaimTemplates"][0]["spec"]["resources"]["requests"]["storage"]


def witness_of(chart):
    return chart.one("StatefulSet", "kvorum-witness")["spec"]


class Objects(unittest.TestCase):
    def test_lint_finds_nothing(self):
        for values in (ON, {**EVERYTHING, **ON, "shards": 3}):
            result = helm(values, "lint", "--strict")
            self.assertEqual(result.returncode, 0, result.stdout + result.stderr)

    def test_without_the_value_nothing_mentions_it(self):
        for witness in (None, {"enabled": False, "nodeSelector": {"site": "c"}}):
            self.assertNotIn("witness", json.dumps(Rendered({"witness": witness}).objects))

    def test_it_is_one_of_the_replicas_and_has_the_highest_id(self):
        chart = Rendered(ON)
        self.assertEqual(list(pods_of(chart)), ["kvorum-1", "kvorum-2", POD])
        self.assertEqual(chart.one("ConfigMap", "kvorum-peers")["data"]["peers"],
                         "1=kvorum-1.ns.svc:6379,2=kvorum-2.ns.svc:6379,"
                         "100=kvorum-witness.ns.svc:6379")
        self.assertEqual(behind(chart, chart.one("Service", "kvorum-witness")), {POD})
        self.assertEqual(set(chart.flags_of("kvorum-witness")) ^ set(chart.flags),
                         {"--witness=yes"})

    def test_switching_and_resizing_restart_no_pod(self):
        self.assertEqual(Rendered(ON).template, Rendered({}).template)
        self.assertEqual(witness_of(Rendered({**ON, "replicas": 5, "shards": 3})),
                         witness_of(Rendered({**ON, "shards": 1})))

    def test_it_is_in_the_budget_the_policy_and_the_monitor_but_gets_no_clients(self):
        values = {**EVERYTHING, **ON}
        for shards, folder in ((0, CHART), (2, CHART), (2, parent_chart(self, CHART, cache={}))):
            own = {**values, "shards": shards}
            chart = Rendered(own if folder == CHART else {"cache": own}, chart=folder)
            pods = set(pods_of(chart))
            self.assertEqual(behind(chart, chart.one("Service", "kvorum")),
                             {pod for pod in pods if "witness" not in pod})
            self.assertEqual(selected(chart, chart.one("NetworkPolicy")["spec"]["podSelector"]),
                             pods)
            for budget in chart.all("PodDisruptionBudget"):
                name = budget["metadata"]["name"]
                members = {f"{name}-{each}" for each in (1, 2, 3, 4, "witness-100")}
                self.assertEqual(selected(chart, budget["spec"]["selector"]), members)
                monitor = chart.one("ServiceMonitor", name)["spec"]["selector"]["matchLabels"]
                self.assertCountEqual([pod for each in chart.all("Service")
                                       if selects(monitor, each) for pod in behind(chart, each)],
                                      members)

    def test_it_keeps_away_from_the_data_nodes_of_its_shard(self):
        chart = Rendered({**ON, "shards": 2})
        pod = chart.one("StatefulSet", "kvorum-shard2-witness")["spec"]["template"]["spec"]
        (term,) = pod["affinity"]["podAntiAffinity"][
            "requiredDuringSchedulingIgnoredDuringExecution"]
        self.assertEqual(selected(chart, term["labelSelector"]),
                         {"kvorum-shard2-1", "kvorum-shard2-2"})

    def test_its_memory_is_small_whatever_the_data_nodes_have(self):
        for values, limit in (
            ({**ON, "resources": {"limits": {"memory": "8Gi"}}}, "256Mi"),
            ({**ON, "archive": {"location": "s3:bucket"}}, "256Mi"),
            ({"witness": {"enabled": True, "resources": {"limits": {"memory": "1Gi"}}}}, "1Gi"),
        ):
            (server,) = witness_of(Rendered(values))["template"]["spec"]["containers"]
            self.assertEqual(server["resources"], {"limits": {"memory": limit},
                                                   "requests": {"cpu": "100m", "memory": limit}})

    def test_its_volume_is_twice_that_of_a_data_node(self):
        for size, twice in ("10Gi", "20Gi"), ("1.25Ti", "2.5Ti"), ("10737418240", "21474836480"):
            self.assertEqual(size_of(Rendered({**ON, "persistence": {"size": size}})), twice)

    def test_its_placement_and_volume_default_to_those_of_the_data_nodes(self):
        common = {"nodeSelector": {"size": "large"}, "tolerations": [{"operator": "Exists"}],
                  "persistence": {"size": "50Gi", "storageClass": "fast"}}
        chart = Rendered({**common, "witness": {"enabled": True, "nodeSelector": {"site": "c"},
                                                "persistence": {"storageClass": "far"}}})
        pod = witness_of(chart)["template"]["spec"]
        self.assertEqual((pod["nodeSelector"], pod["tolerations"]),
                         ({"site": "c"}, common["tolerations"]))
        claim = witness_of(chart)["volumeClaimTemplates"][0]["spec"]
        self.assertEqual((claim["storageClassName"], claim["resources"]["requests"]["storage"]),
                         ("far", "100Gi"))
        self.assertEqual(chart.template, Rendered(common).template)
        for job in chart.all("Job"):
            self.assertEqual(job["spec"]["template"]["spec"]["nodeSelector"], {"size": "large"})

    def test_only_a_hook_restarts_it_and_has_the_rights_by_then(self):
        chart = Rendered(ON)
        self.assertEqual(witness_of(chart)["updateStrategy"], {"type": "OnDelete"})
        for event in "post-upgrade", "post-rollback":
            hooks = [(each["kind"], each["metadata"]["name"].removeprefix("kvorum-witness-"))
                     for each in chart.hooks_of(event)]
            order = [hooks.index(each)
                     for each in (("Role", "hook"), ("RoleBinding", "hook"), ("Job", "restart"))]
            self.assertEqual(order, sorted(order))
            self.assertEqual(chart.job("witness-restart")["spec"]["serviceAccountName"],
                             chart.one("ServiceAccount")["metadata"]["name"])

    def test_its_settings_are_tried_when_it_is_added_or_changed(self):
        pod = Rendered(ON).job("witness-settings")
        self.assertIn("--witness=yes", arguments_of(pod))
        for installed, same in (({}, False), ({**ON, **RESTART}, False), (ON, True)):
            variables = environment(pod["spec"]["containers"][0], installed)
            self.assertEqual(variables.get("INSTALLED_PODS") == variables["WANTED_PODS"], same)
            self.assertEqual((variables["POD_INDEX"], variables["MEMORY_LIMIT"]),
                             ("3", str(256 << 20)))

    def test_long_names_fit_and_stay_distinct(self):
        chart = Rendered({**ON, "shards": 2}, "r" * 53)
        names = [(each["kind"], each["metadata"]["name"]) for each in chart.objects]
        self.assertEqual(len(names), len(set(names)))
        for kind, name in names:
            self.assertLessEqual(len(name), 52 if kind == "StatefulSet" else 63)

    def test_what_cannot_work_is_refused(self):
        for values, reason in (
            ({**ON, "replicas": 2}, "needs two data nodes"),
            ({**ON, "replicas": 101}, "has the id 100"),
            ({**ON, "settings": {"divergence": "merge"}}, "no keys to merge"),
            ({**ON, "settings": {"region-join": "a.example:6379"}}, "A region cannot"),
            ({**ON, "shards": 2, "shardSettings": {"2": {"region-join": ["a:1"]}}}, "A region"),
            ({"settings": {"witness": True}}, "use the value witness.enabled"),
            ({"witness": {"enable": True}}, "enable"),
        ):
            with self.subTest(values):
                result = helm(values, "template", "kvorum")
                self.assertNotEqual(result.returncode, 0)
                self.assertIn(reason, result.stderr)

    def test_a_copy_cannot_have_its_name(self):
        parent = parent_chart(self, CHART, cache={}, queue={"nameOverride": "kvorum-witness"})
        self.assertEqual(helm({}, "template", "shop", chart=parent).returncode, 0)
        self.assertIn("would have objects of the same name",
                      helm({"cache": ON}, "template", "shop", chart=parent).stderr)


class Upgrades(InstalledTest):
    def test_no_upgrade_both_adds_and_removes_a_node(self):
        four = {**ON, "replicas": 4}
        for installed, wanted, advice in (
            ({}, ON, "witness.enabled=true and replicas=4, then set replicas=3"),
            (ON, {}, "replicas=4, then set witness.enabled=false and replicas=3"),
            ({}, four, ""), (four, ON, ""), (ON, four, ""), (four, {}, ""),
            ({"replicas": 1}, ON, ""), (ON, {"replicas": 2}, ""),
        ):
            with self.subTest(installed=installed, wanted=wanted):
                self.install(installed, ready=1)
                refusal = self.refusal(wanted)
                self.assertIn(advice, refusal)
                self.assertEqual(bool(refusal), bool(advice), refusal)

    def test_its_volume_cannot_change(self):
        self.install(ON, ready=1)
        self.assertIn("keep witness.persistence at", self.refusal(
            {"witness": {"enabled": True, "persistence": {"size": "30Gi"}}}))

    def test_an_installed_volume_stays_smaller_than_the_default(self):
        self.install({"witness": {"enabled": True, "persistence": {"size": "10Gi"}}}, ready=1)
        self.assertEqual(size_of(Rendered(ON, result=self.render_upgrade(ON))), "10Gi")

    def test_it_is_not_added_over_an_older_claim(self):
        self.install({"replicas": 2}, ready=2)
        self.add_claims(2026, 2026)
        self.add_claim(POD, 2025)
        self.assertIn(f"another cluster: data-{POD}.", self.refusal(ON))

    def test_tls_waits_until_it_has_restarted(self):
        accept, peers = ({**ON, "tls": {"secretName": "tls", "mode": mode}}
                         for mode in ("accept", "peers"))
        self.install(accept, ready=1)
        self.assertIn(f"{POD} has not restarted", self.refusal(peers))
        self.assertEqual(self.refusal(accept), "")
        for each in self.api.objects:
            each.get("status", {})["updatedReplicas"] = 1
        self.assertEqual(self.refusal(peers), "")


def status(wanted, updated, ready, generation=2):
    """Like Kubernetes, leaves out the counts that are 0."""
    counts = {"observedGeneration": 2, "replicas": wanted, "readyReplicas": ready,
              "updatedReplicas": updated, "availableReplicas": ready}
    return {"metadata": {"generation": generation}, "spec": {"replicas": wanted},
            "status": {name: count for name, count in counts.items() if count}}


class Api(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        found = self.server.sets.get(self.path.rpartition("/namespaces/ns/statefulsets/")[2])
        self.answer(200 if found else 404, found or {"message": "not found"})

    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.server.replacement is None:
            return self.answer(429, {"message": "the disruption budget forbids it"})
        self.server.evicted.append((self.path, body["metadata"]["name"]))
        self.server.sets["kvorum-witness"] = self.server.replacement
        self.answer(201, {})

    def answer(self, code, body):
        self.send_response(code if self.headers["Authorization"] == "Bearer token" else 401)
        self.end_headers()
        self.wfile.write(json.dumps(body, separators=(",", ":")).encode())

    def log_message(self, *_):
        pass


class Jobs(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.write_certificate(self.folder)
        (self.folder / "token").write_text("token")
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.folder / "node.crt", self.folder / "node.key")
        self.api = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Api))
        self.api.socket = context.wrap_socket(self.api.socket, server_side=True)
        self.api.replacement = status(1, 1, 1)
        threading.Thread(target=self.api.serve_forever).start()
        self.addCleanup(self.api.shutdown)

    def write_certificate(self, folder):
        subprocess.run([ROOT / "scripts/certificates", "--dir", folder, "kubernetes.default.svc"],
                       capture_output=True, check=True)

    def run_job(self, data, witness, **variables):
        """Returns whether the Job has succeeded, and its log."""
        self.api.sets, self.api.evicted = {"kvorum": data, "kvorum-witness": witness}, []
        chart = Rendered({**ON, "hookTimeoutSeconds": 2})
        (container,) = chart.job("witness-restart")["spec"]["containers"]
        command = [word.replace("$$", "$").replace("/run/kvorum/account", str(self.folder))
                   for word in container["command"] + container["args"]]
        result = subprocess.run(command, capture_output=True, text=True, timeout=60, env={
            **environment(container, None), "PATH": os.environ["PATH"], **variables,
            "KUBERNETES_SERVICE_HOST": "127.0.0.1",
            "KUBERNETES_SERVICE_PORT": str(self.api.server_port)})
        self.assertEqual(result.stderr, "")
        return result.returncode == 0, result.stdout

    def test_the_witness_is_evicted_once_after_the_data_nodes(self):
        passed, log = self.run_job(status(2, 2, 2), status(1, 0, 1))
        self.assertTrue(passed, log)
        self.assertEqual(self.api.evicted, [(f"/api/v1/namespaces/ns/pods/{POD}/eviction", POD)])

    def test_the_witness_stays_while_the_data_nodes_restart(self):
        for data in (status(2, 1, 2), status(2, 2, 1), status(2, 2, 2, generation=3), None):
            passed, log = self.run_job(data, status(1, 0, 1))
            self.assertEqual((passed, self.api.evicted), (False, []), log)

    def test_an_unchanged_witness_is_left_alone_and_a_new_one_is_awaited(self):
        for is_new, passes in (("no", True), ("yes", False)):
            passed, log = self.run_job(status(2, 2, 2), status(1, 1, 0), IS_NEW=is_new)
            self.assertEqual((passed, self.api.evicted), (passes, []), log)

    def test_a_failed_restart_says_why(self):
        for replacement, reason in ((None, "the disruption budget forbids it"),
                                    (status(1, 0, 1), f"{POD} is not ready"),
                                    (status(1, 1, 0), f"{POD} is not ready")):
            self.api.replacement = replacement
            passed, log = self.run_job(status(2, 2, 2), status(1, 0, 1))
            self.assertFalse(passed)
            self.assertRegex(log, f"failed: .*{reason}")
            self.assertLessEqual(len(self.api.evicted), 1)

    def test_an_api_with_another_authority_is_not_trusted(self):
        self.write_certificate(self.folder / "other")
        shutil.copy(self.folder / "other/ca.crt", self.folder)
        passed, log = self.run_job(status(2, 2, 2), status(1, 1, 1))
        self.assertFalse(passed)
        self.assertIn("verify", log)


if __name__ == "__main__":
    if not shutil.which("helm"):
        print("there is no helm in PATH")
        sys.exit(SKIPPED)
    unittest.main()
