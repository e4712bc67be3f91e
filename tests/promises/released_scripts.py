"""Arguments of the scripts: `SCRIPT ARGUMENT...`.

A script's own parser judges them, and is stopped before the script builds or runs anything.
"""

import os
import re
import subprocess
from collections import defaultdict
from pathlib import Path
from typing import Iterator, List, Sequence

from build import Build

UNKNOWN = "--no-such-flag"
INSTALL = "scripts/install-dependencies"
# It hands its arguments to a program that cannot be stopped early: only its help is compared.
CHAOS = "scripts/chaos"
# Required arguments.
ALWAYS = {"scripts/redis-suite": ["checkout"]}
# Ahead of the real ones in PATH: every package seems installed, and nothing is fetched or built.
MOCKS = {"dpkg-query": "printf installed", "npm": "exit 0", "apt-get": "exit 1", "sudo": "exit 1",
         "cmake": '[ "$1" = --version ] && echo 4.4', "ctest": "exit 1"}


class Scripts:
    def __init__(self, source: Path, work: Path) -> None:
        self._source = source
        self._environment = {**os.environ, "PATH": f"{work}:{os.environ['PATH']}"}
        for name, body in MOCKS.items():
            (work / name).write_text(f"#!/bin/sh\n{body}\n")
            (work / name).chmod(0o755)

    def run(self, script: str, words: Sequence[str]) -> "subprocess.CompletedProcess[str]":
        return subprocess.run([str(self._source / script), *words], env=self._environment,
                              stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              timeout=60, check=False)

    def help(self, script: str) -> str:
        result = self.run(script, ["--help"])
        return result.stdout + result.stderr

    def is_python(self, script: str) -> bool:
        return "python" in (self._source / script).read_text().splitlines()[0]

    def accepts(self, script: str, words: Sequence[str]) -> bool:
        if script == CHAOS:
            flags = {word for word in words if word.startswith("--")}
            return flags <= set(re.findall(r"--[\w-]+", self.help(script)))
        if script == INSTALL:
            return self.run(script, words).returncode == 0
        if not self.is_python(script):
            # A shell script takes its arguments in order, and ends at the first wrong one.
            return self.run(script, [*words, "--help"]).returncode == 0
        # argparse reports a wrong value first, and then names all that it does not know.
        error = self.run(script, [*ALWAYS.get(script, []), *words, UNKNOWN]).stderr
        return error.endswith(f"unrecognized arguments: {UNKNOWN}\n")

    def bench_has(self, sections: str) -> bool:
        """scripts/bench looks at its sections after the parser, and names the first wrong one."""
        return "'no-such'" in self.run("scripts/bench", ["--only", f"{sections},no-such"]).stderr


def values(scripts: Scripts, source: Path, script: str) -> List[List[str]]:
    """Candidates for the arguments that are words from a fixed set."""
    words = sorted(set(re.findall(r"(?<![\w-])[a-z]+\b", scripts.help(script))))
    if script == "scripts/test":
        return [["--only", word] for word in words]
    if script == "scripts/fuzz":
        return [[path.name[: -len("_fuzz.cc")]] for path in source.glob("tests/fuzz/*_fuzz.cc")]
    if script == "scripts/run":
        return [["--nodes=1"]]
    return [[word] for word in words] if script == INSTALL else []


def record(build: Build, work: Path) -> Iterator[str]:
    scripts = Scripts(build.source, work)
    paths = [*build.source.glob("scripts/*"), build.source / "redis-tests/run"]
    for script in (str(path.relative_to(build.source)) for path in paths if path.is_file()):
        usage = scripts.help(script)
        for flag in set(re.findall(r"(?<![\w-])--[a-z][a-z-]*[a-z]", usage)) - {"--help"}:
            takes_value = re.search(rf"{flag} [A-Z]", usage)
            words = [flag, "1"] if takes_value else [flag]
            if scripts.accepts(script, words):
                yield " ".join([script, *words])
        for words in values(scripts, build.source, script):
            if scripts.accepts(script, words):
                yield " ".join([script, *words])
    sections = scripts.run("scripts/bench", ["--only", "no-such"]).stderr.split("there are ")[1]
    yield from (f"scripts/bench --only {name}" for name in sections.strip().split(", "))


def check(build: Build, work: Path, lines: List[str]) -> Iterator[str]:
    scripts = Scripts(build.source, work)
    by_script = defaultdict(list)
    for script, *words in map(str.split, lines):
        by_script[script].append(words)
    for script, uses in by_script.items():
        if not (build.source / script).exists():
            yield f"{script} is missing"
        elif not scripts.is_python(script) and scripts.accepts(script, [UNKNOWN]):
            yield f"{script} seems to accept anything: this test cannot judge it"
        # All in one run first, which is enough unless one is refused or two exclude each other.
        elif not scripts.accepts(script, [word for words in uses for word in words]):
            yield from (f"{script} {' '.join(words)}: is refused"
                        for words in uses if not scripts.accepts(script, words))
    sections = [words[1] for words in by_script["scripts/bench"]
                if words[0] == "--only" and words[1] != "1"]
    if not scripts.bench_has(",".join(sections)):
        yield from (f"scripts/bench --only {name}: is refused"
                    for name in sections if not scripts.bench_has(name))
