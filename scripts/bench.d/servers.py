"""The servers under test: their command lines, processes, memory and a minimal client."""

import contextlib
import copy
import ctypes
import itertools
import os
import shlex
import shutil
import signal
import socket
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Iterable

REDIS_SERVER = "/usr/bin/redis-server"
KVORUM_COMMAND = ("{build_dir}/kvorum-server --port {port} --data-dir {data_dir} --fsync {fsync} "
                  "--io-threads 1 {snapshots}")
READY_LIMIT_S = 180
STOP_LIMIT_S = 60
PIPELINE = 200
MIB = 1 << 20

# What "durability" means for redis-server and as kvorum's --fsync. `log` is for start-up: all data
# in an append-only log and nowhere else. Redis never rewrites its log here: no fork disturbs it.
REDIS_FLAGS = {
    "none": ["--appendonly", "no"],
    "always": ["--appendonly", "yes", "--appendfsync", "always"],
    "everysec": ["--appendonly", "yes", "--appendfsync", "everysec"],
    "log": ["--appendonly", "yes", "--appendfsync", "no", "--aof-use-rdb-preamble", "no"],
}
KVORUM_FSYNC = {"none": "never", "always": "always", "everysec": "everysec", "log": "never"}
KVORUM_SNAPSHOTS = {"none": "", "always": "", "everysec": "",
                    "log": "--snapshot-wal-size 0 --snapshot-interval 0"}


class BenchError(Exception):
    """A measurement that could not be made; the message is for the user."""


class ReplyError(Exception):
    """An error reply of a server."""


def encode(words: Iterable[object]) -> bytes:
    encoded = [word if isinstance(word, bytes) else str(word).encode() for word in words]
    return b"*%d\r\n" % len(encoded) + b"".join(b"$%d\r\n%s\r\n" % (len(w), w) for w in encoded)


class Client:
    """One blocking connection: command(...) returns str, int, None or a list of them."""

    def __init__(self, port, timeout_s=60):
        self._socket = socket.create_connection(("127.0.0.1", port), timeout_s)
        self._file = self._socket.makefile("rb")

    def command(self, *words):
        self._socket.sendall(encode(words))
        return self._reply()

    def pipeline(self, requests: Iterable[bytes]) -> None:
        """Sends requests that encode() has made, and drops the replies. After a ReplyError the
        connection is of no further use."""
        rest = iter(requests)
        while batch := list(itertools.islice(rest, PIPELINE)):
            self._socket.sendall(b"".join(batch))
            for _ in batch:
                self._reply()

    def exchange(self, requests: bytes, until: bytes) -> bytes:
        """Returns the replies unparsed, once they end with `until`. Parsing can take longer than
        the server does."""
        self._socket.sendall(requests)
        parts, end = [], b""
        while end != until:
            if not (more := self._file.read1()):
                raise ConnectionError("the server closed the connection")
            parts.append(more)
            end = (end + more)[-len(until):]
        return b"".join(parts)

    def _reply(self):
        line = self._file.readline()
        if not line.endswith(b"\r\n"):
            raise ConnectionError("the server closed the connection")
        kind, rest = line[:1], line[1:-2].decode()
        if kind == b"-":
            raise ReplyError(rest)
        if kind == b":":
            return int(rest)
        if kind == b"$":
            return None if rest == "-1" else self._file.read(int(rest) + 2)[:-2].decode()
        if kind == b"*":
            return [self._reply() for _ in range(int(rest))]
        return rest

    def info(self, section):
        lines = self.command("INFO", section).splitlines()
        return dict(line.split(":", 1) for line in lines if ":" in line)

    def close(self):
        self._file.close()
        self._socket.close()


def spawn(command, output):
    """A child outside our process group (Ctrl-C is ours to handle) that does not outlive us."""
    libc = ctypes.CDLL(None)
    return subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output,
                            stderr=subprocess.STDOUT if output != subprocess.PIPE else None,
                            start_new_session=True,
                            preexec_fn=lambda: libc.prctl(1, signal.SIGKILL))  # PR_SET_PDEATHSIG


def free_port():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


class Workspace:
    """A directory for everything a run writes, and the processes it started. close() ends both."""

    def __init__(self, parent):
        parent.mkdir(parents=True, exist_ok=True)
        self.path = Path(tempfile.mkdtemp(prefix="run-", dir=parent))
        self.processes = []

    def spawn(self, command, output):
        process = spawn(command, output)
        self.processes = [p for p in self.processes if p.poll() is None] + [process]
        return process

    def close(self):
        for process in reversed(self.processes):  # a load before the server it talks to
            if process.poll() is None:
                process.kill()
                process.wait()
        shutil.rmtree(self.path, ignore_errors=True)


def redis_program(template):
    """The program, if the template is one that takes Redis's flags; None for a command line."""
    if template == "redis-server":
        return Path(REDIS_SERVER)
    return template if isinstance(template, Path) else None


