"""Sends requests in a pipeline, and measures their rate or how long they make others wait."""

import contextlib
import statistics
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import Callable, Sequence

from comparison import compare
from report import Goal, Row
from sections import Bench
from servers import BenchError, Server, encode

Request = tuple[object, ...]
END = b"the end\r\n"


def pipelined(requests: Sequence[Request]) -> bytes:
    """The replies to these bytes end with END."""
    return b"".join(map(encode, [*requests, ("ECHO", END.strip())]))


def check_replies(server: Server, replies: bytes) -> None:
    """For unparsed replies in which no value begins with a minus."""
    if (at := (b"\n" + replies).find(b"\n-")) >= 0:
        error = replies[at + 1:].splitlines()[0].decode(errors="replace")
        raise BenchError(f"{server.name} answers {error}")


def requests_per_s(server: Server, requests: Sequence[Request]) -> float:
    data = pipelined(requests)
    with contextlib.closing(server.client()) as client:
        begin = time.perf_counter()
        replies = client.exchange(data, END)
        seconds = time.perf_counter() - begin
    check_replies(server, replies)
    return len(requests) / seconds


def longest_ping_ms(server: Server, meanwhile: Callable[[], bytes | None]) -> float:
    """`meanwhile` may return replies. They are checked after the last PING: scanning megabytes
    holds Python's interpreter lock, which would count as a wait."""
    waits: list[float] = []
    with contextlib.closing(server.client()) as client, ThreadPoolExecutor(1) as thread:
        work = thread.submit(meanwhile)
        while not (waits and work.done()):
            begin = time.perf_counter()
            client.command("PING")
            waits.append((time.perf_counter() - begin) * 1e3)
            time.sleep(0.0005)
    check_replies(server, work.result() or b"")
    return max(waits)


def wait_row(bench: Bench, section: str, server: Server, label: str,
             requests: Sequence[Request]) -> Row:
    """The median of the slices' longest waits. The machine alone can delay a PING, too."""
    data = pipelined(requests)
    busy, idle = [], []
    with contextlib.closing(server.client()) as client:
        for _ in range(bench.scale.slices // 4):
            begin = time.monotonic()
            busy.append(longest_ping_ms(server, partial(client.exchange, data, END)))
            idle.append(longest_ping_ms(server, partial(time.sleep, time.monotonic() - begin)))
    return compare(section, f"longest wait of a PING during {label}", "ms", {server.name: busy},
                   goal=Goal("ours", at_most=5),
                   note=f"worst slice {max(busy):.1f} ms; idle {statistics.median(idle):.1f} ms")
