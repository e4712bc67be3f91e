"""A copy is equal, or the move stops and says why: every write command, by every way in and out.
See migration_fixture.py. KVORUM_COPY_ROUNDS says how many seeds follow each other."""

import itertools
import os
import random
import subprocess
import unittest

from integration.migration.changes_test import read_on, replay
from integration.migration.copy_facts import Client, differences, facts_of
from integration.migration.generated_commands import (ALL_PREPARED, LIBRARIES, PREPARED,
                                                      PREPARED_OF_MODULES, WEIGHTS, Case, Grammar,
                                                      prepare)
from integration.migration_fixture import SEED, MigrationTest, Refused, replication, wait_for

ROUNDS = int(os.environ.get("KVORUM_COPY_ROUNDS", "1"))
# What these store can depend on the source's memory, so they may stop a move.
MAY_STOP = {"sort", "zrangestore", "zremrangebylex"}
# No command sets these. Redis's own replicas have their own, too.
NOT_IN_COMMANDS = ("seen-time", "active-time", "iids-duplicates", "iids-added")
# What only Redis 8 has commands for.
OF_REDIS_8 = ("idmp-", "pids-", "iids-", "nacked-count")
OF_SEARCH = ("search", "suggestion")  # groups of commands


class CopyTest(MigrationTest):
    def client(self, node):
        client = Client(node)
        self.addCleanup(client.close)
        return client

    def begin(self, origin, node):
        """Commands of the table of `node` will run at `origin`, except those of modules."""
        self.origin, self.grammar = self.client(origin), Grammar(self.client(node))
        self.cases, self.failures, self.reported = {}, [], set()
        self.names = [name for name in sorted(self.grammar.docs) if self.origin.knows(name)
                      and self.grammar.group(name) not in (*PREPARED_OF_MODULES, *OF_SEARCH)]
        self.given = {"host": ["127.0.0.1"], "port": [self.peer().port]}

    def prepare_keys(self, groups=PREPARED):
        keys = {f"{group}:{i}": commands for group in groups
                for i, commands in enumerate(ALL_PREPARED[group])}
        self.origin.run([["FLUSHALL"], ["FUNCTION", "LOAD", "REPLACE", LIBRARIES[0]], *WEIGHTS]
                        + [each for key in keys for each in prepare(keys[key], key)])
        self.given["serialized-value"] = self.origin.run([["DUMP", key] for key in keys])
        self.given["function|restore serialized-value"] = [self.origin.ask("FUNCTION", "DUMP")]

    def run_case(self, name, others):
        """Returns whether the command `name` was accepted."""
        case = Case(self.grammar, self.rng, f"case{len(self.cases)}", self.given)
        self.cases[case.name.encode()] = case
        for _ in range(self.rng.choice([0, 1, 3]) if others else 0):
            case.add(self.rng.choice(others))
        case.add(name)
        last = self.origin.run(case.commands)[-1]
        in_transaction = case.commands[-1] == ["EXEC"] and isinstance(last, list)
        return not isinstance(last[0] if in_transaction else last, Refused)

    def run_command(self, name, times, then=lambda: None):
        """Until it has been accepted so often, each time after some others of its group."""
        others = [each for each in self.names if each not in MAY_STOP | {"migrate"}
                  and self.grammar.has_keys(each) and self.grammar.has_keys(name)
                  and self.grammar.group(each) == self.grammar.group(name)]
        for _ in range(100 * times):
            times -= self.run_case(name, others)
            then()
            if times == 0:
                return
        self.fail(f"{name} is hardly ever accepted: give its arguments values in VALUES")

    def run_commands_without_keys(self, then):
        for name in self.names:
            if not self.grammar.has_keys(name):
                self.origin.run([["FLUSHALL"], ["FUNCTION", "LOAD", "REPLACE", LIBRARIES[0]]] + [
                    each for database in (15, 1, 0)
                    for each in (["SELECT", database], ["SET", f"in{database}", 1, "EX", 9000])])
                self.run_command(name, 1)
                then()

    def run_commands_with_keys(self, left_out=()):
        self.prepare_keys()
        for name in self.names:
            if self.grammar.has_keys(name) and name not in left_out:
                self.run_command(name, 8 if self.grammar.group(name) == "stream" else 2)

    def seeds(self):
        for self.seed in range(SEED, SEED + ROUNDS):
            self.rng = random.Random(self.seed)
            yield
        if self.failures:
            self.fail(f"{len(self.failures)} differences:\n" + "\n".join(self.failures[:40]))

    def compare(self, way, original, copy, excused):
        for where, name in differences(original, copy):
            if excused(where, name) or (where, name) in self.reported:
                continue
            self.reported.add((where, name))
            case = self.cases.get(where[1].split(b":")[0]) if where != "functions" else None
            shown = [facts.get(where, {}).get(name) for facts in (original, copy)]
            if all(isinstance(each, list) for each in shown):
                shown = next(pair for pair in itertools.zip_longest(*shown) if pair[0] != pair[1])
            commands = [" ".join(f"{word!s:.24}" for word in command)
                        for command in (case.commands if case else [])]
            self.failures.append(f"seed {self.seed}, {way}: {name} of {where} has "
                                 f"{shown[1]!s:.99}, not {shown[0]!s:.99}: " + "; ".join(commands))

    def catch_up(self, copy):
        """False: the move has stopped."""
        mark = b"%d" % self.rng.getrandbits(60)
        self.origin.ask("SET", "mark", mark)
        wait_for(lambda: copy.ask("GET", "mark") == mark or self.trouble(copy), "it catches up")
        return copy.ask("GET", "mark") == mark

    def trouble(self, copy):
        text = replication(copy.node).get("source_trouble", "")
        return text if "has stopped" in text else ""


