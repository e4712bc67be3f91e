"""A running program of programs/, with the manual's blocks filled in."""

import contextlib
import os
import re
import select
import subprocess
from pathlib import Path
from typing import Sequence

from cluster.probes import PATIENCE_S, Wrong
from harness.altering_proxy import AlteringProxy
from harness.processes import spawn
from harness.servers import Endpoint
from manual import pages, production

PROGRAMS = Path(__file__).resolve().parent / "programs"


def build_go(source: Path) -> Path:
    """Debian has only go-redis 5. The snippet marks the line that it does not understand."""
    source.write_text(re.sub(r".*// omit in version 5\n", "", source.read_text()))
    environment = {**os.environ, "GO111MODULE": "off", "GOPATH": "/usr/share/gocode"}
    subprocess.run(["go", "build", source.name], cwd=source.parent, env=environment, check=True)
    return source.with_suffix("")


class Program:
    """Connects to `ports`. Several copies of one program need different names."""

    def __init__(
        self,
        name: str,
        command: str,
        ports: Sequence[int],
        folder: Path,
        cleanup: contextlib.ExitStack,
        *arguments: str,
    ) -> None:
        self.name = name
        *interpreter, file = command.split()
        source = folder / (re.sub(r"\W", "_", name) + "_" + file)
        source.write_text(pages.on_loopback(pages.filled_in(PROGRAMS / file), *ports))
        self._log = source.with_suffix(".log")
        self._process = spawn(
            [build_go(source)] if interpreter == ["go"] else [*interpreter, source, *arguments],
            cwd=folder,
            env={**os.environ, "PASSWORD": production.password_of("shop")},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=cleanup.enter_context(self._log.open("w")),
            bufsize=0,
        )
        cleanup.callback(self._process.wait)
        cleanup.callback(self._process.kill)

    def key(self, counter: str) -> str:
        return f"shop:{self.name}:{counter}"

    def increment(self, counter: str) -> None:
        self.send(self.key(counter))

    def send(self, line: str) -> None:
        self.check_alive()
        self._process.stdin.write(f"{line}\n".encode())

    def check_alive(self) -> None:
        if (code := self._process.poll()) is not None:
            raise Wrong(f"{self.name} exited with code {code}\n{self.log_tail()}")

    def wait_for_exit(self) -> int:
        return self._process.wait(PATIENCE_S)

    def log(self) -> str:
        return self._log.read_text()

    def log_tail(self) -> str:
        return self.log()[-1500:]

    def has_result(self, timeout_s: float = 0) -> bool:
        return bool(select.select([self._process.stdout], [], [], timeout_s)[0])

    def result(self) -> str:
        if not self.has_result(PATIENCE_S) or not (line := self._process.stdout.readline()):
            raise Wrong(f"{self.name} printed nothing\n{self.log_tail()}")
        return line.decode().strip()


class Client(Program):
    """One program, behind a proxy that can close its connection in place of the next reply."""

    def __init__(
        self, name: str, command: str, node: Endpoint, folder: Path, cleanup: contextlib.ExitStack
    ) -> None:
        self.drop_next_reply = False
        proxy = cleanup.enter_context(AlteringProxy(node, self._alter))
        super().__init__(name, command, [proxy.endpoint.port], folder, cleanup)

    def _alter(self, data: bytes) -> bytes:
        if self.drop_next_reply:
            self.drop_next_reply = False
            raise ConnectionResetError()
        return data
