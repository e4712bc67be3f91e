"""A test that hangs fails by name, and one that is killed leaves no server behind."""

import contextlib
import io
import os
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from harness.cluster import eventually
from harness.processes import spawn
from harness.report import Report
from harness.self_test import expect
from harness.servers import START_TIMEOUT_S, Endpoint, start_reference

# One server is started by the run itself, and one by a test in a process of its own.
KILLED_RUN = """
from harness.limits_test import Report, hang_with_server, start_reference
print(start_reference(None).endpoint.port, flush=True)
Report().run_side_by_side({"hangs": hang_with_server})
"""


def hang() -> None:
    try:
        while True:
            with contextlib.suppress(Exception):
                time.sleep(60)
    finally:
        time.sleep(600)  # its clean-up hangs too


def hang_without_signals() -> None:
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGALRM, signal.SIGTERM])
    hang()


def die() -> None:
    os.kill(os.getpid(), signal.SIGKILL)


def succeed() -> None:
    pass


def hang_with_server() -> None:
    print(start_reference(None).endpoint.port, flush=True)
    hang()


def hanging_tests_are_named() -> None:
    report, output = Report(timeout_s=0.5), io.StringIO()
    with contextlib.redirect_stdout(output):
        report.run("alone", hang)
        report.run("next", succeed)
        report.add("shared", report.problem_of(hang))
        report.run_side_by_side({"beside": hang, "deaf": hang_without_signals, "dies": die})
    expect(sorted(report.failed) == ["alone", "beside", "deaf", "dies", "shared"],
           output.getvalue())
    expect(report.passed == 1, output.getvalue())
    expect("no result within 0.5 s" in output.getvalue(), output.getvalue())


def listens(port: int) -> bool:
    with contextlib.suppress(OSError):
        Endpoint("127.0.0.1", port).connect().close()
        return True
    return False


def killed_run_leaves_no_server() -> None:
    with tempfile.TemporaryDirectory() as directory:
        with spawn([sys.executable, "-B", "-c", KILLED_RUN], cwd=Path(__file__).parents[1],
                   env={**os.environ, "TMPDIR": directory}, stdout=subprocess.PIPE) as killed:
            try:
                ports = [int(killed.stdout.readline()) for _ in range(2)]
                expect(all(map(listens, ports)), f"not all of {ports} are open")
            finally:
                killed.kill()
        eventually(lambda: not any(map(listens, ports)), "a server still runs", START_TIMEOUT_S)


def run(report: Report) -> None:
    report.run("harness/hanging-tests-are-named", hanging_tests_are_named)
    report.run("harness/killed-run-leaves-no-server", killed_run_leaves_no_server)
