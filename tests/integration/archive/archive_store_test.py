"""The archive at a store that is slow, fails, or holds a week. It uses the rclone of PATH."""

import contextlib
import os
import re
import shutil
import signal
import socket
import subprocess
import threading
import time
import unittest
from pathlib import Path
from unittest import mock

from integration.archive.archive_test import Archives
from integration.archive.imitated_s3 import ImitatedS3
from integration.persistence.lost_records_test import wait_for, wal_tool

LOCATION = "s3:bucket/shop"


def rclone_peaks_kib(parent):
    """The peak memory of each rclone that runs below a process."""
    with contextlib.suppress(OSError):  # a process has ended
        for children in Path(f"/proc/{parent}/task").glob("*/children"):
            for child in children.read_text().split():
                status = Path(f"/proc/{child}/status").read_text()
                if peak := re.match(r"Name:\s*rclone\n.*VmHWM:\s*(\d+)", status, re.DOTALL):
                    yield int(peak[1])
                else:
                    yield from rclone_peaks_kib(child)


@contextlib.contextmanager
def measured(step):
    """Prints the time of a step, and the memory of its largest rclone."""
    peaks, ended = [0], threading.Event()

    def sample():
        while not ended.wait(0.02):
            peaks.extend(rclone_peaks_kib(os.getpid()))

    threading.Thread(target=sample).start()
    began = time.monotonic()
    try:
        yield
    finally:
        ended.set()
    print(f"{step}: {time.monotonic() - began:.1f} s, {max(peaks) >> 10} MiB in rclone", flush=True)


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

    def tool_despite_outages(self, *words):
        """Listings fail, and then downloads, each until the tool has said that it tries again."""
        outages = [("LIST", 502, "BadGateway"), ("GET", 403, "AccessDenied")]
        self.store.fault = lambda method, _: next(
            (fault for failing, *fault in outages if failing == method), None)
        with subprocess.Popen([os.environ["KVORUM_WAL"], *words], text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE) as tool:
            said = ""
            for line in tool.stderr:
                said += line
                if "trying again" in line:
                    outages = [each for each in outages if f"answers {each[1]}" not in line]
            output = tool.stdout.read()
        self.assertEqual((tool.returncode, outages), (0, []), said)
        return output

    def delete_find_and_recover(self):
        """Follows docs/operate/recovering.md at a store that is slow and sometimes fails."""
        self.store.delay_s = 0.03
        self.archive("cart:")
        since_ms = time.time_ns() // 1_000_000
        self.archive("user:")
        self.server.ask("DEL", "user:1", "user:2", "cart:1")
        self.server.ask("SET", "user:2", "newer")
        self.wait_until_current(self.cluster)
        found = self.tool_despite_outages("dump", LOCATION, "--since", str(since_ms),
                                          "--match", "user:*", "--kind", "delete,flush")
        self.assertRegex(found, r'^(lsn \d+ \S+ delete db 0) "user:1"\n\1 "user:2"\n$')
        sums = self.tool_despite_outages("recover", LOCATION, f"127.0.0.1:{self.server.port}",
                                         "--before", found.split()[1], "--match", "user:*")
        self.assertRegex(sums, "50 keys match .*: 1 created, 0 replaced")
        self.assertEqual(self.server.ask("MGET", "user:1", "user:2", "cart:1"),
                         [b"1", b"newer", None])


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

    def test_deleted_keys_are_found_and_recovered(self):
        self.delete_find_and_recover()

    def test_a_store_that_is_too_full_for_a_snapshot_is_pruned(self):
        def snapshots():
            return {key for key in list(self.store.objects) if "/snap-" in key}

        def refuse(method, key):
            if method == "PUT" and "/snap-" in key and len(snapshots()) >= 2:
                return 403, "QuotaExceeded"
            return None

        self.store.fault = refuse
        self.server.stop()
        self.server.command += ["--archive-keep-for", "3"]
        self.server.start()
        self.write_all_the_time(self.cluster)
        seen = set()
        wait_for(lambda: seen.update(snapshots()) or len(seen) >= 4, "snapshots go on", 120)


