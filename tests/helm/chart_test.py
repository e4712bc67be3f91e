"""Lints and renders the Helm chart. What needs a running cluster is in tests/kubernetes."""

import base64
import json
import os
import shutil
import subprocess
import sys
import unittest
from pathlib import Path

import yaml

from parent_chart import parent_chart

ROOT = Path(__file__).resolve().parents[2]
CHART = ROOT / "packaging/helm/kvorum"
SKIPPED = 77
POD_NAME = "statefulset.kubernetes.io/pod-name"
EVERYTHING = {
    "replicas": 5,
    "imagePullSecrets": [{"name": "registry"}],
    "users": ["shop on >secret ~shop:* +@all"],
    "tls": {"secretName": "certificate"},
    "archive": {"location": "s3:bucket/shop", "envSecret": "rclone", "restoreFrom": "s3:old"},
    "settings": {"maxmemory-policy": "allkeys-lru"},
    "secretSettings": "more",
    "serviceMonitor": {"enabled": True, "labels": {"release": "prometheus"}},
    "prometheusRule": {"enabled": True},
    "dashboard": {"enabled": True},
    "networkPolicy": {"enabled": True, "clients": [], "metrics": []},
    "nodeSelector": {"disk": "fast"},
    "tolerations": [{"operator": "Exists"}],
    "priorityClassName": "high",
    "serviceAccountName": "archiver",
    "podLabels": {"team": "shop", "app.kubernetes.io/component": "node"},
    "podAnnotations": {"note": "text"},
    "extraVolumes": [{"name": "more", "emptyDir": {}}],
    "extraVolumeMounts": [{"name": "more", "mountPath": "/more"}],
    "extraEnv": [{"name": "TZ", "value": "UTC"}],
}
SHARDED = {**EVERYTHING, "shards": 3, "replicas": 2}


def helm(values, *arguments, chart=CHART):
    command = ["helm", *arguments, chart, "--kube-version=1.30.0", "--namespace=ns", "--values=-"]
    return subprocess.run(command, input=json.dumps(values), capture_output=True, text=True)


class Rendered:
    def __init__(self, values, release="kvorum", chart=CHART, result=None):
        """Takes helm's `result`, if the caller has run it."""
        result = result or helm(values, "template", release, chart=chart)
        assert result.returncode == 0, result.stderr
        self.objects = [each for each in yaml.safe_load_all(result.stdout) if each]
        self.template = self.all("StatefulSet")[0]["spec"]["template"]
        self.server = self.template["spec"]["containers"][0]
        self.flags = self.server["args"]
        self.hooks = [self.jobs("members")[0], self.all("Pod")[0], *self.jobs("shrink")]

    def jobs(self, subcommand):
        pods = [each["spec"]["template"] for each in self.all("Job")]
        return [pod for pod in pods if arguments_of(pod)[0] == subcommand]

    def job(self, name):
        return self.one("Job", f"kvorum-{name}")["spec"]["template"]

    def hooks_of(self, event):
        """In the order in which helm runs them."""
        hooks = [each for each in self.objects
                 if event in annotation(each, "helm.sh/hook").split(",")]
        return sorted(hooks, key=lambda each: (int(annotation(each, "helm.sh/hook-weight")),
                                               each["metadata"]["name"]))

    def flags_of(self, name):
        return arguments_of(self.one("StatefulSet", name)["spec"]["template"])

    def all(self, kind):
        return [each for each in self.objects if each["kind"] == kind]

    def one(self, kind, name=None):
        (found,) = [each for each in self.all(kind) if name in (None, each["metadata"]["name"])]
        return found


def annotation(target, name):
    return target["metadata"].get("annotations", {}).get(name, "")


def arguments_of(pod):
    return pod["spec"]["containers"][0]["args"]


def selects(selector, target):
    return selector.items() <= target["metadata"]["labels"].items()


def option_sources(pod):
    (volume,) = [each for each in pod["spec"]["volumes"] if each["name"] == "options"]
    return [source for each in volume["projected"]["sources"] for source in each.values()]


