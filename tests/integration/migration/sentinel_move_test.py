"""Applications that have the nodes as their Sentinels follow a move. See migration_fixture.py, and
redis-tests/sentinel/programs/README.md."""

import json
import os
import subprocess
import tempfile
import time
import unittest

from integration.migration_fixture import (LIBRARY, Refused, as_map, contents, replication,
                                           value_of, wait_for)
from integration.migration.source_test import SourceTest, syncs

from clients.client_programs import install_node_packages
from harness.processes import spawn
from sentinel.libraries_test import LIBRARIES, PROGRAMS, WORKER

NAME = "app"
NAMED = ("--sentinel-name", NAME)
RECOVERY_S = 5
# It asks for the master only when its connection breaks.
PLAIN_IOREDIS = {"plain-ioredis": "node ioredis.mjs --no-failover-detector"}
# Sidekiq's client fills this list, and its worker fills the set "sidekiq".
JOBS = "queue:sidekiq-kept"


def named_port(sentinel):
    address = sentinel.ask("SENTINEL", "GET-MASTER-ADDR-BY-NAME", NAME)
    return int(address[1]) if address else None


class MoveTest(SourceTest):
    def wait_until_named(self, nodes, master):
        for node in nodes:
            wait_for(lambda: named_port(node) == (master and master.port), "it names the master")

    def wait_for_all_writes(self, node, old):
        wait_for(lambda: any(
            f"port={old.port},state=online,offset={state['master_repl_offset']}," in str(state)
            for state in [replication(node)]), "the old server has all writes")

    def go_back(self, leader, old):
        """The steps of docs/migrate/migrating.md."""
        leader.ask("CLIENT", "PAUSE", 600_000, "WRITE")
        self.wait_for_all_writes(leader, old)
        self.check_same(contents(old), contents(leader))
        with self.assertRaisesRegex(Refused, "to go back"):
            leader.ask("REPLICAOF", "127.0.0.1", old.port)
        old.ask("REPLICAOF", "NO", "ONE")
        leader.ask_all(["REPLICAOF", "127.0.0.1", old.port], ["CLIENT", "UNPAUSE"])

    def disconnect_clients(self, server):
        server.ask_all(["CLIENT", "KILL", "TYPE", "normal"], ["CLIENT", "KILL", "TYPE", "pubsub"])


