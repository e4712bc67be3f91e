"""Backup scripts that send BGSAVE and copy dump.rdb. KVORUM_SERVER and KVORUM_WAL name the
programs."""

import os
import re
import shutil
import subprocess
import sys
import time
import unittest
from pathlib import Path

from integration.persistence.lost_records_test import Region, Servers, wait_for

DUMP_OF_REDIS = b"REDIS0009\x00\x01k\x01v\xff" + bytes(8)


class Dumps(Servers):
    def dump_of(self, node):
        directory, name = (node.ask("CONFIG", "GET", option)[1].decode()
                           for option in ("dir", "dbfilename"))
        return Path(directory, name)

    def keys_in_dump(self, node):
        reader = self.node(f"reader-{len(list(self.root.iterdir()))}")
        (self.root / reader.name).mkdir()
        shutil.copy(self.dump_of(node), self.root / reader.name / "dump.rdb")
        reader.start()
        return self.keys(reader)

    def passed_lastsave(self, node):
        last = node.ask("LASTSAVE")
        wait_for(lambda: int(time.time()) > last, "the next second begins")
        return last

    def run_script(self, node):
        before = self.passed_lastsave(node)
        node.ask("BGSAVE")
        wait_for(lambda: node.ask("LASTSAVE") != before, "LASTSAVE changes")
        return self.keys_in_dump(node)

    def expect_failure(self, node, cause):
        before = self.passed_lastsave(node)
        with self.assertRaisesRegex(Exception, f"the dump could not be written.*{cause}"):
            node.ask("SAVE")
        self.assertEqual(node.ask("LASTSAVE"), before)
        self.assertEqual(node.info("persistence")["rdb_last_bgsave_status"], "err")
        unfinished = self.root / node.name / "kvorum-dump.tmp"
        wait_for(lambda: not unfinished.exists(), "the unfinished file is removed")

    def after_redis(self, *flags, fail_points=""):
        node = self.node("moved")
        (self.root / "moved").mkdir()
        (self.root / "moved/dump.rdb").write_bytes(DUMP_OF_REDIS)
        node.command += flags
        node.environment["KVORUM_FAIL_POINTS"] = fail_points
        node.start()
        self.write(node)
        return node

    def kept_files(self):
        return [path.read_bytes() for path in sorted(self.root.glob("moved/dump.rdb.original*"))]


