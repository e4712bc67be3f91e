"""Servers that start from an archive by the option restore-from. KVORUM_SERVER names the
program."""

import os
import shutil
import signal
import time
import unittest
from pathlib import Path

from integration.persistence.lost_records_test import Region, Servers, wait_for, wal_tool

from harness.servers import free_port
from monitoring.nodes import get

RESTORING = "first start: restoring from"
IGNORED = "restore-from is ignored"
# The restore stands still before it writes its snapshot.
STALLED = "snapshot.create=delay-600000"


class Archives(Servers):
    def begin(self, count):
        """Nodes that archive, with 50 keys and a user."""
        self.archive = self.root / "archive"
        self.cluster = Region("archived", [self.node(name) for name in "abc"[:count]])
        self.cluster.add_flags("--archive", str(self.archive), "--archive-interval", "1")
        self.cluster.start()
        self.expect_keys(0)
        leader = self.cluster.leader()
        wait_for(lambda: leader.ask("ACL", "SETUSER", "app", "on", ">pw", "+ping"), "it has a user")
        self.write(leader)
        self.archived_lsn = self.wait_until_archived()
        self.cluster.add_flags("--restore-from", str(self.archive))
        return self.cluster.nodes

    def wait_until_archived(self):
        lsn = int(self.cluster.leader().info("quorum")["commit_lsn"])

        def archived():
            info = self.cluster.leader().info("archive")
            return info["archive_state"] == "current" and int(info["archive_lsn"]) >= lsn

        wait_for(archived, f"lsn {lsn} is archived")
        return lsn

    def destroy(self, *nodes):
        for node in nodes or self.cluster.nodes:
            node.kill()
            shutil.rmtree(self.root / node.name)

    def expect_keys(self, count):
        for node in self.cluster.nodes:
            self.assertEqual(self.keys(node), count, node.name)

    def expect_user(self):
        for node in self.cluster.nodes:
            wait_for(lambda: node.ask("AUTH", "app", "pw"), f"{node.name} has the user")

    def expect_refusal(self, node, text, *flags):
        usual, logged = node.command, len(node.log())
        node.command = usual + list(flags)
        node.start()
        node.command = usual
        self.assertEqual(node.process.wait(60), 1, node.log())
        self.assertIn(text, node.log()[logged:])
        node.kill()

    def start_with(self, node, fail_points):
        node.environment["KVORUM_FAIL_POINTS"] = fail_points
        node.start()
        node.environment.clear()

    def start_and_die(self, node, fail_points):
        self.start_with(node, fail_points)
        self.assertEqual(node.process.wait(60), -signal.SIGKILL, fail_points)
        node.kill()


