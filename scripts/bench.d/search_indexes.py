"""The section search: queries at two sizes beside Kvrocks, what an index costs a write, its memory,
and how long a start takes to build it. All servers are standalone, and do not sync."""

import contextlib
import random
import time
from typing import Callable, Iterator, NamedTuple

import kvrocks
from comparison import compare, compare_once, rate_row
from module_types import PIPELINES, Side, in_turns, started
from report import Goal, Row
from sections import Bench, cleaned_up, rotated
from servers import BenchError, Client, Server, encode

SIZE_FACTOR = 10
MATCHES = 10  # of each query, at both sizes
QUERIES_IN_A_SLICE = 200
LONGEST_SLICE_S = 1
KINDS = ("book", "disc", "game", "tool", "toy")
VOCABULARY = 50_000
TEXT_BYTES = 900
FIELDS = "user TAG kind TAG price NUMERIC created NUMERIC stock NUMERIC"
PREFIX = "key:"
# Each request adds a key. The tag `user` is new each time, and the numbers are random.
WRITE = ("HSET key:{0} user u{0} kind book price {0} created {7} stock {9} text " +
         "x" * TEXT_BYTES)
BUILD_LIMIT_S = 900


class QueryKind(NamedTuple):
    label: str
    query: Callable[[int], str]  # for one of the groups of MATCHES keys


QUERY_KINDS = (
    QueryKind("by tag", lambda group: f"@user:{{u{group}}}"),
    QueryKind("by range",
              lambda group: f"@created:[{group * MATCHES} {group * MATCHES + MATCHES - 1}]"),
    QueryKind("by a rare and a common tag",
              lambda group: f"@kind:{{{KINDS[group % len(KINDS)]}}} @user:{{u{group}}}"))


def create(client: Client, fields: str, on: str = "HASH") -> None:
    client.command("FT.CREATE", "index", "ON", on, "PREFIX", 1, PREFIX, "SCHEMA", *fields.split())


def texts(rng: random.Random) -> list[str]:
    """Words of 3 to 9 letters, with the frequencies of Zipf's law."""
    words = ["".join(rng.choices("abcdefghijklmnopqrstuvwxyz", k=rng.randint(3, 9)))
             for _ in range(VOCABULARY)]
    drawn = rng.choices(words, [1 / rank for rank in range(1, VOCABULARY + 1)], k=1_000_000)
    whole = " ".join(drawn)
    return [whole[at:at + TEXT_BYTES] for at in range(0, len(whole) - TEXT_BYTES, TEXT_BYTES)]


def hashes(count: int) -> Iterator[bytes]:
    """HSET commands for so many hashes of about 1 kB, in random order."""
    rng = random.Random(1)
    some_texts = texts(rng)
    for number in rng.sample(range(count), count):
        group = number // MATCHES
        yield encode(("HSET", f"{PREFIX}{number:08}", "user", f"u{group}", "kind",
                      KINDS[group % len(KINDS)], "price", rng.randrange(100_000) / 100, "created",
                      number, "stock", rng.randrange(100), "text", rng.choice(some_texts)))


def fill(server: Server, count: int) -> None:
    with contextlib.closing(server.client()) as client:
        create(client, FIELDS)
        client.pipeline(hashes(count))


