"""source-skip-unsupported: a migration leaves out keys of types that kvorum lacks."""

import unittest

from integration.migration_fixture import (MigrationTest, Node, encode_command, replication,
                                           wait_for)

# The id of the module type ReJSON-RL with the unknown version 9, and a value without parts.
MODULE_VALUE = b"\x81\x45\xe2\x52\x38\xdf\x91\x2c\x09\x00"
COPY = (b"REDIS0009\x07\x01m" + MODULE_VALUE
        + b"".join(b"\x00\x01%c\x01v" % name for name in b"abcd") + b"\xff" + bytes(8))


def payload_of(value: bytes) -> bytes:
    """As DUMP has it: with the version, and Redis's CRC-64."""
    body, crc = value + b"\x09\x00", 0
    for byte in body:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x95AC9329AC4BC9B5 if crc & 1 else 0)
    return body + crc.to_bytes(8, "little")


class Skipping(MigrationTest):
    def migrate(self, *commands: list[bytes], skips: str = "yes") -> Node:
        node = self.node("--source-skip-unsupported", skips)
        answer = b"+FULLRESYNC %s 0\r\n$%d\r\n%s" % (b"a" * 40, len(COPY), COPY)
        answer += b"".join(map(encode_command, commands))
        node.ask("REPLICAOF", "127.0.0.1", self.fake_source(answer))
        return node

    def test_without_the_option_the_move_stops_and_names_it(self) -> None:
        self.wait_for_trouble(self.migrate(skips="no"), "source-skip-unsupported leaves")

    def test_keys_of_the_copy_and_of_commands_are_left_out_and_listed(self) -> None:
        lines = (b"TS.ADD series 1 1", b"TS.ADD series 2 2", b"MULTI", b"VADD vectors VALUES 1 1 e",
                 b"SET kept 1", b"EXEC", b"PEXPIREAT m 4000000000000", b"COPY m a REPLACE",
                 b"RENAME series b", b"MOVE vectors 1")
        restore = [b"RESTORE", b"c", b"0", payload_of(b"\x07" + MODULE_VALUE), b"REPLACE"]
        node = self.migrate(*(line.split() for line in lines), restore, b"RENAME d last".split())
        wait_for(lambda: node.ask("EXISTS", "last"), "it has run all commands")
        self.assertEqual(sorted(node.ask("KEYS", "*")), [b"kept", b"last"])
        self.assertEqual(replication(node)["source_skipped_keys"], "7")
        for key in ("m", "series", "vectors", "a", "b", "c"):
            node.wait_for_line(f'is skipped: "{key}" of database 0')

    def test_the_source_does_not_become_a_replica_and_lose_its_skipped_keys(self) -> None:
        node = self.node("--source-skip-unsupported", "yes")
        self.follow(node, self.peer())
        wait_for(lambda: "skipped" in replication(node).get("source_switch_obstacle", ""),
                 "the switch would be refused")
        node.ask("CONFIG", "SET", "source-skip-unsupported", "no")
        self.assertNotIn("source_switch_obstacle", replication(node))

    def test_a_command_that_may_change_other_data_still_stops_the_move(self) -> None:
        for line in ("MODULE.WRITE a 1", "NEWCOMMAND x y", "FT.ADD index key 1"):
            with self.subTest(line):
                node = self.migrate(line.encode().split())
                self.wait_for_trouble(node, line.split()[0] + " cannot be taken")


if __name__ == "__main__":
    unittest.main()
