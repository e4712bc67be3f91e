"""The change stream of real processes. See migration_fixture.py."""

import contextlib
import sqlite3
import subprocess
import unittest

from integration.migration_fixture import (ROOT, MigrationTest, Refused, contents, encode_command,
                                           value_of, wait_for, write_at_random)
from harness.processes import spawn


def read_on(node, position, *options, login=()):
    """All changes that there are now, and the position after them."""
    found = []
    while True:
        following, changes = node.ask_all(*login, ["CHANGES", position, *options])[-1]
        found += changes
        if following == position:
            return found, position
        position = following


def commands_of(changes):
    return [b" ".join(change[5]).decode() for change in changes]


def replay(changes, node):
    """As a program would that keeps a copy."""
    with contextlib.closing(node.endpoint.connect()) as connection:
        def ask(*words):
            return value_of(connection.command(*words))

        for _, _, database, key, _, command in changes:
            ask("SELECT", database or 0)
            if command[0] == b"TRUNCATE":
                length = int(command[2])
                ask("SET", key, ((ask("GET", key) or b"") + bytes(length))[:length], "KEEPTTL")
            elif command[0] == b"LSPLICE":
                old, rank = ask("LRANGE", key, 0, -1), int(command[2])
                new = old[:rank] + command[4:] + old[rank + int(command[3]):]
                if new:
                    ask("RPUSH", key, *new)
                ask("LTRIM", key, len(old), -1)
            else:
                ask(*command)


