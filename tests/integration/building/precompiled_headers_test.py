"""ccache never gives a build stale precompiled headers. Uses a project of one source."""

import os
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]

PROJECT = f"""cmake_minimum_required(VERSION 4.4)
project(sample CXX)
set(CMAKE_BUILD_TYPE Release)
include("{ROOT}/cmake/KvorumCcache.cmake")
include("{ROOT}/cmake/KvorumTargets.cmake")
add_executable(sample main.cc)
kvorum_precompile(headers -O3 HEADERS value.h FOR sample)
target_include_directories(sample PRIVATE .)
"""


class PrecompiledHeadersTest(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def build(self, checkout, macro, constant):
        """Returns the sum, as the program computes it."""
        source = self.directory / checkout
        source.mkdir(exist_ok=True)
        (source / "CMakeLists.txt").write_text(PROJECT)
        (source / "main.cc").write_text('#include "value.h"\nint main() { return MACRO + kValue; }')
        (source / "value.h").write_text(
            f"#pragma once\n#define MACRO {macro}\nconstexpr int kValue = {constant};\n")
        environment = {**os.environ, "CCACHE_DIR": str(self.directory / "cache")}
        subprocess.run(["cmake", "-G", "Ninja", "-B", "build"], cwd=source, check=True)
        time.sleep(1.1)  # ccache stores nothing that rests on a file of this second
        subprocess.run(["cmake", "--build", "build"], cwd=source, env=environment, check=True)
        return subprocess.run([source / "build/sample"]).returncode

    def test_each_checkout_gets_its_own_headers(self):
        for checkout, macro, constant in (("first", 1, 10), ("second", 2, 10), ("first", 1, 20),
                                          ("third", 1, 10), ("third", 1, 30)):
            self.assertEqual(self.build(checkout, macro, constant), macro + constant)
        counters = subprocess.check_output(
            ["ccache", "--dir", self.directory / "cache", "--print-stats"], text=True)
        self.assertRegex(counters, r"direct_cache_hit\t[1-9]")  # the checkouts shared entries


if __name__ == "__main__":
    unittest.main()
