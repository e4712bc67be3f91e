"""The rows of the sweep: which data the servers get, and which loads run on it.

Commands are written as for `kvorum_load --command`. A write leaves its collection at the same size,
so that a faster server does not give itself more work."""

import hashlib
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any, Iterator

from type_sections import ADD


@dataclass(frozen=True)
class Workload:
    name: str
    command: str
    writes: bool
    clients: int = 50
    pipeline: int = 1
    subscribers: int = 0
    rate: int = 0  # requests per second; the row then compares the 99.9th percentile of latency
    # Goals under everysec, as ratios to the best peer.
    aim: float | None = None  # the least rate; without one, the goal is not to be behind
    processor_aim: float | None = None  # the most processor time, which gets a row of its own
    new_numbers: bool = False  # it draws numbers that no load has had, not those of its data set
    on_connect: str = ""  # the commands that each client sends first


@dataclass(frozen=True)
class DataSet:
    name: str
    size: int  # the numbers in its commands are below this
    fill: list[str]  # each runs once with every number
    workloads: list[Workload]
    value_bytes: int = 64
    setup: list[str] = field(default_factory=list)  # each runs once, before `fill`


SCRIPTS = {
    "rate limiter": "redis.call('incr', KEYS[1]) return redis.call('pexpire', KEYS[1], 600000)",
    "JSON": "local t = cjson.decode(cjson.encode({id = 7, tags = {'a', 'b'}, "
            "text = redis.call('get', KEYS[1])})) return t.text",
    "100 calls": "for i = 1, 100 do redis.call('get', KEYS[1]) end return 1",
    "loop of 10,000": "local sum = 0 for i = 1, 10000 do sum = sum + i % 7 end return sum",
    "sort 2,000": "local t = {} for i = 1, 2000 do t[i] = i * 7919 % 2003 end "
                  "table.sort(t) return t[1]",
    "sort 500 records": "local t = {} for i = 1, 500 do t[i] = {id = i, score = i * 613 % 509} end "
                        "table.sort(t, function(a, b) return a.score > b.score end) return t[1].id",
    "text": "local t = {} for name, value in string.rep('size=12&colour=red&', 50)"
            ":gmatch('(%a+)=(%w+)') do t[#t + 1] = string.format('%s:%s', name:upper(), value) end "
            "return (table.concat(t, ' '):gsub('%d+', '#'))",
    **{path.stem.replace("_", " "): path.read_text()
       for path in sorted(Path(__file__).with_name("lua").glob("*.lua"))},
}
JOB_PROCESSOR_AIMS = {"Sidekiq": 1.0}


def steps_of(command: str) -> list[str]:
    return command.split(" ; ")


def name_of(command: str) -> str:
    return "+".join(dict.fromkeys(step.split()[0] for step in steps_of(command)))


def read(command: str, name: str = "", **more: Any) -> Workload:
    return Workload(name or name_of(command), command, False, **more)


def write(command: str, name: str = "", **more: Any) -> Workload:
    return Workload(name or name_of(command), command, True, **more)


def pipelined(*workloads: Workload) -> list[Workload]:
    return [replace(each, pipeline=16) for each in workloads]


def script(name: str, key: str, *arguments: object) -> tuple[str, str]:
    digest = hashlib.sha1(SCRIPTS[name].encode()).hexdigest()
    return " ".join(map(str, ("EVALSHA", digest, 1, key, *arguments))), name


GET, SET = "GET key:{0}", "SET key:{0} {value}"
# For each type: the commands on a few elements, and those on all of them.
COLLECTIONS = {
    "hash": ([read("HGET c field:{0}"), write("HSET c field:{0} {0}")], [read("HGETALL c")]),
    "list": ([read("LINDEX c {0}"), write("RPUSH c field:{0} ; LPOP c")],
             [read("LRANGE c 0 -1")]),
    "set": ([read("SISMEMBER c field:{0}"), write("SADD c new:{0} ; SREM c new:{0}")],
            [read("SMEMBERS c"), read("SINTER c other"), write("SUNIONSTORE result c other")]),
    "sorted set": ([read("ZRANGE c {0} {9} WITHSCORES"), write("ZINCRBY c 7 field:{0}")],
                   [write("ZUNIONSTORE result 2 c other")]),
    "stream": ([read("XRANGE c {1} + COUNT 5"), write("XADD c MAXLEN ~ SIZE * field 12ab56cd")],
               [read("XREVRANGE c + -")]),
}
# Commands that are measured at one size only.
FURTHER: dict[str, list[Workload]] = {
    "hash": [read("HSCAN c 0 COUNT 100"), read("HRANDFIELD c 10")],
    "list": [read("LPOS c field:{0}"), read("SORT_RO c ALPHA LIMIT 0 10", clients=4)],
    "set": [read("SDIFF c other", clients=4), read("SINTERCARD 2 c other", clients=4)],
    "sorted set": [read("ZRANK c field:{0}"), read("ZINTER 2 c other", clients=4),
                   write("ZADD c {1000} field:{0} ; ZADD c {0} field:{0}", pipeline=16, aim=1.8)],
    "stream": [],
}
# Of the pipelined write in COLLECTIONS, by type and size.
AIMS = {("hash", 10): 1.5, ("list", 10): 1.5,
        ("stream", 10): 1.8, ("stream", 2000): 1.8, ("stream", 200_000): 1.8}


