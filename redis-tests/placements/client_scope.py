"""CLIENT LIST and CLIENT KILL cover the workers at all nodes."""

import re
from functools import partial
from typing import NamedTuple, Optional, Sequence

from cluster.probes import expect
from placements.client import Client
from placements.pattern import Pattern, Round, play_everywhere
from placements.sites import SlowCluster


class Worker(NamedTuple):
    client: Client
    id: int
    name: str


def start_workers(each: Round) -> list[Worker]:
    """Two at each node, of which one subscribes. Their user is named as the round's key."""
    operator = each.connect("supervisor")
    operator.call("ACL", "SETUSER", each.key, "on", ">secret", "+@all", "&*")
    each.callback(operator.call, "ACL", "DELUSER", each.key)
    workers = []
    for site in each.sites:
        for subscribes in False, True:
            client, name = each.connect_to(site), f"{each.key}-{len(workers)}"
            replies = client.pipeline(
                ("AUTH", each.key, "secret"), ("CLIENT", "SETNAME", name), ("CLIENT", "ID")
            )
            if subscribes:
                client.subscribe(each.key)
            workers.append(Worker(client, replies[-1], name))
    return workers


def expect_listed(each: Round, filters: Sequence, workers: Sequence[Worker]) -> None:
    listing = each.connect("supervisor").call("CLIENT", "LIST", *filters)
    found = re.findall(rf"^id=(\d+) addr=(\S+) .* name={each.key}-", listing, re.MULTILINE)
    wanted = [(str(worker.id), worker.client.address) for worker in workers]
    expect(f"CLIENT LIST {filters}", sorted(found), sorted(wanted))


def expect_closed(workers: Sequence[Worker], victims: Sequence[Worker]) -> None:
    closed = [worker.name for worker in workers if worker.client.is_closed()]
    expect("the closed connections", closed, [victim.name for victim in victims])


def lists(each: Round) -> None:
    workers = start_workers(each)
    expect_listed(each, (), workers)
    expect_listed(each, ("TYPE", "pubsub"), workers[1::2])
    expect_listed(each, ("TYPE", "normal"), workers[::2])
    expect_listed(each, ("ID", *(worker.id for worker in workers[1:])), workers[1:])


def kills_by_address(each: Round, old_form: bool) -> None:
    (supervisor,) = each.clients()
    workers = start_workers(each)
    # Connections to different nodes can have the same address.
    addresses = {worker.client.address for worker in workers[::2]} - {supervisor.address}
    for address in addresses:
        if old_form:
            expect("CLIENT KILL ip:port", supervisor.call("CLIENT", "KILL", address), "OK")
        else:
            count = sum(worker.client.address == address for worker in workers)
            killed = supervisor.call("CLIENT", "KILL", "ADDR", address, "USER", each.key)
            expect("CLIENT KILL ADDR", killed, count)
    expect_closed(workers, [worker for worker in workers if worker.client.address in addresses])
    expect("CLIENT KILL of nobody", supervisor.error_code("CLIENT", "KILL", "127.0.0.1:1"), "ERR")


def kills_by_filters(each: Round) -> None:
    (supervisor,) = each.clients()
    workers = start_workers(each)
    kill = partial(supervisor.call, "CLIENT", "KILL", "USER", each.key)
    expect("CLIENT KILL USER TYPE", kill("TYPE", "pubsub"), len(each.sites))
    expect_closed(workers, workers[1::2])
    *others, last = workers[::2]
    expect("CLIENT KILL USER LADDR", kill("LADDR", last.client.server_address), 1)
    expect_listed(each, (), others)
    expect("CLIENT KILL USER", kill(), len(others))
    expect_closed(workers, workers)


def kills_by_ids(each: Round) -> None:
    (supervisor,) = each.clients()
    workers = start_workers(each)
    victims = workers[1:]
    killed = supervisor.call("CLIENT", "KILL", "ID", *(victim.id for victim in victims))
    expect("CLIENT KILL ID", killed, len(victims))
    expect_closed(workers, victims)


def lists_own_node(each: Round) -> None:
    own = each.connect("supervisor").server_address
    workers = start_workers(each)
    expect_listed(each, (), [worker for worker in workers if worker.client.server_address == own])


def lists_with_node_scope(each: Round) -> None:
    """Only the supervisor's node has the option. One Redis needs none."""
    if len(each.sites) > 1:
        operator = each.connect("supervisor")
        operator.call("CONFIG", "SET", "client-scope", "node")
        each.callback(operator.call, "CONFIG", "SET", "client-scope", "cluster")
    lists_own_node(each)


def set_by_flag(server_command: str) -> Optional[str]:
    with SlowCluster(f"{server_command} --client-scope node") as cluster:
        return play_everywhere(Pattern(lists_own_node, "supervisor"), cluster.sites(), rounds=1)


def pattern_of(play, has_control: bool = True) -> Pattern:
    return Pattern(play, "supervisor", 1, True, has_control)


PATTERNS = {
    "node": Pattern(lists_with_node_scope, "supervisor", rounds=1),
    "list": pattern_of(lists),
    "kill-addr": pattern_of(partial(kills_by_address, old_form=False)),
    "kill-old-form": pattern_of(partial(kills_by_address, old_form=True)),
    "kill-filters": pattern_of(kills_by_filters),
    "kill-several-ids": pattern_of(kills_by_ids, has_control=False),
}
