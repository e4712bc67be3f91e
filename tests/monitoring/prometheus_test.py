"""The metrics, the dashboard and the alert rules, against Prometheus and its promtool."""

import json
import re
import subprocess
import unittest
from urllib.parse import urlencode

from nodes import (ROOT, cluster, create_and_share, end, eventually, free_port, get, leader_among,
                   metric_names, spawn, temporary_directory, two_regions)

ALERTS = ROOT / "monitoring/alerts.yml"
DASHBOARD = ROOT / "monitoring/grafana-dashboard.json"


def buckets(name, fast):
    """All of a histogram's durations are below 1 ms, or between 1 ms and 1 s."""
    return {f'{name}_bucket le="0.001"': "0+60x120" if fast else "0+0x120",
            f'{name}_bucket le="1"': "0+60x120", f'{name}_bucket le="+Inf"': "0+60x120"}


# Two hours of a node, a value per minute. After a series's name come its labels.
HEALTHY = {
    "up": "1x120",
    'kvorum_role role="leader"': "1x120",
    "kvorum_witness": "0x120",
    "kvorum_ready": "1x120",
    "kvorum_busy_seconds": "0x120",
    "kvorum_cluster_version": "16x120",
    "kvorum_newest_version": "16x120",
    'kvorum_alarm alarm="disk_full"': "0x120",
    'kvorum_log_lines_total level="error"': "3x120",
    'kvorum_member_connected member="2"': "1x120",
    "kvorum_leader_changes_total": "0x110 3x9",  # a rolling upgrade
    "kvorum_staleness_seconds": "0.06x120",
    **buckets("kvorum_commit_duration_seconds", fast=True),
    **buckets("kvorum_wal_fsync_duration_seconds", fast=True),
    "kvorum_disk_free_bytes": "1300-10x120",
    "kvorum_wal_size_bytes": "0+10x120",
    "kvorum_memory_data_bytes": "95x120",
    "kvorum_memory_max_bytes": "0x120",
    "kvorum_eviction_enabled": "0x120",
    "kvorum_connected_clients": "10x120",
    "kvorum_max_clients": "100x120",
    'kvorum_access_denied_total reason="auth"': "0+1x120",
    "kvorum_tls_certificate_expiry_timestamp_seconds": "9000000x120",
    "kvorum_search_failed_keys": "0x115 1x4",  # soon corrected
    'kvorum_search_indexes state="building"': "0x110 1x9",
    'kvorum_region_reachable other="us"': "1x120",
    'kvorum_region_lag_seconds other="us"': "0.2x120",
    'kvorum_region_clock_offset_seconds other="us"': "-0.1x120",
    "kvorum_region_backlog_room_bytes": "1000x120",
    "kvorum_region_backlog_room_seconds": "90000x120",
    "kvorum_region_differing_keys_total": "0x120",
    "kvorum_region_alarms": "0x120",
    'kvorum_shard_link_up other="b"': "1x120",
    "kvorum_shard_slots_in_transit": "0x119 100",
    "kvorum_shard_move_failures": "1x120",
    "kvorum_shard_failed_moves": "0x120",
    "kvorum_shard_move_copied_bytes": "0+1000x120",
}
# What differs from that, and the one alert that has to fire.
CASES = [
    ({}, None),
    ({"kvorum_memory_max_bytes": "100x120", "kvorum_eviction_enabled": "1x120"}, None),
    ({"kvorum_memory_max_bytes": "100x120", "kvorum_witness": "1x120"}, None),
    ({"up": "0x120"}, "KvorumNodeDown"),
    ({'kvorum_role role="leader"': "0x120"}, "KvorumNoLeader"),
    ({"kvorum_ready": "0x120"}, "KvorumNodeNotReady"),
    ({"kvorum_newest_version": "17x120"}, "KvorumFormatNotRaised"),
    ({"kvorum_busy_seconds": "0+60x120"}, "KvorumNodeBusy"),
    ({'kvorum_alarm alarm="disk_full"': "1x120"}, "KvorumAlarm"),
    ({'kvorum_alarm alarm="wrong_clock"': "1x120"}, "KvorumLastingAlarm"),
    ({'kvorum_alarm alarm="backup_failed"': "1x120"}, "KvorumLastingAlarm"),
    ({'kvorum_alarm alarm="witness_majority"': "1x120"}, "KvorumWitnessMajority"),
    ({'kvorum_alarm alarm="sync_hung"': "1x120"}, "KvorumSyncHung"),
    ({'kvorum_alarm alarm="archive_lags"': "1x120"}, "KvorumArchiveLags"),
    ({"kvorum_archive_objects_total": "0x120", "kvorum_archive_lag_seconds": "0x120"}, None),
    ({"kvorum_archive_objects_total": "0x120"}, "KvorumLeaderDoesNotArchive"),
    ({'kvorum_alarm alarm="source_lost"': "1x120"}, "KvorumSourceLost"),
    ({'kvorum_alarm alarm="replica_lags"': "1x120"}, "KvorumReaderLags"),
    ({'kvorum_alarm alarm="consumer_lags"': "1x120"}, "KvorumReaderLags"),
    ({'kvorum_alarm alarm="memory_low"': "1x120"}, "KvorumMemoryNearCgroupLimit"),
    ({'kvorum_alarm alarm="settings_differ"': "1x120"}, "KvorumSettingsDiffer"),
    ({'kvorum_alarm alarm="shards_differ"': "1x120"}, "KvorumShardsDiffer"),
    ({'kvorum_alarm alarm="index_given_up"': "1x120"}, "KvorumIndexGivenUp"),
    ({"kvorum_search_failed_keys": "2x120"}, "KvorumFieldsNotIndexed"),
    ({'kvorum_search_indexes state="building"': "1x120"}, "KvorumIndexBuildSlow"),
    ({'kvorum_alarm alarm="bad_certificate"': "1x120"}, "KvorumBadCertificate"),
    ({'kvorum_alarm alarm="alarm_logged"': "1x120"}, "KvorumAlarmLogged"),
    ({'kvorum_log_lines_total level="error"': "0x115 1x4"}, "KvorumErrorLogged"),
    ({'kvorum_member_connected member="2"': "0x120"}, "KvorumMemberLost"),
    ({"kvorum_leader_changes_total": "0+1x120"}, "KvorumFrequentElections"),
    ({"kvorum_staleness_seconds": "30x120"}, "KvorumFollowerBehind"),
    (buckets("kvorum_commit_duration_seconds", fast=False), "KvorumSlowCommits"),
    (buckets("kvorum_wal_fsync_duration_seconds", fast=False), "KvorumSlowDisk"),
    ({"kvorum_wal_size_bytes": "10x120"}, "KvorumDiskFillsUp"),
    ({"kvorum_memory_max_bytes": "100x120"}, "KvorumMemoryNearLimit"),
    ({"kvorum_connected_clients": "95x120"}, "KvorumClientsNearLimit"),
    ({'kvorum_access_denied_total reason="auth"': "0+600x120"}, "KvorumAccessDenied"),
    ({"kvorum_tls_certificate_expiry_timestamp_seconds": "90000x120"}, "KvorumCertificateExpires"),
    ({'kvorum_region_reachable other="us"': "0x120",
      'kvorum_region_lag_seconds other="us"': "0+60x120"}, "KvorumRegionUnreachable"),
    ({'kvorum_region_lag_seconds other="us"': "90x120"}, "KvorumRegionBehind"),
    ({"kvorum_region_backlog_room_seconds": "600x120"}, "KvorumRegionBacklogFillsUp"),
    ({"kvorum_region_backlog_room_bytes": "0x120"}, "KvorumRegionBacklogFillsUp"),
    ({"kvorum_region_differing_keys_total": "1x120"}, "KvorumRegionsDiffer"),
    ({'kvorum_region_clock_offset_seconds other="us"': "-60x120"}, "KvorumRegionClock"),
    ({"kvorum_region_alarms": "1x120"}, "KvorumRegionAlarm"),
    ({'kvorum_shard_link_up other="b"': "0x120"}, "KvorumShardUnreachable"),
    ({"kvorum_shard_slots_in_transit": "100x120"}, "KvorumSlotsStuck"),
    ({"kvorum_shard_move_failures": "0+1x120"}, "KvorumMoveStuck"),
    ({"kvorum_shard_failed_moves": "1x120"}, "KvorumMoveStuck"),
    ({"kvorum_shard_move_copied_bytes": "1000x120"}, "KvorumMoveStuck"),
]


