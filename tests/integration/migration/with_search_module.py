"""A migration from a Redis 8 with its search module. KVORUM_SEARCH_MODULE has the module's path;
see migration_fixture.py."""

from integration.migration import record_search_source as recording
from integration.migration import search_indexes_test as scripted
from integration.migration_fixture import MigrationTest, replication, wait_for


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
        for index, query in ("second", "-tee haus"), ("first", "h*"), ("moved", "@n:[1]"):
            search = "FT.SEARCH", index, query, "NOCONTENT"
            self.assertEqual(node.ask(*search), source.ask(*search), query)
        self.run_step(source, node, "obstacles")
        self.check_compare(source, node, 'index "new": "field shape"')
        self.assertIn('"late" is left out', replication(node)["source_switch_obstacle"])
        source.ask("FAILOVER", "TO", "127.0.0.1", node.port)
        node.wait_for_line("the switch is refused: searches would differ from the source's")
