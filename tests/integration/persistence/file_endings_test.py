"""kvorum-wal recognizes the ending of a file that it is given, in any case."""

import shutil
import unittest

from integration.migration_fixture import encode_command
from integration.persistence import recover_test


class Endings(recover_test.ToolTest):
    def test_a_manifest_is_imported(self) -> None:
        folder = self.directory / "redis"
        folder.mkdir()
        (folder / "A.AOF").write_bytes(encode_command([b"SET", b"k", b"v"]))
        (folder / "A.MANIFEST").write_text("file A.AOF seq 1 type i\n")
        for number, path in enumerate((folder, folder / "A.MANIFEST", folder / "A.AOF")):
            self.assertIn("1 keys imported", self.wal("import", path, f"new{number}").stdout)

    def test_a_snapshot_is_verified_and_counted(self) -> None:
        node = self.node()
        node.ask("SET", "k", "v")
        recover_test.snapshot(node)
        snapshot = max((self.directory / node.name).rglob("*.kvs"))
        shutil.copy(snapshot, self.directory / "COPY.KVS")
        self.assertIn("1 keys", self.wal("verify", "COPY.KVS").stdout)
        (stats,) = self.objects("stats", "COPY.KVS")
        self.assertEqual([each["keys"] for each in stats["snapshots"]], [1])


if __name__ == "__main__":
    unittest.main()
