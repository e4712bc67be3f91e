#!/usr/bin/env python3
"""Keeps an SQLite table equal to the hashes of database 0 whose keys match a pattern.

  examples/hashes_to_sqlite.py FILE PATTERN HOST:PORT [HOST:PORT ...]

The rows and the position change in one transaction. So the program, or any node, may be killed at
any time. It needs python3-redis, and logs in with KVORUM_USER and KVORUM_PASSWORD if they are set.
It ignores expiries, since a renewal may come late: the stream deletes what has really expired.
docs/develop/changes.md explains CHANGES.
"""

import itertools
import os
import sqlite3
import sys
import time
from typing import List, Sequence

import redis  # type: ignore[import]

TABLES = """
CREATE TABLE IF NOT EXISTS hashes (key BLOB, field BLOB, value BLOB, PRIMARY KEY (key, field));
CREATE TABLE IF NOT EXISTS progress (position TEXT);
INSERT INTO progress SELECT 'SNAPSHOT' WHERE NOT EXISTS (SELECT * FROM progress);
"""


class NeedsSnapshot(Exception):
    """The changes do not say what the hashes are now."""


def apply(table: sqlite3.Connection, command: List[bytes]) -> None:
    # Keys have come from outside the pattern, or from another database.
    if not command or command[0] == b"SWAPDB":
        raise NeedsSnapshot()
    name, *words = command
    if name == b"HSET":
        table.executemany("REPLACE INTO hashes VALUES (?, ?, ?)",
                          zip(itertools.repeat(words[0]), words[1::2], words[2::2]))
    elif name == b"HDEL":
        table.executemany("DELETE FROM hashes WHERE key = ? AND field = ?",
                          zip(itertools.repeat(words[0]), words[1:]))
    elif name in (b"DEL", b"SET"):
        table.execute("DELETE FROM hashes WHERE key = ?", words[:1])
    elif name in (b"FLUSHDB", b"FLUSHALL"):
        table.execute("DELETE FROM hashes")
    elif name in (b"RENAME", b"COPY"):
        old, new = words[:2]
        table.execute("DELETE FROM hashes WHERE key = ?", [new])
        table.execute("INSERT INTO hashes SELECT ?, field, value FROM hashes WHERE key = ?",
                      [new, old])
        if name == b"RENAME":
            table.execute("DELETE FROM hashes WHERE key = ?", [old])


def follow(table: sqlite3.Connection, node: redis.Redis, pattern: str) -> None:
    """Ends only with an exception."""
    while True:
        (position,) = table.execute("SELECT position FROM progress").fetchone()
        following, changes = node.execute_command(
            "CHANGES", position, "MATCH", pattern, "DB", 0, "BLOCK", 1000)
        with table:
            for _position, _time, _database, _key, _event, command in changes:
                apply(table, command)
            table.execute("UPDATE progress SET position = ?", [following.decode()])


def main(path: str, pattern: str, addresses: Sequence[str]) -> None:
    table = sqlite3.connect(path)
    table.execute("PRAGMA journal_mode = WAL")  # others may read meanwhile
    table.executescript(TABLES)
    for address in itertools.cycle(addresses):
        host, port = address.rsplit(":", 1)
        try:
            node = redis.Redis(host, int(port), socket_timeout=5,
                               username=os.environ.get("KVORUM_USER"),
                               password=os.environ.get("KVORUM_PASSWORD"))
            follow(table, node, pattern)
        except (NeedsSnapshot, redis.RedisError) as error:
            print(f"{address}: {error!r}", file=sys.stderr)
            if isinstance(error, NeedsSnapshot) or str(error).startswith("NOPOSITION"):
                with table:
                    table.execute("UPDATE progress SET position = 'SNAPSHOT'")
            time.sleep(0.1)


if __name__ == "__main__":
    if len(sys.argv) < 4:
        sys.exit(__doc__)
    main(sys.argv[1], sys.argv[2], sys.argv[3:])