def promtool(*words, text=None):
    return subprocess.run(["promtool", *map(str, words)], input=text, encoding="utf-8",
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


def without_variables(query):
    for variable, value in (("$job", "kvorum"), ("$instance", ".*"), ("$__rate_interval", "1m")):
        query = query.replace(variable, value)
    return query


def rule_test(changes, alert):
    inputs = []
    for series, values in {**HEALTHY, **changes}.items():
        name, _, labels = series.partition(" ")
        inputs.append({"series": f'{name}{{job="kvorum",instance="a",{labels}}}', "values": values})
    firing = [{"labels": f'{{alertname="{alert}"}}', "value": 1}] if alert else []
    return {"interval": "1m", "input_series": inputs, "promql_expr_test": [
        {"expr": 'count by (alertname) (ALERTS{alertstate="firing"})', "eval_time": "2h",
         "exp_samples": firing}]}


class Rules(unittest.TestCase):
    def test_each_alert_fires_for_its_fault_and_none_without_one(self):
        names = set(re.findall(r"- alert: (\w+)", ALERTS.read_text()))
        self.assertEqual(names, {alert for _, alert in CASES} - {None})
        self.check([rule_test(*case) for case in CASES])

    def test_panels_tell_a_witness_from_data_nodes(self):
        nodes = {"leader": 0, "follower": 0, "witness": 1}
        inputs = [
            {"series": f'{name}{{job="kvorum",instance="{node}",{labels}}}', "values": str(value)}
            for node, witness in nodes.items() for name, labels, value in (
                ("kvorum_witness", "", witness), ("kvorum_ready", "", 1),
                ("kvorum_role", 'role="leader"', int(node == "leader")),
                ("kvorum_keys", 'db="0"', 9 if witness else 7), ("kvorum_memory_data_bytes", "", 5)
            )]
        expected = {"Roles": {"leader": 2, "follower": 1, "witness": 3}, "Keys": {"": 7},
                    "Memory": {"leader": 5, "follower": 5}}
        queries = {panel["title"]: panel["targets"][0]["expr"]
                   for panel in json.loads(DASHBOARD.read_text())["panels"] if "targets" in panel}
        self.check([{"interval": "1m", "input_series": inputs, "promql_expr_test": [
            {"expr": f"sum by (instance) ({without_variables(queries[title])})", "exp_samples": [
                {"labels": f'{{instance="{node}"}}' if node else "{}", "value": value}
                for node, value in values.items()]} for title, values in expected.items()]}])

    def check(self, tests):
        path = temporary_directory(self) / "tests.yml"
        path.write_text(json.dumps({"rule_files": [str(ALERTS)], "tests": tests}))
        result = promtool("test", "rules", path)
        self.assertEqual(result.returncode, 0, result.stdout)


class Scraped(unittest.TestCase):
    def start_prometheus(self, nodes):
        directory = temporary_directory(self)
        targets = [f"127.0.0.1:{node.http_port}" for node in nodes]
        (directory / "prometheus.yml").write_text(json.dumps({
            "global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
            "rule_files": [str(ALERTS)],
            "scrape_configs": [{"job_name": "kvorum", "static_configs": [{"targets": targets}]}]}))
        self.port = free_port()
        with open(directory / "log", "wb") as log:
            self.addCleanup(end, spawn(
                ["prometheus", f"--config.file={directory}/prometheus.yml",
                 f"--storage.tsdb.path={directory}/data",
                 f"--web.listen-address=127.0.0.1:{self.port}"], stdout=log, stderr=log))
        eventually(lambda: get(self.port, "/-/ready")[0] == 200, "Prometheus is ready")

    def api(self, name, **parameters):
        status, body = get(self.port, f"/api/v1/{name}?{urlencode(parameters)}")
        self.assertEqual(status, 200, f"{parameters}: {body}")
        return json.loads(body)["data"]

    def values(self, query):
        query = without_variables(query)
        values = [each["value"][1] for each in self.api("query", query=query)["result"]]
        return [float(value) for value in values if value != "NaN"]

    def check_selectors(self, query):
        """A wrong name or label would only make a query, or a part of it, return nothing."""
        selectors = re.findall(r"\b(?:kvorum_\w+|process_\w+|up\b)(?:{[^}]*})?", query)
        self.assertTrue(selectors, query)
        for selector in selectors:
            self.assertTrue(self.values(selector), selector)
        for alarms in re.findall(r'alarm=~?"([^"]+)"', query):
            self.assertLessEqual(set(alarms.split("|")), set(self.api("label/alarm/values")))


class RealCluster(Scraped):
    def test_every_query_finds_data_and_a_killed_node_raises_alerts(self):
        nodes = cluster(self, name='a"b\\c')
        key, certificate = (str(nodes[0].directory / name) for name in ("key.pem", "cert.pem"))
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "90",
                        "-subj", "/CN=localhost", "-keyout", key, "-out", certificate],
                       check=True, capture_output=True)
        nodes[0].flags += ["--tls-port", str(free_port()), "--tls-key-file", key,
                           "--tls-cert-file", certificate, "--tls-ca-cert-file", certificate]
        archive = temporary_directory(self)
        for node in nodes:
            node.flags += ["--archive", str(archive)]
            node.start()
        leader = leader_among(nodes)
        self.start_prometheus(nodes)

        def has_data(query):
            for node in nodes:
                node.command("SET", "key", "text")
                node.command("EVAL", "return {err = ARGV[1] .. ' text'}", "0", b'\xff"\\')
            return self.values(query)

        eventually(lambda: has_data("count(count_over_time(kvorum_keys[1m]) > 2) == 3"), "scrapes")
        dashboard = json.loads(DASHBOARD.read_text())
        panels = {panel["title"]: [target["expr"] for target in panel["targets"]]
                  for panel in dashboard["panels"] if panel["type"] != "row"}
        for query in sum(panels.values(), []):
            if "kvorum_region" in query:
                continue
            eventually(lambda: has_data(query), query, timeout_s=20)
            self.check_selectors(query)
        self.assertEqual(self.values(panels["Leader"][0]), [nodes.index(leader) + 1])
        for variable in dashboard["templating"]["list"][1:]:
            selector, label = re.findall(r"label_values\((.*), (\w+)\)", variable["query"])[0]
            self.assertTrue(self.values(f'{selector} and on () up{{{label}!=""}}'), variable)
        for node in nodes:
            result = promtool("check", "metrics", text=node.get("/metrics")[1])
            self.assertEqual((result.returncode, result.stdout), (0, ""))
        manual = (ROOT / "docs/reference/metrics.md").read_text(encoding="utf-8")
        self.assertLessEqual(metric_names(leader.get("/metrics")[1]), metric_names(manual))

        for rule in self.api("rules")["groups"][0]["rules"]:
            self.assertEqual((rule["name"], rule["health"]), (rule["name"], "ok"))
            if not re.search("kvorum_(region|shard)", rule["query"]):
                self.check_selectors(rule["query"])
        self.assertEqual(self.values('ALERTS{alertstate="firing"}'), [])
        for node in nodes:
            if node is not nodes[nodes.index(leader) - 1]:
                end(node.process)
        wanted = {"KvorumNodeDown", "KvorumNoLeader", "KvorumAlarmLogged"}
        eventually(lambda: wanted <= {alert["labels"]["alertname"]
                                      for alert in self.api("alerts")["alerts"]
                                      if alert["state"] == "firing"}, "alerts", timeout_s=120)
        self.assertEqual(self.values(panels["Nodes not ready"][0]), [3])


