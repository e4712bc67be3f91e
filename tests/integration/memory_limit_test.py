"""A node stays within memory-limit under full load; see container_fixture.py."""

import contextlib
import os
import subprocess
import unittest
from pathlib import Path

from container_fixture import ContainerTest
from migration_fixture import Refused

LIMIT_MB = 128
SANITIZED = os.environ.get("KVORUM_SANITIZED") == "1"


def peak_mb(node):
    status = Path(f"/proc/{node.process.pid}/status").read_text()
    return int(status.split("VmHWM:")[1].split()[0]) / 1024


class UnderLoad(ContainerTest):
    def test_a_full_cache_is_overwritten_during_snapshots_and_dumps(self):
        self.make_nodes(3, "--memory-limit", f"{LIMIT_MB}mb", "--maxmemory-policy", "allkeys-lru")
        self.run_first(3)
        for node, size in zip(self.nodes, (1000, 10_000, 100_000)):
            load = self.enterContext(subprocess.Popen(
                ["redis-benchmark", "-p", str(node.port), "-a", "first", "-t", "set", "-c", "20",
                 "-P", "2", "-r", "100000000", "-d", str(size), "-n", str(60_000_000 // size)],
                stdout=subprocess.DEVNULL))
            while load.returncode is None:
                for each in self.nodes:
                    with contextlib.suppress(Refused):  # the last one is still being written
                        each.ask("BGSAVE")
                with contextlib.suppress(subprocess.TimeoutExpired):
                    load.wait(0.2)
            self.assertEqual(load.returncode, 0)
        self.assertGreater(sum(int(node.info("stats")["evicted_keys"]) for node in self.nodes), 0)
        if not SANITIZED:  # a sanitizer takes more than the data
            self.assertLess(max(map(peak_mb, self.nodes)), LIMIT_MB)


if __name__ == "__main__":
    unittest.main()
