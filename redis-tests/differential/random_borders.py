"""Collections that cross a border between two forms, back and forth, by one element or byte."""

import random
from typing import Callable, List, NamedTuple

from differential.random_commands import Words
from differential.random_types import command
from harness.step import Step

INLINE_BYTES = 1008  # up to here kvorum keeps a collection in its entry, beyond it in a tree
KEY = b"k"


class Collection(NamedTuple):
    add: bytes
    words_of: Callable[[bytes], Words]  # what adds one element
    remove: Words
    read: Words
    max_entries: int  # of Redis's encoding for small ones
    row_overhead: int  # bytes that a short element takes in kvorum, besides its name


COLLECTIONS = [
    Collection(b"HSET", lambda name: [name, b"v"], [b"HDEL", KEY], [b"HGETALL", KEY], 512, 3),
    Collection(b"SADD", lambda name: [name], [b"SREM", KEY], [b"SMEMBERS", KEY], 512, 1),
    Collection(
        b"RPUSH", lambda name: [name], [b"LREM", KEY, b"1"], [b"LRANGE", KEY, b"0", b"-1"], 128, 1
    ),
    Collection(
        b"ZADD",
        lambda name: [name[-1:], name],
        [b"ZREM", KEY],
        [b"ZRANGE", KEY, b"0", b"-1", b"WITHSCORES"],
        128,
        9,
    ),
]


def _cross(rng: random.Random, kind: Collection, staying: Words, tries: List[Words]) -> List[Step]:
    """To the elements that stay, each of the tries is added, and taken away again."""
    encoding = command(b"OBJECT", b"ENCODING", KEY)
    rebuilt = [
        [],
        [command(b"COPY", KEY, b"copy"), command(b"RENAME", b"copy", KEY)],
        [
            Step("save", (b"DUMP", KEY), name="dump"),
            Step("command", (b"RESTORE", KEY, b"0", b"${dump}", b"REPLACE"), has_variables=True),
        ],
    ]

    def add(names: Words) -> Step:
        return command(kind.add, KEY, *[word for name in names for word in kind.words_of(name)])

    steps = [command(b"DEL", KEY), add(staying)]
    for names in tries:
        steps += [add(names), encoding, *rng.choice(rebuilt), encoding, command(*kind.read)]
        steps += [command(*kind.remove, name) for name in names] + [encoding]
    return steps + [command(*kind.read)]


def borders(rng: random.Random, _length: int) -> List[Step]:
    steps = []
    for kind in COLLECTIONS:
        names = [b"%d" % number for number in rng.sample(range(10_000, 100_000), 600)]
        around = rng.sample([-1, 0, 1], 3) + [0]
        steps += _cross(rng, kind, names[: kind.max_entries - 2], [names[-2 - n :] for n in around])
        # The longest integer, the longest element of a listpack, the longest of one length byte.
        for length in (19, 64, 127):
            steps += _cross(rng, kind, names[:3], [[b"1" * (length + n)] for n in around])
        row_bytes = len(names[0]) + kind.row_overhead
        count = (INLINE_BYTES - rng.randint(20, 50)) // row_bytes
        rest = INLINE_BYTES - count * row_bytes - kind.row_overhead
        steps += _cross(rng, kind, names[:count], [[b"1" * (rest + n)] for n in around])
    return steps
