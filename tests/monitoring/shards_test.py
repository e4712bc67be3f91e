"""The metrics of a shard through a stuck move, its end, and the other shard's death."""

import json
import unittest

from nodes import ROOT, SECRET, end, metric_names, two_shards


class Shards(unittest.TestCase):
    def test_a_move_is_stuck_and_ends_and_the_receiver_dies(self):
        sender, receiver = two_shards(self)
        metrics = sender.wait_metric("kvorum_shard_move_copied_bytes", 0)
        self.assertEqual((metrics["kvorum_shard_moves"], metrics["kvorum_shard_slots"]), (1, 8192))
        text = sender.get("/metrics")[1]
        manual, alerts = (
            metric_names((ROOT / path).read_text(encoding="utf-8"))
            for path in ("docs/reference/metrics.md", "monitoring/alerts.yml")
        )
        self.assertEqual(metric_names(text) - manual, set())
        self.assertLessEqual({name for name in alerts if "shard" in name}, metric_names(text))
        status = sender.get("/status.json")[1]
        self.assertNotIn(SECRET, text + status)
        own, other = json.loads(status)["shards"]
        self.assertEqual((own["keys"], own["moves"][0]["slots"]), (1, [[0, 8191]]))

        receiver.command("CLIENT", "UNPAUSE")
        link = f'kvorum_shard_link_up{{other="{other["id"]}"}}'
        self.assertEqual(sender.wait_metric("kvorum_shard_slots", 0)[link], 1)
        end(receiver.process)
        sender.wait_metric(link, 0)


if __name__ == "__main__":
    unittest.main()
