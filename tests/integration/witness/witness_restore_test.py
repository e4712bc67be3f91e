"""A witness's directory is a full copy: the steps of docs/operate/backup.md bring all back."""

import os
import subprocess
import unittest

from integration.migration_fixture import LIBRARY, Refused, contents, wait_for
from integration.witness_fixture import WitnessTest

FETCHED = "stored the snapshot at lsn"


class Restore(WitnessTest):
    def wal(self, *words):
        done = subprocess.run([os.environ["KVORUM_WAL"], *words], text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, 0, done.stdout)

    def restore_from_witness(self, cluster, target):
        *data_nodes, witness = cluster.nodes
        for node in data_nodes:
            self.destroy(node)
        witness.stop()
        kept = (self.directory / witness.name).rename(self.directory / "kept")
        self.wal("verify", kept)
        self.wal("restore", "--from", kept, "--to", self.directory / target.name)

    def write_a_round(self, node, name):
        node.ask_all(("HSET", f"{name}:hash", "field", 1), ("SADD", f"{name}:set", "member"),
                     ("ZADD", f"{name}:sorted", 1.5, "member"), ("RPUSH", "list", name),
                     ("XADD", "stream", "*", "round", name), ("SELECT", 5), ("INCR", "rounds"))
        node.ask("SET", name, "value", "EX", 3600)
        node.ask("ACL", "SETUSER", name, "on", f">{name}-password", f"~{name}", "+get")
        node.ask("FUNCTION", "LOAD", LIBRARY.replace("lib", name).replace("answer", name))

    def test_everything_comes_back_after_both_data_nodes_are_destroyed(self):
        cluster = self.with_witness("--segment-size", "64kb", "--snapshot-wal-size", "512kb")
        first, second, witness = cluster.nodes
        self.write_a_round(first, "early")
        first_segment = min((self.directory / witness.name).rglob("*.wal"))
        wait_for(lambda: first.ask("SET", "filler", self.rng.randbytes(100_000))
                 and not first_segment.exists(), "the witness has trimmed its log")
        witness.wait_for_line(FETCHED)
        for node in cluster.nodes:
            node.ask("CONFIG", "SET", "snapshot-wal-size", 0)
        # From here on, each answered write is on the witness's disk.
        leader = cluster.leader()
        (second if leader is first else first).stop()
        self.write_a_round(leader, "late")
        expected, users = contents(leader), leader.ask("ACL", "LIST")

        self.restore_from_witness(cluster, second)
        cluster.start()
        self.wait_until_complete(cluster)
        for node in cluster.nodes:
            self.check_same(contents(node), expected)
            self.assertEqual(node.ask("ACL", "LIST"), users)
            for name in ("early", "late"):
                self.assertEqual(node.ask("FCALL", name, 0), 42)
                login = ("AUTH", name, f"{name}-password")
                self.assertEqual(node.ask_all(login, ("GET", name)), [b"OK", b"value"])
                with self.assertRaisesRegex(Refused, "^NOPERM"):
                    node.ask_all(login, ("GET", "filler"))

        second.kill()
        wait_for(lambda: witness.ask("SET", "after", "the restore"), "the witness votes again")
        self.assertEqual(first.ask("GET", "late"), b"value")

    def test_a_witness_refuses_a_restored_directory_and_leaves_it_usable(self):
        cluster = self.with_witness()
        first, _, witness = cluster.nodes
        first.ask_all(("CLIENT", "QUORUM", "all"), ("SET", "key", "value"))
        self.restore_from_witness(cluster, witness)
        refused = subprocess.run(witness.command, text=True, stdout=subprocess.PIPE,
                                 stderr=subprocess.STDOUT, timeout=60)
        self.assertEqual(refused.returncode, 1, refused.stdout)
        self.assertIn("restore it at a data node, and start the witness with an empty directory",
                      refused.stdout)
        (self.directory / witness.name).rename(self.directory / first.name)
        cluster.start()
        self.wait_until_complete(cluster)
        self.assertEqual(witness.ask("GET", "key"), b"value")


if __name__ == "__main__":
    unittest.main()
