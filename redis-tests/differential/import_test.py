"""A file that redis-server has saved becomes the data directory of a kvorum-server."""

import contextlib
import json
import shlex
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Optional

from differential.contents import READ, contents, difference
from differential.exchange_test import KEY, NAMES, create
from harness.connection import Connection
from harness.report import Report
from harness.servers import Endpoint, ServerFailure, StartedServer

SAVED = Path(__file__).with_name("saved")  # by other versions, see `record` there
LIVES_MS = 1_000_000
EXPIRES_AFTER_S = 1.0  # the file is saved before that, and read later
LIBRARY = "#!lua name='Mine'\nredis.register_function('seven', function() return 7 end)"


def save_file(connection: Connection) -> Path:
    connection.command("SAVE")
    names = ("dir", "dbfilename")
    values = [connection.command("CONFIG", "GET", name).children()[1].body for name in names]
    return Path(values[0].decode(), values[1].decode())


def save(reference: Endpoint) -> Path:
    """Each value under its name in database 1, and keys that expire."""
    connection = reference.connect()
    connection.command("FLUSHALL")
    connection.command("SELECT", 1)
    for name in NAMES:
        create(connection, name)
        connection.command("RENAME", KEY, name)
    connection.command("SELECT", 0)
    connection.command("SET", "expires", "later", "PX", LIVES_MS)
    connection.command("SET", "expired", "x", "PX", int(EXPIRES_AFTER_S * 1000))
    connection.command("FUNCTION", "LOAD", "REPLACE", LIBRARY)
    file = save_file(connection)
    connection.command("FUNCTION", "FLUSH")
    connection.close()
    time.sleep(EXPIRES_AFTER_S)
    return file


def compare(reference: Endpoint, subject: Endpoint) -> Optional[str]:
    ours, theirs = subject.connect(), reference.connect()
    left_ms = int(ours.command("PTTL", "expires").body)
    if not 0 < left_ms <= LIVES_MS:
        return f"PTTL: {left_ms}"
    if ours.command("DBSIZE").body != b"1":
        return "the expired key is there"
    if ours.command("FCALL", "seven", 0).body != b"7":
        return "the function is not there"
    if ours.command("FUNCTION", "DELETE", "Mine").body != b"OK":
        return "the library has another name"
    ours.command("SELECT", 1)
    theirs.command("SELECT", 1)
    for name in NAMES:
        if problem := difference(contents(theirs, name), contents(ours, name)):
            return f"{name}: {problem}"
    return None


@contextlib.contextmanager
def imported(file: Path, server_command: str, password: Optional[str], *options: str):
    """What the import reports, and a server on its directory."""
    tool = Path(shlex.split(server_command)[0]).with_name("kvorum-wal")
    with tempfile.TemporaryDirectory() as parent:
        directory = f"{parent}/data"
        command = [str(tool), "--json", "import", str(file), directory, *options]
        result = subprocess.run(command, capture_output=True, text=True, check=False)
        if result.returncode != 0:
            raise ServerFailure(f"kvorum-wal import: {result.stdout}{result.stderr}")
        server = StartedServer("imported", server_command.replace("{dir}", directory), password)
        try:
            yield json.loads(result.stdout), server.endpoint
        finally:
            server.stop()


def import_file(reference: Endpoint, server_command: str) -> Optional[str]:
    with imported(save(reference), server_command, reference.password) as (found, subject):
        expected = [
            {"database": 0, "keys": 1, "expired": 1},
            {"database": 1, "keys": len(NAMES), "expired": 0},
        ]
        if found["databases"] != expected:
            return f"kvorum-wal import: {found}"
        return compare(reference, subject)


def import_saved(file: Path, server_command: str, password: Optional[str]) -> Optional[str]:
    recorded = json.loads(file.with_suffix(".json").read_text())
    keys = [key for key in recorded if recorded[key]["type"].encode() in (*READ, b"stream")]
    with imported(file, server_command, password, "--skip-unsupported") as (found, subject):
        skipped = sum(each["keys"] for each in found["unsupported"])
        if (found["keys"], skipped) != (len(keys), len(recorded) - len(keys)):
            return f"kvorum-wal import: {found}"
        ours = subject.connect()
        for key in keys:
            ours.command("RESTORE", "copy", 0, ours.command("DUMP", key).body, "REPLACE")
            for facts in (contents(ours, key), contents(ours, "copy")):
                known = {name: facts.get(name) for name in recorded[key]}  # older ones say less
                if problem := difference(recorded[key], known):
                    return f"{key}: {problem}"
    return None


def run(report: Report, reference: Endpoint, server_command: str) -> None:
    report.run("differential/import-file", lambda: import_file(reference, server_command))
    for file in sorted(SAVED.glob("*.rdb")):
        name = f"differential/import-file/{file.stem}"
        report.run(name, lambda file=file: import_saved(file, server_command, reference.password))
