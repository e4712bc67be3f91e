"""A witness that has much less memory than the data nodes."""

import unittest

from integration.migration_fixture import wait_for
from integration.witness_fixture import WitnessTest

MIB = 1 << 20


class SmallWitness(WitnessTest):
    def setUp(self):
        super().setUp()
        self.group = self.with_witness("--memory-limit", "2gb",
                                       "--maxmemory-policy", "allkeys-lru")
        *self.data_nodes, self.witness = self.group.nodes
        self.restart(self.witness, "--memory-limit", "256mb")

    def restart(self, node, option, value):
        node.stop()
        if option in node.command:
            node.command[node.command.index(option) + 1] = value
        else:
            node.command += [option, value]
        node.start()
        self.wait_until_complete(self.group)

    def test_maxmemory_at_the_witness_evicts_nothing(self):
        leader = self.group.leader()
        leader.ask_all(*(("SET", number, "v" * 10_000) for number in range(1000)))
        before = leader.ask("CONFIG", "GET", "maxmemory")
        self.restart(self.witness, "--maxmemory", "5mb")
        self.witness.wait_for_line("edits in this node's files wait")
        self.witness.ask("SET", "one more", "v")
        self.assertEqual(leader.ask("CONFIG", "GET", "maxmemory"), before)
        self.assertEqual(leader.ask("DBSIZE"), 1001)

    def test_removing_maxmemory_at_the_witness_does_not_lower_it(self):
        leader = self.group.leader()
        leader.ask("CONFIG", "SET", "maxmemory", "1500mb")
        self.restart(self.witness, "--maxmemory", "1500mb")
        self.witness.wait_for_line("files were edited")
        del self.witness.command[-2:]
        # Both edits would reach the leader together.
        self.restart(self.witness, "--maxmemory-samples", "7")
        wait_for(lambda: "7" in str(leader.ask("CONFIG", "GET", "maxmemory-samples")),
                 "the leader has the other edit")
        self.assertEqual(int(leader.info("memory")["maxmemory"]), 1500 * MIB)

    def test_the_data_nodes_may_set_more_maxmemory_than_the_witness_has(self):
        for node in self.data_nodes:
            self.restart(node, "--maxmemory", "600mb")
        for node in self.group.nodes:
            wait_for(lambda: int(node.info("memory")["maxmemory"]) == 600 * MIB,
                     f"{node.name} has the new value")

    def test_it_passes_on_the_longest_value(self):
        value = b"v" * (34 * MIB)
        self.witness.ask("SET", "long", value)
        self.assertTrue(self.witness.ask("GET", "long") == value)


if __name__ == "__main__":
    unittest.main()
