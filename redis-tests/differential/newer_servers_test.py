"""The live comparison with Redis 8.8 and Valkey 9.1, where they are found: in a folder that
KVORUM_PEERS names (several are separated by colons), or on PATH."""

import contextlib
import difflib
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
from functools import partial
from pathlib import Path
from typing import Iterator, List, Optional, Tuple

from differential import random_test
from harness.report import Report
from harness.servers import Endpoint, StartedServer

PREFIX = "newer-servers/"
GOLDEN = Path(__file__).resolve().parents[2] / "tests/unit/node/golden"
VERSIONS = {"redis": "8.8", "valkey": "9.1"}
# In the other kinds kvorum keeps a reply of 7.0, or follows the other server
# (docs/reference/commands.md).
# Valkey, unlike Redis, finds members of a large sorted set at a negative offset of LIMIT.
COMMON_KINDS = ("hashes", "lists", "sets", "hyperloglogs", "borders")
RANDOM_KINDS = {"redis": (*COMMON_KINDS, "sorted-sets"), "valkey": COMMON_KINDS}
MOST_SHOWN_LINES = 40


def find_server(family: str) -> Optional[str]:
    for folder in os.environ.get("KVORUM_PEERS", "").split(":") + os.get_exec_path():
        path = shutil.which(f"{family}-server", path=folder)
        if path and f" v={VERSIONS[family]}." in subprocess.getoutput(f"{shlex.quote(path)} -v"):
            return path
    return None


def golden_files(family: str) -> List[Path]:
    """Those whose first line names this server."""
    named = re.compile(rf"{family}(-server)? {re.escape(VERSIONS[family])}", re.IGNORECASE)
    return [path for path in sorted(GOLDEN.glob("*.txt")) if named.search(lines_of(path)[0])]


def lines_of(path: Path) -> List[str]:
    return path.read_text(encoding="utf-8").split("\n")


@contextlib.contextmanager
def both_servers(peer: str, subject_command: str) -> Iterator[Tuple[Endpoint, Endpoint]]:
    with contextlib.ExitStack() as cleanup:
        options = "--port {port} --dir {dir} --bind 127.0.0.1 --save ''"
        reference = StartedServer("peer", f"{shlex.quote(peer)} {options}")
        cleanup.callback(reference.stop)
        subject = StartedServer("subject", subject_command)
        cleanup.callback(subject.stop)
        cleanup.callback(subject.check_alive)
        yield reference.endpoint, subject.endpoint


def recorded_at(server: Endpoint, path: Path) -> List[str]:
    with tempfile.TemporaryDirectory(prefix="redis-tests-golden-") as directory:
        copy = Path(shutil.copy(path, directory))
        subprocess.run([sys.executable, GOLDEN / "record", str(server.port), copy], check=True)
        return lines_of(copy)


def compare_replies(servers: random_test.Servers, path: Path) -> Optional[str]:
    with servers() as (reference, subject):
        theirs, ours = recorded_at(reference, path), recorded_at(subject, path)
    changes = list(difflib.unified_diff(theirs, ours, "peer", "kvorum", n=1, lineterm=""))
    return "\n".join(line[:300] for line in changes[:MOST_SHOWN_LINES]) or None


def run(report: Report, server_command: str, seed: int, quick: bool) -> None:
    for family, version in VERSIONS.items():
        prefix = f"{PREFIX}{family}-{version}/"
        files = {prefix + path.stem: path for path in golden_files(family)}
        names = {
            f"{prefix}random/{kind}/resp{protocol}": f"differential/random/{kind}/resp{protocol}"
            for kind in RANDOM_KINDS[family]
            for protocol in (2, 3)
        }
        if not report.wants_any([*files, *names]):
            continue
        peer = find_server(family)
        if peer is None:
            reason = f"no {family}-server {version} in KVORUM_PEERS or on PATH"
            report.skip([*files, *names], reason)
            continue
        servers = partial(both_servers, peer, server_command)
        sequences = random_test.tests(servers, seed, quick)
        report.run_side_by_side(
            {name: partial(compare_replies, servers, path) for name, path in files.items()}
            | {name: sequences[usual_name] for name, usual_name in names.items()}
        )
