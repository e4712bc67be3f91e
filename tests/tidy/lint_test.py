#!/usr/bin/env python3
"""Plants a finding for each linter in a small tree, which has the repository's settings."""

import json
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
EXEMPT = "tests/tidy/lint_exempt.txt"
CLEAN = {
    "base/a.h": "#pragma once\nstruct Size {\n  int bytes;\n};\n",
    "base/a.cc": '#include "base/a.h"\nint bytes_of(Size size) { return size.bytes; }\n',
    "base/b.cc": "int two() { return 2; }\n",
    "scripts/a": '#!/bin/sh\necho "$1"\n',
    "scripts/b": "#!/usr/bin/python3\nimport c\n\nprint(c.twice(1))\n",
    "scripts/c.py": "def twice(number: int) -> int:\n    return 2 * number\n",
    "tests/d.py": "def no_types(number):\n    return number\n",
    EXEMPT: "",
}


class Lint(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.check_out("one")

    def check_out(self, name):
        self.root = self.folder / name
        commands = [
            {"file": f"{self.root}/{path}",
             "command": f"c++ -I{self.root} -std=c++23 -o base.dir/{path}.o -c {self.root}/{path}"}
            for path in CLEAN if path.endswith(".cc")
        ]
        self.write({**CLEAN, "build/release/compile_commands.json": json.dumps(commands)})
        for settings in (".clang-tidy", ".flake8", "mypy.ini"):
            shutil.copy(HERE.parents[1] / settings, self.root)

    def write(self, texts):
        for path, text in texts.items():
            (self.root / path).parent.mkdir(parents=True, exist_ok=True)
            (self.root / path).write_text(text, encoding="utf-8")

    def expect(self, linter, status, text):
        options = ["--root", self.root, "--cache", self.folder / "cache"]
        run = subprocess.run([sys.executable, HERE / "lint.py", *options, linter],
                             capture_output=True, text=True)
        self.assertEqual(run.returncode, status, run.stdout + run.stderr)
        self.assertIn(text, run.stdout)

    def expect_found_unless_exempt(self, linter, path, text, finding):
        self.write({path: text})
        self.expect(linter, 1, finding)
        self.expect(linter, 1, "1 checked, FINDINGS")  # only what has passed is remembered
        self.write({EXEMPT: path + "\n"})
        self.expect(linter, 0, "0 checked, clean")

    def test_clang_tidy_in_a_source(self):
        text = "int Two() { return 2; }\n"
        self.expect_found_unless_exempt("clang-tidy", "base/b.cc", text, "base/b.cc:1:5: ")

    def test_clang_tidy_in_a_header(self):
        text = CLEAN["base/a.h"] + "struct lower_case {};\n"
        self.expect_found_unless_exempt("clang-tidy", "base/a.h", text, "base/a.h:5:8: ")

    def test_shellcheck(self):
        self.expect_found_unless_exempt("shellcheck", "scripts/a", "#!/bin/sh\necho $1\n", "SC2086")

    def test_flake8_reads_tests_too(self):
        self.expect_found_unless_exempt("flake8", "tests/d.py", "import os\n", "F401")

    def test_mypy_demands_types_and_follows_imports(self):
        self.expect("mypy", 0, "2 files, 2 checked")
        self.write({"scripts/c.py": "def twice(word: str) -> str:\n    return 2 * word\n"})
        self.expect("mypy", 1, "scripts/b:4: ")
        self.write({"scripts/c.py": "def twice(number):\n    return 2 * number\n"})
        self.expect("mypy", 1, "no-untyped-def")

    def test_a_file_is_checked_again_only_if_it_or_a_header_or_a_setting_changes(self):
        self.expect("clang-tidy", 0, "3 files, 3 checked")
        self.check_out("another")
        self.expect("clang-tidy", 0, "3 files, 0 checked")
        self.write({"base/a.h": CLEAN["base/a.h"].replace("};", "  Size(const Size&);\n};")})
        self.expect("clang-tidy", 1, "performance-unnecessary-value-param")
        self.write({**CLEAN, ".clang-tidy": "Checks: modernize-use-trailing-return-type\n"})
        self.expect("clang-tidy", 1, "3 checked")

    def test_nothing_passes_beside_a_file_that_does_not_compile(self):
        self.write({"base/b.cc": "int two(\n"})
        self.expect("clang-tidy", 1, "3 checked")
        self.expect("clang-tidy", 1, "3 checked")


if __name__ == "__main__":
    unittest.main()