def of_group(facts, name, other):
    """The fact `other` of the group that `name` is about."""
    return facts.get(other + name[name.find(" of "):])


def lag_may_differ(facts, name):
    """Before Redis 8, and in Valkey, equal streams have other lags once entries are missing or the
    count of a group is wrong."""
    if not name.startswith("lag"):
        return False
    delivered = [int(part) for part in of_group(facts, name, "last-delivered-id").split(b"-")]
    read = sum([int(part) for part in entry[0].split(b"-")] <= delivered
               for entry in facts["entries"])
    return (facts["entries-added"] != facts["length"] or facts["max-deleted-entry-id"] != b"0-0"
            or of_group(facts, name, "entries-read") != read or read == 0)


class OutTest(CopyTest):
    def compare_copy(self, way, original, copy, lacks=(), plain=False):
        """`plain`: the way has only the commands of Redis 7.0."""
        old = not copy.knows("XNACK")

        def excused(where, name):
            facts = original.get(where, {})
            if name.startswith(lacks) or (old and lag_may_differ(facts, name)):
                return True
            if not old and not plain:
                return False
            # Only XTRIM ACKED leaves a gap without a highest deleted ID. 0-1 is the nearest.
            if name == "max-deleted-entry-id":
                return (facts[name], found[where][name]) == (b"0-0", b"0-1")
            # Only XNACK changes a pending entry that has left the stream.
            kept = {entry[0] for entry in facts.get("entries", [])}
            return name.startswith(OF_REDIS_8) or (
                name.startswith(("owners", "deliver", "pending", "pel-count")) and any(
                    not owner and entry not in kept
                    for entry, owner in of_group(facts, name, "owners")))

        found = facts_of(copy)
        self.compare(way, original, found, excused)

    def compare_replica(self, way, replica, lacks=NOT_IN_COMMANDS):
        self.assertTrue(self.catch_up(replica))
        self.compare_copy(way, facts_of(self.origin), replica, lacks)

    def compare_changes(self, way, position, original, copy):
        changes, _ = read_on(self.origin.node, position)
        if not copy.knows("HPEXPIREAT"):
            changes = [each for each in changes if each[5][:1] not in ([b"HPEXPIREAT"],
                                                                       [b"HPERSIST"])]
        replay(changes, copy.node)
        self.compare_copy(way, original, copy, NOT_IN_COMMANDS + ("code",), plain=True)
        changes, _ = read_on(self.origin.node, position, "GRACE", 0, "FOR", "SERVER")
        copy.ask("FLUSHALL")
        commands = [each for change in changes for each in (["SELECT", change[2] or 0], change[5])]
        replies = copy.run([["FUNCTION", "FLUSH"], *commands])
        self.assertEqual([each for each in replies if isinstance(each, Refused)], [])
        self.compare_copy(f"{way} FOR SERVER", original, copy, NOT_IN_COMMANDS)

    def compare_dumps(self, original, copy):
        """Deletes the keys that need a newer format than the server has."""
        copy.run([["FLUSHALL"], ["SET", "k", "v"]])
        newest = copy.ask("DUMP", "k")[-10] if not copy.knows("XNACK") else 14
        newest = 11 if newest >= 80 else newest  # Valkey
        copy.run([["DEL", "k"],
                  ["FUNCTION", "RESTORE", self.origin.ask("FUNCTION", "DUMP"), "FLUSH"]])
        for database in reversed(range(16)):
            keys = [where[1] for where in original if where[0] == database]
            dumps = self.origin.run([["SELECT", database]] + [["DUMP", key] for key in keys])[1:]
            commands = [["SELECT", database]]
            for key, dump in zip(keys, dumps):
                if dump[-10] > newest:
                    self.origin.ask("DEL", key)
                    del original[database, key]
                else:
                    expiry = max(0, original[database, key]["expiry"])
                    commands.append(["RESTORE", key, expiry, dump, "ABSTTL"])
            copy.run(commands)
        self.compare_copy("DUMP", original, copy, ("active-time",))

    def compare_export(self, original):
        backup, directory = self.directory / f"backup{self.seed}", self.directory / f"{self.seed}"
        directory.mkdir()
        self.origin.ask("BACKUP", backup)
        subprocess.run([os.environ["KVORUM_WAL"], "export", backup, directory / "dump.rdb"],
                       check=True, stdout=subprocess.DEVNULL)
        loaded = self.peer("--dir", str(directory))
        self.compare_copy("export", original, self.client(loaded), ("active-time",))
        loaded.kill()


