"""Sections about hashes, lists, sets, sorted sets and streams. All servers sync every write,
except where memory or the time of single commands is measured."""

import contextlib
import csv
import hashlib
import subprocess

from cluster_sections import running
from comparison import compare, compare_once, of_rounds, rate_row
from data_sections import begin_snapshot, bytes_each, wait_for_snapshot
from report import Goal
from sections import CONNECTIONS, rotated
from servers import BenchError

RATE_GOALS = {1: 1.0, 16: 1.5}  # by pipeline
DEFAULT_TEST_GOALS = {1: 1.0, 16: 1.3}
SLOW_US = 200

# What redis-benchmark sends by default, with the elements of the longer replies. The
# program itself is slower than the servers at reading those, so kvorum_load sends them.
DEFAULT_TESTS = (
    ("PING_INLINE", 1),
    ("PING", 1),
    ("SET key:__rand_int__ xxx", 1),
    ("GET key:__rand_int__", 1),
    ("INCR counter:__rand_int__", 1),
    ("LPUSH mylist xxx", 1),
    ("RPUSH mylist xxx", 1),
    *((f"LRANGE mylist 0 {count - 1}", count) for count in (100, 300, 500, 600)),
    ("LPOP mylist", 1),
    ("RPOP mylist", 1),
    ("SADD myset element:__rand_int__", 1),
    ("HSET myhash element:__rand_int__ xxx", 1),
    ("SPOP myset", 1),
    ("ZADD myzset 0 element:__rand_int__", 1),
    ("ZPOPMIN myzset", 1),
    ("MSET" + " key:__rand_int__ xxx" * 10, 1),
    ("XADD mystream * myfield xxx", 1),
)

# How element {0} is added to the key c: names of 14 bytes, values of 8.
ADD = {
    "hash": "HSET c field:{0} 12ab56cd",
    "set": "SADD c field:{0}",
    "sorted set": "ZADD c {0} field:{0}",
    "list": "RPUSH c field:{0}",
    "stream": "XADD c {1}-0 field 12ab56cd",
}
# Ranges are of five elements. XADD keeps the stream at its size.
RANGE = 5
USES = {
    "hash": ("HGET c field:{0}", "HMGET c field:{0} field:{1} field:{2} field:{3} field:{4}"),
    "set": ("SISMEMBER c field:{0}",),
    "sorted set": ("ZRANGE c {0} {4}", "ZRANK c field:{0}", "ZRANGEBYSCORE c {0} {4}"),
    "list": ("LINDEX c {0}",),
    "stream": ("XREAD COUNT 5 STREAMS c {0}", "XADD c MAXLEN ~ SIZE * field 12ab56cd"),
}
MEMORY_GOALS = {"hash": 0.5, "set": 0.5, "sorted set": 0.55, "list": 1.0, "stream": 1.0}
SMALL_HASH = "HSET user:{0}" + "".join(f" field{i} 12ab56cd" for i in range(5))


def fill(bench, servers, command, count):
    # One connection: the IDs of a stream have to come in order.
    bench.load(servers, command=command, order="sequential", keys=count, requests=count,
               connections=1, pipeline=min(count, 1000), slice_ms=0).results()


def rate(bench, servers, section, label, goal, **load):
    targets = bench.load(servers, connections=CONNECTIONS, slices=bench.scale.type_slices,
                         warmup_slices=1, **load).results()
    label = f"{label} P={load['pipeline']}"
    return rate_row(section, label, targets, goal=Goal("ratio", at_least=goal)), targets


