#!/usr/bin/python3
"""Two shards of three nodes get a third. Slots move to it and back while clients count, and the
leaders on both sides are killed. The moves come from `valkey-cli --cluster rebalance` if a folder
of KVORUM_PEERS has that program, and else from CLUSTER MIGRATESLOTS.
"""

import argparse
import contextlib
import itertools
import os
import random
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "redis-tests"))

from counters import KEYS, Client, check_counter  # noqa: E402
from harness.regions import Refused, Regions, as_map, wait_for  # noqa: E402

VALKEY_CLI = shutil.which("valkey-cli", path=os.environ.get("KVORUM_PEERS", ""))
BALLAST = "for i = 1, 200 do redis.call('SET', '{' .. KEYS[1] .. '}' .. i, ARGV[1]) end return 200"


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--server", required=True, help="kvorum-server")
    minutes = float(os.environ.get("KVORUM_REGION_CHAOS_SECONDS", 30)) / 60
    parser.add_argument("--minutes", type=float, default=minutes, help="at least")
    seed = os.environ.get("KVORUM_TEST_SEED", random.randrange(10**6))
    parser.add_argument("--seed", type=int, default=seed)
    parser.add_argument("--keep", action="store_true", help="the directory, also after success")
    return parser.parse_args()


def address(shard):
    return f"127.0.0.1:{shard.leader().port}"


def leader_id(shard):
    return shard.leader().ask("CLUSTER", "MYID").decode()


def figure(shard, name):
    return int(shard.leader().info("shards")[f"shard_{name}"])


def is_settled(shards):
    views = [node.ask("CLUSTER", "SLOTS") for shard in shards for node in shard.nodes]
    owners = {str([(first, last, node[1]) for first, last, node, *_ in view]) for view in views}
    busy = any(figure(each, "moves") or figure(each, "hidden_keys") for each in shards)
    return len(owners) == 1 and not busy


def rebalance(shards, grows):
    """Returns the running valkey-cli, or a context that does nothing."""
    if VALKEY_CLI:
        flags = "--cluster-use-atomic-slot-migration --cluster-use-empty-primaries".split()
        flags += ["--cluster-weight", f"{leader_id(shards[2])}={int(grows)}"]
        words = [VALKEY_CLI, "--cluster", "rebalance", address(shards[0]), *flags]
        return subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    for old, slots in zip(shards, ((0, 2730), (8192, 10922)), strict=False):
        sender, receiver = (old, shards[2]) if grows else (shards[2], old)
        with contextlib.suppress(Refused):  # they may be there already
            target = ("NODE", leader_id(receiver))
            sender.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", *slots, *target)
    return contextlib.nullcontext()


def has_reached_goal(shards, grows):
    return figure(shards[2], "slots") in (range(5000, 6000) if grows else [0])


def sides_of_move(leaders):
    """The leaders of a move's sender and receiver, and its state. None if nothing moves."""
    for sender in leaders.values():
        for move in map(as_map, sender.ask("CLUSTER", "GETSLOTMIGRATIONS")):
            receiver = leaders.get(move["target_node"].decode())
            if receiver and move["state"] in (b"copying", b"paused", b"released"):
                if move["operation"] == b"EXPORT":
                    return sender, receiver, move["state"].decode()
    return None


def play_round(shards, grows, victims):
    """False if the moves had ended before a leader could be killed."""
    leaders = {leader_id(shard): shard.leader() for shard in shards}
    with rebalance(shards, grows) as cli:

        def has_ended():
            return (not cli or cli.poll() is not None) and is_settled(shards)

        sides = wait_for(lambda: sides_of_move(leaders) or has_ended(), "slots move")
        killed = [] if sides is True else [sides[each] for each in victims]
        for node in killed:
            node.kill()
            print(f"{node.name} is killed during a move that is {sides[2]}", flush=True)
        for shard in shards:
            shard.leader()
            shard.start()

    # valkey-cli gives up when its node dies, so the operator repeats it.
    def has_finished():
        if is_settled(shards) and not has_reached_goal(shards, grows):
            with rebalance(shards, grows):
                pass
        return is_settled(shards) and has_reached_goal(shards, grows)

    wait_for(has_finished, "the slots have moved")
    return bool(killed)


def play(world, arguments):
    shards = [world.add_cluster(name, 3) for name in "abc"]
    for shard in shards:
        shard.add_flags("--shard-secret", "secret", "--election-timeout-ms", "600")
        shard.add_flags("--segment-size", "1mb", "--snapshot-wal-size", "8mb")
        shard.start()
    wait_for(lambda: shards[0].ask("SHARD", "CREATE", *map(address, shards[:2])), "they are shards")
    clients = [Client(f"client{number}", world.nodes(), arguments.seed) for number in range(4)]
    reader = Client("reader", world.nodes(), arguments.seed)
    ballast = sum(reader.insist("EVAL", BALLAST, 1, tag, "x" * 500) for tag in range(100))
    for client in clients:
        client.start()
    wait_for(lambda: shards[0].ask("SHARD", "ADD", address(shards[2])), "a shard is added")
    wait_for(lambda: is_settled(shards), "all know it")
    end, directions = time.monotonic() + 60 * arguments.minutes, itertools.cycle((True, False))
    for kills, victims in enumerate(itertools.cycle(([0], [1], [0, 1]))):
        if kills >= 3 and time.monotonic() > end:
            break
        rounds = (play_round(shards, next(directions), victims) for _ in range(50))
        assert any(rounds), "no leader was killed during a move"
    for client in clients:
        client.finishing.set()
    wait_for(lambda: not any(client.is_alive() for client in clients), "all is answered")
    assert not any(each.failure for each in clients), [each.failure for each in clients]
    history = [each for client in clients for each in client.history]
    for key in KEYS:
        check_counter([each for each in history if each.key == key], reader.insist("GET", key))
    counters = len({each.key for each in history if each.writes})
    assert counters > 0
    assert sum(shard.leader().ask("DBSIZE") for shard in shards) == ballast + counters
    for node in world.nodes():
        node.stop()
    print(f"everything held, in {len(history)} commands")


def main():
    arguments = parse_arguments()
    signal.signal(signal.SIGTERM, lambda number, _frame: sys.exit(128 + number))
    directory = Path(tempfile.mkdtemp(prefix="kvorum-shard-chaos-"))
    print(f"seed {arguments.seed}; a failed run keeps {directory}", flush=True)
    command = shlex.quote(os.path.abspath(arguments.server)) + " --port {port} --data-dir {dir}"
    with Regions(command, directory=directory) as world:
        play(world, arguments)
    if not arguments.keep:
        shutil.rmtree(directory)


if __name__ == "__main__":
    main()
