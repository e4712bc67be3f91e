"""Regions of our own on loopback, whose nodes and links can be stopped and started again."""

import contextlib
import os
import select
import shlex
import signal
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Any, Callable, Dict, List, Optional, Sequence, Tuple, TypeVar

from harness.processes import spawn
from harness.resp import AGGREGATE_KINDS, BULK_KINDS, LINE_KINDS, Reply
from harness.servers import START_TIMEOUT_S, STOP_TIMEOUT_S, Endpoint, ServerFailure, free_port

T = TypeVar("T")
SECRET = "only-the-regions-know-this"


class Refused(Exception):
    """An error reply."""


def value_of(reply: Reply) -> Any:
    """Bytes, an integer, None or a list of such. Raises Refused, or ConnectionError."""
    if reply.is_error:
        raise Refused(reply.body.decode(errors="replace"))
    if reply.kind not in LINE_KINDS + BULK_KINDS + AGGREGATE_KINDS:
        raise ConnectionError(reply.show())
    if reply.is_aggregate:
        return [value_of(child) for child in reply.children()]
    return reply.integer() if reply.kind == b":" else reply.body


def as_map(flat: Sequence[Any]) -> Dict[str, Any]:
    return {name.decode(): value for name, value in zip(flat[::2], flat[1::2])}


def wait_for(condition: Callable[[], T], what: str, timeout_s: float = START_TIMEOUT_S) -> T:
    """The first result that is true. An error reply or a lost connection counts as false."""
    deadline = time.monotonic() + timeout_s
    while True:
        try:
            if result := condition():
                return result
            last = repr(result)
        except (Refused, OSError) as error:
            last = repr(error)
        if time.monotonic() > deadline:
            raise ServerFailure(f"not within {timeout_s:.0f} s: {what} (last: {last})")
        time.sleep(0.02)


class Node:
    def __init__(self, command_template: str, directory: Path) -> None:
        self.endpoint = Endpoint("127.0.0.1", free_port())
        self.port = self.endpoint.port
        self.name = directory.name
        self.command = [word.replace("{port}", str(self.port)).replace("{dir}", str(directory))
                        for word in shlex.split(command_template)]
        self.environment: Dict[str, str] = {}
        self.process: Optional[subprocess.Popen] = None  # None: it was stopped or killed
        self._log = directory.with_suffix(".log")

    def add_config_file(self) -> None:
        """An empty one, for CONFIG REWRITE. It outlasts the data directory."""
        path = self._log.with_suffix(".toml")
        path.touch()
        self.command += ["--config", str(path)]

    def save_options(self, *names_and_values: Any) -> None:
        self.ask_all(("CONFIG", "SET", *names_and_values), ("CONFIG", "REWRITE"))

    def start(self) -> None:
        with open(self._log, "ab") as log:
            self.process = spawn(self.command, stdin=subprocess.DEVNULL, stdout=log,
                                 stderr=log, env={**os.environ, **self.environment})

    def check_alive(self) -> None:
        if self.process is not None and self.process.poll() is not None:
            raise ServerFailure(f"{self.name} has ended with code {self.process.returncode}")

    def stop(self) -> None:
        """SIGTERM; anything but a clean end is a failure."""
        self.process.terminate()
        if self.process.wait(STOP_TIMEOUT_S) != 0:
            self.check_alive()
        self.process = None

    def kill(self) -> None:
        if self.process is not None:
            self.process.kill()
            self.process.wait()
        self.process = None

    def log(self) -> str:
        """A thread writes it, so a line may come after the reply that shows the same event."""
        return self._log.read_text(errors="replace") if self._log.exists() else ""

    def wait_for_line(self, text: str) -> int:
        """Returns how often the log has `text` by then."""
        return wait_for(lambda: self.log().count(text), f"{self.name} logs {text}")

    def ask_all(self, *commands: Sequence[Any]) -> List[Any]:
        """One after the other, on a new connection; see value_of()."""
        self.check_alive()
        with contextlib.closing(self.endpoint.connect()) as connection:
            return [value_of(connection.command(*command)) for command in commands]

    def ask(self, *words: Any) -> Any:
        return self.ask_all(words)[0]

    def info(self, section: str = "regions") -> Dict[str, str]:
        lines = self.ask("INFO", section).decode(errors="replace").splitlines()
        return dict(line.split(":", 1) for line in lines if ":" in line)


class Region:
    def __init__(self, name: str, nodes: List[Node], secret: str = "of the cluster") -> None:
        """With an empty `secret`, the nodes get no flag for it."""
        self.name = name
        self.nodes = nodes
        if len(nodes) > 1:
            peers = ",".join(f"{i}=127.0.0.1:{node.port}" for i, node in enumerate(nodes, 1))
            for i, node in enumerate(nodes, 1):
                if secret and "--cluster-secret" not in node.command:
                    node.command += ["--cluster-secret", secret]
                node.command += ["--id", str(i), "--cluster-id", name, "--peers", peers]

    def add_flags(self, *flags: str) -> None:
        for node in self.nodes:
            node.command += flags

    def start(self) -> None:
        for node in self.nodes:
            if node.process is None:
                node.start()

    def leader(self) -> Node:
        """Waits until there is one."""
        def leaders() -> List[Node]:
            return [node for node in self.nodes
                    if node.process and node.info("quorum").get("node_role") == "leader"]

        return wait_for(leaders, f"{self.name} has a leader")[0]

    def ask(self, *words: Any) -> Any:
        """At the last node that runs, whatever its role."""
        return [node for node in self.nodes if node.process][-1].ask(*words)

    def links(self) -> Dict[str, str]:
        """Their states, by the other region's name."""
        others = [dict(pair.split("=", 1) for pair in value.split(","))
                  for name, value in self.leader().info().items() if name[6:].isdigit()]
        return {other["name"]: other["link"] for other in others}

    def wait_until_member(self) -> None:
        for node in self.nodes:
            wait_for(lambda: node.info().get("region_state") == "member", f"{node.name} has joined")


