"""What applications promise, checked against the ledger: a file in which their processes note what
happens, so that the count does not depend on the server under test. Its lines:

    accepted N   step N has ended without an error: the job is enqueued, the value written
    done N       job N has run, message N has arrived, or value N was still there at the end
    error TEXT   the library has reported a failure
    wrong TEXT   the library has returned a wrong result
"""

from collections import Counter
from typing import List, NamedTuple, Optional, Set


class Ledger:
    def __init__(self, content: str) -> None:
        lines = [line.partition(" ") for line in content.split("\n")[:-1]]

        def texts(wanted: str) -> List[str]:
            return [text for kind, _, text in lines if kind == wanted]

        self.accepted = {int(text) for text in texts("accepted")}
        # What follows the number names the attempt, where an application tells attempts apart.
        self.runs = Counter(texts("done"))
        self.done = {int(text.split()[0]) for text in self.runs}
        self.errors = texts("error")
        self.wrong = texts("wrong")

    def __str__(self) -> str:
        return (
            f"{len(self.accepted)} accepted, {len(self.missing())} lost, "
            f"{len(self.repeated())} twice, {len(self.errors)} errors"
        )

    def missing(self) -> Set[int]:
        return self.accepted - self.done

    def repeated(self) -> List[str]:
        return list((self.runs - Counter(set(self.runs))).elements())


class Promise(NamedTuple):
    """How many steps may be lost, and done twice, when each of the application's own nodes dies
    once. None: any number. While they live nothing may be, and there may be no error."""

    lost: Optional[int] = 0
    repeated: int = 0
    # Odd jobs wait in a queue whose worker starts after the last kill. Losing the reply to a pop
    # cannot affect them, so each has to run exactly once.
    backlog: bool = False

    def unmet(self, ledger: Ledger, own_nodes_die: bool) -> List[str]:
        problems = ledger.wrong[:5]
        missing, repeated = sorted(ledger.missing()), ledger.repeated()
        may_lose, may_repeat = (self.lost, self.repeated) if own_nodes_die else (0, 0)
        if may_lose is not None and len(missing) > may_lose:
            problems.append(f"{len(missing)} lost: {missing[:20]}")
        if not ledger.done.issuperset(sorted(ledger.accepted)[-2:]):
            problems.append("the last steps, taken after all failovers, are not done")
        if len(repeated) > may_repeat:
            problems.append(f"{len(repeated)} done twice: {repeated[:20]}")
        if self.backlog and (waited := [job for job in missing + repeated if int(job) % 2]):
            problems.append(f"jobs of the backlog lost or done twice: {waited[:20]}")
        if not own_nodes_die:
            problems += ledger.errors[:5]
        return problems
