"""The processes of one application.

Its program takes numbered steps until its input is closed, then verifies them and ends. From the
environment it has two nodes (FIRST_URL to write or enqueue, SECOND_URL to read or work), the path
of its LEDGER, and whether these OWN_NODES_DIE. It is not told whether another node dies.
"""

import contextlib
import math
import os
import signal
import subprocess
from pathlib import Path
from string import Template
from typing import Dict, List, Optional, Sequence

from applications.catalog import Application
from applications.promises import Ledger
from harness.processes import spawn
from harness.servers import Endpoint

PROGRAMS = Path(__file__).resolve().parent / "programs"
# So many new steps between two events, so that each event finds the application at work.
PROGRESS = 10


def kill_with_children(process: subprocess.Popen) -> None:
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)
    process.wait()


class Running:
    def __init__(
        self, application: Application, nodes: Sequence[Endpoint], folder: Path, own_nodes_die: bool
    ) -> None:
        self.application = application
        self.problem: Optional[str] = None
        self.last_killed: Optional[Endpoint] = None
        self._node_of_worker = nodes[1]
        self._steps = math.inf
        self._own_nodes_die = own_nodes_die
        self._log = folder / f"{application.name}.log"
        self._ledger = folder / f"{application.name}.ledger"
        self._ledger.touch()
        self._environment = {
            **os.environ,
            "FIRST_URL": f"redis://{nodes[0].host}:{nodes[0].port}",
            "SECOND_URL": f"redis://{nodes[1].host}:{nodes[1].port}",
            "LEDGER": str(self._ledger),
            "OWN_NODES_DIE": "yes" if own_nodes_die else "no",
        }
        self._mark = self.ledger()
        self._workers: Dict[str, subprocess.Popen] = {}
        self._program = self._start(application.program)
        self._start_worker("live")

    def _start(self, command: str, queue: str = "") -> subprocess.Popen:
        words = Template(command).substitute(self._environment, QUEUE=queue).split()
        with open(self._log, "ab") as log:
            # Many interpreters start at once, and should not keep the nodes from the processor.
            return spawn(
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
            options = self.application.options_if_own_nodes_die if self._own_nodes_die else ""
            self._workers[queue] = self._start(f"{self.application.worker} {options}", queue)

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
        if not self._own_nodes_die and ledger.errors:
            self.fail(ledger.errors[:5])
        if len(ledger.accepted) >= self._steps:
            self._program.stdin.close()
        for queue, worker in self._workers.items():
            if worker.poll() is None:
                continue
            if self.application.worker_may_exit and self.last_killed == self._node_of_worker:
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

    def finish_after(self, steps: int) -> None:
        self._steps = steps
        if self._own_nodes_die:
            self._start_worker("backlog")

    def unmet(self) -> List[str]:
        problems = [] if self._program.poll() == 0 else ["the program has not ended"]
        return problems + self.application.promise.unmet(self.ledger(), self._own_nodes_die)

    def end(self) -> None:
        for process in (self._program, *self._workers.values()):
            kill_with_children(process)
