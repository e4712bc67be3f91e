"""The continuous archive on real servers. KVORUM_SERVER and KVORUM_WAL name the programs."""

import datetime
import os
import shutil
import subprocess
import threading
import time
import unittest
from unittest import mock

from integration.persistence.lost_records_test import Region, Servers, wait_for, wal_tool
from harness.regions import Regions


class Writer(threading.Thread):
    """Counts up through any node, and notes when each number was acknowledged."""

    def __init__(self, nodes):
        super().__init__()
        self.nodes = nodes
        self.acknowledged = []
        self.ended = threading.Event()

    def run(self):
        while not self.ended.wait(0.005):
            number = len(self.acknowledged)
            for node in self.nodes:
                try:
                    node.ask("SET", number, "v" * 500)
                except Exception:
                    continue
                self.acknowledged.append(time.time())
                break

    def end(self):
        self.ended.set()
        self.join()


class Archives(Servers):
    def begin(self, location, count, *flags, prefix=""):
        cluster = Region("archived", [self.node(prefix + name) for name in "abc"[:count]])
        cluster.add_flags("--archive", str(location), *flags)
        cluster.start()
        self.keys(cluster.nodes[0])
        return cluster

    def wait_until_current(self, cluster):
        def is_current():
            leader = cluster.leader()
            last = leader.info("quorum")["last_lsn"]
            return int(leader.info("archive").get("archive_lsn", 0)) >= int(last)

        wait_for(is_current, "the archive has every record", 120)

    def write_all_the_time(self, cluster):
        writer = Writer(cluster.nodes)
        writer.start()
        self.addCleanup(writer.end)
        return writer

    def destroy(self, cluster):
        for node in cluster.nodes:
            node.kill()
        for node in cluster.nodes:
            shutil.rmtree(self.root / node.name)

    def restored(self, location, name, *words):
        result = wal_tool("restore", "--from", location, "--to", self.root / name, *words)
        self.assertEqual(result.returncode, 0, result.stdout)
        node = self.node(name)
        node.start()
        return self.keys(node)

    def lose_everything(self, location, disturb=lambda: None):
        """With the default interval: a failover under load, and then all machines are gone."""
        cluster = self.begin(location, 3)
        writer = self.write_all_the_time(cluster)
        self.wait_for_objects(cluster, 1)
        former = cluster.leader()
        former.kill()
        self.wait_for_objects(cluster, 1)
        former.start()
        disturb()
        self.wait_for_objects(cluster, 2)
        destroyed = time.time()
        self.destroy(cluster)
        writer.end()
        verified = wal_tool("verify", location)
        self.assertEqual(verified.returncode, 0, verified.stdout)
        times = writer.acknowledged
        self.assertGreaterEqual(self.restored(location, "newest"),
                                sum(each < destroyed - 10 for each in times) + 1)
        moment = datetime.datetime.fromtimestamp(times[200], datetime.UTC)
        keys = self.restored(location, "earlier", "--until", moment.isoformat("T", "milliseconds"))
        self.assertIn(keys, (200, 201, 202))
        return cluster

    def wait_for_objects(self, cluster, more):
        def uploaded():
            return int(cluster.leader().info("archive")["archive_uploaded_objects"])

        wanted = uploaded() + more
        wait_for(lambda: uploaded() >= wanted, "the leader uploads", 120)


