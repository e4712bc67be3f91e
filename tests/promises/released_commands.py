"""Commands and subcommands: `NAME ARITY FIRST-KEY LAST-KEY STEP`, as COMMAND reports them."""

from pathlib import Path
from typing import Dict, Iterator, List

from build import Build
from harness.resp import Reply
from nodes import Node, running, text


def rows(entries: Reply) -> Iterator[List[str]]:
    for entry in entries.children():
        name, arity, _, first, last, step, *rest = entry.children()
        yield [text(field) for field in (name, arity, first, last, step)]
        yield from rows(rest[3])


def table(node: Node) -> Dict[str, List[str]]:
    commands = {row[0]: row for row in rows(node.do("COMMAND"))}
    # COMMAND does not know the subcommands of DEBUG.
    for words in ["digest"], ["help"], ["sleep", "0"]:
        if not node.ask("DEBUG", *words).is_error:
            commands[f"debug|{words[0]}"] = [f"debug|{words[0]}", str(1 + len(words))]
    return commands


def server(build: Build, work: Path) -> Node:
    return Node(build.server, work / "data", ["--enable-debug-command", "yes"])


def record(build: Build, work: Path) -> Iterator[str]:
    with running([server(build, work)]) as node:
        yield from (" ".join(row) for row in table(node).values())


def accepts_as_much(arity: int, released: int) -> bool:
    """An arity of -N means at least N words."""
    return arity == released or arity < 0 and -arity <= abs(released)


def check(build: Build, work: Path, lines: List[str]) -> Iterator[str]:
    with running([server(build, work)]) as node:
        commands = table(node)
    for line in lines:
        name, arity, *keys = line.split()
        row = commands.get(name)
        if row is None:
            yield f"{line}: is missing"
        elif not accepts_as_much(int(row[1]), int(arity)) or row[2:] != keys:
            yield f"{line}: is now {' '.join(row)}"
