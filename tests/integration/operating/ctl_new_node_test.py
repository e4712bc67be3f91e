"""The procedures of kvorum-ctl with a new node that never catches up."""

import unittest

from integration.container_fixture import ContainerTest
from integration.migration_fixture import as_map, free_port, wait_for
from integration.shards.shards_test import ShardsTest
from integration.witness_fixture import WITNESS


class Members(ContainerTest):
    def voters(self) -> list[int]:
        rows = map(as_map, self.nodes[0].ask("MEMBER", "LIST"))
        return [row["id"] for row in rows if row["role"] != b"learner"]

    def check_node_3_stays_until_node_4_votes(self, *flags_of_both: str) -> None:
        self.make_nodes(4)
        for node in self.nodes[2:]:
            node.command += flags_of_both
        self.run_first(3)
        first, second, _, fourth = self.peer_list(4).split(",")
        wanted, new = f"{first},{second},{fourth}", self.nodes[3]
        self.put([new], "peers", wanted)
        self.put([new], "cluster-secret", "mistyped secret")
        new.start()
        self.assertIn("no node is removed until",
                      self.ctl("members", "--timeout", "3", wanted, code=1))
        self.assertEqual(self.voters(), [1, 2, 3])
        new.stop()
        self.put([new], "cluster-secret", "first secret")
        new.start()
        self.ctl("members", wanted)
        self.ctl("check", wanted)
        self.assertEqual(self.voters(), [1, 2, 4])

    def test_a_data_node_stays_until_its_replacement_votes(self) -> None:
        self.check_node_3_stays_until_node_4_votes()

    def test_a_witness_stays_until_its_replacement_votes(self) -> None:
        self.check_node_3_stays_until_node_4_votes(*WITNESS)


class Shards(ShardsTest):
    def test_no_slot_moves_to_a_shard_whose_new_node_is_missing(self) -> None:
        whole, partial = shards = [self.candidate(3), self.candidate(2)]
        wait_for(lambda: whole.leader().info("quorum")["voters"] == "3", "all nodes vote")
        self.ctl("join", shards)
        wait_for(lambda: partial.leader().ask("MEMBER", "ADD", 3, f"127.0.0.1:{free_port()}"),
                 "it has a learner")
        for command, listed in (("rebalance", shards), ("shrink", [partial]), ("remove", [whole])):
            with self.subTest(command):
                self.assertRegex(self.ctl(command, listed, "--timeout", "3", code=1),
                                 "fewer reachable voters than the sender: node 3 .*Nothing has")
        self.assertEqual(whole.leader().info("shards")["shard_slots"], "16384")
        partial.leader().ask("MEMBER", "REMOVE", 3)
        self.ctl("rebalance", shards)
        self.assertEqual(whole.leader().info("shards")["shard_slots"], "8192")


if __name__ == "__main__":
    unittest.main()
