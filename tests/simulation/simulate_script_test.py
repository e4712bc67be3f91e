"""scripts/simulate names a seed that hangs, crashes or takes too much memory, and goes on.
KVORUM_SIMULATOR names the real simulator."""

import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

SCRIPT = Path(__file__).resolve().parents[2] / "scripts/simulate"
# Prints what the simulator does with --quiet.
MOCK = """#!/bin/sh
for seed in $(seq "$2" $(($2 + $4 - 1))); do
  case $seed in
    3) printf 'seed\\nfailed: seed 3: a lost write\\n' ;;
    5) exec sleep 600 ;;
    13) printf 'seed\\nfailed: seed 13: a lost write\\n' ;;
    15) kill -KILL $$ ;;
    *) echo seed ;;
  esac
done
"""


class Limits(unittest.TestCase):
    def setUp(self):
        self.mock = Path(self.enterContext(tempfile.TemporaryDirectory())) / "simulator"
        self.mock.write_text(MOCK)
        self.mock.chmod(0o755)

    def failing_run(self, simulator, flags):
        command = [sys.executable, SCRIPT, "--simulator", simulator, "--keep-going", *flags.split()]
        result = subprocess.run(command, capture_output=True, text=True, timeout=120, check=False)
        self.assertEqual(result.returncode, 1, result.stdout + result.stderr)
        return result.stdout.splitlines()

    def test_a_seed_that_hangs(self):
        lines = self.failing_run(self.mock, "--seeds 8 --timeout 3")
        self.assertIn("failed: seed 5: no result within 3 s", lines)
        self.assertIn(f"replay: {self.mock} --seed 5 --print", lines)
        self.assertEqual(lines[-1], "6 seeds passed, 2 failed")

    def test_a_crash_after_an_earlier_failure(self):
        lines = self.failing_run(self.mock, "--first 11 --seeds 8")
        self.assertIn("failed: seed 15: the process ended with code -9", lines)
        self.assertEqual(lines[-1], "6 seeds passed, 2 failed")

    def test_seeds_that_take_too_much_memory(self):
        lines = self.failing_run(os.environ["KVORUM_SIMULATOR"], "--seeds 2 --memory-mib 1")
        for seed in (1, 2):
            self.assertIn(f"failed: seed {seed}: more than 1 MiB of memory", lines)
        self.assertEqual(lines[-1], "0 seeds passed, 2 failed")


if __name__ == "__main__":
    unittest.main()