def collections() -> Iterator[DataSet]:
    for kind, (on_few, on_all) in COLLECTIONS.items():
        for size, clients in ((10, 50), (2000, 4), (200_000, 1)):
            fill = [ADD[kind]]
            if kind.endswith("set"):  # half of the other one's members are the same
                fill.append(ADD[kind].replace(" c ", " other ").replace("{0}", f"{{{size // 2}}}"))
            loads = [replace(each, aim=AIMS.get((kind, size)) if each.writes else None)
                     for each in pipelined(*on_few)]
            loads += [replace(each, clients=clients) for each in on_all]
            if size == 2000:
                # On two connections, a removal could overtake the addition that it undoes.
                loads += [replace(each, pipeline=len(steps_of(each.command))) for each in on_few]
                loads += FURTHER[kind]
            yield DataSet(f"{kind} of {size:,}", size, fill, [
                replace(each, command=each.command.replace("SIZE", str(size))) for each in loads])


def small_collections() -> Iterator[DataSet]:
    """Many keys, as for sessions or each user's latest events. Every write changes its key."""
    fields = " ".join(f"field{i} value:{{{i}}}" for i in range(10))
    yield DataSet("many hashes of 10", 10_000, [f"HSET h:{{0}} {fields}"], pipelined(
        write("HSET h:{0} field3 other:{0} ; HSET h:{0} field3 value:{3}", aim=1.5)))
    items = " ".join(f"item:{{{i}}}" for i in range(10))
    yield DataSet("many lists of 10", 10_000, [f"RPUSH l:{{0}} {items}"], pipelined(
        write("LPUSH l:{0} item:{0} ; LTRIM l:{0} 0 9", aim=1.5)))


def long_elements() -> Iterator[DataSet]:
    hset = "HSET h:{0} field {value}"
    yield DataSet("2 kB", 10_000, [hset], [
        write(f"HSET h:{{0}} field {'v' * 2000} ; {hset}", aim=1.0)], 2000)
    xadd = "XADD s MAXLEN ~ 1000 * job {value}"
    yield DataSet("queue of 1 kB", 1000, [xadd], [
        write(xadd, clients=4, processor_aim=1.0),
        write("BRPOP c 0 ; LPUSH c {value}", "LPUSH+BRPOP", clients=4, processor_aim=1.0)], 1000)


def sets_of_other_members() -> Iterator[DataSet]:
    """The members above all have one length. Peers keep up to 512 integers in a sorted array."""
    mixed = ["{0}", "id:{0}", "{0}@mail.example", "session:{0}:visits"]
    for name, members in (("500 integers", ["{0}"]), ("2,000 mixed", mixed)):
        add = " ".join(members)
        fill = [f"SADD c {add}", f"SADD other {add.replace('{0}', '{250}')}"]
        yield DataSet(f"set of {name}", 500, fill, [
            read(f"SISMEMBER c {members[-1]}", pipeline=16), read("SINTER c other", clients=4),
            write("SUNIONSTORE result c other", clients=4)])


def mixed_lengths() -> Iterator[DataSet]:
    """A few clients that wait for each reply, as in most applications."""
    values = ["v" * length + "{0}" for length in (2, 90, 700, 3000)]
    fields = " ".join(f"f{i} {value}" for i, value in enumerate(values))
    sets = [f"SET s{i}:{{0}} {value}" for i, value in enumerate(values)]
    gets = [f"GET s{i}:{{0}}" for i in range(len(values))]
    hset, push = "HSET h:{0} " + fields, "RPUSH list " + " ".join(values)
    xadd = "XADD stream MAXLEN ~ 2000 * " + fields
    yield DataSet("10 B to 3 kB", 2000, [*sets, hset, push, xadd], [
        replace(each, clients=4) for each in (
            read(" ; ".join(gets)), write(" ; ".join(sets)), read("HGETALL h:{0}"), write(hset),
            read("LRANGE list {0} {7}"), write(f"{push} ; LPOP list {len(values)}"),
            read("XREVRANGE stream + - COUNT 2"), write(xadd))])


