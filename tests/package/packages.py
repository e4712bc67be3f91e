"""The two packages under test, made from source archives of two commits."""

import contextlib
import functools
import os
import shutil
from pathlib import Path

from common import SOURCE, git, run, work
from manual import INSTALLATION


def not_source(directory, names):
    top = {".cache", ".git", "build", "data"} if Path(directory) == SOURCE else set()
    return top | {"node_modules", "__pycache__"}


@functools.cache
def repository():
    """One of its own, so that changes that are not committed yet are tested too."""
    path = work() / "git"
    shutil.copytree(SOURCE, path, symlinks=True, ignore=not_source)
    git(path, "init")
    git(path, "add", "--all")
    return path


def unpack_new_commit(directory, day, *files):
    archive = work() / "source.tar"
    git(repository(), "commit", "--allow-empty", "-m", "next", when=f"2026-01-0{day}T00:00:00Z")
    git(repository(), "archive", "--output", archive, "HEAD")
    run("tar", "--extract", "--touch", "--file", archive, "--directory", directory, *files)


@contextlib.contextmanager
def source_tree():
    """It keeps its builds. Between uses it is moved away, so that no program can depend on it."""
    path, away = work() / "source", work() / "source-away"
    if not away.exists():
        away.mkdir()
        unpack_new_commit(away, 1)
    try:
        yield away.rename(path)
    finally:
        path.rename(away)


def build_package(source):
    built = run("sh", "-ec", INSTALLATION["scripts/package"], cwd=source).splitlines()[-1]
    assert commit_of(built) == git(repository(), "rev-parse", "HEAD")[:12], built
    return Path(shutil.copy(built, work()))


@functools.cache
def packages():
    """A package and the next one."""
    if "KVORUM_PACKAGE" in os.environ:
        return [Path(os.environ[name]) for name in ("KVORUM_PACKAGE", "KVORUM_NEXT_PACKAGE")]
    with source_tree() as source:
        first = build_package(source)
        # Only one file differs in the second archive, so the second build is short.
        unpack_new_commit(source, 2, "cmake/archived-commit.txt")
        return [first, build_package(source)]


def commit_of(package):
    """As --version names it."""
    version = run("dpkg-deb", "--field", package, "Version")
    return "-".join(version.partition("+")[2].split(".")[1:])
