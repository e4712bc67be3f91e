"""Values travel between the servers: what DUMP of one answers, RESTORE of the other takes.

Each goes from redis-server to the subject and back, and has to be the same at each stop.
"""

from pathlib import Path
from typing import Callable, Dict, List, Optional

from differential.contents import contents, difference
from harness.connection import Connection
from harness.player import Player
from harness.report import Report
from redis_8_differences import is_redis_8_0

KEY = "value"


def many(count: int, make: Callable[[int], List]) -> List:
    return [word for number in range(count) for word in make(number)]


# In each of the forms that redis-server 7.0 has for them.
VALUES: Dict[str, List] = {
    "string": ["SET", KEY, "some \x00 text"],
    "string-empty": ["SET", KEY, ""],
    "string-integer": ["SET", KEY, "-70000"],
    "string-compressed": ["SET", KEY, "abc" * 100_000],
    "list": ["RPUSH", KEY, "a", "", 12, -5, 300, 70_000, 2**40, "x" * 300],
    "list-long": ["RPUSH", KEY, *many(20_000, lambda i: [f"element{i}"])],
    "list-of-long-elements": ["RPUSH", KEY, "x" * 20_000, 1, "y" * 70_000],
    "set": ["SADD", KEY, "a", "b", "", 7],
    "set-of-integers": ["SADD", KEY, 1, -70_000, 2**40],
    "set-long": ["SADD", KEY, *many(20_000, lambda i: [f"member{i}"])],
    "hash": ["HSET", KEY, "field", "value", 5, -6, "", ""],
    "hash-long": ["HSET", KEY, *many(20_000, lambda i: [f"field{i}", i])],
    "bitmap": ["SETBIT", KEY, 70_000, 1],
    "hyperloglog": ["PFADD", KEY, "a", "b"],
    "geo": ["GEOADD", KEY, 10.75, 59.91, "oslo"],
    "sorted-set": ["ZADD", KEY, 1, "a", -0.1, "b", "inf", "c", "-inf", 7, 1e300, "d"],
    "sorted-set-long": ["ZADD", KEY, *many(20_000, lambda i: [i / 3, f"member{i}"])],
}

LAST = 2**64 - 1
ENTRIES = [f"XADD {KEY} {i // 3 + 1}-{i % 3} f{i % 7 // 5} {(-3) ** (i % 45)}" for i in range(250)]
GROUPS = [
    f"XGROUP CREATE {KEY} busy 0",
    f"XGROUP CREATE {KEY} ahead 999",
    f"XGROUP CREATECONSUMER {KEY} busy idle",
    f"XREADGROUP GROUP busy ann COUNT 5 STREAMS {KEY} >",
    f"XREADGROUP GROUP busy bob STREAMS {KEY} >",
    f"XCLAIM {KEY} busy bob 0 1-1 RETRYCOUNT 70000",
    f"XACK {KEY} busy 1-2",
]
STREAMS = {
    "stream": ENTRIES + GROUPS,
    "stream-with-gaps": ENTRIES + GROUPS + [f"XTRIM {KEY} MAXLEN 140", f"XDEL {KEY} 50-1 84-0"],
    "stream-empty": [f"XGROUP CREATE {KEY} group $ MKSTREAM"],
    # Only redis-server 7.0 lets the last ID fall below a deleted one.
    "stream-set-back": ENTRIES[:9] + GROUPS + [f"XDEL {KEY} 3-1 3-2", f"XSETID {KEY} 3-0"],
    "stream-of-extreme-ids": [f"XADD {KEY} {at} f v f w" for at in (f"0-{LAST}", LAST, "*")],
    "stream-of-long-values": [
        f"XADD {KEY} * f {'x' * size}" for size in (63, 64, 125, 126, 4095, 4096, 16_378, 16_379)
    ],
    "stream-of-many-fields": [f"XADD {KEY} * " + "f v " * 33_000],
}
NAMES = [*VALUES, *STREAMS]
# What DUMP of redis-server 7.0 answers for "stream-set-back". Redis 8.0 can restore it.
SET_BACK_DUMP = Path(__file__).with_name("saved") / "stream-set-back.dump"


def create(connection: Connection, name: str) -> None:
    commands = [VALUES[name]] if name in VALUES else map(str.split, STREAMS[name])
    if name == "stream-set-back" and is_redis_8_0(connection):
        commands = [["RESTORE", KEY, 0, SET_BACK_DUMP.read_bytes()]]
    for words in commands:
        reply = connection.command(*words)
        assert not reply.is_error, reply.show()


def carry(source: Connection, target: Connection) -> Optional[str]:
    payload = source.command("DUMP", KEY).body
    reply = target.command("RESTORE", KEY, 0, payload, "REPLACE")
    return None if reply.body == b"OK" else f"RESTORE: {reply.show()}"


def there_and_back(player: Player, name: str) -> Optional[str]:
    player.start(2)
    reference, subject = (side.connection("a") for side in player.sides)
    create(reference, name)
    before = contents(reference, KEY)
    problem = carry(reference, subject) or difference(before, contents(subject, KEY))
    if problem:
        return f"to the subject: {problem}"
    for question in (["TYPE", KEY], ["OBJECT", "ENCODING", KEY]):
        replies = [connection.command(*question).body for connection in (reference, subject)]
        renamed = b"embstr" in replies or replies == [b"quicklist", b"listpack"]
        if replies[0] != replies[1] and not renamed:
            return f"{question[0]}: {replies[1]!r}, not {replies[0]!r}"
    reference.command("DEL", KEY)
    problem = carry(subject, reference) or difference(before, contents(reference, KEY))
    return problem and f"back: {problem}"


def migrate(player: Player) -> Optional[str]:
    """MIGRATE of redis-server sends RESTORE, or RESTORE-ASKING if it is part of a Redis Cluster."""
    player.start(2)
    reference, subject = (side.connection("a") for side in player.sides)
    create(reference, "stream")
    before = contents(reference, KEY)
    subject.command("RESTORE-ASKING", "asked", 0, reference.command("DUMP", KEY).body)
    target = player.subject.endpoint
    password = ["AUTH", target.password] if target.password else []
    reply = reference.command("MIGRATE", target.host, target.port, KEY, 0, 60_000, *password)
    if reply.body != b"OK":
        return f"MIGRATE: {reply.show()}"
    moved, asked = (difference(before, contents(subject, key)) for key in (KEY, "asked"))
    return moved or asked


def libraries(player: Player) -> Optional[str]:
    player.start(2)
    reference, subject = (side.connection("a") for side in player.sides)
    code = "#!lua name=l\nredis.register_function('f', function() return 7 end)" + " " * 100
    reference.command("FUNCTION", "LOAD", "REPLACE", code)
    for source, target in ((reference, subject), (subject, reference)):
        target.command("FUNCTION", "RESTORE", source.command("FUNCTION", "DUMP").body, "FLUSH")
        source.command("FUNCTION", "FLUSH")
        if (reply := target.command("FCALL", "f", 0)).body != b"7":
            return f"FCALL: {reply.show()}"
    reference.command("FUNCTION", "FLUSH")
    return None


def run(report: Report, player: Player) -> None:
    for name in NAMES:
        report.run(f"differential/exchange/{name}", lambda name=name: there_and_back(player, name))
    report.run("differential/exchange/migrate", lambda: migrate(player))
    report.run("differential/exchange/libraries", lambda: libraries(player))