class Link:
    """A kvorum_link_proxy in front of all nodes of a region, for one other region."""

    def __init__(self, program: str, target_ports: Sequence[int], delay_ms: int) -> None:
        self.ports = [free_port() for _ in target_ports]
        routes = [str(port) for route in zip(self.ports, target_ports) for port in route]
        self._command = [program, str(delay_ms), *routes]
        self._process: Optional[subprocess.Popen] = None

    def heal(self) -> None:
        if self._process is not None:
            self._process.send_signal(signal.SIGCONT)
            return
        self._process = spawn(self._command, stdout=subprocess.PIPE)
        with self._process.stdout as output:
            if not select.select([output], [], [], START_TIMEOUT_S)[0] or not output.readline():
                raise ServerFailure(f"does not listen: {shlex.join(self._command)}")

    def cut(self) -> None:
        """Connections end, and what was under way is lost."""
        if self._process is not None:
            self._process.kill()
            self._process.wait()
        self._process = None

    def silence(self) -> None:
        """Connections stay open, and nothing arrives until it is healed."""
        self._process.send_signal(signal.SIGSTOP)


class Regions(contextlib.ExitStack):
    """A mesh: each region dials those that were added before it. With `proxy`, the path of
    kvorum_link_proxy, each pair has a Link. A failure carries the ends of all logs as a note."""

    def __init__(self, command_template: str, proxy: Optional[str] = None,
                 directory: Optional[Path] = None) -> None:
        super().__init__()
        self._template = command_template
        self._proxy = proxy
        self.directory = directory or Path(
            self.enter_context(tempfile.TemporaryDirectory(prefix="kvorum-regions-")))
        self.all: List[Region] = []
        self.links: Dict[Tuple[str, str], Link] = {}

    def __exit__(self, kind: Any, error: Optional[BaseException], trace: Any) -> bool:
        if error is not None:
            error.add_note(self.log_tails())
        return super().__exit__(kind, error, trace)

    def nodes(self) -> List[Node]:
        return [node for region in self.all for node in region.nodes]

    def log_tails(self, lines: int = 6) -> str:
        return "\n".join(f"{node.name}: {line}" for node in self.nodes()
                         for line in node.log().splitlines()[-lines:])

    def add_cluster(self, name: str, size: int = 1) -> Region:
        """Not started, and without any option of regions."""
        nodes = [Node(self._template, self.directory / f"{name}-{i + 1}") for i in range(size)]
        for node in nodes:
            self.callback(node.kill)
        self.all.append(Region(name, nodes))
        return self.all[-1]

    def add(self, name: str, size: int = 1, delay_ms: int = 0) -> Region:
        """Not started. All but the first join by themselves."""
        routes = [self._route(name, earlier, delay_ms) for earlier in self.all]
        region = self.add_cluster(name, size)
        region.add_flags("--region-name", name, "--region-secret", SECRET)
        if routes:
            region.add_flags("--region-join", routes[0], "--region-sources", ",".join(routes))
        return region

    def _route(self, name: str, target: Region, delay_ms: int) -> str:
        ports = [node.port for node in target.nodes]
        if self._proxy:
            link = self.links[name, target.name] = Link(self._proxy, ports, delay_ms)
            self.callback(link.cut)
            link.heal()
            ports = link.ports
        return ",".join(f"127.0.0.1:{port}" for port in ports)

    def links_of(self, region: Region) -> List[Link]:
        return [link for names, link in self.links.items() if region.name in names]

    def form(self, shared: Optional[str] = "ALL") -> None:
        """Starts all, and waits until they are members. The first is the primary."""
        first, *others = self.all
        first.start()
        wait_for(lambda: first.leader().ask("PING"), f"{first.name} serves")
        first.ask("REGION", "CREATE")
        if shared is not None:
            first.ask("REGION", "SHARE", shared)
        for region in others:
            region.start()
        for region in self.all:
            region.wait_until_member()
        self.settle()

    def settle(self) -> None:
        """Waits until each region shows all that the others have now."""
        others = len(self.all) - 1
        for region in self.all:
            wait_for(lambda: region.ask("REGION", "WAIT", others, 1000) == others,
                     f"all have the writes of {region.name}")
        for region in self.all:
            wait_for(lambda: region.leader().info()["region_merging"] == "0",
                     f"{region.name} has merged")

    def digests(self) -> Dict[str, bytes]:
        return {region.name: region.ask("REGION", "DIGEST") for region in self.all}
