"""The tests of this folder. Each runs on one Redis first, to show that it asks for no more."""

import contextlib
from functools import partial
from typing import Optional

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
from placements.pattern import play_everywhere
from placements.sites import SlowCluster, call_each, one_redis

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


def with_control(control: Test, test: Test) -> Optional[str]:
    if problem := control():
        return f"the test is wrong, as it fails on one Redis:\n{problem}"
    return test()


def run_patterns(report: Report, server_command: str, factor: int) -> None:
    """They share one cluster."""
    if not report.wants_any(PATTERNS):
        return
    with contextlib.ExitStack() as cleanup:
        redis = cleanup.enter_context(one_redis())
        nodes = cleanup.enter_context(SlowCluster(server_command)).sites()
        call_each([*redis.values(), *nodes.values()], *subscriptions.EVENTS_ON)
        for name, pattern in PATTERNS.items():
            test = partial(play_everywhere, pattern, nodes, pattern.rounds * factor)
            control = partial(play_everywhere, pattern, redis, CONTROL_ROUNDS)
            report.run(name, partial(with_control, control, test) if pattern.has_control else test)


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
    tests["placements/messages/link-reset"] = partial(
        with_control,
        lasting_messages.on_redis,
        partial(lasting_messages.on_cluster, server_command, resets=3 * factor),
    )
    tests["placements/client-scope/flag"] = partial(client_scope.set_by_flag, server_command)
    return tests


def run(report: Report, server_command: str, quick: bool) -> None:
    factor = 1 if quick else FULL_RUN_FACTOR
    run_patterns(report, server_command, factor)
    report.run_side_by_side(tests_with_own_cluster(server_command, factor))
