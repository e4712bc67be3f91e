"""The main table of docs/concepts/performance.md and benchmarks.svg, from the kept results."""

from typing import Any, Sequence

import chart
from kept import KeptResults
from report import Row, number, ratio_text

SECTIONS = ("get", "set-unsynced", "set", "default-tests", "three-nodes", "follower-set", "memory",
            "element-memory", "pause", "failover", "threads")


def subtitle(machine: dict[str, Any]) -> str:
    return (f"{machine['cpu']}, {machine['cores']} cores, Linux {machine['kernel']}, "
            f"{machine['filesystem']}, {machine['date']}"
            + (" (quick run)" if machine["quick"] else ""))


def markdown(rows: Sequence[Row], subject: str) -> str:
    lines = [f"| | {subject} | beside | | ratio | goal |", "|---|---|---|---|---|---|"]
    for row in rows:
        goal = row.goal.text(row.unit) + (" ✗" if row.reached is False else "") if row.goal else ""
        cells = (row.headline or f"{row.section}: {row.label}", f"{number(row.ours)} {row.unit}",
                 row.peer, "" if row.theirs is None else f"{number(row.theirs)} {row.unit}",
                 ratio_text(row.ratio), goal)
        lines.append(f"| {' | '.join(cells)} |")
    return "\n".join(lines) + "\n"


class MainTable:
    def __init__(self, kept: KeptResults) -> None:
        results = {name: kept.read(name) for name in SECTIONS}
        self.missing = [name for name, result in results.items() if result is None]
        self._rows = [row for result in results.values() if result for row in result.rows]
        self._machines = [result.machine for result in results.values() if result]

    @property
    def commits(self) -> list[str]:
        return sorted({machine["commit"] for machine in self._machines})

    def text(self) -> str:
        """The rows of the plot, and then the other rows of the same sections."""
        return "\n".join(markdown([row for row in self._rows if bool(row.headline) == drawn],
                                  self._subject()) for drawn in (True, False))

    def plot(self) -> str:
        peers = dict.fromkeys(name for machine in self._machines for name in machine["peers"])
        newest = max(self._machines, key=lambda machine: str(machine["date"]))
        return chart.draw([row for row in self._rows if row.headline], self._subject(),
                          list(peers), subtitle(newest))

    def _subject(self) -> str:
        return str(self._machines[0]["subject"])
