"""Three servers on imitated rented machines: each has a slow disk, and they are 1 ms apart."""

import contextlib
import struct
import subprocess
import time
from pathlib import Path
from typing import Iterator

from clusters import Cluster
from region_pair import PROXY
from sections import Bench
from servers import READY_LIMIT_S, Server, Workspace, free_port

LIBRARY = "kvorum_cloud_machine"
ROUND_TRIP_MS = 2
# The least that a general-purpose network disk gives.
DISK_BYTES_PER_S = 125_000_000
DISK_REQUESTS_PER_S = 3000
TMPFS = Path("/dev/shm")  # so that the real disk adds nothing


def disk_file(server: Server) -> Path:
    return server.data_dir.with_suffix(".disk")


def set_sync_ms(server: Server, sync_ms: float) -> None:
    """Also while it runs. The layout is that of Disk in tests/benchmarks/cloud_machine.cc."""
    with disk_file(server).open("r+b") as file:
        file.write(struct.pack("3q", int(sync_ms * 1000), DISK_BYTES_PER_S, DISK_REQUESTS_PER_S))


def with_rented_disk(bench: Bench, server: Server, sync_ms: float) -> list[str]:
    """Makes the disk, and returns the command under which the server has to run."""
    disk_file(server).write_bytes(bytes(32))
    set_sync_ms(server, sync_ms)
    return ["env", f"LD_PRELOAD={bench.build_dir / LIBRARY}.so", f"CLOUD_DISK={disk_file(server)}"]


@contextlib.contextmanager
def in_the_cloud(bench: Bench, index: int, sync_ms: float,
                 round_trip_ms: int = ROUND_TRIP_MS) -> Iterator[Cluster]:
    """A running cluster of this contender. Clients reach its nodes without a delay."""
    with contextlib.closing(Workspace(TMPFS)) as workspace:
        cluster = Cluster(workspace, bench.names[index], bench.templates[index], bench.build_dir)
        routes = {server.port: free_port() for server in cluster.servers}
        proxy = workspace.spawn(
            [bench.build_dir / PROXY, str(round_trip_ms // 2),
             *(str(port) for own, proxied in routes.items() for port in (proxied, own))],
            subprocess.PIPE)
        proxy.stdout.readline()
        for server in cluster.servers:
            server.launch("always", [
                *with_rented_disk(bench, server, sync_ms),
                "CLOUD_ROUTES=" + " ".join(f"{own} {proxied}" for own, proxied in routes.items())])
        for server in cluster.servers:
            server.wait_until_ready(time.monotonic() + READY_LIMIT_S)
        cluster.wait_until_complete()
        yield cluster
