"""The section `features`: streams with groups, fields that expire, transactions, JSON, Bloom
filters and client tracking. One node runs beside the peers, and a follower beside its leader."""

from dataclasses import replace
from typing import Iterator, Sequence

from cluster_sections import running
from comparison import Target
from follower_sections import a_follower, offset_of, own_cluster, wait_until_in_step
from module_types import READ, WRITE, document
from report import Row
from sections import Bench
from servers import BenchError, Server
from sweep import collected, fill, is_wanted, label_of, load_rows, run_load
from sweep_rows import GET, SET, DataSet, Workload, read, steps_of, write
from type_sections import ADD

ONE_NODE, FOLLOWER = "one node", "follower / leader"


def in_both_shapes(*workloads: Workload) -> list[Workload]:
    """Pipelined, and from four clients. A sequence stays whole, so that one connection sends it."""
    shaped = []
    for each in workloads:
        steps = len(steps_of(each.command))
        shaped += [replace(each, pipeline=steps * max(2, 16 // steps)),
                   replace(each, clients=4, pipeline=steps)]
    return shaped


def streams() -> Iterator[DataSet]:
    """kvorum_load cannot use an ID from a reply, so the group is put before a known entry."""
    take = "XREADGROUP GROUP group worker COUNT 1"
    for size, name, value_bytes in ((100, "64 B", 64), (20_000, "1 kB", 1000)):
        add = f"XADD live MAXLEN ~ {size} * job {{value}}"
        yield DataSet(
            f"group, {size:,} of {name}", size, ["XADD c {1}-0 job {value}", add], in_both_shapes(
                write(f"{add} ; {take} NOACK STREAMS live >"),
                write(f"XGROUP SETID c group {{0}}-0 ; {take} STREAMS c > ; XACK c group {{1}}-0")),
            value_bytes, setup=[f"XGROUP CREATE {key} group $ MKSTREAM" for key in ("c", "live")])


def expiring_fields() -> Iterator[DataSet]:
    expire = "HEXPIRE c 3600 FIELDS 1 field:{0}"
    for size in (10, 50_000):
        yield DataSet(f"{size:,} expiring fields", size, [ADD["hash"], expire], in_both_shapes(
            read("HGET c field:{0}"), write("HSET c field:{0} {0} ; " + expire),
            write("HSETEX c EX 3600 FIELDS 1 field:{0} {0}")))


def transactions() -> Iterator[DataSet]:
    for count in (2, 50):
        body = [step for i in range(count // 2)
                for step in (f"INCR n:{{{i}}}", f"HSET h:{{{i}}} last {{value}}")]
        yield DataSet(f"transaction of {count}", 10_000, [], in_both_shapes(
            write(" ; ".join(["MULTI", *body, "EXEC"]))))


def documents() -> Iterator[DataSet]:
    for name, length, keys in (("300 B", 300, 10_000), ("20 kB", 20_000, 500)):
        store = WRITE + document(length)
        yield DataSet(f"JSON of {name}", keys, [store], in_both_shapes(
            read(f"{READ} $[1].items[-1].name"), write(store),
            write("JSON.NUMINCRBY key:{0} $[1].count 1")))


def filters() -> Iterator[DataSet]:
    """Half of the items that are looked for are there. The small filter grows under BF.ADD."""
    for capacity, items in ((1000, 1000), (10_000_000, 50_000)):
        loads = in_both_shapes(read(f"BF.EXISTS c item:{{{items // 2}}}"),
                               write("BF.ADD c new:{0}", new_numbers=True))
        yield DataSet(f"Bloom filter for {capacity:,}", items, ["BF.ADD c item:{0}"], loads,
                      setup=[f"BF.RESERVE c 0.01 {capacity}"])


def tracking() -> Iterator[DataSet]:
    """Each sequence reads two neighbours of the key that it sets, so that a SET also invalidates
    other clients' copies. With BCAST every client gets every invalidation."""
    track = "HELLO 3 ; CLIENT TRACKING ON"
    mix = " ; ".join([GET, "GET key:{1}", "GET key:{2}", SET])
    for keys in (100, 100_000):
        yield DataSet(f"{keys:,} tracked keys", keys, [SET], in_both_shapes(
            read(GET, on_connect=track), write(mix, on_connect=track),
            write(mix, "GET+SET, BCAST", on_connect=f"{track} BCAST")))


DATA_SETS = [*streams(), *expiring_fields(), *transactions(), *documents(), *filters(), *tracking()]


def lacking(servers: Sequence[Server], commands: Sequence[str]) -> dict[str, str]:
    """The peers that do not have all of these commands, and why."""
    names = dict.fromkeys(step.split()[0] for each in commands for step in steps_of(each))
    reasons = {server.name: f"no {unknown[0]}" for server in servers
               if (unknown := [name for name in names if not server.knows(name)])}
    if servers[0].name in reasons:
        raise BenchError(f"{servers[0].name} has {reasons[servers[0].name]}")
    return reasons


def one_node(bench: Bench, data: DataSet, loads: Sequence[Workload]) -> Iterator[Row]:
    with bench.running("everysec") as servers:
        unfilled = lacking(servers, [*data.setup, *data.fill])
        filled = [server for server in servers if server.name not in unfilled]
        fill(bench, filled, data)
        for load in loads:
            left_out = unfilled | lacking(filled, [load.command])
            able = [server for server in filled if server.name not in left_out]
            for row in load_rows(ONE_NODE, data, load, run_load(bench, able, data, load)):
                yield replace(row, left_out=left_out, goal=row.goal if row.peer else None)


def run_in_cluster(bench: Bench, nodes: Sequence[Server], data: DataSet,
                   load: Workload) -> list[Target]:
    if not load.new_numbers:
        return run_load(bench, nodes, data, load)
    # All targets of one run get the same numbers, which would be new to only one of the nodes.
    return [target for node in nodes for target in run_load(bench, [node], data, load)]


def through_follower(bench: Bench, data: DataSet, loads: Sequence[Workload]) -> Iterator[Row]:
    cluster = own_cluster(bench)
    with running([cluster]):
        leader, follower = a_follower(cluster)
        fill(bench, [leader], data)
        pair = [follower.view(name="a follower"), leader.view(name="the leader")]
        for load in loads:
            wait_until_in_step(follower, offset_of(leader))
            for row in load_rows(FOLLOWER, data, load, run_in_cluster(bench, pair, data, load)):
                yield replace(row, goal=None, drawn=True)
        if cluster.wait_until_complete() is not leader:
            raise BenchError("the leader changed during the measurement")


def all_rows(bench: Bench) -> Iterator[Row]:
    for section, rows_of in ((ONE_NODE, one_node), (FOLLOWER, through_follower)):
        for data in DATA_SETS:
            if loads := [each for each in data.workloads
                         if is_wanted(bench, section, label_of(data, each))]:
                yield from rows_of(bench, data, loads)


def features(bench: Bench) -> list[Row]:
    return collected(bench, all_rows(bench))