class Chart(unittest.TestCase):
    def test_lint_finds_nothing(self):
        for values in ({}, {"trial": True, "replicas": 1}, EVERYTHING, SHARDED):
            result = helm(values, "lint", "--strict")
            self.assertEqual(result.returncode, 0, result.stdout + result.stderr)

    def test_version_is_the_projects(self):
        chart = yaml.safe_load((CHART / "Chart.yaml").read_text())
        version = os.environ.get("KVORUM_VERSION", chart["version"])
        self.assertEqual((chart["version"], chart["appVersion"]), (version, version))

    def test_every_peer_has_a_service_for_its_pod(self):
        chart = Rendered({"replicas": 2})
        peers = "1=kvorum-1.ns.svc:6379,2=kvorum-2.ns.svc:6379"
        self.assertEqual(chart.one("ConfigMap", "kvorum-peers")["data"], {"peers": peers})
        self.assertEqual(chart.hooks[0]["spec"]["containers"][0]["args"][-1], peers)
        for number in "12":
            service = chart.one("Service", f"kvorum-{number}")["spec"]
            self.assertEqual(service["selector"][POD_NAME], f"kvorum-{number}")
            self.assertTrue(service["publishNotReadyAddresses"])

    def test_replicas_and_secrets_restart_no_pod(self):
        changed = {"replicas": 5, "auth": {"password": "new", "generation": 2}}
        self.assertEqual(Rendered({}).template, Rendered(changed).template)

    def test_changed_users_restart_the_pods(self):
        chart = Rendered({"users": ["a on >1", "user b on >2"]})
        aclfile = chart.one("Secret", "kvorum-users")["data"]["aclfile"]
        self.assertEqual(base64.b64decode(aclfile), b"user a on >1\nuser b on >2\n")
        self.assertNotEqual(chart.template, Rendered({"users": ["a on >1"]}).template)

    def test_secrets_are_generated_unless_given(self):
        first, second = (Rendered({"auth": {"password": "p"}}).one("Secret", "kvorum")
                         for _ in range(2))
        self.assertEqual(base64.b64decode(first["data"]["requirepass"]), b"p")
        self.assertNotEqual(first["data"]["cluster-secret"], second["data"]["cluster-secret"])

    def test_existing_secret_makes_rendering_repeatable(self):
        values = {"auth": {"existingSecret": "own", "passwordKey": "p", "clusterSecretKey": "c"}}
        chart = Rendered(values)
        self.assertEqual(chart.objects, Rendered(values).objects)
        source = option_sources(chart.template)[0]
        self.assertEqual(source["name"], "own")
        self.assertEqual({item["path"]: item["key"] for item in source["items"]},
                         {"requirepass": "p", "cluster-secret": "c"})

    def test_only_hooks_start_without_their_options(self):
        chart = Rendered(EVERYTHING)
        self.assertEqual([each["optional"] for each in option_sources(chart.template)], [False] * 3)
        self.assertEqual([each["optional"] for each in option_sources(chart.hooks[0])], [True] * 3)
        for pod, optional in ((chart.template, False), (chart.hooks[0], True)):
            (tls,) = [each for each in pod["spec"]["volumes"] if each["name"] == "tls"]
            self.assertEqual(tls["secret"]["optional"], optional)

    def test_hooks_match_only_the_network_policy(self):
        chart = Rendered(EVERYTHING)
        selectors = [each["spec"]["selector"] for each in chart.all("Service")]
        for kind in ("PodDisruptionBudget", "StatefulSet", "ServiceMonitor"):
            selectors.append(chart.one(kind)["spec"]["selector"]["matchLabels"])
        (rule,) = chart.one("NetworkPolicy")["spec"]["ingress"]
        (admitted,) = rule["from"]
        for hook in chart.hooks:
            self.assertEqual([each for each in selectors if selects(each, hook)], [])
        for pod in (*chart.hooks, chart.template):
            self.assertTrue(selects(admitted["podSelector"]["matchLabels"], pod))

    def test_every_mount_has_a_volume(self):
        claim = {"archive": {"existingClaim": "backups", "location": "shop"},
                 "existingUsersSecret": "users"}
        for chart in map(Rendered, ({}, EVERYTHING, claim)):
            for pod in (chart.template, *chart.hooks, chart.job("settings")):
                mounts = {each["name"] for each in pod["spec"]["containers"][0]["volumeMounts"]}
                volumes = {each["name"] for each in pod["spec"]["volumes"]}
                self.assertEqual(mounts - {"data"}, volumes - {"data"})

    def test_only_a_trial_shares_machines(self):
        for trial in (False, True):
            spreading = Rendered({"trial": trial}).template["spec"]["affinity"]["podAntiAffinity"]
            self.assertEqual("requiredDuringSchedulingIgnoredDuringExecution" in spreading,
                             not trial)

    def test_memory_request_and_flag_follow_the_limit(self):
        for values, request, limit in (
            ({}, "1Gi", "1Gi"),
            ({"trial": True}, "256Mi", "256Mi"),
            ({"trial": True, "archive": {"location": "s3:bucket"}}, "512Mi", "512Mi"),
            ({"trial": True, "resources": {"limits": {"memory": "4Gi"}}}, "4Gi", "4Gi"),
            ({"resources": {"requests": {"memory": "2Gi"}}}, "2Gi", None),
        ):
            chart = Rendered(values)
            self.assertEqual(chart.server["resources"]["requests"]["memory"], request)
            self.assertEqual(chart.server["resources"]["limits"].get("memory"), limit)
            self.assertEqual("--memory-limit=$(MEMORY_LIMIT)" in chart.flags, bool(limit))

    def test_tls_stages(self):
        for mode, between_nodes, only in (
            ("accept", False, False), ("peers", True, False), ("only", True, True)
        ):
            chart = Rendered({"tls": {"secretName": "certificate", "mode": mode}})
            self.assertIn("--tls-auth-clients=yes", chart.flags)
            self.assertEqual("--tls-replication=yes" in chart.flags, between_nodes)
            self.assertEqual("--port=0" in chart.flags, only)
            for hook in chart.hooks:
                arguments = hook["spec"]["containers"][0]["args"]
                self.assertEqual("kvorum.ns.svc" in arguments, between_nodes)

    def test_archive_in_a_claim_is_restored_until_an_lsn(self):
        archive = {"existingClaim": "backups", "location": "kvorum", "restoreFrom": "kvorum",
                   "restoreUntil": 12000000}
        self.assertEqual(Rendered({"archive": archive}).flags[-3:], [
            "--archive=/archive/kvorum", "--restore-from=/archive/kvorum",
            "--restore-until=12000000"])

    def test_a_copy_for_tests_does_not_write_to_its_archive(self):
        flags = Rendered({"archive": {"restoreFrom": "s3:shop"}}).flags
        self.assertEqual([each for each in flags if "s3:" in each], ["--restore-from=s3:shop"])
        flags = Rendered({"archive": {"existingClaim": "backups", "restoreFrom": "kvorum"}}).flags
        self.assertEqual([each for each in flags if "archive" in each],
                         ["--restore-from=/archive/kvorum"])

    def test_pods_can_be_fitted_to_a_platform(self):
        chart = Rendered({"podSecurityContext": {"runAsUser": None},
                          "podAnnotations": {"sidecar": "yes"},
                          "hookAnnotations": {"sidecar": "no"}})
        pods = (chart.template, *chart.hooks)
        self.assertEqual([pod["metadata"]["annotations"]["sidecar"] for pod in pods],
                         ["yes", "no", "no", "no", "no"])
        for pod in pods:
            self.assertNotIn("runAsUser", pod["spec"]["securityContext"])
            self.assertTrue(pod["spec"]["securityContext"]["runAsNonRoot"])

    def test_settings_become_flags(self):
        settings = {"a": 10000000000, "b": False, "c": "", "d": ["x", 1000000], "e": None, "f": 0,
                    "g": [["KEYS", ""], ["DEBUG", "d"]], "h": [], "i": "$(POD_INDEX)"}
        usual = len(Rendered({}).flags)
        self.assertEqual(Rendered({"settings": settings}).flags[usual:], [
            "--a=10000000000", "--b=no", "--c=", "--d", "x", "1000000", "--f=0",
            "--g", "KEYS", "", "--g", "DEBUG", "d", "--i=$$(POD_INDEX)"])

    def test_settings_cannot_repeat_a_flag_of_the_chart(self):
        for flag in Rendered({**EVERYTHING, "settings": {}}).flags:
            name = flag[2:].partition("=")[0]
            result = helm({"settings": {name: "1"}}, "template", "kvorum")
            self.assertIn(f"settings.{name} is set by the chart", result.stderr)

    def test_wrong_values_are_refused_with_a_reason(self):
        for values, reason in (
            ({"replica": 3}, "replica"),
            ({"settings": {"maxmemory": 100}}, "add a unit"),
            ({"shardSettings": {"1": {"maxmemory": "4096"}}}, "add a unit"),
            ({"replicas": 1, "settings": {"write-quorum": 2}}, "can never be reached"),
            ({"resources": {"limits": {"memory": "1gb"}}}, "no amount of memory"),
            ({"readinessProbe": {"enabled": False}}, "cannot be turned off"),
            ({"auth": {"enabled": False, "password": "p"}}, "has no effect"),
            ({"replicas": 0}, "replicas"),
            ({"shards": 2, "persistence": {"deleteWithRelease": True}}, "could delete keys"),
            ({"shards": 129}, "shards"),
            ({"shards": 2, "archive": {"restoreFrom": "s3:b", "restoreUntil": 5}}, "is a time"),
            ({"shards": 2, "settings": {"shard-tls": True}}, "is set by the chart"),
            ({"shardSettings": {"2": {"port": 1}}}, "is set by the chart"),
            ({"tls": {"secret": "x"}}, "secret"),
            ({"tls": {"mode": "on"}}, "mode"),
            ({"users": ["default off"]}, "the user default"),
            ({"users": ["a on", " user  default nopass"]}, "the user default"),
            ({"users": ["a on\nuser default off"]}, "users"),
            ({"users": ["a on"], "existingUsersSecret": "x"}, "either users or"),
            ({"auth": {"password": "p", "existingSecret": "x"}}, "either auth.password or"),
            ({"archive": {"restoreFrom": "shop"}}, "restoreFrom is a directory"),
            ({"archive": {"location": "s3:b", "restoreUntil": 5}}, "needs archive.restore"),
            ({"archive": {"existingClaim": "x"}}, "needs archive.location"),
            ({"archive": {"location": "/backups"}}, "needs archive.existingClaim"),
            ({"archive": {"location": "s3:b", "existingClaim": "x"}}, "not a remote"),
        ):
            with self.subTest(values):
                result = helm(values, "template", "kvorum")
                self.assertNotEqual(result.returncode, 0)
                self.assertIn(reason, result.stderr)

    def test_long_release_names_fit_and_stay_distinct(self):
        charts = [Rendered(SHARDED, "r" * 52 + last) for last in "ab"]
        names = [{each["metadata"]["name"] for each in chart.objects} for chart in charts]
        self.assertEqual(names[0] & names[1], set())
        self.assertLessEqual(max(map(len, names[0])), 63)
        shards = {each["metadata"]["name"] for each in charts[0].all("StatefulSet")}
        self.assertEqual(list(map(len, shards)), [52] * 3)

    def test_each_node_is_scraped_once_in_a_kvorum_job(self):
        chart = Rendered({**EVERYTHING, "fullnameOverride": "cache"})
        monitor = chart.one("ServiceMonitor")["spec"]
        scraped = [each["metadata"]["name"] for each in chart.all("Service")
                   if selects(monitor["selector"]["matchLabels"], each)]
        self.assertEqual(scraped, ["cache-nodes"])
        job = monitor["endpoints"][0]["relabelings"][0]
        self.assertEqual((job["targetLabel"], job["replacement"]), ("job", "kvorum/ns/cache"))

    def test_rules_and_dashboard_are_those_of_the_tree(self):
        chart = Rendered(EVERYTHING)
        self.assertEqual(chart.one("PrometheusRule")["spec"],
                         yaml.safe_load((ROOT / "monitoring/alerts.yml").read_text()))
        self.assertEqual(chart.one("ConfigMap", "kvorum-dashboard")["data"]["kvorum.json"],
                         (ROOT / "monitoring/grafana-dashboard.json").read_text())