class Answers(MoveTest):
    def subscribe(self, node):
        connection = self.connect(node)
        connection.command("SUBSCRIBE", "+switch-master")
        return connection

    def check_told(self, subscribers, old, new):
        for each in subscribers:
            self.assertEqual(value_of(each.read())[2].decode(),
                             f"{NAME} 127.0.0.1 {old.port} 127.0.0.1 {new.port}")

    def check_move(self, size):
        source, cluster = self.peer(), self.cluster(size, *NAMED)
        leader = cluster.leader()
        source.ask("SET", "k", "v")
        self.follow(leader, source)
        self.wait_until_named(cluster.nodes, source)
        for node in cluster.nodes:
            (master,) = map(as_map, node.ask("SENTINEL", "MASTERS"))
            self.assertEqual((master["port"], master["flags"]), (b"%d" % source.port, b"master"))
        wait_for(lambda: "source_switch_obstacle" not in replication(leader), "it may switch")
        subscribers = [self.subscribe(node) for node in cluster.nodes]
        self.switch(source, leader)
        self.check_told(subscribers, source, leader)
        self.wait_until_named(cluster.nodes, leader)
        leader.ask("INCR", "n")
        self.go_back(leader, source)
        self.check_told(subscribers, leader, source)
        source.ask("INCR", "n")
        self.check_follows(leader, source)
        self.assertEqual(syncs(source), 1)
        self.switch(source, leader)
        self.check_told(subscribers, source, leader)
        self.assertEqual(leader.ask("INCR", "n"), 3)

    def test_a_cluster_names_the_master_that_takes_writes(self):
        self.check_move(3)

    def test_a_standalone_node_names_the_master_that_takes_writes(self):
        self.check_move(1)

    def test_starting_over_sends_no_client_to_the_cluster(self):
        source, cluster = self.peer("--dbfilename", "none"), self.cluster(3, *NAMED)
        leader = cluster.leader()
        follower = next(node for node in cluster.nodes if node is not leader)
        with self.assertRaisesRegex(Refused, "follows no source"):
            follower.ask("REPLICAOF", "START", "OVER")
        source.ask_all(["SET", "old", "v"], ["FUNCTION", "LOAD", LIBRARY])
        self.follow(leader, source)
        self.wait_until_named(cluster.nodes, source)
        subscribers = [self.subscribe(node) for node in cluster.nodes]
        source.kill()
        source.start()
        self.wait_for_trouble(leader, "REPLICAOF START OVER")
        for state in ("stopped", "following"):
            source.ask("SET", state, "v")
            follower.ask("REPLICAOF", "START", "OVER")
            with self.assertRaisesRegex(Refused, "^(LOADING|READONLY)"):
                leader.ask("SET", "k", "v")
            self.check_follows(leader, source)
        self.assertEqual(syncs(source), 2)
        self.wait_until_named(cluster.nodes, source)
        for each in subscribers:  # an event would come before the reply
            self.assertEqual(value_of(each.command("PING"))[0], b"pong")

    def test_there_is_no_way_back_without_a_pause_or_to_another_server(self):
        source, other, node = self.peer(), self.peer(), self.node()
        source.ask("SET", "k", "v")
        self.follow(node, source)
        self.switch(source, node)
        source.ask("REPLICAOF", "NO", "ONE")
        with self.assertRaisesRegex(Refused, "^ERR only a cluster without keys"):
            node.ask("REPLICAOF", "127.0.0.1", source.port)
        node.ask("CLIENT", "PAUSE", 600_000, "WRITE")
        for _ in ("running", "dead"):
            with self.assertRaisesRegex(Refused, "to go back"):
                node.ask("REPLICAOF", "127.0.0.1", other.port)
            other.kill()
        self.assertEqual(replication(node)["source_phase"], "none")

    def test_a_source_that_is_a_replica_or_dead_is_not_named(self):
        master, source, node = self.peer(), self.peer(), self.node(*NAMED)
        self.follow(source, master)
        self.follow(node, source)
        self.assertIsNone(named_port(node))
        self.assertEqual(node.ask("SENTINEL", "MASTERS"), [])
        with self.assertRaisesRegex(Refused, "follows a source"):
            node.ask("SENTINEL", "MASTER", NAME)
        source.ask("REPLICAOF", "NO", "ONE")
        self.wait_until_named([node], source)
        source.kill()
        self.wait_until_named([node], None)

    def test_a_node_that_may_have_missed_the_switch_names_no_master(self):
        source, cluster = self.peer(), self.cluster(3, *NAMED)
        leader = cluster.leader()
        self.follow(leader, source)
        self.wait_until_named(cluster.nodes, source)
        stale, other = (node for node in cluster.nodes if node is not leader)
        for node in (leader, other):
            node.kill()
        self.wait_until_named([stale], None)
        cluster.start()
        self.wait_until_named(cluster.nodes, source)
        stale.stop()
        wait_for(lambda: cluster.leader().ask("REPLICAOF", "NO", "ONE"), "it has switched")
        for node in (leader, other):
            node.kill()
        stale.start()
        wait_for(lambda: stale.ask("SENTINEL", "SENTINELS", NAME), "it has loaded its log")
        for _ in range(20):
            self.assertIsNone(named_port(stale))
            time.sleep(0.1)
        cluster.start()
        wait_for(lambda: named_port(stale) == cluster.leader().port, "it names the leader")

    def test_the_source_is_named_throughout_an_election(self):
        source, cluster = self.peer(), self.cluster(3, *NAMED, "--election-timeout-ms", "1500")
        leader = cluster.leader()
        self.follow(leader, source)
        self.wait_until_named(cluster.nodes, source)
        others = [node for node in cluster.nodes if node is not leader]
        leader.kill()

        def has_new_leader():
            self.assertEqual([named_port(node) for node in others], [source.port] * 2)
            return any("source_sentinels" in replication(node) for node in others)

        wait_for(has_new_leader, "another node leads")

    def test_the_death_of_the_source_is_noticed_at_once(self):
        source, node = self.peer(), self.node(*NAMED)
        self.follow(node, source)
        self.wait_until_named([node], source)
        wait_for(lambda: source.ask("SAVE"), "the fork, which shares the sockets, has ended")
        source.kill()
        node.ask("PING")  # the node may see this in the same turn as the closed connection
        self.assertIsNone(named_port(node))

    def test_a_source_with_too_few_replicas_is_not_named(self):
        source, node = self.peer(), self.node(*NAMED)
        self.follow(node, source)
        for needed, master in ((2, None), (1, source), (2, None), (0, source)):
            source.ask("CONFIG", "SET", "min-replicas-to-write", needed)
            self.wait_until_named([node], master)
        source.ask("CONFIG", "SET", "min-replicas-to-write", 1)
        source.ask("ACL", "SETUSER", "default", "-config")
        wait_for(lambda: source.ask("ACL", "LOG"), "the node is denied CONFIG GET")
        self.wait_until_named([node], source)