def default_tests(bench):
    """Slices have a number of requests, not a time: as much is popped as was pushed."""
    rows = [] if bench.main_only else default_test_rows(bench, 1)
    pipelined = default_test_rows(bench, 16)
    ranked = sorted(pipelined, key=lambda row: row.ratio.median)
    for which, row in (("worst", ranked[0]), ("median", ranked[(len(ranked) - 1) // 2])):
        row.headline = f"redis-benchmark's tests, P16: {which} ({row.label.split()[0]})"
    return rows + pipelined


def default_test_rows(bench, pipeline):
    rows = []
    with bench.running("always") as servers:
        for command, elements in DEFAULT_TESTS:
            label = command.split()[0] + (f"_{elements}" if elements > 1 else "")
            requests = bench.scale.type_requests // (1 if pipeline > 1 and elements == 1 else 10)
            request = {"inline": "PING"} if command == "PING_INLINE" else {"command": command}
            rows.append(rate(bench, servers, "default tests", label, DEFAULT_TEST_GOALS[pipeline],
                             pipeline=pipeline, requests=requests, slice_ms=0, **request)[0])
    return rows


def scripts(bench):
    script = "redis.call('incr', KEYS[1]) return redis.call('pexpire', KEYS[1], ARGV[1])"
    command = f"EVALSHA {hashlib.sha1(script.encode()).hexdigest()} 1 limit:__rand_int__ 600000"
    with bench.running("always") as servers:
        for server in servers:
            with contextlib.closing(server.client()) as client:
                client.command("SCRIPT", "LOAD", script)
        return [rate(bench, servers, "scripts", "EVALSHA with two calls", goal, command=command,
                     pipeline=pipeline, slice_ms=100)[0] for pipeline, goal in RATE_GOALS.items()]


def collection_rows(bench, servers, command, size):
    for pipeline, goal in RATE_GOALS.items():
        row, targets = rate(bench, servers, "collections", f"{command.split()[0]} of {size:,}",
                            goal, command=command.replace("SIZE", str(size)), pipeline=pipeline,
                            keys=size - RANGE + 1, slice_ms=100)
        if any(target["nils"] for target in targets):
            raise BenchError(f"{command} did not find what was written")
        yield row


def collections(bench):
    rows = []
    for kind, commands in USES.items():
        for size in (10, 1000, bench.scale.keys):
            with bench.running("always") as servers:
                fill(bench, servers, ADD[kind], size)
                for command in commands:
                    rows += collection_rows(bench, servers, command, size)
    return rows


def memory_row(bench, label, command, goal):
    count = bench.scale.keys
    with bench.running("none") as servers:
        # Buffers of the connection and the log reach their size here, so that they do not count.
        fill(bench, servers, "SET warm field:{0}", count)
        each = bytes_each(servers, lambda: fill(bench, servers, command, count), count)
    return compare_once("memory", label.format(f"{count / 1e6:g} M"), "B each", each,
                        goal=Goal("ratio", at_most=goal),
                        headline="memory for a stream entry" if command == ADD["stream"] else "")


def element_memory(bench):
    rows = [memory_row(bench, kind + " of {} elements", ADD[kind], goal)
            for kind, goal in MEMORY_GOALS.items() if kind == "stream" or not bench.main_only]
    if not bench.main_only:
        rows.append(memory_row(bench, "{} hashes of five fields", SMALL_HASH, 0.75))
    return rows


def command_ms(client, *words):
    """The time that the server itself gives for the command."""
    client.command("CONFIG", "RESETSTAT")
    client.command(*words)
    figures = client.info("commandstats")["cmdstat_" + words[0].lower()]
    return int(dict(each.split("=") for each in figures.split(","))["usec"]) / 1000


def huge_figures(bench, server, size):
    """Of a sorted set, whose changes cost most: it has two trees. The slow log goes by the clock,
    so it also counts commands during which the server did not have the processor."""
    requests = size // 20
    with contextlib.closing(server.client()) as client:
        client.command("CONFIG", "SET", "slowlog-log-slower-than", SLOW_US)
        client.command("CONFIG", "SET", "slowlog-max-len", requests)

        def slow_percent():
            client.command("SLOWLOG", "RESET")
            bench.load([server], command="ZINCRBY c 1000.5 field:{0}", keys=size, slice_ms=0,
                       requests=requests, connections=1, pipeline=64).results()
            return 100 * client.command("SLOWLOG", "LEN") / requests

        figures = {"undisturbed": slow_percent()}
        wait_for_snapshot(client)
        begin_snapshot(client)
        figures["during a snapshot"] = slow_percent()
        wait_for_snapshot(client)
        figures["COPY"] = command_ms(client, "COPY", "c", "copy")
        figures["after COPY"] = slow_percent()  # afterwards the two share little
        figures["DEL"] = command_ms(client, "DEL", "copy")
        figures["after DEL of another"] = slow_percent()
    return figures


def huge_collection(bench):
    size = bench.scale.growth_keys
    with bench.running("none") as servers:
        fill(bench, servers, ADD["sorted set"], size)
        figures = {server.name: [huge_figures(bench, server, size)] for server in servers}

    def row(name, label, unit, most):
        return compare(f"sorted set of {size / 1e6:g} M", label, unit,
                       of_rounds(figures, lambda one: one[name]), goal=Goal("ours", at_most=most))

    return [row(name, name, "ms", 1) if name in ("COPY", "DEL") else
            row(name, f"ZINCRBY of {SLOW_US} µs or more, {name}", "%", 0.01)
            for name in figures[bench.names[0]][0]]


def run_redis_benchmark(server):
    output = subprocess.run(["redis-benchmark", "-p", str(server.port), "-n", "10000", "--csv"],
                            capture_output=True, text=True, check=True, timeout=600).stdout
    return {line["test"].split()[0]: float(line["rps"])
            for line in csv.DictReader(output.splitlines())}


def redis_benchmark(bench):
    """The program itself, at the leader of three and at a primary with two replicas. It sends no
    WAIT: redis answers when one disk has a write, kvorum when two have."""
    clusters = bench.clusters()
    runs = {cluster.name: [] for cluster in clusters}
    with running(clusters):
        for turn in range(bench.scale.type_slices // 2):
            for cluster in rotated(clusters, turn):
                runs[cluster.name].append(run_redis_benchmark(cluster.wait_until_complete()))
    return [compare("redis-benchmark, three nodes", test, "/s",
                    of_rounds(runs, lambda run, test=test: run[test]), higher_is_better=True,
                    goal=Goal("ratio", at_least=1))
            for test in runs[bench.names[0]][0]]
