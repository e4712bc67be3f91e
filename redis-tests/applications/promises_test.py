"""The check of the promises tests itself: it has to notice each way of breaking one."""

from typing import Optional

from applications.promises import Ledger, Promise

QUEUE = Promise(lost=1, backlog=True)
# The promise, changes of leader, which of six steps are done, another line, whether it is kept.
CASES = [
    (Promise(), 0, "123456", "", True),
    (Promise(), 3, "13456", "", False),
    (Promise(), 3, "1223456", "", False),
    (Promise(), 3, "123456", "wrong stale read", False),
    (Promise(), 3, "123456", "error TIMEOUT", True),
    (Promise(), 0, "123456", "error TIMEOUT", False),
    (QUEUE, 1, "13456", "", True),
    (QUEUE, 0, "13456", "", False),
    (QUEUE, 1, "1356", "", False),
    (QUEUE, 1, "23456", "", False),
    (Promise(lost=None), 1, "56", "", True),
    (Promise(lost=None), 0, "56", "", False),
    (Promise(lost=None), 1, "1234", "", False),
]


def check() -> Optional[str]:
    for case in CASES:
        promise, leader_changes, done, line, kept = case
        lines = [f"accepted {step}" for step in "123456"] + [f"done {step}" for step in done]
        if bool(promise.unmet(Ledger("\n".join([*lines, line, ""])), leader_changes)) == kept:
            return f"misjudged: {case}"
    return None