class Directory(Archives):
    def test_a_destroyed_cluster_comes_back(self):
        self.lose_everything(self.root / "archive")

    def test_a_clean_stop_archives_the_last_writes_and_a_restart_goes_on(self):
        archive = self.root / "archive"
        cluster = self.begin(archive, 1, "--archive-interval", "3600", "--fsync", "never")
        node, = cluster.nodes
        self.write(node, "first")
        wait_for(lambda: node.info("archive")["archive_state"] == "current", "it has a snapshot")
        for prefix in ("second", "third"):
            self.write(node, prefix)
            self.write(node, prefix + " again")
            node.stop()
            node.start()
            wait_for(lambda: node.info("archive")["archive_state"] == "current", "it goes on")
        self.assertEqual(self.restored(archive, "restored"), 250)
        self.assertEqual(len(list(archive.glob("*/snap-*"))), 1)

    def test_a_leader_that_stops_archives_its_last_writes(self):
        cluster = self.begin(self.root / "archive", 3, "--archive-interval", "3600")
        leader = cluster.leader()
        self.write(leader, "first")
        wait_for(lambda: leader.info("archive")["archive_state"] == "current", "it has a snapshot")
        self.write(leader, "last")
        for node in sorted(cluster.nodes, key=lambda each: each is not leader):
            node.stop()
        self.assertEqual(self.restored(self.root / "archive", "restored"), 100)

    def test_a_restored_cluster_without_keys_archives(self):
        archive = self.root / "archive"
        first = self.begin(archive, 1, "--archive-interval", "1")
        self.write(first.nodes[0])
        self.wait_until_current(first)
        first.nodes[0].ask("FLUSHALL")
        self.wait_until_current(first)
        self.destroy(first)
        result = wal_tool("restore", "--from", archive, "--to", self.root / "second-a")
        self.assertEqual(result.returncode, 0, result.stdout)
        self.wait_until_current(self.begin(archive, 1, prefix="second-"))
        self.assertEqual(len(list(archive.glob("history-*"))), 2)

    def test_the_heartbeats_of_a_region_wait_for_a_write(self):
        archive = self.root / "archive"
        with Regions(f"{os.environ['KVORUM_SERVER']} --port {{port}} --data-dir {{dir}} "
                     f"--archive {archive} --archive-interval 1", directory=self.root) as regions:
            region = regions.add("east", 1)
            region.start()
            node, = region.nodes
            wait_for(lambda: node.ask("REGION", "CREATE"), "it is a region")
            wait_for(lambda: node.ask("SET", "first", 1), "it takes writes")

            def objects_after_heartbeats():
                lsn = int(node.info("quorum")["last_lsn"]) + 4
                wait_for(lambda: int(node.info("archive").get("archive_lsn", 0)) >= lsn,
                         "heartbeats")
                return int(node.info("archive")["archive_uploaded_objects"])

            objects = objects_after_heartbeats()
            self.assertEqual(objects_after_heartbeats(), objects)
            node.ask("SET", "second", 2)
            written = time.time()
            self.assertEqual(objects_after_heartbeats(), objects + 1)
            least_ms = int((time.time() - written) * 1000) - 1
            self.assertGreaterEqual(int(node.info("archive")["archive_age_ms"]), least_ms)

    def test_other_clusters_harm_nothing(self):
        archive = self.root / "archive"
        flags = ("--archive-interval", "1", "--archive-keep-for", "1")
        first = self.begin(archive, 1, *flags)
        self.write(first.nodes[0])
        self.wait_until_current(first)
        first.nodes[0].stop()
        objects = {path: path.read_bytes() for path in archive.rglob("*.kv?")}
        other = self.begin(archive, 1, *flags, prefix="other-")
        wait_for(lambda: other.leader().info("archive")["archive_state"] == "empty", "it looks")
        self.assertEqual(self.restored(archive, "beside-an-empty-one"), 50)

        self.write_all_the_time(other)
        own = wait_for(lambda: set(archive.glob("*/snap-*.kvs")) - set(objects), "it archives")
        wait_for(lambda: not any(path.exists() for path in own), "it prunes its own snapshots")
        self.assertEqual({path: path.read_bytes() for path in objects}, objects)
        refused = wal_tool("restore", "--from", archive, "--to", self.root / "unclear")
        self.assertIn("--history", refused.stdout)
        history = next(iter(objects)).relative_to(archive).parts[0].removeprefix("history-")
        self.assertEqual(self.restored(archive, "chosen", "--history", history), 50)

    def test_the_next_upload_notices_that_the_directory_was_emptied(self):
        archive = self.root / "archive"
        cluster = self.begin(archive, 1, "--archive-interval", "1")
        node, = cluster.nodes
        for prefix in ("first", "second", "third"):
            self.write(node, prefix)
            self.wait_until_current(cluster)
        shutil.rmtree(archive)
        self.write(node, "fourth")
        node.wait_for_line("ALARM: objects are missing")
        wait_for(lambda: node.info("archive")["archive_state"] == "current", "it has a snapshot")
        self.wait_until_current(cluster)
        self.assertEqual(self.restored(archive, "restored"), 200)

    def test_an_archive_inside_the_data_directory_is_refused(self):
        data = self.root / "data"
        data.mkdir()
        (self.root / "link").symlink_to(data)
        for location in (data, "data/archive/", self.root / "link" / "archive"):
            result = subprocess.run(
                [os.path.abspath(os.environ["KVORUM_SERVER"]), "--port", "0", "--unix-socket", "s",
                 "--data-dir", data, "--archive", location],
                cwd=self.root, capture_output=True, text=True, timeout=30)
            self.assertEqual(result.returncode, 1)
            self.assertIn("is inside the data directory", result.stderr)
        self.assertEqual(list(data.iterdir()), [])
        self.begin(self.root / "a-archive", 1)  # only its name begins like the directory `a`

    def test_a_store_that_cannot_be_written_stops_no_write(self):
        (self.root / "archive").write_text("a file in the way")
        cluster = self.begin(self.root / "archive", 1)
        node, = cluster.nodes
        self.write(node)
        wait_for(lambda: node.info("archive")["archive_state"] == "failing", "it notices")
        self.write(node, "more")
        (self.root / "archive").unlink()
        self.wait_until_current(cluster)
        self.assertEqual(self.restored(self.root / "archive", "restored"), 100)

    def test_a_directory_that_is_mounted_late_gets_no_gap(self):
        archive = self.root / "archive"
        cluster = self.begin(archive, 1, "--archive-interval", "1")
        node, = cluster.nodes
        self.write(node)
        self.wait_until_current(cluster)
        node.stop()
        away = archive.rename(self.root / "away")
        archive.write_text("a file in the way")
        node.start()
        self.keys(node)
        self.write(node, "more")
        # The pause after the third failure is 4 s. A mount between a listing and the upload that
        # follows it does leave a gap.
        wait_for(lambda: node.info("archive")["archive_failures"] == "3", "it has failed thrice")
        archive.unlink()
        away.rename(archive)
        self.wait_until_current(cluster)
        self.assertEqual(wal_tool("stats", archive).stdout.count("can be restored"), 1)
        self.assertEqual(self.restored(archive, "restored"), 100)

    def test_a_gap_after_a_run_without_the_option_is_logged_and_marked(self):
        archive = self.root / "archive"
        cluster = self.begin(archive, 1, "--archive-interval", "1", "--segment-size", "1mb")
        node, = cluster.nodes
        self.write(node)
        self.wait_until_current(cluster)
        node.stop()
        usual, node.command = node.command, node.command + ["--archive", ""]
        oldest = min((self.root / node.name).glob("segment-*.wal"))
        node.start()
        self.keys(node)

        def has_dropped_the_log():
            for _ in range(20):
                node.ask("SET", "large", os.urandom(100_000))
            node.ask("SAVE")
            return not oldest.exists()

        wait_for(has_dropped_the_log, "the archived log is gone")
        has_dropped_the_log()
        node.stop()
        node.command = usual
        node.start()
        self.keys(node)
        self.wait_until_current(cluster)
        self.assertEqual(node.wait_for_line("ALARM: the archive has a gap"), 1)
        self.assertEqual(wal_tool("stats", archive).stdout.count("never pruned"), 1)


