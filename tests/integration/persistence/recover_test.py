"""kvorum-wal finds a mistake in an archive, and puts keys back. See migration_fixture.py."""

import json
import os
import shutil
import subprocess
import unittest

from integration.migration_fixture import ROOT, contents, free_port, wait_for, write_at_random
from integration.shards.shards_test import ShardsTest, address, keys_at

FAR_MS = 4_000_000_000_000


def last_lsn(node):
    return int(node.info("quorum")["last_lsn"])


def fill(node, count):
    node.ask("MSET", *(word for i in range(count) for word in (f"key:{i}", i)))


def snapshot(node):
    node.ask("BGREWRITEAOF")
    wait_for(lambda: node.info("persistence")["aof_rewrite_in_progress"] == "0", "it is taken")


class ToolTest(ShardsTest):
    def wal(self, *words, code=0, **environment):
        done = subprocess.run([os.environ["KVORUM_WAL"], *map(str, words)], text=True, timeout=120,
                              capture_output=True, cwd=self.directory, check=False,
                              env={**os.environ, **environment})
        self.assertEqual(done.returncode, code, (words, done.stdout[-2000:], done.stderr))
        return done

    def objects(self, *words, **options):
        return list(map(json.loads, self.wal("--json", *words, **options).stdout.splitlines()))

    def archiving_node(self, *flags):
        self.archive = self.directory / "archive"
        node = self.node("--archive", str(self.archive), "--archive-interval", "1", *flags)
        node.ask("SET", "first", 1)
        self.archived(node)
        return node

    def archived(self, node):
        last = last_lsn(node)
        wait_for(lambda: int(node.info("archive").get("archive_lsn", 0)) >= last, "it is archived")
        return last

    def present_of(self, node):
        """The arguments that name the node's present data."""
        return [self.directory / node.name, "--until", last_lsn(node)]

    def recover(self, source, target, *flags, match="*", **options):
        """Returns the sums that are not 0."""
        *_, sums = self.objects("recover", *source, address(target), "--match", match, *flags,
                                **options)
        ignored = ("lsn", "unix_ms", "history", "matched", "dry_run")
        return {name: value for name, value in sums.items() if value and name not in ignored}


