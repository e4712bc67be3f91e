"""A migration or an import brings search indexes along. The sources here need no module: one
replays what a Redis 8 has sent (record_search_source.py), one answers in valkey-search's form, and
one passes its questions on to a kvorum. See migration_fixture.py."""

import contextlib
import json
import os
import socket
import subprocess
import threading
import unittest

from integration.migration import module_types_test
from integration.migration.record_search_source import ALL_OPTIONS, RECORDING, read_reply
from integration.migration_fixture import Refused, as_map, encode_command, replication, wait_for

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

RECORDED = {name: text.encode("latin-1")
            for name, text in json.loads(RECORDING.read_text()).items()}
VALKEY_ATTRIBUTES = [
    "identifier t attribute tag user_indexed_memory 5 type TAG SEPARATOR ; CASESENSITIVE 0 size 1"
    " SORTABLE 0 UNF 0".split(),
    "identifier u attribute u type TAG SEPARATOR , CASESENSITIVE size 1".split(),
    "identifier n attribute n type NUMERIC size 0 SORTABLE 1".split(),
    "identifier x attribute x type TEXT WITH_SUFFIX_TRIE 0 NO_STEM 1 WEIGHT 1".split(),
    [*"identifier v attribute v type VECTOR index".split(),
     ["capacity", 10240, "dimensions", 3, *"distance_metric L2 size 0 data_type FLOAT32".split(),
      "algorithm", ["name", "HNSW", "m", 8, "ef_construction", 100, "ef_runtime", 10]]],
    [*"identifier w attribute w type VECTOR index".split(),
     ["dimensions", 2, *"distance_metric IP data_type FLOAT32".split(),
      "algorithm", ["name", "FLAT", "block_size", 1024]]]]
VALKEY_DEFINITION = (
    "i PREFIX 1 k: SCHEMA t AS tag TAG SEPARATOR ; u TAG CASESENSITIVE n NUMERIC SORTABLE"
    " x TEXT NOSTEM v VECTOR HNSW 10 TYPE FLOAT32 DIM 3 DISTANCE_METRIC L2 M 8 EF_CONSTRUCTION 100"
    " w VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC IP")


def encoded(value):
    if isinstance(value, list):
        return b"*%d\r\n" % len(value) + b"".join(map(encoded, value))
    if isinstance(value, int):
        return b":%d\r\n" % value
    return b"$%d\r\n%s\r\n" % (len(value), value.encode())


def commands(*lines):
    return b"".join(encode_command(line.encode().split()) for line in lines)


def check_word_lists_of_copy(test, node):
    test.assertEqual(node.ask("FT.SYNDUMP", "synonyms"),
                     [b"car", [b"cars"], b"automobile", [b"cars"]])
    test.assertEqual(node.ask("FT.DICTDUMP", "words"), [b"tea"])
    test.assertIn(b"@n>1", node.ask("FT.INFO", "third")[5])


def compare(source, copy):
    return subprocess.run(
        [os.environ["KVORUM_COMPARE"], f"127.0.0.1:{source.port}", f"127.0.0.1:{copy.port}"],
        capture_output=True, text=True, timeout=120)


def obstacles(node):
    return replication(node).get("source_search_obstacles", "")


def option(node, name):
    return node.ask("CONFIG", "GET", name)[1]


