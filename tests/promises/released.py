#!/usr/bin/env python3
"""Checks a build against the lists in released/, or adds what a release has to them."""

import argparse
import sys
import tempfile
from pathlib import Path
from typing import Dict, Iterable, List

HERE = Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path.append(str(HERE.parents[1] / "redis-tests"))

import released_chart  # noqa: E402
import released_commands  # noqa: E402
import released_info  # noqa: E402
import released_options  # noqa: E402
import released_programs  # noqa: E402
import released_scripts  # noqa: E402
from build import Build  # noqa: E402

# Each module has record() and check(), and describes the lines of its list.
LISTS = {
    "chart": released_chart,
    "commands": released_commands,
    "info": released_info,
    "options": released_options,
    "programs": released_programs,
    "scripts": released_scripts,
}


def merge(old: List[str], new: Iterable[str]) -> List[str]:
    """Drops no line, but for a question that now has another answer: that is printed."""
    lines: Dict[str, str] = {line.split(" => ")[0]: line for line in old}
    for line in new:
        question = line.split(" => ")[0]
        if lines.get(question, line) != line:
            print(f"was: {lines[question]}\nnow: {line}")
        lines[question] = line
    return sorted(lines.values())


def main() -> int:
    def absolute(path: str) -> Path:
        return Path(path).resolve(strict=True)

    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("action", choices=["check", "record"])
    parser.add_argument("server", type=absolute, help="kvorum-server")
    parser.add_argument("wal", type=absolute, help="kvorum-wal, with the other tools beside it")
    parser.add_argument("--source", type=absolute, default=HERE.parents[1],
                        help="the checkout that they were built from (default: this one)")
    parser.add_argument("--only", choices=LISTS)
    arguments = parser.parse_args()
    build = Build(arguments.server, arguments.wal, arguments.source)
    broken = 0
    for name in [arguments.only] if arguments.only else LISTS:
        path = HERE / "released" / f"{name}.txt"
        lines = path.read_text().splitlines()
        with tempfile.TemporaryDirectory() as work:
            if arguments.action == "record":
                lines = merge(lines, LISTS[name].record(build, Path(work)))
                path.write_text("\n".join([*lines, ""]))
            else:
                for problem in LISTS[name].check(build, Path(work), lines):
                    print(f"released/{name}.txt: {problem}")
                    broken += 1
        print(f"{name}: {len(lines)} lines")
    return 1 if broken else 0


if __name__ == "__main__":
    sys.exit(main())
