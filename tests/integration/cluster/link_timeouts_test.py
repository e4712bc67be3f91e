"""Links outlast a loss of all packets that is shorter than their documented timeouts. The test
runs in a network namespace of its own, whose loopback device it takes down. See
migration_fixture.py."""

import os
import subprocess
import sys
import time
import unittest

from integration.migration_fixture import MigrationTest, replication, wait_for

SKIPPED = 77
UNSHARE = ["unshare", "--map-root-user", "--net"]
IN_NAMESPACE = "--in-own-namespace"
# Longer than the 5 s after which the kernel ends a connection between nodes.
OUTAGE_S = 8


def set_loopback(state):
    subprocess.run(["ip", "link", "set", "lo", state], check=True)


def connections_to(port):
    listing = subprocess.run(["ss", "-Htn", "state", "established", f"dport = :{port}"],
                             check=True, capture_output=True, text=True).stdout
    return {line.split()[2] for line in listing.splitlines()}


class Outage(MigrationTest):
    def lose_all_packets(self):
        set_loopback("down")
        time.sleep(OUTAGE_S)
        set_loopback("up")

    def test_the_first_copy_goes_on(self):
        source = self.peer("--rdb-key-save-delay", "30000", "--rdbcompression", "no")
        node = self.node()
        source.ask("EVAL", "for i = 1, 100 do redis.call('SET', i, string.rep('x', 20000)) end", 0)
        node.ask("REPLICAOF", "127.0.0.1", source.port)
        wait_for(lambda: replication(node)["master_sync_in_progress"] == "1", "it copies")
        self.lose_all_packets()
        self.wait_for_link(node)
        self.assertEqual(source.info("stats")["sync_full"], "1")
        self.assertNotIn("no link to the source", node.log())

    def test_regions_keep_their_link(self):
        regions = [self.world.add(name) for name in ("east", "west")]
        for region in regions:
            region.add_flags("--region-timeout-ms", "60000")
        self.world.form()
        port = regions[0].nodes[0].port
        wait_for(lambda: regions[1].links() == {"east": "up"}, "the link is up")
        before = wait_for(lambda: connections_to(port), "the link has a connection")
        self.lose_all_packets()
        self.assertTrue(before & connections_to(port))


if __name__ == "__main__":
    if IN_NAMESPACE not in sys.argv:
        if subprocess.run([*UNSHARE, "ip", "link", "set", "lo", "up"]).returncode != 0:
            print("the system allows no user and network namespaces")
            sys.exit(SKIPPED)
        os.execvp(UNSHARE[0], [*UNSHARE, sys.executable, "-B", *sys.argv, IN_NAMESPACE])
    sys.argv.remove(IN_NAMESPACE)
    if subprocess.check_output(["ip", "link", "show", "up"]):
        sys.exit("this network namespace is in use")
    set_loopback("up")
    unittest.main(buffer=True)