class Finding(ToolTest):
    def test_filters(self):
        node = self.archiving_node()
        node.ask_all(["MSET", "user:1", 1, "cart", 2], ["HSET", "user:2", "f", 1],
                     ["RENAME", "cart", "user:3"], ["DEL", "user:1", "first"],
                     ["HDEL", "user:2", "f"], ["SELECT", 3], ["SET", "x", 1], ["FLUSHALL"])
        flush = self.archived(node)
        data = self.directory / node.name
        for source in (self.archive, f":local:{self.archive}", data, min(data.glob("segment-*"))):
            for flags, expected in {
                "--match user:* --kind delete": ["delete user:1"],
                f"--match user:2 --since {flush - 2}": ["change user:2", "flush None"],
                "--match user:3 --match x": ["rename cart", "set x", "flush None"],
                "--db 3 --kind set,delete": ["set x"],
                f"--since {flush - 1} --before {flush}": ["set x"],
            }.items():
                found = self.objects("dump", source, *flags.split())
                self.assertEqual([f"{each['effect']} {each.get('key')}" for each in found],
                                 expected)
            self.assertRegex(self.wal("dump", source, "--kind", "flush").stdout,
                             rf"^lsn {flush} 20\S+Z flush all databases\n$")
        self.assertIn("    flush all databases", self.wal("dump", self.archive).stdout)
        self.assertIn("no change matches", self.wal("dump", self.archive, "--kind", "move").stderr)
        self.assertIn("delete: 2, from", self.wal("stats", self.archive, "--db", 0).stdout)
        self.assertIn(": 1 keys", self.wal("export", self.archive, "some.rdb", "--before", flush,
                                           "--match", "user:*").stdout)
        for pair in ((self.archive, data), (data, self.archive), (self.archive, self.archive)):
            (diff,) = self.objects("diff", *pair, "--since", flush - 2, "--until", flush)
            self.assertEqual((diff["equal_records"], diff["differing_lsns"]), (3, []))
        self.assertIn("no history", self.wal("diff", self.archive, self.node().name, code=2).stderr)

    def test_unix_seconds_are_not_silently_taken_for_an_lsn(self):
        node = self.node()
        node.ask("SET", "k", "v")
        for flag in ("--since", "--until"):
            done = self.wal("dump", self.directory / node.name, flag, 1_700_000_000, code=2)
            self.assertIn("2023-11-14T22:13:20", done.stderr)

    def test_damage_and_gaps_count_only_inside_the_time_asked_for(self):
        node = self.archiving_node()
        added = {}
        for key in "abc":
            before = set(self.archive.rglob("log-*"))
            node.ask("SET", key, 1)
            self.archived(node)
            added[key] = set(self.archive.rglob("log-*")) - before
        search = ["dump", self.archive, "--match", "?"]
        a, _, c = self.objects(*search)
        for spoil, code, text in (
            (lambda path: path.write_bytes(bytes(path.stat().st_size)), 1, "log-"),
            (os.remove, 0, "lacks the log of lsn"),
        ):
            for path in added["b"]:
                spoil(path)
            done = self.wal(*search, code=code)
            self.assertRegex(done.stdout, r'^.*"a".*\n.*"c".*\n$')
            self.assertIn(text, done.stderr)
            self.assertEqual(self.objects(*search, "--since", c["unix_ms"]), [c])
            self.assertEqual(self.objects(*search, "--until", a["unix_ms"]), [a])
            self.assertEqual(self.wal(*search, "--since", c["lsn"]).stderr, "")

    def test_each_change_names_its_history_if_there_are_several(self):
        node = self.archiving_node()
        node.ask("FLUSHALL")
        self.archived(node)
        self.archive.rename(self.directory / "both")
        node.kill()
        node = self.archiving_node()
        node.ask("FLUSHALL")
        self.archived(node)
        node.kill()
        shutil.copytree(self.archive, self.directory / "both", dirs_exist_ok=True)
        one, other = self.objects("dump", "both", "--kind", "flush")
        self.assertNotEqual(one["history"], other["history"])
        history = one.pop("history")
        self.assertEqual(self.objects("dump", "both", "--kind", "flush", "--history", history),
                         [one])
        self.wal("diff", "both", node.name)
        self.assertIn("--history " + history, self.wal("diff", "both", "both", code=2).stderr)

    def test_no_secret_is_printed(self):
        node = self.archiving_node()
        recover = f"--until {last_lsn(node)} --match *"
        readers = ["dump {}", "dump {0} {0} --kind flush", "stats {}", "stats {} --db 0",
                   "verify {}", "diff {} archive", "diff archive {}", "export {} new.rdb",
                   "restore --from {} --to new", f"recover {{}} {address(node)} {recover}"]
        mistakes = ["{}", "dump --form={}", "import {} other", "import a b {}", "export archive {}",
                    "restore --from archive --to {}", "restore --from a --to b {}",
                    "dump archive --since {}", "dump archive --history {}", "dump a --json={}",
                    f"export {node.name} b --snapshot {{}}", f"recover archive {{}} {recover}"]
        remote = f":local,token=hunter2:{self.archive}"
        for lines, location, code in ((readers, remote, 0), (readers + mistakes, remote + "2", 2),
                                      (readers + mistakes, ":local,token=hunter2", 2)):
            for line in lines:
                done = self.wal(*line.format(location).split(), code=code)
                self.assertNotIn("hunter2", done.stdout + done.stderr, line)


