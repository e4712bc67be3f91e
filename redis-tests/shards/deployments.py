"""The same three shards, and the same changes to them, with kvorum and with Valkey.

The first shard has several nodes. The second and third have one each, and the third is not part of
the deployment until it grows. Valkey needs these three masters to elect a new one. A spare node
starts only when it joins the first shard.
"""

import abc
import contextlib
import tempfile
from pathlib import Path
from typing import Any, Optional

from harness.network import HOST, Network
from harness.regions import Node, as_map, wait_for
from harness.servers import free_port

# No election but those that the tests cause, even on a busy machine.
ELECTION_TIMEOUT_MS = 1500
# {b} stays in the first shard and {a} in the second. {c} is in the slots that move.
TAGS = ("{b}", "{c}", "{a}")
MOVING_SLOTS = (5462, 8191)


class Member(Node):
    def __init__(self, command: str, folder: Path, number: int, network: Network) -> None:
        directory = folder / f"node-{number}"
        directory.mkdir()
        self.number = number
        self.source = f"127.0.1.{number}"
        super().__init__(f"{command} --bind {HOST} --bind-source-addr {self.source}", directory)
        self.public_port = network.open_port(self.source, self.port)
        self.address = f"{HOST}:{self.public_port}"

    def cluster_id(self) -> bytes:
        return self.ask("CLUSTER", "MYID")

    def port_of_owner(self, slot: int) -> int:
        ranges = self.ask("CLUSTER", "SLOTS")
        return next((each[2][1] for each in ranges if each[0] <= slot <= each[1]), 0)


class Deployment(abc.ABC):
    def __init__(self, command: str, cleanup: contextlib.ExitStack, first_size: int) -> None:
        self.folder = Path(cleanup.enter_context(tempfile.TemporaryDirectory()))
        self.network = cleanup.enter_context(contextlib.closing(Network()))
        nodes = [Member(command, self.folder, i + 1, self.network) for i in range(first_size + 2)]
        *self.first, self.second, self.third = nodes
        self.spare = Member(command, self.folder, len(nodes) + 1, self.network)
        cleanup.callback(self.spare.kill)
        self.configure()
        for node in nodes:
            node.start()
            cleanup.callback(node.kill)
        wait_for(lambda: all(node.ask("PING") for node in nodes), "all nodes answer")
        self.create()
        self.wait_for_owner(0, self.leader())
        self.wait_for_owner(16383, self.second)

    @abc.abstractmethod
    def configure(self) -> None:
        """Completes the nodes' command lines."""

    @abc.abstractmethod
    def create(self) -> None:
        """Gives half of the slots to the first shard, and half to the second."""

    @abc.abstractmethod
    def add_third(self) -> None:
        """It gets no slots."""

    @abc.abstractmethod
    def add_spare(self) -> None:
        """Starts it, and waits until it could lead the first shard."""

    @abc.abstractmethod
    def remove(self, node: Member) -> None:
        """Removes a follower, or the empty third shard. The process keeps running."""

    def leader(self) -> Member:
        """Of the first shard's majority. Waits until there is one."""
        nodes = [node for node in self.first if node.source != self.network.isolated]
        return wait_for(lambda: [n for n in nodes if n.ask("ROLE")[0] == b"master"], "a leader")[0]

    def wait_for_owner(self, slot: int, owner: Member) -> None:
        nodes = [*self.first, self.second, owner]
        wait_for(
            lambda: all(node.port_of_owner(slot) == owner.public_port for node in nodes),
            f"all nodes know that {owner.name} serves slot {slot}",
        )

    def ask_owner(self, command: str, key: str, *arguments: Any) -> Any:
        port = self.second.port_of_owner(self.second.ask("CLUSTER", "KEYSLOT", key))
        owner = next(n for n in (*self.first, self.second, self.third) if n.public_port == port)
        return owner.ask(command, key, *arguments)

    def move(self, sender: Member, receiver: Member, slots: tuple[int, int] = MOVING_SLOTS) -> None:
        def states() -> set[bytes]:
            return {as_map(each)["state"] for each in sender.ask("CLUSTER", "GETSLOTMIGRATIONS")}

        sender.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", *slots, "NODE", receiver.cluster_id())
        wait_for(lambda: states() == {b"success"}, "the move succeeds")
        self.wait_for_owner(slots[0], receiver)

    def hand_over(self, successor: Optional[Member] = None) -> Member:
        """Returns the former leader."""
        former = self.leader()
        successor = successor or self.first[self.first.index(former) - 1]
        successor.ask("CLUSTER", "FAILOVER")
        self.wait_for_owner(0, successor)
        return former


