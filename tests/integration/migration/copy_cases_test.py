"""Copies in the cases that equal_copy_test.py seldom draws, or cannot judge: costs, large values,
and options of CHANGES. See migration_fixture.py."""

import unittest

from integration.migration.changes_test import commands_of, read_on
from integration.migration.copy_facts import Client, differences, facts_of
from integration.migration.equal_copy_test import NOT_IN_COMMANDS
from integration.migration.generated_commands import FUTURE_MS
from integration.migration_fixture import LIBRARY, MigrationTest, Refused, wait_for

FOR_SERVER = ("GRACE", 0, "FOR", "SERVER")  # the exact expiries


def stream_with_pending_entries(key, group="g"):
    return [*(["XADD", key, f"{n}-0", "f", n] for n in range(1, 6)),
            ["XGROUP", "CREATE", key, group, 0],
            ["XREADGROUP", "GROUP", group, "ann", "COUNT", 4, "STREAMS", key, ">"]]


class CaseTest(MigrationTest):
    def client(self, node):
        client = Client(node)
        self.addCleanup(client.close)
        return client

    def run_all(self, node, *commands):
        replies = self.client(node).run(commands)
        self.assertEqual([each for each in replies if isinstance(each, Refused)], [])

    def catch_up(self, copy, original):
        mark = b"%d" % self.rng.getrandbits(60)
        original.ask("SET", "mark", mark)
        wait_for(lambda: copy.ask("GET", "mark") == mark, f"{copy.name} has caught up")

    def check_equal(self, copy, original):
        """Versions of Redis differ in how they reckon the lag."""
        found = differences(facts_of(self.client(original)), facts_of(self.client(copy)))
        self.assertEqual([each for each in found
                          if not each[1].startswith((*NOT_IN_COMMANDS, "lag"))], [])


class FromSource(CaseTest):
    def setUp(self):
        super().setUp()
        self.source, self.copy = self.peer(), self.node()
        self.follow(self.copy, self.source)

    def test_elements_of_a_list_with_equal_weights_keep_the_order_of_the_source(self):
        many = self.rng.sample(range(300), 300)
        self.run_all(self.source, ["RPUSH", "few", *"cab"], ["RPUSH", "many", *many],
                     ["MSET", "w_a", "x", "w_b", "x", "w_c", "x"],
                     *(["SET", f"w_{n}", n % 4] for n in many),
                     ["SORT", "few", "BY", "w_*", "ALPHA", "STORE", "out"],
                     *(["SORT", "many", "BY", "w_*", "ALPHA", order, "LIMIT", first, count,
                        "STORE", f"{order}:{first}:{count}"] for order in ("ASC", "DESC")
                       for first, count in ((0, -1), (0, 5), (70, 100), (290, 50))))
        self.catch_up(self.copy, self.source)
        self.assertEqual(self.copy.ask("LRANGE", "out", 0, -1), [b"c", b"a", b"b"])
        self.check_equal(self.copy, self.source)

    def test_members_of_a_set_with_equal_weights_stop_the_move(self):
        self.run_all(self.source, ["SADD", "s", *"cab"], ["MSET", "w_a", 3, "w_b", 2, "w_c", 1],
                     ["SORT", "s", "BY", "w_*", "ALPHA", "STORE", "out"])
        self.catch_up(self.copy, self.source)
        self.check_equal(self.copy, self.source)
        self.run_all(self.source, ["SET", "w_a", 2],
                     ["SORT", "s", "BY", "w_*", "ALPHA", "STORE", "tied"])
        self.wait_for_trouble(self.copy, "cannot replay the source's SORT")
        self.assertEqual(self.copy.ask("EXISTS", "tied"), 0)

    def test_a_group_has_read_as_many_entries_as_at_the_source(self):
        self.run_all(self.source, *stream_with_pending_entries("s"),
                     ["XGROUP", "CREATE", "s", "ahead", "$", "ENTRIESREAD", 100])
        self.catch_up(self.copy, self.source)
        self.check_equal(self.copy, self.source)


