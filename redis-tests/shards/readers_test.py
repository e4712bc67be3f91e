"""Subscribers and scans miss nothing when slots move or leaders hand over."""

import binascii
import contextlib
import threading
from concurrent.futures import ThreadPoolExecutor

from clients.versions import Versions
from cluster.probes import PATIENCE_S, expect, good_reply, text
from harness.regions import value_of, wait_for
from shards.deployments import Deployment, Member
from shards.program import Program

MOVES = 15
HAND_OVERS = 4
KEYS = 4000


def shard_channel(deployment: Deployment, versions: Versions) -> None:
    """ioredis asks one random node for the new owner, and only once."""
    def wait_for_message(message: str) -> None:
        wait_for(lambda: owner.ask("SPUBLISH", "{c}", message), f"subscribed {message}", PATIENCE_S)
        wait_for(lambda: message in subscriber.lines(), f"a message {message}", PATIENCE_S)

    deployment.add_third()
    shards = deployment.leader(), deployment.second, deployment.third
    owner = shards[0]
    with contextlib.ExitStack() as cleanup:
        command = versions.adapt(f"node shard_subscriber.mjs {owner.public_port} {{c}}")
        subscriber = Program(command, cleanup)
        wait_for_message("at the start")
        for move in range(1, MOVES + 1):
            sender, owner = owner, shards[move % len(shards)]
            deployment.move(sender, owner)
            wait_for_message(f"after move {move}")


def cluster_scan(deployment: Deployment) -> None:
    """Slots arrive at, and leave, a shard that is partly scanned, fully scanned or not yet."""
    first, second = deployment.leader(), deployment.second
    for tag in range(KEYS // 20):
        owner = first if binascii.crc_hqx(b"%d" % tag, 0) % 16384 < 8192 else second
        owner.ask("MSET", *(word for i in range(20) for word in (f"{{{tag}}}{i}", i)))
    for sender, receiver in (second, first), (first, second):
        with contextlib.ExitStack() as cleanup:
            scans = Program(f"node scan.mjs {first.public_port} 1000 3500", cleanup)
            wait_for(scans.lines, "the scans begin")
            deployment.move(sender, receiver, (8192, 12287))
            scans.send("moved")
            found = wait_for(lambda: scans.lines()[1:], "the scans end")
            expect(f"keys after a move to {receiver.name}", found, [f"{KEYS} {KEYS}"])


def publish(deployment: Deployment) -> None:
    """Messages go from and to the shard whose leader changes. Each arrives once, and in order."""
    def send(node: Member) -> list[str]:
        sent: list[str] = []
        with contextlib.closing(node.endpoint.connect()) as connection:
            while not done.wait(0.005):
                sent.append(str(len(sent)))
                value_of(connection.command("PUBLISH", node.name, sent[-1]))
            value_of(connection.command("PUBLISH", node.name, "end"))
        return sent

    def receive(node: Member) -> str:
        received[node].append(text(good_reply(subscribers[node]).children()[2]))
        return received[node][-1]

    nodes = deployment.leader(), deployment.second
    received: dict[Member, list[str]] = {node: [] for node in nodes}
    subscribers = {}
    done = threading.Event()
    with ThreadPoolExecutor() as pool, contextlib.ExitStack() as cleanup:
        cleanup.callback(done.set)
        for node, other in nodes, nodes[::-1]:
            subscribers[node] = cleanup.enter_context(contextlib.closing(other.endpoint.connect()))
            value_of(subscribers[node].command("SUBSCRIBE", node.name))
        publishers = {node: pool.submit(send, node) for node in nodes}
        for _ in range(HAND_OVERS):
            for node in nodes * 100:
                receive(node)
            deployment.hand_over()
        done.set()
        for node, publisher in publishers.items():
            sent = publisher.result()
            while receive(node) != "end":
                pass
            expect(f"lost messages of {node.name}", sorted({*sent} - {*received[node]}), [])
            expect(f"messages of {node.name}", received[node][:-1], sent)
