"""Draws rows as an SVG with a bar for each: its ratio to the best peer, which is the line at 1."""

import math
from html import escape

from load import Spread
from report import number

WIDTH, LEFT, RIGHT = 1000, 340, 350
ROW, BAR, TOP = 24, 14, 78
PLOT = WIDTH - LEFT - RIGHT
COLOURS = {True: "#2f9e6e", False: "#c9743c", None: "#7a8794"}


def length(row):
    """A row that is compared with nothing is drawn by its own figure."""
    return row.ratio or Spread(row.ours, row.ours, row.ours)


def axis(rows):
    """Its end, and the distance between its ticks."""
    most = max(length(row).high for row in rows)
    if rows[0].ratio is None:
        step = 10 ** math.floor(math.log10(most))
        return math.ceil(most * 1.05 / step) * step, step
    return min(6.0, max(1.25, math.ceil(most * 4 + 0.5) / 4)), 1 if most > 2 else 0.5


def is_ahead(row):
    return None if row.ratio is None else (row.ratio.median >= 1) == row.higher_is_better


def text(x, y, content, size=13, anchor="start", fill="#24292f", weight="normal"):
    return (f'<text x="{x:.1f}" y="{y:.1f}" font-size="{size}" text-anchor="{anchor}" '
            f'fill="{fill}" font-weight="{weight}">{escape(content)}</text>')


def line(x1, y1, x2, y2, stroke, width=1.0):
    return (f'<line x1="{x1:.1f}" y1="{y1:.1f}" x2="{x2:.1f}" y2="{y2:.1f}" '
            f'stroke="{stroke}" stroke-width="{width}"/>')


def bar(row, y, top):
    def at(value):
        return LEFT + PLOT * min(value, top) / top

    middle, base, size = y + BAR / 2, y + BAR - 3, length(row)
    out = [text(LEFT - 10, base, row.headline or f"{row.section}: {row.label}", 12, "end"),
           f'<rect x="{LEFT}" y="{y}" width="{at(size.median) - LEFT:.1f}" height="{BAR}" '
           f'rx="2" fill="{COLOURS[is_ahead(row)]}"/>']
    if size.low != size.high:
        out.append(line(at(size.low), middle, at(size.high), middle, "#24292f", 1.5))
        out += [line(at(x), middle - 4, at(x), middle + 4, "#24292f", 1.5)
                for x in (size.low, size.high)]
    values = f"{number(row.ours)} {row.unit}"
    if row.ratio is not None:
        out.append(text(LEFT + PLOT + 52, base, f"{size.median:.2f}×", 12, "end", weight="bold"))
        out.append(text(LEFT + PLOT + 62, base, row.peer, 12))
        values = f"{number(row.ours)} : {number(row.theirs)} {row.unit}"
    out.append(text(WIDTH - 16, base, values, 11, "end", "#57606a"))
    return out


def panel(title, rows, y):
    """Returns the elements and the y below them."""
    top, step = axis(rows)
    unit = "×" if rows[0].ratio else ""
    out = [text(16, y + 14, title, 14, weight="bold")]
    y += 30
    bottom = y + ROW * len(rows)
    for tick in range(int(top / step) + 1):
        x = LEFT + PLOT * tick * step / top
        out.append(line(x, y - 6, x, bottom - 4, "#d0d7de"))
        out.append(text(x, bottom + 10, f"{tick * step:g}{unit}", 11, "middle", "#57606a"))
    for index, row in enumerate(rows):
        out += bar(row, y + ROW * index, top)
    if rows[0].ratio:
        one = LEFT + PLOT / top
        out.append(line(one, y - 6, one, bottom - 4, "#24292f", 1.5))
    return out, bottom + 18


def draw(rows, subject, peers, subtitle):
    """Of the rows that are in the main table, or compare and have a goal or are marked."""
    title = f"{subject} beside {'the best of ' if len(peers) > 1 else ''}{', '.join(peers)}"
    body = [text(16, 28, title, 18, weight="bold"),
            text(16, 48, subtitle, 12, fill="#57606a"),
            text(16, 65, "Bar: median. Whisker: quartiles. Green: ahead. Orange: behind. "
                 "P16: a pipeline of 16.", 12, fill="#57606a")]
    y = TOP
    ratios = [row for row in rows if row.ratio and (row.goal or row.drawn or row.headline)]
    for title, part in (
            ("More is better", [row for row in ratios if row.higher_is_better]),
            ("Less is better", [row for row in ratios if not row.higher_is_better]),
            ("Milliseconds without writes",
             [row for row in rows if row.headline and row.goal and row.goal.of == "ours"])):
        if part:
            elements, y = panel(title, part, y)
            body += elements
    return picture(body, y)


def picture(body, y):
    return (f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {y}" width="{WIDTH}" '
            f'height="{y}" font-family="system-ui, sans-serif">\n'
            f'<rect width="{WIDTH}" height="{y}" rx="6" fill="#ffffff"/>\n'
            + "\n".join(body) + "\n</svg>\n")
