"""scripts/run builds the server with little memory, and where packages of the tests are missing.

Only configures: what is missing is hidden from CMake and from pkg-config.
"""

import pathlib
import re
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[3]

HIDING_PKG_CONFIG = """#!/bin/sh
case "$*" in *hiredis*) exit 1 ;; esac
exec pkg-config "$@"
"""

IMITATED_MACHINE = """
set(cgroup_root ${CMAKE_CURRENT_LIST_DIR}/cgroup)
function(cmake_host_system_information RESULT variable QUERY name)
  set(${variable} ${${name}} PARENT_SCOPE)
endfunction()
"""


def without(package):
    return f"-DCMAKE_DISABLE_FIND_PACKAGE_{package}=ON"


class ConfigureTest(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory(prefix="kvorum-configure-")
        self.addCleanup(directory.cleanup)
        self.build = pathlib.Path(directory.name) / "build"
        pkg_config = pathlib.Path(directory.name) / "pkg-config"
        pkg_config.write_text(HIDING_PKG_CONFIG)
        pkg_config.chmod(0o755)
        self.without_hiredis = f"-DPKG_CONFIG_EXECUTABLE={pkg_config}"

    def configure(self, *options):
        command = ["cmake", "-S", ROOT, "-B", self.build, "--preset", "release", *options]
        return subprocess.run(command, capture_output=True, text=True, check=False)

    def expect_server_without_tests(self, missing, *options):
        result = self.configure(*options)
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertIn(f"Without tests: they need {missing}\n", result.stdout)
        targets = (self.build / "build.ninja").read_text()
        self.assertIn("build kvorum-server:", targets)
        self.assertNotIn("integration_test", targets)

    def test_each_package_of_the_tests_may_be_missing(self):
        self.expect_server_without_tests("libhiredis-dev", self.without_hiredis)
        self.expect_server_without_tests("libbenchmark-dev libhiredis-dev", without("benchmark"))
        self.expect_server_without_tests(
            "libgtest-dev libgmock-dev libbenchmark-dev libhiredis-dev", without("GTest")
        )

    def test_tests_that_were_asked_for_name_what_is_missing(self):
        result = self.configure("-DBUILD_TESTING=ON", self.without_hiredis)
        self.assertNotEqual(result.returncode, 0)
        self.assertIn("The tests need libhiredis-dev", result.stderr)
        # scripts/run drops the options that scripts/test has set.
        self.expect_server_without_tests("libhiredis-dev", "-UBUILD_TESTING")

    def compilers(self, machine_mib, cgroup_file="memory.max", limit="max"):
        machine = self.build.with_name("machine.cmake")
        machine.write_text(f"set(TOTAL_PHYSICAL_MEMORY {machine_mib}){IMITATED_MACHINE}")
        limit_file = self.build.with_name("cgroup") / cgroup_file
        limit_file.parent.mkdir(parents=True, exist_ok=True)
        limit_file.write_text(f"{limit}\n")
        result = self.configure("-DBUILD_TESTING=OFF", f"-DCMAKE_PROJECT_INCLUDE={machine}")
        limit_file.unlink()
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertIn("pool = compilers\n", (self.build / "build.ninja").read_text())
        rules = (self.build / "CMakeFiles/rules.ninja").read_text()
        return int(re.search(r"pool compilers\n  depth = (\d+)\n", rules)[1])

    def test_a_machine_with_4_gib_runs_two_compilers(self):
        self.assertEqual(self.compilers(3900), 2)
        self.assertEqual(self.compilers(3900, "memory/memory.limit_in_bytes", 2**63 - 4096), 2)

    def test_a_container_runs_the_compilers_that_its_limit_holds(self):
        self.assertEqual(self.compilers(64000, "memory.max", 3 * 2**30), 1)
        self.assertEqual(self.compilers(64000, "memory/memory.limit_in_bytes", 2**29), 1)

    def test_kvorum_flatten_is_empty_with_lto(self):
        for profile, expected in (("", "__attribute__((flatten))"), ("generate", "")):
            result = self.configure("-DBUILD_TESTING=OFF", f"-DKVORUM_PROFILE={profile}")
            self.assertEqual(result.returncode, 0, result.stderr)
            defines = set(re.findall(r"-DKVORUM_\w+", (self.build / "build.ninja").read_text()))
            expanded = subprocess.check_output(
                ["cpp", "-P", *defines, "-include", ROOT / "base/flatten.h"],
                input="KVORUM_FLATTEN", text=True)
            self.assertEqual(expanded.strip(), expected)


if __name__ == "__main__":
    unittest.main()
