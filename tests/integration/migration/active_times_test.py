"""The time when a stream's consumer last got an entry survives each way of copying the stream."""

import shutil
import unittest

from integration.migration_fixture import Node, as_map, wait_for
from integration.persistence import recover_test


def consumers_of(node: Node, key: str) -> dict[tuple[bytes, bytes], tuple[int, int | None]]:
    groups = map(as_map, as_map(node.ask("XINFO", "STREAM", key, "FULL"))["groups"])
    return {(group["name"], each["name"]): (each["seen-time"], each.get("active-time"))
            for group in groups for each in map(as_map, group["consumers"])}


class ActiveTimes(recover_test.ToolTest):
    def setUp(self) -> None:
        super().setUp()
        self.origin = self.node()
        # The names of these groups sort differently by length and by their bytes.
        for key in "st":
            self.origin.ask("XADD", key, 1, "f", "v")
            for group in ("b", "aa"):
                self.origin.ask_all(["XGROUP", "CREATE", key, group, 0],
                                    ["XREADGROUP", "GROUP", group, "busy", "STREAMS", key, ">"])
        self.origin.ask_all(["XGROUP", "CREATECONSUMER", "s", "b", "new"],
                            ["PEXPIREAT", "s", recover_test.FAR_MS])

        def has_polled_in_vain() -> bool:
            self.origin.ask("XREADGROUP", "GROUP", "aa", "busy", "STREAMS", "s", ">")
            seen, active = consumers_of(self.origin, "s")[b"aa", b"busy"]
            return seen != active

        wait_for(has_polled_in_vain, "the two times differ")
        self.times = {key: consumers_of(self.origin, key) for key in "st"}

    def check_times(self, node: Node) -> None:
        self.assertEqual({key: consumers_of(node, key) for key in "st"}, self.times)

    def test_dump_migrate_and_recover(self) -> None:
        copy = self.node()
        for key in "st":
            copy.ask("RESTORE", key, 0, self.origin.ask("DUMP", key))
        self.check_times(copy)
        copy.ask("FLUSHALL")
        self.recover(self.present_of(self.origin), copy)
        self.check_times(copy)
        copy.ask("FLUSHALL")
        self.origin.ask("MIGRATE", "127.0.0.1", copy.port, "", 0, 60_000, "KEYS", "s", "t")
        self.check_times(copy)

    def test_a_file_has_them_in_a_format_that_redis_7_0_loads(self) -> None:
        folder = self.directory / "exported"
        folder.mkdir()
        source, *moment = self.present_of(self.origin)
        self.wal("export", source, folder / "dump.rdb", *moment)
        self.assertLessEqual((folder / "dump.rdb").read_bytes()[:9], b"REDIS0010")
        peer = self.peer("--dir", str(folder))
        self.assertEqual(consumers_of(peer, "s").keys(), self.times["s"].keys())
        self.origin.stop()
        shutil.rmtree(source)
        self.wal("import", folder / "dump.rdb", source)
        self.origin.start()
        wait_for(lambda: self.origin.ask("DBSIZE") == 2, "it serves")
        self.check_times(self.origin)

    def test_migrate_reaches_a_redis_of_any_age(self) -> None:
        peer = self.peer()
        self.assertEqual(
            self.origin.ask("MIGRATE", "127.0.0.1", peer.port, "", 0, 60_000, "KEYS", "s", "t"),
            b"OK")
        self.assertEqual(consumers_of(peer, "s").keys(), self.times["s"].keys())
        self.assertGreater(peer.ask("PTTL", "s"), 0)
        self.assertEqual(self.origin.ask("DBSIZE"), 0)


if __name__ == "__main__":
    unittest.main()
