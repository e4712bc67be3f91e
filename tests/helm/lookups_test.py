"""The chart's refusals that depend on what is installed, against a small Kubernetes API."""

import http.server
import json
import os
import shutil
import sys
import tempfile
import threading
import unittest
from pathlib import Path
from unittest import mock

from chart_test import CHART, SKIPPED, Rendered, annotation, helm
from parent_chart import parent_chart

KINDS = {
    "/api/v1": ["ConfigMap", "Secret", "Pod", "Service", "PersistentVolumeClaim"],
    "/apis/apps/v1": ["StatefulSet"],
    "/apis/batch/v1": ["Job"],
    "/apis/policy/v1": ["PodDisruptionBudget"],
}
DISCOVERY = {
    "/version": {"major": "1", "minor": "30", "gitVersion": "v1.30.0"},
    "/api": {"versions": ["v1"]},
    "/apis": {"groups": [
        {"name": name, "versions": [{"groupVersion": f"{name}/v1", "version": "v1"}]}
        for name in ("apps", "batch", "policy")]},
    **{path: {"groupVersion": path.split("/", 2)[2], "resources": [
        {"name": f"{kind.lower()}s", "kind": kind, "namespaced": True} for kind in kinds]}
       for path, kinds in KINDS.items()},
}


class Api(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        path = self.path.partition("?")[0]
        body = DISCOVERY.get(path) or self.find(path.partition("/namespaces/ns/")[2])
        if body is None:
            return self.send_error(404)
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    def find(self, path):
        plural, _, name = path.partition("/")
        items = [each for each in self.server.objects if f"{each['kind'].lower()}s" == plural]
        if not name:
            return {"apiVersion": "v1", "kind": "List", "items": items}
        return next((each for each in items if each["metadata"]["name"] == name), None)

    def log_message(self, *_):
        pass


class ApiTest(unittest.TestCase):
    def setUp(self):
        self.api = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Api))
        threading.Thread(target=self.api.serve_forever).start()
        self.addCleanup(self.api.shutdown)
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.enterContext(mock.patch.dict(os.environ, KUBECACHEDIR=folder))
        self.config = Path(folder) / "config"
        self.config.touch(0o600)
        server = f"http://127.0.0.1:{self.api.server_port}"
        self.config.write_text(json.dumps({
            "current-context": "test", "clusters": [{"name": "api", "cluster": {"server": server}}],
            "contexts": [{"name": "test", "context": {"cluster": "api"}}]}))

    def render_upgrade(self, values, chart=CHART):
        return helm(values, "template", "kvorum", "--is-upgrade", "--dry-run=server",
                    "--disable-openapi-validation", f"--kubeconfig={self.config}", chart=chart)


class InstalledTest(ApiTest):
    def install(self, values, ready, chart=CHART):
        rendered = Rendered(values, chart=chart)
        for each in rendered.all("StatefulSet"):
            each["status"] = {"readyReplicas": ready}
        self.api.objects = [each for each in rendered.objects
                            if not annotation(each, "helm.sh/hook")]

    def refusal(self, values, chart=CHART):
        """Empty if the upgrade is accepted."""
        result = self.render_upgrade(values, chart)
        return result.stderr if result.returncode else ""

    def add_claim(self, pod, year):
        self.api.objects.append({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {
            "name": f"data-{pod}", "creationTimestamp": f"{year}-01-01T00:00:00Z"}})

    def add_claims(self, *years):
        for number, year in enumerate(years, 1):
            self.add_claim(f"kvorum-{number}", year)


class Lookups(InstalledTest):
    def test_growing_over_older_claims_is_refused(self):
        self.install({"replicas": 1}, ready=1)
        self.add_claims(2026, 2025, 2025)
        self.assertIn("another cluster: data-kvorum-2, data-kvorum-3.", self.refusal({}))
        self.assertEqual(self.refusal({"replicas": 1}), "")
        self.assertEqual(self.refusal({"checks": {"volumes": False}}), "")

    def test_older_claims_may_bring_back_a_majority(self):
        self.install({"replicas": 1}, ready=0)
        self.add_claims(2026, 2025, 2025)
        self.assertEqual(self.refusal({}), "")

    def test_a_deleted_list_of_peers_is_not_taken_for_one_node(self):
        self.install({}, ready=3)
        self.add_claims(2026, 2025, 2025)
        self.api.objects = [each for each in self.api.objects if each["kind"] != "ConfigMap"]
        self.assertEqual(self.refusal({}), "")

    def test_claims_that_a_shrink_has_left_are_used_again(self):
        self.install({}, ready=3)
        self.add_claims(2026, 2025, 2026, 2025, 2025)
        self.assertEqual(self.refusal({"replicas": 5}), "")

    def test_a_subchart_keeps_its_name_and_may_get_a_second_copy(self):
        self.install({}, ready=3, chart=parent_chart(self, CHART, cache={}))
        other = {"nameOverride": "other"}
        self.assertIn("cannot rename kvorum to kvorum-other",
                      self.refusal({}, parent_chart(self, CHART, cache=other)))
        self.assertEqual(self.refusal({}, parent_chart(self, CHART, cache={}, queue=other)), "")


if __name__ == "__main__":
    if not shutil.which("helm"):
        print("there is no helm in PATH")
        sys.exit(SKIPPED)
    unittest.main()
