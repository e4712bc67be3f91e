"""What one turn of the loop has for a client leaves in one system call. KVORUM_SERVER names the
program."""

import contextlib
import unittest

from integration.migration_fixture import MigrationTest
from support.debugger import stopped_threads


class SocketWrites(MigrationTest):
    def test_an_invalidation_leaves_with_the_replies_of_its_turn(self):
        node = self.node("--fsync", "never", "--io-threads", "1")
        reader, writer = (self.enterContext(contextlib.closing(node.endpoint.connect()))
                          for _ in range(2))

        def socket_writes():
            lines = writer.command("INFO", "stats").body.split()
            return next(int(line.partition(b":")[2]) for line in lines
                        if line.startswith(b"total_writes_processed:"))

        for line in ("HELLO 3", "CLIENT TRACKING ON", "SET k 1", "GET k"):
            reader.command(*line.split())
        before = socket_writes()
        with stopped_threads(node.process.pid):
            writer.send_raw(b"SET k 2\r\n")
            reader.send_raw(b"GET absent\r\nSET own 1\r\n")
        writer.read()
        self.assertEqual([reader.read().is_push for _ in range(3)].count(True), 1)
        self.assertEqual(socket_writes() - before, 3)  # for INFO, the writer and the reader


if __name__ == "__main__":
    unittest.main()