class Standalone(Archives):
    def test_it_restores_once_and_then_keeps_its_data(self):
        node, = self.begin(1)
        self.destroy()
        (self.root / node.name / "lost+found").mkdir(parents=True)
        node.start()
        self.expect_keys(50)
        self.expect_user()
        self.write(node, "new")
        node.stop()
        shutil.rmtree(self.archive)
        node.start()
        self.expect_keys(100)
        self.assertEqual([node.wait_for_line(text) for text in (IGNORED, RESTORING)], [1, 1])

    def test_it_restores_until_a_point(self):
        node, = self.begin(1)
        self.write(node, "unwanted")
        self.wait_until_archived()
        self.destroy()
        self.expect_refusal(node, "is not an lsn or a time", "--restore-until", "yesterday")
        self.expect_refusal(node, "the archive ends with lsn", "--restore-until", "1000000")
        self.expect_refusal(node, "--restore-history ", "--restore-history", "other")
        node.command += ["--restore-until", str(self.archived_lsn)]
        node.start()
        self.expect_keys(50)

    def test_a_killed_restore_is_done_again(self):
        node, = self.begin(1)
        node.kill()
        node.command += ["--archive", ""]
        for point in ("snapshot.create=kill", "snapshot.write=kill-half",
                      "snapshot.rename=kill-after", "identity.rename=kill",
                      "identity.rename=kill-after", "identity.rename:after:1=kill-after"):
            self.destroy()
            self.start_and_die(node, point)
            node.start()
            self.assertEqual(self.keys(node), 50, point)

    def test_after_a_killed_restore_it_does_not_start_empty_without_the_option(self):
        node, = self.begin(1)
        self.destroy()
        self.start_and_die(node, "snapshot.create=kill")
        self.expect_refusal(node, "has not finished", "--restore-from", "")

    def test_probes_are_answered_meanwhile_and_a_signal_ends_it(self):
        node, = self.begin(1)
        self.destroy()
        port = free_port()
        node.command += ["--metrics-port", str(port)]
        self.start_with(node, STALLED)
        node.wait_for_line(RESTORING)
        self.assertEqual([get(port, "/live"), get(port, "/ready")],
                         [(200, "live\n"), (503, "not ready: restoring\n")])
        node.process.terminate()
        self.assertEqual(node.process.wait(60), 1)
        node.start()
        self.expect_keys(50)

    def test_a_missing_or_empty_archive_stops_the_start(self):
        node, = self.begin(1)
        self.destroy()
        away = self.archive.rename(self.root / "away")
        self.expect_refusal(node, "the archive cannot be restored")
        self.archive.mkdir()
        self.expect_refusal(node, "or an empty one")
        away.replace(self.archive)
        node.start()
        self.expect_keys(50)

    def test_it_shares_a_dir_but_takes_no_second_source(self):
        node, = self.begin(1)
        node.ask("SAVE")
        shared = self.root / "shared"
        shared.mkdir()
        shutil.copy(self.root / node.name / "dump.rdb", shared)
        (shared / "notes").write_text("of somebody else")
        self.destroy()
        at = node.command.index("--data-dir")
        node.command[at:at + 2] = ["--dir", str(shared), "--bind", "127.0.0.1"]
        self.expect_refusal(node, "two sources of data, restore-from and")
        (shared / "dump.rdb").unlink()
        self.expect_refusal(node, "restore-from and replicaof",
                            "--replicaof", "127.0.0.1", str(node.port))
        self.start_and_die(node, "identity.rename=kill")
        node.start()
        self.expect_keys(50)
        self.assertEqual((shared / "notes").read_text(), "of somebody else")

    def test_details_need_the_option_and_no_credential_shows(self):
        node = self.node("a")
        self.expect_refusal(node, "needs restore-from", "--restore-until", "5")
        self.expect_refusal(node, "needs restore-from", "--restore-history", "5")
        self.expect_refusal(node, "the archive cannot be restored", "--restore-from",
                            f":local,pass=hunter2:{self.root}/missing")
        self.assertNotIn("hunter2", node.log())


class Optional(Archives):
    def configure(self, count):
        self.archive = self.root / "archive"
        self.cluster = Region("archived", [self.node(name) for name in "abc"[:count]])
        self.cluster.add_flags("--archive", str(self.archive), "--archive-interval", "1",
                               "--restore-from", str(self.archive), "--restore-optional", "yes")
        return self.cluster.nodes

    def start_empty_and_then_restore(self):
        self.cluster.start()
        self.expect_keys(0)
        self.write(self.cluster.leader())
        self.wait_until_archived()
        self.destroy()
        self.cluster.start()
        self.expect_keys(50)

    def test_one_configuration_serves_every_start_of_a_cluster(self):
        self.configure(3)
        self.archive.mkdir()
        self.start_empty_and_then_restore()

    def test_it_starts_empty_only_if_the_store_says_that_it_has_nothing(self):
        node, = self.configure(1)
        self.expect_refusal(node, "to start empty, create it first")
        self.expect_refusal(node, "not in rclone's configuration", "--restore-from", "mistyped:a")
        unreadable = self.archive / ("history-" + "1" * 32)
        unreadable.mkdir(parents=True)
        self.expect_refusal(node, "the archive cannot be restored")
        (unreadable / "snap-1.kvs").touch()
        self.expect_refusal(node, "not an archive", "--restore-from", str(unreadable))
        shutil.rmtree(unreadable)
        self.expect_refusal(node, "the archive cannot be restored", "--restore-until", "5")
        self.start_empty_and_then_restore()

    def test_a_download_with_a_shortened_name_does_not_block_the_next_start(self):
        node, = self.begin(1)
        self.destroy()
        self.start_and_die(node, "snapshot.create=kill")
        (self.root / node.name / "log-0000000064-3-18bd.9e3f11aa.partial").touch()
        node.start()
        self.expect_keys(50)


