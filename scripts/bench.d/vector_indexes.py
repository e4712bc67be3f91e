"""The section vectors: the exact scan beside the memory's bandwidth, the graph beside hnswlib and
Kvrocks, recall, memory, and how long other clients wait. All servers are standalone, and do not
sync. Queries are sent in a pipeline on one connection, and ask for ten neighbours by cosine."""

import array
import contextlib
import subprocess
import time
from functools import partial
from typing import Callable, NamedTuple, Sequence

import kvrocks
from comparison import compare, compare_once
from module_types import started
from report import Goal, Row
from sections import Bench, cleaned_up, rotated
from servers import BenchError, Server, encode
from waits import Request, requests_per_s, wait_row

PROGRAM = "kvorum_vector_peer"
SECTION = "vectors"
PREFIX = "key:"
SIZE_DIVISORS = (50, 5)  # of Scale.keys
DIMENSIONS = 768
VECTOR_BYTES = 4 * DIMENSIONS
QUERIES = 200
SCANS_IN_A_SLICE = 10
NEIGHBOURS = 10
RECALL = 0.95
MOST_EF = 4096
LINKS, EF_CONSTRUCTION = 16, 200  # Redis's defaults
GRAPH_OPTIONS = ("M", LINKS, "EF_CONSTRUCTION", EF_CONSTRUCTION)
# A key's field `percent` is its number modulo 100, and has nothing to do with its cluster.
FILTERS = {"1 %": "(@percent:[0 0])", "half": "(@percent:[0 49])"}
GROUPS = 1000
BUILD_LIMIT_S = 900
KVROCKS_FILL_S_PER_SLICE = 2  # of Scale.slices
KVROCKS_QUERIES = 20

Neighbours = list[set[int]]  # for each query, the numbers of the vectors that were found


class Peer:
    """The program that makes the vectors, and runs hnswlib. See tests/benchmarks/vector_peer.cc."""

    def __init__(self, bench: Bench, count: int) -> None:
        self.count = count
        command = [str(each) for each in (bench.build_dir / PROGRAM, count, QUERIES, DIMENSIONS)]
        try:
            self._process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        except OSError as error:
            raise BenchError(f"cannot start {PROGRAM}: {error}") from error
        assert self._process.stdin and self._process.stdout
        self._input, self._output = self._process.stdin, self._process.stdout
        self.queries = self._read_vectors("queries", QUERIES)
        self.vectors = self._read_vectors("vectors", count)

    def _send(self, request: str) -> None:
        self._input.write(f"{request}\n".encode())
        self._input.flush()

    def _read_vectors(self, request: str, count: int) -> list[bytes]:
        self._send(request)
        result = [self._output.read(VECTOR_BYTES) for _ in range(count)]
        if len(result[-1]) != VECTOR_BYTES:
            raise BenchError(f"{PROGRAM} has ended")
        return result

    def _ask(self, request: str) -> list[bytes]:
        self._send(request)
        if not (words := self._output.readline().split()):
            raise BenchError(f"{PROGRAM} has ended")
        return words

    def bytes_per_s(self) -> float:
        return float(self._ask("bandwidth")[0])

    def build_s(self) -> float:
        return float(self._ask(f"build {LINKS} {EF_CONSTRUCTION}")[0])

    def queries_per_s(self, ef: int) -> float:
        return QUERIES / float(self._ask(f"search {NEIGHBOURS} {ef}")[0])

    def neighbours(self, ef: int) -> Neighbours:
        found = [int(word) for word in self._ask(f"search {NEIGHBOURS} {ef}")[1:]]
        return [set(found[at:at + NEIGHBOURS]) for at in range(0, len(found), NEIGHBOURS)]

    def close(self) -> None:
        self._process.kill()
        self._process.communicate()


class Setting(NamedTuple):
    """The least EF_RUNTIME that reaches RECALL."""
    ef: int
    recall: float

    def __str__(self) -> str:
        return f"recall {self.recall:.3f} with EF_RUNTIME {self.ef}"


def create(server: Server, algorithm: str, number_type: str, *more: object) -> None:
    options = ("TYPE", number_type, "DIM", DIMENSIONS, "DISTANCE_METRIC", "COSINE", *more)
    with contextlib.closing(server.client()) as client:
        client.command("FT.CREATE", "index", "ON", "HASH", "PREFIX", 1, PREFIX, "SCHEMA", "number",
                       "NUMERIC", "percent", "NUMERIC", "vector", "VECTOR", algorithm, len(options),
                       *options)


def write(number: int, vector: bytes) -> Request:
    return ("HSET", f"{PREFIX}{number}", "number", number, "percent", number % 100, "vector",
            vector)


