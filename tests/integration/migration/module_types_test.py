"""JSON documents, Bloom filters and the spelling of scripts' numbers, on real processes. See
migration_fixture.py."""

import json
import re
import unittest
from concurrent.futures import ThreadPoolExecutor

from integration.migration.changes_test import read_on, replay
from integration.migration.generated_commands import FUTURE_MS
from integration.persistence.lost_records_test import wal_tool
from integration.migration_fixture import ROOT, Refused, as_map, contents, encode_command, wait_for
from integration.shards.shards_test import ShardsTest, address, keys_at

from harness.regions import SECRET  # isort: skip

# One fits in its entry. The last is longer than the pieces in which other values are copied.
PADDINGS = {"{b}short": 0, "{b}long": 20_000, "{b}huge": 1_500_000}
# The first grows by layers, and the second is copied in pieces.
CAPACITIES = {"{b}layers": 10, "{b}large": 2_000_000}
SLOT = 3300  # of {b}
ITEMS_PER_EDIT = 200
SCRIPTS = ROOT / "storage/changes/server_scripts.h"


def document(padding, edits):
    """As it is after so many calls of Survival.edit()."""
    return {"count": edits, "text": "é\n" + "!" * edits, "padding": "p" * padding,
            "list": list(range(edits)), "inner": {"a": 2**edits, "b": 1.5 * 2**edits},
            f"member{edits}": None}


def preamble(*fields):
    """An RDB file without keys or checksum, with these names and values in its header."""
    return b"REDIS0009" + b"".join(b"\xfa%c%s%c%s" % (len(name), name, len(value), value)
                                   for name, value in fields) + b"\xff" + bytes(8)


class ModuleTypesTest(ShardsTest):
    def run_wal(self, *words, succeeds=True):
        done = wal_tool(*words)
        self.assertEqual(done.returncode == 0, succeeds, done.stdout)
        return done.stdout

    def next_directory(self):
        """The data directory of the node that is started next."""
        return self.directory / f"cluster{len(self.world.all)}-1"

    def imported(self, file):
        self.run_wal("import", file, self.next_directory())
        return self.node()

    def wait_until_serving(self, *nodes):
        for node in nodes:
            wait_for(lambda: node.ask("DBSIZE") >= 0, f"{node.name} serves")

    def restart(self, *nodes):
        for node in nodes:
            node.kill()
        for node in nodes:
            node.start()
        self.wait_until_serving(*nodes)