class Interruptions(AtStore):
    def test_a_signal_leaves_no_downloads_behind(self):
        self.archive("a", "b")  # the first snapshot may have all of "a"
        moment = self.server.info("quorum")["last_lsn"]
        self.archive("c")
        asked, released = threading.Event(), threading.Event()
        self.addCleanup(released.set)

        def hold_the_log(method, key):
            if method == "GET" and key.endswith(".kva"):
                asked.set()
                released.wait()

        self.store.fault = hold_the_log
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            with self.subTest(number.name):
                asked.clear()
                temporary = self.root / number.name
                temporary.mkdir()
                # The test itself may have been started with these signals ignored.
                tool = subprocess.Popen(
                    ["env", "--default-signal", f"TMPDIR={temporary}", os.environ["KVORUM_WAL"],
                     "recover", LOCATION, f"127.0.0.1:{self.server.port}", "--match", "*",
                     "--until", moment])
                self.addCleanup(tool.kill)
                self.assertTrue(asked.wait(60))
                self.assertTrue(list(temporary.glob("kvorum-wal-*")))
                tool.send_signal(number)
                self.assertEqual(tool.wait(30), -number)
                self.assertEqual(list(temporary.iterdir()), [])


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

    def test_a_path_with_a_doubled_slash_is_read_where_it_is_written(self):
        location = "s3:bucket/other//shop"
        cluster = self.begin(location, 1, prefix="other-")
        cluster.leader().ask("SET", "key", 1)
        self.wait_until_current(cluster)
        self.assertEqual(self.restored(location, "restored"), 1)

    def test_every_call_has_the_settings_for_gcs_azure_and_sftp(self):
        settings = ("RCLONE_GCS_NO_CHECK_BUCKET", "RCLONE_AZUREBLOB_NO_CHECK_CONTAINER",
                    "RCLONE_SFTP_DISABLE_HASHCHECK")
        program, calls = self.root / "rclone", self.root / "calls"
        program.write_text(f"#!/bin/sh\necho $1 ${' $'.join(settings)} >> '{calls}'\n"
                           f"exec '{shutil.which('rclone')}' \"$@\"\n")
        program.chmod(0o755)
        with mock.patch.dict(os.environ, PATH=f"{self.root}:{os.environ['PATH']}"):
            cluster = self.begin("s3:bucket/other", 1, prefix="other-")
            cluster.leader().ask("SET", "key", 1)
            self.wait_until_current(cluster)
            self.assertEqual(self.restored("s3:bucket/other", "restored"), 1)
        lines = set(calls.read_text().splitlines())
        commands = {"lsf", "copyto", "cat"} | {line.split()[0] for line in lines}
        self.assertEqual(lines, {f"{command} true true true" for command in commands})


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

    def test_stats_a_new_leader_and_recovering_need_a_few_requests(self):
        last_hour = self.add_week(15)
        self.server.start()
        wait_for(lambda: any(int(key.split("/run-")[1].split("-")[5], 16) + (5000 << 16)
                             >= last_hour * 3_600_000 << 16
                             for key in list(self.store.objects) if "/run-" in key),
                 "all past hours have runs", 250)
        self.server.stop()
        self.store.delay_s = 0.03
        self.store.requests.clear()
        with measured("stats"):
            stats = wal_tool("stats", LOCATION).stdout
        self.assertEqual(stats.count("can be restored"), 1, stats)
        self.assertIn(f"log objects: {self.OBJECTS},", stats)
        self.assertLess(len(self.store.requests), 20)
        self.store.requests.clear()
        with measured("from a leader's start to its first upload"):
            self.server.start()
            self.write(self.server, "new")
            wait_for(lambda: int(self.server.info("archive")["archive_uploaded_objects"]),
                     "it uploads", 120)
        self.wait_until_current(self.cluster)
        self.assertLess([method for method, _ in self.store.requests].index("PUT"), 40)
        self.assertEqual(self.restored(LOCATION, "restored"), 51)
        self.store.requests.clear()
        self.delete_find_and_recover()
        # The leader may still be checking the hours since its snapshot.
        hours = {key for method, key in self.store.requests if method == "LIST" and "hour-" in key}
        self.assertLess(len(hours), 5)


if __name__ == "__main__":
    unittest.main()
