"""Vectors fill a cluster until -OOM, and every node can still search and remove them."""

import random
import unittest

from integration.memory.memory_limit_test import SANITIZED, peak_mb
from integration.migration_fixture import MigrationTest, Refused, wait_for

LIMIT_MB = 128
MAXMEMORY_MB = 72  # 75 % of the usable memory
# With so many links, the graph takes most of the memory.
FIELD = "v VECTOR HNSW 10 TYPE INT8 DIM 8 DISTANCE_METRIC L2 M 256 EF_CONSTRUCTION 8"
ADD = "for i = 2, #ARGV do redis.call('HSET', 'k' .. ARGV[1] + i, 'v', ARGV[i]) end"


class FullOfVectors(MigrationTest):
    def check_searches(self, node):
        def is_linked():
            search = node.info("search")
            return (search["search_number_of_active_indexes_indexing"] == "0"
                    and search["search_vectors_to_link"] == "0")

        def search():
            return node.ask("FT.SEARCH", "i", "*=>[KNN 3 @v $v]", "PARAMS", 2, "v", bytes(8),
                            "NOCONTENT", "DIALECT", 2)

        self.assertEqual(wait_for(search, f"{node.name} searches", 120)[0], 3)
        wait_for(is_linked, f"{node.name} has its graph", 240)
        # A follower that has given the index up would forward the search.
        self.assertEqual(node.info("search")["search_indexes_given_up"], "0")
        if not SANITIZED:
            self.assertLess(peak_mb(node), LIMIT_MB)

    def test_searches_and_removals_work_after_oom(self):
        group = self.cluster(3, "--memory-limit", f"{LIMIT_MB}mb",
                             "--maxmemory", f"{MAXMEMORY_MB}mb")
        leader = group.leader()
        leader.ask("FT.CREATE", "i", "SCHEMA", *FIELD.split())
        rng = random.Random(1)
        with self.assertRaisesRegex(Refused, "OOM"):
            for first in range(0, 100_000, 100):
                leader.ask("EVAL", ADD, 0, first, *(rng.randbytes(8) for _ in range(100)))
        for node in group.nodes:
            self.check_searches(node)

        follower = next(node for node in group.nodes if node is not group.leader())
        follower.stop()
        follower.start()
        self.check_searches(follower)

        group.leader().ask("DEL", *(f"k{number}" for number in range(8000)))
        for node in group.nodes:
            self.check_searches(node)
        group.leader().ask("FT.DROPINDEX", "i", "DD")
        self.assertEqual(group.leader().ask("DBSIZE"), 0)


if __name__ == "__main__":
    unittest.main()