class Survival(ModuleTypesTest):
    def follower(self, cluster):
        leader = cluster.leader()
        node = next(node for node in cluster.nodes if node.process and node is not leader)
        self.wait_until_serving(node)
        return node

    def fill(self, node):
        self.edits = 0
        for key, padding in PADDINGS.items():
            node.ask("JSON.SET", key, "$", json.dumps(document(padding, 0)))
        for key, capacity in CAPACITIES.items():
            node.ask("BF.RESERVE", key, 0.001, capacity)
        node.ask_all(["PEXPIREAT", "{b}long", FUTURE_MS], ["PEXPIREAT", "{b}large", FUTURE_MS])
        self.edit(node)
        self.assertEqual(node.ask("BF.INFO", "{b}layers", "FILTERS"), [5])

    def edit(self, node):
        """Makes each kind of change that the log has."""
        done, self.edits = self.edits, self.edits + 1
        for key in PADDINGS:
            node.ask_all(["JSON.NUMINCRBY", key, "$.count", 1],
                         ["JSON.STRAPPEND", key, "$.text", '"!"'],
                         ["JSON.ARRAPPEND", key, "$.list", done],
                         ["JSON.NUMMULTBY", key, "$.inner.*", 2],
                         ["JSON.DEL", key, f"$.member{done}"],
                         ["JSON.SET", key, f"$.member{done + 1}", "null"])
        for key in CAPACITIES:
            node.ask("BF.MADD", key, *range(done * ITEMS_PER_EDIT, self.edits * ITEMS_PER_EDIT))
        self.expected = keys_at(node)

    def check(self, *nodes):
        """Without assertEqual for the values: it would take long to show how they differ."""
        for node in nodes:
            found = keys_at(node)
            self.assertEqual(found.keys(), self.expected.keys())
            self.assertEqual([key for key in found if found[key] != self.expected[key]], [])
            self.assertCountEqual([key for key in found if found[key][1] == FUTURE_MS],
                                  [b"{b}long", b"{b}large"])
            for key, padding in PADDINGS.items():
                text, _ = found[key.encode()]
                self.assertTrue(json.loads(text) == document(padding, self.edits), key)
            for key in CAPACITIES:
                items = range(self.edits * ITEMS_PER_EDIT)
                self.assertEqual(set(node.ask("BF.MEXISTS", key, *items)), {1})

    def test_a_killed_leader_a_snapshot_and_a_restart(self):
        cluster = self.cluster(3)
        self.fill(self.follower(cluster))
        cluster.leader().kill()
        self.check(self.follower(cluster))
        self.edit(self.follower(cluster))
        cluster.start()
        self.wait_until_serving(*cluster.nodes)
        self.check(*cluster.nodes)
        for node in cluster.nodes:
            node.ask("SAVE")
        self.edit(self.follower(cluster))
        self.restart(*cluster.nodes)
        self.check(*cluster.nodes)
        wait_for(lambda: len({node.info("quorum")["digest"] for node in cluster.nodes}) == 1,
                 "the digests are equal")

    def test_a_restored_backup_and_an_imported_export(self):
        cluster, backup, dump = self.cluster(3), self.directory / "backup", self.directory / "rdb"
        self.fill(self.follower(cluster))
        cluster.leader().ask("SAVE")
        self.edit(self.follower(cluster))
        cluster.leader().ask("BACKUP", str(backup))
        self.run_wal("verify", backup)
        self.run_wal("restore", "--from", backup, "--to", self.next_directory())
        self.check(self.node())
        self.run_wal("export", backup, dump)
        self.assertRegex(self.run_wal("import", "--dry-run", dump),
                         r"JSON documents: 3\s+Bloom filters: 2")
        self.check(self.imported(dump))

    def test_a_filter_is_copied_in_chunks_under_the_smallest_memory_limit(self):
        source, small = self.node(), self.node("--memory-limit", "96mb")
        source.ask("BF.INSERT", "k", "CAPACITY", 8_000_000, "ITEMS", *range(100))
        cursor, chunk = source.ask("BF.SCANDUMP", "k", 0)
        while cursor:
            small.ask("BF.LOADCHUNK", "k", cursor, chunk)
            cursor, chunk = source.ask("BF.SCANDUMP", "k", cursor)
        self.assertEqual(small.ask("BF.MEXISTS", "k", *range(101)), [1] * 100 + [0])

    def test_a_replay_of_changes(self):
        node = self.follower(self.cluster(3))
        start, _ = node.ask("CHANGES", "NOW")
        self.fill(node)
        for position in (start, "SNAPSHOT"):
            copy = self.node()
            changes, position = read_on(node, position)
            self.edit(node)
            replay(changes + read_on(node, position)[0], copy)
            self.check(copy)

    def test_a_copy_from_a_source(self):
        source, copy = self.cluster(3), self.node()
        self.fill(self.follower(source))
        self.follow(copy, source.leader())
        self.check(copy)
        self.edit(self.follower(source))
        wait_for(lambda: keys_at(copy) == self.expected, "the edits have arrived")
        copy.ask("REPLICAOF", "NO", "ONE")
        self.restart(copy)
        self.check(copy)

    def test_a_filter_is_copied_at_a_replica_that_lacks_copy(self):
        """Redis has COPY, but not for a filter. A user without the right gets an error too."""
        source, replica = self.node(), self.node()
        self.follow(replica, source)
        source.ask_all(["BF.ADD", "f", "a"], ["PEXPIREAT", "f", FUTURE_MS],
                       ["COPY", "f", "g", "DB", 2])
        wait_for(lambda: replica.ask_all(["SELECT", 2], ["BF.EXISTS", "g", "a"])[1], "it arrives")
        self.assertIn(b"cmdstat_eval:", replica.ask("INFO", "commandstats"))

        self.assertRegex(self.run_wal("dump", self.directory / source.name), 'copy .*"f".*"g"')

        script = re.search(r'kCopyScript = R"\((.*?)\)";', SCRIPTS.read_text(), re.DOTALL)[1]
        source.ask("ACL", "SETUSER", "u", "on", "nopass", "~*", "+@all", "-copy")
        replies = source.ask_all(["AUTH", "u", "x"], ["EVAL", script, 2, "f", "h", 3],
                                 ["SELECT", 3], ["BF.EXISTS", "h", "a"], ["PEXPIRETIME", "h"])
        self.assertEqual(replies[3:], [1, FUTURE_MS])

    def test_a_slot_move(self):
        shards = self.candidate(3), self.candidate()
        self.create(*shards)
        sender, receiver = (shard.leader() for shard in shards)
        self.fill(self.follower(shards[0]))
        sender.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", SLOT, SLOT,
                   "NODE", receiver.ask("CLUSTER", "MYID").decode())
        wait_for(lambda: receiver.ask("EXISTS", "{b}short"), "the slot has moved")
        self.check(receiver)
        self.edit(receiver)
        self.restart(receiver)
        wait_for(lambda: receiver.ask("EXISTS", "{b}short"), "it serves the slot")
        self.check(receiver)

    def start_in_use(self, cluster):
        """As a cluster that has had keys before it got a region's options."""
        cluster.start()
        leader = cluster.leader()
        leader.ask("CONFIG", "SET", "region-secret", "")
        self.wait_until_serving(leader)
        leader.ask_all(["SET", "k", "v"], ["CONFIG", "SET", "region-secret", SECRET], ["DEL", "k"])

    def test_a_joining_region(self):
        home, other = self.world.add("eu", 3), self.world.add("us")
        self.start_in_use(home)
        self.fill(self.follower(home))
        self.world.form(shared=None)
        self.check(*other.nodes)
        self.edit(self.follower(home))
        self.world.settle()
        self.check(*other.nodes)
        self.assertEqual(len(set(self.world.digests().values())), 1)

    def test_documents_are_created_while_a_region_joins(self):
        home, other = self.world.add("eu"), self.world.add("us")
        self.start_in_use(home)
        node, count = home.leader(), 0
        self.wait_until_serving(node)
        pool = self.enterContext(ThreadPoolExecutor())  # a node ends with the thread that starts it
        forming = pool.submit(self.world.form, shared=None)
        while not forming.done():
            count += 1
            node.ask("JSON.SET", count, "$", "{}")
        forming.result()
        self.world.settle()
        self.assertEqual(other.leader().ask("DBSIZE"), count)

    def test_a_shared_database_refuses_both_types(self):
        (node,) = self.world.add("eu").nodes
        self.world.add("us")
        self.world.form(shared="1")
        for plural, write in (("JSON documents", ["JSON.SET", "k", "$", "{}"]),
                              ("Bloom filters", ["BF.ADD", "k", "item"])):
            node.ask_all(["DEL", "k"], write)
            before = contents(node)
            with self.assertRaisesRegex(Refused, "not possible in a shared database"):
                node.ask_all(["SELECT", 1], write)
            for database, command in ((1, ["RESTORE", "k", 0, node.ask("DUMP", "k")]),
                                      (0, ["COPY", "k", "k", "DB", 1]), (0, ["MOVE", "k", 1])):
                with self.assertRaisesRegex(Refused, f"a shared database cannot hold {plural}"):
                    node.ask_all(["SELECT", database], command)
            with self.assertRaisesRegex(Refused, plural):
                node.ask("REGION", "SHARE", 0)
            self.assertEqual(contents(node), before)