class ScriptedSource:
    """It has a fixed answer for each question, and a copy under the name "copy"."""

    def __init__(self, test, answers):
        self.answers, self.replica = dict(answers), None
        self.listener = test.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.port = self.listener.getsockname()[1]
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while link := self.listener.accept()[0]:
                threading.Thread(target=self.serve, args=[link], daemon=True).start()

    def serve(self, link):
        with contextlib.suppress(OSError), link, link.makefile("rb") as file:
            while file.peek(1):
                question = b" ".join(read_reply(file).split(b"\r\n")[2::2]).decode()
                if question.startswith("PSYNC"):
                    copy, self.replica = self.answers["copy"], link
                    link.sendall(b"+FULLRESYNC %s 0\r\n$%d\r\n%s" % (b"a" * 40, len(copy), copy))
                elif not question.startswith("REPLCONF ACK"):
                    greets = question.startswith(("PING", "REPLCONF"))
                    link.sendall(self.answers.get(
                        question, b"+OK\r\n" if greets else b"-ERR unknown command\r\n"))

    def send(self, node, stream, mark):
        self.replica.sendall(stream)
        wait_for(lambda: node.ask("GET", "mark") == mark.encode(), f"it has run {mark}")

    def replay(self, node, *steps):
        for step in steps:
            self.send(node, RECORDED[step], step)


def copy_between(source, target):
    with contextlib.suppress(OSError):
        while data := source.recv(65536):
            target.sendall(data)


def definition(node, name):
    info = as_map(node.ask("FT.INFO", name))
    return (info["index_options"], info["index_definition"], info["attributes"],
            info.get("stopwords_list"))


def check_all_options(test, node):
    expected = test.node()
    for line in ALL_OPTIONS:
        name, *words = line.split()
        expected.ask("FT.CREATE", name, *words)
        test.assertEqual(definition(node, name), definition(expected, name))


def check_changes(test, node):
    test.assertEqual([node.ask("FT.ALIASLIST", each) for each in ("new", "next")],
                     [[], [b"moved"]])
    for index in "new", "moved":
        test.assertEqual(node.ask("FT.SEARCH", index, "@n:[1 1]", "NOCONTENT"), [1, b"n:1"])
    test.assertEqual([node.ask("EXISTS", key) for key in ("a:1", "b:1", "c:1")], [0, 0, 1])


def of_unknown_encoding(dump):
    """With the version 255 in the id of the list of indexes, and without a checksum."""
    at = dump.index(b"\xf7\x81\x7e\xdf") + 9
    return dump[:at] + b"\xff" + dump[at + 1:-8] + bytes(8)


class SearchIndexes(module_types_test.ModuleTypesTest):
    def source(self, behind, *lines):
        """Returns its port."""
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        stream = commands(*lines)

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

    def follow_until_marked(self, node, behind, *lines):
        node.ask("REPLICAOF", "127.0.0.1", self.source(behind, *lines, "SET mark 1"))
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
        path.write_bytes(commands(*lines))
        node = self.imported(path)
        self.assertEqual(node.ask("KEYS", "*"), [b"kept"])
        self.assertEqual(node.ask("FT.SEARCH", "i", "@new:{a}", "NOCONTENT", "DIALECT", 2),
                         [1, b"kept"])

    def test_without_the_right_the_keys_come_and_the_obstacle_names_the_command(self):
        behind, node = self.node(), self.node()
        behind.ask("FT.CREATE", "i", "SCHEMA", "t", "TAG")
        behind.ask("ACL", "SETUSER", "default", "-@search")
        self.follow_until_marked(node, behind)
        self.assertIn("FT._LIST cannot list the indexes: NOPERM", obstacles(node))
        self.assertEqual((node.ask("FT._LIST"), node.ask("EXISTS", "k:1")), ([], 1))

    def test_compare_names_an_index_and_an_alias_that_the_copy_lacks(self):
        node, peer = self.node(), self.peer()
        node.ask_all(["SET", "k", 1], ["FT.CREATE", "i", "SCHEMA", "t", "TAG"],
                     ["FT.ALIASADD", "a", "i"])
        self.follow(peer, node)
        done = compare(node, peer)
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertIn('different: index "i": missing in the copy', done.stdout)
        self.assertIn('different: alias "a": "i" at the source, none in the copy', done.stdout)


