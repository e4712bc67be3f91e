"""Plays a pattern in every placement of its connections."""

import contextlib
import itertools
import random
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from typing import Callable, NamedTuple, Optional, Sequence

from cluster.probes import Wrong
from placements.client import Client
from placements.sites import FAR_S, SYNC_DELAY_MS, Sites

PLACEMENTS_AT_ONCE = 9


class Round(contextlib.ExitStack):
    """One play of a pattern. No other round uses its `key`, or a name that begins with it."""

    def __init__(self, sites: Sites, site_of_role: dict[str, str]) -> None:
        super().__init__()
        self.sites = sites
        self.key = f"k{uuid.uuid4().hex}"
        self._site_of_role = site_of_role

    def connect(self, role: str) -> Client:
        return self.connect_to(self._site_of_role[role])

    def connect_to(self, site: str) -> Client:
        return self.enter_context(contextlib.closing(Client(self.sites[site])))

    def clients(self) -> list[Client]:
        """One for each role, in the pattern's order."""
        return [self.connect(role) for role in self._site_of_role]


class Pattern(NamedTuple):
    play: Callable[[Round], None]
    roles: str  # separated by spaces
    rounds: int = 2  # of each placement, in a quick run
    # It changes the state of a whole server, so its placements take turns.
    exclusive: bool = False
    # False if redis-server 7.0 lacks a command of it.
    has_control: bool = True
    # Any other delay than the usual one needs a cluster of its own.
    sync_delay_ms: int = SYNC_DELAY_MS


def let_write_travel() -> None:
    """Aims at the time between a write and its commit. A pattern holds for any length of it."""
    time.sleep(random.uniform(0, FAR_S + SYNC_DELAY_MS / 1000))


def summary(problems: Sequence[Optional[str]], what: str) -> Optional[str]:
    found = [problem for problem in problems if problem]
    return "\n".join([f"{len(found)} of {len(problems)} {what}:", *found[:6]]) if found else None


def play_everywhere(pattern: Pattern, sites: Sites, rounds: int) -> Optional[str]:
    """Returns the problems. A placement ends with its first."""
    roles = pattern.roles.split()

    def play(placement: Sequence[str]) -> Optional[str]:
        site_of_role = dict(zip(roles, placement))
        try:
            for _ in range(rounds):
                with Round(sites, site_of_role) as each:
                    pattern.play(each)
        except Wrong as wrong:
            where = ", ".join(f"{role} at {site}" for role, site in site_of_role.items())
            return f"{where}: {wrong}"
        return None

    placements = itertools.product(sites, repeat=len(roles))
    with ThreadPoolExecutor(1 if pattern.exclusive else PLACEMENTS_AT_ONCE) as pool:
        return summary(list(pool.map(play, placements)), "placements")