class FromValkey(ModuleTypesTest):
    REDIS = preamble((b"redis-ver", b"8.8.0"))
    VALKEY = preamble((b"valkey-ver", b"9.1.0"), (b"redis-ver", b"7.2.4"))
    AMBIGUOUS = ["JSON.SET expiring $ 1", f"PEXPIREAT expiring {FUTURE_MS}",
                 "JSON.SET expiring $ 2", 'JSON.SET emptied $ {"a":1}', "JSON.DEL emptied $.a"]
    AS_IN_REDIS = {b"expiring": (b"2", FUTURE_MS)}
    AS_IN_VALKEY = {b"expiring": (b"2", -1), b"emptied": (b"{}", -1)}

    def encoded(self, lines):
        return b"".join(encode_command(line.encode().split()) for line in lines)

    def append_only_file(self, beginning, *lines):
        path = self.directory / "appendonly.aof"
        path.write_bytes(beginning + self.encoded(lines))
        return path

    def test_commands_with_the_same_meaning_are_taken(self):
        node = self.imported(self.append_only_file(
            self.VALKEY, 'JSON.SET k . {"n":1,"on":true,"s":"a","list":[],"x":1,"y":2}',
            f"PEXPIREAT k {FUTURE_MS}", 'JSON.MSET k $.n 2 text $ "a"', "JSON.DEL k $.x",
            "JSON.FORGET k .y", "JSON.NUMINCRBY k n 3", "JSON.TOGGLE k $['on']",
            'JSON.STRAPPEND k $.s "b"', 'JSON.STRAPPEND text "b"', "JSON.ARRAPPEND k $.list 1 2",
            "JSON.SET k $.list[0] 7"))
        self.assertEqual(keys_at(node), {
            b"k": (b'{"n":5,"on":false,"s":"ab","list":[7,2]}', FUTURE_MS), b"text": (b'"ab"', -1)})

    def test_a_part_of_mset_sees_the_earlier_ones_only_in_valkey(self):
        lines = 'JSON.SET k $ {"n":1}', "JSON.MSET k $.n {} k $.n.b 2 k $.x 1 k $.x 2"
        for server, document in ((self.VALKEY, b'{"n":{"b":2},"x":2}'),
                                 (self.REDIS, b'{"n":{},"x":1}')):
            with self.subTest(document):
                node = self.imported(self.append_only_file(server, *lines))
                self.assertEqual(keys_at(node), {b"k": (document, -1)})

    def test_other_commands_and_paths_stop_the_import_by_name(self):
        for line in ("JSON.ARRTRIM k $ 1 -1", "JSON.CLEAR k", "JSON.DEL k $[*]",
                     "JSON.MSET k $[0] 1 k $..* 2", "BF.ADD filter item"):
            with self.subTest(line):
                lines = "JSON.SET k $ [1,2,3]", line
                self.run_wal("import", "--dry-run", self.append_only_file(self.REDIS, *lines))
                output = self.run_wal("import", self.append_only_file(self.VALKEY, *lines),
                                      self.next_directory(), succeeds=False)
                self.assertRegex(output, f"(?i){line.split()[0]}.*in Valkey")

    def test_the_expiry_and_an_emptied_root_are_as_at_the_server_that_wrote_the_file(self):
        for beginning, expected in (self.REDIS, self.AS_IN_REDIS), (self.VALKEY, self.AS_IN_VALKEY):
            node = self.imported(self.append_only_file(beginning, *self.AMBIGUOUS))
            self.assertEqual(keys_at(node), expected)
            node.ask_all(*map(str.split, self.AMBIGUOUS))  # clients get Redis's meaning
            self.assertEqual(keys_at(node), self.AS_IN_REDIS)

    def test_items_that_a_full_filter_refused_in_redis_do_not_stop_the_import(self):
        node = self.imported(self.append_only_file(
            self.REDIS, "BF.RESERVE f 0.01 1 NONSCALING", "BF.MADD f a b c", "BF.ADD f d"))
        self.assertEqual(node.ask("BF.MEXISTS", "f", *"abcd"), [1, 0, 0, 0])

    def test_a_live_source_has_the_same_rules(self):
        def following(*lines):
            node = self.node()
            copy = b"+FULLRESYNC %s 0\r\n$%d\r\n%s" % (b"a" * 40, len(self.VALKEY), self.VALKEY)
            node.ask("REPLICAOF", "127.0.0.1", self.fake_source(copy + self.encoded(lines)))
            return node

        node = following(*self.AMBIGUOUS)
        wait_for(lambda: keys_at(node) == self.AS_IN_VALKEY, "the commands have Valkey's meaning")
        self.wait_for_trouble(following("JSON.SET k $ 1", "JSON.CLEAR k"), "JSON.CLEAR")