class Remote(Archives):
    def test_an_encrypted_remote_shows_neither_data_nor_credentials(self):
        password = "HMt3gFjtfg0pmQgmkpa4PqeQEyfWOxE5"  # as `rclone obscure` prints one
        location = f":crypt,remote='{self.root}/bucket',password={password}:shop"
        cluster = self.begin(location, 1, "--archive-interval", "1")
        node, = cluster.nodes
        self.write(node, "confidential")
        node.ask("SET", "confidential0", os.urandom(200_000))  # several blocks of the cipher
        self.wait_until_current(cluster)
        with self.assertRaisesRegex(Exception, "immutable"):
            node.ask("CONFIG", "SET", "archive", "/elsewhere")
        shown = repr([node.ask("CONFIG", "GET", "*"), node.ask("INFO", "everything"), node.log(),
                      wal_tool("stats", location).stdout])
        self.assertIn(":crypt", shown)
        self.assertNotIn(password, shown)
        stored = [path for path in (self.root / "bucket").rglob("*") if path.is_file()]
        self.assertEqual({b"confidential" in path.read_bytes() for path in stored}, {False})
        self.assertEqual(self.restored(location, "restored"), 50)
        node.stop()
        largest = max(stored, key=lambda path: path.stat().st_size)
        with largest.open("r+b") as file:
            file.seek(1000)
            file.write(bytes(20))
        self.assertIn("an encrypted object is damaged", wal_tool("verify", location).stdout)

    def test_variables_of_rclone_do_not_turn_uploads_off(self):
        location = f":local:{self.root}/bucket"
        with mock.patch.dict(os.environ, RCLONE_DRY_RUN="true", RCLONE_PROGRESS="true",
                             RCLONE_MAX_DEPTH="1", RCLONE_EXCLUDE="*.tmp"):
            cluster = self.begin(location, 1, "--archive-interval", "1")
            for prefix in "ab":
                self.write(cluster.nodes[0], prefix)
                self.wait_until_current(cluster)
            self.assertEqual(self.restored(location, "restored"), 100)

    def test_a_stop_does_not_wait_for_a_store_that_hangs(self):
        program = self.root / "bin" / "rclone"
        program.parent.mkdir()
        program.write_text(f"#!/bin/sh\ntouch {self.root}/called\nexec sleep 1000\n")
        program.chmod(0o755)
        with mock.patch.dict(os.environ, PATH=f"{program.parent}:{os.environ['PATH']}"):
            node, = self.begin("hangs:bucket", 1).nodes
        wait_for((self.root / "called").exists, "it asks the store")
        self.write(node)
        node.stop()

    def test_damage_behind_crypt_is_named_with_the_last_whole_moment(self):
        location = (f":crypt,remote='{self.root}/bucket',filename_encryption=off,"
                    "password=HMt3gFjtfg0pmQgmkpa4PqeQEyfWOxE5:")
        cluster = self.begin(location, 1, "--archive-interval", "1")
        for prefix in "abcd":
            self.write(cluster.nodes[0], prefix)
            self.wait_until_current(cluster)
        cluster.nodes[0].stop()
        damaged = sorted(self.root.glob("bucket/**/log-*"))[-2]
        contents = bytearray(damaged.read_bytes())
        contents[-3] ^= 1
        damaged.write_bytes(contents)
        for words in (["verify"], ["restore", "--to", self.root / "new", "--from"]):
            result = wal_tool(*words, location)
            self.assertEqual(result.returncode, 1, result.stdout)
            self.assertIn(f"{damaged.stem}: an encrypted object is damaged", result.stdout)
            self.assertIn("can be restored: --until", result.stdout)


if __name__ == "__main__":
    unittest.main()
