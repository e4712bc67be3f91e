"""A watch outlives a disturbance: EXEC answers nil if somebody touched the key, and only then."""

import contextlib
import itertools
from functools import partial
from typing import Callable, Iterator, Optional

from cluster.probes import PATIENCE_S, Wrong, expect
from harness.cluster import eventually
from placements.client import Client, Unavailable, transaction
from placements.disturbances import Disturbance
from placements.pattern import Round, summary
from placements.sites import Sites, SlowCluster, one_redis
from placements.workers import Workers

LIFETIME_MS = 150

# An attempt yields once, at the place where a disturbance is to happen.
Attempt = Callable[[Client, Client, str], Iterator[None]]


def enqueue(key: str) -> list:
    """As arq does, which takes nil for "the job exists already"."""
    return transaction(("PSETEX", key, 600_000, "job"), ("ZADD", f"{key}:queue", 1, key))


def expect_exec(watcher: Client, key: str, runs: bool) -> None:
    expect("EXEC", watcher.pipeline(*enqueue(key))[-1], ["OK", 1] if runs else None)
    expect("the length of the queue", watcher.call("ZCARD", f"{key}:queue"), int(runs))


def untouched(watcher: Client, other: Client, key: str) -> Iterator[None]:
    watcher.call("WATCH", key)
    expect("EXISTS", watcher.call("EXISTS", key), 0)
    other.pipeline(("SET", f"{key}:neighbour", 1), ("DEL", key))  # neither touches it
    yield
    expect_exec(watcher, key, runs=True)


def written_before_watch(watcher: Client, other: Client, key: str) -> Iterator[None]:
    other.call("SET", key, "old")
    watcher.call("WATCH", key)
    yield
    expect_exec(watcher, key, runs=True)


def untouched_in_one_pipeline(watcher: Client, _other: Client, key: str) -> Iterator[None]:
    watcher.send(("WATCH", key), ("EXISTS", key), *enqueue(key))
    yield
    expect("EXEC", watcher.replies()[-1], ["OK", 1])


def touched_in_one_pipeline(watcher: Client, _other: Client, key: str) -> Iterator[None]:
    watcher.send(("WATCH", key), ("SET", key, "own"), *enqueue(key))
    yield
    expect("EXEC", watcher.replies()[-1], None)


def touched(watcher: Client, other: Client, key: str, delete: bool, early: bool) -> Iterator[None]:
    watcher.pipeline(("WATCH", key), ("EXISTS", key))
    if not early:
        yield
    other.call("SET", key, "other")
    if delete:
        other.call("DEL", key)
    if early:
        yield
    expect_exec(watcher, key, runs=False)


def expired(watcher: Client, other: Client, key: str) -> Iterator[None]:
    other.call("SET", key, "brief", "PX", LIFETIME_MS)
    watched_in_time = watcher.pipeline(("WATCH", key), ("EXISTS", key))[-1]
    yield
    eventually(lambda: not other.call("EXISTS", key), "the key does not expire", PATIENCE_S)
    if watched_in_time:
        expect_exec(watcher, key, runs=False)


ATTEMPTS: dict[str, Attempt] = {
    "untouched": untouched,
    "written before WATCH": written_before_watch,
    "set early": partial(touched, delete=False, early=True),
    "set late": partial(touched, delete=False, early=False),
    "created and deleted early": partial(touched, delete=True, early=True),
    "created and deleted late": partial(touched, delete=True, early=False),
    "expired": expired,
    "untouched, in one pipeline": untouched_in_one_pipeline,
    "touched, in one pipeline": touched_in_one_pipeline,
}


def play(sites: Sites, site: str, attempt: Attempt, tolerated: tuple) -> Iterator[None]:
    """The other client is at the next site."""
    names = list(sites)
    roles = {"watcher": site, "other": names[(names.index(site) + 1) % len(names)]}
    with Round(sites, roles) as each, contextlib.suppress(*tolerated):
        yield from attempt(*each.clients(), each.key)


def plays(sites: Sites, tolerated: tuple) -> dict[str, Callable[[], Iterator[None]]]:
    return {
        f"watcher at {site}, key {name}": partial(play, sites, site, attempt, tolerated)
        for (name, attempt), site in itertools.product(ATTEMPTS.items(), sites)
    }


def advance(name: str, steps: Iterator[None]) -> Optional[str]:
    try:
        next(steps, None)
    except Wrong as wrong:
        return f"{name}: {wrong}"
    return None


def held(sites: Sites, disturb: Callable[[], None], tolerated: tuple = ()) -> Optional[str]:
    """Every watch begins before the disturbance, and ends after it."""
    begun = {name: begin() for name, begin in plays(sites, tolerated).items()}
    before = [advance(*each) for each in begun.items()]
    disturb()
    after = [advance(*each) for each in begun.items()]
    return summary([first or second for first, second in zip(before, after)], "watches")


def busy(sites: Sites, disturb: Callable[[], None], tolerated: tuple = ()) -> Optional[str]:
    """The disturbance meets the clients at any step, also with commands in flight."""
    steps = {
        name: lambda begin=begin: list(begin()) for name, begin in plays(sites, tolerated).items()
    }
    with Workers(steps) as workers:
        workers.wait_for_progress()
        disturb()
        workers.wait_for_progress()
    return summary(workers.problems(), "clients")


def on_redis(trial: Callable) -> Optional[str]:
    with one_redis() as sites:
        return trial(sites, lambda: None)


def on_cluster(
    trial: Callable, disturbance: Disturbance, server_command: str, rounds: int
) -> Optional[str]:
    for _ in range(rounds):
        with SlowCluster(server_command, disturbance.election_ms) as cluster:
            sites = cluster.sites()
            if disturbance.ends_leader:
                del sites["leader"]
            disturb = partial(disturbance.cause, cluster, cluster.nodes.leader())
            tolerated = (Unavailable,) if disturbance.may_cause_outage else ()
            if problem := trial(sites, disturb, tolerated):
                return problem
    return None