class ScriptNumbers(ModuleTypesTest):
    SHORTEST = [b"19.99", b"100000000000000000"]
    SEVENTEEN_DIGITS = [b"19.989999999999998", b"1e+17"]

    def spelling(self, node):
        return node.ask("EVAL", "return {redis.call('ECHO', 19.99), redis.call('ECHO', 1e17)}", 0)

    def dump_of(self, version):
        path = self.directory / "dump.rdb"
        path.write_bytes(preamble((b"redis-ver", version)))
        return path

    def test_new_data_has_the_shortest_form_and_the_option_changes_it(self):
        for node, usual in ((self.node(), self.SHORTEST),
                            (self.imported(self.dump_of(b"7.2.0")), self.SHORTEST),
                            (self.imported(self.dump_of(b"7.0.15")), self.SEVENTEEN_DIGITS)):
            self.assertEqual(self.spelling(node), usual)
            for value, expected in (("17-digits", self.SEVENTEEN_DIGITS),
                                    ("shortest", self.SHORTEST), ("auto", usual)):
                node.ask("CONFIG", "SET", "script-numbers", value)
                self.assertEqual(self.spelling(node), expected)

    def test_a_script_finds_the_member_that_it_stored_in_redis(self):
        peer, copy = self.peer(), self.node()
        add = "EVAL", "return redis.call('SADD', 'prices', 19.99)", 0
        peer.ask_all(add, ["SAVE"])
        self.follow(copy, peer)
        copy.ask("REPLICAOF", "NO", "ONE")
        for node in (self.imported(self.directory / peer.name / "dump.rdb"), copy):
            self.assertEqual(node.ask(*add), 0)
            node.ask_all(["FLUSHALL"], ["SAVE"])
            self.restart(node)
            self.assertEqual(self.spelling(node), self.spelling(peer))

    def test_own_dumps_and_copies_keep_the_spelling(self):
        for version, option, expected in ((b"7.0.15", "auto", self.SEVENTEEN_DIGITS),
                                          (b"7.0.15", "shortest", self.SHORTEST),
                                          (b"8.8.0", "17-digits", self.SEVENTEEN_DIGITS)):
            source, copy = self.imported(self.dump_of(version)), self.node()
            source.ask_all(["CONFIG", "SET", "script-numbers", option], ["SET", "k", "v"])
            self.follow(copy, source)
            copy.ask("REPLICAOF", "NO", "ONE")
            source.ask("SAVE")
            source.stop()
            data, exported = self.directory / source.name, self.directory / f"{option}.rdb"
            self.run_wal("export", data, exported)
            for node in (copy, self.imported(data / "dump.rdb")):
                self.assertEqual(self.spelling(node), expected, (option, node.name))
            # A standalone node's option is not in its data.
            of_data = self.SHORTEST if version == b"8.8.0" else self.SEVENTEEN_DIGITS
            self.assertEqual(self.spelling(self.imported(exported)), of_data, option)

    def check_joining_region(self, version, expected):
        primary, other = self.world.add("eu"), self.world.add("us")
        self.run_wal("import", self.dump_of(version), self.directory / primary.nodes[0].name)
        self.world.form()
        self.assertEqual([self.spelling(primary), self.spelling(other)], [expected] * 2)

    def test_a_joining_region_takes_17_digits_from_the_primary(self):
        self.check_joining_region(b"7.0.15", self.SEVENTEEN_DIGITS)

    def test_a_joining_region_takes_the_shortest_form_from_the_primary(self):
        self.check_joining_region(b"8.8.0", self.SHORTEST)

    def test_an_added_shard_takes_the_spelling_of_the_others(self):
        self.run_wal("import", self.dump_of(b"7.0.15"), self.next_directory())
        first, added = self.candidate(), self.candidate().leader()
        self.create(first)
        first.ask("SHARD", "ADD", address(added))
        self.assertEqual([self.spelling(first), self.spelling(added)], [self.SEVENTEEN_DIGITS] * 2)
        self.restart(added)
        self.assertEqual(self.spelling(added), self.SEVENTEEN_DIGITS)


