"""Makes programs from the fenced blocks of the manual, so that the tree has no second copy."""

import contextlib
import itertools
import re
import shutil
import tempfile
from pathlib import Path
from typing import Iterator, List

from clients.client_programs import FOLDER, install_node_packages
from harness.servers import ServerFailure

DOCS = FOLDER.parent / "docs"
LANGUAGES = {".py": "python", ".mjs": "js", ".rb": "ruby", ".php": "php", ".go": "go"}
# A comment in a program, such as: // From develop/retries.md: the block with "function once"
MARKER = re.compile(r'^[ \t]*(?:#|//) From (\S+): the block with "(.+)"\n', re.MULTILINE)


def blocks(page: str, language: str) -> List[str]:
    return re.findall(rf"^```{language}\n(.*?)^```", (DOCS / page).read_text(), re.S | re.M)


def block_with(page: str, language: str, text: str) -> str:
    found = [block for block in blocks(page, language) if text in block]
    if len(found) != 1:
        raise ValueError(f"{page} has {len(found)} blocks of {language} with {text!r}")
    return found[0]


def filled_in(program: Path) -> str:
    """The program, with each marker replaced by its block."""
    language = LANGUAGES[program.suffix]
    return MARKER.sub(lambda match: block_with(match[1], language, match[2]), program.read_text())


def on_loopback(source: str, *ports: int) -> str:
    """A list of nodes gets the ports in their order."""
    turns = itertools.cycle(ports)
    source = re.sub(r"\b\d+(\.\d+){3}\b", "127.0.0.1", source)
    return re.sub("6379", lambda _: str(next(turns)), source)


def write_program(program: Path, folder: Path, port: int) -> None:
    (folder / program.name).write_text(on_loopback(filled_in(program), port))


@contextlib.contextmanager
def program_folder() -> Iterator[Path]:
    """A temporary folder in which Node.js finds the suite's packages."""
    if problem := install_node_packages():
        raise ServerFailure(problem)
    with tempfile.TemporaryDirectory(prefix="redis-tests-manual-") as name:
        shutil.copy(FOLDER / "package.json", name)
        (Path(name) / "node_modules").symlink_to(FOLDER / "node_modules")
        yield Path(name)