class ToReplica(CaseTest):
    def setUp(self):
        super().setUp()
        self.original, self.replica = self.node(), self.peer()
        self.follow(self.replica, self.original)

    def test_fields_that_are_set_with_a_past_time_are_deleted_by_name(self):
        self.original.ask("HSET", "h", "f", "old", "kept", 1)
        start, _ = self.original.ask("CHANGES", "NOW")
        self.original.ask("HSETEX", "h", "PXAT", 1, "FIELDS", 1, "f", "v")
        self.assertEqual(commands_of(read_on(self.original, start)[0])[-1], "HDEL h f")
        self.check_follows(self.replica, self.original)
        self.assertEqual(self.replica.wait_for_line("Full resync from"), 1)

    def test_functions_that_move_between_libraries_are_equal(self):
        maker = self.peer()
        start, _ = self.original.ask("CHANGES", "NOW")
        # An exchange, a rotation, a move to a new library, and moves in both orders of the names.
        for libraries in ({"a": "f", "b": "g"}, {"a": "g", "b": "f"}, {"c": "h"},
                          {"a": "F", "b": "h", "c": "g"}, {"c": "i", "d": "g"},
                          {"a": "fh", "b": "j"}, {"a": "f", "b": "hj"}):
            self.run_all(maker, ["FUNCTION", "FLUSH"], *(
                ["FUNCTION", "LOAD", f"#!lua name={name}\n" + "".join(
                    f"redis.register_function('{each}', function() return '{name}' end)\n"
                    for each in functions)] for name, functions in libraries.items()))
            self.original.ask("FUNCTION", "RESTORE", maker.ask("FUNCTION", "DUMP"), "REPLACE")
            self.check_follows(self.replica, self.original)
        self.assertEqual(self.replica.wait_for_line("Full resync from"), 1)
        changes, _ = read_on(self.original, start, *FOR_SERVER)
        self.run_all(maker, ["FUNCTION", "FLUSH"], *(change[5] for change in changes))
        self.check_equal(maker, self.original)

    def test_a_change_inside_a_long_list_costs_few_commands(self):
        def list_commands_run():
            self.catch_up(self.replica, self.original)
            return sum(int(text.split(",")[0].removeprefix("calls="))
                       for name, text in self.replica.info("commandstats").items()
                       if name.startswith(("cmdstat_l", "cmdstat_rpush")))

        self.original.ask("RPUSH", "l", *("x" if n % 200 == 100 else n for n in range(20_000)))
        for command in (["LREM", "l", 10, "x"], ["LREM", "l", -10, "x"], ["LREM", "l", 0, "x"],
                        ["LINSERT", "l", "BEFORE", 10_001, "new"]):
            before = list_commands_run()
            self.original.ask(*command)
            self.assertLess(list_commands_run() - before, 10, command)
        self.check_equal(self.replica, self.original)

    def test_a_trim_leaves_the_same_pending_entries_and_counters(self):
        for rule in ("KEEPREF", "DELREF", "ACKED"):
            self.run_all(self.original, *stream_with_pending_entries(rule),
                         ["XACK", rule, "g", "1-0"], ["XTRIM", rule, "MAXLEN", 2, rule])
        self.catch_up(self.replica, self.original)
        self.check_equal(self.replica, self.original)

    def test_a_released_entry_that_was_trimmed_stays_pending(self):
        self.run_all(self.original, *stream_with_pending_entries("s"), ["XTRIM", "s", "MAXLEN", 2],
                     ["XNACK", "s", "g", "FAIL", "IDS", 1, "2-0"])
        self.catch_up(self.replica, self.original)
        self.assertEqual(self.replica.ask("XPENDING", "s", "g")[0], 4)
        if self.client(self.replica).knows("XNACK"):
            self.check_equal(self.replica, self.original)


