"""Plays random sequences; a failing one is shortened and shown with the seed that replays it."""

import contextlib
import random
from functools import partial
from typing import Callable, ContextManager, Dict, List, NamedTuple, Optional, Tuple

from differential import random_geo, random_sessions
from differential.random_bits import BitmapMaker, HyperLogLogMaker
from differential.random_borders import borders
from differential.random_generic import SortMaker
from differential.random_hashes import HashMaker
from differential.random_lists import ListMaker
from differential.random_sets import SetMaker
from differential.random_sorted_sets import SortedSetMaker
from differential.random_streams import StreamMaker
from differential.random_types import all_types, one_type
from harness.minimise import minimise
from harness.player import Mismatch, Player, show_step
from harness.report import Test
from harness.servers import Endpoint
from harness.step import Step

MINIMISE_BUDGET_S = 15.0
# Provides the reference and the subject for one test.
Servers = Callable[[], ContextManager[Tuple[Endpoint, Endpoint]]]


class Kind(NamedTuple):
    make_steps: Callable[[random.Random, int], List[Step]]
    length: int
    rounds: int
    is_pipeline: bool = False


KINDS = {
    "single-commands": Kind(random_sessions.single_commands, 1000, 30),
    "hashes": Kind(partial(one_type, HashMaker), 1000, 6),
    "lists": Kind(partial(one_type, ListMaker), 1000, 10),
    "sets": Kind(partial(one_type, SetMaker), 1000, 10),
    "sorted-sets": Kind(partial(one_type, SortedSetMaker), 1000, 10),
    "streams": Kind(partial(one_type, StreamMaker), 1000, 10),
    "bitmaps": Kind(partial(one_type, BitmapMaker), 1000, 5),
    "hyperloglogs": Kind(partial(one_type, HyperLogLogMaker), 300, 4),
    "sort": Kind(partial(one_type, SortMaker), 400, 5),
    "geo": Kind(random_geo.geo, 500, 5),
    "all-types": Kind(all_types, 1000, 10),
    "borders": Kind(borders, 0, 3),
    "transactions": Kind(random_sessions.transactions, 1000, 30),
    "pipeline": Kind(random_sessions.single_commands, 1000, 30, is_pipeline=True),
    "keyspace-events": Kind(random_sessions.keyspace_events, 400, 15),
    "publish-and-subscribe": Kind(random_sessions.publish_and_subscribe, 300, 15),
}


class RandomSequence:
    """One kind of sequence on one protocol."""

    def __init__(self, player: Player, kind: Kind, protocol: int) -> None:
        self._player = player
        self._kind = kind
        self._protocol = protocol

    def _play(self, steps: List[Step], seed: int) -> List[Mismatch]:
        self._player.start(self._protocol)
        if not self._kind.is_pipeline:
            return self._player.play_all(steps, most=1)
        own = [step for step in steps if step.connection == "a"]
        mismatches = self._player.play_pipeline(own, random.Random(seed))
        return mismatches or self._player.play_all(
            [step for step in steps if step.connection != "a"], most=1
        )

    def problem(self, seed: int) -> Optional[str]:
        """Plays the sequence of `seed`; the description of its first mismatch, shortened."""
        steps = self._kind.make_steps(random.Random(seed), self._kind.length)
        found = self._play(steps, seed)
        if not found:
            return None
        if not self._kind.is_pipeline:
            steps = steps[: found[0].index]
        shorter = minimise(steps, lambda part: bool(self._play(part, seed)), MINIMISE_BUDGET_S)
        again = self._play(shorter, seed) or found
        shown = "\n".join(show_step(step) for step in shorter[-40:])
        return f"first mismatch:\n{found[0].show()}\nshortened to:\n{shown}\n{again[0].show()}"


def play(servers: Servers, name: str, kind: Kind, protocol: int, seeds: range) -> Optional[str]:
    with servers() as endpoints, contextlib.closing(Player(*endpoints)) as player:
        for seed in seeds:
            if problem := RandomSequence(player, kind, protocol).problem(seed):
                replay = f"redis-tests/run --only {name} --seed {seed}"
                return f"seed {seed}; again with: {replay}\n{problem}"
    return None


def tests(servers: Servers, first_seed: int, quick: bool) -> Dict[str, Test]:
    by_name = {}
    for kind_name, kind in KINDS.items():
        seeds = range(first_seed, first_seed + (1 if quick else kind.rounds))
        for protocol in (2, 3):
            name = f"differential/random/{kind_name}/resp{protocol}"
            by_name[name] = partial(play, servers, name, kind, protocol, seeds)
    return by_name
