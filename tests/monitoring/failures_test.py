"""Provokes failures, and looks for their alarms, metrics and log lines."""

import signal
import time
import unittest

from nodes import Node, cluster, end, eventually, leader_among


def wait_alarm(node, name, raised):
    return node.wait_metric(f'kvorum_alarm{{alarm="{name}"}}', raised)


def wait_line(node, text):
    eventually(lambda: text in node.log(), f"the log has '{text}'")


def without_metrics_port(node):
    node.http_port = 0
    return node


def follower_of(test, source):
    node = Node(test).start().wait_ready()
    test.assertEqual(node.command("REPLICAOF", "127.0.0.1", str(source.port)).body, b"OK")
    eventually(lambda: b"source_phase:following" in node.command("INFO").body, "it follows")
    return node


class HungSync(unittest.TestCase):
    def write_until_a_sync_hangs(self, node):
        eventually(lambda: not node.command("GET", "key").is_error, "it has started")

        def delayed():
            node.connect().send(b"INCR", b"key")
            return b"aof_delayed_fsync:1\r" in node.command("INFO", "persistence").body

        eventually(delayed, "a sync is delayed")

    def test_the_node_is_not_ready_until_the_sync_ends(self):
        node = Node(self).start(fail_points="wal.sync:after:20=delay-9000")
        self.write_until_a_sync_hangs(node)
        node.wait_not_ready("the disk hangs")
        metrics = wait_alarm(node, "sync_hung", 1)
        self.assertGreaterEqual(metrics["kvorum_wal_current_write_seconds"], 5)
        self.assertEqual(metrics["kvorum_wal_delayed_fsyncs_total"], 1)
        self.assertEqual(node.get("/live")[0], 200)
        wait_alarm(node.wait_ready(), "sync_hung", 0)
        wait_line(node, "the disk has answered after")
        self.assertEqual(node.log().count("a write or sync of the log hangs"), 1)

    def test_the_node_is_live_while_an_unsynced_write_hangs(self):
        node = Node(self, "--fsync", "never").start(fail_points="wal.write:after:20=delay-200000")
        self.write_until_a_sync_hangs(node)
        node.wait_not_ready("the disk hangs")
        self.assertEqual(node.get("/live"), (200, "live\n"))

    def test_it_is_logged_without_a_metrics_port(self):
        node = without_metrics_port(Node(self)).start(fail_points="wal.sync:after:20=delay-200000")
        self.write_until_a_sync_hangs(node)
        wait_line(node, "a write or sync of the log hangs")


class Source(unittest.TestCase):
    def test_a_dead_source_is_an_alarm_while_it_is_followed(self):
        source = Node(self).start().wait_ready()
        node = follower_of(self, source)
        metrics = node.wait_metric("kvorum_source_link_up", 1)
        self.assertEqual(metrics['kvorum_alarm{alarm="source_lost"}'], 0)
        end(source.process)
        self.assertEqual(wait_alarm(node, "source_lost", 1)["kvorum_source_link_up"], 0)
        wait_line(node, "no link to the source")
        self.assertEqual(node.command("REPLICAOF", "NO", "ONE").body, b"OK")
        self.assertNotIn("kvorum_source_link_up", wait_alarm(node, "source_lost", 0))


class Readers(unittest.TestCase):
    def test_a_replica_and_a_consumer_lag_until_they_have_read(self):
        node = Node(self, "--repl-ping-replica-period", "1").start().wait_ready()
        replica = follower_of(self, node)
        node.command("SET", "key", "first")
        eventually(lambda: replica.command("GET", "key").body == b"first", "commands arrive")
        replica.process.send_signal(signal.SIGSTOP)
        position = node.command("CHANGES", "NOW").body[0].body
        node.command("SET", "key", "second")
        for reader, name in (("consumer", "CHANGES consumer"), ("replica", "replica")):
            metrics = wait_alarm(node, f"{reader}_lags", 1)
            self.assertGreaterEqual(metrics[f"kvorum_{reader}_lag_seconds"], 10)
            wait_line(node, f"a reader of the log lags: a {name} is")
        self.assertEqual(len(node.command("CHANGES", position).body[1].body), 1)
        metrics = wait_alarm(node, "consumer_lags", 0)
        self.assertEqual(metrics['kvorum_alarm{alarm="replica_lags"}'], 1)
        replica.process.send_signal(signal.SIGCONT)
        self.assertEqual(wait_alarm(node, "replica_lags", 0)["kvorum_replica_lag_seconds"], 0)
        self.assertNotIn("is dropped", node.log())


