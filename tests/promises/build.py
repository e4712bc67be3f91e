"""The programs and scripts of one commit."""

from pathlib import Path
from typing import NamedTuple


class Build(NamedTuple):
    server: Path
    wal: Path
    source: Path