class Changes(MigrationTest):
    def test_a_change_has_its_position_time_database_key_event_and_command(self):
        node = self.node()
        start, _ = node.ask("CHANGES", "NOW")
        seconds = int(node.ask("TIME")[0])
        node.ask_all(["SELECT", 2], ["MULTI"], ["INCRBY", "n", 5], ["HSET", "h", "f", "v"],
                     ["EXEC"], ["SADD", "s", "m"])
        position, (first, second) = node.ask("CHANGES", start, "COUNT", 1)
        self.assertEqual(first[2:], [2, b"n", b"set", [b"SET", b"n", b"5"]])
        self.assertEqual(second[2:], [2, b"h", b"hset", [b"HSET", b"h", b"f", b"v"]])
        self.assertEqual((first[0], second[0]), (position, position))
        self.assertAlmostEqual(first[1] / 1000, seconds, delta=100)
        self.assertEqual(commands_of(read_on(node, position)[0]), ["SADD s m"])

    def test_expiries_and_evictions_are_there(self):
        node = self.node()
        start, _ = node.ask("CHANGES", "NOW")
        node.ask_all(["SET", "brief", 1, "PX", 1], ["HSET", "h", "a", 1, "b", 2],
                     ["HPEXPIRE", "h", 1, "FIELDS", 1, "a"])
        wait_for(lambda: node.ask("DBSIZE") == 1 and node.ask("HLEN", "h") == 1, "both are gone")
        node.ask("CONFIG", "SET", "maxmemory-policy", "allkeys-lru", "maxmemory", 1)
        wait_for(lambda: node.ask("DBSIZE") == 0, "the hash is evicted")
        seen = [change[3:] for change in read_on(node, start)[0]]
        self.assertIn([b"brief", b"expired", [b"DEL", b"brief"]], seen)
        self.assertIn([b"h", b"hexpired", [b"HDEL", b"h", b"a"]], seen)
        self.assertEqual(seen[-1], [b"h", b"evicted", [b"DEL", b"h"]])

    def test_it_waits_at_a_follower_for_a_key_that_matches(self):
        cluster = self.cluster(3)
        follower = next(node for node in cluster.nodes if node is not cluster.leader())
        start, _ = cluster.leader().ask("CHANGES", "NOW")
        self.assertEqual(follower.ask("CHANGES", start, "BLOCK", 20)[1], [])
        with contextlib.closing(follower.endpoint.connect()) as connection:
            connection.send(b"CHANGES", start, b"MATCH", b"user:*", b"BLOCK", b"0")
            cluster.leader().ask_all(["SET", "other", 1], ["SET", "user:1", 2])
            self.assertEqual(commands_of(value_of(connection.read())[1]), ["SET user:1 2"])

    def test_a_snapshot_and_the_changes_after_it_build_the_same_data_across_restarts(self):
        node, copy = self.node(), self.peer()
        write_at_random(node, self.rng, 1500)
        position, changes = node.ask("CHANGES", "SNAPSHOT", "COUNT", 5)
        for _ in range(4):
            write_at_random(node, self.rng, 500)
            more, position = read_on(node, position, "COUNT", 50)
            replay(changes + more, copy)
            changes = []
            self.check_same(contents(copy), contents(node))
            node.kill()
            node.start()
            wait_for(lambda: node.ask("PING") and node.ask("DBSIZE") >= 0, "it is back")

    def test_a_snapshot_has_pending_entries_that_were_deleted(self):
        node, copy = self.node(), self.peer()
        node.ask_all(*(["XADD", "s", i, "f", "v"] for i in range(1, 6)),
                     ["XGROUP", "CREATE", "s", "g", 0],
                     ["XREADGROUP", "GROUP", "g", "c", "STREAMS", "s", ">"], ["XDEL", "s", 1, 3, 5])
        replay(read_on(node, "SNAPSHOT")[0], copy)
        self.check_same(contents(copy), contents(node))

    def test_a_record_whose_changes_are_too_long_is_an_error(self):
        node = self.node("--max-reply-bytes", "1mb")
        start, _ = node.ask("CHANGES", "NOW")
        node.ask("EVAL", "for i = 1, 20 do redis.call('SADD', KEYS[1], i) end", 1, "k" * 40_000)
        with self.assertRaisesRegex(Refused, "max-reply-bytes"):
            node.ask("CHANGES", start)
        node.ask("CONFIG", "SET", "max-reply-bytes", "8mb")
        self.assertEqual(len(node.ask("CHANGES", start)[1]), 20)

    def test_earlier_records_of_a_reply_do_not_count_against_that_limit(self):
        node = self.node("--max-reply-bytes", "1mb")
        start, _ = node.ask("CHANGES", "NOW")
        node.ask_all(["SET", "a", "x" * 200_000], ["SET", "k" * 480_000, "b"])  # a key comes twice
        self.assertEqual(len(node.ask("CHANGES", start)[1]), 2)

    def test_a_position_that_is_gone_or_foreign_is_an_error(self):
        node = self.node("--segment-size", "1mb", "--keep-for", "0", "--keep-bytes", "0")
        start, _ = node.ask("CHANGES", "NOW")
        with self.assertRaisesRegex(Refused, "^NOPOSITION .* another cluster"):
            self.node().ask("CHANGES", start)
        with self.assertRaisesRegex(Refused, "^ERR invalid position"):
            node.ask("CHANGES", start + b"x")
        node.stop()  # it would keep the log for a while for a reader that it knows
        node.start()
        wait_for(lambda: node.ask("DBSIZE") == 0, "it is back")
        for _ in range(3):
            node.ask_all(*[["SET", "k", "x" * 500_000]] * 6, ["SAVE"])
        with self.assertRaisesRegex(Refused, "^NOPOSITION .* does not go back"):
            node.ask("CHANGES", start)

    def test_a_user_sees_only_its_keys_and_nobody_sees_users(self):
        node = self.node()
        node.ask_all(["ACL", "SETUSER", "app", "on", ">secret", "~mine:*", "%W~drop:*", "+changes"],
                     ["MSET", "mine:1", "a", "theirs", "hidden", "drop:1", "hidden"],
                     ["RENAME", "theirs", "mine:2"], ["RENAME", "mine:1", "theirs"])
        login = [["AUTH", "app", "secret"]]
        self.assertEqual(commands_of(read_on(node, "OLDEST", login=login)[0]),
                         ["SET mine:1 a", "", "DEL mine:1"])
        with self.assertRaisesRegex(Refused, '^NOPOSITION .* new value of "mine:2"'):
            read_on(node, "OLDEST", "FOR", "SERVER", login=login)
        self.assertEqual(commands_of(read_on(node, "SNAPSHOT", login=login)[0]),
                         ["FLUSHALL", "SET mine:2 hidden"])
        for start in ("OLDEST", "SNAPSHOT"):
            self.assertLessEqual({change[3] for change in read_on(node, start)[0]},
                                 {None, b"mine:1", b"mine:2", b"theirs", b"drop:1"})


def replies_from(node, position, *options):
    """Each as (position asked, position returned, changes), until there are no more."""
    replies = []
    while True:
        following, changes = node.ask("CHANGES", position, *options)
        if following == position and position.startswith(b"c"):
            return replies
        replies.append((position, following, changes))
        position = following


def bytes_of(changes):
    return sum(100 + sum(map(len, change[5])) for change in changes)


