"""kvorum-ctl replaces lost shards. See migration_fixture.py."""

import os
import shutil
import subprocess
import unittest

from integration.migration_fixture import Refused, as_map, wait_for
from integration.shards.shards_test import ShardsTest, address, keys_at, unanswered_port


class Replacing(ShardsTest):
    def back_up(self, shard):
        shard.leader().ask("BACKUP", str(self.directory / f"backup-{shard.name}"))

    def restored(self, original, size=1):
        shard = self.candidate(size)
        for node in shard.nodes:
            node.kill()
            shutil.rmtree(self.directory / node.name)
        node = shard.nodes[0]
        subprocess.run([os.environ["KVORUM_WAL"], "restore", "--to", self.directory / node.name,
                        "--from", self.directory / f"backup-{original.name}"],
                       check=True, capture_output=True)
        shard.start()
        return shard

    def grown(self, count):
        """The first shard has a backup from before there were any."""
        shards = [self.candidate() for _ in range(count)]
        shards[0].ask("CONFIG", "SET", "shard-secret", "")
        shards[0].ask("EVAL", "for i = 1, 100 do redis.call('SET', i, i) end", 0)
        self.back_up(shards[0])
        shards[0].ask("CONFIG", "SET", "shard-secret", "secret")
        for command in ("join", "rebalance"):
            self.ctl(command, shards)
        return shards

    def check_replaced_from_first_backup(self, index):
        shards = self.grown(2)
        lost, survivor = shards[index], shards[1 - index]
        keys, listed = keys_at(lost.leader()), [self.restored(shards[0]), survivor]
        self.assertIn("still serves", self.ctl("replace", listed, "--drop-keys", code=1))
        lost.nodes[0].kill()
        self.assertIn(f"delete: {100 - len(keys)}.", self.ctl("replace", listed, code=1))
        self.assertEqual(survivor.leader().info("shards")["shard_state"], "serving")
        self.assertIn("SHARD CREATE", self.ctl("replace", listed, "--drop-keys"))
        self.assertNotIn("SHARD CREATE", self.ctl("replace", listed))
        self.check_same(keys_at(listed[0].leader()), keys)

    def test_the_first_shard_is_replaced_from_a_backup_of_the_whole(self):
        self.check_replaced_from_first_backup(0)

    def test_the_new_shard_is_replaced_from_a_backup_of_the_whole(self):
        self.check_replaced_from_first_backup(1)

    def check_serves_no_keys(self, shard):
        for node in shard.nodes:
            wait_for(lambda: node.ask("CLUSTER", "COUNTKEYSINSLOT", 0) == 0, "it has loaded")
            for command in (("GET", 1), ("SET", 1, "lost")):
                with self.assertRaisesRegex(Refused, "^CLUSTERDOWN .* restored from a backup"):
                    node.ask(*command)

    def test_an_early_backup_serves_no_key_until_it_replaces_a_shard_and_then_only_its_own(self):
        survivor, lost = self.grown(2)
        kept, restored = (shard.ask("KEYS", "*") for shard in (survivor, lost))
        self.assertEqual(len(kept) + len(restored), 100)
        survivor.leader().ask_all(*[("SET", key, "new") for key in kept])
        lost.nodes[0].kill()
        replacement = self.restored(survivor, 3)
        self.check_serves_no_keys(replacement)
        for node in replacement.nodes:  # only the first start knows of the restore
            node.stop()
        replacement.start()
        listed = [survivor, replacement]
        self.assertIn(f"delete: {len(kept)}.", self.ctl("replace", listed, code=1))
        self.check_serves_no_keys(replacement)

        self.ctl("replace", listed, "--drop-keys")
        leader = replacement.leader()
        self.assertCountEqual(leader.ask("KEYS", "*"), restored)
        for owner, other, values in ((leader, survivor, {key: key for key in restored}),
                                     (survivor, leader, dict.fromkeys(kept, b"new"))):
            for key, value in values.items():
                self.assertEqual(owner.ask("GET", key), value)
                with self.assertRaisesRegex(Refused, "^MOVED"):
                    other.ask("GET", key)

    def test_slots_that_moved_since_come_from_the_backup_of_their_former_owner(self):
        survivor, lost, removed = self.grown(3)
        for shard in (lost, removed):
            self.back_up(shard)
        moved = set(removed.leader().ask("KEYS", "*"))
        for _ in range(2):
            self.assertIn("can be stopped", self.ctl("remove", [removed]))
        for shard in (lost, removed):
            shard.nodes[0].kill()
        listed = [survivor, self.restored(lost)]
        self.assertIn("former owner", self.ctl("replace", listed, "--drop-keys", code=1))
        listed.append(self.restored(removed))
        old_copies = len(moved & set(survivor.ask("KEYS", "*")))
        self.assertIn(f"would delete: {old_copies}.", self.ctl("replace", listed, code=1))
        states = [shard.leader().info("shards")["shard_state"] for shard in listed]
        self.assertEqual(states, ["serving", "restored", "restored"])
        self.assertIn(f"deleted: {old_copies}\n", self.ctl("replace", listed, "--drop-keys"))
        self.assertEqual(sum(shard.ask("DBSIZE") for shard in listed), 100)

    def test_of_two_backups_with_a_slot_the_newer_one_counts(self):
        survivor, sender, receiver = shards = [self.candidate() for _ in range(3)]
        self.create(*shards)
        sender.ask("SET", "c", "old")
        self.back_up(sender)
        slot = sender.ask("CLUSTER", "KEYSLOT", "c")
        sender.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot,
                   "NODE", receiver.ask("CLUSTER", "MYID"))
        wait_for(lambda: receiver.leader().ask("SET", "c", "new"), "the slot has moved")
        self.back_up(receiver)
        for shard in (sender, receiver):
            shard.nodes[0].kill()
        listed = [survivor, self.restored(sender), self.restored(receiver)]
        self.ctl("replace", listed, "--drop-keys")
        self.assertEqual(listed[2].leader().ask("GET", "c"), b"new")

    def test_a_backup_of_another_deployment_is_refused_but_not_one_of_an_earlier_map(self):
        first, second, *others = shards = [self.candidate() for _ in range(4)]
        self.create(first, second)
        self.create(*others)
        for shard in shards:
            self.back_up(shard)
        for shard in (second, *others):
            shard.nodes[0].kill()
        refusal = self.ctl("replace", [first, self.restored(others[1])], code=1)
        self.assertIn("another deployment", refusal)
        second = self.restored(second)
        self.ctl("replace", [first, second])
        first.nodes[0].kill()
        self.ctl("replace", [self.restored(first), second])

    def test_an_empty_replacement_needs_a_flag_and_a_drained_shard_stays_drained(self):
        survivor, lost, drained = shards = [self.candidate() for _ in range(3)]
        self.create(*shards)
        survivor.ask("SHARD", "DRAIN", address(drained.nodes[0]))
        wait_for(lambda: all(each.leader().info("shards")["shard_slots"] == "8192"
                             for each in (survivor, lost)), "the slots have moved")
        wait_for(lambda: drained.leader().info("shards")["shard_moves"] == "0", "the moves end")
        lost.nodes[0].kill()
        listed = [self.candidate(), survivor, drained]
        self.assertIn("--accept-empty-slots", self.ctl("replace", listed, code=1))
        self.ctl("replace", listed, "--accept-empty-slots")
        self.assertEqual(listed[0].leader().info("shards")["shard_slots"], "8192")
        rows = map(as_map, drained.ask("SHARD", "LIST"))
        self.assertEqual([row["link"] for row in rows if row["drained"]], [b"self"])

    def test_a_shard_that_cannot_be_asked_is_not_taken_for_lost(self):
        survivor, other = self.candidate(), self.candidate()
        self.create(survivor, other)
        survivor.ask("SHARD", "DETACH")
        other.ask("CONFIG", "SET", "requirepass", "another")
        listed, flag = [survivor, self.candidate()], "--accept-empty-slots"
        self.assertIn("NOAUTH", self.ctl("replace", listed, flag, "--assume-stopped", code=1))
        other.nodes[0].kill()
        with unanswered_port(other.nodes[0].port):
            self.assertIn("--assume-stopped", self.ctl("replace", listed, flag, code=1))
            self.ctl("replace", listed, flag, "--assume-stopped")

    def test_a_shard_is_not_lost_with_its_last_known_leader(self):
        survivor, other = self.candidate(), self.candidate(3)
        self.create(survivor, other)
        survivor.ask("SHARD", "DETACH")
        other.leader().kill()
        listed = [survivor, self.candidate()]
        self.assertIn("still serves", self.ctl("replace", listed, "--accept-empty-slots", code=1))

    def lose_after_password_change(self, count):
        """Returns the replacement of the last shard, and then the survivors."""
        *survivors, lost = shards = [self.candidate() for _ in range(count)]
        self.create(*shards)
        for shard in shards:
            shard.ask("ACL", "SETUSER", "app", "on", ">old")
        self.back_up(lost)
        for shard in shards:
            shard.ask("ACL", "SETUSER", "app", "resetpass", ">new")
        lost.nodes[0].kill()
        return [self.restored(lost), *survivors]

    def check_password(self, shard, valid, invalid):
        self.assertEqual(shard.ask("AUTH", "app", valid), b"OK")
        with self.assertRaisesRegex(Refused, "^WRONGPASS"):
            shard.ask("AUTH", "app", invalid)

    def test_a_password_that_was_withdrawn_after_the_backup_stays_withdrawn(self):
        listed = self.lose_after_password_change(2)
        self.assertIn("SHARD ALIGN", self.ctl("replace", listed))
        self.assertNotIn("SHARD ALIGN", self.ctl("replace", listed))
        for shard in listed:
            self.check_password(shard, "new", "old")

    def test_no_users_are_copied_if_the_survivors_differ(self):
        _, first, second = listed = self.lose_after_password_change(3)
        second.ask("CONFIG", "SET", "shard-allow-differences", "yes")
        second.ask("ACL", "SETUSER", "app", "resetpass", ">own")
        wait_for(lambda: b"users" in [as_map(row)["differs"] for row in first.ask("SHARD", "LIST")],
                 "the first knows")
        self.assertRegex(self.ctl("replace", listed, code=1), "differ in users.*Nothing has")
        self.assertEqual(listed[0].leader().info("shards")["shard_state"], "restored")
        first.ask("SHARD", "DETACH")  # as by an interrupted run; they cannot be compared then
        for _ in range(2):  # the second run takes the replacement for a survivor
            self.assertIn("differ in users", self.ctl("replace", listed, code=1))
            self.check_password(first, "new", "old")
            self.check_password(second, "own", "new")

    def test_a_dry_run_and_a_wrong_secret_detach_no_survivor(self):
        replacement, survivor = listed = self.lose_after_password_change(2)
        self.assertRegex(self.ctl("replace", listed, "--dry-run"),
                         "plan: SHARD DETACH.*\nplan: SHARD CREATE.*\nplan: SHARD ALIGN")
        replacement.ask("CONFIG", "SET", "shard-secret", "another")
        self.assertRegex(self.ctl("replace", listed, code=1), "no link.*Nothing has changed")
        self.assertNotIn("cmdstat_shard|detach", survivor.leader().info("commandstats"))

    def test_a_lost_connection_leaves_no_survivor_detached(self):
        def hang_up_at_create(request):
            if b"SLOTS" in request:
                raise ConnectionError
            return request

        replacement, survivor = self.lose_after_password_change(2)
        replacement.leader()
        proxied = self.behind_proxy(survivor, alter_request=hang_up_at_create)
        self.assertIn("is attached again",
                      self.ctl("replace", [replacement, proxied], "--timeout", "0", code=1))
        self.assertEqual(survivor.leader().info("shards")["shard_state"], "serving")

    def test_an_option_that_does_not_fit_is_named_and_is_no_failure(self):
        survivor, lost = shards = [self.candidate() for _ in range(2)]
        self.create(*shards)
        lost.ask("SET", "foo", "x" * 3_000_000)
        self.back_up(lost)
        lost.nodes[0].kill()
        survivor.ask("ACL", "SETUSER", "app", "on", ">new")
        survivor.ask("CONFIG", "SET", "maxmemory", "2mb")
        listed = [survivor, self.restored(lost)]
        output = self.ctl("replace", listed)
        self.assertRegex(output, "warning: .*maxmemory")
        self.assertNotIn("passwords", output)
        self.check_password(listed[1], "new", "old")


if __name__ == "__main__":
    unittest.main(buffer=True)
