"""kvorum-ctl and kvorum-compare with clusters that have a witness."""

import unittest
from types import SimpleNamespace

from integration.container_fixture import ContainerTest
from integration.migration.compare_test import compare
from integration.migration_fixture import as_map, free_port, wait_for
from integration.witness_fixture import WITNESS, WitnessTest


class Members(ContainerTest):
    def start_with_witnesses(self, count, running, *witness_ids):
        self.make_nodes(count)
        for number in witness_ids:
            self.nodes[number - 1].command += WITNESS
        self.run_first(running)
        wait_for(lambda: self.members("witness", b"yes") == [
            number for number in witness_ids if number <= running], "the witnesses are known")

    def members(self, field, value):
        rows = map(as_map, self.nodes[2].ask("MEMBER", "LIST"))
        return [row["id"] for row in rows if row[field] == value]

    def list_of(self, *ids):
        return ",".join(f"{i}=127.0.0.1:{self.nodes[i - 1].port}" for i in ids)

    def test_check_names_the_witness(self):
        self.start_with_witnesses(3, 3, 3)
        self.assertIn("; node 3 is a witness\n", self.ctl("check"))

    def test_ready_answers_for_a_witness(self):
        self.make_nodes(3)
        port = str(free_port())
        self.nodes[2].command += [*WITNESS, "--metrics-port", port]
        self.run_first(3)
        wait_for(lambda: self.run_ctl("ready", port).returncode == 0, "it is ready")

    def test_a_rolling_restart_loses_no_write(self):
        self.start_with_witnesses(3, 3, 3)
        self.start_writer()
        for node in (self.nodes[1], self.nodes[0], self.nodes[2]):
            self.ctl("members", self.peer_list(3))
            node.stop()
            self.writer.wait_for_more()
            self.run_first(3)
        self.check_no_write_is_lost()

    def test_restarts_wait_for_a_witness_that_is_down(self):
        self.start_with_witnesses(3, 3, 3)
        self.nodes[2].stop()
        wait_for(lambda: "lost" in str(self.nodes[0].ask("MEMBER", "LIST")), "it is lost")
        self.assertIn("would leave no majority; node 3 (witness) is not answering",
                      self.ctl("members", "--timeout", "2", self.peer_list(3), code=1))

    def test_both_data_nodes_and_then_the_witness_are_replaced(self):
        self.start_with_witnesses(6, 3, 3, 6)
        self.start_writer()
        for ids, new in (((3, 4, 5), (4, 5)), ((4, 5, 6), (6,))):
            added = [self.nodes[i - 1] for i in new]
            self.put(added, "peers", self.list_of(*ids))
            for node in added:
                node.start()
            self.ctl("members", self.list_of(*ids))
            self.ctl("check", self.list_of(*ids))
            self.writer.wait_for_more()
        self.nodes = self.nodes[::-1]  # the new witness is asked
        self.check_no_write_is_lost()

    def test_a_list_with_a_majority_of_witnesses_changes_nothing(self):
        self.start_with_witnesses(5, 5, 4, 5)
        for ids in ((1, 4, 5), (4, 5)):
            self.assertRegex(self.ctl("members", "--timeout", "0", self.list_of(*ids), code=1),
                             "witnesses would be a majority.*Nothing has changed")
        self.assertEqual(len(self.nodes[0].ask("MEMBER", "LIST")), 5)


class Compare(WitnessTest):
    def test_a_witness_is_refused_on_either_side(self):
        data_node, _, witness = self.with_witness().nodes
        for pair in ((witness, data_node), (data_node, witness)):
            result = compare(*pair)
            self.assertIn("it is a witness, which holds no keys", result.stderr)
            self.assertEqual(result.returncode, 2)


class Shards(WitnessTest):
    def candidate_with_keys(self, keys):
        """Its witness is the first in its list. The value of each key is its name."""
        cluster = self.with_witness(witness_id=1)
        cluster.leader().ask_all(("CLIENT", "QUORUM", "all"), *(("SET", key, key) for key in keys))
        for node in cluster.nodes:
            node.stop()
        cluster.add_flags("--shard-secret", "secret")
        cluster.start()
        self.wait_until_complete(cluster, witness_id=1)
        return cluster

    def test_a_cluster_with_keys_serves_at_its_witness_before_it_is_a_shard(self):
        cluster = self.candidate_with_keys(["key"])
        self.assertEqual(cluster.nodes[0].ask("GET", "key"), b"key")
        self.ctl("check", (cluster,))

    def test_a_shard_joins_gets_slots_and_leaves(self):
        keys = [f"key{number}" for number in range(50)]
        first, second = self.candidate_with_keys(keys), self.candidate_with_witness(witness_id=1)
        self.ctl("join", (first, second))
        self.ctl("rebalance", (first, second))
        self.assertGreater(second.nodes[0].ask("DBSIZE"), 0)
        self.ctl("shrink", (second,))
        self.assertEqual(second.nodes[0].ask_all(*(("GET", key) for key in keys)),
                         [key.encode() for key in keys])

    def test_the_keys_of_a_replacement_are_seen_although_its_witness_is_listed_first(self):
        survivor, lost = self.candidate(), self.candidate()
        self.create(survivor, lost)
        lost.nodes[0].kill()
        replacement = self.candidate_with_keys(["foo", "bar"])  # the survivor has the slot of bar
        self.assertIn("Keys that --drop-keys would delete: 1",
                      self.ctl("replace", (survivor, replacement), code=1))
        only_witness = SimpleNamespace(nodes=replacement.nodes[:1])
        self.assertIn("is a witness: list the data nodes too",
                      self.ctl("replace", (survivor, only_witness), code=1))
        self.ctl("replace", (survivor, replacement), "--drop-keys")
        self.assertEqual(wait_for(lambda: replacement.nodes[0].ask("GET", "foo"), "it serves"),
                         b"foo")

    def test_a_leaving_cluster_is_not_taken_for_empty_when_only_its_witness_runs(self):
        staying, leaving = self.with_witness(), self.with_witness()
        leaving.leader().ask_all(("CLIENT", "QUORUM", "all"), ("SET", "key", "value"))
        for node in leaving.nodes[:2]:
            node.kill()
        wait_for(lambda: leaving.nodes[2].info("quorum")["leader_id"] == "0", "it has no leader")
        file = self.directory / "leaving"
        file.write_text(self.peer_list(leaving))
        self.assertIn("is a witness, and may have keys on its disk",
                      self.ctl("shrink", (staying,), "--leaving", file, "--timeout", "0", code=1))


if __name__ == "__main__":
    unittest.main()
