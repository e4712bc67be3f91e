"""One line per test, the details of a failure under it, and the totals."""

import contextlib
import multiprocessing.connection
import os
import re
import sys
from typing import Dict, Iterable, Iterator, List, Optional

from harness.time_limit import TIMEOUT_S, ForkedTest, Test, problem_and_seconds


class Report:
    def __init__(
        self,
        only: Optional[str] = None,
        left_out: Optional[str] = None,
        timeout_s: float = TIMEOUT_S,
    ) -> None:
        self._timeout_s = timeout_s
        self._only = only
        self._left_out = left_out
        self._prefix = ""
        self._missing: Optional[str] = None
        self.passed = 0
        self.failed: List[str] = []
        self.skipped: Dict[str, str] = {}  # the reason for each name

    @contextlib.contextmanager
    def group(self, prefix: str, missing: Optional[str]) -> Iterator[None]:
        """Puts `prefix` before each name. If something is `missing`, no test of the group runs,
        and each that was asked for counts as skipped."""
        self._prefix, self._missing = prefix, missing
        try:
            yield
        finally:
            self._prefix, self._missing = "", None

    def wants(self, name: str) -> bool:
        name = self._prefix + name
        if self._left_out and re.search(self._left_out, name):
            return False
        if self._only is not None and self._only not in name:
            return False
        if self._missing is not None:
            self.skipped[name] = self._missing
        return self._missing is None

    def skip(self, names: Iterable[str], reason: str) -> None:
        """Counts those that the caller wants as skipped."""
        self.skipped.update({self._prefix + name: reason for name in names if self.wants(name)})

    def wants_any(self, names: Iterable[str]) -> bool:
        return any(self.wants(name) for name in names)

    def add(self, name: str, problem: Optional[str], seconds: Optional[float] = None) -> None:
        """Counts one test. `problem` is None for a pass, else the text shown under the line."""
        name = self._prefix + name
        took = "" if seconds is None else f" ({seconds:.2f} s)"
        if problem is None:
            self.passed += 1
            print(f"ok     {name}{took}")
        else:
            self.failed.append(name)
            print(f"FAILED {name}{took}")
            for line in problem.splitlines():
                print(f"       {line}")
        sys.stdout.flush()

    def run(self, name: str, test: Test) -> None:
        """Runs `test` if the caller wants it."""
        if self.wants(name):
            self.add(name, *problem_and_seconds(test, self._timeout_s))

    def problem_of(self, shared_part: Test) -> Optional[str]:
        """Runs what several tests do together, within the time limit. The caller adds them."""
        return problem_and_seconds(shared_part, self._timeout_s)[0]

    def run_side_by_side(self, tests: Dict[str, Test]) -> None:
        """For tests that share nothing and often wait for a reply: two run on each core."""
        waiting = [name for name in tests if self.wants(name)]
        running: Dict[str, ForkedTest] = {}
        while waiting or running:
            while waiting and len(running) < 2 * len(os.sched_getaffinity(0)):
                name = waiting.pop(0)
                running[name] = ForkedTest(tests[name], self._timeout_s)
            multiprocessing.connection.wait([each.pipe for each in running.values()], timeout=1)
            for name in [name for name, each in running.items() if each.is_over()]:
                self.add(name, *running.pop(name).finish())

    def finish(self) -> int:
        """Prints the totals; returns the exit code."""
        if not self.passed and not self.failed and not self.skipped:
            print(f"no test has {self._only!r} in its name")
            return 2
        for name in self.failed:
            print(f"failed: {name}")
        for name, reason in self.skipped.items():
            print(f"skipped {name}: {reason}")
        print(f"{self.passed} passed, {len(self.failed)} failed, {len(self.skipped)} skipped")
        if self.failed:
            return 1
        return 0 if self.passed else 2