class ForServer(CaseTest):
    def apply(self, changes, copy):
        self.run_all(copy, *(each for change in changes
                             for each in (["SELECT", change[2] or 0], change[5])))

    def test_values_that_come_in_parts_are_equal(self):
        node, copy = self.node(), self.peer()
        self.run_all(node, ["FUNCTION", "LOAD", LIBRARY], ["MULTI"],
                     ["SET", "long", "x" * 5_000_000, "PXAT", FUTURE_MS],
                     ["HSETEX", "h", "PXAT", FUTURE_MS, "FIELDS", 600,
                      *(word for n in range(600) for word in (n, "v" * 1000))],
                     ["RPUSH", "l", *(n % 3 for n in range(60_000))], ["LREM", "l", -15_000, 1],
                     ["BITFIELD", "zeros", "SET", "u8", 80, 0], ["EXEC"])
        for start in ("OLDEST", "SNAPSHOT"):
            self.run_all(copy, ["FLUSHALL"], ["FUNCTION", "FLUSH"])
            changes, _ = read_on(node, start, *FOR_SERVER)
            self.assertGreater(sum(change[3] == b"long" for change in changes), 10)
            self.apply(changes, copy)
            self.check_equal(copy, node)

    def test_a_long_trim_behind_a_pending_entry_is_equal(self):
        node, copy = self.node("--max-record-bytes", "1mb"), self.peer()
        self.run_all(node, *stream_with_pending_entries("s"), ["XACK", "s", "g", "2-0"],
                     *(["XADD", "s", f"{n}-0", "f", n] for n in range(6, 20_000)),
                     ["XDEL", "s", "7-0"], ["XGROUP", "SETID", "s", "g", "19000-0"],
                     ["XTRIM", "s", "MAXLEN", 0, "ACKED"])
        changes, _ = read_on(node, "OLDEST", *FOR_SERVER)
        self.assertEqual(changes[-1][5][-4:], [b"2-0", b"2-0", b"5-0", b"19000-0"])
        self.apply(changes, copy)
        self.check_equal(copy, node)

    def test_a_server_that_gets_a_renewal_late_keeps_the_key(self):
        node, copy = self.node(), self.peer()
        self.run_all(node, ["SET", "session", "v", "PX", 2000], ["PERSIST", "session"],
                     ["SET", "timer", "v", "PX", 2000])
        wait_for(lambda: node.ask("GET", "timer") is None, "the first expiry has passed")
        self.apply(read_on(node, "OLDEST", "FOR", "SERVER")[0], copy)
        self.assertEqual(copy.ask("GET", "session"), b"v")

    def test_grace_moves_the_expiries_of_fields_and_no_other_word_of_a_script(self):
        node, copy = self.node(), self.node()
        self.run_all(node, ["HSETEX", "h", "PXAT", FUTURE_MS, "FIELDS", 1, "f", "v"],
                     *stream_with_pending_entries("s", group="HPEXPIREAT"),
                     ["XNACK", "s", "HPEXPIREAT", "FAIL", "IDS", 1, "2-0"])
        for start in ("OLDEST", "SNAPSHOT"):
            copy.ask("FLUSHALL")
            self.apply(read_on(node, start, "GRACE", 1_000_000, "FOR", "SERVER")[0], copy)
            self.assertEqual(copy.ask("HPEXPIRETIME", "h", "FIELDS", 1, "f"),
                             [FUTURE_MS + 1_000_000])
            self.assertEqual(*(each.ask("XPENDING", "s", "HPEXPIREAT") for each in (copy, node)))

    def test_functions_come_only_on_request_and_with_the_right_to_dump_them(self):
        node = self.node()
        self.run_all(node, ["FUNCTION", "LOAD", LIBRARY],
                     ["ACL", "SETUSER", "keys", "on", ">secret", "~*", "+changes"],
                     ["ACL", "SETUSER", "all", "on", ">secret", "~*", "+changes", "+function|dump"])
        for start in ("OLDEST", "SNAPSHOT"):
            for user, options, expected in (("all", FOR_SERVER, True), ("all", (), False),
                                            ("keys", FOR_SERVER, False)):
                changes, _ = read_on(node, start, *options, login=[["AUTH", user, "secret"]])
                self.assertEqual(f"FUNCTION LOAD REPLACE {LIBRARY}" in commands_of(changes),
                                 expected, (start, user, options))


if __name__ == "__main__":
    unittest.main(buffer=True)
