"""Drawn indexes, hashes, searches and aggregates get the same answers from kvorum and from Redis.

KVORUM_SEARCH_MODULE is the path of Redis's search module, and KVORUM_PEER a redis-server that can
load it. KVORUM_SEARCH_ROUNDS seeds are used, from KVORUM_TEST_SEED on. See migration_fixture.py.
"""

import os
import random
import sys
import unittest

from integration.migration_fixture import SEED, MigrationTest
from integration.search import known_differences
from integration.search.drawn_aggregates import draw_aggregate
from integration.search.drawn_data import draw_hashes, draw_index
from integration.search.drawn_queries import draw_listing, draw_matching, draw_tag_values
from integration.search.drawn_scores import (SCORERS, draw_scored_data, draw_scored_search,
                                             scores_in)
from integration.search.drawn_texts import (corrections_in, draw_dictionaries, draw_highlight,
                                            draw_spell_check, draw_summary, draw_synonym_search,
                                            draw_synonyms, draw_texts, groups_in, rows_in,
                                            within_distance)
from integration.search.server_pair import Case, ServerPair

MODULE = os.environ.get("KVORUM_SEARCH_MODULE")
ROUNDS = int(os.environ.get("KVORUM_SEARCH_ROUNDS", "100"))
HASHES = 20
MOST_REPORTS = 10


class SameAnswers(MigrationTest):
    def setUp(self):
        super().setUp()
        self.pair = self.enterContext(ServerPair(self.peer("--loadmodule", MODULE),
                                                 self.node("--fsync", "never")))

    def first_difference(self, seed, draw, count):
        rng = random.Random(seed)
        index = draw_index(rng)
        hashes = draw_hashes(rng, index, HASHES)
        self.pair.fill(index, hashes)
        for _ in range(count):
            case = Case(index, hashes, draw(rng, index), rng.choice((2, 3)))
            if (not known_differences.avoids_command(index, hashes, case.command)
                    and self.pair.difference(case)):
                return case
        return None

    def compare(self, draw, count):
        reports = []
        for seed in range(SEED, SEED + ROUNDS):
            if len(reports) < MOST_REPORTS and (case := self.first_difference(seed, draw, count)):
                reports.append(f"seed {seed}:\n{self.pair.describe(self.pair.shrink(case))}")
        if reports:
            self.fail("\n\n".join(["the answers differ", *reports]))
        self.assertGreater(self.pair.answers_with_rows, ROUNDS * count / 4,
                           "too little was compared")

    def test_the_same_keys_match(self):
        self.compare(draw_matching, 200)

    def test_values_and_their_order(self):
        self.compare(draw_listing, 50)

    def test_aggregates(self):
        self.compare(draw_aggregate, 100)

    def test_scores_of_words(self):
        for seed in range(SEED, SEED + ROUNDS):
            rng = random.Random(seed)
            self.pair.run_all(draw_scored_data(rng))
            for scorer in SCORERS:
                command = draw_scored_search(rng, scorer)
                redis, kvorum = map(scores_in, self.pair.replies(command))
                self.assertEqual(redis.keys(), kvorum.keys(), (seed, command))
                for key, score in redis.items():
                    self.assertAlmostEqual(kvorum[key], score, 5, (seed, command, key))

    def assert_same(self, seed, command, read):
        redis, kvorum = map(read, self.pair.replies(command))
        self.assertEqual(redis, kvorum, (seed, command))

    def test_highlights_and_summaries(self):
        for seed in range(SEED, SEED + ROUNDS):
            rng = random.Random(seed)
            self.pair.run_all(draw_texts(rng))
            for draw in (draw_highlight, draw_summary) * 10:
                self.assert_same(seed, draw(rng), rows_in)

    def test_synonyms(self):
        for seed in range(SEED, SEED + ROUNDS):
            rng = random.Random(seed)
            create, *hashes = draw_texts(rng)
            # Redis indexes older keys again in the background, and their scores are off then.
            self.pair.run_all([create, *draw_synonyms(rng), *hashes])
            self.assert_same(seed, ["FT.SYNDUMP", "i"], groups_in)
            for _ in range(10):
                self.assert_same(seed, draw_synonym_search(rng), rows_in)

    def test_spelling(self):
        for seed in range(SEED, SEED + ROUNDS):
            rng = random.Random(seed)
            # In Redis a dictionary may outlive FLUSHALL.
            names = [f"included{seed}", f"excluded{seed}"]
            self.pair.run_all([*draw_texts(rng, fields=["t"], options=["NOSTEM"]),
                               *draw_dictionaries(rng, names)])
            for _ in range(10):
                command = draw_spell_check(rng, *names)
                redis, kvorum = map(corrections_in, self.pair.replies(command))
                # Redis also lists some words that are further away; kvorum must not.
                self.assertEqual(within_distance(redis, command), kvorum, (seed, command))

    def test_tags_of_a_field(self):
        self.compare(draw_tag_values, 3)


if __name__ == "__main__":
    if not MODULE:
        print("KVORUM_SEARCH_MODULE does not name Redis's search module")
        sys.exit(77)
    unittest.main(buffer=True)
