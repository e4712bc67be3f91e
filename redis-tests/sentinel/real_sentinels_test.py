"""Real Sentinels that watch a cluster: they do no harm, and the nodes answer as they do."""

import contextlib
import shlex
import tempfile
import time
from functools import partial
from pathlib import Path
from typing import Dict, Iterator, List, Optional, Sequence

from cluster.probes import (
    PATIENCE_S,
    Wrong,
    call,
    connected,
    expect,
    good_reply,
    info_number,
    on_new_cluster,
    subscriber,
    text,
)
from differential.newer_servers_test import VERSIONS, find_server
from harness.cluster import NODES, StartedCluster, eventually
from harness.report import Test
from harness.resp import Reply
from harness.servers import Endpoint, StartedServer
from sentinel.libraries_test import NAME, OPTIONS

SENTINELS = 3
CONFIGURATION = """bind 127.0.0.1
sentinel monitor {name} 127.0.0.1 {port} 2
sentinel down-after-milliseconds {name} 3000
sentinel failover-timeout {name} 5000
"""
# A Sentinel reads INFO every 10 s, and lets two of those pass before it gives up a former master.
INFO_PERIOD_S = 10
AGREEMENT_S = 12 * INFO_PERIOD_S
# What depends on neither time, names nor options.
EQUAL_FIELDS = (
    b"ip port flags role-reported num-slaves num-other-sentinels quorum master-link-status"
    b" master-host master-port slave-priority replica-announced"
).split()


def ask(endpoint: Endpoint, *words: str, protocol: int = 2) -> Reply:
    with contextlib.closing(endpoint.connect()) as connection:
        connection.command("HELLO", str(protocol))
        return connection.command(*words)


def knows_everybody(sentinel: Endpoint) -> bool:
    master = ask(sentinel, "SENTINEL", "MASTER", NAME).pairs()
    replicas = [each.pairs() for each in ask(sentinel, "SENTINEL", "REPLICAS", NAME).children()]
    others = [each.pairs() for each in ask(sentinel, "SENTINEL", "SENTINELS", NAME).children()]
    return (
        (len(replicas), len(others)) == (NODES - 1, SENTINELS - 1)
        and all("," not in text(each[b"flags"]) for each in (master, *replicas, *others))
        and all(text(each[b"runid"]) for each in (master, *replicas))
    )


@contextlib.contextmanager
def watching(cluster: StartedCluster, program: str = "redis-server") -> Iterator[List[Endpoint]]:
    with contextlib.ExitStack() as cleanup:
        folder = Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="redis-tests-")))
        port = cluster.endpoints[cluster.leader()].port
        sentinels = []
        for number in range(SENTINELS):
            path = folder / f"{number}.conf"
            path.write_text(CONFIGURATION.format(name=NAME, port=port))
            words = shlex.join([program, str(path), "--sentinel"])
            server = StartedServer("sentinel", words + " --port {port} --dir {dir}")
            cleanup.callback(server.stop)
            sentinels.append(server.endpoint)
        eventually(
            lambda: all(map(knows_everybody, sentinels)), "Sentinels miss a node", AGREEMENT_S
        )
        yield sentinels


# --- The same replies.


def shape(reply: Reply, values: Sequence[bytes]) -> object:
    """Types, the fields in their order, and the values of some."""
    children = reply.children()
    if children and children[0].body == b"name":
        fields = reply.pairs().items()
        return reply.kind, [(name, each if name in values else each.kind) for name, each in fields]
    if children and children[0].is_aggregate:
        return reply.kind, sorted((shape(child, values) for child in children), key=repr)
    return reply


def same_replies(cluster: StartedCluster, program: str) -> None:
    questions = [["MASTERS"], ["MASTERS", "x"], ["MASTER"], ["FAILOVER", "other"], ["NOTHING"], []]
    for word in "GET-MASTER-ADDR-BY-NAME MASTER REPLICAS SLAVES SENTINELS CKQUORUM".split():
        questions += [[word, NAME], [word, NAME.upper()]]
    if "valkey" in Path(program).name:
        questions += [["PRIMARIES"], ["PRIMARY", NAME], ["GET-PRIMARY-ADDR-BY-NAME", NAME]]
    with watching(cluster, program) as sentinels:
        for words in questions:
            values = [b"flags"] if words[:1] == ["SENTINELS"] else EQUAL_FIELDS
            for protocol in (2, 3):
                real, *ours = (
                    shape(ask(server, "SENTINEL", *words, protocol=protocol), values)
                    for server in (sentinels[0], *cluster.endpoints)
                )
                for found in ours:
                    if found != real:
                        raise Wrong(f"{words} in RESP{protocol}:\n{found}\ninstead of\n{real}")


