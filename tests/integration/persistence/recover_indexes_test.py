"""kvorum-wal shows the definitions of search indexes, and brings them back with their keys."""

import unittest

from integration.migration_fixture import wait_for
from integration.persistence import recover_test


class Indexes(recover_test.ToolTest):
    def setUp(self) -> None:
        super().setUp()
        self.server = self.node()
        self.server.ask_all(
            "FT.CREATE books PREFIX 1 book: SCHEMA kind TAG SEPARATOR".split() + [" "],
            "FT.ALTER books SCHEMA ADD year NUMERIC".split(), "FT.ALIASADD shelf books".split(),
            "FT.CREATE empty PREFIX 1 film: SCHEMA kind TAG".split(),
            "HSET book:1 kind novel year 1900".split(), "SET other 1".split())
        self.before = self.present_of(self.server)

    def check_alias_finds_by_added_field(self) -> None:
        found = wait_for(lambda: self.server.ask("FT.SEARCH", "shelf", "@year:[1900 1900]",
                                                 "NOCONTENT"), "the index is built")
        self.assertEqual(found, [1, b"book:1"])

    def test_an_index_returns_with_the_keys_that_it_covers(self) -> None:
        self.server.ask_all(["FT.DROPINDEX", "books", "DD"], ["FT.DROPINDEX", "empty"])
        self.assertEqual(self.recover(self.before, self.server, match="other"), {"exists": 1})
        everything = {"created": 1, "created_indexes": 1, "created_aliases": 1}
        self.assertEqual(self.recover(self.before, self.server, "--dry-run", match="book:1"),
                         everything)
        self.assertEqual(self.server.ask("FT._LIST"), [])
        self.assertEqual(self.recover(self.before, self.server, match="book:1"), everything)
        self.check_alias_finds_by_added_field()
        self.assertEqual(self.recover(self.before, self.server, match="book:1"), {"exists": 1})
        self.assertEqual(self.recover(self.before, self.server, match="film:*"),
                         {"created_indexes": 1})

    def test_all_indexes_return_after_flushall(self) -> None:
        self.server.ask("FLUSHALL")
        self.assertEqual(self.recover(self.before, self.server),
                         {"created": 2, "created_indexes": 2, "created_aliases": 1})
        self.check_alias_finds_by_added_field()

    def test_an_index_returns_with_its_synonyms(self) -> None:
        self.server.ask("FT.SYNUPDATE", "books", "kinds", "novel")
        with_synonyms = self.present_of(self.server)
        self.server.ask("FLUSHALL")
        self.recover(with_synonyms, self.server)
        self.assertEqual(self.server.ask("FT.SYNDUMP", "books"), [b"novel", [b"kinds"]])
        self.assertEqual(self.server.ask("FT.SYNDUMP", "empty"), [])

    def test_an_alias_that_has_moved_stays_where_it_is(self) -> None:
        self.server.ask_all(["FT.ALIASUPDATE", "shelf", "empty"], ["FT.DROPINDEX", "books"])
        self.assertEqual(self.recover(self.before, self.server),
                         {"exists": 2, "created_indexes": 1})
        self.assertEqual(self.server.ask("FT.SEARCH", "shelf", "*"), [0])

    def test_another_index_of_the_same_name_gets_no_alias(self) -> None:
        self.server.ask_all(["FLUSHALL"], "FT.CREATE books PREFIX 1 other: SCHEMA z TAG".split())
        self.assertNotIn("created_aliases", self.recover(self.before, self.server))

    def test_a_refused_index_fails_the_command(self) -> None:
        self.server.ask_all(["FLUSHALL"], ["ACL", "SETUSER", "default", "-ft.create"])
        self.assertIn("0 keys and 3 indexes or aliases",
                      self.recover(self.before, self.server, code=2)["error"])

    def test_dump_shows_the_definitions(self) -> None:
        self.server.ask_all(["FT.DROPINDEX", "empty"], ["FLUSHALL"])
        data = self.directory / self.server.name
        books = 'define index "books": PREFIX 1 book: SCHEMA kind TAG SEPARATOR " "'
        expected = [books, books + " year NUMERIC", 'define alias "shelf" of "books"',
                    'define index "empty": PREFIX 1 film: SCHEMA kind TAG', 'drop "empty"',
                    "drop all indexes and aliases"]
        for flags in ((), ("--db", "0")):
            shown = [each["indexes"] for each in self.objects("dump", data, *flags)
                     if "indexes" in each]
            self.assertEqual(shown, expected)
            lines = self.wal("dump", data, *flags).stdout.splitlines()
            self.assertEqual([line.split('"indexes": ')[1] for line in lines
                              if '"indexes": ' in line], expected)


if __name__ == "__main__":
    unittest.main()