class Modules(ModuleTypesTest):
    def start_with(self, *modules):
        (node,) = self.world.add_cluster("configured").nodes
        path = self.directory / "redis.conf"
        path.write_text("bind 127.0.0.1\n" + "".join(
            f"loadmodule /usr/lib/redis/modules/{name}.so\n" for name in modules))
        node.command.insert(1, str(path))
        node.start()
        return node

    def test_the_four_modules_of_the_redis_package_are_accepted(self):
        node = self.start_with("redisbloom", "redisearch", "rejson", "redistimeseries")
        self.wait_until_serving(node)
        self.assertEqual(node.ask_all(["JSON.SET", "j", "$", 1], ["BF.ADD", "b", 1]), [b"OK", 1])
        self.assertEqual(node.ask("FT.CREATE", "i", "SCHEMA", "t", "TAG"), b"OK")
        for command, feature in (("CF.ADD", "cuckoo filters"), ("TS.GET", "time series")):
            with self.assertRaisesRegex(Refused, f"kvorum has no {feature}"):
                node.ask(command, "k")
        node.wait_for_line("ignored: kvorum has no time series")
        self.assertEqual(node.log().count("ignored: kvorum has no"), 1)

    def test_another_module_stops_the_start(self):
        node = self.start_with("rejson", "libredis_cell")
        self.assertNotEqual(node.process.wait(60), 0)
        node.kill()
        self.assertIn("kvorum cannot load modules", node.log())

    def test_clients_find_three_modules_and_their_categories(self):
        node = self.node()
        expected = [[b"name", name, b"ver", 80800, b"path", b"", b"args", []]
                    for name in (b"ReJSON", b"bf", b"search")]
        self.assertEqual(node.ask("MODULE", "LIST"), expected)
        self.assertEqual(as_map(node.ask("HELLO", 3))["modules"], expected)
        self.assertRegex(node.ask("INFO", "modules"),
                         b"name=ReJSON,ver=80800.*\n.*name=bf,.*\n.*name=search,")
        for category, command in ((b"json", b"json.get"), (b"bloom", b"bf.card"),
                                  (b"search", b"ft.info")):
            self.assertIn(category, node.ask("ACL", "CAT"))
            self.assertIn(command, node.ask("ACL", "CAT", category))
            node.ask("ACL", "SETUSER", "u", "~*", "+@all", b"-@" + category)
            self.assertIn(b"no permissions", node.ask("ACL", "DRYRUN", "u", command, "k"))


if __name__ == "__main__":
    unittest.main(buffer=True)
