"""Command lines of the programs: `COMMAND LINE => EXIT-CODE MEMBER...`.

With --json the members of the output follow the exit code; `start.node` is one inside `start`,
and + stands for a blank. They run on the samples of version 1, which every release can read, and
on the first sample of an archive. {history} is its history, and {port} refuses connections.
"""

import json
import shutil
import socket
import subprocess
import tarfile
from pathlib import Path
from typing import Iterator, List, Set

import samples
from build import Build

# One key `k` with the value `v`, without a checksum.
RDB_FILE = b"REDIS0009\xfe\x00\x00\x01k\x01v\xff" + bytes(8)
SEGMENT = "standalone/data/segment-0000000001.wal"
ARCHIVE = "shards/first-archive"
# Add a line for each new subcommand or flag. Those that a release refuses are not recorded.
WAL_ARGUMENTS = [
    "dump node-1",
    f"dump {SEGMENT}",
    "verify node-1 node-2 backup",
    f"verify {SEGMENT}",
    "verify damaged",
    "stats node-1",
    "stats node-1 backup",
    "diff standalone/data standalone/data",
    "restore --from backup --to new",
    "restore --to new --from node-1 --rejoin",
    "restore --from=node-1 --to=new",
    "restore --from node-1 --to new --until 50",
    "restore --from node-1 --to new --until 2026-06-01T10:00:00Z",
    "restore --from node-1 --to new --until 2026-06-01T10:00:00+02:00",
    "restore --from node-1 --to new --until 1780000000000",
    "restore --from node-1 --to new --snapshot backup --snapshot node-2",
    "import dump.rdb new",
    "import dump.rdb new --skip-unsupported --keep-expired",
    "import --keep-expired dump.rdb new",
    "import --dry-run dump.rdb",
    "import dump.rdb --dry-run",
    "export node-1 new.rdb",
    "export backup new.rdb --valkey",
    "export node-1 new.rdb --until 50 --snapshot backup",
    "export node-1 new.rdb --before 50 --match * --db 0",
    *(f"{command} node-1 --since 1 --until 500 --match * --db 0 --kind set,delete"
      for command in ("dump", "stats")),
    *(f"{command} node-1 --before 50" for command in ("dump", "stats")),
    "restore --from node-1 --to new --before 50",
    *(f"{words} {point}" for point in ("--since 1", "--until 5", "--before 5")
      for words in (f"verify {ARCHIVE}", "diff standalone/data standalone/data")),
    f"dump {ARCHIVE}",
    f"diff {ARCHIVE} {ARCHIVE}",
    *(f"{words}{history}" for history in ("", " --history {history}")
      for words in (f"verify {ARCHIVE}", f"stats {ARCHIVE}", f"restore --from {ARCHIVE} --to new",
                    f"export {ARCHIVE} new.rdb")),
    *(f"{words} --history {{history}}"
      for words in (f"dump {ARCHIVE}", f"diff {ARCHIVE} {ARCHIVE}")),
]
LOGIN = ["--{0}user name", "--{0}password-file file", "--{0}tls", "--{0}cacert file",
         "--{0}cert file", "--{0}cert file --{0}key file", "--{0}tls-name name"]
