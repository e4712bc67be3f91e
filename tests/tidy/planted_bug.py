"""A planted bug of tests/simulation/mutants: reads its file, and finds its place in the sources.

    Bug: what is wrong
    Rule: the rule of the documents that it breaks
    Caught by: seeds (how many it took) | seeds of regions (…) | seeds of shards (…) |
               seeds of applications=NAMES (…) |
               scenario NAME of simulation_test, region_simulation_test or shard_simulation_test

    @@
     a line that stays
    -a line that is removed
    +a line that is added

A hunk is found by the lines that it keeps and removes, whatever their indentation, so code may move
to another file. They must occur once in the product's sources. Where several files have them,
`@@ name.cc` chooses one. The output of `diff -u` is read too: its paths only choose in this way,
and its line numbers are ignored.
"""

import os
import re
from dataclasses import dataclass, field
from typing import Mapping

FOLDER = "tests/simulation/mutants/"
PRODUCT = ("base/", "lua/", "replication/", "resp/", "server/", "storage/", "tools/")


class Misfit(Exception):
    """The bug cannot be planted; `line` is the line of its file that says so."""

    def __init__(self, line: int, text: str) -> None:
        super().__init__(text)
        self.line = line


@dataclass
class Hunk:
    line: int
    file_name: str  # may be empty
    lines: list[str] = field(default_factory=list)  # each begins with " ", "-" or "+"

    def without(self, mark: str) -> list[str]:
        return [line[1:] for line in self.lines if line[0] != mark]


def _unindented(lines: list[str]) -> str:
    return "".join(f"\n{line.strip()}" for line in lines) + "\n"


class Product:
    """The sources that bugs are planted in, of the given texts by path."""

    def __init__(self, texts: Mapping[str, str]) -> None:
        self.lines = {
            path: text.splitlines()
            for path, text in texts.items()
            if path.startswith(PRODUCT) and path.endswith((".cc", ".h"))
        }
        self._texts = {path: _unindented(lines) for path, lines in self.lines.items()}

    def places(self, hunk: Hunk) -> list[tuple[str, int]]:
        """The path, and the index of the first line, wherever the hunk fits."""
        wanted = _unindented(hunk.without("+"))
        found = []
        for path, text in self._texts.items():
            offset = text.find(wanted)
            while offset >= 0:
                found.append((path, text.count("\n", 0, offset)))
                offset = text.find(wanted, offset + 1)
        return found

    def place(self, hunk: Hunk) -> tuple[str, int]:
        found = self.places(hunk)
        found = [each for each in found if os.path.basename(each[0]) == hunk.file_name] or found
        if not found:
            raise Misfit(hunk.line, "no source has these lines any more")
        if len(found) > 1:
            where = ", ".join(f"{path}:{index + 1}" for path, index in found[:3])
            raise Misfit(hunk.line, f"these lines occur {len(found)} times: {where}")
        return found[0]


class PlantedBug:
    def __init__(self, path: str, text: str) -> None:
        self.name = os.path.basename(path).removesuffix(".patch")
        self.fields = dict(re.findall(r"^(Bug|Rule|Caught by): (.*)$", text, re.MULTILINE))
        kind, _, name = self.fields.get("Caught by", "").partition(" ")
        self.scenario = name if kind == "scenario" else None
        self.hunks: list[Hunk] = []
        file_name = ""
        for number, line in enumerate(text.splitlines(), 1):
            if line.startswith("+++ b/"):
                file_name = os.path.basename(line.split()[1])
            elif line.startswith("@@"):
                named = re.fullmatch(r"@@ ([\w.]+)", line)
                self.hunks.append(Hunk(number, named.group(1) if named else file_name))
            elif self.hunks and line[:1] in ("", " ", "-", "+") and not line.startswith("--- a/"):
                self.hunks[-1].lines.append(line or " ")

    def plant(self, product: Product) -> dict[str, str]:
        """The new text of each file that it changes. Raises Misfit."""
        changed: dict[str, list[str]] = {}
        first_changed: dict[str, int] = {}
        placed = [(product.place(hunk), hunk) for hunk in self.hunks]
        # From the end, so that the places of the others stay true.
        for (path, index), hunk in sorted(placed, key=lambda each: each[0], reverse=True):
            lines = changed.setdefault(path, list(product.lines[path]))
            end = index + len(hunk.without("+"))
            if end > first_changed.get(path, end):
                raise Misfit(hunk.line, "overlaps another hunk")
            lines[index:end] = hunk.without("-")
            first_changed[path] = index
        if all(hunk.without("+") == hunk.without("-") for hunk in self.hunks):
            raise Misfit(1, "changes nothing")
        return {path: "\n".join(lines) + "\n" for path, lines in changed.items()}