class Members(Archives):
    def expect_restores(self, *counts):
        wait_for(lambda: tuple(n.log().count(RESTORING) for n in self.cluster.nodes) == counts,
                 f"the nodes have restored {counts} times")

    def wait_for_voters(self):
        wait_for(lambda: all(node.info("quorum").get("node_role") in ("leader", "follower")
                             for node in self.cluster.nodes), "all nodes are voters")

    def test_a_destroyed_cluster_comes_back_twice(self):
        founder, _, _ = self.begin(3)
        pid_file = self.root / "pid"
        founder.command += ["--pidfile", str(pid_file)]
        for times in (1, 2):
            self.destroy()
            self.cluster.start()
            self.expect_keys(50 * times)
            self.expect_user()
            self.expect_restores(times, 0, 0)
            self.assertEqual(int(pid_file.read_text()), founder.process.pid)
            self.wait_for_voters()
            self.write(self.cluster.leader(), f"round{times}-")
            self.wait_until_archived()

    def test_any_leader_uploads_the_origin_and_replaces_a_lost_one(self):
        founder, *others = self.begin(3)
        self.destroy()
        earlier = set(self.archive.iterdir())
        founder.command += ["--archive", ""]
        self.cluster.start()
        self.expect_keys(50)
        self.wait_for_voters()
        founder.stop()
        wait_for(lambda: any(node.info("quorum")["node_role"] == "leader" for node in others),
                 "another node leads")
        self.write(self.cluster.leader(), "new")
        self.wait_until_archived()
        folder, = set(self.archive.iterdir()) - earlier
        self.assertEqual(len(list(folder.glob("origin-*.kvo"))), 1)
        folder.rename(self.root / "lost")
        self.write(self.cluster.leader(), "more")
        wait_for(lambda: list(folder.glob("snap-*.kvs")), "it uploads a new snapshot")
        self.wait_until_archived()
        self.destroy()
        self.cluster.start()
        self.expect_keys(150)

    def test_a_wiped_node_joins_and_a_restarted_one_keeps_its_data(self):
        lowest, second, _ = self.begin(3)
        self.destroy(lowest)
        second.stop()
        self.cluster.start()
        self.expect_keys(50)
        self.write(self.cluster.leader(), "new")
        self.expect_keys(100)
        second.wait_for_line(IGNORED)
        self.expect_restores(0, 0, 0)

    def test_a_killed_founder_goes_on(self):
        founder, *others = self.begin(3)
        self.destroy()
        for node in others:
            node.start()
        # The counts skip the identity that the founder writes before it asks its peers. The last
        # point is after the restore, before the cluster is founded.
        for point in ("identity.remove:after:1=kill-after", "snapshot.write=kill-half",
                      "other.rename=kill-after", "identity.rename:after:2=kill-after"):
            self.start_and_die(founder, point)
        founder.start()
        self.expect_keys(50)
        self.expect_user()

    def test_a_killed_founder_joins_nodes_that_have_their_data_again(self):
        founder, *others = self.begin(3)
        self.destroy(founder)
        for node in others:
            node.kill()
            (self.root / node.name).rename(self.root / f"volume-{node.name}")
            node.start()
        self.start_and_die(founder, "snapshot.rename=kill-after")
        logged = founder.log().count(RESTORING)  # the kill may come before the line is written
        self.assertLessEqual(logged, 1)
        self.assertTrue(list((self.root / founder.name).rglob("*.kvs")), "it has restored")
        self.destroy(*others)
        for node in others:
            (self.root / f"volume-{node.name}").rename(self.root / node.name)
        self.cluster.start()
        self.expect_keys(50)
        self.expect_restores(logged, 0, 0)

    def test_a_missing_archive_founds_no_cluster(self):
        founder, *others = self.begin(3)
        self.destroy()
        away = self.archive.rename(self.root / "away")
        for node in others:
            node.start()
        self.expect_refusal(founder, "the archive cannot be restored")
        away.rename(self.archive)
        founder.start()
        self.expect_keys(50)

    def test_nobody_joins_a_founder_that_lacks_the_option(self):
        founder, *others = self.begin(3)
        self.destroy()
        usual = founder.command
        founder.command = usual + ["--restore-from", ""]
        self.cluster.start()
        for node in others:
            node.wait_for_line("ALARM: an empty cluster was founded")
        self.destroy(founder)
        founder.command = usual
        founder.start()
        self.expect_keys(50)


