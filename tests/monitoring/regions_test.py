"""Metrics, health and the status page's figures through the life of two regions."""

import json
import unittest

from nodes import ROOT, SECRET, create_and_share, eventually, metric_names, two_regions

US = '{other="us",id="2"}'


def region_of(node):
    return json.loads(node.get("/status.json")[1]).get("region")


class Regions(unittest.TestCase):
    def check_manual(self, node):
        manual = (ROOT / "docs/reference/metrics.md").read_text(encoding="utf-8")
        self.assertEqual(metric_names(node.get("/metrics")[1]) - metric_names(manual), set())
        fields = (ROOT / "docs/reference/info.md").read_text(encoding="utf-8")
        for line in node.command("INFO", "regions").body.decode().splitlines():
            if ":" in line:
                self.assertIn(f"`{line.partition(':')[0]}`", fields)

    def test_a_region_joins_is_absent_and_is_removed(self):
        eu, us = two_regions(self, "--region-timeout-ms", "1000")
        self.assertNotIn("kvorum_region", eu.get("/metrics")[1])
        self.assertIsNone(region_of(eu))
        us.start().wait_not_ready("its region is joining")
        create_and_share(eu)
        us.wait_ready()
        metrics = eu.wait_metric(f"kvorum_region_link_up{US}", 1)
        self.assertIn('kvorum_region_info{name="eu",id="1",state="member",primary="eu"}', metrics)
        self.assertGreater(metrics[f"kvorum_region_sent_bytes_total{US}"], 0)
        self.assertLess(abs(metrics[f"kvorum_region_clock_offset_seconds{US}"]), 1)
        self.check_manual(eu)
        region = region_of(eu)
        self.assertEqual((region["shared"], region["homes"]), ([0], list(range(1, 16))))
        self.assertEqual([(each["name"], each["link"]) for each in region["others"]],
                         [("us", "up")])

        us.command("SET", "key", "without it, the region would join anew after REGION LEAVE")
        self.assertEqual(us.stop(), 0)
        for _ in range(20):
            eu.command("SET", SECRET, "x" * 10_000)
        metrics = eu.wait_metric(f"kvorum_region_reachable{US}", 0)
        self.assertEqual(metrics["kvorum_ready"], 1)
        for series, least in ((f"kvorum_region_lag_seconds{US}", 0.1),
                              (f"kvorum_region_silence_seconds{US}", 0.1),
                              ("kvorum_region_backlog_bytes", 100_000)):
            eventually(lambda: eu.metrics()[series] > least, f"{series} is above {least}")
        for path in ("/metrics", "/status.json"):
            self.assertNotIn(SECRET, eu.get(path)[1])

        self.assertEqual(eu.command("REGION", "REMOVE", "us").body, b"OK")
        us.start().wait_not_ready("its region was removed")
        self.assertEqual(us.command("REGION", "LEAVE").body, b"OK")
        us.wait_ready()
        eventually(lambda: region_of(us) is None, "the page has no region")


if __name__ == "__main__":
    unittest.main()
