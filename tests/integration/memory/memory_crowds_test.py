"""Many clients, cursors and keys together take no member past memory-limit. KVORUM_SERVER names
the program. KVORUM_TEST_SEED draws other mixtures."""

import contextlib
import signal
import ssl
import subprocess
import unittest
from pathlib import Path

from integration.memory.crowd import Crowd, array, bulk
from integration.memory.memory_limit_test import SANITIZED, peak_mb
from integration.migration_fixture import ROOT, Refused, free_port, wait_for
from integration.witness_fixture import WitnessTest
from support.debugger import stopped_threads

LIMIT_MB = 128
CROWD = 50 if SANITIZED else 300
TEXT = bytes(range(97, 123)) * 40_000
OK = b"+OK\r\n"


class CrowdTest(WitnessTest):
    """Each way to fill a node returns how many of its clients were not served."""

    tls = None

    def start(self, *flags):
        self.members = self.with_witness(
            "--memory-limit", f"{LIMIT_MB}mb", "--fsync", "never", "--write-timeout-ms", "60000",
            "--search-timeout", "0", *flags)
        self.leader = self.members.leader()
        self.leader.ask("CONFIG", "SET", "election-timeout-ms", 10_000)  # for a busy machine
        self.follower, self.witness = (node for node in self.members.nodes
                                       if node is not self.leader)
        self.names = (f"name{number}".encode() for number in range(1000))

    def check_peaks(self):
        if not SANITIZED:  # a sanitizer takes more than the data
            peaks = {node.name: round(peak_mb(node)) for node in self.members.nodes}
            self.assertLess(max(peaks.values()), LIMIT_MB, peaks)

    def crowd(self, node, count=CROWD):
        port = node.port if self.tls is None else self.tls_ports[node]
        return self.enterContext(contextlib.closing(Crowd(port, count, self.tls)))

    def subscribers(self, node, channel, count=CROWD):
        crowd = self.crowd(node, count)
        crowd.ask(["PING"], b"+PONG\r\n")  # moves it to an I/O thread, if there is one
        crowd.ask(["SUBSCRIBE", channel], array(bulk(b"subscribe"), bulk(channel), b":1\r\n"))
        return crowd

    def long_message(self, node):
        channel = next(self.names)
        crowd = self.subscribers(node, channel)
        self.leader.ask("PUBLISH", channel, TEXT)
        return CROWD - crowd.receive(array(bulk(b"message"), bulk(channel), bulk(TEXT)))

    def short_messages(self, node):
        channel = next(self.names)
        crowd = self.subscribers(node, channel)
        self.leader.ask_all(*[["PUBLISH", channel, TEXT[:2000]]] * 200)
        return CROWD - crowd.receive(
            array(bulk(b"message"), bulk(channel), bulk(TEXT[:2000])) * 200)

    def message_to_patterns(self, node):
        channel, crowd = next(self.names), self.crowd(node)
        pattern = b"$%d\r\n[n{}]%s\r\n" % (len(channel) + 6, channel[1:])
        crowd.ask(["PSUBSCRIBE", b"[n{}]" + channel[1:]],
                  array(bulk(b"psubscribe"), pattern, b":1\r\n"))
        self.leader.ask("PUBLISH", channel, TEXT)
        return CROWD - crowd.receive(array(bulk(b"pmessage"), pattern, bulk(channel), bulk(TEXT)))

    def stream_entry(self, node, meanwhile=lambda: None):
        key, crowd = next(self.names), self.crowd(node)
        crowd.send("XREAD", "BLOCK", "0", "STREAMS", key, "0")
        wait_for(lambda: int(node.info("clients")["blocked_clients"]) >= CROWD, "they all wait")
        meanwhile()
        self.leader.ask("XADD", key, "1-1", "field", TEXT)
        entry = array(bulk(b"1-1"), array(bulk(b"field"), bulk(TEXT)))
        return CROWD - crowd.receive(array(array(bulk(key), array(entry))))

    def invalidation(self, node):
        prefix, crowd = next(self.names) + b":", self.crowd(node)
        crowd.send("CLIENT", "REPLY", "SKIP")
        crowd.send("HELLO", "3")
        crowd.ask(["CLIENT", "TRACKING", "ON", "BCAST", "PREFIX", prefix], OK)
        keys = [b"%s%04d%s" % (prefix, number, TEXT[:1000]) for number in range(1000)]
        self.leader.ask("MSET", *(word for key in keys for word in (key, 1)))
        return CROWD - crowd.receive(b">2\r\n" + bulk(b"invalidate") + array(*map(bulk, keys)))

    def one_value(self, node):
        key = next(self.names)
        self.leader.ask_all(["SET", key, TEXT], ["HSET", key + b":hash", "field", TEXT])
        crowd = self.crowd(node)
        crowd.ask(["GET", key], bulk(TEXT))
        return CROWD - crowd.ask(["HGET", key + b":hash", "field"], bulk(TEXT))

    def pooled_connections(self, node):
        key = next(self.names)
        self.leader.ask("SET", key, TEXT[:15_000])
        return sum(CROWD - self.crowd(node).ask(["GET", key], bulk(TEXT[:15_000]))
                   for _ in range(20))

    def subscribers_that_do_not_read(self, node):
        channel = next(self.names)
        self.subscribers(node, channel)
        for _ in range(20):
            self.leader.ask("PUBLISH", channel, TEXT)

    def readers_that_do_not_read(self, node):
        key = next(self.names)
        self.leader.ask("SET", key, TEXT * 2)
        self.crowd(node).send("GETRANGE", key, "1{}", "-1")

    def abandoned_cursors(self, _node=None):
        """Returns them, the oldest first."""
        index, cursors = next(self.names), []
        self.leader.ask("FT.CREATE", index, "PREFIX", 1, index + b":", "SCHEMA", "t", "TAG")
        for first in range(0, 10_000, 1000):
            self.leader.ask("EVAL", "for i = ARGV[1], ARGV[1] + 999 do redis.call('HSET', "
                            "ARGV[2] .. ':' .. i, 't', i, 'u', i .. ARGV[3]) end", 0, first, index,
                            TEXT[:300])
        try:
            while len(cursors) < (3 if SANITIZED else 30):
                cursors.append(self.leader.ask(
                    "FT.AGGREGATE", index, "*", "LOAD", 1, "@u", "SORTBY", 1, "@u", "MAX", 10_000,
                    "WITHCURSOR", "COUNT", 1)[1])
        except Refused as error:
            self.assertIn("memory-limit", str(error))
        return index, cursors

    def keys(self, _node=None):
        name = next(self.names)
        with self.assertRaisesRegex(Refused, "OOM .*'maxmemory'"):
            for first in range(0, 10_000, 10):
                self.leader.ask_all(*(["SET", b"%s/%d" % (name, number), TEXT[:10_000]]
                                      for number in range(first, first + 10)))
        # Room for the keys of what comes next.
        self.leader.ask("DEL", *(b"%s/%d" % (name, number) for number in range(first - 800, first)))


