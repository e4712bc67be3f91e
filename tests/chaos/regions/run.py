#!/usr/bin/python3
"""Chaos across regions: three of three nodes each, or five single nodes with majority quorums.

Clients write in all of them while links are cut, nodes are killed and one clock is wrong. In the
end all nodes have to hold the same, and exactly what was acknowledged.
"""

import argparse
import os
import random
import shlex
import shutil
import signal
import sys
import tempfile
import time
from pathlib import Path

sys.dont_write_bytecode = True

import paths  # noqa: E402, F401
from writers import Client, Traveller  # noqa: E402
from harness.regions import Refused, Regions, as_map, wait_for  # noqa: E402
from nemesis import HOUR_NS, LeaderlessNemesis, Nemesis, WrongClock  # noqa: E402
from verdict import problems, read_out  # noqa: E402

BEGIN = time.monotonic()
LEAST_WRITES = 20  # of each client; fewer prove too little


def say(text):
    print(f"{time.monotonic() - BEGIN:7.2f} s  {text}", flush=True)


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--server", required=True, help="kvorum-server")
    parser.add_argument("--proxy", required=True, help="kvorum_link_proxy")
    parser.add_argument("--clock", required=True, help="libkvorum_shifted_clock.so")
    parser.add_argument("--leaderless", action="store_true")
    parser.add_argument("--minutes", type=float, help="at least; each fault strikes once anyway",
                        default=float(os.environ.get("KVORUM_REGION_CHAOS_SECONDS", 30)) / 60)
    parser.add_argument("--seed", type=int,
                        default=os.environ.get("KVORUM_TEST_SEED", random.randrange(10**6)))
    parser.add_argument("--keep", action="store_true", help="the directory, also after success")
    return parser.parse_args()


def build(regions, arguments, chance):
    """Returns the clock of one region, which is an hour off."""
    names = ["a", "b", "c", "d", "e"] if arguments.leaderless else ["eu", "us", "asia"]
    for name in names:
        region = regions.add(name, 1 if arguments.leaderless else 3, chance.choice([1, 10, 40]))
        # So small that snapshots, the removal of segments and long merges happen within seconds.
        region.add_flags("--segment-size", "128kb", "--snapshot-wal-size", "512kb",
                         "--region-history-memory", chance.choice(["16kb", "64mb"]),
                         "--region-timeout-ms", "1000", "--write-timeout-ms", "1000")
        if arguments.leaderless:
            region.add_flags("--region-read-quorum", "majority",
                             "--region-write-quorum", "majority")
    wrong, shift_ns = chance.choice(regions.all), chance.choice([-HOUR_NS, HOUR_NS])
    clock = WrongClock(wrong, os.path.abspath(arguments.clock), regions.directory / "clock")
    clock.shift(shift_ns)
    regions.form()
    say(f"{len(names)} regions; the clock of {wrong.name} is {shift_ns // HOUR_NS:+} hour off")
    return clock


def make_clients(regions, arguments):
    clients = [Client(f"{region.name}{i}", region, arguments.seed)
               for region in regions.all for i in range(1 if arguments.leaderless else 2)]
    for region in regions.all[:2]:
        elsewhere = [node for node in regions.nodes() if node not in region.nodes]
        clients.append(Traveller(f"from-{region.name}", region, arguments.seed, elsewhere,
                                 with_token=not arguments.leaderless))
    return clients


def check_running(regions, clients):
    for node in regions.nodes():
        node.check_alive()
    for client in clients:
        if client.failure:
            raise client.failure


def finish(regions, clients):
    def has_done_enough(client):
        check_running(regions, clients)
        if isinstance(client, Traveller):
            return client.ledger.reads_elsewhere >= 3
        return client.ledger.writes >= LEAST_WRITES

    wait_for(lambda: all(map(has_done_enough, clients)), "every client is served")
    for client in clients:
        client.finishing.set()
    wait_for(lambda: not any(client.is_alive() for client in clients), "every write is answered")
    say("the clients have finished")
    check_running(regions, clients)


