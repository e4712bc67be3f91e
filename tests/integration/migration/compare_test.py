"""kvorum-compare with real servers. KVORUM_COMPARE names it; see migration_fixture.py."""

import contextlib
import itertools
import os
import pty
import re
import signal
import subprocess
import threading
import unittest

from integration.migration_fixture import (LIBRARY, ROOT, MigrationTest, Refused, encode_command,
                                           free_port, replication, value_of, wait_for,
                                           write_at_random)
from harness.altering_proxy import AlteringProxy

EQUAL, DIFFERENT, FAILED, UNSETTLED = range(4)
FAR_MS = 4_000_000_000_000
RIGHTS = ["~*", "+@read", "+@connection", "+@transaction", "+info", "+time", "+function|list"]
LARGE_VALUES = """
for i = 1, 1500 do
  redis.call('HSET', 'large-hash', i, i)
  redis.call('SADD', 'large-set', 'm' .. i)
  redis.call('ZADD', 'large-zset', i / 10, i)
  redis.call('RPUSH', 'large-list', i)
  redis.call('XADD', 'large-stream', i, 'f', i)
  redis.call('XADD', 'large-pending', i, 'f', i)
end
redis.call('XGROUP', 'CREATE', 'large-pending', 'g', 0)
redis.call('XCLAIM', 'large-pending', 'g', 'c', 0, unpack(ARGV))
redis.call('SETRANGE', 'large-string', 600000, 'end')
"""
# The key, what makes it (the key goes in as K), what spoils the copy, and what has to be said.
STREAM = ["XADD K 1 f v", "XADD K 2 f v", "XGROUP CREATE K g 0",
          "XCLAIM K g c 0 1 FORCE RETRYCOUNT 8"]
PLANTED = [
    ("missing", ["SET K v"], "DEL K", "missing in the copy"),
    ("extra", [], "SET K v", "only in the copy"),
    ("type", ["SADD K v"], "SET K v", 'type: "set" at the source, "string" in the copy'),
    ("value", ["SET K a"], "SET K b", 'value: "a" at the source, "b" in the copy'),
    ("no-expiry", [f"SET K v PXAT {FAR_MS}"], "PERSIST K", f"expiry: {FAR_MS} at the source, none"),
    ("expiry", [f"SET K v PXAT {FAR_MS}"], f"PEXPIREAT K {FAR_MS + 1}", f"{FAR_MS + 1} in the"),
    ("field", ["HSET K f a"], "HSET K f b", 'field "f": "a"'),
    ("extra-field", ["HSET K f a"], "HSET K g b", 'field "g": none'),
    ("member", ["SADD K a b"], "SREM K b", 'member "b" is missing'),
    ("score", ["ZADD K 0.1 m"], "ZADD K 0.10000000000000002 m", 'score of "m"'),
    ("order", ["RPUSH K a b"], "LMOVE K K LEFT RIGHT", "element 0"),
    ("last-id", STREAM, "XSETID K 9", "last-generated-id"),
    ("added", STREAM, "XSETID K 2 ENTRIESADDED 7", "entries-added"),
    ("group", STREAM, "XGROUP CREATE K h 0", 'group "h" is only in the copy'),
    ("delivered", STREAM, "XGROUP SETID K g 2", "last-delivered-id"),
    ("read", STREAM, "XGROUP SETID K g 0 ENTRIESREAD 1", "entries-read"),
    ("consumer", STREAM, "XGROUP CREATECONSUMER K g d", 'consumer "d" is only in the copy'),
    ("deliveries", STREAM, "XREADGROUP GROUP g c STREAMS K 0", "deliveries: 9"),
    ("large-hash", [], "HDEL K 777", 'field "777"'),
    ("large-set", [], "SADD K other", 'member "other" is only in the copy'),
    ("large-zset", [], "ZREM K 1499", 'score of "1499"'),
    ("large-list", [], "RPUSH K more", "element 1500: none"),
    ("large-stream", [], "XDEL K 1400", '"1400-0"'),
    ("large-pending", [], "XACK K g 1400", 'pending entry of group "g": "1400-0"'),
    ("large-string", [], "SETRANGE K 599999 x", "from byte 599999"),
]
# The key, its document at the source and in the copy, and what has to be said.
DOCUMENTS = [
    ("reordered", '{"a":1,"b":[{"c":2,"d":3}]}', '{"b":[{"d":3,"c":2}],"a":1}', None),
    ("nested", '{"a":1,"b":[0,{"c":2}]}', '{"b":[0,{"c":3}],"a":1}',
     'value at $["b"][1]["c"]: "2" at the source, "3" in the copy'),
    ("member", '{"a":1}', '{"a":1,"b":2}', 'value at $["b"]: none at the source, "2" in the copy'),
    ("order", "[1,2]", "[2,1]", 'value at $[0]: "1" at the source, "2" in the copy'),
    ("shorter", "[1,2]", "[1]", 'value at $[1]: "2" at the source, none in the copy'),
    ("narrow", "[0.1,100.06]", "[0.10000000149011612,100.0625]", None),  # as Redis 8.8 shows them
    ("rounded", "[8190.0]", "[8192.0]",
     'value at $[0]: "8190.0" at the source, "8192.0" in the copy'),
    ("number", "3", "3.0", 'value at $: "3" at the source, "3.0" in the copy'),
]