class Backups(unittest.TestCase):
    def test_a_failed_backup_is_an_alarm_until_one_succeeds(self):
        node = Node(self).start().wait_ready()
        self.assertTrue(node.command("BACKUP", f"{node.directory}/log/below-a-file").is_error)
        self.assertEqual(wait_alarm(node, "backup_failed", 1)["kvorum_backup_failed"], 1)
        wait_line(node, "below-a-file failed: ")
        began = int(time.time())
        self.assertEqual(node.command("BACKUP", f"{node.directory}/backup").body, b"OK")
        metrics = wait_alarm(node, "backup_failed", 0)
        self.assertGreaterEqual(metrics["kvorum_backup_timestamp_seconds"], began)

    def test_a_failed_dump_is_an_alarm_until_one_succeeds(self):
        node = Node(self).start().wait_ready()
        obstacle = node.data / "kvorum-dump.tmp"
        (obstacle / "folder").mkdir(parents=True)
        self.assertTrue(node.command("SAVE").is_error)
        self.assertEqual(wait_alarm(node, "backup_failed", 1)["kvorum_save_failed"], 1)
        wait_line(node, "the dump dump.rdb could not be written")
        obstacle.rename(node.directory / "obstacle")
        self.assertEqual(node.command("SAVE").body, b"OK")
        wait_alarm(node, "backup_failed", 0)


class Memory(unittest.TestCase):
    """A node's directory stands for the root of /proc and /sys."""

    def put(self, node, name, text):
        path = node.directory / name
        path.parent.mkdir(parents=True, exist_ok=True)
        (node.directory / "new").write_text(text + "\n")
        (node.directory / "new").rename(path)

    def test_the_limit_of_a_parent_counts_and_the_page_cache_does_not(self):
        node = Node(self)
        self.put(node, "proc/self/cgroup", "0::/pod/box")
        self.put(node, "sys/fs/cgroup/pod/box/memory.max", "max")
        self.put(node, "sys/fs/cgroup/pod/memory.max", "1000")
        self.put(node, "sys/fs/cgroup/pod/memory.current", "990")
        self.put(node, "sys/fs/cgroup/pod/memory.stat", "inactive_file 900")
        node.start().wait_ready()
        for used, raised in ((880, 0), (910, 1), (870, 1), (840, 0)):
            self.put(node, "sys/fs/cgroup/pod/memory.stat",
                     f"anon {used}\nactive_file 10\ninactive_file {980 - used}")
            metrics = node.wait_metric("kvorum_cgroup_memory_used_bytes", used)
            self.assertEqual(metrics["kvorum_cgroup_memory_limit_bytes"], 1000)
            self.assertEqual(metrics['kvorum_alarm{alarm="memory_low"}'], raised, used)

    def test_version_one_is_logged_without_a_metrics_port(self):
        node = without_metrics_port(Node(self))
        self.put(node, "proc/self/cgroup", "4:memory:/box\n0::/")
        for name, text in (("limit_in_bytes", "1000"), ("usage_in_bytes", "990"),
                           ("stat", "inactive_file 40\ntotal_inactive_file 40")):
            self.put(node, f"sys/fs/cgroup/memory/memory.{name}", text)
        wait_line(node.start(), "memory is near the cgroup's limit: 950 of 1000 bytes")

    def test_version_one_finds_the_limit_of_a_hidden_parent(self):
        node, unlimited = Node(self), 9223372036854771712
        self.put(node, "proc/self/cgroup", "4:memory:/task/box")
        for name, text in (("limit_in_bytes", f"{unlimited}"), ("usage_in_bytes", "990"),
                           ("stat", "hierarchical_memory_limit 1000\n"
                                    f"hierarchical_memsw_limit {unlimited}\n"
                                    "total_inactive_file 40")):
            self.put(node, f"sys/fs/cgroup/memory/memory.{name}", text)
        wait_line(node.start(), "memory is near the cgroup's limit: 950 of 1000 bytes")


class Settings(unittest.TestCase):
    def test_a_flag_that_is_not_in_force_is_an_alarm(self):
        nodes = cluster(self)
        for node in nodes:
            node.flags += ["--maxmemory", "100mb"]
            node.start()
        leader = leader_among(nodes)
        for value, raised in (("200mb", 1), ("100mb", 0)):
            self.assertEqual(leader.command("CONFIG", "SET", "maxmemory", value).body, b"OK")
            for node in nodes:
                wait_alarm(node, "settings_differ", raised)


if __name__ == "__main__":
    unittest.main()
