"""The processes of one application.

Its program takes numbered steps until its input is closed, then verifies them and ends. From the
environment it has two nodes (FIRST_URL to write or enqueue, SECOND_URL to read or work), the path
of its LEDGER, and whether there will be FAILOVERS.
"""

import contextlib
import os
import signal
import subprocess
from pathlib import Path
from string import Template
from typing import Dict, List, Optional, Sequence

from applications.catalog import Application
from applications.promises import Ledger
from harness.servers import Endpoint

PROGRAMS = Path(__file__).resolve().parent / "programs"
# So many new steps between two events, so that each event finds the application at work.
PROGRESS = 10
STEPS = 30  # in all, where there are no failovers


def kill_with_children(process: subprocess.Popen) -> None:
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)
    process.wait()


class Running:
    def __init__(
        self, application: Application, nodes: Sequence[Endpoint], folder: Path, failovers: bool
    ) -> None:
        self.application = application
        self.problem: Optional[str] = None
        self._failovers = failovers
        self._log = folder / f"{application.name}.log"
        self._ledger = folder / f"{application.name}.ledger"
        self._ledger.touch()
        self._environment = {
            **os.environ,
            "FIRST_URL": f"redis://{nodes[0].host}:{nodes[0].port}",
            "SECOND_URL": f"redis://{nodes[1].host}:{nodes[1].port}",
            "LEDGER": str(self._ledger),
            "FAILOVERS": "yes" if failovers else "no",
        }
        self._mark = self.ledger()
        self._workers: Dict[str, subprocess.Popen] = {}
        self._program = self._start(application.program)
        self._start_worker("live")

    def _start(self, command: str, queue: str = "") -> subprocess.Popen:
        words = Template(command).substitute(self._environment, QUEUE=queue).split()
        with open(self._log, "ab") as log:
            # Many interpreters start at once, and should not keep the nodes from the processor.
            return subprocess.Popen(
                ["nice", "-n", "5", *words],
                cwd=PROGRAMS,
                env=self._environment,
                stdin=subprocess.PIPE,
                stdout=log,
                stderr=subprocess.STDOUT,
                process_group=0,
            )

    def _start_worker(self, queue: str) -> None:
        if self.application.worker:
            self._workers[queue] = self._start(self.application.worker, queue)

    def ledger(self) -> Ledger:
        return Ledger(self._ledger.read_text())

    def fail(self, problems: List[str]) -> None:
        errors = [f"last error: {error}" for error in self.ledger().errors[-1:]]
        log = self._log.read_text(errors="replace").splitlines()[-20:]
        self.problem = self.problem or "\n".join(problems + errors + log)

    def supervise(self) -> None:
        if self._program.poll():
            self.fail([f"the program ended with code {self._program.returncode}"])
        ledger = self.ledger()
        if ledger.wrong:
            self.fail(ledger.wrong[:5])
        if not self._failovers and ledger.errors:
            self.fail(ledger.errors[:5])
        if not self._failovers and len(ledger.accepted) >= STEPS:
            self._program.stdin.close()
        for queue, worker in self._workers.items():
            if worker.poll() is None:
                continue
            if self._failovers and self.application.worker_exits_on_errors:
                kill_with_children(worker)
                self._start_worker(queue)
            else:
                self.fail([f"the worker ended with code {worker.returncode}"])

    def mark_progress(self) -> None:
        self._mark = self.ledger()

    def lacks_progress(self) -> List[str]:
        ledger = self.ledger()
        accepted, done = ledger.accepted - self._mark.accepted, ledger.done - self._mark.done
        if len(accepted) >= PROGRESS and (len(done) >= PROGRESS or not self.application.delivers):
            return []
        return [f"no progress: {len(accepted)} more steps accepted, {len(done)} done"]

    def finish(self) -> None:
        self._program.stdin.close()
        self._start_worker("backlog")

    def unmet(self, leader_changes: int) -> List[str]:
        problems = [] if self._program.poll() == 0 else ["the program has not ended"]
        return problems + self.application.promise.unmet(self.ledger(), leader_changes)

    def end(self) -> None:
        for process in (self._program, *self._workers.values()):
            kill_with_children(process)