class WayBack(MoveTest):
    def promote_old_server(self, size):
        old, cluster = self.peer(), self.cluster(size)
        leader = cluster.leader()
        old.ask("SET", "k", "v")
        self.follow(leader, old)
        self.switch(old, leader)
        leader.ask("INCR", "n")
        self.wait_for_all_writes(leader, old)
        old.ask("REPLICAOF", "NO", "ONE")
        wait_for(lambda: f"port={old.port}," not in str(replication(leader)), "it has left")
        return old, cluster, leader

    def check_refused(self, leader, old, text):
        with self.assertRaisesRegex(Refused, text) as refusal:
            leader.ask("REPLICAOF", "127.0.0.1", old.port)
        self.assertNotIn("FLUSHALL", str(refusal.exception))

    def check_remedy(self, leader, old, count):
        self.check_refused(leader, old, "Do not flush.* make that server a replica of this cluster")
        self.follow(old, leader)
        self.go_back(leader, old)
        self.check_follows(leader, old)
        self.assertEqual(old.ask("GET", "n"), count)

    def test_a_server_that_lacks_a_write_is_refused(self):
        old, _, leader = self.promote_old_server(1)
        leader.ask("INCR", "n")
        self.check_refused(leader, old, "writes must be paused")
        leader.ask("CLIENT", "PAUSE", 600_000, "WRITE")
        self.check_refused(leader, old, "it lacks some")
        self.check_remedy(leader, old, b"2")

    def test_a_leader_that_has_not_fed_the_server_refuses_it(self):
        old, cluster, leader = self.promote_old_server(3)
        heir = next(node for node in cluster.nodes if node is not leader)
        wait_for(lambda: heir.ask("REPLICAOF", "NO", "ONE"), "it leads")
        heir.ask("CLIENT", "PAUSE", 600_000, "WRITE")
        self.check_refused(heir, old, "cannot tell")
        self.check_remedy(heir, old, b"1")

    def test_records_without_writes_do_not_close_the_way_back(self):
        old, cluster, leader = self.promote_old_server(3)
        heir = next(node for node in cluster.nodes if node is not leader)
        for node in (heir, leader):
            wait_for(lambda: node.ask("REPLICAOF", "NO", "ONE"), "it leads")
        leader.ask("CLIENT", "PAUSE", 600_000, "WRITE")
        leader.ask_all(["REPLICAOF", "127.0.0.1", old.port], ["CLIENT", "UNPAUSE"])
        self.check_follows(leader, old)
        self.assertEqual(syncs(old), 1)

    def test_reads_of_expired_keys_do_not_close_the_way_back(self):
        old, cluster = self.peer(), self.cluster(3)
        leader = cluster.leader()
        old.ask("SET", "k", "v")
        self.follow(leader, old)
        self.switch(old, leader)
        leader.ask_all(["SET", "brief", "v", "PX", 3000], ["CLIENT", "PAUSE", 600_000, "WRITE"])
        wait_for(lambda: old.ask("EXISTS", "brief"), "the old server has the key")
        old.ask("REPLICAOF", "NO", "ONE")
        wait_for(lambda: leader.ask("GET", "brief") is None, "a read removes the key")
        leader.ask_all(["REPLICAOF", "127.0.0.1", old.port], ["CLIENT", "UNPAUSE"])
        self.check_follows(leader, old)