class Recovering(ToolTest):
    def test_nothing_is_written_unless_every_database_takes_writes(self):
        source, target = self.node(), self.node("--databases", "2")
        source.ask_all(["SET", "a", 1], ["SELECT", 5], ["SET", "b", 2])
        words = ["recover", *self.present_of(source), address(target), "--match", "*"]
        self.assertIn("a real run would fail", self.wal(*words, "--dry-run", code=2).stderr)
        self.assertIn("nothing was written", self.wal(*words, code=2).stderr)
        self.assertEqual(target.ask("DBSIZE"), 0)

    def test_all_types_and_databases_come_back_after_flushall(self):
        node = self.archiving_node()
        write_at_random(node, self.rng, 1000)
        for database, key in (name for name in contents(node) if name != "functions"):
            node.ask_all(["SELECT", database], ["PERSIST", key])
        node.ask_all(["SELECT", 15], ["SET", "", b"\0\xff" * 600_000], ["RPUSH", "l", *range(5000)],
                     ["SADD", b"\r\n\xff", 1], ["ZADD", "z", 1.5, "m"], ["PEXPIREAT", "z", FAR_MS],
                     ["HSET", "h", "f", 1], ["HPEXPIREAT", "h", FAR_MS, "FIELDS", 1, "f"],
                     ["XADD", "x", 1, "f", 1], ["XGROUP", "CREATE", "x", "g", 0],
                     ["XREADGROUP", "GROUP", "g", "c", "STREAMS", "x", ">"])
        expected = contents(node)
        node.ask("FLUSHALL")
        self.archived(node)
        *_, flush = self.objects("dump", self.archive, "--kind", "flush")
        source = [f":local:{self.archive}", "--before", flush["lsn"]]
        self.assertEqual(self.recover(source, node), {"created": len(expected) - 1})
        self.assertEqual(self.recover(source, node), {"exists": len(expected) - 1})
        self.check_same(contents(node), expected)

    def test_its_own_writes_do_not_destroy_the_source(self):
        for mistake in (["FLUSHALL"], ["DEL", "user:1", "order:1"]):
            node = self.node("--segment-size", "64kb")
            node.ask_all(*(["SET", key, "v" * 100_000] for key in ("user:1", "order:1", "other")))
            source = self.present_of(node)
            node.ask(*mistake)
            for pattern in ("user:*", "order:*"):
                self.assertEqual(self.recover(source, node, match=pattern), {"created": 1})
                snapshot(node)

    def test_nothing_is_overwritten_unless_asked_for(self):
        node = self.node()
        node.ask("MSET", "a1", "old", "a2", "old", "b", "old")
        source = self.present_of(node)
        node.ask_all(["FLUSHALL"], ["MSET", "a1", "new", "a3", "new"])
        for flags, sums, values in (
            (["--dry-run"], {"created": 1, "exists": 1}, [b"new", None]),
            (["--dry-run", "--replace"], {"created": 1, "replaced": 1}, [b"new", None]),
            ([], {"created": 1, "exists": 1}, [b"new", b"old"]),
            (["--replace"], {"replaced": 2}, [b"old", b"old"]),
        ):
            self.assertEqual(self.recover(source, node, *flags, match="a*"), sums)
            self.assertEqual(node.ask("MGET", "a1", "a2", "a3", "b"), [*values, b"new", None])
        self.assertIn("no key matches", self.recover(source, node, "--db", 1, code=2)["error"])

    def test_expired_keys_and_fields(self):
        node = self.node()
        node.ask_all(["HSET", "some", *range(4000)], ["HSET", "all", "f", 1], ["MULTI"],
                     ["SET", "key", "old", "PX", 50], ["HPEXPIRE", "some", 50, "FIELDS", 1, 0],
                     ["HPEXPIRE", "all", 50, "FIELDS", 1, "f"], ["EXEC"])
        (written,) = self.objects("dump", node.name, "--match", "key", "--kind", "set")
        source = [node.name, "--until", written["lsn"]]
        wait_for(lambda: node.ask("EXISTS", "key", "all") == 0, "they expire")
        node.ask_all(["FLUSHALL"], ["SET", "key", "new"])
        self.assertEqual(self.recover(source, node, "--replace"),
                         {"created": 1, "expired": 2, "expired_fields": 1})
        self.assertEqual(node.ask_all(["GET", "key"], ["HLEN", "some"]), [b"new", 1999])
        self.assertEqual(self.recover(source, node, "--replace", "--keep-expired"),
                         {"created": 1, "replaced": 2, "kept_expired": 2, "expired_fields": 2})
        self.assertEqual(node.ask_all(["TTL", "key"], ["HLEN", "some"], ["HGET", "all", "f"]),
                         [-1, 2000, b"1"])

    def test_a_refused_key_stops_no_other_but_full_memory_does(self):
        node, target = self.node(), self.node("--max-bulk-bytes", "1mb")
        fill(node, 1200)
        node.ask("SET", "key:5-long", self.rng.randbytes(20 << 20))
        source = self.present_of(node)
        sums = self.recover(source, target, code=2)
        self.assertEqual((sums["created"], sums["failed"]), (1200, 1))
        target.ask_all(["FLUSHALL"], ["CONFIG", "SET", "maxmemory", 1])
        self.assertRegex(self.recover(source, target, code=2)["error"], "nothing was written.*OOM")

    def test_users_and_tls(self):
        files, port = self.directory / "tls", free_port()
        subprocess.run([ROOT / "scripts/certificates", "--dir", files], check=True,
                       stdout=subprocess.DEVNULL)
        node = self.node("--tls-cert-file", f"{files}/node.crt",
                         "--tls-key-file", f"{files}/node.key",
                         "--tls-ca-cert-file", f"{files}/ca.crt", "--tls-port", str(port))
        node.ask_all(["MSET", "a", 1, "b", 2], ["SELECT", 1], ["SET", "a1", 3])
        words = ["recover", *self.present_of(node), f"127.0.0.1:{port}", "--match", "*"]
        node.ask_all(["FLUSHALL"], ["ACL", "SETUSER", "ann", "on", ">secret", "+restore", "~a*"])
        self.assertIn("give --tls", self.wal(*words, code=2).stderr)
        words += ["--user", "ann", "--cacert", files / "ca.crt", "--cert", files / "node.crt",
                  "--key", files / "node.key"]
        self.assertIn("WRONGPASS", self.wal(*words, code=2, KVORUM_PASSWORD="wrong").stderr)
        self.assertRegex(self.wal(*words, code=2, KVORUM_PASSWORD="secret").stderr,
                         "nothing was written.*database 1: NOPERM")
        self.assertEqual(node.ask("DBSIZE"), 0)
        node.ask("ACL", "SETUSER", "ann", "+select")
        self.assertRegex(self.wal(*words, code=2, KVORUM_PASSWORD="secret").stdout,
                         'failed db 0 "b": NOPERM.*\ncreated db 1 "a1"')
        self.assertEqual(node.ask("KEYS", "*"), [b"a"])
        node.ask("ACL", "SETUSER", "ann", "allkeys")
        self.assertIn("1 created", self.wal(*words, KVORUM_PASSWORD="secret").stdout)


