"""Patterns that use the server as the one clock of several clients, as rate limiters do."""

from functools import partial

from cluster.probes import Command, Wrong
from placements.pattern import Pattern, Round

SCRIPT = "return redis.call('TIME')"
WRITING_SCRIPT = f"redis.call('SET', 'clock', 'read') {SCRIPT}"


def time_never_goes_back(each: Round, other_way: Command) -> None:
    first, second = each.clients()
    latest_us = 0
    for client, command in [
        (first, other_way), (first, ("TIME",)), (first, other_way), (second, ("TIME",)),
        (first, other_way),
    ]:
        seconds, microseconds = client.call(*command)
        now_us = int(seconds) * 1_000_000 + int(microseconds)
        if now_us < latest_us:
            raise Wrong(f"{command[0]} went back by {latest_us - now_us} microseconds")
        latest_us = now_us


PATTERNS = {
    name: Pattern(partial(time_never_goes_back, other_way=command), "first second")
    for name, command in {
        "command": ("TIME",),
        "script": ("EVAL", SCRIPT, 0),
        "read-only-script": ("EVAL_RO", SCRIPT, 0),
        "writing-script": ("EVAL", WRITING_SCRIPT, 0),
    }.items()
}
