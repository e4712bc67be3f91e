"""The servers that a pattern runs on: three nodes with slow links and disks, or one Redis."""

import contextlib
import signal
from typing import Iterator, Sequence

from cluster.probes import Word, call
from harness.cluster import StartedCluster, source_address
from harness.network import Network
from harness.servers import Endpoint, start_reference
from placements.client import Client

# The delays widen the time between a write's execution and its commit. The leader commits with the
# near follower, so the far one is behind when the write is answered.
SYNC_DELAY_MS = 8
NEAR_S, FAR_S = 0.001, 0.008
# So long that a busy machine causes no election.
PATIENT_ELECTION_MS = 20_000

# A name for each server, such as "leader".
Sites = dict[str, Endpoint]


class SlowCluster(contextlib.ExitStack):
    def __init__(
        self,
        server_command: str,
        election_ms: int = PATIENT_ELECTION_MS,
        sync_delay_ms: int = SYNC_DELAY_MS,
    ) -> None:
        super().__init__()
        slow_disk = f"env KVORUM_FAIL_POINTS=wal.sync:times:always=delay-{sync_delay_ms}"
        try:
            self.network = self.enter_context(contextlib.closing(Network()))
            self.nodes = StartedCluster(
                f"{slow_disk} {server_command} --write-timeout-ms 60000", self.network
            )
            # A leader that is stopped would wait for a successor.
            self.callback(self.nodes.end, signal.SIGKILL)
            # Not a flag, which would delay the first election as well.
            call(self.nodes, 0, "CONFIG", "SET", "election-timeout-ms", election_ms)
        except BaseException:
            self.close()
            raise

    def sites(self) -> Sites:
        """Also sets the delays of the links, for the present leader."""
        leader = self.nodes.leader()
        near, far = self.nodes.followers()
        self.network.delays_s = {source_address(near): NEAR_S, source_address(far): FAR_S}
        endpoints = self.nodes.endpoints
        return {
            "leader": endpoints[leader],
            "near follower": endpoints[near],
            "far follower": endpoints[far],
        }


@contextlib.contextmanager
def one_redis() -> Iterator[Sites]:
    server = start_reference(None)
    try:
        yield {"Redis": server.endpoint}
    finally:
        server.stop()


def call_each(endpoints: Sequence[Endpoint], *words: Word) -> None:
    for endpoint in endpoints:
        with contextlib.closing(Client(endpoint)) as client:
            client.call(*words)
