"""The check of the promises tests itself: it has to notice each way of breaking one."""

from typing import Optional

from applications.promises import Ledger, Promise

QUEUE = Promise(lost=1, backlog=True)
# The promise, whether own nodes die, the steps done of six, another line, whether it is kept.
CASES = [
    (Promise(), False, "123456", "", True),
    (Promise(), True, "13456", "", False),
    (Promise(), True, "1223456", "", False),
    (Promise(), True, "123456", "wrong stale read", False),
    (Promise(), True, "123456", "error reset", True),
    (Promise(), False, "123456", "error reset", False),
    (Promise(repeated=1), True, "1223456", "", True),
    (Promise(repeated=1), False, "1223456", "", False),
    (QUEUE, True, "13456", "", True),
    (QUEUE, False, "13456", "", False),
    (QUEUE, True, "1356", "", False),
    (QUEUE, True, "23456", "", False),
    (Promise(lost=None), True, "56", "", True),
    (Promise(lost=None), False, "56", "", False),
    (Promise(lost=None), True, "1234", "", False),
]


def check() -> Optional[str]:
    for case in CASES:
        promise, own_nodes_die, done, line, kept = case
        lines = [f"accepted {step}" for step in "123456"] + [f"done {step}" for step in done]
        if bool(promise.unmet(Ledger("\n".join([*lines, line, ""])), own_nodes_die)) == kept:
            return f"misjudged: {case}"
    return None