# Followed by --help, which these two programs obey only if they know the other flags.
CLIENT_FLAGS = {
    "kvorum-ctl": ["--option-dir .", "--leaving file", "--timeout 1", "--before-restarts",
                   "--drop-keys", "--accept-empty-slots", "--source host:1", "--switch",
                   "--dry-run", "--assume-stopped",
                   *(flag.format(side) for flag in LOGIN for side in ("", "source-"))],
    "kvorum-compare": ["--match a*", "--patience 1", "--timeout 1",
                       *(flag.format(side) for flag in LOGIN for side in ("source-", "copy-"))],
}
ACCEPTED = [
    *(f"{program} {flag}" for program in CLIENT_FLAGS for flag in ("--help", "-h", "--version")),
    *(f"{program} {flag} --help" for program, flags in CLIENT_FLAGS.items() for flag in flags),
    *(f"kvorum-wal recover {flag.format('')} --help"
      for flag in ("--replace", "--timeout 1", *LOGIN)),
    "kvorum-wal recover --help",
    "kvorum-ctl ready {port}",
    *(f"kvorum-ctl {command} --timeout 0 1=127.0.0.1:{{port}}"
      for command in ("members", "check", "join", "rebalance", "shrink", "remove", "replace")),
    "kvorum-ctl move-in --timeout 0 --source 127.0.0.1:{port} 1=127.0.0.1:{port}",
    *(f"kvorum-server {flag}" for flag in ("--help", "-h", "--version", "-v")),
    *(f"kvorum-wal {flag}" for flag in ("--help", "-h", "--version", "help")),
    *(f"kvorum-wal {command} --help" for command in {words.split()[0] for words in WAL_ARGUMENTS}),
    *(f"kvorum-wal {json}{words}" for words in WAL_ARGUMENTS for json in ("", "--json ")),
    "kvorum-wal verify --json node-1",
    "kvorum-wal verify node-1 --json",
]
# Mistakes, whose exit codes are promised too.
REFUSED = [
    *(f"{program} --no-such-flag --help" for program in CLIENT_FLAGS),
    "kvorum-compare",
    "kvorum-ctl no-such-command",
    "kvorum-ctl members",
    "kvorum-ctl move-in 1=127.0.0.1:{port}",
    "kvorum-server --no-such-flag 1",
    "kvorum-server --port many",
    "kvorum-server --config missing.toml",
    "kvorum-wal",
    "kvorum-wal no-such-command",
    "kvorum-wal verify",
    "kvorum-wal verify --no-such-flag node-1",
    "kvorum-wal diff node-1",
    "kvorum-wal restore --from node-1",
    "kvorum-wal export node-1",
    "kvorum-wal --json export node-1 dump.rdb",
    "kvorum-wal --json verify missing",
    "kvorum-wal --json restore --from node-1 --to node-2",
    "kvorum-wal --json restore --from node-1 --to new --until 4000",
]
WRONG_USAGE = {"kvorum-server": "1", "kvorum-wal": "2", "kvorum-ctl": "2", "kvorum-compare": "2"}


def prepare(work: Path) -> None:
    with tarfile.open(samples.archive(1, "cluster")) as archive:
        archive.extractall(work)
    with tarfile.open(samples.archive(1, "standalone")) as archive:
        archive.extractall(work / "standalone")
    with tarfile.open(samples.archive(samples.SHARDS_SINCE, samples.SHARDS)) as archive:
        archive.extractall(work / "shards")
    (work / "dump.rdb").write_bytes(RDB_FILE)
    shutil.copytree(work / "backup", work / "damaged")
    snapshot = next((work / "damaged").glob("snapshot-*"))
    snapshot.write_bytes(snapshot.read_bytes().replace(b"hello", b"hallo"))


def members(value: object, prefix: str = "") -> Iterator[str]:
    if isinstance(value, list):
        for item in value:
            yield from members(item, prefix)
    elif isinstance(value, dict):
        for name, item in value.items():
            yield prefix + name.replace(" ", "+")
            yield from members(item, f"{prefix}{name}.")


def outcome(build: Build, work: Path, command_line: str) -> List[str]:
    program, *words = command_line.split()
    shutil.rmtree(work / "new", ignore_errors=True)
    (work / "new.rdb").unlink(missing_ok=True)
    programs = {"kvorum-server": build.server, "kvorum-wal": build.wal}
    history = next((work / ARCHIVE).glob("history-*")).name.split("-")[1]
    with socket.socket() as refusing:
        refusing.bind(("127.0.0.1", 0))
        words = [word.format(port=refusing.getsockname()[1], history=history) for word in words]
        result = subprocess.run([str(programs.get(program, build.wal.with_name(program))), *words],
                                cwd=work, capture_output=True, timeout=60, check=False)
    found: Set[str] = set()
    if "--json" in words:
        found.update(members([json.loads(line) for line in result.stdout.splitlines()]))
    return [str(result.returncode), *sorted(found)]


def record(build: Build, work: Path) -> Iterator[str]:
    prepare(work)
    for command_line in ACCEPTED + REFUSED:
        result = outcome(build, work, command_line)
        if command_line in REFUSED or result[0] != WRONG_USAGE[command_line.split()[0]]:
            yield f"{command_line} => {' '.join(result)}"


def check(build: Build, work: Path, lines: List[str]) -> Iterator[str]:
    prepare(work)
    for line in lines:
        command_line, released = line.split(" => ")
        code, *names = released.split()
        code_today, *names_today = outcome(build, work, command_line)
        if code_today != code:
            yield f"{command_line}: exit code {code_today}, not {code}"
        elif missing := set(names) - set(names_today):
            yield f"{command_line}: the output lacks {', '.join(sorted(missing))}"
