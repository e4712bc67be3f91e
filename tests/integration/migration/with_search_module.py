"""A migration from a Redis 8 with its search module. KVORUM_SEARCH_MODULE has the module's path;
see migration_fixture.py."""

from integration.migration import record_search_source as recording
from integration.migration import search_indexes_test as scripted
from integration.migration_fixture import MigrationTest, replication, wait_for
from integration.shards import shard_move_in_test as moving_in
from integration.shards.shards_test import address


class RealModule(MigrationTest):
    def run_step(self, source, node, step):
        recording.run_lines(source, f"{recording.STEPS[step].strip()}\nSET mark {step}")
        wait_for(lambda: node.ask("GET", "mark") == step.encode(), f"it has run {step}")

    def check_compare(self, source, node, *findings):
        done = scripted.compare(source, node)
        self.assertEqual(done.returncode, 1 if findings else 0, done.stdout + done.stderr)
        for text in findings:
            self.assertIn(text, done.stdout)

    def test_indexes_aliases_and_options_are_followed_or_named(self):
        source, node = self.peer(*recording.FLAGS), self.node()
        recording.run_lines(source, recording.BEFORE_COPY)
        self.follow(node, source)
        self.check_compare(source, node, "is TEMPORARY", "has a PHONETIC field")
        for step in "drops", "changes":
            self.run_step(source, node, step)
            self.check_compare(source, node)
        wait_for(lambda: scripted.option(node, "search-timeout") == b"900", "it has the options")
        for index, query in ("second", "-tee haus"), ("first", "h*"), ("moved", "@t:{a}"):
            search = "FT.SEARCH", index, query, "NOCONTENT"
            self.assertEqual(node.ask(*search), source.ask(*search), query)
        # The source may miss this key: it does not scan after an FT.ALTER from an empty database.
        self.assertEqual(node.ask("FT.SEARCH", "moved", "@n:[1]", "NOCONTENT"), [1, b"n:1"])
        self.run_step(source, node, "obstacles")
        self.check_compare(source, node, 'index "new": "field shape"')
        self.assertIn('"late" is left out', replication(node)["source_switch_obstacle"])
        source.ask("FAILOVER", "TO", "127.0.0.1", node.port)
        node.wait_for_line("the switch is refused: searches would differ from the source's")


class RealCluster(moving_in.MoveInTest):
    SLOTS = ((0, 5999), (6000, 9999), (10000, 16383))  # the module takes each range for a shard

    def test_move_in_brings_the_indexes_along(self):
        masters = self.live_cluster(*recording.FLAGS)
        for master, tag in zip(masters, ("bar", "c", "foo"), strict=True):
            master.ask("SEARCH.CLUSTERREFRESH")
            for n in range(3):
                master.ask("HSET", f"{{{tag}}}{n}", "t", f"red car {tag}", "n", n, "g", n)
        recording.run_lines(masters[0], """
            FT.CREATE early SCHEMA t TEXT n NUMERIC
            FT.ALIASADD alias early
            FT.SYNUPDATE early cars car automobile
            FT.DICTADD words tea""")
        shards = [self.candidate() for _ in masters]
        source = ("--source", address(masters[0]))
        self.ctl("move-in", shards, *source)
        recording.run_lines(masters[1], """
            FT.CREATE late SCHEMA n NUMERIC
            FT.ALTER early SCHEMA ADD g TAG""")
        self.ctl("move-in", shards, *source, "--switch")
        totals = {"alias automobile": 9, "early foo": 3, "early @g:{0}": 3, "late @n:[1]": 3}
        for shard in shards:
            for query, total in totals.items():
                search = "FT.SEARCH", *query.split(), "NOCONTENT"
                self.assertEqual(shard.ask(*search)[0], total, query)
                self.assertCountEqual(shard.ask(*search), masters[0].ask(*search), query)
            self.assertEqual(shard.ask("FT.DICTDUMP", "words"), [b"tea"])
