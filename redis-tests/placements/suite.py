"""The tests of this folder. Each runs on one Redis first, to show that it asks for no more."""

import contextlib
from functools import partial
from typing import Iterator, Optional

from harness.report import Report, Test
from placements import (
    client_scope,
    clocks,
    lasting_messages,
    lasting_watches,
    locks,
    script_caches,
    subscriptions,
    supervision,
)
from placements.disturbances import DISTURBANCES
from placements.pattern import Pattern, play_everywhere
from placements.sites import SYNC_DELAY_MS, Sites, SlowCluster, call_each, one_redis

FULL_RUN_FACTOR = 5
CONTROL_ROUNDS = 2

PATTERNS = {
    f"placements/{group}/{name}": pattern
    for group, module in {
        "locks": locks,
        "subscriptions": subscriptions,
        "supervision": supervision,
        "time": clocks,
        "scripts": script_caches,
        "client-scope": client_scope,
    }.items()
    for name, pattern in module.PATTERNS.items()
}


def shares_cluster(pattern: Pattern) -> bool:
    return pattern.sync_delay_ms == SYNC_DELAY_MS


def with_control(control: Test, test: Test) -> Optional[str]:
    if problem := control():
        return f"the test is wrong, as it fails on one Redis:\n{problem}"
    return test()


def check_pattern(pattern: Pattern, redis: Sites, nodes: Sites, factor: int) -> Optional[str]:
    test = partial(play_everywhere, pattern, nodes, pattern.rounds * factor)
    control = partial(play_everywhere, pattern, redis, CONTROL_ROUNDS)
    return with_control(control, test) if pattern.has_control else test()


@contextlib.contextmanager
def redis_and_nodes(server_command: str, sync_delay_ms: int) -> Iterator[tuple[Sites, Sites]]:
    with one_redis() as redis, SlowCluster(server_command, sync_delay_ms=sync_delay_ms) as cluster:
        nodes = cluster.sites()
        call_each([*redis.values(), *nodes.values()], *subscriptions.EVENTS_ON)
        yield redis, nodes


def run_on_shared_cluster(report: Report, server_command: str, factor: int) -> None:
    patterns = {name: each for name, each in PATTERNS.items() if shares_cluster(each)}
    if not report.wants_any(patterns):
        return
    with redis_and_nodes(server_command, SYNC_DELAY_MS) as sites:
        for name, pattern in patterns.items():
            report.run(name, partial(check_pattern, pattern, *sites, factor))


def check_on_own_cluster(pattern: Pattern, server_command: str, factor: int) -> Optional[str]:
    with redis_and_nodes(server_command, pattern.sync_delay_ms) as sites:
        return check_pattern(pattern, *sites, factor)


def tests_with_own_cluster(server_command: str, factor: int) -> dict[str, Test]:
    tests = {
        f"placements/watches/{name}/{trial.__name__}": partial(
            with_control,
            partial(lasting_watches.on_redis, trial),
            partial(lasting_watches.on_cluster, trial, disturbance, server_command, factor),
        )
        for name, disturbance in DISTURBANCES.items()
        for trial in (lasting_watches.held, lasting_watches.busy)
    }
    for name, pattern in PATTERNS.items():
        if not shares_cluster(pattern):
            tests[name] = partial(check_on_own_cluster, pattern, server_command, factor)
    tests["placements/messages/link-reset"] = partial(
        with_control,
        lasting_messages.on_redis,
        partial(lasting_messages.on_cluster, server_command, resets=3 * factor),
    )
    tests["placements/client-scope/flag"] = partial(client_scope.set_by_flag, server_command)
    return tests


def run(report: Report, server_command: str, quick: bool) -> None:
    factor = 1 if quick else FULL_RUN_FACTOR
    run_on_shared_cluster(report, server_command, factor)
    report.run_side_by_side(tests_with_own_cluster(server_command, factor))