class RealRegions(Scraped):
    def test_every_query_about_regions_finds_data_and_an_absence_raises_alerts(self):
        eu, us = two_regions(self, "--region-backlog-limit", "100mb")
        create_and_share(eu)
        us.start().wait_ready()
        self.start_prometheus([eu])

        def has_data(query):
            eu.command("SET", "key", "x" * 10_000)
            return self.values(query)

        queries = [target["expr"] for panel in json.loads(DASHBOARD.read_text())["panels"]
                   for target in panel.get("targets", []) if "kvorum_region" in target["expr"]]
        for query in queries:
            if "room_seconds" not in query:
                eventually(lambda: has_data(query), query, timeout_s=20)
        result = promtool("check", "metrics", text=eu.get("/metrics")[1])
        self.assertEqual((result.returncode, result.stdout), (0, ""))
        self.assertEqual(self.values('ALERTS{alertname=~"KvorumRegion.*"}'), [])
        self.assertEqual(us.stop(), 0)
        eventually(lambda: has_data('ALERTS{alertname="KvorumRegionUnreachable",other="us"}'),
                   "the alert is pending")
        eventually(lambda: all(has_data(query) for query in queries if "room_seconds" in query),
                   "the backlog grows")
        rules = [rule["query"] for rule in self.api("rules")["groups"][0]["rules"]]
        for name in metric_names(" ".join(rule for rule in rules if "kvorum_region" in rule)):
            self.assertTrue(self.values(f"count_over_time({name}[5m])"), name)


if __name__ == "__main__":
    unittest.main()