class Server:
    """A server process on a data directory of its own; start() and stop() may alternate.
    `template` is a command line, the word redis-server, or the Path of a peer's program."""

    PING_REPLY = "PONG"

    def __init__(self, workspace, name, template, build_dir):
        self.name = name
        self._workspace = workspace
        self._template = template
        self._build_dir = build_dir
        self.data_dir = Path(tempfile.mkdtemp(prefix=name.split()[0] + "-", dir=workspace.path))
        self.port = free_port()
        self.wait_replicas = 0  # a load waits for so many after each request
        self.wait_with = "WAIT"  # or WAITAOF
        self.replica_ports = []  # for WAITAOF: a load asks them to report their syncs
        self.timed = False  # loads report its processor time
        self.consistency = ""  # what a load's connections ask for
        self.tls_port = 0  # if it has one, loads use it
        self.more_flags = []
        self.wrapper = ()  # of the last launch
        self._process = None

    def view(self, **changes):
        """The same running server, for a load that treats it differently."""
        other = copy.copy(self)
        vars(other).update(changes)
        return other

    def _command(self, durability):
        return [*self._own_command(durability), *self.more_flags]

    def _own_command(self, durability):
        program = redis_program(self._template)
        if program:
            return [str(program), "--port", str(self.port), "--bind", "127.0.0.1", "--dir",
                    str(self.data_dir), "--save", "", "--auto-aof-rewrite-percentage", "0",
                    "--daemonize", "no", *REDIS_FLAGS[durability]]
        return shlex.split(self._template.format(
            port=self.port, data_dir=self.data_dir, fsync=KVORUM_FSYNC[durability],
            snapshots=KVORUM_SNAPSHOTS[durability], build_dir=self._build_dir))

    def start(self, durability, wrapper=()):
        """Returns the seconds from exec until PING gives PONG."""
        begin = self.launch(durability, wrapper)
        self.wait_until_ready(begin + READY_LIMIT_S)
        return time.monotonic() - begin

    def launch(self, durability, wrapper=()):
        """Returns when it was executed (time.monotonic), without waiting for it."""
        self.wrapper = wrapper
        command = [*wrapper, *self._command(durability)]
        with open(self.data_dir.with_suffix(".log"), "ab") as log:
            begin = time.monotonic()
            try:
                self._process = self._workspace.spawn(command, log)
            except OSError as error:
                raise BenchError(f"cannot start {self.name}: {error}") from error
        return begin

    def wait_until_ready(self, deadline):
        client, limit_s = None, deadline - time.monotonic()
        while time.monotonic() < deadline:
            if self._process.poll() is not None:
                raise BenchError(f"{self.name} ended with {self._process.returncode}: "
                                 f"{self._log_end()}")
            try:
                client = client or Client(self.port)
                if client.command("PING") == self.PING_REPLY:
                    client.close()
                    return
            except ReplyError:  # -LOADING
                pass
            except OSError:
                client = None
            time.sleep(0.002)
        raise BenchError(f"{self.name} is not ready after {limit_s:.0f} s: {self._log_end()}")

    def log(self) -> str:
        return self.data_dir.with_suffix(".log").read_text(errors="replace")

    def _log_end(self):
        return " | ".join(self.log().splitlines()[-3:])

    def stop(self):
        if self._process is None or self._process.poll() is not None:
            return
        self._process.terminate()
        try:
            self._process.wait(STOP_LIMIT_S)
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.wait()
            raise BenchError(f"{self.name} ignored SIGTERM for {STOP_LIMIT_S} s") from None

    def kill(self):
        self._process.kill()
        self._process.wait()

    def remove_data(self):
        shutil.rmtree(self.data_dir, ignore_errors=True)

    @property
    def pid(self):
        return self._process.pid

    def client(self):
        return Client(self.port)

    def knows(self, command: str) -> bool:
        with contextlib.closing(self.client()) as client:
            return bool(client.command("COMMAND", "INFO", command)[0])

    def cpu_s(self) -> float:
        """The processor time of all its threads, from a clock that counts nanoseconds."""
        clock = ctypes.c_int()
        if ctypes.CDLL(None).clock_getcpuclockid(self.pid, ctypes.byref(clock)) != 0:
            raise BenchError(f"{self.name} has ended: {self._log_end()}")
        return time.clock_gettime(clock.value)

    def rss_bytes(self):
        return smaps_bytes(self.pid, ("Rss",))

    def quick_rss_bytes(self):
        """Without walking the page tables, which would hold the server up."""
        resident_pages = int(Path(f"/proc/{self.pid}/statm").read_text().split()[1])
        return resident_pages * os.sysconf("SC_PAGESIZE")

    def take_peak_rss_bytes(self) -> int:
        """The kernel's high-water mark since the start or the last call: it misses no peak."""
        status = Path(f"/proc/{self.pid}/status").read_text()
        if "VmHWM:" not in status:
            raise BenchError(f"{self.name} has ended: {self._log_end()}")
        Path(f"/proc/{self.pid}/clear_refs").write_text("5")
        return int(status.split("VmHWM:")[1].split()[0]) * 1024

    def child_copies_bytes(self):
        """Memory that only forked children have: pages the parent changed since, and their own."""
        children = Path(f"/proc/{self.pid}/task/{self.pid}/children").read_text().split()
        return sum(smaps_bytes(child, ("Private_Clean", "Private_Dirty")) for child in children)


class CannedServer(Server):
    """Answers everything with a value as long as those of the loads."""

    PROGRAM = "kvorum_canned"
    PING_REPLY = "v" * 64

    def __init__(self, workspace, build_dir):
        super().__init__(workspace, "canned replies",
                         f"'{{build_dir}}/{self.PROGRAM}' {{port}} {len(self.PING_REPLY)}",
                         build_dir)


def smaps_bytes(pid, names):
    try:
        lines = Path(f"/proc/{pid}/smaps_rollup").read_text().splitlines()[1:]
    except OSError:  # a child that has ended
        return 0
    values = {line.split(":")[0]: int(line.split()[1]) * 1024 for line in lines}
    return sum(values[name] for name in names)
