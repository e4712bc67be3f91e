"""What the tests of migration share. KVORUM_SERVER, KVORUM_WAL and KVORUM_QUOTA_LIBRARY name what
we build; KVORUM_PEER names a redis-server or valkey-server, if it is not the installed one."""

import contextlib
import os
import random
import shlex
import socket
import sys
import threading
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "redis-tests"))

from differential.random_bits import BitmapMaker, HyperLogLogMaker  # noqa: E402
from differential.random_commands import CommandMaker  # noqa: E402
from differential.random_generic import GenericMaker, SortMaker  # noqa: E402
from differential.random_hashes import HashMaker  # noqa: E402
from differential.random_lists import ListMaker  # noqa: E402
from differential.random_sets import SetMaker  # noqa: E402
from differential.random_sorted_sets import SortedSetMaker  # noqa: E402
from differential.random_streams import StreamMaker  # noqa: E402
from harness.regions import Node, Refused, Regions, as_map, value_of, wait_for  # noqa: E402
from harness.resp import encode_command  # noqa: E402
from harness.servers import ServerFailure, free_port  # noqa: E402

__all__ = ["ROOT", "Node", "Refused", "ServerFailure", "as_map", "encode_command", "free_port",
           "value_of", "wait_for"]

PEER = os.environ.get("KVORUM_PEER", "redis-server")
SEED = int(os.environ.get("KVORUM_TEST_SEED", "1"))
LIBRARY = "#!lua name=lib\nredis.register_function('answer', function() return 42 end)"
MAKERS = (BitmapMaker, HyperLogLogMaker, GenericMaker, SortMaker, HashMaker, ListMaker, SetMaker,
          SortedSetMaker, StreamMaker)
# They would wait, or change how the connection is answered.
NOT_DRAWN = {b"BLOCK", b"BLPOP", b"BRPOP", b"BLMOVE", b"BLMPOP", b"BRPOPLPUSH", b"BZPOPMIN",
             b"BZPOPMAX", b"BZMPOP", b"CLIENT", b"HELLO", b"QUIT", b"RESET"}


def write_at_random(node, rng, count):
    """Commands of all types, valid or not, some of them in transactions."""
    makers = [CommandMaker(rng)]
    makers += [maker(rng, [b"%s:%d" % (maker.__name__.encode(), i) for i in range(4)])
               for maker in MAKERS]
    commands = []
    while len(commands) < count:
        maker = rng.choice(makers)
        group = [words for words in (maker.make() for _ in range(10))
                 if not NOT_DRAWN & {word.upper() for word in words}]
        commands += [[b"MULTI"], *group, [b"EXEC"]] if rng.random() < 0.1 else group
    with contextlib.closing(node.endpoint.connect()) as connection:
        connection.send_raw(b"".join(map(encode_command, commands)))
        for words in commands:
            reply = connection.read()
            with contextlib.suppress(Refused):
                value_of(reply)


def read_string(ask, key):
    """Without the count that each server keeps for itself in a HyperLogLog."""
    value = ask("GET", key)
    return value[:8] + value[16:] if value.startswith(b"HYLL") else value


def read_stream(ask, key):
    stream = as_map(ask("XINFO", "STREAM", key, "FULL", "COUNT", 0))
    groups = [(group["name"], group["last-delivered-id"],
               [(entry, consumer, count) for entry, consumer, _, count in group["pending"]],
               [as_map(consumer)["name"] for consumer in group["consumers"]])
              for group in map(as_map, stream["groups"])]
    return stream["entries"], stream["last-generated-id"], stream["entries-added"], groups


