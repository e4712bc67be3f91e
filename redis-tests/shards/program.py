"""A client program that runs beside a test, and prints a line for each result."""

import contextlib
import signal
import subprocess
import tempfile
from pathlib import Path

from harness.processes import spawn
from harness.servers import ServerFailure

PROGRAMS = Path(__file__).resolve().parent / "programs"


class Program:
    def __init__(self, command: str, cleanup: contextlib.ExitStack) -> None:
        folder = Path(cleanup.enter_context(tempfile.TemporaryDirectory()))
        self._output, self._log = folder / "output", folder / "log"
        self._command, self._cleanup = command.split(), cleanup
        self._start()

    def _start(self) -> None:
        with self._output.open("ab") as output, self._log.open("ab") as log:
            self._process = spawn(
                self._command, cwd=PROGRAMS, stdin=subprocess.PIPE, stdout=output, stderr=log
            )
        self._cleanup.enter_context(self._process)
        self._cleanup.callback(self._process.kill)

    def lines(self) -> list[str]:
        """The complete lines so far. A crash is a result too, and the program is started again:
        phpredis 5.3 crashes when a Valkey master hands over."""
        if self._process.poll() == -signal.SIGSEGV:
            with self._output.open("a") as output:
                output.write("segmentation fault\n")
            self._start()
        if (code := self._process.returncode) is not None:
            last = self._output.read_text()[-200:] + self._log.read_text()[-900:]
            raise ServerFailure(f"{self._process.args!r} has ended with code {code}:\n{last}")
        return self._output.read_text().split("\n")[:-1]

    def send(self, line: str) -> None:
        assert self._process.stdin is not None
        self._process.stdin.write(f"{line}\n".encode())
        self._process.stdin.flush()