class Kvorum(Deployment):
    def configure(self) -> None:
        for shard in self.first, [self.second], [self.third]:
            for node in shard:
                self._configure(node, shard[0].name, shard)
        self._first_name = self.first[0].name

    def _configure(self, node: Member, cluster_name: str, members: list[Member]) -> None:
        peers = ",".join(f"{each.number}={each.address}" for each in members)
        node.command += (
            f"--id {node.number} --cluster-id {cluster_name} --peers {peers} "
            "--cluster-secret of-the-shard "
            f"--shard-secret secret --election-timeout-ms {ELECTION_TIMEOUT_MS}"
        ).split()

    def create(self) -> None:
        first = self.leader().address, "SLOTS", 0, 8191
        self.second.ask("SHARD", "CREATE", *first, self.second.address, "SLOTS", 8192, 16383)

    def add_third(self) -> None:
        self.leader().ask("SHARD", "ADD", self.third.address)

    def add_spare(self) -> None:
        leader = self.leader()
        self.first.append(self.spare)
        self._configure(self.spare, self._first_name, self.first)
        self.spare.start()
        leader.ask("MEMBER", "ADD", self.spare.number, self.spare.address)
        voters = str(len(self.first))
        wait_for(
            lambda: all(node.info("quorum").get("voters") == voters for node in self.first),
            "the new node votes",
        )
        # A linearizable read, so the node then knows that its promotion is committed.
        wait_for(lambda: self.spare.ask("DBSIZE") >= 0, "the new node serves")

    def remove(self, node: Member) -> None:
        if node is self.third:
            self.leader().ask("SHARD", "REMOVE", node.address)
        else:
            self.first.remove(node)
            self.leader().ask("MEMBER", "REMOVE", node.number)


class Valkey(Deployment):
    def configure(self) -> None:
        self._bus_ports = {}
        for node in *self.first, self.second, self.third, self.spare:
            bus = free_port()
            self._bus_ports[node] = self.network.open_port(node.source, bus)
            node.command += (
                f"--cluster-enabled yes --cluster-port {bus} --cluster-announce-ip {HOST} "
                f"--cluster-announce-port {node.public_port} "
                f"--cluster-announce-bus-port {self._bus_ports[node]} "
                f"--cluster-node-timeout {ELECTION_TIMEOUT_MS} --repl-diskless-sync-delay 0 "
                "--cluster-allow-replica-migration no"
            ).split()

    def _meet(self, nodes: list[Member]) -> None:
        def knows_all(node: Member) -> bool:
            known = node.ask("CLUSTER", "NODES")
            return all(each in known for each in ids) and b"state:ok" in node.ask("CLUSTER", "INFO")

        ids = [node.cluster_id() for node in nodes]
        for node in nodes[:-1]:
            nodes[-1].ask("CLUSTER", "MEET", HOST, node.public_port, self._bus_ports[node])
        wait_for(lambda: all(map(knows_all, nodes)), "the nodes know each other")

    def create(self) -> None:
        master, *replicas = self.first
        master.ask("CLUSTER", "ADDSLOTSRANGE", 0, 8191)
        self.second.ask("CLUSTER", "ADDSLOTSRANGE", 8192, 16383)
        self._meet([*self.first, self.second])
        for node in replicas:
            node.ask("CLUSTER", "REPLICATE", master.cluster_id())
        wait_for(lambda: all(b"connected" in n.ask("ROLE") for n in replicas), "replicas connect")

    def add_third(self) -> None:
        self._meet([*self.first, self.second, self.third])

    def add_spare(self) -> None:
        master, spare = self.leader(), self.spare
        spare.start()
        wait_for(lambda: spare.ask("PING"), "the new node answers")
        self._meet([*self.first, self.second, self.third, spare])
        self.first.append(spare)
        spare.ask("CLUSTER", "REPLICATE", master.cluster_id())
        wait_for(lambda: b"connected" in spare.ask("ROLE"), "the new replica connects")
        # A master votes only for a node that it knows as a replica.
        for voter in master, self.second, self.third:
            wait_for(
                lambda: any(
                    line.startswith(spare.cluster_id())
                    for line in voter.ask("CLUSTER", "REPLICAS", master.cluster_id())
                ),
                f"{voter.name} knows the new replica",
            )

    def remove(self, node: Member) -> None:
        """As `valkey-cli --cluster del-node` does. The other nodes forget it through gossip."""
        self.first = [each for each in self.first if each is not node]
        self.leader().ask("CLUSTER", "FORGET", node.cluster_id())
        node.ask("CLUSTER", "RESET", "SOFT")
