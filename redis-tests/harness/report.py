"""One line per test, the details of a failure under it, and the totals."""

import multiprocessing
import os
import re
import sys
import time
from typing import Callable, Dict, Iterable, List, Optional, Tuple

# Returns its problem or raises.
Test = Callable[[], Optional[str]]


def problem_and_seconds(test: Test) -> Tuple[Optional[str], float]:
    start = time.monotonic()
    try:
        problem = test()
    except Exception as error:  # pylint: disable=broad-except
        problem = f"{type(error).__name__}: {error}"
    return problem, time.monotonic() - start


class Report:
    def __init__(self, only: Optional[str] = None, left_out: Optional[str] = None) -> None:
        self._only = only
        self._left_out = left_out
        self.passed = 0
        self.failed: List[str] = []

    def wants(self, name: str) -> bool:
        if self._left_out and re.search(self._left_out, name):
            return False
        return self._only is None or self._only in name

    def wants_any(self, names: Iterable[str]) -> bool:
        return any(self.wants(name) for name in names)

    def add(self, name: str, problem: Optional[str], seconds: Optional[float] = None) -> None:
        """Counts one test. `problem` is None for a pass, else the text shown under the line."""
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
            self.add(name, *problem_and_seconds(test))

    def run_side_by_side(self, tests: Dict[str, Test]) -> None:
        """For tests that share nothing and often wait for a reply: two run on each core."""
        wanted = {name: test for name, test in tests.items() if self.wants(name)}
        if not wanted:
            return
        processes = min(len(wanted), 2 * len(os.sched_getaffinity(0)))
        with multiprocessing.get_context("fork").Pool(processes) as pool:
            for name, outcome in zip(wanted, pool.imap(problem_and_seconds, wanted.values())):
                self.add(name, *outcome)
            pool.close()
            pool.join()

    def finish(self) -> int:
        """Prints the totals; returns the exit code."""
        if not self.passed and not self.failed:
            print(f"no test has {self._only!r} in its name")
            return 2
        for name in self.failed:
            print(f"failed: {name}")
        print(f"{self.passed} passed, {len(self.failed)} failed")
        return 1 if self.failed else 0
