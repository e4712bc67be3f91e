"""How scripts/test chooses tests, and how it and .ci/run add up results."""

import re
import subprocess
import tempfile
import unittest
from pathlib import Path

PARTS = Path(__file__).resolve().parents[2] / "scripts/test.d"


class TestScript(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def bash(self, part, script, *arguments):
        command = ["bash", "-c", f'set -uo pipefail; source "$0"; {script}', PARTS / part]
        return subprocess.run([*command, *arguments], cwd=self.directory, capture_output=True,
                              text=True, timeout=60, check=False)

    def chosen_tests(self, left_out):
        (self.directory / "CTestTestfile.cmake").write_text("".join(
            f"add_test(t{n} true)\nset_tests_properties(t{n} PROPERTIES LABELS l{n % 2})\n"
            for n in range(1, 31)))
        script = 'chosen=$(ctest -N -L l0 | tests_except "$1") && ctest -I "$chosen"'
        result = self.bash("selection.sh", script, left_out)
        return result.returncode, list(map(int, re.findall(r"Start +\d+: t(\d+)", result.stdout)))

    def test_any_number_of_groups_leaves_tests_out(self):
        left_out = "|".join(f"^t({n}|x)$" for n in range(3, 27))
        self.assertEqual(self.chosen_tests(left_out), (0, [2, 28, 30]))

    def test_an_empty_pattern_leaves_nothing_out(self):
        self.assertEqual(self.chosen_tests(""), (0, list(range(2, 31, 2))))

    def test_an_invalid_pattern_runs_nothing_and_fails(self):
        self.assertEqual(self.chosen_tests("t(2"), (1, []))

    def totals(self, *parts):
        script = 'for part; do run part sh -c "$part"; done; finish'
        result = self.bash("totals.sh", script, *parts)
        return result.returncode, result.stdout.splitlines()[-1]

    def test_the_last_line_adds_up_the_parts(self):
        first = "echo 1 passed, 0 failed; echo 7 passed, 0 failed"
        self.assertEqual(self.totals(first, "echo 5 passed, 0 failed, 1 skipped"),
                         (0, "12 passed, 0 failed, 1 skipped"))
        self.assertEqual(self.totals("echo 3 passed, 2 failed; exit 1", first),
                         (1, "10 passed, 2 failed, 0 skipped"))
        self.assertEqual(self.totals(first, "exit 1"), (1, "7 passed, 1 failed, 0 skipped"))

    def test_a_skip_is_named_with_its_reason_and_fails_unless_it_is_expected(self):
        (self.directory / "CTestTestfile.cmake").write_text(
            'add_test(runs true)\nadd_test(lacks sh -c "echo no tool; exit 77")\n'
            'set_tests_properties(lacks PROPERTIES SKIP_RETURN_CODE 77)\n')
        part = f"ctest --output-junit junit.xml && python3 '{PARTS}/skips.py' junit.xml"
        for expected, status, totals in (("lacks", 0, "1 passed, 0 failed, 1 skipped"),
                                         ("lack", 1, "1 passed, 1 failed, 0 skipped")):
            (self.directory / "list").write_text(f"# a comment\n\n{expected}\n")
            result = self.bash("totals.sh", 'run part sh -c "$1"; expect_skips list; finish', part)
            self.assertEqual((result.returncode, result.stdout.splitlines()[-2:]),
                             (status, ["skipped lacks: no tool", totals]))

    def test_a_missing_list_of_expected_skips_fails(self):
        script = "run part echo 1 passed, 0 failed; expect_skips list; finish"
        result = self.bash("totals.sh", script)
        self.assertEqual((result.returncode, result.stdout.splitlines()[-1]),
                         (1, "1 passed, 1 failed, 0 skipped"))

    def test_a_skip_by_output_is_counted_too_and_its_name_becomes_one_word(self):
        (self.directory / "CTestTestfile.cmake").write_text(
            'add_test(runs true)\nadd_test("A.B/(1, 2)" echo no tool)\n'
            'set_tests_properties("A.B/(1, 2)" PROPERTIES SKIP_REGULAR_EXPRESSION tool)\n')
        part = f"ctest --output-junit junit.xml && python3 '{PARTS}/skips.py' junit.xml"
        result = self.bash("totals.sh", 'run part sh -c "$1"; finish', part)
        self.assertEqual(result.stdout.splitlines()[-2:],
                         ["skipped A.B/(1,_2): no tool", "1 passed, 0 failed, 1 skipped"])

    def test_the_suite_redis_names_and_counts_each_wanted_test_that_it_cannot_run(self):
        (self.directory / "part.py").write_text("""
from harness.report import Report
report = Report(left_out="long")
with report.group("new/", "no library"):
    report.wants_any(["a", "b", "long"])
    report.run("a", lambda: "it has run")
report.skip(["c", "long"], "no server")
report.run("d", lambda: None)
raise SystemExit(report.finish())
""")
        result = self.bash("totals.sh", 'PYTHONPATH=$1 run part python3 -B part.py; finish',
                           PARTS.parents[1] / "redis-tests")
        self.assertEqual((result.returncode, result.stdout.splitlines()[-4:]),
                         (0, ["skipped c: no server", "skipped new/a: no library",
                              "skipped new/b: no library", "1 passed, 0 failed, 3 skipped"]))


if __name__ == "__main__":
    unittest.main()