class ScriptedSources(module_types_test.ModuleTypesTest):
    def follow_scripted(self, answers):
        node, source = self.node(), ScriptedSource(self, answers)
        self.follow(node, source)
        return node, source

    def test_redis_8_brings_indexes_aliases_and_options(self):
        node, source = self.follow_scripted(RECORDED)
        self.assertEqual(node.ask("FT.ALIASLIST", "hashes"), [b"first", b"second"])
        self.assertEqual(node.ask("FT.SEARCH", "first", "@tag:{A} haus", "NOCONTENT"), [1, b"k:1"])
        self.assertEqual((option(node, "search-default-dialect"), option(node, "search-timeout")),
                         (b"2", b"5000"))
        source.replay(node, "drops", "changes")
        self.assertEqual(node.ask("FT._LIST"), [b"hashes", b"new", b"next"])
        check_changes(self, node)
        self.assertEqual(obstacles(node), "")
        self.assertEqual(node.ask("REPLICAOF", "NO", "ONE"), b"OK")

    def test_definitions_come_from_the_copy_without_questions(self):
        node, _ = self.follow_scripted({"copy": RECORDED["all options"]})
        check_all_options(self, node)
        self.assertEqual(obstacles(node), "")

    def test_ft_info_stands_in_for_a_copy_of_an_unknown_encoding(self):
        node, _ = self.follow_scripted(RECORDED | {"copy": of_unknown_encoding(RECORDED["copy"])})
        self.assertEqual(node.ask("FT.SEARCH", "hashes", "@tag:{A}", "NOCONTENT"), [1, b"k:1"])
        self.assertIn("in an unknown format", obstacles(node))

    def test_what_the_copy_cannot_bring_is_an_obstacle_until_the_source_drops_it(self):
        node, source = self.follow_scripted(RECORDED)
        for text in '"temporary" is TEMPORARY', '"phonetic" has a PHO':
            self.assertIn(text, obstacles(node))
            self.assertIn(text, replication(node)["source_switch_obstacle"])
        with self.assertRaisesRegex(Refused, "is TEMPORARY"):
            node.ask("REPLICAOF", "NO", "ONE")
        source.replay(node, "drops")
        self.assertEqual(obstacles(node), "")

    def test_what_a_command_cannot_bring_is_an_obstacle_that_survives_a_restart(self):
        node, source = self.follow_scripted(RECORDED)
        source.replay(node, "drops", "changes", "obstacles")
        self.assertEqual(node.ask("FT.ALIASLIST", "hashes"), [b"first"])
        source.listener.shutdown(socket.SHUT_RDWR)
        self.restart(node)
        for text in ('"late" is left out', '"new" has missed a change',
                     'alias "second" of "late"'):
            self.assertIn(text, obstacles(node))

    def test_filters_synonyms_and_dictionaries_come_with_the_copy_and_with_commands(self):
        node, source = self.follow_scripted(RECORDED)
        check_word_lists_of_copy(self, node)
        source.replay(node, "drops", "changes", "obstacles")
        self.assertEqual(node.ask("FT.SYNDUMP", "next"),
                         [b"tea", [b"drinks"], b"chai", [b"drinks"]])
        self.assertEqual(node.ask("FT.DICTDUMP", "words"), [b"coffee"])

    def test_a_flush_at_the_source_ends_the_obstacles(self):
        node, source = self.follow_scripted(RECORDED)
        source.replay(node, "flush")
        self.assertEqual((obstacles(node), node.ask("FT._LIST")), ("", []))

    def test_an_index_with_the_name_of_an_alias_hides_it(self):
        node, source = self.follow_scripted(RECORDED)
        source.replay(node, "drops")
        source.send(node, commands("_FT._CREATEIFNX first SCHEMA u TAG", "SET mark 1"), "1")
        self.assertEqual(node.ask("FT._LIST"), [b"first", b"hashes"])
        source.send(node, commands("_FT._DROPINDEXIFX first _FORCEKEEPDOCS", "SET mark 2"), "2")
        self.assertEqual(node.ask("FT._LIST"), [b"hashes"])
        self.assertEqual(obstacles(node), 'the alias "first" of "hashes" is left out')
        source.send(node, commands("_FT._DROPINDEXIFX first _FORCEKEEPDOCS", "SET mark 3"), "3")
        self.assertEqual((node.ask("FT._LIST"), obstacles(node)), ([], ""))

    def test_an_index_that_went_with_a_flush_of_another_database_can_be_created_anew(self):
        node, source = self.follow_scripted(RECORDED)
        source.send(node, commands(
            "SELECT 3", "FLUSHDB", "SELECT 0", "_FT._CREATEIFNX synonyms SCHEMA u TAG",
            "_FT._ALIASADDIFNX first synonyms", "HSET new u a", "SET mark 1"), "1")
        self.assertEqual(node.ask("FT.SEARCH", "first", "@u:{a}", "NOCONTENT"), [1, b"new"])
        self.assertEqual(node.ask("FT.SYNDUMP", "synonyms"), [])

    def test_an_operator_can_accept_the_obstacles(self):
        node, _ = self.follow_scripted(RECORDED)
        node.ask("CONFIG", "SET", "source-skip-unsupported", "yes")
        self.assertEqual(node.ask("REPLICAOF", "NO", "ONE"), b"OK")

    def test_later_changes_of_options_are_followed_or_are_an_obstacle(self):
        node, source = self.follow_scripted(RECORDED)
        source.answers["CONFIG GET search-*"] = encoded(
            "search-min-prefix 1 search-min-stem-len 3".split())
        wait_for(lambda: "search-min-stem-len 3" in obstacles(node), "it is an obstacle")
        self.assertEqual(option(node, "search-min-prefix"), b"1")

    def test_redis_stack_7_brings_its_options(self):
        node, _ = self.follow_scripted({
            "copy": COPY,
            "INFO modules": encoded("module:name=search,ver=21005,api=1\r\n"
                                    "module:name=bf,ver=20802,api=1\r\n"),
            "FT.CONFIG GET *": encoded([["DEFAULT_DIALECT", "3"], ["MAXSEARCHRESULTS", "10000"]]),
            "MODULE LIST": encoded([["name", "bf", "ver", 20802, "args", ["INITIAL_SIZE", "7"]]])})
        names = "search-default-dialect", "search-default-scorer", "bf-initial-size"
        self.assertEqual([option(node, name) for name in names], [b"3", b"TFIDF", b"7"])

    def test_valkey_search_brings_its_indexes(self):
        node, source = self.follow_scripted({
            "copy": COPY,
            "INFO modules": encoded("module:name=search,ver=10200,api=1\r\n"),
            "FT._LIST": encoded(["i"]),
            "FT.INFO i": encoded([
                "index_name", "i", "index_definition",
                ["key_type", "HASH", "prefixes", ["k:"], "default_score", "1"],
                "attributes", VALKEY_ATTRIBUTES, "min_stem_size", 4, "language", "english"])})
        expected = self.node()
        expected.ask("FT.CREATE", *VALKEY_DEFINITION.split())
        self.assertEqual(definition(node, "i"), definition(expected, "i"))
        self.assertEqual(option(node, "search-default-dialect"), b"2")
        # The source may have run these before it has answered FT.INFO.
        source.send(node, commands("FT.DROPINDEX gone", f"FT.CREATE {VALKEY_DEFINITION}",
                                   "SET mark done"), "done")
        self.assertEqual((node.ask("FT._LIST"), obstacles(node)), ([b"i"], ""))


