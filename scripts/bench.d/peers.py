"""Finds the servers that kvorum is compared with, and names them by product and version."""

import os
import re
import shutil
import subprocess
from pathlib import Path
from typing import Mapping, Optional, Sequence

from servers import REDIS_SERVER, BenchError

PROGRAMS = ("redis-server", "valkey-server")


def version_text(program: Path) -> str:
    """What it prints for --version; empty if it does not run."""
    try:
        return subprocess.run([program, "--version"], stdin=subprocess.DEVNULL, text=True,
                              capture_output=True, errors="replace", timeout=10, check=False).stdout
    except (OSError, subprocess.TimeoutExpired):
        return ""


def name_of(program: Path) -> Optional[str]:
    """Such as "Valkey 9.1.0". None: it does not run, or is neither Redis nor Valkey."""
    said = version_text(program)
    found = re.match(r"(Redis server|Valkey server|Server) v=(\S+)", said)  # the last: Valkey 7.2
    if found is None:
        return None
    return f"{'Redis' if found[1] == 'Redis server' else 'Valkey'} {found[2]}"


def major_version(name: str) -> int:
    """Of a name that name_of() has made; 0 for any other."""
    found = re.match(r"(?:Redis|Valkey) (\d+)", name)
    return int(found[1]) if found else 0


def folders_to_search(environment: Mapping[str, str]) -> list[Path]:
    lists = (environment.get("KVORUM_PEERS", ""), environment.get("PATH", ""),
             os.path.dirname(REDIS_SERVER))
    return [Path(folder) for each in lists for folder in each.split(":") if folder]


def find(given: Sequence[str], folders: Sequence[Path]) -> dict[str, Path]:
    """Programs by name: all that are given, and one of each further version in the folders.
    Valkey also installs itself as redis-server, so the name of the file says nothing."""
    peers: dict[str, Path] = {}
    for word in given:
        program = Path(shutil.which(word) or word).absolute()
        name = name_of(program)
        if name is None:
            raise BenchError(f"{word} does not answer --version as Redis or Valkey does")
        builds = sum(other.split(" #")[0] == name for other in peers)
        peers[f"{name} #{builds + 1}" if builds else name] = program
    # Links are not resolved: Debian's redis-server is one, and acts by the name it is called by.
    for program in (folder.absolute() / name for folder in folders for name in PROGRAMS):
        name = name_of(program)
        if name is not None:
            peers.setdefault(name, program)
    return peers
