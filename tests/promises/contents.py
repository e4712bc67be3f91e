"""What a server holds, as lines of text: `DATABASE COMMAND => REPLY`."""

import functools
import hashlib
import itertools
from typing import Iterable, Iterator, List

from harness.normalise import LATER_STREAM_FIELDS
from harness.resp import Reply, quote
from harness.step import split_words
from nodes import Broken, Node, text

ARROW = " => "
DATABASES = 16
# Longer replies are shown as their beginning and a checksum.
LONGEST_REPLY = 1200
READ_VALUE = {
    "string": "GET {}",
    "hash": "HGETALL {}",
    "list": "LRANGE {} 0 -1",
    "set": "SMEMBERS {}",
    "zset": "ZRANGE {} 0 -1 WITHSCORES",
    "stream": "XINFO STREAM {} FULL COUNT 0",
    "ReJSON-RL": "JSON.GET {}",
    "MBbloom--": "BF.CARD {}",
    "trietype0": 'FT.SUGGET {} "" MAX 1000 WITHSCORES WITHPAYLOADS',
}


def words_of(line: str) -> List[bytes]:
    return [word for word, _ in split_words(line)]


def strings(reply: Reply) -> List[bytes]:
    return sorted(child.body for child in reply.children() if isinstance(child.body, bytes))


def without_later_fields(reply: Reply) -> Reply:
    """XINFO as builds before version 9 answered it."""
    if not reply.is_aggregate:
        return reply
    kept = []
    children = iter(reply.children())
    for child in children:
        if child.body in LATER_STREAM_FIELDS:
            next(children)
        else:
            kept.append(without_later_fields(child))
    return Reply(reply.kind, tuple(kept))


@functools.lru_cache(maxsize=None)
def show(command: bytes, reply: Reply) -> str:
    """Sorts what has no promised order."""
    if reply.is_aggregate and command in (b"KEYS", b"SMEMBERS"):
        reply = Reply(reply.kind, tuple(sorted(reply.children())))
    elif reply.is_aggregate and command == b"HGETALL":
        items = reply.children()
        pairs = sorted(zip(items[::2], items[1::2]))
        reply = Reply(reply.kind, tuple(item for pair in pairs for item in pair))
    data = flatten(reply)
    if len(data) <= LONGEST_REPLY:
        return reply.show(limit=10 * LONGEST_REPLY)
    return f"{quote(data[:40])}... sha256 {hashlib.sha256(data).hexdigest()}"


def flatten(reply: Reply) -> bytes:
    if reply.body is None:
        return reply.kind + b"-1 "
    body = reply.body if isinstance(reply.body, bytes) else b"".join(map(flatten, reply.body))
    return b"%s%d %s" % (reply.kind, len(reply.body), body)


def filter_reads(node: Node, key: bytes) -> Iterator[str]:
    """The commands that read the header and all bitmaps of a Bloom filter."""
    cursor = 0
    while following := node.do("BF.SCANDUMP", key, cursor).children()[0].integer():
        yield f"BF.SCANDUMP {{}} {cursor}"
        cursor = following


def questions(node: Node, databases: int = DATABASES) -> Iterator[str]:
    """The commands that read every key of `node`, with all that is stored about it."""
    has_versions = b"object|version" in flatten(node.do("COMMAND", "INFO", "object"))
    for database in range(databases):
        node.do("SELECT", database)
        yield f"{database} KEYS *"
        for key in strings(node.do("KEYS", "*")):
            kind = text(node.do("TYPE", key))
            reads = [READ_VALUE[kind], "PEXPIRETIME {}", "OBJECT ENCODING {}"]
            reads += filter_reads(node, key) if kind == "MBbloom--" else []
            reads += ["OBJECT VERSION {}"] if has_versions else []
            yield from (f"{database} {read.format(quote(key))}" for read in reads)


@functools.lru_cache(maxsize=None)
def parse(question: str) -> List[bytes]:
    return words_of(question)


def answers(node: Node, lines: Iterable[str], version: int) -> List[str]:
    """Asks the question of each line, and returns it with the reply. Leaves out the fields that
    builds of `version` did not have."""
    result = []
    asked = (line.split(ARROW)[0] for line in lines)
    for database, group in itertools.groupby(asked, key=lambda question: parse(question)[0]):
        batch = list(group)
        selected, *replies = node.pipeline(
            [[b"SELECT", database], *(parse(question)[1:] for question in batch)])
        if selected.is_error:
            raise Broken(f"SELECT was answered {selected.show()}")
        for question, reply in zip(batch, replies):
            command = parse(question)[1]
            if command == b"XINFO" and version < 9:
                reply = without_later_fields(reply)
            result.append(question + ARROW + show(command, reply))
    return result
