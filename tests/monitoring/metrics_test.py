"""What /metrics and the status page's figures say about a standalone node."""

import json
import os
import unittest

from nodes import ROOT, SECRET, Node, eventually, metric_names


class Standalone(unittest.TestCase):
    def test_commands_keys_and_syncs_are_counted(self):
        node = Node(self).start(fail_points="wal.sync:times:always=delay-50").wait_ready()
        before = node.metrics()
        for i in range(3):
            self.assertEqual(node.command("SET", f"key{i}", "text").body, b"OK")
        self.assertTrue(node.command("LPUSH", "key0", "x").is_error)
        self.assertTrue(node.command("GET").is_error)
        metrics = node.wait_metric("kvorum_error_replies_total", 2)
        for series, value in {
            'kvorum_keys{db="0"}': 3,
            'kvorum_role{role="leader"}': 1,
            'kvorum_command_calls_total{command="set"}': 3,
            'kvorum_command_duration_seconds_count{command="set"}': 3,
            'kvorum_command_duration_seconds_bucket{command="set",le="4.194304"}': 3,
            'kvorum_command_failures_total{command="lpush"}': 1,
            'kvorum_command_refusals_total{command="get"}': 1,
            'kvorum_errors_total{code="WRONGTYPE"}': 1,
            # Each sync takes 50 ms.
            'kvorum_commit_duration_seconds_bucket{le="0.016384"}': 0,
            'kvorum_wal_fsync_duration_seconds_bucket{le="0.016384"}': 0,
        }.items():
            self.assertEqual(metrics[series], value, series)
        commits, syncs = "kvorum_commit_duration_seconds", "kvorum_wal_fsync_duration_seconds"
        for name in (commits, syncs):
            self.assertGreaterEqual(metrics[f"{name}_count"] - before[f"{name}_count"], 3)
            self.assertGreaterEqual(metrics[f"{name}_sum"] - before[f"{name}_sum"], 0.06)
        self.assertEqual([s for s, value in metrics.items() if "alarm" in s and value], [])

    def test_the_time_of_a_commit_includes_an_unsynced_write(self):
        # The delay is so short that the main thread keeps the loop.
        node = Node(self, "--fsync", "never").start(fail_points="wal.write:after:50=delay-1")
        node.wait_ready()

        def slow_commits_after(calls, total):
            for _ in range(calls):
                node.command("INCR", "key")
            metrics = node.wait_metric('kvorum_command_calls_total{command="incr"}', total)
            name = "kvorum_commit_duration_seconds"
            return metrics[f"{name}_count"] - metrics[f'{name}_bucket{{le="0.000256"}}']

        before = slow_commits_after(40, total=40)
        self.assertGreater(slow_commits_after(15, total=55), before)

    def test_names_stay_text_and_distinct(self) -> None:
        names = {
            b"<b>\xff": r"<b>\xff",
            b"\\xff": r"\\xff",
            b"\xc0\x80\xed\xa0\x80\xe2\x82": r"\xc0\x80\xed\xa0\x80\xe2\x82",
            b"\x1b\xc2\x85": r"\x1b\xc2\x85",
            "Größe€😀".encode(): "Größe€😀",
        }
        node = Node(self, "--cluster-id", '"},x{\\', data=os.fsdecode(b" ".join(names)))
        node.start().wait_ready()
        self.assertIn(r'cluster_id="\"},x{\\\\"', node.get("/metrics")[1])
        status = json.loads(node.get("/status.json")[1])
        self.assertEqual(status["data_dir"].rpartition("/")[2], " ".join(names.values()))

    def test_only_the_servers_own_error_codes_become_labels(self) -> None:
        node = Node(self).start().wait_ready()
        for word in ["ada@example.com", "ADA", *(f"E{i}" for i in range(200)), "OOM"]:
            node.command("EVAL", "return {err = ARGV[1] .. ' text'}", "0", word)
        metrics = node.wait_metric("kvorum_error_replies_total", 203)
        self.assertEqual(
            {s: count for s, count in metrics.items() if s.startswith("kvorum_errors_total")},
            {'kvorum_errors_total{code="OOM"}': 1, 'kvorum_errors_total{code="other"}': 202})
        status = json.loads(node.get("/status.json")[1])
        self.assertEqual(status["errors"], {"OOM": 1, "other": 202})
        listed = node.command("INFO", "errorstats").body
        self.assertIn(b"errorstat_ada@example.com:count=1", listed)
        self.assertEqual(listed.count(b"errorstat_"), 128 + 1)

    def test_no_keys_values_or_passwords_are_shown(self):
        node = Node(self, "--requirepass", SECRET).start().wait_ready()
        node.command("AUTH", SECRET + "?")
        client = node.connect()
        for words in (["AUTH"], ["CLIENT", "SETNAME"], ["SET", SECRET], ["INCR"], []):
            client.command(*words, SECRET)
        metrics = node.wait_metric("kvorum_error_replies_total", 3)
        self.assertEqual(metrics['kvorum_access_denied_total{reason="auth"}'], 1)
        for path in ("/metrics", "/status.json"):
            self.assertNotIn(SECRET, node.get(path)[1])

    def test_search_indexes_are_counted_but_not_named(self):
        node = Node(self).start().wait_ready()
        node.command("FT.CREATE", SECRET, "SCHEMA", "n", "NUMERIC")
        for key, value in (("a", "1"), ("b", "2"), ("c", "text")):
            node.command("HSET", key, "n", value)
        node.wait_metric('kvorum_search_indexes{state="ready"}', 1)
        metrics = node.wait_metric("kvorum_search_failed_keys", 1)
        self.assertEqual(metrics["kvorum_search_keys"], 3)
        self.assertEqual(metrics['kvorum_search_indexes{state="building"}'], 0)
        self.assertGreater(metrics["kvorum_search_memory_bytes"], 0)
        self.assertNotIn(SECRET, node.get("/metrics")[1])
        node.command("HSET", "c", "n", "3")
        node.wait_metric("kvorum_search_failed_keys", 0)

    def test_memory_above_the_limit_is_an_alarm_while_it_lasts(self):
        node = Node(self).start().wait_ready()
        node.command("SET", "key", "x" * 100_000)
        for limit, raised in (("1000", 1), ("0", 0)):
            node.command("CONFIG", "SET", "maxmemory", limit)
            node.wait_metric('kvorum_alarm{alarm="out_of_memory"}', raised)

    def test_the_page_has_history_and_the_manual_every_metric(self):
        node = Node(self).start().wait_ready()
        node.command("INCRBY", "key", "x")
        eventually(lambda: any(point["commands"] > 0 and point["errors"] > 0
                               for point in json.loads(node.get("/status.json")[1])["history"]),
                   "a point with the command")
        manual = (ROOT / "docs/reference/metrics.md").read_text(encoding="utf-8")
        self.assertEqual(metric_names(node.get("/metrics")[1]) - metric_names(manual), set())
        for series in node.metrics():
            if series.startswith("kvorum_alarm{"):
                self.assertIn("`" + series.split('"')[1] + "`", manual)


if __name__ == "__main__":
    unittest.main()