def strings() -> Iterator[DataSet]:
    yield DataSet("64 B", 100_000, [SET], [
        *(each for clients in (1, 2, 4, 8, 50, 1000)
          for each in (read(GET, clients=clients),
                       write(SET, clients=clients, aim=1.0 if clients == 4 else None))),
        *pipelined(read(GET), write(SET), write("INCR n:{0}"), write("EXPIRE key:{0} 1000"),
                   write(SET + " EX 1000", "SET EX"), write("HSET user:{0} seen {0} visits 1"),
                   write("SET lock:{0} owner NX PX 30000 ; DEL lock:{0}")),
        read("MGET" + "".join(f" key:{{{i}}}" for i in range(10))),
        write("MSET" + "".join(f" key:{{{i}}} {{value}}" for i in range(10))),
        read("SCAN 0 COUNT 100"),
        write(" ; ".join([GET] * 4 + [SET]), "4 GET+SET", pipeline=5),
        write("MULTI ; INCR n:{0} ; EXPIRE n:{0} 1000 ; EXEC", "transaction", pipeline=4)])
    yield DataSet("1 kB", 10_000, [SET], [
        write(" ; ".join([GET] * 4 + [SET]), "4 GET+SET at 20,000/s", rate=20_000)], 1000)
    aims = {("4 kB", 50): 1.0, ("100 kB", 1): 1.0}  # of SET, by the number of clients
    for name, size, most in (("4 kB", 4000, 50), ("100 kB", 100_000, 50), ("1 MB", 10**6, 4)):
        yield DataSet(name, 20_000_000 // size, [SET], [
            each for clients in (1, most)
            for each in (read(GET, clients=clients),
                         write(SET, clients=clients, aim=aims.get((name, clients))))], size)


def other_families() -> Iterator[DataSet]:
    yield DataSet("bitmap", 2000, ["SETBIT c {1}000 1", "SETBIT other {1}001 1"], [
        read("BITCOUNT c"), write("BITOP OR result c other", clients=4),
        *pipelined(write("SETBIT c {1}500 1 ; SETBIT c {1}500 0"))])
    yield DataSet("HyperLogLog", 20_000, ["PFADD c a:{0}", "PFADD other b:{0}"], [
        read("PFCOUNT c other"), *pipelined(write("PFADD c c:{0}"))])
    yield DataSet("geo", 2000, ["GEOADD c {1000}e-3 {48000}e-3 place:{0}"], [
        read("GEOSEARCH c FROMMEMBER place:{0} BYRADIUS 5 km ASC COUNT 10"),
        *pipelined(write("GEOADD c {1000}e-3 47 new:{0} ; ZREM c new:{0}"))])
    yield DataSet("script", 10_000, [SET], [
        write(*script("rate limiter", "n:{0}")), read(*script("JSON", "key:{0}")),
        read(*script("100 calls", "key:{0}")), read(*script("sort 2,000", "key:{0}"), clients=4),
        *(read(*script(name, "key:{0}"), clients=4)
          for name in ("loop of 10,000", "sort 500 records")),
        *(read(*script(name, "key:{0}"), clients=4, aim=1.5) for name in ("text", "patterns")),
        write(*script("token bucket", "bucket:{0}", 10, 100), aim=2.0),
        write(*script("sliding window", "window:{0}", 1000, 100), aim=2.0),
        write(*script("job queue", "queue", "{value}"), aim=2.0)])
    yield DataSet("queue", 1, ["XGROUP CREATE s group $ MKSTREAM"], [
        write(" ; ".join(["BLPOP c 0"] * 20 + ["RPUSH c {value}"] * 20)),
        write("XADD s MAXLEN ~ 1000 * job {value} ; "
              "XREADGROUP GROUP group worker COUNT 1 NOACK STREAMS s >", pipeline=2)])
    yield DataSet("pub/sub", 1, [], [
        read("PUBLISH channel {value}", f"PUBLISH to {count}", subscribers=count)
        for count in (10, 500)])
    # Fewer publishers of long messages, or the peers would disconnect the subscribers.
    for size, clients in ((1, 50), (100, 4)):
        yield DataSet(f"messages of {size} kB", 1, [], [
            read("PUBLISH channel {value}", "PUBLISH to 500", subscribers=500, clients=count)
            for count in (1, clients)], value_bytes=1000 * size)


DATA_SETS = [*strings(), *collections(), *small_collections(), *long_elements(),
             *sets_of_other_members(), *mixed_lengths(), *other_families()]