class Standalone(Dumps):
    def test_the_script_gets_a_current_dump_and_files_of_others_are_kept(self):
        node = self.after_redis()
        self.assertEqual(self.run_script(node), 51)
        node.kill()
        node.start()
        self.write(node, "more")
        self.assertEqual(self.run_script(node), 101)
        self.assertNotIn("is not read", node.log())
        self.assertEqual(self.kept_files(), [DUMP_OF_REDIS])
        self.dump_of(node).write_bytes(b"notes")
        node.ask("SAVE")
        self.assertEqual(self.kept_files(), [DUMP_OF_REDIS, b"notes"])

    def test_a_snapshot_that_is_under_way_does_not_pass_for_the_dump(self):
        node = self.after_redis(fail_points="snapshot.rename:times:always=delay-300")
        self.passed_lastsave(node)
        node.ask_all(("BGREWRITEAOF",), ("SET", "late", 1))
        self.assertEqual(self.run_script(node), 52)

    def test_the_rules_of_save_renew_a_dump_that_exists(self):
        node = self.after_redis()
        before = node.ask("LASTSAVE")
        node.ask("CONFIG", "SET", "save", "1 1")
        wait_for(lambda: node.ask("LASTSAVE") != before, "LASTSAVE changes")
        self.assertEqual(self.keys_in_dump(node), 51)

    def expect_refused_start(self, node):
        for _ in range(2):  # a supervisor tries again
            node.start()
            self.assertEqual(node.process.wait(30), 1)
        self.assertIn("To restore that dump", node.log())

    def start_empty(self, node):
        node.start()
        wait_for(lambda: node.ask("DBSIZE") == 0, "it serves")
        node.stop()

    def test_a_dump_that_is_brought_to_a_node_without_keys_stops_its_start(self):
        older = self.root / "older.rdb"
        older.write_bytes(DUMP_OF_REDIS)
        node = self.after_redis()
        dump = self.dump_of(node)
        node.ask("FLUSHALL")
        node.kill()  # a clean stop would rename the dump
        self.start_empty(node)  # beside the dump that it has imported
        for bring in (lambda: dump.write_bytes(DUMP_OF_REDIS), lambda: older.replace(dump)):
            time.sleep(0.02)  # the times of files are coarse
            bring()
            self.expect_refused_start(node)
            dump.write_bytes(b"REDIS0009\xff" + bytes(8))
            self.start_empty(node)

    def test_so_does_its_own_backup(self):
        node = self.after_redis()
        dump = self.dump_of(node)
        node.ask("SAVE")
        backup = dump.read_bytes()
        node.ask("FLUSHALL")
        node.kill()  # a clean stop would rename the dump
        self.start_empty(node)
        time.sleep(0.02)  # the times of files are coarse
        dump.write_bytes(backup)
        self.expect_refused_start(node)

    def test_shutdown_save_writes_it(self):
        node = self.after_redis()
        with self.assertRaisesRegex(Exception, "closed"):
            node.ask("SHUTDOWN", "SAVE")
        self.assertEqual(node.process.wait(60), 0)
        node.start()
        self.assertEqual(self.keys(node), self.keys_in_dump(node))

    def test_a_clean_stop_leaves_no_dump_that_lacks_a_write(self) -> None:
        node = self.after_redis()
        dump = self.dump_of(node)
        node.stop()
        self.assertFalse(dump.exists())
        self.assertEqual(self.kept_files(), [DUMP_OF_REDIS])
        node.start()
        self.keys(node)
        node.ask("SAVE")
        saved = dump.read_bytes()
        self.write(node, "more")
        node.stop()
        self.assertFalse(dump.exists())
        self.assertEqual(dump.with_name("dump.rdb.stale").read_bytes(), saved)

    def test_the_imported_dump_stays_until_the_data_changes(self) -> None:
        node = self.node("moved")
        dump = self.root / "moved/dump.rdb"
        dump.parent.mkdir()
        dump.write_bytes(DUMP_OF_REDIS)
        for end in (node.stop, node.kill, node.stop):
            node.start()
            self.assertEqual(self.keys(node), 1)
            wait_for(lambda: node.ask("ACL", "SETUSER", "app", "on"), "it has a user")
            end()
            self.assertEqual(dump.read_bytes(), DUMP_OF_REDIS)
            self.assertEqual(self.kept_files(), [])
        node.start()
        self.keys(node)
        node.ask("FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() end)")
        node.stop()
        self.assertFalse(dump.exists())
        self.assertEqual(self.kept_files(), [DUMP_OF_REDIS])

    def test_save_does_not_overwrite_the_imported_dump_of_unchanged_data(self) -> None:
        node = self.node("moved")
        (self.root / "moved").mkdir()
        (self.root / "moved/dump.rdb").write_bytes(DUMP_OF_REDIS)
        node.start()
        self.keys(node)
        node.ask("SAVE")
        self.assertEqual(self.kept_files(), [DUMP_OF_REDIS])

    def test_it_can_be_turned_off(self):
        node = self.after_redis("--write-dump", "no")
        self.assertEqual(self.run_script(node), 1)

    def test_a_full_disk_leaves_the_last_dump(self):
        node = self.after_redis()
        node.ask_all(("SAVE",), ("SET", "late", 1))
        node.kill()
        node.environment["KVORUM_FAIL_POINTS"] = "other.sync=enospc"
        node.start()
        self.keys(node)
        self.expect_failure(node, "kvorum-dump.tmp")
        self.assertEqual(self.keys_in_dump(node), 51)
        self.assertEqual(self.run_script(node), 52)
        self.assertEqual(node.info("persistence")["rdb_last_bgsave_status"], "ok")

    def test_a_stop_in_the_middle_is_clean(self):
        node = self.after_redis(fail_points="other.sync:times:always=delay-300")
        node.ask("BGSAVE")
        wait_for(lambda: list(self.root.glob("moved/kvorum-dump*")), "the dump has begun")
        node.stop()
        self.assertIn(DUMP_OF_REDIS, [each.read_bytes() for each in self.root.glob("moved/dump*")])

    def test_dbfilename_cannot_name_a_file_of_the_server(self):
        node = self.node("named")
        node.command += ["--dbfilename", "identity"]
        node.start()
        self.write(node)
        self.expect_failure(node, "dbfilename must be")


SANITIZED = os.environ.get("KVORUM_SANITIZED") == "1"


