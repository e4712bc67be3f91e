"""The section element-sizes: the memory of an element, by type, length and size of collection.

The length is that of a value or member. Keys and hash fields have 14 bytes more. Elements are
random text, so that no server gains from common prefixes or compression."""

import base64
import contextlib
import random
import re
from typing import Callable, Iterator, NamedTuple, Sequence

from comparison import compare_once
from eviction import counted_bytes
from report import Goal, Row
from sections import Bench
from servers import MIB, PIPELINE, BenchError, ReplyError, Server, encode

LENGTHS = (14, 100, 500, 2000)
SMALL_COLLECTION = 10
TYPICAL_OVERHEAD = 50  # bytes; only decides how many elements are stored
FUTURE_MS = 4_000_000_000_000
EXPIRING = "hash with expiring fields"

# The command that adds element number n to a key.
ADD: dict[str, Callable[[str, int, str], Sequence[object]]] = {
    "string": lambda key, n, text: ("SET", key, text),
    "hash": lambda key, n, text: ("HSET", key, f"field:{n:08}", text),
    EXPIRING: lambda key, n, text: ("HSETEX", key, "PXAT", FUTURE_MS + n, "FIELDS", 1,
                                    f"field:{n:08}", text),
    "set": lambda key, n, text: ("SADD", key, text),
    "sorted set": lambda key, n, text: ("ZADD", key, FUTURE_MS + n, text),
    "list": lambda key, n, text: ("RPUSH", key, text),
    "stream": lambda key, n, text: ("XADD", key, f"{FUTURE_MS + n}-0", "field", text),
}


class Case(NamedTuple):
    label: str
    kind: str
    length: int
    elements: int
    per_key: int

    def requests(self) -> Iterator[bytes]:
        chance = random.Random(1)
        for n in range(self.elements):
            text = base64.b64encode(chance.randbytes(self.length))[:self.length].decode()
            yield encode(ADD[self.kind](f"key:{n // self.per_key:010}", n, text))


class Memory(NamedTuple):
    used: float
    resident: float


def cases(total_bytes: int) -> Iterator[Case]:
    for kind in ADD:
        for length in LENGTHS:
            elements = round(total_bytes // (length + TYPICAL_OVERHEAD), -3)
            shapes = {", one key": elements, f", {SMALL_COLLECTION} in a key": SMALL_COLLECTION}
            for shape, per_key in ({"": 1} if kind == "string" else shapes).items():
                yield Case(f"{kind}, {length} B{shape}", kind, length, elements, per_key)


def memory_after(server: Server, requests: Sequence[bytes]) -> Memory:
    with contextlib.closing(server.client()) as client:
        client.pipeline(requests)
    with contextlib.closing(server.client()) as client:  # the first one's buffers are freed
        client.command("MEMORY", "PURGE")
        return Memory(counted_bytes(client), server.rss_bytes())


def bytes_each(server: Server, requests: Sequence[bytes]) -> Memory:
    # The log's buffers reach their size here, so that they do not count.
    warm_up = encode(("SET", "warm", "v" * 2000))
    before = memory_after(server, [warm_up] * 50 * PIPELINE)
    after = memory_after(server, requests)
    return Memory(*((new - old) / len(requests) for old, new in zip(before, after)))


def rows_of(bench: Bench, case: Case) -> list[Row]:
    requests = list(case.requests())
    figures, left_out = {}, {}
    with bench.running("none") as servers:
        for server in servers:
            try:
                figures[server.name] = bytes_each(server, requests)
            except ReplyError as error:
                if server is servers[0] or "unknown command 'HSETEX'" not in str(error):
                    raise
                left_out[server.name] = "no HSETEX"
    return [compare_once(f"element, {measure}", case.label, "B each",
                         {name: getattr(each, measure) for name, each in figures.items()},
                         goal=Goal("ratio", at_most=1), left_out=left_out)
            for measure in Memory._fields]


def element_sizes(bench: Bench) -> list[Row]:
    rows = [row for case in cases(bench.scale.element_mib * MIB)
            if re.search(bench.scale.rows, case.label) for row in rows_of(bench, case)]
    if not rows:
        raise BenchError(f"no row matches '{bench.scale.rows}'")
    return sorted(rows, key=lambda row: row.section)
