"""Makes a row of what several servers measured in turns: the first of them beside the best other.

The best is chosen once, by its median over the whole run. Taking the best of each turn would
compare with everybody's luckiest moments. The ratio is then taken turn by turn, so that what the
machine's speed does to both cancels out."""

import statistics
from typing import Any, Callable, Mapping, Optional, Sequence

from load import Spread
from report import Row

Target = dict[str, Any]  # what kvorum_load reports of one server
GENERATOR_LIMIT = 0.95  # the share of its time above which it cannot send faster


def compare(section: str, label: str, unit: str, turns: Mapping[str, Sequence[float]],
            overall: Optional[Mapping[str, float]] = None, **more: Any) -> Row:
    """`turns` has each server's figures by its name, ours first. `overall` takes the place of
    their medians, where the whole run has a figure of its own. `more` are fields of the row."""
    figures = overall or {name: statistics.median(each) for name, each in turns.items()}
    ours, *peers = turns
    row = Row(section, label, unit, figures[ours], None, None, **more)
    if peers:
        best = max if row.higher_is_better else min
        row.peers = {name: figures[name] for name in peers}
        row.peer = best(peers, key=figures.__getitem__)
        row.theirs = figures[row.peer]
        if all(turns[row.peer]):
            row.ratio = Spread.of([a / b for a, b in zip(turns[ours], turns[row.peer])])
    return row


def compare_once(section: str, label: str, unit: str, figures: Mapping[str, float],
                 **more: Any) -> Row:
    return compare(section, label, unit, {name: [one] for name, one in figures.items()}, **more)


def of_rounds(rounds: Mapping[str, Sequence[Any]],
              figure: Callable[[Any], float]) -> dict[str, list[float]]:
    return {name: [figure(one) for one in each] for name, each in rounds.items()}


def of_slices(targets: Sequence[Target], figure: Callable[[Any], float]) -> dict[str, list[float]]:
    return of_rounds({target["name"]: target["slices"] for target in targets}, figure)


def rate_row(section: str, label: str, targets: Sequence[Target], **more: Any) -> Row:
    row = compare(section, label, "/s", of_slices(targets, lambda one: one["rate"]),
                  higher_is_better=True, **more)
    if any(target["generator_busy"] > GENERATOR_LIMIT for target in targets
           if target is targets[0] or target["name"] == row.peer):
        row.add_note("the load generator was the limit")
    return row


def latency_row(section: str, label: str, targets: Sequence[Target], percentile: str,
                **more: Any) -> Row:
    return compare(section, f"{label} {percentile}", "ms",
                   of_slices(targets, lambda one: one["latency_us"][percentile]),
                   {target["name"]: target["latency_us"][percentile] / 1000 for target in targets},
                   **more)