class Libraries(MoveTest):
    def start_program(self, key, command, nodes):
        process = self.enterContext(spawn(
            command.split(), cwd=PROGRAMS, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            stderr=self.enterContext(tempfile.TemporaryFile()), text=True,
            env={"PATH": os.environ["PATH"], "SENTINEL_NAME": NAME, "KEY": key,
                 "SENTINELS": ",".join(f"127.0.0.1:{node.port}" for node in nodes)}))
        self.addCleanup(process.kill)
        return process

    def wait_for_writes(self, master, keys, *timeout_s):
        def counts():
            sets = {key: master.ask("SCARD", key) for key in keys}
            return sets | {JOBS: master.ask("LLEN", JOBS)}

        def all_write():
            stalled = [key for key, count in counts().items() if count < before[key] + 5]
            if stalled:
                raise Refused(f"no writes to {stalled}")
            return True

        before = counts()
        wait_for(all_write, "all libraries write", *timeout_s)

    def check_nothing_is_lost(self, programs, master):
        def numbers(key):
            return set(map(int, master.ask("SMEMBERS", key)))

        for key, process in programs.items():
            result = json.loads(process.communicate(timeout=60)[0].splitlines()[-1])
            self.assertEqual([each for each in result["errors"] if "READONLY" not in each], [], key)
            answered = set(range(result["answered"]))
            if key != "sidekiq":
                self.assertEqual(answered - numbers(key), set(), key)
                continue
            queued = {json.loads(job)["args"][0] for job in master.ask("LRANGE", JOBS, 0, -1)}
            self.assertEqual(answered - queued, set(), key)
            # As with Redis, a job that the worker is fetching is lost with its connection.
            wait_for(lambda: len(answered - numbers(key)) <= 1, "the worker has done the jobs")

    def replace_source(self, source, heir, cluster):
        """A failover in which Redis loses no write."""
        leader = cluster.leader()
        source.ask("CLIENT", "PAUSE", 600_000, "WRITE")
        end = int(replication(source)["master_repl_offset"])
        for replica in (heir, leader):
            wait_for(lambda: int(replication(replica)["slave_repl_offset"]) >= end, "it has all")
        source.kill()
        self.wait_until_named(cluster.nodes, None)
        heir.ask("REPLICAOF", "NO", "ONE")
        self.follow(leader, heir)

    def test_they_write_again_soon_after_a_failover_and_each_switch(self):
        self.assertIsNone(install_node_packages())
        first, source, cluster = self.peer(), self.peer(), self.cluster(3, *NAMED)
        self.follow(source, first)
        self.follow(cluster.leader(), first)
        self.wait_until_named(cluster.nodes, first)
        programs = {key: self.start_program(key, command, cluster.nodes)
                    for key, command in (LIBRARIES | PLAIN_IOREDIS).items()}
        self.start_program("sidekiq", WORKER, cluster.nodes)
        self.wait_for_writes(first, programs)
        self.replace_source(first, source, cluster)
        self.wait_for_writes(source, programs, RECOVERY_S)
        leader = cluster.leader()
        self.switch(source, leader)
        self.wait_for_writes(leader, LIBRARIES, RECOVERY_S)
        self.disconnect_clients(source)
        self.wait_for_writes(leader, programs, RECOVERY_S)
        self.go_back(leader, source)
        self.wait_for_writes(source, LIBRARIES, RECOVERY_S)
        for node in cluster.nodes:
            self.disconnect_clients(node)
        self.wait_for_writes(source, programs, RECOVERY_S)
        self.check_nothing_is_lost(programs, source)


if __name__ == "__main__":
    unittest.main(buffer=True)
