"""The cluster clients' search helpers, and redisvl, work unchanged with three shards."""

import subprocess

from cluster.probes import PATIENCE_S, expect
from harness.servers import ServerFailure
from shards.deployments import TAGS, Deployment
from shards.program import PROGRAMS


def search(deployment: Deployment, command: str) -> None:
    """The program gets a port, and a hash tag of each shard. It ends by deleting its index and
    its keys."""
    deployment.add_third()
    shards = deployment.leader(), deployment.third, deployment.second
    deployment.move(shards[0], deployment.third)
    for tag, shard in zip(TAGS, shards):
        expect(f"keys named {tag} at {shard.name}", shard.ask("EXISTS", tag), 0)  # not -MOVED
    result = subprocess.run(
        [*command.split(), str(deployment.second.public_port), *TAGS],
        cwd=PROGRAMS, capture_output=True, text=True, timeout=3 * PATIENCE_S, check=False,
    )
    if result.returncode != 0:
        raise ServerFailure(f"{command} has failed:\n{result.stderr[-2500:]}")
    for shard in shards:
        left = shard.ask("FT._LIST"), shard.ask("DBSIZE")
        expect(f"indexes and keys left at {shard.name}", left, ([], 0))
