#!/usr/bin/env python3
"""Runs the linters on every file that lint_exempt.txt does not list.

    lint.py [--build FOLDER] [--only PATH]... [LINTER...]

Linters: clang-tidy, shellcheck, flake8, mypy; all by default. Exit status 1 and the findings if
there are any. clang-tidy needs a configured build, and nothing that is built.

A file that has passed is not looked at again, in any checkout, until it changes, or something of
ours that it includes or imports, or the linter's version or settings.
"""

import argparse
import hashlib
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.dont_write_bytecode = True
import source  # noqa: E402

Files = dict[str, source.File]
FINDING = re.compile(r"^(\S+?):\d+(?::\d+)?: (?!note: )", re.MULTILINE)


def run(command: list[str]) -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


class Linter:
    """Paths are relative to the root of the repository, which is the working directory."""

    command: list[str]  # its findings begin with `path:line:`
    settings: str  # the name of its file of settings

    def __init__(self, files: Files, build: Path) -> None:
        self.files = files

    def reads(self, file: source.File) -> bool:
        raise NotImplementedError

    def uses(self, path: str) -> list[str]:
        """The files of ours that the verdict on this one depends on directly."""
        return []

    def batch_of(self, path: str) -> tuple[str, ...]:
        """Files with the same answer are checked by one call. It is part of the cache's key."""
        return ()

    def check(self, paths: list[str]) -> subprocess.CompletedProcess[str]:
        return run([*self.command, *paths])


class Shellcheck(Linter):
    command = ["shellcheck", "--format=gcc"]
    settings = ".shellcheckrc"

    def reads(self, file: source.File) -> bool:
        return file.is_shell()


class Flake8(Linter):
    command = ["flake8", "--jobs=1"]
    settings = ".flake8"

    def reads(self, file: source.File) -> bool:
        return file.is_python()


class Mypy(Linter):
    command = ["mypy"]
    settings = "mypy.ini"

    def reads(self, file: source.File) -> bool:
        return file.is_python() and not file.path.startswith(("tests/", "redis-tests/"))

    def uses(self, path: str) -> list[str]:
        lines = re.findall(r"^\s*(?:from|import) [\w., ]+", self.files[path].text, re.MULTILINE)
        names = {f"{word}.py" for word in re.findall(r"\w+", " ".join(lines))}
        return [other for other in self.files if os.path.basename(other) in names]

    def batch_of(self, path: str) -> tuple[str, ...]:
        return (os.path.dirname(path),)  # two folders may have modules of the same name


class ClangTidy(Linter):
    """Most of its time goes into the headers of libraries, so the files of one target are checked
    as one file."""

    command = ["clang-tidy-22", "--quiet", "--config-file=.clang-tidy", "--warnings-as-errors=*"]
    settings = ".clang-tidy"

    def __init__(self, files: Files, build: Path) -> None:
        super().__init__(files, build)
        # By itself, clang would read the C++ library of Debian's GCC.
        self._gcc_folder = os.path.dirname(run(["g++", "-print-libgcc-file-name"]).stdout)
        self._batches: dict[str, tuple[str, ...]] = {}
        for entry in json.loads((build / "compile_commands.json").read_text(encoding="utf-8")):
            # Without the checkout's place, which would keep other checkouts from the cache.
            words = shlex.split(entry["command"].replace(os.getcwd(), "."))
            target = words[words.index("-o") + 1].partition(".dir/")[0]
            flags = [word for word in words if word.startswith(("-D", "-I", "-std="))]
            flags += [f"-isystem{path}" for flag, path in zip(words, words[1:])
                      if flag == "-isystem"]
            self._batches[os.path.relpath(entry["file"])] = (target, *flags)

    def reads(self, file: source.File) -> bool:
        return file.is_cpp()

    def uses(self, path: str) -> list[str]:
        headers = (match.group(2) for match in source.INCLUDE.finditer(self.files[path].text))
        return [header for header in headers if header in self.files]

    def batch_of(self, path: str) -> tuple[str, ...]:
        if path not in self._batches:
            return self._batches[self._nearest_source(path)]
        # These define the same names as their neighbours, so the build keeps them apart too.
        if path.endswith(("/table.cc", "_fuzz.cc")):
            return (path, *self._batches[path][1:])
        return self._batches[path]

    def _nearest_source(self, header: str) -> str:
        """A header is checked with the source whose path begins most like its own."""
        return max(self._batches, key=lambda path: len(os.path.commonprefix([path, header])))

    def check(self, paths: list[str]) -> subprocess.CompletedProcess[str]:
        only = "|".join(re.escape(path) for path in paths)
        flags = [*self.batch_of(paths[0])[1:], f"--gcc-install-dir={self._gcc_folder}", "-w"]
        with tempfile.NamedTemporaryFile("w", suffix=".cc") as batch:
            batch.writelines(f'#include "{path}"  // NOLINT\n' for path in paths)
            batch.flush()
            # The first filter lets these files in, the second keeps out all others, even where a
            # note of their finding points into one of these.
            filters = [f"--header-filter=(^|/)({only})$",
                       "--line-filter=" + json.dumps([{"name": f"/{path}"} for path in paths])]
            result = run([*self.command, *filters, batch.name, "--", *flags])
        result.stdout = re.sub(rf"^({re.escape(os.getcwd())}/)?(\./)?|^\d+ warnings? generated.\n",
                               "", result.stdout, flags=re.MULTILINE)
        return result


