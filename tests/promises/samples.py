"""Where the samples are and how their servers are started: shared by the writer and the test."""

import contextlib
import socket
from pathlib import Path
from typing import Iterator, List, Optional, Sequence

from nodes import MEMBERS, Environment, Node, cluster, wait_until

FOLDER = Path(__file__).resolve().parent / "samples"
# The data directories of each kind of sample. Its archive also has `backup`.
DIRECTORIES = {"standalone": ["data"], "cluster": [f"node-{member}" for member in MEMBERS]}
SHARDS, SHARDS_SINCE = "shards", 14
# Samples are written and read with a shifted clock, so today's date does not matter. What
# workload.txt lets expire in an hour has expired when they are read; request ids have not.
WRITTEN_AT = 1_767_225_600  # 2026-01-01T00:00:00Z
READ_AT = WRITTEN_AT + 24 * 3600


def archive(version: int, kind: str) -> Path:
    return FOLDER / f"version-{version}-{kind}.tar.xz"


def expected_contents(version: int, kind: str) -> Path:
    return FOLDER / f"version-{version}-{kind}.txt"


def ports(version: int) -> List[int]:
    """Fixed, because a node dials the addresses in its log before the configured ones. They lie
    between the ports of other tests and those that the system gives to connections."""
    return [32_100 + 3 * version + member for member in MEMBERS]


@contextlib.contextmanager
def own_ports(version: int) -> Iterator[None]:
    """Waits for the same test in another checkout. Raises if something else has a port."""
    with socket.socket(socket.AF_UNIX) as lock:

        def locked() -> bool:
            with contextlib.suppress(OSError):
                lock.bind(f"\0kvorum-promises-{version}")
                return True
            return False

        wait_until(locked, f"no other test uses the ports {ports(version)}")
        for port in ports(version):
            socket.create_server(("127.0.0.1", port)).close()
        yield


def nodes_on(server: Path, version: int, directories: Sequence[Path],
             clock: Optional[Environment]) -> List[Node]:
    flags = ["--segment-size", "64kb"]
    if len(directories) == 1:
        return [Node(server, directories[0], flags, clock)]
    # Only with these settings does a cluster write merged records and tombstones.
    flags += ["--write-quorum", "1", "--divergence", "merge"]
    return cluster(server, directories, ports(version), flags, clock)