class BorrowedLog(Archives):
    """The leader is lost while the store is down. Only the witness has the log that the archive
    lacks, as the other data node has caught up by a snapshot."""

    def begin_with_witness(self) -> tuple:
        """Returns the leader and the other data node."""
        self.archive = self.root / "archive"
        first, second, witness = nodes = [self.node(name) for name in "abc"]
        self.cluster = Region("archived", nodes)
        self.cluster.add_flags("--archive", str(self.archive), "--archive-interval", "1",
                               "--segment-size", "1mb", "--snapshot-wal-size", "2mb",
                               "--memory-limit", "256mb")
        witness.command += ["--witness", "yes"]
        self.cluster.start()
        self.keys(first)
        leader = self.cluster.leader()
        self.write(leader)
        self.wait_until_archived()
        return leader, second if leader is first else first

    def write_while_the_store_is_down(self, leader) -> str:
        """Returns the lsn at which key1 is 9."""
        self.archive.rename(self.root / "away")
        self.archive.touch()
        lsns = []
        for i in range(30):
            leader.ask("SET", "big", os.urandom(1_000_000))
            leader.ask("SET", "key1", i)
            lsns.append(leader.info("quorum")["commit_lsn"])
        return lsns[9]

    def lose_leader_and_mend_store(self, leader) -> None:
        self.destroy(leader)
        self.archive.unlink()
        (self.root / "away").rename(self.archive)

    def expect_no_gap(self, successor, lsn: str) -> None:
        wait_for(lambda: successor.ask("SET", "late", 1), "the other data node takes writes")
        self.wait_until_archived()
        self.assertNotIn("the archive has a gap", successor.log())
        restored = self.node("restored")
        result = wal_tool("restore", "--from", self.archive, "--to", self.root / restored.name,
                          "--until", lsn)
        self.assertEqual(result.returncode, 0, result.stdout)
        restored.start()
        self.keys(restored)
        self.assertEqual(restored.ask("GET", "key1"), b"9")

    def test_a_stopped_node_gets_the_snapshot_of_the_witness(self) -> None:
        leader, follower = self.begin_with_witness()
        follower.stop()
        for _ in range(12):
            leader.ask("SET", "big", os.urandom(1_000_000))
        self.wait_until_archived()
        leader.ask("SAVE")
        lsn = self.write_while_the_store_is_down(leader)
        self.lose_leader_and_mend_store(leader)
        follower.start()
        self.expect_no_gap(follower, lsn)

    def test_a_wiped_node_gets_the_snapshot_of_the_leader(self) -> None:
        leader, follower = self.begin_with_witness()
        self.destroy(follower)
        lsn = self.write_while_the_store_is_down(leader)
        leader.ask("SAVE")
        follower.start()
        wait_for(lambda: follower.info("quorum").get("doubtful") == "no"
                 and follower.info("quorum").get("node_role") == "follower"
                 and follower.ask("GET", "key1") == b"29", "the wiped node votes again")
        leader.ask("SET", "caught-up", 1)
        wait_for(lambda: follower.ask("GET", "caught-up"), "it follows the log")
        self.lose_leader_and_mend_store(leader)
        self.expect_no_gap(follower, lsn)


class LeftSet(Archives):
    """The options of a restore are still set when the restored cluster loses its disk."""

    def restore_write_and_lose(self, node, prefix="new"):
        """Returns the id of the restored cluster's history."""
        before = set(self.root.glob("*/history-*"))
        node.start()
        self.expect_keys(50)
        self.write(node, prefix)
        self.wait_until_archived()
        self.destroy()
        new, = set(self.root.glob("*/history-*")) - before
        return new.name.removeprefix("history-")

    def begin_and_lose(self):
        node, = self.begin(1)
        self.destroy()
        first, = self.archive.iterdir()
        return node, first.name.removeprefix("history-")

    def check_acts_once(self, node, *flags):
        usual = node.command
        node.command = usual + list(flags)
        second = self.restore_write_and_lose(node)
        self.expect_refusal(node, f"this restore was done before, and history {second} goes on")
        node.command = usual
        node.start()
        self.expect_keys(100)

    def test_an_lsn(self):
        node, _ = self.begin_and_lose()
        self.check_acts_once(node, "--restore-until", str(self.archived_lsn))

    def test_a_time(self):
        node, _ = self.begin_and_lose()
        now_ms = time.time_ns() // 1000000
        self.expect_refusal(node, "is in the future", "--restore-until", str(now_ms + 3600000))
        self.check_acts_once(node, "--restore-until", str(now_ms))

    def test_a_history(self):
        node, first = self.begin_and_lose()
        self.check_acts_once(node, "--restore-history", first)

    def test_going_back_on_purpose_acts_once_too(self):
        node, first = self.begin_and_lose()
        second = self.restore_write_and_lose(node)
        self.expect_refusal(node, f"set restore-history to {first}:{second}",
                            "--restore-history", first)
        node.command += ["--restore-history", f"{first}:{second}"]
        third = self.restore_write_and_lose(node, "newer")
        self.expect_refusal(node, f"this restore was done before, and history {third} goes on")

    def test_the_restored_cluster_has_another_archive(self):
        node, _ = self.begin_and_lose()
        other = str(self.root / "other")
        node.command[node.command.index("--archive") + 1] = other
        self.restore_write_and_lose(node)
        self.expect_refusal(node, "set restore-from to the value of archive")
        node.command[node.command.index("--restore-from") + 1] = other
        node.start()
        self.expect_keys(100)


