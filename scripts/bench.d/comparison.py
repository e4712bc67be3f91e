"""Makes a row of what several servers measured in turns: the first of them beside the best other.

The best is chosen once, by its median over the whole run. Taking the best of each turn would
compare with everybody's luckiest moments. The ratio is then taken turn by turn, so that what the
machine's speed does to both cancels out."""

import statistics
from typing import Any, Callable, Mapping, Optional, Sequence

from load import Spread
from report import Row, number

Target = dict[str, Any]  # what kvorum_load reports of one server
GENERATOR_LIMIT = 0.95  # the share of its time above which it cannot send faster
PROCESSOR_TIME = ", processor time"  # how the label of such a row ends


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


def microseconds(name: str) -> Callable[[Target], float]:
    """For each request of a slice, of a time that kvorum_load reports in nanoseconds."""
    return lambda one: float(one[name] / one["requests"] / 1000)


def rate_row(section: str, label: str, targets: Sequence[Target], **more: Any) -> Row:
    row = compare(section, label, "/s", of_slices(targets, lambda one: one["rate"]),
                  higher_is_better=True, **more)
    if any(target["generator_busy"] > GENERATOR_LIMIT for target in targets
           if target is targets[0] or target["name"] == row.peer):
        row.add_note("the load generator was the limit")
    return row


def processor_row(row: Row, times: Mapping[str, Sequence[float]], **more: Any) -> Row:
    """Our processor time beside that of the peer which `row` quotes. `times` are turns in µs."""
    pair = {name: times[name] for name in (next(iter(times)), row.peer) if name}
    return compare(row.section, row.label + PROCESSOR_TIME, "µs", pair, **more)


def add_processor_time(row: Row, times: Mapping[str, Sequence[float]], each: str) -> None:
    time = processor_row(row, times)
    row.processor_us = {"ours": time.ours}
    note = f"processor time for a {each}: {number(time.ours)} µs"
    if time.theirs and time.ratio:
        row.processor_us |= {"theirs": time.theirs, "ratio": time.ratio.median}
        note += f" beside {number(time.theirs)} µs, {time.ratio.median:.2f}×"
    row.add_note(note)


def add_canned_rate(row: Row, targets: Sequence[Target], canned: Target) -> None:
    peer = next(target for target in targets if target["name"] == row.peer)
    limit = rate_row(row.section, row.label, [canned, peer])
    if limit.ratio:
        row.canned = {"rate": limit.ours, "ratio": limit.ratio.median}
        row.add_note(f"{canned['name']}: {number(limit.ours)} /s, {limit.ratio.median:.2f}×")


def latency_row(section: str, label: str, targets: Sequence[Target], percentile: str,
                **more: Any) -> Row:
    return compare(section, f"{label} {percentile}", "ms",
                   of_slices(targets, lambda one: one["latency_us"][percentile]),
                   {target["name"]: target["latency_us"][percentile] / 1000 for target in targets},
                   **more)
