"""What happens to a cluster while the connections of its clients stay open."""

from typing import Callable, NamedTuple

from cluster.probes import PATIENCE_S
from harness.cluster import eventually
from placements.sites import PATIENT_ELECTION_MS, SlowCluster

RESET_S = 0.1


class Disturbance(NamedTuple):
    """`cause` gets the leader's number."""

    cause: Callable[[SlowCluster, int], None]
    ends_leader: bool = False
    election_ms: int = PATIENT_ELECTION_MS

    @property
    def may_cause_outage(self) -> bool:
        """On a busy machine an election can take so long that clients get errors."""
        return self.election_ms != PATIENT_ELECTION_MS


def fail_over(cluster: SlowCluster, _leader: int) -> None:
    cluster.nodes.make_leader(cluster.nodes.followers()[0])


def stop_leader(cluster: SlowCluster, leader: int) -> None:
    cluster.nodes.stop(leader)


def kill_leader(cluster: SlowCluster, leader: int) -> None:
    survivors = cluster.nodes.followers()
    cluster.nodes.kill(leader)
    eventually(
        lambda: all(cluster.nodes.ask(node, "SET", "probe", "1") == b"OK" for node in survivors),
        "the survivors accept no writes",
        PATIENCE_S,
    )


def reset_links(cluster: SlowCluster, _leader: int) -> None:
    cluster.network.reset(RESET_S)


DISTURBANCES = {
    "failover": Disturbance(fail_over),
    "clean-stop": Disturbance(stop_leader, ends_leader=True),
    "killed-leader": Disturbance(kill_leader, ends_leader=True, election_ms=1000),
    "link-reset": Disturbance(reset_links),
}