class Out(OutTest):
    def test_every_way_out_gives_an_equal_copy(self):
        node = self.node("--keep-for", "3600")
        replica, copy = self.client(self.peer()), self.client(self.peer())
        self.begin(node, node)
        self.follow(replica.node, node)
        for _ in self.seeds():
            position, _ = node.ask("CHANGES", "NOW")
            self.origin.ask("FUNCTION", "FLUSH")
            self.prepare_keys(["string"])
            self.run_commands_without_keys(lambda: self.compare_replica("replica", replica))
            self.run_commands_with_keys()
            self.assertTrue(self.catch_up(replica))
            original = facts_of(self.origin)
            self.compare_copy("replica", original, replica, NOT_IN_COMMANDS)
            self.compare_changes("CHANGES", position, original, copy)
            self.compare_changes("CHANGES SNAPSHOT", "SNAPSHOT", original, copy)
            self.compare_dumps(original, copy)
            self.compare_export(original)
            self.follow(copy.node, node)
            self.compare_copy("full resync", original, copy, ("active-time",))
            copy.ask("REPLICAOF", "NO", "ONE")
        self.assertEqual(replica.node.wait_for_line("Full resync from"), 1)
        self.assertEqual(replica.node.info("stats")["unexpected_error_replies"], "0")

    def test_kvorum_as_the_replica_has_what_only_redis_8_knows(self):
        node, replica = self.node(), self.client(self.node())
        self.begin(node, node)
        self.follow(replica.node, node)
        self.names = [name for name in self.names if self.grammar.group(name) in ("stream", "hash")]
        for _ in self.seeds():
            self.run_commands_with_keys()
            self.compare_replica("replica", replica)
        self.assertEqual(node.wait_for_line("gets a full copy"), 1)

    def test_documents_and_filters_give_an_equal_copy_in_kvorum(self):
        node = self.node("--keep-for", "3600", "--fsync", "never")
        replica, copy = (self.client(self.node("--fsync", "never")) for _ in range(2))
        self.begin(node, node)
        self.follow(replica.node, node)
        self.names = [name for name in sorted(self.grammar.docs)
                      if self.grammar.group(name) in PREPARED_OF_MODULES]
        for _ in self.seeds():
            position, _ = node.ask("CHANGES", "NOW")
            self.origin.ask("FUNCTION", "FLUSH")
            self.prepare_keys(PREPARED_OF_MODULES)
            for name in self.names:
                self.run_command(name, 10)
            self.compare_replica("replica", replica)
            original = facts_of(self.origin)
            self.compare_changes("CHANGES", position, original, copy)
            self.compare_changes("CHANGES SNAPSHOT", "SNAPSHOT", original, copy)
            self.compare_dumps(original, copy)
        self.assertEqual(node.wait_for_line("gets a full copy"), 1)


