"""A migration brings the source's search indexes along. No Redis at hand has search, so the source
is made up here: it sends a copy with data of a module, and passes every other connection on to a
kvorum, whose FT.INFO has Redis's form. See migration_fixture.py."""

import contextlib
import socket
import threading
import unittest

from integration.migration import module_types_test
from integration.migration_fixture import as_map, encode_command, replication, wait_for

MODULE_DATA = b"\xf7\x01\x02\x01\x00"
HASH = b"\x04\x03k:1\x02\x01t\x03A;b\x01x\x07H\xc3\xa4user"
COPY = b"REDIS0009" + MODULE_DATA + HASH + b"\xff" + bytes(8)
DEFINITIONS = (
    "hashes PREFIX 2 k: l: LANGUAGE german SCORE 0.5 STOPWORDS 1 und SCHEMA"
    " t AS tag TAG SEPARATOR ; CASESENSITIVE INDEXMISSING SORTABLE"
    " x TEXT WEIGHT 2.5 INDEXEMPTY SORTABLE UNF n NUMERIC SORTABLE NOINDEX g GEO",
    "documents ON JSON SCORE 0 SCORE_FIELD $.s NOOFFSETS SCHEMA $.a[*] AS a TAG $.b TEXT NOSTEM"
    " $.v AS v VECTOR HNSW 8 TYPE FLOAT16 DIM 3 DISTANCE_METRIC COSINE M 7 INDEXMISSING"
    " $.w VECTOR FLAT 6 TYPE FLOAT64 DIM 2 DISTANCE_METRIC IP")


def copy_between(source, target):
    with contextlib.suppress(OSError):
        while data := source.recv(65536):
            target.sendall(data)


def definition(node, name):
    info = as_map(node.ask("FT.INFO", name))
    return (info["index_options"], info["index_definition"], info["attributes"],
            info.get("stopwords_list"))


class SearchIndexes(module_types_test.ModuleTypesTest):
    def source(self, behind, *commands):
        """Returns its port."""
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        stream = b"".join(encode_command(line.encode().split()) for line in commands)

        def serve():
            with contextlib.suppress(OSError), listener.accept()[0] as link:
                while b"PSYNC" not in (said := link.recv(1000)) and said:
                    link.sendall(b"+OK\r\n" * said.count(b"*"))
                link.sendall(b"+FULLRESYNC %s 0\r\n$%d\r\n" % (b"a" * 40, len(COPY)))
                link.sendall(COPY + stream)
                while True:
                    pair = (listener.accept()[0],
                            socket.create_connection(("127.0.0.1", behind.port)))
                    for ends in pair, pair[::-1]:
                        self.addCleanup(ends[0].close)
                        threading.Thread(target=copy_between, args=ends, daemon=True).start()

        threading.Thread(target=serve, daemon=True).start()
        return listener.getsockname()[1]

    def follow_until_marked(self, node, behind, *commands):
        node.ask("REPLICAOF", "127.0.0.1", self.source(behind, *commands, "SET mark 1"))
        wait_for(lambda: replication(node)["source_phase"] == "following" and
                 node.ask("GET", "mark") == b"1", "it has run the source's commands")

    def test_definitions_come_with_the_copy(self):
        behind, node = self.node(), self.node()
        for line in DEFINITIONS:
            behind.ask("FT.CREATE", *line.split())
        node.ask("FT.CREATE", "earlier", "SCHEMA", "t", "TAG")
        self.follow_until_marked(node, behind)
        self.assertEqual(node.ask("FT._LIST"), [b"documents", b"hashes"])
        for name in "documents", "hashes":
            self.assertEqual(definition(node, name), definition(behind, name))
        self.assertEqual(node.ask("FT.SEARCH", "hashes", "@tag:{A} haus", "NOCONTENT"), [1, b"k:1"])

    def test_changes_since_the_copy_may_be_in_both_the_definitions_and_the_commands(self):
        behind, node = self.node(), self.node()
        behind.ask("FT.CREATE", "new", "SCHEMA", "t", "TAG")
        self.follow_until_marked(
            node, behind, "FT._DROPINDEXIFX gone _FORCEKEEPDOCS", "FT._CREATEIFNX new SCHEMA t TAG",
            "FT._CREATEIFNX brief PREFIX 1 k SCHEMA t TAG", "FT._DROPINDEXIFX brief DD",
            "FT._ALTERIFNX new SCHEMA ADD t TAG", "FT._ALIASADDIFNX alias new")
        self.assertEqual(definition(node, "alias"), definition(behind, "new"))
        self.assertEqual(node.ask("FT._LIST"), [b"new"])
        self.assertEqual(node.ask("EXISTS", "k:1"), 0)

    def test_an_import_drops_indexes_as_the_file_says(self):
        lines = ("FT.CREATE i SCHEMA old TAG", "HSET gone old a", "FT.DROPINDEX i DD",
                 "FT._CREATEIFNX i SCHEMA other TAG", "FT._DROPINDEXIFX i _FORCEKEEPDOCS",
                 "FT._CREATEIFNX i SCHEMA new TAG", "HSET kept new a")
        path = self.directory / "appendonly.aof"
        path.write_bytes(b"".join(encode_command(line.encode().split()) for line in lines))
        node = self.imported(path)
        self.assertEqual(node.ask("KEYS", "*"), [b"kept"])
        self.assertEqual(node.ask("FT.SEARCH", "i", "@new:{a}", "NOCONTENT", "DIALECT", 2),
                         [1, b"kept"])

    def test_without_the_right_the_keys_come_and_a_warning_names_the_commands(self):
        behind, node = self.node(), self.node()
        behind.ask("FT.CREATE", "i", "SCHEMA", "t", "TAG")
        behind.ask("ACL", "SETUSER", "default", "-@search")
        self.follow_until_marked(node, behind)
        node.wait_for_line("the source's search indexes cannot be read by FT._LIST and FT.INFO")
        self.assertEqual((node.ask("FT._LIST"), node.ask("EXISTS", "k:1")), ([], 1))


if __name__ == "__main__":
    unittest.main(buffer=True)
