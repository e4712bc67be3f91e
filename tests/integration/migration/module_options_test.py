"""The options of search and Bloom filters, and FT.CONFIG. See migration_fixture.py."""

import contextlib
import unittest

from integration.migration_fixture import MigrationTest, Refused, as_map, value_of, wait_for


def found(node, query, *options):
    return sorted(node.ask("FT.SEARCH", "i", query, "NOCONTENT", *options)[1:])


class ModuleOptions(MigrationTest):
    def test_queries_take_their_defaults_from_the_options(self):
        node = self.node("--search-default-dialect", "2")
        node.ask("FT.CREATE", "i", "SCHEMA", "t", "TEXT")
        for name, text in ("a", "green tea"), ("b", "black tea"), ("c", "black coffee"):
            node.ask("HSET", name, "t", text)
        self.assertEqual(found(node, "-green tea"), [b"b"])
        self.assertEqual(found(node, "-green tea", "DIALECT", 1), [b"b", b"c"])
        self.assertEqual(len(node.ask("FT.AGGREGATE", "i", "-green tea", "LOAD", 1, "t")), 2)
        self.assertEqual(found(node, "g*"), [])
        node.ask("FT.CONFIG", "SET", "MINPREFIX", 1)
        self.assertEqual(found(node, "g*"), [b"a"])

    def test_filters_take_their_defaults_from_the_options(self):
        node = self.node()
        node.ask("CONFIG", "SET", "bf-error-rate", "0.001", "bf-initial-size", 500,
                 "bf-expansion-factor", 4)
        node.ask("BF.RESERVE", "given", "0.001", 500, "EXPANSION", 4)
        node.ask("BF.ADD", "given", "x")
        for command in ("BF.ADD", "a"), ("BF.MADD", "b"), ("BF.INSERT", "c", "ITEMS"):
            node.ask(*command, "x")
            self.assertEqual(node.ask("BF.DEBUG", command[1]), node.ask("BF.DEBUG", "given"))
            self.assertEqual(node.ask("BF.INFO", command[1]), node.ask("BF.INFO", "given"))

    def test_ft_config_at_a_follower_sets_the_option_at_all_nodes(self):
        cluster = self.cluster(3)
        leader = cluster.leader()
        follower = next(node for node in cluster.nodes if node is not leader)
        self.assertEqual(follower.ask("FT.CONFIG", "SET", "default_dialect", 3), b"OK")
        self.assertEqual(follower.ask("FT.CONFIG", "GET", "DEFAULT_DIALECT"),
                         [[b"DEFAULT_DIALECT", b"3"]])
        replies = follower.ask_all(["MULTI"], ["FT.CONFIG", "SET", "TIMEOUT", 0], ["EXEC"])
        self.assertEqual(replies[-1], [b"OK"])
        for node in cluster.nodes:
            wait_for(lambda: node.ask("CONFIG", "GET", "search-timeout")[1] == b"0", "it is set")
            self.assertEqual(node.ask("CONFIG", "GET", "search-default-dialect")[1], b"3")

    def test_the_replies_of_ft_config(self):
        node = self.node()
        everything = dict(node.ask("FT.CONFIG", "GET", "*"))
        self.assertEqual((everything[b"MINPREFIX"], everything[b"EXTLOAD"]), (b"2", None))
        self.assertEqual(node.ask("FT.CONFIG", "GET", "ERROR_RATE"), [])
        with contextlib.closing(node.endpoint.connect()) as connection:
            connection.command("HELLO", "3")
            self.assertEqual(as_map(value_of(connection.command("FT.CONFIG", "GET", "timeout"))),
                             {"TIMEOUT": b"5000"})
        self.assertEqual(node.ask("FT.CONFIG", "SET", "MAXSEARCHRESULTS", -1), b"OK")
        node.wait_for_line("this option has no effect in kvorum: search-max-search-results")
        for name, value, error in (("maxmemory", 1, "Invalid option"),
                                   ("MINSTEMLEN", 3, "supports only search-min-stem-len 4"),
                                   ("DEFAULT_DIALECT", 5, "between 1 and 4"),
                                   ("DEFAULT_SCORER", "x", "one of the following")):
            with self.assertRaisesRegex(Refused, error):
                node.ask("FT.CONFIG", "SET", name, value)

    def test_ft_config_needs_the_rights_of_config(self):
        node = self.node()
        for rules in ("-@all", "+@search"), ("+@all", "-@admin"), ("+@all", "-config"):
            node.ask("ACL", "SETUSER", "u", "on", "nopass", *rules)
            with self.assertRaisesRegex(Refused, "NOPERM"):
                node.ask_all(["AUTH", "u", "any"], ["FT.CONFIG", "SET", "TIMEOUT", 1])
        self.assertEqual(node.ask("FT.CONFIG", "GET", "TIMEOUT"), [[b"TIMEOUT", b"5000"]])


if __name__ == "__main__":
    unittest.main(buffer=True)