def query_us(server: Server, kind: QueryKind, count: int, rng: random.Random) -> float:
    """The mean time of a query in a pipeline. Each reply has one field of each match."""
    requests = [("FT.SEARCH", "index", kind.query(rng.randrange(count // MATCHES)), "RETURN", 1,
                 "price") for _ in range(QUERIES_IN_A_SLICE)]
    with contextlib.closing(server.client()) as client:
        begin = time.perf_counter()
        if (found := client.command(*requests[0])[0]) != MATCHES:
            raise BenchError(f"{server.name} finds {found} keys {kind.label}")
        # A peer may scan all keys with the common tag.
        del requests[2 + int(LONGEST_SLICE_S / (time.perf_counter() - begin)):]
        data = b"".join(map(encode, [*requests[1:], ("ECHO", "the end")]))
        begin = time.perf_counter()
        client.exchange(data, b"the end\r\n")
        return (time.perf_counter() - begin) * 1e6 / (len(requests) - 1)


def query_rows(bench: Bench, kind: QueryKind, sizes: dict[Server, int]) -> list[Row]:
    """`sizes` has our large server, our small one, and perhaps two of Kvrocks likewise."""
    rng = random.Random(2)
    times: dict[Server, list[float]] = {server: [] for server in sizes}
    for turn in range(bench.scale.slices // 2):
        for server in rotated(list(sizes), turn):
            times[server].append(query_us(server, kind, sizes[server], rng))
    large, small, *peers = sizes
    rows = [compare("ten times the size", f"FT.SEARCH {kind.label}", "µs",
                    {server.name: times[server] for server in (large, small)},
                    goal=Goal("ratio", at_most=2))]
    for ours in large, small:
        beside = [ours, *(peer for peer in peers if sizes[peer] == sizes[ours])]
        rows.append(compare("search", f"FT.SEARCH {kind.label}, {ours.name}", "/s",
                            {each.name: [1e6 / us for us in times[each]] for each in beside},
                            higher_is_better=True, goal=Goal("ratio", at_least=5),
                            left_out={} if peers else {"Kvrocks": kvrocks.MISSING}))
    return rows


def memory_row(server: Server, label: str, goal: Goal | None) -> Row:
    with contextlib.closing(server.client()) as client:
        index = int(client.info("search")["search_used_memory_indexes"])
        data = int(client.info("memory")["used_memory_dataset"]) - index
    return compare_once("search", f"memory of {label}, {server.name}", "MB",
                        {"index": index / 1e6, "data": data / 1e6}, goal=goal)


def is_built(client: Client) -> bool:
    """A node answers PING a moment before it looks at its indexes."""
    info = client.info("search")
    building = info["search_number_of_active_indexes_indexing"]
    return info["search_number_of_indexes"] == "1" and building == "0"


def restart_s(server: Server) -> dict[str, float]:
    """From a start on a snapshot until the index is ready, and until the keys are served."""
    with contextlib.closing(Client(server.port, BUILD_LIMIT_S)) as client:
        client.command("SAVE")
        keys = client.command("DBSIZE")
    server.stop()
    begin = server.launch("none")
    server.wait_until_ready(begin + BUILD_LIMIT_S)  # RediSearch indexes while Redis loads
    keys_s = time.monotonic() - begin
    with contextlib.closing(server.client()) as client:
        while not is_built(client):
            if time.monotonic() - begin > BUILD_LIMIT_S:
                raise BenchError(f"{server.name} has not built its index")
            time.sleep(0.02)
        index_s = time.monotonic() - begin
        if (found := client.command("FT.SEARCH", "index", "*", "LIMIT", 0, 0)[0]) != keys:
            raise BenchError(f"{server.name} has indexed {found} of {keys} keys")
    return {"index": index_s, "keys": keys_s}


def start_row(server: Server, label: str) -> Row:
    return compare_once("search", f"restart until the index of {label} is ready, {server.name}",
                        "s", restart_s(server))


def at_two_sizes(bench: Bench) -> list[Row]:
    counts = bench.scale.keys, bench.scale.keys // SIZE_FACTOR
    with started(bench, *(f"{count:,} keys" for count in counts)) as ours:
        found = [kvrocks.find(bench.workspace, bench.peer_folders) for _ in counts]
        with cleaned_up([peer for peer in found if peer]) as peers:
            for peer in peers:
                peer.start("none")
            sizes = dict(zip([*ours, *peers], counts * 2))
            for server, count in sizes.items():
                fill(server, count)
            rows = [row for each in QUERY_KINDS for row in query_rows(bench, each, sizes)]
        for server in ours:
            rows.append(memory_row(server, "tags and numbers", Goal("ratio", at_most=0.3)))
            rows.append(start_row(server, "tags and numbers"))
            with contextlib.closing(server.client()) as client:
                client.command("FT.DROPINDEX", "index")
                create(client, "text TEXT")
            rows += [start_row(server, "text"), memory_row(server, "text", None)]
        return rows


def write_rows(bench: Bench) -> list[Row]:
    rows = []
    for pipeline in PIPELINES:
        with started(bench, "five indexed fields", "no index") as servers:
            with contextlib.closing(servers[0].client()) as client:
                create(client, FIELDS)
            sides = [Side(server, WRITE, 10**7) for server in servers]
            rows.append(rate_row("search", f"HSET of 1 kB P={pipeline}",
                                 in_turns(bench, pipeline, *sides),
                                 goal=Goal("ratio", at_least=0.5)))
    return rows


def search(bench: Bench) -> list[Row]:
    return at_two_sizes(bench) + write_rows(bench)
