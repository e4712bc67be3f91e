"""Draws the whole sweep as an SVG: a bar for each load, from the slowest to the fastest."""

import math
import statistics
from typing import Iterator, Sequence

from chart import COLOURS, WIDTH, line, picture, text
from report import Row
from sweep import NOT_BEHIND, POLICIES, loads_of, speed

TICKS = (0.25, 0.5, 1, 2, 4, 8)  # longer bars are cut off
DOUBLING = 36  # pixels from one tick to the next
LEFT, RIGHT, TOP, PANEL = 60, WIDTH - 16, 80, 230
GREY = "#57606a"


def panel(policy: str, loads: Sequence[Row], top: int) -> Iterator[str]:
    def y_of(ratio: float) -> float:
        return top + 32 + DOUBLING * math.log2(TICKS[-1] / min(max(ratio, TICKS[0]), TICKS[-1]))

    mean = statistics.geometric_mean(map(speed, loads))
    yield text(16, top + 16, f"fsync {policy}: {len(loads)} loads, geometric mean {mean:.2f}×", 14,
               weight="bold")
    for tick in TICKS:
        yield line(LEFT, y_of(tick), RIGHT, y_of(tick), GREY if tick == 1 else "#d0d7de")
        yield text(LEFT - 8, y_of(tick) + 4, f"{tick:g}×", 11, "end", GREY)
    step = (RIGHT - LEFT) / len(loads)
    for index, ratio in enumerate(map(speed, loads)):
        x = LEFT + step * (index + 0.5)
        ahead = None if NOT_BEHIND <= ratio <= 1 / NOT_BEHIND else ratio > 1
        yield line(x, y_of(1), x, y_of(ratio), COLOURS[ahead], round(step * 0.8, 1))
    for word, row, x, anchor in (("slowest", loads[0], LEFT + 4 * step, "start"),
                                 ("fastest", loads[-1], RIGHT, "end")):
        yield text(x, y_of(TICKS[0]) - 8, f"{word}, {speed(row):.2f}×: {row.label}", 12, anchor)


def draw(rows: Sequence[Row], subject: str, peers: Sequence[str], subtitle: str) -> str:
    body = [text(16, 28, f"{subject} beside the fastest of {', '.join(peers)}", 18, weight="bold"),
            text(16, 48, subtitle, 12, fill=GREY),
            text(16, 65, "A bar for each load. Green: ahead. Grey: within 5 %. Orange: behind. "
                 "c: clients. P: pipeline.", 12, fill=GREY)]
    for index, policy in enumerate(POLICIES):
        body += panel(policy, sorted(loads_of(policy, rows), key=speed), TOP + index * PANEL)
    return str(picture(body, TOP + len(POLICIES) * PANEL))
