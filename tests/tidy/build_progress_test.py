"""The progress line of scripts/run."""

import subprocess
import tempfile
import unittest
from pathlib import Path

BUILD = Path(__file__).resolve().parents[2] / "scripts/run.d/build.sh"

# The glob makes Ninja check its own input before each build, as in the real project.
PROJECT = """
cmake_minimum_required(VERSION 3.25)
project(small CXX)
set(CMAKE_UNITY_BUILD ON)
set(CMAKE_UNITY_BUILD_BATCH_SIZE 0)
foreach(target kvorum-server kvorum-wal)
  file(GLOB sources CONFIGURE_DEPENDS ${target}*.cc)
  add_library(${target} OBJECT ${sources})
endforeach()
"""
PRESETS = """{"version": 6,
  "configurePresets": [{"name": "release", "generator": "Ninja", "binaryDir": "build/release"}]}
"""


class BuildProgress(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def progress_after_two_minutes(self, command):
        # Once it has been unset, SECONDS stands still.
        script = ('set -euo pipefail; source "$0"; unset SECONDS; SECONDS=120; '
                  f"{command} | show_progress")
        return subprocess.check_output(["bash", "-c", script, BUILD], cwd=self.directory,
                                       text=True).splitlines()

    def test_a_step_weighs_as_much_as_its_sources(self):
        (self.directory / "CMakeLists.txt").write_text(PROJECT)
        (self.directory / "CMakePresets.json").write_text(PRESETS)
        for target, sources in (("kvorum-server", 2), ("kvorum-wal", 8)):
            for number in range(sources):
                (self.directory / f"{target}{number}.cc").touch()
        first, _ = self.progress_after_two_minutes("build")
        self.assertIn(first, [  # either batch may end first
            "[######........................] step 1 of 2, 2:00, about 9 min left",
            "[########################......] step 1 of 2, 2:00, about 1 min left"])

    def test_the_last_step_fills_the_bar_whatever_was_planned(self):
        for planned in (0, 3):
            output = "planned Linking\n" * planned + "[1/1] Linking"
            self.assertEqual(self.progress_after_two_minutes(f"echo '{output}'"), [
                "[##############################] step 1 of 1, 2:00"])


if __name__ == "__main__":
    unittest.main()