def command_line(source, copy, *options):
    addresses = (each if isinstance(each, str) else f"127.0.0.1:{each.port}"
                 for each in (source, copy))
    return [os.environ["KVORUM_COMPARE"], *map(str, options), *addresses]


def compare(source, copy, *options, **environment):
    return subprocess.run(command_line(source, copy, *options), capture_output=True, text=True,
                          env={**os.environ, **environment}, timeout=200, check=False)


def findings(result, verdict="different"):
    return dict(re.findall(f'^{verdict}: (?:db \\d+ key ")?(.*?)"?: (.*)', result.stdout, re.M))


def words_for(key, command):
    return [key if word == "K" else word for word in command.split()]


class CompareTest(MigrationTest):
    def check_status(self, result, status):
        self.assertEqual(result.returncode, status, result.stdout + result.stderr)
        return result

    def fields_expire(self, peer):
        return peer.ask("COMMAND", "INFO", "HPEXPIREAT") != [None]

    def write_unreplicated(self, source, *commands):
        """A difference between a Redis and its replicas, made at the Redis."""
        for words in commands:
            source.ask("EVAL", "redis.set_repl(redis.REPL_NONE) redis.call(unpack(ARGV))", 0,
                       *words)


class Findings(CompareTest):
    def make_keys(self, source, planted):
        source.ask("EVAL", LARGE_VALUES, 0, *range(1, 1501), "FORCE")
        source.ask_all(*(words_for(key, each) for key, made, _, _ in planted for each in made))
        source.ask("FUNCTION", "LOAD", LIBRARY)

    def test_each_kind_of_difference_in_a_replica_of_kvorum_is_named(self):
        source, copy = self.node(), self.peer("--replica-read-only", "no")
        planted = list(PLANTED)
        if self.fields_expire(copy):
            planted.append(("field-expiry", ["HSET K f v", f"HPEXPIREAT K {FAR_MS} FIELDS 1 f"],
                            "HPERSIST K FIELDS 1 f", 'expiry of field "f"'))
        self.make_keys(source, planted)
        self.follow(copy, source)
        self.check_status(compare(source, copy), EQUAL)
        copy.ask_all(*(words_for(key, spoiling) for key, _, spoiling, _ in planted),
                     ["FUNCTION", "LOAD", "REPLACE", LIBRARY.replace("42", "43")],
                     ["SELECT", 9], ["SET", b"\x1b[2J\n\xff", 1])
        result = self.check_status(compare(source, copy), DIFFERENT)
        expected = {key: text for key, _, _, text in planted}
        expected |= {"functions": 'library "lib"', r"\x1b[2J\n\xff": "only in the copy"}
        self.assertEqual(findings(result).keys(), expected.keys())
        for key, text in expected.items():
            self.assertIn(text, findings(result)[key])
        self.assertIn(f" {len(expected)} different, 0 unsettled", result.stdout.splitlines()[-1])
        self.assertEqual(findings(compare(source, copy, "--match", "large-l*")).keys(),
                         {"large-list", "functions"})

    def test_every_node_of_a_cluster_can_be_compared_with_its_source(self):
        source, cluster = self.peer(), self.cluster(3, "--election-timeout-ms", "3000")
        self.make_keys(source, PLANTED)
        self.follow(cluster.leader(), source)
        source.ask_all(["PFADD", "counted", 1, 2, 3], ["PFCOUNT", "counted"],
                       ["ZADD", "digits", 0.1, "a", "1e300", "b", "-inf", "c"])
        self.check_status(compare(source, cluster.leader()), EQUAL)
        self.write_unreplicated(source, *(words_for(key, each) for key, _, each, _ in PLANTED))
        for node in cluster.nodes:
            result = self.check_status(compare(source, node), DIFFERENT)
            self.assertCountEqual(findings(result), [key for key, _, _, _ in PLANTED])

    def test_documents_are_compared_parsed_and_filters_by_header_and_bitmap(self):
        source, copy = self.node(), self.node()
        for key, one, two, _ in DOCUMENTS:
            source.ask("JSON.MSET", f"{key}:one", "$", one, f"{key}:two", "$", two)
        for key in ("filter", "count", "bit"):
            source.ask_all(["BF.MADD", f"{key}:one", *range(400)],
                           ["BF.LOADCHUNK", f"{key}:one", 1002, "a"],  # in the third layer
                           ["COPY", f"{key}:one", f"{key}:two"])
        source.ask_all(["BF.ADD", "count:two", "other"], ["BF.LOADCHUNK", "bit:two", 1002, "c"],
                       ["JSON.SET", "spelling", "$", '["spelled",100.0]'],
                       ["ACL", "SETUSER", "reader", "on", ">secret", *RIGHTS])
        self.follow(copy, source)
        self.check_status(compare(source, copy, "--source-user", "reader",
                                  KVORUM_SOURCE_PASSWORD="secret"), EQUAL)
        # The copy takes no writes, so a proxy makes it answer from other keys.
        with AlteringProxy(copy.endpoint, lambda data: data.replace(b'd",100.0]', b'd", 1e2 ]'),
                           lambda data: data.replace(b":one\r\n", b":two\r\n")) as proxy:
            result = self.check_status(compare(source, proxy.endpoint), DIFFERENT)
        self.assertEqual(findings(result), {
            **{f"{key}:one": text for key, _, _, text in DOCUMENTS if text},
            "count:one": "the sizes or item counts of the filters differ",
            "bit:one": 'byte 1000 of the filter: "a" at the source, "c" in the copy'})

    def test_the_source_gets_only_reads_with_short_replies(self):
        source, copy = self.peer("--client-output-buffer-limit", "normal 3mb 0 0"), self.node()
        source.ask("EVAL", """
            local long = string.rep('v', 100000)
            for i = 1, 60 do
              redis.call('HSET', 'hash', i, long)
              redis.call('RPUSH', 'list', long)
              redis.call('XADD', 'stream', i, 'f', long)
              redis.call('APPEND', 'string', long)
            end""", 0)
        source.ask("ACL", "SETUSER", "reader", "on", ">secret", *RIGHTS)
        self.follow(copy, source)
        source.ask("RESTORE", "idle", 0, source.ask_all(["SET", "k", 1], ["DUMP", "k"])[1],
                   "IDLETIME", 1000)
        changes = source.info("persistence")["rdb_changes_since_last_save"]
        result = compare(source, copy, "--source-user", "reader", KVORUM_SOURCE_PASSWORD="secret")
        self.check_status(result, EQUAL)
        self.assertEqual(source.info("persistence")["rdb_changes_since_last_save"], changes)
        self.assertEqual(source.ask("OBJECT", "IDLETIME", "idle") < 1000,
                         "NO-TOUCH" in result.stderr)

    def test_a_terminal_gets_a_bar_and_a_pipe_plain_lines(self):
        source, copy = self.peer(), self.node()
        source.ask("SET", "k", "v")
        self.follow(copy, source)
        plain = self.check_status(compare(source, copy), EQUAL)
        self.assertEqual(plain.stdout, "EQUAL: 1 keys of the source compared, 0 different, "
                                       "0 unsettled\n")
        self.assertRegex(plain.stderr, r"\[[#-]+\] +\d+ % .*\n")
        self.assertNotIn("\x1b", plain.stderr)
        ours, terminal = pty.openpty()
        self.addCleanup(os.close, ours)
        with open(terminal, "wb") as errors:
            subprocess.run(command_line(source, copy), stdout=subprocess.DEVNULL, stderr=errors,
                           check=True)
        shown = b""
        # The kernel passes output on with a delay, so read to the end, which is EIO.
        with contextlib.suppress(OSError):
            while piece := os.read(ours, 65536):
                shown += piece
        self.assertRegex(shown, rb"\r\x1b\[\?7l\[[#-]+\] +\d+ %")


