"""The archive at a store that is slow, fails, or holds a week. It uses the rclone of PATH."""

import os
import socket
import time
import unittest
from unittest import mock

from archive_test import Archives
from imitated_s3 import ImitatedS3
from lost_records_test import wait_for, wal_tool

LOCATION = "s3:bucket/shop"


class AtStore(Archives):
    NODES = 1

    def setUp(self):
        super().setUp()
        self.store = self.enterContext(ImitatedS3())
        self.enterContext(mock.patch.dict(os.environ, self.store.environment(), clear=True))
        self.cluster = self.begin(LOCATION, self.NODES, "--archive-interval", "1")
        self.server = self.cluster.leader()

    def archive(self, *prefixes):
        for prefix in prefixes:
            self.write(self.server, prefix)
            self.wait_until_current(self.cluster)

    def count(self, method, part=""):
        return sum(each == method and part in key for each, key in self.store.requests)


class Outages(AtStore):
    def restore_despite(self, name, fails, fault):
        """The fault lasts until the server has said that it tries again."""
        self.store.requests.clear()
        self.store.fault = lambda method, key: fails(method, key) and fault
        node = self.node(name)
        node.command += ["--restore-from", LOCATION]
        node.start()
        wait_for(lambda: "trying again" in node.log(), "a call of rclone has failed", 120)
        self.store.fault, self.store.most_bytes = lambda *_: None, None
        self.assertEqual(self.keys(node), 200)
        node.stop()
        return node.log()

    def test_a_restore_outlasts_failures_and_fetches_nothing_twice(self):
        self.archive(*"abcd")
        self.server.stop()
        first, *_, last = sorted(key for key in self.store.objects if key.endswith(".kva"))
        for name, fails, fault, reason in (
                ("listing", lambda method, _: method == "LIST", (502, "BadGateway"), "answers 502"),
                ("denied", lambda *request: request == ("GET", last), (403, "AccessDenied"), "403"),
                ("hidden", lambda _, key: key == last, (404, "NoSuchKey"), "cannot find it"),
                ("folder", lambda _, key: "history" in key, (404, "NoSuchBucket"), "has listed")):
            with self.subTest(name):
                self.assertIn(reason, self.restore_despite(name, fails, fault))
                self.assertEqual((self.count("GET", "snap-"), self.count("GET", first)), (1, 1))
        self.store.most_bytes = 0
        self.assertIn("the connection breaks", self.restore_despite("cut", lambda *_: False, None))

    def test_a_snapshot_goes_on_where_its_download_broke(self):
        self.server.ask("SET", "large", os.urandom(1_000_000))
        self.wait_until_current(self.cluster)
        self.server.stop()
        self.store.most_bytes, self.store.sent_bytes = 150_000, 0
        self.assertEqual(self.restored(LOCATION, "restored"), 1)
        self.assertLess(self.store.sent_bytes, 1_500_000)


class Uploads(AtStore):
    NODES = 3

    def test_snapshots_and_the_log_are_compressed(self):
        for key in ("in the snapshot", "in the log"):
            self.server.ask("SET", key, "some text " * 100_000)
            self.wait_until_current(self.cluster)
        self.assertLess(sum(map(len, self.store.objects.values())), 20_000)
        self.assertEqual(self.restored(LOCATION, "restored"), 2)

    def test_the_reason_is_given_if_only_uploads_fail(self):
        self.archive("a")
        self.store.fault = lambda method, _: method == "PUT" and (400, "ExpiredToken")
        self.write(self.server, "b")
        trouble = wait_for(lambda: self.cluster.leader().info("archive").get("archive_trouble"),
                           "it notices")
        self.assertIn("the credentials have expired: the store answers 400", trouble)

    def test_a_clean_stop_waits_for_slow_uploads(self):
        self.archive("a")
        puts = self.count("PUT")
        self.store.fault = lambda method, _: method == "PUT" and time.sleep(2.5)
        self.write(self.server, "b")
        wait_for(lambda: self.count("PUT") > puts, "an upload has begun")
        self.write(self.server, "c")
        for node in self.cluster.nodes:
            node.process.terminate()
        for node in self.cluster.nodes:
            self.assertEqual(node.process.wait(60), 0)
        self.assertEqual(self.restored(LOCATION, "restored"), 150)


class Week(AtStore):
    OBJECTS = 7 * 86_400 // 5

    def add_week(self, version):
        """Invents the week that leads to a real snapshot. Only the names make sense."""
        self.store.fault = lambda *_: (403, "AccessDenied")
        self.server.stop()
        self.server.start()
        self.keys(self.server)
        with socket.create_connection(("127.0.0.1", self.server.port)) as client:
            replies = client.makefile("rb")
            for _ in range(self.OBJECTS // 1000 + 1):
                client.sendall(b"SET k v\r\n" * 1000)
                self.assertEqual(replies.read(5000), b"+OK\r\n" * 1000)
        self.store.fault = lambda *_: None
        self.wait_until_current(self.cluster)
        self.server.stop()
        history, _, name = max(self.store.objects).rpartition("/")
        lsn, term, hlc = (int(field, 16) for field in name.split("-")[1:4])
        for age in range(self.OBJECTS, 0, -1):
            begin, end = (hlc - (5000 * each << 16) for each in (age, age - 1))
            marks = f"{lsn - age:010x}-{term:x}-{begin:x}-{lsn - age + 1:x}-{term:x}-{end:x}"
            rest = f"{marks}-{end >> 16:x}-0-1-0-1-c0ffee-s{version}"
            folder = f"/log/hour-{(end >> 16) // 3_600_000:x}" if version >= 15 else ""
            self.store.put(f"{history}{folder}/log-{rest}.kva", b"x")
            if age % (self.OBJECTS // 7) == 0:
                self.store.put(f"{history}/snap-{rest}.kvs", b"x")
        return (hlc >> 16) // 3_600_000

    def test_a_new_leader_and_stats_need_a_few_requests(self):
        last_hour = self.add_week(15)
        self.server.start()
        wait_for(lambda: any(int(key.split("/run-")[1].split("-")[5], 16) + (5000 << 16)
                             >= last_hour * 3_600_000 << 16
                             for key in list(self.store.objects) if "/run-" in key),
                 "all past hours have runs", 250)
        self.server.stop()
        self.store.delay_s = 0.03
        self.store.requests.clear()
        stats = wal_tool("stats", LOCATION).stdout
        self.assertEqual(stats.count("can be restored"), 1, stats)
        self.assertIn(f"log objects: {self.OBJECTS},", stats)
        self.assertLess(len(self.store.requests), 20)
        self.store.requests.clear()
        self.server.start()
        self.keys(self.server)
        self.archive("new")
        self.assertLess([method for method, _ in self.store.requests].index("PUT"), 40)
        self.assertEqual(self.restored(LOCATION, "restored"), 51)


if __name__ == "__main__":
    unittest.main()
