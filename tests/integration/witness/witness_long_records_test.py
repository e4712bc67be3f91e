"""A witness stays within its memory-limit, whatever makes a long record or a long value."""

import contextlib
import unittest

from integration.memory.memory_limit_test import SANITIZED, peak_mb
from integration.migration_fixture import wait_for
from integration.witness_fixture import WitnessTest

NAME_BYTES = 100_000
DROP = ("FT.DROPINDEX", "i", "DD")


class SmallWitnessTest(WitnessTest):
    def setUp(self):
        super().setUp()
        self.group = self.with_witness("--memory-limit", "2gb", "--write-timeout-ms", "60000")
        *self.data_nodes, self.witness = self.group.nodes
        self.restart_third(witness="yes", limit="256mb")
        self.wait_until_complete(self.group)
        wait_for(lambda: self.longest_write_mb() < 40, "the leader knows the witness's limit")

    def restart_third(self, witness, limit):
        self.witness.stop()
        for option, value in (("--witness", witness), ("--memory-limit", limit)):
            self.witness.command[self.witness.command.index(option) + 1] = value
        self.witness.start()

    def longest_write_mb(self):
        return int(self.group.leader().ask("CONFIG", "GET", "max-record-bytes")[1]) >> 20

    def make_keys(self, megabytes, prefix=b"k"):
        names = [(b"%s%d" % (prefix, number)).ljust(NAME_BYTES, b"n")
                 for number in range(megabytes * 1_000_000 // NAME_BYTES)]
        self.group.leader().ask_all(*(("HSET", name, "t", "x") for name in names))
        return names

    def make_index(self, megabytes):
        self.group.leader().ask("FT.CREATE", "i", "SCHEMA", "t", "TAG")
        self.make_keys(megabytes)

    def check_peak(self):
        # Every voter has to confirm this write, so the witness has all before it.
        wait_for(lambda: self.group.leader().ask_all(("SET", "mark", 1), ("WAIT", 2, 1000))[1] == 2,
                 "the witness has caught up", 120)
        if not SANITIZED:
            self.assertLess(peak_mb(self.witness), 256)

    def check_peaks(self, keys=1):
        """Also at the next start. The keys include that of check_peak()."""
        self.check_peak()
        self.witness.kill()
        self.witness.start()
        self.check_peak()
        self.assertEqual(self.group.leader().ask("DBSIZE"), keys)


class DroppedIndex(SmallWitnessTest):
    def test_its_names_take_150_mb(self):
        self.make_index(150)
        self.group.leader().ask(*DROP)
        self.check_peaks()


class OtherWays(SmallWitnessTest):
    def test_names_that_no_record_can_hold(self):
        self.make_index(300)
        self.group.leader().ask(*DROP)
        self.check_peaks()

    def test_parts_that_wait_for_the_disk_of_the_only_data_node(self):
        self.make_index(300)
        self.check_peak()
        for node in self.data_nodes:
            node.stop()
        slow, other = self.data_nodes
        slow.environment["KVORUM_FAIL_POINTS"] = "wal.sync:times:always=delay-200"
        slow.command += ["--election-timeout-ms", "5000"]
        slow.start()
        wait_for(lambda: slow.ask("FT.SEARCH", "i", "*", "LIMIT", 0, 0), "it serves", 120)
        with contextlib.closing(slow.endpoint.connect()) as connection:
            connection.send(*(word.encode() for word in DROP))
            wait_for(lambda: slow.ask("DBSIZE") == 1, "all parts are committed", 120)
        other.start()
        self.check_peak()

    def test_parts_are_committed_while_the_disk_of_the_leader_hangs(self):
        self.make_index(200)
        stuck, other = self.data_nodes
        stuck.stop()
        stuck.environment["KVORUM_FAIL_POINTS"] = "wal.sync:after:20=delay-3600000"
        stuck.start()
        self.wait_until_complete(self.group)
        if self.group.leader() is other:
            other.ask("FAILOVER", "TO", "127.0.0.1", stuck.port)
        wait_for(lambda: stuck.info("quorum")["node_role"] == "leader", "it leads")
        with contextlib.closing(other.endpoint.connect()) as connection:
            connection.send(*(word.encode() for word in DROP))
            wait_for(lambda: other.info("quorum")["node_role"] == "leader", "it takes over")
        wait_for(lambda: other.ask("DBSIZE") == 0, "all parts are committed")

    def test_a_script_while_the_witness_is_away(self):
        self.make_index(150)
        self.witness.stop()
        self.group.leader().ask("EVAL", "return redis.call(unpack(ARGV))", 0, *DROP)
        self.witness.start()
        self.check_peaks()

    def test_two_long_removals_in_a_row(self):
        first, second = self.make_keys(140, b"a"), self.make_keys(140, b"b")
        self.group.leader().ask_all(("DEL", *first), ("UNLINK", *second))
        self.check_peaks()

    def test_the_witness_passes_a_long_record_on_as_caretaker(self):
        self.make_index(150)
        self.check_peak()
        leader = self.group.leader()
        other, = (node for node in self.data_nodes if node is not leader)
        other.stop()
        leader.ask_all(("MULTI",), DROP, ("EXEC",))
        leader.kill()
        other.start()
        wait_for(lambda: other.ask("DBSIZE") == 1, "the other data node has the removal", 120)
        leader.start()
        self.check_peaks()

    def test_a_snapshot_with_a_string_that_is_longer_than_the_limit(self):
        # As a data node, it can be told when to take the snapshot.
        self.restart_third(witness="no", limit="2gb")
        leader = self.group.leader()
        leader.ask("CONFIG", "SET", "max-bulk-bytes", "400mb")
        leader.ask_all(*(("APPEND", "long", b"v" * 1_000_000) for _ in range(300)))
        wait_for(lambda: self.witness.ask("STRLEN", "long") == 300_000_000, "it has the string")
        wait_for(lambda: self.witness.ask("SAVE"), "it has saved the string", 120)
        self.restart_third(witness="yes", limit="256mb")
        self.check_peaks(keys=2)


if __name__ == "__main__":
    unittest.main()