def read_hash(ask, key):
    flat = ask("HGETALL", key)
    expiries = [-1] * len(flat)
    with contextlib.suppress(Refused):  # by a server whose fields do not expire
        expiries = ask("HPEXPIRETIME", key, "FIELDS", len(flat) // 2, *flat[::2])
    return sorted(zip(flat[::2], flat[1::2], expiries))


def read_sorted_set(ask, key):
    flat = ask("ZRANGE", key, 0, -1, "WITHSCORES")
    return list(zip(flat[::2], map(float, flat[1::2])))


def read_filter(ask, key):
    """The header of a Bloom filter, and its bitmaps."""
    cursor, header = ask("BF.SCANDUMP", key, 0)
    bitmaps = b""
    while cursor != 0:
        cursor, chunk = ask("BF.SCANDUMP", key, cursor)
        bitmaps += chunk
    return header, bitmaps


READERS = {
    b"string": read_string,
    b"list": lambda ask, key: ask("LRANGE", key, 0, -1),
    b"set": lambda ask, key: sorted(ask("SMEMBERS", key)),
    b"hash": read_hash,
    b"zset": read_sorted_set,
    b"stream": read_stream,
    b"ReJSON-RL": lambda ask, key: ask("JSON.GET", key),
    b"MBbloom--": read_filter,
}


def contents(node, databases=range(16)):
    """All keys with their values and expiries, and the functions."""
    with contextlib.closing(node.endpoint.connect()) as connection:
        def ask(*words):
            return value_of(connection.command(*words))

        found = {"functions": sorted(as_map(each)["library_code"]
                                     for each in ask("FUNCTION", "LIST", "WITHCODE"))}
        for database in databases:
            ask("SELECT", database)
            for key in ask("KEYS", "*"):
                found[database, key] = READERS[ask("TYPE", key)](ask, key), ask("PEXPIRETIME", key)
        return found


def replication(node):
    return node.info("replication")


class Writer(threading.Thread):
    """Pushes rising numbers to whichever server takes them. It repeats none that may be done."""

    def __init__(self, key, servers):
        super().__init__(daemon=True)
        self.key, self.servers = key, servers
        self.acknowledged, self.unknown = [], set()
        self.ended = threading.Event()

    def run(self):
        number = 0
        while not self.ended.is_set():
            for server in list(self.servers):
                with contextlib.suppress(OSError, Refused):
                    with contextlib.closing(server.endpoint.connect()) as connection:
                        while not self.ended.wait(0.002):
                            number += 1
                            self.unknown.add(number)
                            value_of(connection.command("RPUSH", self.key, number))
                            self.unknown.remove(number)
                            self.acknowledged.append(number)
            self.ended.wait(0.01)

    def wait_for_more(self):
        before = len(self.acknowledged)
        wait_for(lambda: len(self.acknowledged) > before + 10, "writes are acknowledged")


class MigrationTest(unittest.TestCase):
    def setUp(self):
        command = shlex.quote(os.environ["KVORUM_SERVER"]) + " --port {port} --data-dir {dir}"
        self.world = self.enterContext(Regions(command))
        self.directory = self.world.directory
        self.rng = random.Random(SEED)
        self.peers = []

    def tearDown(self):
        """Run with --buffer, only a test that fails shows the logs."""
        print(self.world.log_tails(12), *(peer.log()[:6000] for peer in self.peers), sep="\n")
        for node in self.world.nodes():
            node.check_alive()

    def cluster(self, size=1, *flags):
        cluster = self.world.add_cluster(f"cluster{len(self.world.all)}", size)
        cluster.add_flags("--election-timeout-ms", "600", *flags)
        cluster.start()
        for node in cluster.nodes:
            wait_for(lambda: node.ask("DBSIZE") >= 0, f"{node.name} serves")
        return cluster

    def node(self, *flags):
        return self.cluster(1, *flags).nodes[0]

    def node_with_config_file(self, *flags):
        (node,) = self.world.add_cluster(f"cluster{len(self.world.all)}").nodes
        node.command += flags
        node.add_config_file()
        node.start()
        wait_for(lambda: node.ask("DBSIZE") == 0, "it serves")
        return node

    def node_with_quota(self):
        """Returns also a path: while that file exists, the node's disk is full."""
        (node,) = self.world.add_cluster("quota").nodes
        full = self.directory / "full"
        node.command += ["--segment-size", "1mb"]
        node.environment = {"LD_PRELOAD": os.environ["KVORUM_QUOTA_LIBRARY"],
                            "KVORUM_QUOTA_USED_UP": str(full)}
        node.start()
        wait_for(lambda: node.ask("DBSIZE") == 0, "it serves")
        return node, full

    def peer(self, *flags):
        """It stops at a command of its master that fails."""
        directory = self.directory / f"peer{len(self.peers)}"
        directory.mkdir(exist_ok=True)
        peer = Node(shlex.quote(PEER) + " --port {port} --dir {dir} --bind 127.0.0.1 --save ''"
                    " --repl-diskless-sync-delay 0 --repl-backlog-size 64mb"
                    " --propagation-error-behavior panic", directory)
        peer.command += flags
        self.peers.append(peer)
        self.world.callback(peer.kill)
        peer.start()
        wait_for(lambda: peer.ask("PING"), "the peer answers")
        return peer

    def fake_source(self, answer):
        """It answers the greeting, and then PSYNC with these bytes."""
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))

        def serve():
            with contextlib.suppress(OSError), listener.accept()[0] as link:
                while b"PSYNC" not in (said := link.recv(1000)) and said:
                    link.sendall(b"+OK\r\n" * said.count(b"*"))
                link.sendall(answer)
                while link.recv(1000):
                    pass

        threading.Thread(target=serve, daemon=True).start()
        return listener.getsockname()[1]

    def follow(self, node, master):
        self.assertEqual(node.ask("REPLICAOF", "127.0.0.1", master.port), b"OK")
        self.wait_for_link(node)

    def wait_for_link(self, node):
        wait_for(lambda: replication(node).get("master_link_status") == "up",
                 f"{node.name} follows")

    def check_follows(self, node, master):
        mark = b"%d" % self.rng.getrandbits(60)
        master.ask("SET", "mark", mark)
        wait_for(lambda: node.ask("GET", "mark") == mark, f"{node.name} has caught up")
        self.check_same(contents(node), contents(master))

    def check_same(self, found, expected):
        for name in found.keys() | expected.keys():
            self.assertEqual(found.get(name), expected.get(name), f"{name}, seed {SEED}")

    def wait_for_trouble(self, node, text):
        wait_for(lambda: text in replication(node).get("source_trouble", ""), f"it says {text}")
