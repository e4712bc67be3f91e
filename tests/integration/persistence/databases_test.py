"""More than 16 databases, with all that a cluster has. See migration_fixture.py."""

import contextlib
import unittest

from integration.migration_fixture import Refused, contents, value_of, wait_for
from integration.persistence.recover_test import ToolTest, snapshot

MANY = ("--databases", "1025")
# 16 to 18 are also the numbers of the internal tables on disk, 31 and 255 have a meaning there.
USED = (0, 15, 16, 17, 18, 31, 255, 256, 1024)


def fill(node):
    for database in USED:
        node.ask_all(["SELECT", database], ["SET", "text", database, "PXAT", 4_000_000_000_000],
                     ["RPUSH", "list", database, "x"], ["APPEND", "functions", "mine"],
                     ["COPY", "list", f"copy:{database}", "DB", 1024])
    node.ask_all(["SWAPDB", 16, 256], ["SELECT", 17], ["MOVE", "list", 700], ["SELECT", 31],
                 ["FLUSHDB"])


def all_of(node):
    return contents(node, (*USED, 700))


def used_memory(node):
    return int(node.info("memory")["used_memory_dataset"])


class Many(ToolTest):
    def expected(self):
        """What Redis makes of fill()."""
        peer = self.peer(*MANY)
        fill(peer)
        return peer, all_of(peer)

    def test_through_a_follower_a_snapshot_and_a_failover(self):
        _, expected = self.expected()
        cluster = self.cluster(3, *MANY)
        leader = cluster.leader()
        follower, other = (node for node in cluster.nodes if node is not leader)
        fill(follower)
        self.check_same(all_of(other), expected)
        self.assertEqual(other.info("keyspace")["db1024"].split(",")[0], "keys=12")
        with self.assertRaisesRegex(Refused, "^ERR DB index is out of range$"):
            follower.ask("SELECT", 1025)
        snapshot(other)
        for node in (leader, other):
            node.kill()
        other.start()
        wait_for(lambda: other.ask("SET", "text", 0, "KEEPTTL"), "it serves again")
        self.check_same(all_of(other), expected)
        follower.ask("FLUSHALL")
        self.assertEqual(other.ask_all(["SELECT", 1024], ["DBSIZE"])[1], 0)

    def test_a_client_has_the_databases_of_its_own_node(self):
        cluster = self.world.add_cluster("mixed", 3)
        for node, databases in zip(cluster.nodes, ("4", "16", "1025")):
            node.command += ["--databases", databases]
        cluster.start()
        cluster.leader()
        for node, database in zip(cluster.nodes, (3, 15, 1024)):
            wait_for(lambda: node.ask("SET", "k", 0), "it serves")
            replies = node.ask_all(["MULTI"], ["SELECT", database], ["SET", "k", database],
                                   ["EXEC"], ["GET", "k"])
            self.assertEqual((replies[-1], node.ask("GET", "k")), (b"%d" % database, b"0"))
            with self.assertRaisesRegex(Refused, "out of range"):
                node.ask("MOVE", "k", database + 1)

    def test_waiting_watching_events_and_monitor_at_a_follower(self):
        cluster = self.cluster(3, *MANY, "--notify-keyspace-events", "KEA")
        leader = cluster.leader()
        follower = next(node for node in cluster.nodes if node is not leader)
        client, events, monitor = (
            self.enterContext(contextlib.closing(follower.endpoint.connect())) for _ in range(3))
        events.command("SUBSCRIBE", "__keyevent@1024__:expired")
        monitor.command("MONITOR")
        client.command("SELECT", 1024)
        client.command("SET", "short", 1, "PX", 1)
        self.assertEqual(value_of(events.read())[2], b"short")
        monitor.read()
        self.assertRegex(value_of(monitor.read()), rb'\[1024 .*"short"')
        client.command("WATCH", "list")
        client.send_raw(b"BLPOP list 0\r\n")
        wait_for(lambda: follower.info("clients")["blocked_clients"] == "1", "it waits")
        leader.ask_all(["SELECT", 40], ["RPUSH", "list", "a"], ["SWAPDB", 40, 1024])
        self.assertEqual(value_of(client.read()), [b"list", b"a"])
        client.command("MULTI")
        self.assertIsNone(value_of(client.command("EXEC")))

    def test_eviction_reaches_them_and_emptied_ones_take_no_memory(self):
        node = self.node(*MANY, "--maxmemory", "4mb", "--maxmemory-policy", "allkeys-lru")
        unused = used_memory(node)
        for database in (100, 1000):
            node.ask_all(["SELECT", database], *(["SET", i, "v" * 10_000] for i in range(500)))
        self.assertGreater(int(node.info("stats")["evicted_keys"]), 500)
        for database in range(200, 400):
            node.ask_all(["SELECT", database], ["SET", 0, "v"])
        self.assertGreater(len(node.info("keyspace")), 20, "evicting a key frees its database")
        for database in (100, 1000, *range(200, 400)):
            node.ask_all(["SELECT", database], ["DEL", *range(500)])
        wait_for(lambda: used_memory(node) <= unused + 10_000, "their tables are freed")

    def test_changes_the_archive_and_dumps(self):
        _, expected = self.expected()
        node = self.archiving_node(*MANY)
        node.ask("DEL", "first")
        start, _ = node.ask("CHANGES", "NOW")
        fill(node)
        self.archived(node)

        replayed = self.peer(*MANY)
        for _, _, database, _, _, command in node.ask("CHANGES", start, "COUNT", 1000)[1]:
            replayed.ask_all(["SELECT", database], command)
        self.check_same(all_of(replayed), expected)
        found = self.objects("dump", self.archive, "--db", 16, "--match", "text", "--kind", "set")
        self.assertEqual([(each["db"], each["db_of_clients"]) for each in found], [(16, True)])

        node.ask("FLUSHALL")
        self.recover([self.archive, "--before", self.archived(node)], node)
        self.check_same(all_of(node), expected)

        self.archived(node)
        self.wal("export", self.archive, "all.rdb")
        (imported,) = self.world.add_cluster("imported").nodes
        self.assertIn("databases 1025", self.wal("import", "all.rdb", imported.name).stdout)
        imported.start()
        imported.wait_for_line("set databases to 1025 or more")
        imported.stop()
        imported.command += MANY
        imported.start()
        wait_for(lambda: imported.ask("DBSIZE"), "it serves")
        self.check_same(all_of(imported), expected)

    def test_a_migration_in_and_out(self):
        source, _ = self.expected()
        node, replica = self.node(*MANY), self.peer(*MANY)
        self.follow(node, source)
        source.ask_all(["SELECT", 1024], ["SET", "later", 1])
        wait_for(lambda: node.ask_all(["SELECT", 1024], ["GET", "later"])[1], "it has arrived")
        node.stop()
        source.ask_all(["SELECT", 1024], ["SET", "while stopped", 1])
        node.start()
        wait_for(lambda: all_of(node) == all_of(source), "it goes on in the same database")
        node.ask("REPLICAOF", "NO", "ONE")
        replica.ask("REPLICAOF", "127.0.0.1", node.port)
        wait_for(lambda: all_of(replica) == all_of(node), "the replica has the copy")
        fill(node)
        wait_for(lambda: all_of(replica) == all_of(node), "the replica has the changes")

    def test_a_region_has_16_and_says_so(self):
        node = self.node_with_config_file(*MANY)
        client = self.enterContext(contextlib.closing(node.endpoint.connect()))
        client.command("SELECT", 20)
        client.command("SET", "k", "v")
        node.save_options("region-name", "eu", "region-secret", "a secret of some length")
        with self.assertRaisesRegex(Refused, "database 20 has keys"):
            node.ask("REGION", "CREATE")
        client.command("DEL", "k")
        node.ask("REGION", "CREATE")
        for ask in (lambda: node.ask("SELECT", 16), lambda: node.ask("SWAPDB", 0, 16),
                    lambda: value_of(client.command("SET", "k", "v"))):
            with self.assertRaisesRegex(Refused, "regions have only the databases 0 to 15"):
                ask()
        self.assertEqual(value_of(client.command("SELECT", 0)), b"OK")


if __name__ == "__main__":
    unittest.main(buffer=True)