class Clusters(ToolTest):
    def source(self, count):
        node = self.node()
        fill(node, count)
        return self.present_of(node)

    def recover_while_the_leader_fails(self, source, cluster, node):
        leader = cluster.leader()
        words = [os.environ["KVORUM_WAL"], "recover", *source, address(node), "--match", "*"]
        with subprocess.Popen(list(map(str, words)), stdout=subprocess.PIPE) as tool:
            tool.stdout.readline()  # it cannot finish while the pipe is full
            leader.kill()
            tool.communicate()
        self.assertEqual(tool.returncode, 0)
        self.assertEqual(cluster.leader().ask("DBSIZE"), 20_000)

    def test_through_a_follower_also_while_the_leader_fails(self):
        source, cluster = self.source(20_000), self.cluster(3)
        leader = cluster.leader()
        follower = next(node for node in cluster.nodes if node is not leader)
        for mode in ("forward", "redirect", "readonly"):
            follower.ask("CONFIG", "SET", "follower-writes", mode)
            self.assertEqual(self.recover(source, follower, match="key:?"), {"created": 10})
            cluster.leader().ask("FLUSHALL")
        self.recover_while_the_leader_fails(source, cluster, follower)
        next(node for node in cluster.nodes if node not in (leader, follower)).kill()
        self.assertIn("error", self.recover(source, follower, "--replace", "--timeout", 1, code=2))

    def test_the_node_that_was_named_may_fail(self):
        source, cluster = self.source(20_000), self.cluster(3)
        self.recover_while_the_leader_fails(source, cluster, cluster.leader())

    def test_the_source_of_a_move_gets_no_keys(self):
        source, cluster, redis = self.source(1), self.cluster(3), self.peer()
        self.follow(cluster.leader(), redis)
        for node in cluster.nodes:
            self.assertIn("READONLY", self.recover(source, node, code=2)["error"])
        self.assertEqual(redis.ask("DBSIZE"), 0)

    def test_keys_go_to_the_shard_that_has_their_slot_now(self):
        shards = [self.candidate() for _ in range(2)]
        self.create(*shards)
        one, other = (shard.leader() for shard in shards)
        self.assertEqual(self.recover(self.source(1200), one), {"created": 1200})
        one.ask("SET", "b", "old")
        expected, source = keys_at(one), self.present_of(one)
        one.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 3300, 3300,
                "NODE", other.ask("CLUSTER", "MYID").decode())
        wait_for(lambda: other.ask("GET", "b"), "the slot has moved")
        arrival, *_ = self.objects("dump", other.name, "--match", "b", "--kind", "set")
        for node in (one, other):
            wait_for(lambda: node.ask("FLUSHALL"), "it is flushed")
        sums = self.recover([other.name, "--until", arrival["lsn"]], one, match="b", code=2)
        self.assertEqual(sums["of_other_shards"], 1)
        self.assertEqual(self.recover(source, other, "--dry-run"), {"created": len(expected)})
        self.assertEqual(self.recover(source, other), {"created": len(expected)})
        self.assertEqual(keys_at(one) | keys_at(other), expected)
        self.assertEqual(other.ask("GET", "b"), b"old")


if __name__ == "__main__":
    unittest.main(buffer=True)
