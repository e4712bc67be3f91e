"""Runs one test within a time limit, in this process or in one of its own."""

import contextlib
import multiprocessing
import os
import signal
import time
import traceback
from typing import Callable, Iterator, Optional, Tuple

from harness.processes import end_with

# Returns its problem or raises.
Test = Callable[[], Optional[str]]

TIMEOUT_S = 600.0


class TimeIsUp(BaseException):
    """Not an Exception, so that a test's retry loop does not catch it."""


@contextlib.contextmanager
def time_limit(timeout_s: float) -> Iterator[None]:
    """Raises TimeIsUp in the main thread, and again after each further `timeout_s`: a test may
    also hang while it cleans up."""

    def interrupt(_number: int, frame) -> None:
        where = "".join(traceback.format_stack(frame, limit=6))
        raise TimeIsUp(f"no result within {timeout_s:g} s, at:\n{where}")

    handler = signal.signal(signal.SIGALRM, interrupt)
    outer = signal.setitimer(signal.ITIMER_REAL, timeout_s, timeout_s)
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_REAL, *outer)
        signal.signal(signal.SIGALRM, handler)


def problem_and_seconds(test: Test, timeout_s: float) -> Tuple[Optional[str], float]:
    start = time.monotonic()
    try:
        with time_limit(timeout_s):
            problem = test()
    except (Exception, TimeIsUp) as error:  # pylint: disable=broad-except
        problem = f"{type(error).__name__}: {error}"
    return problem, time.monotonic() - start


class ForkedTest:
    """`pipe` becomes readable when the test has ended or its process has died."""

    def __init__(self, test: Test, timeout_s: float) -> None:
        context, parent = multiprocessing.get_context("fork"), os.getpid()
        self.pipe, sender = context.Pipe(duplex=False)

        def run() -> None:
            end_with(parent)
            sender.send(problem_and_seconds(test, timeout_s))

        self._process = context.Process(target=run, daemon=True)
        self._process.start()
        sender.close()
        self._deadline = time.monotonic() + 3 * timeout_s  # it was interrupted twice by then

    def is_over(self) -> bool:
        return self.pipe.poll() or time.monotonic() > self._deadline

    def finish(self) -> Tuple[Optional[str], Optional[float]]:
        """Ends the process; returns the problem and the seconds."""
        try:
            return self.pipe.recv() if self.pipe.poll() else ("it cannot be interrupted", None)
        except EOFError:
            return "its process has died", None
        finally:
            self._process.kill()
            self._process.join()
            self.pipe.close()
