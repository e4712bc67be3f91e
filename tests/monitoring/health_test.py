"""/live and /ready through the life of a node."""

import shutil
import unittest

from nodes import Node, cluster, end, eventually, leader_among
from support.debugger import stopped_threads

LIVE = (200, "live\n")


class Standalone(unittest.TestCase):
    def test_live_but_not_ready_while_it_loads(self):
        node = Node(self).start().wait_ready()
        node.command("SET", "key", "text")
        node.command("SAVE")
        self.assertEqual(node.stop(), 0)
        node.start(fail_points="snapshot.read=delay-60000").wait_not_ready("loading")
        self.assertEqual(node.get("/live"), LIVE)
        self.assertEqual(node.metrics()['kvorum_role{role="starting"}'], 1)

    def test_live_but_not_ready_while_it_imports(self):
        node = Node(self)
        node.data.mkdir()
        (node.data / "dump.rdb").write_bytes(b"REDIS0009\xff" + bytes(8))
        node.start(fail_points="snapshot.write=delay-60000").wait_not_ready("importing")
        self.assertEqual(node.get("/live"), LIVE)
        self.assertEqual([node.get(path)[0] for path in ("/metrics", "/status.json")], [200, 200])

    def test_ready_after_an_import(self):
        node = Node(self)
        node.data.mkdir()
        (node.data / "dump.rdb").write_bytes(b"REDIS0009\x00\x01k\x01v\xff" + bytes(8))
        node.start().wait_ready().wait_metric('kvorum_keys{db="0"}', 1)

    def test_live_but_not_ready_while_it_stops(self):
        node = Node(self).start(fail_points="snapshot.sync=delay-60000").wait_ready()
        node.command("SET", "key", "text")
        node.connect().send(b"SHUTDOWN", b"SAVE")
        node.wait_not_ready("stopping")
        self.assertEqual(node.get("/live"), LIVE)

    def test_a_full_disk_is_an_alarm_and_reads_go_on(self):
        node = Node(self).start(fail_points="wal.write:after:20:times:always=enospc").wait_ready()
        eventually(lambda: node.command("SET", "key", "text").is_error, "a write is refused")
        metrics = node.wait_metric('kvorum_alarm{alarm="disk_full"}', 1)
        self.assertEqual(metrics["kvorum_ready"], 1)
        self.assertGreater(metrics['kvorum_log_lines_total{level="error"}'], 0)
        self.assertEqual(node.command("GET", "key").body, b"text")


class Failover(unittest.TestCase):
    def test_ready_follows_the_cluster(self):
        nodes = cluster(self)
        nodes[0].start().wait_not_ready("the cluster is forming")
        for node in nodes[1:]:
            node.start()
        old = leader_among(nodes)
        others = [node for node in nodes if node is not old]
        member = f'{{member="{nodes.index(old) + 1}"}}'
        end(old.process)
        others[0].wait_metric(f"kvorum_member_connected{member}", 0)
        new = leader_among(others)
        self.assertGreaterEqual(new.metrics()["kvorum_leader_changes_total"], 1)
        self.assertEqual(new.command("SET", "missed", "text").body, b"OK")
        missed = new.wait_metric('kvorum_keys{db="0"}', 1)["kvorum_last_lsn"]
        new.wait_metric('kvorum_alarm{alarm="member_lost"}', 1)

        old.start().wait_ready()
        self.assertGreaterEqual(old.wait_metric("kvorum_ready", 1)["kvorum_commit_lsn"], missed)
        leader_among(nodes).wait_metric('kvorum_alarm{alarm="member_lost"}', 0)

        for node in others:
            end(node.process)
        old.wait_not_ready("no leader")
        old.wait_metric('kvorum_alarm{alarm="no_leader"}', 1)
        self.assertEqual(old.get("/live"), LIVE)


class Members(unittest.TestCase):
    def test_a_joining_node_is_ready_with_its_vote_and_a_removed_one_is_not(self):
        nodes = [node.start() for node in cluster(self)]
        leader = leader_among(nodes)
        follower = next(node for node in nodes if node is not leader)
        self.assertEqual(follower.stop(), 0)
        shutil.rmtree(follower.data)
        metrics = follower.start().wait_metric("kvorum_ready", 1)
        self.assertEqual(metrics['kvorum_role{role="learner"}'], 0)
        self.assertEqual(metrics["kvorum_voters"], 3)
        member = str(nodes.index(follower) + 1)
        # A change is refused until the one before it is committed.
        eventually(lambda: leader.command("MEMBER", "REMOVE", member).body == b"OK", "removal")
        follower.wait_not_ready("no longer a member")
        follower.wait_metric('kvorum_alarm{alarm="removed"}', 1)
        self.assertEqual(follower.get("/live"), LIVE)


class Behind(unittest.TestCase):
    def test_a_follower_that_hears_the_leader_but_lacks_its_writes_is_not_ready(self):
        nodes = [node.start() for node in cluster(self)]
        leader = leader_among(nodes)
        slow = next(node for node in nodes if node is not leader)
        self.assertEqual(slow.stop(), 0)
        # Soon the bytes in flight to it are at their limit, so it gets only heartbeats.
        slow.start(fail_points="wal.sync:after:20=delay-200000").wait_ready()
        client = leader.connect()

        def behind():
            self.assertEqual(client.command("SET", "key", "v" * 1_000_000).kind, b"+")
            return slow.get("/ready") == (503, "not ready: catching up with the leader\n")

        eventually(behind, "it is not ready")
        self.assertGreaterEqual(slow.wait_metric("kvorum_ready", 0)["kvorum_staleness_seconds"], 1)
        lag = f'kvorum_member_lag_records{{member="{nodes.index(slow) + 1}"}}'
        self.assertGreater(leader.metrics()[lag], 0)


class Busy(unittest.TestCase):
    def test_a_long_script_leaves_it_live_and_scraped(self):
        node = Node(self, "--busy-reply-threshold", "100").start().wait_ready()
        node.connect().send(b"EVAL", b"while true do end", b"0")
        node.wait_not_ready("busy for ")
        self.assertRegex("%d %s" % node.get("/live"), r"200 live: busy for \d+ s")
        self.assertGreaterEqual(node.metrics()["kvorum_busy_seconds"], 2)
        self.assertEqual(node.command("SCRIPT", "KILL").body, b"OK")
        node.wait_ready()


class Hung(unittest.TestCase):
    def test_a_loop_that_is_blocked_for_a_minute_is_not_live_and_a_busy_one_is(self):
        busy = Node(self).start().wait_ready()
        busy.connect().send(b"EVAL", b"while true do end", b"0")
        busy.wait_not_ready("busy for ")
        hung = Node(self).start().wait_ready()
        with stopped_threads(hung.process.pid):
            eventually(lambda: hung.get("/live")[0] == 503, "it is not live", timeout_s=120)
            self.assertRegex(hung.get("/live")[1], r"not live: the loop has hung for 6\d s")
            self.assertEqual(busy.get("/live")[0], 200)
        self.assertEqual(hung.wait_ready().get("/live"), LIVE)


if __name__ == "__main__":
    unittest.main()