LINTERS = {"clang-tidy": ClangTidy, "shellcheck": Shellcheck, "flake8": Flake8, "mypy": Mypy}


class Passed:
    """Remembers what has passed one linter, as empty files named by a hash of all that counts."""

    def __init__(self, folder: Path, linter: Linter) -> None:
        self._folder = folder
        self._linter = linter
        version = run([linter.command[0], "--version"]).stdout.partition("Host CPU")[0]
        settings = linter.files.get(linter.settings)
        self._common = [version, linter.command, settings and settings.text]
        folder.mkdir(parents=True, exist_ok=True)

    def mark(self, path: str) -> Path:
        used = [path]
        for each in used:  # grows while it is read
            used += [other for other in self._linter.uses(each) if other not in used]
        texts = [self._linter.files[each].text for each in used]
        key = json.dumps([self._common, self._linter.batch_of(path), used, texts])
        return self._folder / hashlib.sha256(key.encode()).hexdigest()


def lint(name: str, linter: Linter, paths: list[str], cache: Path) -> bool:
    passed = Passed(cache, linter)
    marks = {path: passed.mark(path) for path in paths if linter.reads(linter.files[path])}
    batches: dict[tuple[str, ...], list[str]] = {}
    for path, mark in marks.items():
        if not mark.exists():
            batches.setdefault(linter.batch_of(path), []).append(path)
    longest_first = sorted(batches.values(), key=len, reverse=True)
    clean = True
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        for batch, result in zip(longest_first, pool.map(linter.check, longest_first)):
            blamed = set()
            if result.returncode != 0:
                clean = False
                print(result.stdout, end="", flush=True)
                blamed = set(FINDING.findall(result.stdout))
                # After an error of syntax, or of the linter itself, nothing is known of the others.
                if not blamed or blamed - set(batch) or re.search(r"diagnostic-error|\[syntax]",
                                                                  result.stdout):
                    blamed = set(batch)
            for path in set(batch) - blamed:
                marks[path].touch()
    checked = sum(map(len, longest_first))
    print(f"{name}: {len(marks)} files, {checked} checked, {'clean' if clean else 'FINDINGS'}")
    return clean


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    caches = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache")
    parser.add_argument("--root", type=Path, default=Path(__file__).resolve().parents[2])
    parser.add_argument("--build", type=Path, default="build/release", help="from the root")
    parser.add_argument("--cache", type=Path, default=caches / "kvorum-lint")
    parser.add_argument("--only", action="append", metavar="PATH", help="files that begin so")
    parser.add_argument("linters", nargs="*", metavar="LINTER")
    arguments = parser.parse_args()
    if unknown := set(arguments.linters) - set(LINTERS):
        parser.error(f"no such linter: {', '.join(sorted(unknown))}")
    cache = arguments.cache.resolve()
    os.chdir(arguments.root)
    files = {file.path: file for file in source.read_tree(".")}
    exempt = {path for _, path in source.entries(files[source.LINT_EXEMPT])}
    paths = [path for path in files
             if path not in exempt and path.startswith(tuple(arguments.only or [""]))]
    try:
        verdicts = [lint(name, LINTERS[name](files, arguments.build), paths, cache)
                    for name in arguments.linters or LINTERS]
    except FileNotFoundError as error:
        sys.exit(f"{error.filename} is missing: scripts/install-dependencies installs the linters, "
                 "`cmake --preset release` writes the compile commands")
    return 0 if all(verdicts) else 1


if __name__ == "__main__":
    sys.exit(main())