class Copies(unittest.TestCase):
    def test_each_copy_selects_only_its_own_pods(self):
        for values in (EVERYTHING, SHARDED):
            copies = {name: {**values, "fullnameOverride": name} for name in ("cache", "queue")}
            chart = Rendered({}, chart=parent_chart(self, CHART, **copies))
            targets = [each["metadata"] for each in chart.all("Service")]
            selectors = [(each, each["spec"]["selector"]) for each in chart.all("Service")]
            for each in chart.all("StatefulSet"):
                pod = each["spec"]["template"]
                for number in range(1, values["replicas"] + 1):
                    name = f"{each['metadata']['name']}-{number}"
                    targets.append({"name": name,
                                    "labels": {**pod["metadata"]["labels"], POD_NAME: name}})
                apart = pod["spec"]["affinity"]["podAntiAffinity"]
                (term,) = apart["requiredDuringSchedulingIgnoredDuringExecution"]
                selectors.append((each, term["labelSelector"]["matchLabels"]))
            for kind, field in (("PodDisruptionBudget", "selector"), ("ServiceMonitor", "selector"),
                                ("NetworkPolicy", "podSelector")):
                selectors += [(one, one["spec"][field]["matchLabels"]) for one in chart.all(kind)]
            for owner, selector in selectors:
                found = {each["name"].split("-")[0] for each in targets
                         if selects(selector, {"metadata": each})}
                self.assertEqual(found, {owner["metadata"]["name"].split("-")[0]}, owner)

    def test_copies_with_one_name_are_refused(self):
        result = helm({}, "template", "shop", chart=parent_chart(self, CHART, cache={}, queue={}))
        self.assertIn("Two copies of the chart are named shop-kvorum", result.stderr)

    def test_a_copy_with_the_name_of_an_object_of_another_is_refused(self):
        for name in ("kvorum-2", "kvorum-users", "kvorum-shard2"):
            for cache, queue in (({}, {"nameOverride": name}), ({"nameOverride": name}, {})):
                parent = parent_chart(self, CHART, cache=cache, queue=queue)
                self.assertIn(f"The copies shop-kvorum and shop-{name} would",
                              helm({}, "template", "shop", chart=parent).stderr)

    def test_globals_may_have_the_forms_of_other_charts(self):
        chart = Rendered({"global": {"imageRegistry": {"a": "b"}, "imagePullSecrets": {"a": "b"}}})
        self.assertEqual(chart.template, Rendered({}).template)
        chart = Rendered({"global": {"imagePullSecrets": "a"}})
        self.assertEqual(chart.template["spec"]["imagePullSecrets"], [{"name": "a"}])

    def test_names_and_selectors_are_those_of_the_last_release(self):
        released = {"app.kubernetes.io/name": "kvorum", "app.kubernetes.io/instance": "kvorum",
                    "app.kubernetes.io/component": "node"}
        for folder in (CHART, parent_chart(self, CHART, cache={"commonLabels": {"a": "b"}})):
            spec = Rendered({}, chart=folder).one("StatefulSet", "kvorum")["spec"]
            self.assertEqual(spec["selector"], {"matchLabels": released})
        self.assertEqual(Rendered({}).one("Service", "kvorum")["spec"]["selector"], released)

    def test_a_parent_sets_the_registry_and_drops_the_security_context(self):
        parent = parent_chart(self, CHART, cache={"podSecurityContext": {"enabled": False}})
        shared = {"imageRegistry": "mirror.example", "imagePullSecrets": ["a", {"name": "b"}]}
        chart = Rendered({"global": shared}, chart=parent)
        for pod in (chart.template, *chart.hooks, chart.job("settings")):
            self.assertRegex(pod["spec"]["containers"][0]["image"], "^mirror.example/kvorum:")
            self.assertEqual(pod["spec"]["imagePullSecrets"], [{"name": "a"}, {"name": "b"}])
            self.assertEqual(pod["spec"]["securityContext"], {})