class AllAreServed(CrowdTest):
    def check(self, fill, *nodes):
        for node in nodes:
            with self.subTest(fill=fill.__name__, node=node.name):
                self.assertEqual(fill(node), 0)
                self.check_peaks()

    def test_messages(self):
        self.start()
        self.check(self.long_message, self.leader, self.follower, self.witness)
        self.check(self.short_messages, self.leader)
        self.check(self.message_to_patterns, self.follower)

    def test_stream_entries(self):
        self.start()
        self.check(self.stream_entry, self.leader, self.follower, self.witness)

    def test_stream_entries_at_a_follower_that_becomes_the_leader(self):
        def hand_over():
            self.leader.ask("FAILOVER", "TO", "127.0.0.1", self.follower.port)
            wait_for(lambda: self.follower.info("quorum")["node_role"] == "leader", "it leads")

        self.start()
        self.assertEqual(self.stream_entry(self.follower, hand_over), 0)
        self.check_peaks()

    def test_invalidations_and_values(self):
        self.start()
        self.check(self.invalidation, self.leader, self.follower)
        self.check(self.one_value, self.leader, self.witness)

    def test_pooled_connections(self):
        self.start()
        self.check(self.pooled_connections, self.leader)


class AllAreServedByOtherTransports(CrowdTest):
    def check_long_message(self):
        self.assertEqual(self.long_message(self.leader), 0)
        self.check_peaks()

    def test_threads(self):
        self.start("--io-threads", "3")
        self.check_long_message()
        self.assertGreater(int(self.leader.info("stats")["io_threaded_writes_processed"]), CROWD)

    def check_with_stopped_threads(self, text, times, count=CROWD, flags=()):
        def counted():
            return int(self.leader.info("memory")["mem_clients_normal"])

        self.start("--io-threads", "3", *flags)
        crowd = self.subscribers(self.leader, b"channel", count)
        self.leader.ask("CONFIG", "SET", "io-threads", 1)  # further clients stay with the loop
        wait_for(lambda: counted() < count * 4096, "the input buffers are freed")
        tasks = Path(f"/proc/{self.leader.process.pid}/task").iterdir()
        with stopped_threads(*(int(task.name) for task in tasks
                               if (task / "comm").read_text().startswith("kvorum-io-"))):
            for _ in range(times):
                self.leader.ask("PUBLISH", "channel", text)
            wait_for(lambda: counted() > times * len(text) + count * 4096, "the copies count")
        message = array(bulk(b"message"), bulk(b"channel"), bulk(text))
        self.assertEqual(crowd.receive(message * times), count)
        self.check_peaks()

    def test_a_long_message_for_threads_that_get_no_processor(self):
        self.check_with_stopped_threads(TEXT, 1)

    def test_short_messages_for_threads_that_get_no_processor(self):
        self.check_with_stopped_threads(TEXT[:5000], 60)

    def test_threads_that_get_no_processor_under_a_low_limit(self):
        self.check_with_stopped_threads(TEXT[:600_000], 1, 10, ("--maxmemory-clients", "1mb"))

    def test_threads_leave_long_requests_in_the_sockets(self):
        self.start("--io-threads", "3")
        crowd = self.crowd(self.leader, 4 * CROWD)
        crowd.ask(["PING"], b"+PONG\r\n")
        with self.leader_stands_still():
            crowd.send("EXISTS", TEXT[:100_000])
        self.assertGreater(crowd.receive(b":0\r\n"), 0)
        self.check_peaks()

    @contextlib.contextmanager
    def leader_stands_still(self):
        """So that all requests arrive together."""
        self.leader.process.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.leader.process.send_signal(signal.SIGCONT)

    def test_tls(self):
        files = self.directory / "tls"
        subprocess.run([ROOT / "scripts/certificates", "--dir", files], check=True,
                       stdout=subprocess.DEVNULL)
        port = free_port()
        self.members = self.cluster(
            1, "--memory-limit", f"{LIMIT_MB}mb", "--tls-port", str(port), "--tls-auth-clients",
            "no", "--tls-cert-file", f"{files}/node.crt", "--tls-key-file", f"{files}/node.key")
        self.leader, self.names = self.members.nodes[0], iter([b"channel"])
        self.tls_ports = {self.leader: port}
        self.tls = ssl.create_default_context(cafile=files / "ca.crt")
        self.tls.check_hostname = False
        self.check_long_message()