class UnderLoad(CompareTest):
    @contextlib.contextmanager
    def writing(self, server, make_commands):
        stop = threading.Event()

        def write():
            with contextlib.closing(server.endpoint.connect()) as connection:
                while not stop.wait(0.002):
                    commands = [[str(word).encode() for word in each] for each in make_commands()]
                    connection.send_raw(b"".join(map(encode_command, commands)))
                    for _ in commands:
                        with contextlib.suppress(Refused):
                            value_of(connection.read())

        writer = threading.Thread(target=write)
        writer.start()
        try:
            yield
        finally:
            stop.set()
            writer.join()

    def busy_commands(self, turn):
        """Values that come back, keys that come and go or expire, and a group at work."""
        number = self.rng.randrange(1, 1000)
        return [["INCR", "busy:counter"], ["SET", "busy:flag", number % 2],
                self.rng.choice([["SET", "busy:lock", 1], ["DEL", "busy:lock"]]),
                ["SET", f"busy:brief:{number % 20}", 1, "PX", 30],
                ["HINCRBY", "hash", turn, 1], ["LMOVE", "busy:list", "busy:list", "LEFT", "RIGHT"],
                self.rng.choice([["XCLAIM", "busy:jobs", "g", "c", 0, number % 5 + 1, "FORCE"],
                                 ["XACK", "busy:jobs", "g", number % 5 + 1]])]

    def check_under_load(self, source, copy, spoil):
        source.ask_all(["RPUSH", "busy:list", 1, 2], ["SET", "cold", "a"],
                       ["SET", "busy:wrong", "a"],
                       ["HSET", "hash", *(word for i in range(1000) for word in (i, 0))],
                       *(["XADD", "busy:jobs", i, "f", "v"] for i in range(1, 6)),
                       ["XGROUP", "CREATE", "busy:jobs", "g", 0],
                       ["XGROUP", "CREATECONSUMER", "busy:jobs", "g", "c"])
        self.follow(copy, source)
        spoil(["SET", "cold", "b"], ["SET", "busy:wrong", "x"])
        turns = itertools.count()
        with self.writing(source, lambda: [*self.busy_commands(next(turns)),
                                           ["APPEND", "busy:wrong", "y"]]):
            wait_for(lambda: source.ask("GET", "busy:counter"), "the writes have begun")
            result = self.check_status(compare(source, copy, "--patience", 1), DIFFERENT)
        self.assertLessEqual(findings(result).keys() - {"busy:wrong"}, {"cold"}, result.stdout)
        self.assertIn("cold", findings(result))
        self.assertIn("busy:wrong", findings(result) | findings(result, "unsettled"))
        self.assertNotIn("hash", findings(result, "unsettled"))
        self.assertEqual(findings(compare(source, copy)).keys(), {"cold", "busy:wrong"})

    def test_only_real_differences_from_a_source_are_reported(self):
        source = self.peer()
        self.check_under_load(source, self.node(),
                              lambda *commands: self.write_unreplicated(source, *commands))

    def test_only_real_differences_in_a_replica_of_kvorum_are_reported(self):
        copy = self.peer("--replica-read-only", "no")
        self.check_under_load(self.node(), copy, copy.ask_all)

    def test_a_key_that_never_settles_is_not_called_equal(self):
        source, copy = self.peer(), self.node()
        self.follow(copy, source)
        with self.writing(source, lambda: [
                ["EVAL", "redis.set_repl(redis.REPL_NONE) redis.call('SET', 'k', redis.call("
                         "'TIME')[2], 'PX', 999) redis.call('INCR', 'n')", 0]]):
            wait_for(lambda: source.ask("GET", "k"), "the writes have begun")
            result = compare(source, copy, "--patience", 0, "--match", "k")
        self.check_status(result, UNSETTLED)
        self.assertEqual(findings(result, "unsettled").keys(), {"k"})

    def test_the_data_of_random_commands_is_equal(self):
        source, copy = self.peer(), self.node()
        self.follow(copy, source)
        write_at_random(source, self.rng, 1500)
        source.ask("EVAL", "for _, key in ipairs(redis.call('KEYS', 'StreamMaker:*')) do "
                           "redis.call('DEL', key) end", 0)  # groups are not replicated whole
        self.check_status(compare(source, copy), EQUAL)


