"""Which versions of the client libraries a test runs with. See "Library versions" in README.md."""

import os
import shutil
import subprocess
from pathlib import Path
from typing import Dict, List, NamedTuple, Optional

DEBIAN_PYTHON = "/usr/bin/python3"
PYTHON_CHECK = "import celery, redis, rq; assert redis.VERSION >= (7, 4)"
ARQ_FOLDER = Path(__file__).resolve().parents[2] / "build" / "arq" / "bin"
ARQ_IS_MISSING = "no python3 with arq; scripts/install-dependencies gets one if micromamba is there"
REDIS_OM_FOLDER = ARQ_FOLDER.parents[1] / "redis-om" / "bin"
HYBRID_FOLDER = ARQ_FOLDER.parents[1] / "hybrid-search" / "bin"
REDIS_OM_IS_MISSING = ARQ_IS_MISSING.replace("arq", "Redis OM")
REDISVL_IS_MISSING = ARQ_IS_MISSING.replace("arq", "redisvl")


class Versions(NamedTuple):
    """Other versions are chosen by replacing the interpreter at the start of a command."""

    prefix: str = ""  # of the tests' names
    interpreter: str = ""
    replacement: str = ""
    missing: Optional[str] = None  # why the tests cannot run on this machine

    def covers(self, command: str) -> bool:
        return command.startswith(self.interpreter)

    def adapt(self, command: str) -> str:
        return self.replacement + command.removeprefix(self.interpreter)

    def select(self, commands: Dict[str, str]) -> Dict[str, str]:
        """Leaves out the programs of other languages."""
        return {name: self.adapt(each) for name, each in commands.items() if self.covers(each)}


OLDER = Versions()


def find_python(check: str, *more_folders: str) -> Optional[str]:
    """The first python3, in KVORUM_PEERS and then in `more_folders`, that can run `check`."""
    for folder in (*os.environ.get("KVORUM_PEERS", "").split(":"), *more_folders):
        if python := shutil.which("python3", path=folder):
            result = subprocess.run([python, "-c", check], capture_output=True, check=False)
            if result.returncode == 0:
                return os.path.abspath(python)
    return None


def python_with_arq() -> Optional[str]:
    return find_python("import arq", str(ARQ_FOLDER), os.path.dirname(DEBIAN_PYTHON))


def python_with_redis_om() -> Optional[str]:
    """Only the pinned one: version 0.3.5 does not work with the newest pydantic."""
    return shutil.which("python3", path=REDIS_OM_FOLDER)


def python_with_redisvl() -> Optional[str]:
    """It shares Redis OM's environment. `rvl` is its program."""
    return python_with_redis_om() if (REDIS_OM_FOLDER / "rvl").exists() else None


def python_with_hybrid_search() -> Optional[str]:
    """redisvl with a redis-py that has FT.HYBRID, which is too new for Redis OM."""
    return shutil.which("python3", path=HYBRID_FOLDER)


def newest_python() -> Versions:
    versions = Versions("newest-python/", DEBIAN_PYTHON)
    if python := find_python(PYTHON_CHECK):
        return versions._replace(replacement=python)
    return versions._replace(
        missing="no python3 with redis-py 7.4 or later, Celery and RQ in KVORUM_PEERS"
    )


def all_versions() -> List[Versions]:
    return [OLDER, Versions("newest-node/", "node", "node --conditions=newest"), newest_python()]