def large_values(key):
    """For each type of shared keys: commands that make `key` over 1 MiB, and small changes."""
    names = [b"%05d" % n + b"x" * 400 for n in range(3000)]
    pairs = [word for pair in enumerate(names) for word in pair]
    return [(["SET", key, b"s" * 2_000_000], [["SETBIT", key, 7, 0], ["APPEND", key, "a"]]),
            (["RPUSH", key, *names], [["LPUSH", key, "a"], ["RPUSH", key, "a", "b"]]),
            (["SADD", key, *names], [["SADD", key, "a"]]),
            (["HSET", key, *pairs], [["HINCRBY", key, "a", 1]]),
            (["ZADD", key, *pairs], [["ZINCRBY", key, 1, "a"]])]


class Merged(OutTest):
    """Each of two regions writes while the other is down, so both have to merge."""

    def run_generated(self, node, seed):
        """The same seed gives commands on the same keys. Shared databases refuse some."""
        self.begin(node, node)
        self.rng, cases = random.Random(seed), random.Random(self.seed)
        self.given["serialized-value"] = self.origin.run([["DUMP", "string:0"], ["DUMP", "set:1"]])
        names = [name for name in self.names if self.grammar.has_keys(name) and name != "migrate"
                 and self.grammar.group(name) != "stream"]
        for name in cases.sample(names * 3, 3 * len(names)):
            self.run_case(name, [each for each in names
                                 if self.grammar.group(each) == self.grammar.group(name)])

    def overwrite_with_large_values(self):
        for i, (make, _) in enumerate(large_values("made")):
            self.origin.run([make, ["COPY", "made", f"large{i}:copied", "REPLACE"],
                             ["PEXPIRE", "made", 10**9], ["RENAME", "made", f"large{i}:renamed"]])
        self.origin.ask("ZUNIONSTORE", "large4:stored", 1, "large4:copied")

    def change_large_values(self):
        for way in ("copied", "renamed", "stored"):
            for i in range(5):
                self.origin.run([self.rng.choice(large_values(f"large{i}:{way}")[i][1])])

    def test_merged_records_give_an_equal_copy(self):
        regions = [self.world.add(name) for name in ("eu", "us")]
        for region in regions:
            region.add_flags("--keep-for", "3600")
        self.world.form()
        nodes = [region.nodes[0] for region in regions]
        copy = self.client(self.peer())
        for _ in self.seeds():
            positions = [node.ask("CHANGES", "NOW")[0] for node in nodes]
            for node in nodes:
                node.ask("FLUSHALL")
            self.world.settle()
            self.begin(nodes[0], nodes[0])
            self.prepare_keys([group for group in PREPARED if group != "stream"])
            self.world.settle()
            nodes[1].stop()
            self.run_generated(nodes[0], 2 * self.seed)
            self.overwrite_with_large_values()
            nodes[0].stop()
            regions[1].start()
            wait_for(lambda: nodes[1].ask("SET", "mark", 0), "it takes writes")
            self.run_generated(nodes[1], 2 * self.seed + 1)
            self.change_large_values()
            replica = self.client(self.peer())
            self.follow(replica.node, nodes[1])
            regions[0].start()
            self.world.settle()
            self.compare_replica("replica", replica)
            self.assertEqual(replica.node.wait_for_line("Full resync from"), 1)
            replica.node.kill()
            self.world.settle()
            for node, position in zip(nodes, positions):
                self.origin = self.client(node)
                self.assertGreater(self.origin.ask("ZCARD", "large4:stored"), 3000)
                copy.ask("FLUSHALL")
                self.compare_changes(f"CHANGES at {node.name}", position, facts_of(self.origin),
                                     copy)


