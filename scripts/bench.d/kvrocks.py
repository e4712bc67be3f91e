"""Apache Kvrocks, the peer for commands that Redis and Valkey have only with modules."""

import re
from pathlib import Path
from typing import Optional, Sequence

from peers import version_text
from servers import Server, Workspace

PROGRAM = "kvrocks"
MISSING = f"{PROGRAM} was not found in KVORUM_PEERS or PATH"
# Kvrocks always keeps a log, and cannot sync it once a second.
SYNCS_EACH_WRITE = {"none": "no", "log": "no", "always": "yes"}


class KvrocksServer(Server):
    """A standalone Kvrocks with one worker thread."""

    def __init__(self, workspace: Workspace, name: str, program: Path) -> None:
        super().__init__(workspace, name, program, build_dir=None)
        self._program = program

    def _own_command(self, durability: str) -> list[str]:
        options = {
            "port": self.port, "bind": "127.0.0.1", "dir": self.data_dir, "log-dir": "stdout",
            "workers": 1, "rocksdb.write_options.sync": SYNCS_EACH_WRITE[durability],
            # By default it keeps up to 16 GiB of old logs for replicas.
            "rocksdb.wal_ttl_seconds": 0, "rocksdb.wal_size_limit_mb": 0}
        return [str(self._program),
                *(word for name, value in options.items() for word in (f"--{name}", str(value)))]


def find(workspace: Workspace, folders: Sequence[Path]) -> Optional[KvrocksServer]:
    """The first Kvrocks in the folders, not started. Its name is like "Kvrocks 2.14.0"."""
    for program in (folder.absolute() / PROGRAM for folder in folders):
        if found := re.match(r"kvrocks version (\S+)", version_text(program)):
            return KvrocksServer(workspace, f"Kvrocks {found[1]}", program)
    return None