class UsualValues(unittest.TestCase):
    def test_image(self):
        digest = "sha256:" + "a" * 64
        for image, expected in (
            ({"registry": "a.example", "digest": digest}, f"a.example/kvorum:1@{digest}"),
            ({"registry": "a.example", "repository": "b.example/k"}, "b.example/k:1"),
        ):
            self.assertEqual(Rendered({"image": {**image, "tag": 1}}).server["image"], expected)

    def test_common_annotations_reach_every_object_and_replace_none(self):
        plain = Rendered(SHARDED)
        common = {"team": "shop", "kvorum/shards": "9"}
        chart = Rendered({**SHARDED, "commonAnnotations": common})
        for before, after in zip(plain.objects, chart.objects, strict=True):
            self.assertEqual(after["metadata"]["annotations"],
                             {**common, **before["metadata"].get("annotations", {})})
        self.assertEqual(chart.template, plain.template)

    def test_a_common_sync_wave_leaves_the_hooks_in_their_order(self):
        wave = "argocd.argoproj.io/sync-wave"
        for each in Rendered({**SHARDED, "commonAnnotations": {wave: "3"}}).objects:
            annotations = each["metadata"]["annotations"]
            self.assertNotEqual(wave in annotations, "helm.sh/hook-weight" in annotations)

    def test_the_overlap_of_passwords_restarts_no_pod(self):
        for seconds, text in ((None, None), (0, "0"), (600, "600")):
            chart = Rendered({"auth": {"overlapSeconds": seconds}})
            files = chart.one("ConfigMap", "kvorum-peers")["data"]
            self.assertEqual(files.get("requirepass-overlap"), text)
            self.assertEqual(chart.template, Rendered({}).template)

    def test_name_and_labels_reach_every_object(self):
        chart = Rendered({**SHARDED, "nameOverride": "db", "commonLabels": {"a": "b"}}, "shop")
        for each in chart.objects:
            self.assertRegex(each["metadata"]["name"], "^shop-db")
        for each in (*chart.objects, chart.template, *chart.hooks):
            self.assertTrue(selects({"a": "b"}, each))

    def test_placement_keeps_the_nodes_apart(self):
        affinity = {"nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": []}}
        chart = Rendered({"affinity": affinity, "topologySpreadConstraints": [{"maxSkew": 1}]})
        self.assertEqual(chart.template["spec"]["affinity"],
                         {**Rendered({}).template["spec"]["affinity"], **affinity})
        self.assertEqual(chart.hooks[0]["spec"]["affinity"], affinity)
        self.assertEqual(chart.template["spec"]["topologySpreadConstraints"], [
            {"maxSkew": 1, "labelSelector": chart.one("StatefulSet")["spec"]["selector"]}])

    def test_containers_and_probes(self):
        chart = Rendered({
            "sidecars": [{"name": "a"}], "initContainers": [{"name": "b"}],
            "livenessProbe": {"enabled": False}, "readinessProbe": {"periodSeconds": 7},
            "startupProbe": {"failureThreshold": 9}, "terminationGracePeriodSeconds": 30,
            "containerSecurityContext": {"readOnlyRootFilesystem": False}})
        pod, usual = chart.template["spec"], Rendered({}).server
        self.assertEqual(pod["containers"][1:], [{"name": "a"}])
        self.assertEqual(pod["initContainers"], [{"name": "b"}])
        self.assertEqual(pod["terminationGracePeriodSeconds"], 30)
        self.assertEqual(usual.keys() - chart.server.keys(), {"livenessProbe"})
        self.assertEqual(chart.server.keys() - usual.keys(), {"startupProbe"})
        for field, change in (("readinessProbe", {"periodSeconds": 7}),
                              ("securityContext", {"readOnlyRootFilesystem": False})):
            self.assertEqual(chart.server[field], {**usual[field], **change})

    def test_load_balancer(self):
        fields = {"type": "LoadBalancer", "loadBalancerSourceRanges": ["192.0.2.0/24"],
                  "loadBalancerClass": "own", "externalTrafficPolicy": "Local"}
        service = Rendered({"service": {**fields, "labels": {"a": "b"}}}).one("Service", "kvorum")
        self.assertLess(fields.items(), service["spec"].items())
        self.assertTrue(selects({"a": "b"}, service))

    def test_node_port_hook_labels_and_no_security_context(self):
        chart = Rendered({"service": {"type": "NodePort", "nodePort": 30079},
                          "podLabels": {"inject": "yes"}, "hookLabels": {"inject": "no"},
                          "containerSecurityContext": {"enabled": False}})
        self.assertEqual(chart.one("Service", "kvorum")["spec"]["ports"][0]["nodePort"], 30079)
        self.assertEqual(chart.server["securityContext"], {})
        self.assertTrue(selects({"inject": "yes"}, chart.template))
        self.assertTrue(all(selects({"inject": "no"}, hook) for hook in chart.hooks))

    def test_null_counts_as_an_empty_map_or_list(self):
        defaults = yaml.safe_load((CHART / "values.yaml").read_text())
        nulls = {name: None for name, value in defaults.items() if value in ({}, [])}
        self.assertEqual(Rendered(nulls).template, Rendered({}).template)

    def test_without_config_the_hook_changes_the_members(self):
        for renamed, follows in (([["KEYS", ""], ["CONFIG", ""]], False), (["config", "x"], False),
                                 ("CONFIG x", False), ("INFO x", False),
                                 ([["KEYS", "config"]], True)):
            variables = Rendered({"settings": {"rename-command": renamed}}).server["env"]
            self.assertEqual("FOLLOW_PEERS" in str(variables), follows, renamed)

    def test_client_scope_is_a_default_that_an_older_image_ignores(self):
        default = {"name": "KVORUM_CLIENT_SCOPE", "value": "cluster"}
        for chart in map(Rendered, ({}, SHARDED, {"settings": {"rename-command": ["CONFIG", ""]}})):
            self.assertIn(default, chart.server["env"])
            self.assertNotIn("client-scope", json.dumps(chart.objects))

    def test_settings_override_client_scope(self):
        self.assertIn("--client-scope=node", Rendered({"settings": {"client-scope": "node"}}).flags)

    def test_no_password(self):
        chart = Rendered({"auth": {"enabled": False}})
        self.assertIn("--protected-mode=no", chart.flags)
        self.assertNotIn("requirepass", json.dumps(chart.template))

    def test_nodes_appear_as_masters_only_on_request(self):
        for values, expected in (
            ({}, []), ({"settings": {"appear-as-master": True}}, ["yes"]),
            ({"shards": 1}, []), ({"settings": {"emulate-redis-cluster": True}}, []),
        ):
            flags = [each for each in Rendered(values).flags if "appear-as-master" in each]
            self.assertEqual([each.partition("=")[2] for each in flags], expected)

    def test_the_settings_check_mounts_no_claim_and_waits_for_no_secret(self):
        volumes = [{"name": "a", "persistentVolumeClaim": {"claimName": "a"}},
                   {"name": "b", "secret": {"secretName": "b"}}]
        chart = Rendered({"extraVolumes": volumes})
        self.assertEqual(chart.template["spec"]["volumes"][-2:], volumes)
        self.assertEqual(chart.job("settings")["spec"]["volumes"][-2:], [
            {"name": "a", "emptyDir": {}},
            {"name": "b", "secret": {"secretName": "b", "optional": True}}])