class LargeValues(MigrationTest):
    def check_bounded(self, replies):
        self.assertLess(max(bytes_of(changes) for _, _, changes in replies), 1_200_000)

    def replay_in_pipeline(self, replies, copy):
        with contextlib.closing(copy.endpoint.connect()) as connection:
            for _, _, changes in replies:
                connection.send_raw(b"".join(encode_command(change[5]) for change in changes))
                for _ in changes:
                    value_of(connection.read())

    def test_a_snapshot_gives_large_keys_in_short_replies(self):
        node, copy = self.node(), self.peer()
        node.ask("EVAL", """
            local long = string.rep('v', 20000)
            for i = 1, 9000 do redis.call('XADD', 'stream', i, 'f', 'v') end
            redis.call('XGROUP', 'CREATE', 'stream', 'g', 0)
            redis.call('XREADGROUP', 'GROUP', 'g', 'c', 'STREAMS', 'stream', '>')
            redis.call('XTRIM', 'stream', 'MAXLEN', 8000)
            for i = 1, 100 do
              redis.call('HSET', 'hash', i, long)
              redis.call('RPUSH', 'list', i .. long)
              redis.call('SADD', 'set', i .. long)
              redis.call('ZADD', 'zset', i, i .. long)
              redis.call('XGROUP', 'CREATE', long .. long, i, 0, 'MKSTREAM')
            end""", 0)
        node.ask("SET", "string", self.rng.randbytes(5 << 20), "EX", 1000)
        replies = replies_from(node, b"SNAPSHOT", "COUNT", 10**9)
        self.check_bounded(replies)
        self.replay_in_pipeline(replies, copy)
        self.check_same(contents(copy), contents(node))

    def test_a_short_record_with_long_changes_comes_in_parts(self):
        node, copy, key = self.node(), self.peer(), "k" * 2000
        copy.ask("EVAL", "for i = 1, 9000 do redis.call('XADD', KEYS[1], i, 'f', 'v') end", 1, key)
        payload = copy.ask_all(["DUMP", key], ["FLUSHALL"])[0]
        start, _ = node.ask("CHANGES", "NOW")
        node.ask_all(["SET", "before", 1], ["RESTORE", key, 0, payload], ["SET", "after", 1])
        replies = replies_from(node, start)
        self.check_bounded(replies)
        self.replay_in_pipeline(replies, copy)
        self.check_same(contents(copy), contents(node))

    def test_a_large_record_comes_in_parts_whose_positions_hold_at_every_node(self):
        cluster, copy = self.cluster(3, "--election-timeout-ms", "3000"), self.peer()
        copy.ask("HSET", "hash", *(word for i in range(50) for word in (i, "v" * 100_000)))
        payload = copy.ask_all(["DUMP", "hash"], ["FLUSHALL"])[0]
        leader = cluster.leader()
        start, _ = leader.ask("CHANGES", "NOW")
        leader.ask_all(["SET", "before", 1], ["MULTI"], ["SET", "a", 1],
                       ["RESTORE", "hash", 10**6, payload], ["RENAME", "a", "b"], ["EXEC"],
                       ["SET", "string", self.rng.randbytes(5 << 20), "EX", 1000],
                       ["COPY", "string", "again"])
        replies = replies_from(leader, start)
        self.check_bounded(replies)
        self.replay_in_pipeline(replies, copy)
        self.check_same(contents(copy), contents(leader))
        inside = [reply for reply in replies if reply[0].startswith(b"p")]
        self.assertGreater(len(inside), 30)
        for node in cluster.nodes:
            for asked, following, changes in self.rng.sample(inside, 3):
                self.assertEqual(node.ask("CHANGES", asked), [following, changes])
                self.assertEqual({change[0] for change in changes}, {following})
        with self.assertRaisesRegex(Refused, "^NOPOSITION .* inside a large record"):
            leader.ask("CHANGES", inside[0][0].rsplit(b"-", 1)[0] + b"-1")
        # Without the large values, the transaction is whole.
        whole = [commands_of(changes)
                 for _, _, changes in replies_from(leader, start, "MATCH", "?")]
        self.assertIn(["SET a 1", "RENAME a b"], whole)