def repeated(count, *calls):
    """A script that makes these calls for each i up to `count`."""
    body = " ".join(f"redis.call({call})" for call in calls)
    count, step = (count // 50, 1000) if SANITIZED else (count, 10_000)  # these take as long
    return [("EVAL", f"local pad = string.rep('x', 40) for i = {first}, {first + step - 1} do "
             f"{body} end", 1, "k") for first in range(1, count, step)]


class LargeKeys(Dumps):
    """Each key has 40 MB or more in a snapshot."""

    MOST_MORE_BYTES = 20 << 20
    LONG = b"y" * ((4 if SANITIZED else 48) << 20)  # under a sanitizer memory is not measured

    def peak_of_server(self, node):
        status = Path(f"/proc/{node.process.pid}/status").read_text()
        return int(re.search(r"VmHWM:\s*(\d+)", status)[1]) << 10

    def growth(self, node, *words):
        Path(f"/proc/{node.process.pid}/clear_refs").write_text("5")  # resets the peak
        before = self.peak_of_server(node)
        subprocess.run(["redis-cli", "-e", "-p", str(node.port), *words],
                       check=True, capture_output=True, timeout=120)
        return self.peak_of_server(node) - before

    def peak_of_tool(self, *words):
        # Through a small process: a child's peak begins with that of its parent.
        script = ("import resource, subprocess, sys; subprocess.run(sys.argv[1:], check=True); "
                  "print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss)")
        output = subprocess.check_output([sys.executable, "-c", script, os.environ["KVORUM_WAL"],
                                          *words], timeout=120)
        return int(output.split()[-1]) << 10

    def check(self, *commands):
        node = self.node("large")
        node.command += ["--snapshot-wal-size", "0", "--write-dump", "no"]
        # Freed memory goes back at once, or it would hide what a dump needs.
        node.environment["MALLOC_CONF"] = "dirty_decay_ms:0,muzzy_decay_ms:0"
        node.start()
        self.keys(node)
        node.ask_all(*commands)
        copy, export = self.root / "copy.rdb", self.root / "export.rdb"
        restore_peak = self.peak_of_tool("restore", "--from", self.root / node.name,
                                         "--to", self.root / "restored")
        export_peak = self.peak_of_tool("export", self.root / node.name, export)
        snapshot = self.growth(node, "SAVE")
        node.ask("CONFIG", "SET", "write-dump", "yes")
        save = self.growth(node, "SAVE")
        sync = self.growth(node, "--rdb", copy)
        # A sanitizer keeps freed memory.
        if not SANITIZED:
            self.assertLess(max(save, sync), snapshot + self.MOST_MORE_BYTES)
            self.assertLess(export_peak, restore_peak + self.MOST_MORE_BYTES)
        self.assertEqual(list(self.root.glob("export.rdb?*")), [])
        payload = node.ask("DUMP", "k")
        ending = payload[:1] + b"\x01k" + payload[1:-10] + b"\xff"
        for path in (self.dump_of(node), copy, export):
            self.assertTrue(path.read_bytes()[:-8].endswith(ending), path.name)
        self.assertEqual(self.keys_in_dump(node), 1)


class LargeCollections(LargeKeys):
    def test_hash(self):
        self.check(*repeated(1_000_000, "'HSET', KEYS[1], i, pad"),
                   ("HEXPIRE", "k", 9999, "FIELDS", 1, 777))

    def test_set(self):
        self.check(*repeated(1_000_000, "'SADD', KEYS[1], pad .. i"))

    def test_sorted_set(self):
        self.check(*repeated(1_000_000, "'ZADD', KEYS[1], i / 3, pad .. i"))


class LongElements(LargeKeys):
    def test_list_with_a_long_element(self):
        self.check(*repeated(100_000, "'RPUSH', KEYS[1], i"), ("LSET", "k", 5, self.LONG))

    def test_string(self):
        self.check(("SET", "k", self.LONG))

    def test_stream_with_a_long_entry(self):
        self.check(("XADD", "k", "*", "a", 1), ("XADD", "k", "*", "b" * 99_999, self.LONG),
                   ("XADD", "k", "*", "a", 2))


class LargeGroups(LargeKeys):
    def test_stream_with_many_pending_entries(self):
        read = "'XREADGROUP', 'GROUP', {}, 'COUNT', 1, 'STREAMS', KEYS[1], '>'"
        self.check(*[("XGROUP", "CREATE", "k", name, 0, "MKSTREAM") for name in ("z", "all", "b")],
                   *repeated(500_000, "'XADD', KEYS[1], i .. '-1', 'field' .. i % 2, pad",
                             read.format("'all', i % 2 == 0 and 'half' or 'c' .. i % 999")),
                   *repeated(50_000, read.format("'z', 'one'")),
                   ("XNACK", "k", "all", "FAIL", "IDS", 3, "9-1", "2-1", "400000-1"))


class Members(Dumps):
    def test_the_dump_of_any_node_is_current_or_fails(self):
        cluster = Region("dump", [self.node(name) for name in "abc"])
        cluster.start()
        for count, node in enumerate(cluster.nodes, 1):
            self.keys(node)
            self.write(cluster.leader(), node.name)
            node.ask("SAVE")
            self.assertEqual(self.keys_in_dump(node), 50 * count)
            self.dump_of(node).unlink()
            subprocess.run(["redis-cli", "-p", str(node.port), "--rdb", self.dump_of(node)],
                           check=True, capture_output=True, timeout=60)
            self.assertEqual(self.keys_in_dump(node), 50 * count)
        leader = cluster.leader()
        lone, other = (node for node in cluster.nodes if node != leader)
        lone.ask("CONFIG", "SET", "write-timeout-ms", 300)
        leader.kill()
        other.kill()
        self.expect_failure(lone, "may lack acknowledged writes")
        with self.assertRaisesRegex(Exception, "may lack acknowledged writes"):
            lone.ask("SYNC")


if __name__ == "__main__":
    unittest.main()