class Mistakes(CompareTest):
    def check_fails(self, text, *arguments, **environment):
        result = self.check_status(compare(*arguments, **environment), FAILED)
        self.assertIn(text, result.stderr)
        self.assertEqual(result.stdout, "")

    def test_wrong_addresses_and_roles_are_named(self):
        source, other, copy = self.peer(), self.peer(), self.node()
        self.check_fails("the copy has to be HOST:PORT", source, "7000")
        self.check_fails("unknown option '--password'", source, copy, "--password=secret")
        self.check_fails("cannot connect: Connection refused", source, f"127.0.0.1:{free_port()}")
        self.check_fails("it is not a replica: send it REPLICAOF", source, copy)
        self.follow(copy, source)
        self.check_fails("the same server", copy, copy)
        self.check_fails("swap the two addresses", copy, source)
        self.check_fails("its data is not from the source", other, copy)
        source.process.send_signal(signal.SIGSTOP)
        self.check_fails("no answer for 1 s", source, copy, "--timeout", 1)
        source.process.send_signal(signal.SIGCONT)

    def test_a_copy_that_stands_still_is_a_failure(self):
        source, copy = self.peer(), self.node()
        self.follow(copy, source)
        source.ask_all(["ACL", "SETUSER", "default", "-psync", "-sync"],
                       ["CLIENT", "KILL", "TYPE", "replica"], ["SET", "k", "v"])
        wait_for(lambda: replication(copy)["master_link_status"] == "down", "the link is down")
        self.check_fails("it has made no progress for 2 s", source, copy, "--timeout", 2)

    def test_users_passwords_and_tls(self):
        files, ports = self.directory / "tls", (free_port(), free_port())
        subprocess.run([ROOT / "scripts/certificates", "--dir", files], check=True,
                       stdout=subprocess.DEVNULL)
        tls = ["--tls-cert-file", f"{files}/node.crt", "--tls-key-file", f"{files}/node.key",
               "--tls-ca-cert-file", f"{files}/ca.crt", "--tls-port"]
        source, copy = self.peer(*tls, str(ports[0])), self.node(*tls, str(ports[1]))
        copy.ask("ACL", "SETUSER", "reader", "on", ">secret", *RIGHTS)
        copy.ask("ACL", "SETUSER", "blind", "on", ">secret", *RIGHTS, "resetkeys")
        source.ask_all(["SET", "k", "v"], ["HSET", "h", "f", "v"], ["XADD", "s", 1, "f", "v"])
        self.follow(copy, source)
        source.ask("CONFIG", "SET", "requirepass", "old secret")
        (files / "password").write_text("old secret\n")
        login = ["--source-password-file", files / "password"]
        self.check_fails("it needs a password: set KVORUM_SOURCE_PASSWORD", source, copy)
        self.check_fails("refuses the login", source, copy, KVORUM_SOURCE_PASSWORD="wrong")
        self.check_fails("No such file", source, copy, "--source-password-file", files / "none")
        self.check_fails("NOPERM", source, copy, *login, "--copy-user", "blind",
                         KVORUM_COPY_PASSWORD="secret")
        secure = [f"127.0.0.1:{port}" for port in ports]
        options = [word for side in ("source", "copy") for word in (
            f"--{side}-cacert", files / "ca.crt", f"--{side}-cert", files / "node.crt",
            f"--{side}-key", files / "node.key")]
        self.check_status(compare(*secure, *login, *options, "--copy-user", "reader",
                                  KVORUM_COPY_PASSWORD="secret"), EQUAL)
        self.check_fails("give --source-tls", *secure, *login)
        self.check_fails("its certificate is refused", *secure, *login, "--source-tls")
        self.check_fails("hostname mismatch", *secure, *login, *options,
                         "--copy-tls-name", "other.example")


if __name__ == "__main__":
    unittest.main(buffer=True)