def check_contents(regions, ledgers):
    regions.settle()
    first, *others = regions.nodes()
    contents, expiries = wait_for(lambda: read_out(first), f"{first.name} can be read")
    found = problems(contents, ledgers)
    assert not found, f"at {first.name}:\n" + "\n".join(found)
    for node in others:
        theirs, their_expiries = wait_for(lambda: read_out(node), f"{node.name} can be read")
        differing = [key for key in {*contents, *theirs} if contents.get(key) != theirs.get(key)
                     or expiries.get(key) != their_expiries.get(key)]
        assert not differing, f"{first.name} and {node.name} differ in {differing}"
    digests = regions.digests()
    assert len(set(digests.values())) == 1, digests
    for region in regions.all:
        assert region.leader().info()["region_differing_keys"] == "0", region.name
    say(f"equal and right after {sum(ledger.writes for ledger in ledgers)} writes, and "
        f"{sum(ledger.reads_elsewhere for ledger in ledgers)} reads in other regions")


def check_conflict(regions):
    """Two regions that cannot reach each other set one key, and all list the value that lost."""
    writers = regions.all[:2]
    known = min(int(region.leader().info()["region_conflicts"]) for region in regions.all)
    for link in regions.links_of(writers[0]):
        link.cut()
    for region in writers:
        region.nodes[-1].ask_all(["CLIENT", "REGIONS", 1, 1], ["SET", "disputed", region.name])
    for link in regions.links_of(writers[0]):
        link.heal()
    regions.settle()
    winner = wait_for(lambda: writers[0].ask("GET", "disputed"), "the key is read")
    (loser,) = {region.name.encode() for region in writers} - {winner}
    for region in regions.all:
        def listed():
            conflicts = map(as_map, region.ask("REGION", "CONFLICTS", known, "COUNT", 10_000))
            return [each for each in conflicts if each["key"] == b"disputed"]

        found = wait_for(listed, f"{region.name} lists the conflict", timeout_s=30)
        shown = [(each["region"], each["value"], each["winner"], each["reason"]) for each in found]
        assert shown == [(loser, loser, winner, b"overwritten")], found
        assert wait_for(lambda: region.ask("GET", "disputed"), "the key is read") == winner
    say(f"all list the conflict that {loser.decode()} has lost, after {known} others")


def replace_primary(regions: Regions) -> None:
    """The first node loses its disk, and comes back as docs/operate/regions.md says."""
    first, second = (region.nodes[0] for region in regions.all[:2])
    first.kill()
    shutil.rmtree(regions.directory / first.name)
    first.start()
    regions.all[0].leader()
    for command in (["GET", "disputed"], ["SET", "disputed", "alone"]):
        try:
            raise AssertionError(f"the empty node answers {first.ask(*command)} to {command}")
        except Refused as refusal:
            assert str(refusal).startswith("LOADING"), refusal
    wait_for(lambda: second.ask("SET", "replaced", "yes"), "the others take a write")
    second.ask("REGION", "REMOVE", regions.all[0].name)
    others = {region.name: region.nodes[0] for region in regions.all[1:]}
    wait_for(lambda: second.info()["region_primary"] in others, "another region is the primary")
    primary = others[second.info()["region_primary"]]
    first.ask("CONFIG", "SET", "region-join", f"127.0.0.1:{primary.port}")
    regions.all[0].wait_until_member()
    say(f"{first.name} was wiped, and has joined anew")


def play(regions, arguments):
    chance = random.Random(arguments.seed)
    clock = build(regions, arguments, chance)
    clients = make_clients(regions, arguments)
    for client in clients:
        client.start()
    nemesis = (LeaderlessNemesis if arguments.leaderless else Nemesis)(regions, clock, chance, say)
    end = time.monotonic() + 60 * arguments.minutes
    nemesis.play_deck()
    while time.monotonic() < end:
        check_running(regions, clients)
        nemesis.play_deck()
    finish(regions, clients)
    check_contents(regions, [client.ledger for client in clients])
    check_conflict(regions)
    if arguments.leaderless:
        replace_primary(regions)
        check_contents(regions, [client.ledger for client in clients])
    for node in regions.nodes():
        node.stop()


def main():
    arguments = parse_arguments()
    signal.signal(signal.SIGTERM, lambda number, _frame: sys.exit(128 + number))
    directory = Path(tempfile.mkdtemp(prefix="kvorum-region-chaos-"))
    say(f"seed {arguments.seed}; a failed run keeps {directory}")
    command = shlex.quote(os.path.abspath(arguments.server)) + " --port {port} --data-dir {dir}"
    with Regions(command, arguments.proxy, directory) as regions:
        play(regions, arguments)
    if not arguments.keep:
        shutil.rmtree(directory)
    say("everything held")


if __name__ == "__main__":
    main()