class LateConsumer(MigrationTest):
    def test_grace_keeps_keys_and_fields_that_were_renewed_in_time(self):
        node, copy = self.node(), self.peer()
        fields_expire = copy.ask("COMMAND", "INFO", "HPEXPIREAT") != [None]
        start, _ = node.ask("CHANGES", "NOW")
        node.ask_all(["MULTI"], ["SET", "string", "v", "PX", 300], ["RPUSH", "list", "a"],
                     ["PEXPIRE", "list", 300], ["HSET", "hash", "kept", 1, "gone", 2],
                     ["HPEXPIRE", "hash", 300, "FIELDS", 2, "kept", "gone"],
                     ["SET", "gone", "v", "PX", 300], ["EXPIRE", "string", 1000],
                     ["PERSIST", "list"], ["HPERSIST", "hash", "FIELDS", 1, "kept"], ["EXEC"])
        wait_for(lambda: {b"expired", b"hexpired"} <= {each[4] for each in read_on(node, start)[0]},
                 "the first expiries have passed")

        def copied(*options):
            copy.ask("FLUSHALL")
            replay([change for change in read_on(node, start, *options)[0]
                    if fields_expire or not change[5][0].startswith(b"HP")], copy)
            return sorted(copy.ask("KEYS", "*"))

        self.assertEqual(copied(), [] if fields_expire else [b"hash"])
        self.assertEqual(copied("GRACE", 3_600_000), [b"hash", b"list", b"string"])
        self.assertEqual(copy.ask("HGETALL", "hash"), [b"kept", b"1"])
        self.assertEqual(copy.ask("PEXPIRETIME", "string"),
                         node.ask("PEXPIRETIME", "string") + 3_600_000)
        with self.assertRaisesRegex(Refused, "^NOPOSITION .* older than GRACE"):
            node.ask("CHANGES", start, "GRACE", 200)

    def test_grace_moves_every_expiry_in_the_log_and_in_a_snapshot(self):
        node, at = self.node(), 4_000_000_000_000
        node.ask_all(["SET", "s", at, "PXAT", at], ["HSET", "h", "f", at], ["PEXPIREAT", "h", at],
                     ["HPEXPIREAT", "h", at, "FIELDS", 1, "f"], ["SET", "far", 1, "PXAT", 2**62])
        later = at + 1_000_000
        for start in ("OLDEST", "SNAPSHOT"):
            self.assertLessEqual(
                {f"SET s {at} PXAT {later}", f"HSET h f {at}", f"PEXPIREAT h {later}",
                 f"HPEXPIREAT h {later} FIELDS 1 f", f"SET far 1 PXAT {2**62}"},
                set(commands_of(read_on(node, start, "GRACE", 1_000_000)[0])))


class Example(MigrationTest):
    def test_the_table_equals_the_hashes_through_killed_leaders(self):
        cluster, path = self.cluster(3), self.directory / "hashes.db"
        command = ["/usr/bin/python3", ROOT / "examples/hashes_to_sqlite.py", path, "user:*",
                   *(f"127.0.0.1:{node.port}" for node in cluster.nodes)]

        def start():
            program = spawn(command, stderr=subprocess.DEVNULL)
            self.addCleanup(program.wait)
            self.addCleanup(program.kill)
            return program

        def write():
            for _ in range(150):
                key, other = (f"user:{self.rng.randrange(30)}" for _ in range(2))
                field = self.rng.randrange(5)
                words = self.rng.choice([["HINCRBY", key, field, 1]] * 10 + [
                    ["HDEL", key, field], ["DEL", key], ["RENAME", key, other],
                    ["COPY", key, other, "REPLACE"], ["HSET", "other", field, 1]])
                with contextlib.suppress(Refused):
                    cluster.ask(*words)

        def rows():
            with contextlib.suppress(sqlite3.OperationalError):
                with contextlib.closing(sqlite3.connect(path)) as table:
                    return set(table.execute("SELECT * FROM hashes"))

        def hashes():
            flat = {key: cluster.ask("HGETALL", key) for key in cluster.ask("KEYS", "user:*")}
            return {(key, *pair) for key in flat for pair in zip(flat[key][::2], flat[key][1::2])}

        write()
        program = start()
        for turn in range(3):
            write()
            cluster.leader().kill()
            write()
            cluster.start()
            if turn == 1:
                program.kill()
                program = start()
            wait_for(lambda: rows() == hashes(), "the table is equal")
        cluster.ask("RENAME", "other", "user:from-outside")
        wait_for(lambda: rows() == hashes(), "the table has a key from outside the pattern")
        self.assertGreater(len(rows()), 10)
        self.assertIsNone(program.poll())


if __name__ == "__main__":
    unittest.main(buffer=True)
