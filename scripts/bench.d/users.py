"""What it costs a GET that its user has key patterns: the subject beside itself."""

import contextlib
from typing import List

from report import Row
from sections import Bench, cleaned_up, throughput

# The load's keys match the last pattern.
RULES = ("resetkeys", "~session:*", "%R~config:*", "~key:*", "-@dangerous")


def users(bench: Bench) -> List[Row]:
    """The first column has the restricted user, the second one that may do everything."""
    with cleaned_up([bench.server(0, name) for name in ("restricted", "unrestricted")]) as pair:
        for server in pair:
            server.start("none")
        bench.fill(pair, bench.scale.keys)
        with contextlib.closing(pair[0].client()) as client:
            client.command("ACL", "SETUSER", "default", *RULES)
        section = "a user with key patterns, beside one without"
        return [throughput(bench, pair, section, "get", pipeline, 0.95)[0] for pipeline in (1, 16)]
