"""Real servers whose directories have lost acknowledged records. KVORUM_SERVER and KVORUM_WAL name
the programs."""

import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "redis-tests"))

from harness.regions import Node, Region, wait_for  # noqa: E402

SERVER = os.environ["KVORUM_SERVER"] + " --port {port} --data-dir {dir}"


def wal_tool(*words):
    return subprocess.run([os.environ["KVORUM_WAL"], *words], stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, timeout=60)


class Servers(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kvorum-lost-")))

    def node(self, name):
        node = Node(SERVER, self.root / name)
        self.addCleanup(node.kill)
        return node

    def keys(self, node):
        return wait_for(lambda: [node.ask("DBSIZE")], f"{node.name} serves")[0]

    def write(self, node, prefix="key"):
        self.keys(node)
        node.ask_all(*[("SET", f"{prefix}{i}", i) for i in range(50)])

    def restored_keys(self, node):
        restored = self.node(f"restored-{node.name}")
        result = wal_tool("restore", "--from", self.root / node.name,
                          "--to", self.root / restored.name)
        self.assertEqual(result.returncode, 0, result.stdout)
        restored.start()
        return self.keys(restored)


class Standalone(Servers):
    def test_it_refuses_a_log_without_its_end_and_restore_saves_the_rest(self):
        losses = {"missing": os.remove, "empty": lambda path: os.truncate(path, 0),
                  "shortened": lambda path: os.truncate(path, 4096)}
        for name, lose in losses.items():
            node = self.node(name)
            for prefix in ("old", "new"):
                node.start()
                self.write(node, prefix)
                node.kill()
            lose(max((self.root / name).glob("segment-*.wal")))
            for _ in range(2):
                node.start()
                self.assertEqual(node.process.wait(60), 1, name)
            verified = wal_tool("verify", self.root / name)
            self.assertEqual(verified.returncode, 1, name)
            exported = wal_tool("export", self.root / name, self.root / "dump.rdb")
            self.assertEqual(exported.returncode, 1, name)
            restored = wal_tool("restore", "--from", self.root / name,
                                "--to", self.root / f"rest-of-{name}")
            for text in (node.log(), verified.stdout, exported.stdout, restored.stdout):
                self.assertRegex(text, "lacks records that were synced.*segment-0000000002.wal")
            self.assertEqual(self.restored_keys(node), 50, name)

    def test_restore_and_export_warn_if_the_input_ends_before_the_time(self):
        node = self.node("early")
        node.start()
        self.write(node)
        node.ask("BACKUP", str(self.root / "backup"))
        node.stop()
        for source in (self.root / "early", self.root / "backup"):
            for words in (("restore", "--from", source, "--to"), ("export", source)):
                def run(name, *until, words=words, source=source):
                    result = wal_tool(*words, f"{source}-{words[0]}-{name}", *until)
                    self.assertEqual(result.returncode, 0, result.stdout)
                    return result.stdout
                whole = run("whole")
                reached = re.search(r"of (\S+Z):", whole)[1]
                self.assertNotIn("warning", whole + run("exact", "--until", reached))
                self.assertIn(f"warning: the input reaches only {reached}, not 2200-01-01T",
                              run("late", "--until", "2200-01-01T00:00:00Z"))

    def test_a_log_without_records_or_mark_is_not_taken_for_a_first_start(self):
        node = self.node("emptied")
        node.start()
        self.write(node)
        node.kill()
        next(self.root.glob("emptied/end-*")).unlink()
        os.truncate(next(self.root.glob("emptied/segment-*")), 4096)
        self.assertIn("lacks the file end-", wal_tool("verify", self.root / "emptied").stdout)
        node.start()
        node.wait_for_line("lacks the file end-")

    def test_it_serves_reads_if_only_syncs_find_the_disk_full(self):
        node = self.node("full")
        node.start()
        self.write(node)
        for calls in ("any.sync", "wal.sync", "directory.sync_directory"):
            node.kill()
            node.environment["KVORUM_FAIL_POINTS"] = f"{calls}:times:always=enospc"
            node.start()
            self.assertEqual(self.keys(node), 50, calls)

    def test_it_serves_unsynced_records_on_a_full_disk_and_goes_on_when_there_is_room(self):
        node = self.node("unsynced")
        node.command += ["--fsync", "never"]
        node.start()
        self.write(node)
        for times in ("always", 2):
            node.kill()
            node.environment["KVORUM_FAIL_POINTS"] = f"wal.sync:times:{times}=enospc"
            node.start()
            self.assertEqual(self.keys(node), 50)
        wait_for(lambda: node.ask("SET", "more", 1), "it takes writes")

    def test_files_that_are_deleted_under_it_raise_an_alarm_and_a_backup_saves_the_data(self):
        node, saved = self.node("deleted"), self.node("saved")
        node.start()
        self.write(node)
        shutil.rmtree(self.root / node.name)
        node.wait_for_line("ALARM: the files of")
        node.wait_for_line("stop the writers, send BACKUP")
        node.ask("BACKUP", str(self.root / saved.name))
        saved.start()
        self.assertEqual(self.keys(saved), 50)


class Members(Servers):
    def setUp(self):
        super().setUp()
        self.cluster = Region("lost", [self.node(name) for name in "abc"])
        self.cluster.start()
        self.leader = self.cluster.leader()
        self.victim, self.absent = (node for node in self.cluster.nodes if node != self.leader)
        self.leader.ask_all(("SET", "first", 1), ("WAIT", 2, 0))
        self.absent.kill()
        self.directory = self.root / self.victim.name
        self.copy = shutil.copytree(self.directory, self.root / "copy")
        self.write(self.leader)
        self.victim.kill()
        self.leader.kill()

    def test_a_copy_over_the_directory_is_noticed(self):
        subprocess.run(["cp", "-a", f"{self.copy}/.", self.directory], check=True)
        self.victim.start()
        self.absent.start()
        doubtful = wait_for(lambda: self.victim.info("quorum").get("doubtful"), "it has loaded")
        self.assertEqual(doubtful, "yes")
        self.leader.start()
        self.assertEqual(self.keys(self.victim), 51)

    def test_chown_chmod_and_touch_after_a_crash_are_no_copy(self):
        for command in (["chown", "-R", f"{os.getuid()}:{os.getgid()}"], ["chmod", "-R", "g+rw"],
                        ["touch", self.directory / "lock"]):
            subprocess.run([*command, self.directory], check=True)
        self.victim.start()
        self.absent.start()
        self.assertEqual(self.keys(self.absent), 51)

    def test_after_an_unnoticed_rollback_the_last_copy_is_kept(self):
        for path in [*self.copy.glob("segment-*"), *self.copy.glob("end-*")]:
            (self.directory / path.name).write_bytes(path.read_bytes())
        self.victim.start()
        self.absent.start()
        self.assertEqual(self.keys(self.absent), 1)
        for _ in range(2):  # until only snapshots know where the first term ended
            self.write(self.absent, "later")
            for node in (self.victim, self.absent):
                node.ask("SAVE")
            for node in (self.victim, self.absent):
                node.stop()
                node.start()
        self.assertEqual(self.keys(self.absent), 51)
        for cause in ("ALARM", "last-copy"):
            self.leader.start()
            self.assertEqual(self.leader.process.wait(60), 1)
            self.assertIn(f"{cause}: the cluster lacks committed records", self.leader.log())
            self.victim.kill()
        self.assertEqual(self.restored_keys(self.leader), 51)


class WholeCluster(Servers):
    def cluster(self, name, nodes):
        return Region(name, [self.node(f"{name}{number}") for number in range(nodes)])

    def restore(self, source, target):
        result = wal_tool("restore", "--from", self.root / source, "--to", self.root / target)
        self.assertEqual(result.returncode, 0, result.stdout)

    def test_a_restore_keeps_the_write_quorum_and_the_timing(self):
        old = self.cluster("old", 3)
        old.start()
        self.write(old.leader())
        old.ask("CONFIG", "SET", "write-quorum", 3, "election-timeout-ms", 400)
        old.ask("BACKUP", str(self.root / "backup"))
        for node in old.nodes:
            node.kill()
        self.restore("backup", "same0")
        self.restore("same0", "fewer0")
        for name, nodes, quorum in (("same", 3, b"3"), ("fewer", 2, b"all")):
            new = self.cluster(name, nodes)
            new.start()
            for node in new.nodes:
                self.assertEqual(self.keys(node), 50)
                self.assertEqual(node.ask("CONFIG", "GET", "write-quorum")[1], quorum)
                self.assertEqual(node.ask("CONFIG", "GET", "election-timeout-ms")[1], b"400")
            wait_for(lambda: new.ask("SET", "more", 1), "it takes writes")


if __name__ == "__main__":
    unittest.main()