class Histories(Archives):
    def test_a_restore_from_a_backup_keeps_the_digest_and_needs_a_choice_later(self):
        node, = self.begin(1)
        node.ask("BACKUP", str(self.root / "backup"))
        digest = node.info("quorum")["digest"]
        old, = self.archive.iterdir()
        self.write(node, "unwanted")
        self.write(node, "also unwanted")
        self.wait_until_archived()
        self.destroy()
        result = wal_tool("restore", "--from", self.root / "backup", "--to", self.root / node.name)
        self.assertEqual(result.returncode, 0, result.stdout)
        # With an archive, the node soon notes its new incarnation, which changes the digest.
        usual = node.command
        node.command = usual[:usual.index("--archive")]
        node.start()
        self.expect_keys(50)
        self.assertEqual(node.info("quorum")["digest"], digest)
        node.stop()
        node.command = usual
        node.start()
        self.expect_keys(50)
        self.write(node, "new")
        self.wait_until_archived()
        self.destroy()
        self.expect_refusal(node, "does not say which cluster it was restored from")
        new, = set(self.archive.iterdir()) - {old}
        self.cluster.add_flags("--restore-history", new.name.removeprefix("history-"))
        node.start()
        self.expect_keys(100)

    def wait_until_noted(self, running: Path) -> str:
        """Returns the id of the history that the cluster of this folder has run beside."""
        other, = set(self.archive.iterdir()) - {running}
        other_id = other.name.removeprefix("history-")
        wait_for((running / f"beside-{other_id}.kvo").exists, "it notes the other history")
        return other_id

    def test_one_more_start_of_the_old_node_needs_a_choice(self) -> None:
        node, = self.begin(1)
        node.kill()
        first, = self.archive.iterdir()
        old = (self.root / node.name).rename(self.root / "old")
        node.start()
        self.expect_keys(50)
        self.write(node, "new")
        self.wait_until_archived()
        self.destroy()
        old.rename(self.root / node.name)
        node.start()
        second_id = self.wait_until_noted(first)
        self.destroy()
        self.expect_refusal(node, "both went on after")
        self.cluster.add_flags("--restore-history", second_id)
        node.start()
        self.expect_keys(100)

    def test_a_drill_beside_an_idle_cluster_does_not_become_its_backup(self) -> None:
        node, = self.begin(1)
        production, = self.archive.iterdir()
        production_id = production.name.removeprefix("history-")
        self.run_drill()
        drill_id = self.wait_until_noted(production)
        self.destroy()
        refused = wal_tool("restore", "--from", self.archive, "--to", self.root / "by-tool")
        self.assertNotEqual(refused.returncode, 0)
        for each in (production_id, drill_id):
            self.assertIn(f"--history {each}", refused.stdout)
            self.expect_refusal(node, f"--restore-history {each}")
        self.expect_refusal(node, f"set restore-history to {production_id}:{drill_id}")
        self.cluster.add_flags("--restore-history", f"{production_id}:{drill_id}")
        node.start()
        self.expect_keys(50)
        self.assertEqual(node.ask("GET", "key1"), b"1")

    def run_drill(self) -> None:
        drill = self.node("drill")
        drill.command += ["--archive", str(self.archive), "--archive-interval", "1",
                          "--restore-from", str(self.archive)]
        drill.start()
        self.assertEqual(self.keys(drill), 50)
        drill.ask("SET", "key1", "drill")
        wait_for(lambda: drill.info("archive")["archive_state"] == "current", "the drill archives")
        drill.stop()

    def test_a_member_without_a_leader_notes_a_drill(self) -> None:
        nodes = self.begin(3)
        production, = self.archive.iterdir()
        leader = self.cluster.leader()
        followers = [node for node in nodes if node is not leader]
        followers[0].kill()
        leader.kill()
        self.run_drill()
        self.wait_until_noted(production)
        self.destroy()
        refused = wal_tool("restore", "--from", self.archive, "--to", self.root / "by-tool")
        self.assertIn("both went on after", refused.stdout)

    def test_a_removed_folder_gets_its_note_again(self) -> None:
        node, = self.begin(1)
        production, = self.archive.iterdir()
        self.run_drill()
        self.wait_until_noted(production)
        production.rename(self.root / "lost")
        self.write(node, "new")
        wait_for(lambda: list(production.glob("snap-*.kvs")), "it uploads a new snapshot")
        self.wait_until_noted(production)


if __name__ == "__main__":
    unittest.main()
