"""Five cluster clients write through routine changes and a partition.

They keep their libraries' default retries, and repeat nothing themselves. Only -MOVED makes all of
them look for another node. redis-py and ioredis also read the slots again after -CLUSTERDOWN or a
lost connection, and node-redis 6 after failed reconnections.
"""

import contextlib
import shlex
import time
from typing import Iterator, NamedTuple, Optional

from clients.client_programs import install_node_packages
from clients.versions import Versions
from shards.deployments import TAGS, Deployment, Kvorum, Valkey
from shards.program import Program

WRITERS = {
    "redis-py": "/usr/bin/python3 writer.py",
    "ioredis": "node writer.mjs ioredis",
    "node-redis": "node writer.mjs node-redis",
    "glide": "node writer.mjs glide",
    "phpredis": "php writer.php",
}
# An event ends when each client has made so many writes in a row, or the time is up.
WRITES_IN_A_ROW = 30
RECOVERY_S = 20
PARTITION = "leader cut off"


class Outcome(NamedTuple):
    errors: list[str]
    lost: int  # acknowledged writes
    recovered: bool

    def __str__(self) -> str:
        end = "" if self.recovered else ", no recovery"
        return f"{self.lost} lost, {len(self.errors)} errors {sorted(set(self.errors))[:3]}{end}"


def events(deployment: Deployment) -> Iterator[str]:
    yield "start"
    deployment.add_third()
    deployment.move(deployment.leader(), deployment.third)
    yield "growth"
    former = deployment.hand_over()
    yield "hand-over"
    deployment.remove(former)
    yield "former leader removed"
    deployment.add_spare()
    deployment.hand_over(deployment.spare)
    yield "its replacement leads"
    deployment.network.isolated = deployment.leader().source
    leader = deployment.leader()
    yield PARTITION
    deployment.network.isolated = None
    deployment.wait_for_owner(0, leader)
    yield "partition healed"
    deployment.move(deployment.third, deployment.second)
    deployment.remove(deployment.third)
    yield "shrinking"


def wait_for_recovery(writers: dict[str, Program]) -> set[str]:
    """Returns those that have recovered."""
    before = {name: len(writer.lines()) for name, writer in writers.items()}
    deadline = time.monotonic() + RECOVERY_S
    while True:
        recovered = {
            name
            for name, writer in writers.items()
            if sum(map(str.isdigit, writer.lines()[before[name]:][-WRITES_IN_A_ROW:]))
            == WRITES_IN_A_ROW
        }
        if len(recovered) == len(writers) or time.monotonic() > deadline:
            return recovered
        time.sleep(0.1)


def play(
    kind: type[Deployment], server_command: str, versions: Versions
) -> dict[tuple[str, str], Outcome]:
    """The outcome for each event and library."""
    with contextlib.ExitStack() as cleanup:
        deployment = kind(server_command, cleanup, first_size=4)
        ports = f"{deployment.leader().public_port},{deployment.second.public_port}"
        writers = {
            name: Program(f"{command} {ports} {' '.join(tag + name for tag in TAGS)}", cleanup)
            for name, command in versions.select(WRITERS).items()
        }
        seen = dict.fromkeys(writers, 0)
        results = []
        for event in events(deployment):
            recovered = wait_for_recovery(writers)
            for name, writer in writers.items():
                lines = writer.lines()[seen[name]:]
                seen[name] += len(lines)
                results.append((event, name, lines, name in recovered))
        outcomes = {}
        for event, name, lines, has_recovered in results:
            stored = {int(n) for tag in TAGS for n in deployment.ask_owner("SMEMBERS", tag + name)}
            lost = {int(line) for line in lines if line.isdigit()} - stored
            errors = [line for line in lines if not line.isdigit()]
            outcomes[event, name] = Outcome(errors, len(lost), has_recovered)
    return outcomes


def through_changes(
    server_command: str, versions: Versions, valkey: Optional[str] = None
) -> Optional[str]:
    """With `valkey`, the path of that server, its cluster is the control."""
    if problem := install_node_packages():
        return problem
    outcomes = play(Kvorum, server_command, versions)
    control = {}
    if valkey is not None:
        command = shlex.quote(valkey) + " --port {port} --dir {dir} --save ''"
        control = play(Valkey, command, versions)
    problems = []
    for (event, name), outcome in outcomes.items():
        # A leader that is cut off cannot know the fate of the one write that it has taken.
        # Valkey acknowledges such writes, and then loses them.
        allowed = int(event == PARTITION and any("outcome unknown" in e for e in outcome.errors))
        if (other := control.get((event, name))) is not None:
            allowed = min(allowed, len(other.errors) + other.lost)
        if outcome.lost or not outcome.recovered or len(outcome.errors) > allowed:
            problems.append(f"{event}, {name}: {outcome}" + (f"; Valkey: {other}" if other else ""))
    return "\n".join(problems) or None
