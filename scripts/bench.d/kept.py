"""The latest result of each section, in a file of its own, so that sections can be run singly."""

import json
from dataclasses import asdict
from pathlib import Path
from typing import Any, NamedTuple, Optional

from load import Spread
from report import Goal, Row


class Result(NamedTuple):
    rows: list[Row]
    machine: dict[str, Any]


def row_of(fields: dict[str, Any]) -> Row:
    ratio, goal = fields["ratio"], fields["goal"]
    row = Row(**fields)
    row.ratio = Spread(**ratio) if ratio else None
    row.goal = Goal(**goal) if goal else None
    return row


class KeptResults:
    def __init__(self, folder: Path) -> None:
        self._folder = folder

    def keep(self, section: str, result: Result, details: dict[str, Any]) -> None:
        """A run that is stopped meanwhile leaves the earlier result whole."""
        self._folder.mkdir(parents=True, exist_ok=True)
        new = self._folder / f"{section}.new"
        new.write_text(json.dumps({"machine": result.machine, "details": details,
                                   "rows": [asdict(row) for row in result.rows]}))
        new.replace(new.with_suffix(".json"))

    def read(self, section: str) -> Optional[Result]:
        path = self._folder / f"{section}.json"
        if not path.exists():
            return None
        kept = json.loads(path.read_text())
        return Result([row_of(fields) for fields in kept["rows"]], kept["machine"])