def fill_s(server: Server, peer: Peer) -> float:
    """The time from the first write until the graph, if there is one, has all vectors."""
    with contextlib.closing(server.client()) as client:
        begin = time.monotonic()
        client.pipeline(encode(write(*each)) for each in enumerate(peer.vectors))
        # A search first brings the index up to date.
        if (found := client.command("FT.SEARCH", "index", "*", "LIMIT", 0, 0)[0]) != peer.count:
            raise BenchError(f"{server.name} has indexed {found} of {peer.count} vectors")
        while client.info("search")["search_vectors_to_link"] != "0":
            if time.monotonic() - begin > BUILD_LIMIT_S:
                raise BenchError(f"{server.name} has not built its graph in {BUILD_LIMIT_S} s")
            time.sleep(0.05)
        return time.monotonic() - begin


def searches(queries: Sequence[bytes], among: str = "*", ef: int | None = None) -> list[Request]:
    option = f" EF_RUNTIME {ef}" if ef else ""
    return [("FT.SEARCH", "index", f"{among}=>[KNN {NEIGHBOURS} @vector $query{option}]", "RETURN",
             1, "number", "PARAMS", 2, "query", query, "DIALECT", 2) for query in queries]


def neighbours(server: Server, requests: Sequence[Request]) -> Neighbours:
    with contextlib.closing(server.client()) as client:
        return [{int(key.removeprefix(PREFIX)) for key in client.command(*request)[1::2]}
                for request in requests]


def recall(found: Neighbours, exact: Neighbours) -> float:
    return sum(len(a & b) for a, b in zip(found, exact, strict=True)) / sum(map(len, exact))


def least_ef(find: Callable[[int], Neighbours], exact: Neighbours) -> Setting:
    too_low, enough = NEIGHBOURS - 1, NEIGHBOURS
    while recall(find(enough), exact) < RECALL:
        if enough > MOST_EF:
            raise BenchError(f"the recall is below {RECALL} even with EF_RUNTIME {enough}")
        too_low, enough = enough, 2 * enough
    while enough - too_low > 1:
        middle = (too_low + enough) // 2
        if recall(find(middle), exact) < RECALL:
            too_low = middle
        else:
            enough = middle
    return Setting(enough, recall(find(enough), exact))