class Shards(unittest.TestCase):
    def test_each_shard_is_a_cluster_with_its_own_objects(self):
        chart = Rendered(SHARDED)
        pods = {each["metadata"]["name"]: each["spec"]["template"]
                for each in chart.all("StatefulSet")}
        self.assertEqual(list(pods), ["kvorum", "kvorum-shard2", "kvorum-shard3"])
        for name, pod in pods.items():
            self.assertIn(f"--cluster-id={name}", arguments_of(pod))
            self.assertIn("--shard-tls=yes", arguments_of(pod))
            self.assertEqual(chart.one("ConfigMap", option_sources(pod)[-1]["name"])["data"],
                             {"peers": f"1={name}-1.ns.svc:6379,2={name}-2.ns.svc:6379"})
            selectors = [chart.one(kind, name)["spec"]["selector"]["matchLabels"]
                         for kind in ("StatefulSet", "PodDisruptionBudget", "ServiceMonitor")]
            for selector in (*selectors, chart.one("Service", f"{name}-nodes")["spec"]["selector"]):
                self.assertEqual([each for each in pods if selects(selector, pods[each])], [name])
            policy = chart.one("NetworkPolicy")["spec"]["podSelector"]["matchLabels"]
            self.assertTrue(selects(policy, pod))
            self.assertTrue(selects(chart.one("Service", "kvorum")["spec"]["selector"], pod))

    def test_a_cluster_becomes_the_first_shard_and_more_restart_no_pod(self):
        none, one, four = (Rendered({"shards": count}).one("StatefulSet", "kvorum")["spec"]
                           for count in (0, 1, 4))
        self.assertEqual(one, four)
        self.assertEqual({**none, "template": None}, {**one, "template": None})

    def test_every_revision_empties_the_shards_that_it_lacks(self):
        for count, next_shard in ((0, 2), (1, 2), (3, 4)):
            for pod in map(Rendered({"shards": count}).job, ("shrink", "drain")):
                self.assertEqual(option_sources(pod)[-1]["name"], f"kvorum-shard{next_shard}-peers")
                lists = [each for each in arguments_of(pod) if each.startswith("1=")]
                self.assertEqual(len(lists), next_shard - 1)

    def test_all_jobs_ask_before_any_acts(self):
        chart = Rendered({"shards": 2})
        for event, asks, acts in (("pre-upgrade", "members", "resize"),
                                  ("pre-rollback", "rollback", "revert")):
            names = [each["metadata"]["name"].removeprefix("kvorum-")
                     for each in chart.hooks_of(event) if each["kind"] == "Job"]
            self.assertCountEqual(names[-6:-3], [asks, f"shard2-{asks}", "shrink"])
            self.assertCountEqual(names[-3:-1], [acts, f"shard2-{acts}"])
            self.assertEqual(names[-1], "drain")

    def test_rebalancing_can_be_turned_off(self):
        for rebalance in (False, True):
            chart = Rendered({"shards": 2, "rebalance": rebalance})
            self.assertEqual((len(chart.jobs("join")), len(chart.jobs("rebalance"))),
                             (1, int(rebalance)))

    def test_each_shard_has_its_own_archive(self):
        for location, claim, expected in (
            ("s3:bucket", "", "s3:bucket/shard2"), ("s3:bucket/", "", "s3:bucket/shard2"),
            ("crypt:", "", "crypt:shard2"), ("shop", "backups", "/archive/shop/shard2"),
        ):
            archive = {"location": location, "restoreFrom": location, "existingClaim": claim}
            flags = Rendered({"shards": 2, "archive": archive}).flags_of("kvorum-shard2")
            self.assertEqual(flags[-2:], [f"--archive={expected}", f"--restore-from={expected}"])

    def test_the_moment_that_shard_create_advises_can_be_restored(self):
        archive = {"restoreFrom": "s3:bucket", "restoreUntil": 1798753461000}
        self.assertEqual(Rendered({"shards": 2, "archive": archive}).flags[-1],
                         "--restore-until=1798753461000")

    def test_a_shards_settings_override_the_common_ones(self):
        chart = Rendered({"shards": 3, "settings": {"a": True},
                          "shardSettings": {"2": {"a": False}}})
        flags = [chart.flags_of(f"kvorum{suffix}")[-1] for suffix in ("", "-shard2", "-shard3")]
        self.assertEqual(flags, ["--a=yes", "--a=no", "--a=yes"])


if __name__ == "__main__":
    if not shutil.which("helm"):
        print("there is no helm in PATH")
        sys.exit(SKIPPED)
    unittest.main()
