"""Real servers whose last sector of log is destroyed, as a power cut may do it. KVORUM_SERVER and
KVORUM_WAL name the programs."""

import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "redis-tests"))

from harness.regions import Node, wait_for  # noqa: E402

SERVER = os.environ["KVORUM_SERVER"] + " --port {port} --data-dir {dir}"


def run(*words):
    return subprocess.run(list(map(str, words)), check=True, stdout=subprocess.PIPE,
                          text=True).stdout.strip()


def wait_until_loaded(node):
    wait_for(lambda: node.ask("DBSIZE") is not None, f"{node.name} serves")


class DestroyedSector(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kvorum-power-")))

    def increment_and_destroy(self, sector, filling, *flags):
        """Returns the restarted node."""
        directory = self.root / f"{sector}-{filling[0]}"
        node = Node(SERVER, directory)
        self.addCleanup(node.kill)
        node.command += flags
        node.start()
        wait_until_loaded(node)
        self.assertGreaterEqual(int(node.info("persistence")["wal_sector_size"]), sector)
        for count in range(1, 29):
            self.assertEqual(node.ask("INCR", "n"), count)
        node.kill()
        segment = max(directory.glob("segment-*.wal"))
        with open(segment, "r+b") as file:
            file.seek((len(file.read().rstrip(b"\0")) - 1) // sector * sector)
            file.write(filling * sector)
        self.verified = run(os.environ["KVORUM_WAL"], "verify", directory)
        node.start()
        wait_until_loaded(node)
        return node

    def test_only_the_last_write_is_lost_and_it_is_not_called_unsynced(self):
        node = self.increment_and_destroy(4096, b"x")
        self.assertIn(node.ask("GET", "n"), (b"27", b"28"))
        node.stop()
        for text in (node.log(), self.verified):
            self.assertIn("whether it was synced and acknowledged is not known", text)

    def test_the_option_covers_larger_sectors(self):
        node = self.increment_and_destroy(16384, b"\0", "--sector-size", "16kb")
        self.assertEqual(node.ask("GET", "n"), b"27")
        node.stop()
        self.assertIn("sectors of 16384 bytes", node.log())
        self.assertIn("without a clean stop", node.log())

    def test_a_size_that_no_disk_has_is_refused(self):
        for size in ("256", "3000"):
            result = subprocess.run([os.environ["KVORUM_SERVER"], "--sector-size", size],
                                    cwd=self.root, capture_output=True, text=True, timeout=60)
            self.assertNotEqual(result.returncode, 0)
            self.assertIn("a power of two from 512 on", result.stderr)


if __name__ == "__main__":
    unittest.main()