class In(CopyTest):
    def compare_with_source(self, way, copy, control=None):
        """A source does not tell all. What its own replica, `control`, gets wrong is excused."""
        original = facts_of(self.origin)
        untold = set(differences(original, facts_of(control))) if control else set()
        old = not self.origin.knows("XNACK")

        def excused(where, name):
            if old and lag_may_differ(original.get(where, {}), name):
                return True
            # Redis 7.0 does not send entries-read, but that follows from what it sends.
            return bool(control) and (name.startswith(NOT_IN_COMMANDS) or (
                (where, name) in untold and not name.startswith(("value", "entries-read"))))

        self.compare(way, original, facts_of(copy), excused)

    def follow_anew(self, copy):
        copy.run([["REPLICAOF", "NO", "ONE"], ["FLUSHALL"], ["FUNCTION", "FLUSH"]])
        self.follow(copy.node, self.origin.node)
        # FLUSHALL would end a link whose copy the source believes to be under way.
        wait_for(lambda: self.origin.node.info("persistence")["rdb_bgsave_in_progress"] == "0",
                 "the source has ended the copy")

    def test_every_way_in_gives_an_equal_copy_or_stops(self):
        source, node = self.peer(), self.node()
        copy, control = self.client(node), self.client(self.peer())
        self.begin(source, node)
        self.follow(control.node, source)
        self.follow_anew(copy)

        def compare():
            self.assertTrue(self.catch_up(control) and self.catch_up(copy), self.trouble(copy))
            self.compare_with_source("source", copy, control)

        def compare_or_begin_anew():
            if not self.catch_up(copy):
                self.assertRegex(self.trouble(copy), "cannot be taken: .* order")
                self.follow_anew(copy)
            self.compare_with_source("source", copy)
            self.origin.run([["DEL", key] for key in self.origin.ask("KEYS", "case*")])

        for _ in self.seeds():
            self.prepare_keys(["string"])
            self.run_commands_without_keys(compare)
            for name in sorted(MAY_STOP):
                self.prepare_keys([self.grammar.group(name)])
                self.run_command(name, 4, compare_or_begin_anew)
            self.run_commands_with_keys(left_out=MAY_STOP)
            compare()
            self.follow_anew(copy)
            self.compare_with_source("the source's copy", copy)
            self.restore_all(copy)
            self.compare_with_source("RESTORE", copy)
            self.follow_anew(copy)

    def restore_all(self, copy):
        copy.run([["REPLICAOF", "NO", "ONE"], ["FLUSHALL"],
                  ["FUNCTION", "RESTORE", self.origin.ask("FUNCTION", "DUMP"), "FLUSH"]])
        for database in reversed(range(16)):
            _, keys = self.origin.run([["SELECT", database], ["KEYS", "*"]])
            dumps = self.origin.run([["DUMP", key] for key in keys])
            expiries = self.origin.run([["PEXPIRETIME", key] for key in keys])
            copy.run([["SELECT", database]] + [["RESTORE", key, max(0, expiry), dump, "ABSTTL"]
                                               for key, expiry, dump in zip(keys, expiries, dumps)])


if __name__ == "__main__":
    unittest.main(buffer=True)