# --- No harm.


class Witness:
    """A writer and a subscriber at one node, on connections that nobody may close."""

    def __init__(self, cluster: StartedCluster, node: int, cleanup: contextlib.ExitStack) -> None:
        self._writer = cleanup.enter_context(connected(cluster, node))
        self._listener = subscriber(cluster, node, "+switch-master")
        cleanup.callback(self._listener.close)
        self._key = f"count:{node}"
        self._count = int(self._writer.command("INCRBY", self._key, "0").body)

    def write(self) -> None:
        self._count += 1
        self._writer.send(b"INCR", self._key.encode())
        expect(self._key, good_reply(self._writer).integer(), self._count)

    def leader_changes(self) -> int:
        """Since the last call."""
        self._listener.send(b"PING")
        changes = 0
        while text(good_reply(self._listener).children()[0]) != "pong":
            changes += 1
        return changes


def write_until_agreed(
    cluster: StartedCluster, sentinels: Sequence[Endpoint], witnesses: Sequence[Witness]
) -> None:
    def agreed() -> bool:
        for witness in witnesses:
            witness.write()
        masters = [ask(each, "SENTINEL", "MASTER", NAME).pairs() for each in sentinels]
        found = {(text(each[b"port"]), text(each[b"flags"])) for each in masters}
        return found == {(str(cluster.endpoints[cluster.leader()].port), "master")}

    eventually(agreed, "the Sentinels do not name the leader", AGREEMENT_S)


def expect_quiet(witnesses: Sequence[Witness]) -> None:
    """For as long as a Sentinel needs to notice anything, and to act."""
    end = time.monotonic() + 3 * INFO_PERIOD_S
    while time.monotonic() < end:
        for witness in witnesses:
            witness.write()
        time.sleep(0.05)
    for witness in witnesses:
        expect("changes of leader without a cause", witness.leader_changes(), 0)


def through_leader_changes(cluster: StartedCluster) -> None:
    with watching(cluster) as sentinels:
        for event in ("kill", "kill", "failover"):
            with contextlib.ExitStack() as cleanup:
                leader = cluster.leader()
                witnesses = [Witness(cluster, node, cleanup) for node in cluster.followers()]
                if event == "kill":
                    cluster.kill(leader)
                else:
                    call(cluster, leader, "FAILOVER")
                    eventually(lambda old=leader: cluster.leader() != old, "no change", PATIENCE_S)
                write_until_agreed(cluster, sentinels, witnesses)
                # The election, and perhaps a transfer to the node that the Sentinels prefer.
                changes = {witness.leader_changes() for witness in witnesses}
                if not changes <= {1, 2}:
                    raise Wrong(f"{changes} changes of leader after one {event}")
                if event == "kill":
                    cluster.start(leader)
                    eventually(
                        lambda: all(map(knows_everybody, sentinels)), "not back", AGREEMENT_S
                    )
                else:
                    expect_quiet(witnesses)


def refused_transactions(cluster: StartedCluster, node: int) -> int:
    errors = text(call(cluster, node, "INFO", "errorstats"))
    return int(errors.partition("errorstat_EXECABORT:count=")[2].partition("\r")[0] or 0)


def among_three_masters(cluster: StartedCluster) -> None:
    """With appear-as-master, Sentinels never stop trying to turn the followers into replicas."""
    with watching(cluster), contextlib.ExitStack() as cleanup:
        witnesses = [Witness(cluster, node, cleanup) for node in range(NODES)]
        followers, term = cluster.followers(), info_number(cluster, 0, "quorum", "term")

        def tried_twice_each() -> bool:
            for witness in witnesses:
                witness.write()
            return all(refused_transactions(cluster, node) >= 2 * SENTINELS for node in followers)

        eventually(tried_twice_each, "the Sentinels send no transactions", AGREEMENT_S)
        expect("changes of leader", [each.leader_changes() for each in witnesses], [0] * NODES)
        expect("the term", info_number(cluster, 0, "quorum", "term"), term)


def tests(server_command: str) -> Dict[str, Test]:
    command = server_command + OPTIONS
    programs: Dict[str, Optional[str]] = {"redis-7.0": "redis-server"}
    programs |= {f"{family}-{version}": find_server(family) for family, version in VERSIONS.items()}
    return {
        **{
            f"sentinel/real/replies/{name}": on_new_cluster(
                command, partial(same_replies, program=program)
            )
            for name, program in programs.items()
            if program is not None
        },
        "sentinel/real/leader-changes": on_new_cluster(command, through_leader_changes),
        "sentinel/real/appear-as-master": on_new_cluster(
            command + " --appear-as-master yes", among_three_masters
        ),
    }
