"""The progress line of scripts/run."""

import subprocess
import tempfile
import unittest
from pathlib import Path

BUILD = Path(__file__).resolve().parents[2] / "scripts/run.d/build.sh"

# The glob makes Ninja check its own input before each build, as in the real project.
PROJECT = """
cmake_minimum_required(VERSION 4.4)
project(small CXX)
set(CMAKE_UNITY_BUILD ON)
set(CMAKE_UNITY_BUILD_BATCH_SIZE 0)
foreach(target program library)
  file(GLOB sources CONFIGURE_DEPENDS ${target}*.cc)
  add_library(${target} OBJECT ${sources})
endforeach()
add_custom_target(kvorum-server)
add_dependencies(kvorum-server program library)
"""
# Like the source that names the commit: every build checks it, and few change it.
UNCHANGED_SOURCE = """
add_custom_target(check COMMAND test -e commit.cc || touch commit.cc BYPRODUCTS commit.cc)
target_sources(library PRIVATE ${CMAKE_BINARY_DIR}/commit.cc)
"""
PRESETS = """{"version": 6,
  "configurePresets": [{"name": "release", "generator": "Ninja", "binaryDir": "build/release"}]}
"""


class BuildProgress(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def write_project(self, addition=""):
        (self.directory / "CMakeLists.txt").write_text(PROJECT + addition)
        (self.directory / "CMakePresets.json").write_text(PRESETS)
        for target, sources in (("program", 2), ("library", 8)):
            for number in range(sources):
                (self.directory / f"{target}{number}.cc").touch()

    def progress_after_two_minutes(self, command):
        # Once it has been unset, SECONDS stands still.
        script = ('set -euo pipefail; source "$0"; unset SECONDS; SECONDS=120; '
                  f"{command} | show_progress")
        return subprocess.check_output(["bash", "-c", script, BUILD], cwd=self.directory,
                                       text=True).splitlines()

    def test_a_step_weighs_as_much_as_its_sources(self):
        self.write_project()
        first, _ = self.progress_after_two_minutes("build")
        self.assertIn(first, [  # either batch may end first
            "[######........................] step 1 of 2, 2:00, about 9 min left",
            "[########################......] step 1 of 2, 2:00, about 1 min left"])

    def test_the_last_step_fills_the_bar_whatever_was_planned(self):
        for planned in (0, 3):
            output = "planned Linking\n" * planned + "[1/1] Linking"
            self.assertEqual(self.progress_after_two_minutes(f"echo '{output}'"), [
                "[##############################] step 1 of 1, 2:00"])

    def test_the_bar_fills_when_the_remaining_steps_are_needless(self):
        self.write_project(UNCHANGED_SOURCE)
        self.progress_after_two_minutes("build")
        self.assertEqual(self.progress_after_two_minutes("build")[-1],
                         "[##############################] step 1 of 1, 2:00")

    def test_a_failed_build_fails_and_logs_its_cause(self):
        for cause, addition in (
                ("no_such_command", "no_such_command()"),
                ("no-such-input", "set_source_files_properties(library0.cc PROPERTIES "
                                  "SKIP_UNITY_BUILD_INCLUSION ON OBJECT_DEPENDS no-such-input)"),
                ("no-such-flag", "target_compile_options(library PRIVATE -fno-such-flag)")):
            with self.subTest(cause):
                self.write_project(addition)
                # "!" demands a failure. As in scripts/run, it also turns off set -e.
                self.progress_after_two_minutes("! build 2>&1 | tee log")
                self.assertIn(cause, (self.directory / "log").read_text())

    def test_the_environment_sets_the_number_of_compilers(self):
        self.progress_after_two_minutes('cmake() { :; }; ninja() { echo "$@" >arguments; }; '
                                        "CMAKE_BUILD_PARALLEL_LEVEL=37 build")
        self.assertIn("-j 37 ", (self.directory / "arguments").read_text())


if __name__ == "__main__":
    unittest.main()