def in_turns(bench: Bench, sides: dict[str, Callable[[], float]]) -> dict[str, list[float]]:
    figures: dict[str, list[float]] = {name: [] for name in sides}
    for turn in range(bench.scale.slices // 2):
        for name in rotated(list(sides), turn):
            figures[name].append(sides[name]())
    return figures


def memory_row(server: Server, peer: Peer) -> Row:
    with contextlib.closing(server.client()) as client:
        used = int(client.info("memory")["used_memory_dataset"])
    return compare_once(SECTION, f"memory of {server.name} index and values, {peer.count:,}", "MB",
                        {server.name: used / 1e6, "vectors": peer.count * VECTOR_BYTES / 1e6},
                        goal=Goal("ratio", at_most=1.4),
                        note=f"{server.rss_bytes() / 1e6:.0f} MB resident")


def scan_rows(bench: Bench, flat: Server, peer: Peer) -> list[Row]:
    requests = searches(peer.queries[:SCANS_IN_A_SLICE])
    rates = in_turns(bench, {
        flat.name: lambda: requests_per_s(flat, requests) * peer.count * VECTOR_BYTES / 1e9,
        "one core reading memory": lambda: peer.bytes_per_s() / 1e9})
    return [compare(SECTION, f"exact scan of {peer.count:,}", "GB/s", rates, higher_is_better=True,
                    goal=Goal("ratio", at_least=0.8)),
            wait_row(bench, SECTION, flat, f"exact scans of {peer.count:,}", requests)]


def recall_rows(flat: Server, graph: Server, peer: Peer, ef: int) -> list[Row]:
    rows = []
    for label, among in FILTERS.items():
        requests = searches(peer.queries, among, ef)
        share = recall(neighbours(graph, requests), neighbours(flat, searches(peer.queries, among)))
        rows.append(compare_once(
            SECTION, f"recall with a filter that passes {label} of {peer.count:,}", "%",
            {graph.name: 100 * share}, higher_is_better=True,
            note=f"EF_RUNTIME {ef}; {requests_per_s(graph, requests):,.0f} queries/s"))
    return rows


def as_float64(vector: bytes) -> bytes:
    return array.array("d", array.array("f", vector)).tobytes()


def fill_kvrocks(server: Server, peer: Peer, limit_s: float) -> int:
    """Returns how many vectors it has taken in that time."""
    deadline = time.monotonic() + limit_s
    with contextlib.closing(server.client()) as client:
        for number, vector in enumerate(peer.vectors):
            if time.monotonic() > deadline:
                return number
            client.command(*write(number, as_float64(vector)))
    return peer.count


def kvrocks_row(bench: Bench, flat: Server, graph: Server, peer: Peer, ef: int) -> Row:
    """Kvrocks has only FLOAT64, and takes EF_RUNTIME only with the definition. It gets ours."""
    row = partial(compare, SECTION, f"HNSW queries among {peer.count:,}, beside Kvrocks", "/s",
                  higher_is_better=True, goal=Goal("ratio", at_least=5))
    ours = {graph.name: partial(requests_per_s, graph, searches(peer.queries, ef=ef))}
    if not (server := kvrocks.find(bench.workspace, bench.peer_folders)):
        return row(in_turns(bench, {**ours}), left_out={"Kvrocks": kvrocks.MISSING})
    with cleaned_up([server]):
        server.start("none")
        create(server, "HNSW", "FLOAT64", *GRAPH_OPTIONS, "EF_RUNTIME", ef)
        limit_s = KVROCKS_FILL_S_PER_SLICE * bench.scale.slices
        count = fill_kvrocks(server, peer, limit_s)
        queries = peer.queries[:KVROCKS_QUERIES]
        requests = searches([as_float64(query) for query in queries])
        exact = neighbours(flat, searches(queries, f"(@number:[0 {count - 1}])"))
        note = f"Kvrocks: recall {recall(neighbours(server, requests), exact):.3f}"
        if count < peer.count:
            note += f", among only the {count:,} vectors that it took in {limit_s} s"
        theirs = partial(requests_per_s, server, requests)
        return row(in_turns(bench, {**ours, server.name: theirs}), note=note)


def graph_rows(bench: Bench, flat: Server, graph: Server, peer: Peer) -> list[Row]:
    create(graph, "HNSW", "FLOAT32", *GRAPH_OPTIONS)
    build = compare_once(SECTION, f"time until the graph has {peer.count:,}", "s",
                         {graph.name: fill_s(graph, peer), "hnswlib": peer.build_s()})
    exact = neighbours(flat, searches(peer.queries))
    ours = least_ef(lambda ef: neighbours(graph, searches(peer.queries, ef=ef)), exact)
    theirs = least_ef(peer.neighbours, exact)
    rates = in_turns(bench, {
        graph.name: partial(requests_per_s, graph, searches(peer.queries, ef=ours.ef)),
        "hnswlib": partial(peer.queries_per_s, theirs.ef)})
    return [build,
            compare(SECTION, f"HNSW queries among {peer.count:,}, beside hnswlib", "/s", rates,
                    higher_is_better=True, goal=Goal("ratio", at_least=0.8),
                    note=f"{ours}; hnswlib: {theirs}"),
            kvrocks_row(bench, flat, graph, peer, ours.ef),
            *recall_rows(flat, graph, peer, ours.ef)]


def rows_of_size(bench: Bench, count: int) -> list[Row]:
    with contextlib.closing(Peer(bench, count)) as peer, started(bench, "FLAT", "HNSW") as servers:
        flat, graph = servers
        create(flat, "FLAT", "FLOAT32")
        fill_s(flat, peer)
        return [*scan_rows(bench, flat, peer), *graph_rows(bench, flat, graph, peer),
                memory_row(flat, peer), memory_row(graph, peer)]


def aggregate_row(bench: Bench) -> Row:
    count = bench.scale.keys
    request = ("FT.AGGREGATE", "index", "*", "TIMEOUT", 0, "GROUPBY", 1, "@shop", "REDUCE", "SUM",
               1, "@price", "AS", "total", "SORTBY", 2, "@total", "DESC", "MAX", 10)
    with started(bench, bench.names[0]) as (server,):
        with contextlib.closing(server.client()) as client:
            client.command("FT.CREATE", "index", "SCHEMA", "shop", "TAG", "price", "NUMERIC")
            client.pipeline(encode(("HSET", f"{PREFIX}{number}", "shop", f"s{number % GROUPS}",
                                    "price", number % 997)) for number in range(count))
        rate = requests_per_s(server, [request])
        row = wait_row(bench, SECTION, server, f"GROUPBY over {count:,} keys", [request])
        row.add_note(f"the aggregate takes {1e3 / rate:,.0f} ms")
        return row


def vectors(bench: Bench) -> list[Row]:
    counts = [bench.scale.keys // divisor for divisor in SIZE_DIVISORS]
    return [*(row for count in counts for row in rows_of_size(bench, count)), aggregate_row(bench)]