class Imports(module_types_test.ModuleTypesTest):
    def file(self, *parts):
        path = self.directory / "appendonly.aof"
        path.write_bytes(b"".join(parts))
        return path

    def check_refused(self, path, *texts):
        output = self.run_wal("import", "--dry-run", path, succeeds=False)
        for text in texts:
            self.assertIn(text, output)

    def import_the_rest(self, path):
        self.run_wal("import", "--skip-unsupported", path, self.next_directory())
        return self.node()

    def test_a_first_start_brings_every_option(self):
        self.next_directory().mkdir(exist_ok=True)
        (self.next_directory() / "dump.rdb").write_bytes(RECORDED["all options"])
        check_all_options(self, self.node())

    def test_commands_change_the_indexes_of_the_base(self):
        path = self.file(RECORDED["base"], RECORDED["append-only file"],
                         commands("_FT.DICTADD words tea", "FT.DICTDEL words tea"))
        self.assertIn("search indexes: 3", self.run_wal("import", "--dry-run", path))
        node = self.imported(path)
        self.assertEqual(node.ask("FT._LIST"), [b"hashes", b"new", b"next"])
        self.assertEqual(node.ask("FT.ALIASLIST", "hashes"), [b"first", b"second"])
        self.assertEqual(node.ask("FT.SEARCH", "second", "@tag:{A} haus -@later:{x}", "NOCONTENT",
                                  "DIALECT", 2), [1, b"k:1"])
        check_changes(self, node)

    def test_an_unsupported_index_of_a_dump_is_named_or_left_out_with_its_commands(self):
        path = self.file(RECORDED["copy"], commands(
            "_FT._ALTERIFNX phonetic SCHEMA ADD m NUMERIC", "_FT.ALIASUPDATE first temporary"))
        self.check_refused(path, '"temporary": it is TEMPORARY', '"phonetic": it has a PHONETIC')
        node = self.import_the_rest(path)
        self.assertEqual(node.ask("FT._LIST"), [b"filtered", b"hashes", b"synonyms"])
        check_word_lists_of_copy(self, node)
        self.assertEqual(node.ask("FT.ALIASLIST", "hashes"), [b"second"])

    def test_a_command_that_makes_an_index_unsupported_names_it_or_leaves_it_out(self):
        path = self.file(RECORDED["base"], RECORDED["changes"], RECORDED["obstacles"])
        self.check_refused(path, 'the index "late": ERR TEMPORARY is not')
        node = self.import_the_rest(path)
        self.assertEqual(node.ask("FT._LIST"), [b"hashes", b"next"])
        self.assertEqual(node.ask("FT.SYNDUMP", "next"),
                         [b"tea", [b"drinks"], b"chai", [b"drinks"]])
        self.assertEqual(node.ask("FT.DICTDUMP", "words"), [b"coffee"])
        self.assertEqual(node.ask("FT.ALIASLIST", "hashes"), [b"first"])
        self.assertEqual(node.ask("EXISTS", "n:1"), 1)

    def test_an_index_takes_the_name_of_a_flushed_index_or_of_an_alias(self):
        path = self.file(commands(
            "_FT._CREATEIFNX i SCHEMA t TAG", "SELECT 3", "FLUSHDB", "SELECT 0",
            "_FT._CREATEIFNX i SCHEMA u TAG", "HSET k u x", "_FT._ALIASADDIFNX a i",
            "_FT._CREATEIFNX a SCHEMA t TAG", "_FT._DROPINDEXIFX a _FORCEKEEPDOCS"))
        self.check_refused(path, 'the alias "a": an index is created with its name')
        node = self.import_the_rest(path)
        self.assertEqual(node.ask("FT._LIST"), [b"i"])
        self.assertEqual(node.ask("FT.SEARCH", "i", "@u:{x}", "NOCONTENT"), [1, b"k"])

    def test_an_unknown_encoding_is_unsupported(self):
        path = self.file(of_unknown_encoding(RECORDED["base"]))
        self.check_refused(path, "in a format that is not known")
        node = self.import_the_rest(path)
        self.assertEqual((node.ask("FT._LIST"), node.ask("EXISTS", "k:1")), ([], 1))


if __name__ == "__main__":
    unittest.main(buffer=True)