class Cursors(CrowdTest):
    def test_keys_take_the_room_of_the_cursors_that_were_idle_longest(self):
        self.start()
        index, cursors = self.abandoned_cursors()
        self.keys()
        self.check_peaks()
        self.assertEqual(self.leader.ask("FT.CURSOR", "READ", index, cursors[-1])[1], cursors[-1])
        self.assertEqual(self.leader.info("stats")["evicted_clients"], "0")
        if not SANITIZED:  # its allocator cannot be asked
            self.assertGreater(int(self.leader.info("search")["search_evicted_cursors"]), 0)
            with self.assertRaisesRegex(Refused, "Cursor not found"):
                self.leader.ask("FT.CURSOR", "READ", index, cursors[0])


class Mixtures(CrowdTest):
    def test_no_member_passes_its_limit(self):
        self.start("--maxclients", "19000")
        of_clients = [self.long_message, self.short_messages, self.stream_entry, self.one_value,
                      self.pooled_connections, self.subscribers_that_do_not_read,
                      self.readers_that_do_not_read]
        fills = [self.abandoned_cursors, self.keys, *self.rng.sample(of_clients, 4)]
        self.rng.shuffle(fills)
        for fill in fills:
            node = self.rng.choice([self.leader, self.leader, self.follower, self.witness])
            print(fill.__name__, "at", node.name)
            fill(node)
            self.check_peaks()
        self.assertEqual(self.witness.ask("SET", "key", "value"), b"OK")


if __name__ == "__main__":
    unittest.main()
