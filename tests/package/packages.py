"""The two packages under test, made from source archives of two commits."""

import functools
import os
import shutil
from pathlib import Path

from common import SOURCE, git, run, work


def not_source(directory, names):
    top = {".cache", ".git", "build", "data"} if Path(directory) == SOURCE else set()
    return top | {"node_modules", "__pycache__"}


@functools.cache
def packages():
    """A package and the next one. Their source and build directories are gone on return."""
    if "KVORUM_PACKAGE" in os.environ:
        return [Path(os.environ[name]) for name in ("KVORUM_PACKAGE", "KVORUM_NEXT_PACKAGE")]
    # A repository of its own, so that changes that are not committed yet are tested too.
    repository, unpacked, archive = (work() / name for name in ("git", "source", "source.tar"))
    shutil.copytree(SOURCE, repository, symlinks=True, ignore=not_source)
    git(repository, "init")
    git(repository, "add", "--all")
    unpacked.mkdir()
    made = []
    # Only one file differs in the second archive, so the second build is short.
    for day, files in ((1, []), (2, ["cmake/archived-commit.txt"])):
        git(repository, "commit", "--allow-empty", "-m", "next", when=f"2026-01-0{day}T00:00:00Z")
        git(repository, "archive", "--output", archive, "HEAD")
        run("tar", "--extract", "--touch", "--file", archive, "--directory", unpacked, *files)
        made.append(Path(run(unpacked / "scripts/package", work() / "packages").splitlines()[-1]))
        assert commit_of(made[-1]) == git(repository, "rev-parse", "HEAD")[:12], made[-1]
    shutil.rmtree(repository)
    shutil.rmtree(unpacked)
    return made


def commit_of(package):
    """As --version names it."""
    version = run("dpkg-deb", "--field", package, "Version")
    return "-".join(version.partition("+")[2].split(".")[1:])
