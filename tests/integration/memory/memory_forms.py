"""The most expensive forms of all commands, by the data set that they need.

A new command needs a form here, or a line in WITHOUT_FORM. Ask what it collects before it answers,
what it keeps to undo a change, and what it adds for few bytes of request. memory_form_language.py
explains the marks in braces, and memory_forms_test.py runs the forms.

In most data sets, the key `k` holds nearly all data: once in millions of tiny elements, where the
cost for each element counts, and once in elements of 1 kB, where copies count.
"""

import hashlib

from integration.memory.memory_form_language import (FIRST_I, FIRST_INDEX, DataSet, Dump, Long,
                                                     Many, form, removal)

ALL = 2_000_000_000  # as a count
REPEATS = 100_000_000  # as a negative count, which has a lower limit
FAR = 9_999_999_999  # as a time in seconds; with 000, in milliseconds
PIPELINES = ("alone", "repeated")

PRESENT = Many("{i}{n}{pad}", most=10_000)
COUNTED_PRESENT = PRESENT._replace(counted=True)
# A full node holds the names of a removal several times, so it only has to take such a batch.
BATCH = PRESENT._replace(most=4000, request_bytes=3_000_000)
NEW = Many("n{i}{n}{pad}")
NEW_PAIRS = Many("n{i}{n}{pad} 1")
FIRST_AGAIN = Many("1000000{pad}")
SHORTEST = Many("1")
BALLAST = "redis.call('SETRANGE', first, 500000, 'v')"


def removals_by_name(command, item=BATCH.item):
    return [removal(command, BATCH._replace(item=item), times=3),
            form(command, PRESENT._replace(item=item))]


def removal_beyond_the_record(command):
    return removal(command, BATCH, before=[("CONFIG SET max-record-bytes 1mb",)], modes=("alone",))


def tiny_and_long(name, add, forms, tiny=(), long=(), setup=()):
    return [DataSet(f"tiny-{name}", add, [*forms, *tiny], 7, setup),
            DataSet(f"long-{name}", add, [*forms, *long], 1000, setup)]


# For each type of value.
WHOLE_KEY = [
    form("DUMP k", times=2),
    form("COPY k new{i}", times=3),
    form("MIGRATE 127.0.0.1 {target} k 0 60000 COPY REPLACE", times=2, modes=PIPELINES),
    form("MEMORY USAGE k SAMPLES 0", times=2),
    form("DEBUG DIGEST", modes=("alone",)),
    form("CHANGES SNAPSHOT COUNT 1000000", times=2),
    form("SAVE", modes=("alone",)),
    form("SYNC", modes=("alone",), lingers=True),
    removal("DEL k", modes=("alone", "script")),
]

SORTS = [
    form("SORT k ALPHA LIMIT 0 1", times=2),
    form("SORT k BY nosort STORE new{i}", times=2),
    form("SORT_RO k BY missing* GET # GET #", times=2),
]

# Strings and keys

KEYS = tiny_and_long("keys", "each(function(name) redis.call('SET', name, 1) end)", [
    form("KEYS *", times=3),
    form(f"SCAN 0 COUNT {ALL}", times=3),
    form("RANDOMKEY", times=20_000),
    form("MGET", PRESENT),
    form("EXISTS", FIRST_AGAIN),
    form("TOUCH", FIRST_AGAIN),
    form("MSET", NEW_PAIRS),
    form("RENAME {index}{pad} n{index}{pad}", tolerates="no such key"),
    form("MOVE {index}{pad} 1"),
    form("EXPIRE {index}{pad} 99999"),
    form("WATCH", NEW, modes=PIPELINES),
    form("MGET", NEW, before=[("HELLO 3",), ("CLIENT TRACKING ON",)], name="client|tracking",
         lingers=True),
    *removals_by_name("DEL"),
    removal("FLUSHALL"),
    removal("FLUSHDB ASYNC"),
    form("CHANGES SNAPSHOT COUNT 1000000", times=2),
    form("BGSAVE", tolerates="in progress", lingers=True, modes=PIPELINES),
    form("BACKUP {dir}/{i}", times=2),
    form("PSYNC ? -1", modes=("alone",), lingers=True),
], tiny=[
    form("MSETNX", NEW_PAIRS),
    form("MSETEX", NEW_PAIRS._replace(counted=True), "EX 99999"),
    form("MIGRATE 127.0.0.1 {target}", b"", "0 60000 COPY REPLACE KEYS", PRESENT, modes=PIPELINES),
    form("RENAMENX {index} n{index}"),
    form("COPY {index} n{index}"),
    form("SWAPDB 0 1", times=20_001, steady=True),
    form("PEXPIRE {index} 99999000"),
    form(f"EXPIREAT {{index}} {FAR}"),
    form(f"PEXPIREAT {{index}} {FAR}000"),
    form("GETEX {index} EX 99999"),
    *(form(f"{name} n{{index}}") for name in ("INCR", "DECR", "INCREX")),
    *(form(f"{name} n{{index}} 1") for name in ("INCRBY", "DECRBY", "INCRBYFLOAT", "SET")),
    # The smallest value of each type, where the cost for each key counts.
    *(form(text) for text in (
        "XADD n{index} * f v", "XGROUP CREATE n{index} g $ MKSTREAM", "PFADD n{index} v",
        "BF.ADD n{index} v", "ZADD n{index} 1 v", "HSETEX n{index} EX 99999 FIELDS 1 f v")),
    form("ONCE id{index} INCR counter", modes=PIPELINES, times=100_000),
    form("BGREWRITEAOF", tolerates="in progress", lingers=True, modes=PIPELINES),
    form("MGET", PRESENT, before=[("HOTKEYS START METRICS 2 CPU NET COUNT 64",)],
         name="hotkeys|start", modes=("repeated",), lingers=True),
    *(removal(f"{name} {{index}}", loops=20_000) for name in ("GETDEL", "DELEX")),
    removal("DELIFEQ {index} 1", loops=20_000),
    *removals_by_name("UNLINK"),
], long=[
    removal_beyond_the_record("UNLINK"),
])

SLOT_OF_S = 3828
ONE_SLOT = DataSet("one-slot", "each(function(name) redis.call('SET', '{s}' .. name, 1) end)", [
    form(text, times=2, before=[("CONFIG SET emulate-redis-cluster yes",)], lingers=True,
         steady=True, tolerates="^MOVED")
    for text in (f"CLUSTERSCAN 0-{{s}}-0 COUNT {ALL}", f"CLUSTER GETKEYSINSLOT {SLOT_OF_S} {ALL}",
                 f"CLUSTER COUNTKEYSINSLOT {SLOT_OF_S}", "CLUSTER SLOT-STATS SLOTSRANGE 0 16383")])

EXPIRING_KEYS = DataSet(
    "expiring-keys", "each(function(name) redis.call('SET', name, 1, 'EX', 999999) end)", [
        form("PERSIST {index}"),
        removal("EXPIRE {index} 0", loops=20_000),
    ])

# Values that are overwritten stay in memory until the change is committed.
PAGES = DataSet(
    "short-strings", "each(function(v, number) redis.call('SET', number, v:rep(4)) end)", [
        form("SET {index} 1"),
        form("APPEND {index} v"),
        form("SETRANGE {index} 0 w"),
        form("SETBIT {index} 0 1"),
        form("SETBIT {index} 50000 1"),
        form("BITFIELD {index} INCRBY u8 0 1"),
        form("BITOP NOT {index} {index}"),
        form("EXPIRE {index} 99999"),
        removal("DEL {index}", loops=20_000),
    ], 1000)

SAMPLES = ("EVAL", b"""
local numbers, ones = {}, {}
for at = 1, 1000 do ones[at] = 1 end
for batch = 1, 100 do
  for at = 1, 1000 do numbers[at] = batch * 1000 + at end
  redis.call('SADD', 'set', unpack(numbers))
  for _ = 1, 5 do redis.call('RPUSH', 'list', unpack(ones)) end
end""", "0")

# Seven strings named 1 to 7 are as long as a string can be.
STRINGS = DataSet("long-strings", BALLAST, [
    *(form(text) for text in ("GET 1", "GETRANGE 1 0 -1", "SUBSTR 1 0 -1", "GETEX 1", "DIGEST 1",
                              "BITCOUNT 1", "BITPOS 1 1", "DUMP 1")),
    form("MGET", SHORTEST),
    form("MGET 1 2 3 4 5 6 7"),
    form("SORT list BY nosort GET *", times=2),
    form("MIGRATE 127.0.0.1 {target}", b"", "0 60000 COPY REPLACE KEYS 1 2 3 4 5 6 7", times=2,
         modes=PIPELINES),
    form("LCS 1 2", times=2, tolerates="Insufficient memory"),
    *(form(f"LCS {keys} {option}", times=2, tolerates="Insufficient memory")
      for keys in ("short other", "a b") for option in ("", "IDX WITHMATCHLEN")),
    form("SET new{i}", Long()),
    form("SET 1", Long(prefix="{i}"), "GET"),
    form("GETSET 1", Long(prefix="{i}")),
    form("SETNX new{i}", Long()),
    form("SETEX new{i} 99999", Long()),
    form("PSETEX new{i} 99999000", Long()),
    form("APPEND new{i}", Long()),
    form("APPEND 1 v", times=900, steady=True),
    form("SETRANGE 1 0", Long(prefix="{i}")),
    form("SETRANGE new{i} 7000000 v", times=24),
    form("SETBIT new{i} 50000000 1", times=24),
    form("BITFIELD new{i} SET u8 50000000 1", times=24),
    form("BITFIELD 1", Many("INCRBY u8 1{n}00 1")),
    form("BITFIELD_RO 1", Many("GET i64 0")),
    form("BITOP NOT new{i} 1", times=24),
    form("BITOP XOR 1 1 2 3 4 5 6 7", times=24),
    form("BITOP OR new{i}", Many("short", most=50_000), times=2),
    form("COPY 1 new{i}", times=24),
    *(form(f"{name} new{{i}} 0", Dump(f"DUMP {key}"), times=24)
      for name, key in (("RESTORE", "1"), ("RESTORE", "set"), ("RESTORE-ASKING", "list"))),
    form("GETDEL 1"),
    form("PFADD new{i}", NEW, steady=True),
    form("PFCOUNT", Many("counter"), times=2, steady=True),
    form("PFMERGE n{index} counter"),
    form("PFDEBUG GETREG counter", times=900, steady=True),
], setup=(
    *((f"SETRANGE {key} 7000000 v",) for key in range(1, 8)), SAMPLES,
    ("SET short", b"ab" * 650), ("SET other", b"ba" * 650),
    ("SET a", b"ab" * 5000), ("SET b", b"ba" * 5000),
    ("PFADD counter", Many("{n}", most=50_000)),
))

# Lists. Two values alternate, so that removing one of them leaves the most ranges.

LISTS = tiny_and_long("list", """
local words = {}
for at = 1, 500 do words[at] = at % 2 .. pad end
for _ = 1, pad == '' and 400 or 1 do redis.call('RPUSH', 'k', unpack(words)) end""", [
    *WHOLE_KEY, *SORTS,
    form("LRANGE k 0 -1", times=3),
    form("LRANGE k 0 9999", times=900),
    form("LINDEX k 20000", times=20_000),
    form("LPOS k 1{pad} COUNT 0", times=2),
    form("LPUSH k", Many("1{pad}")),
    form("RPUSH new{i}", Many("1{pad}")),
    form("LSET k {i}00 {i}{pad}", times=300, steady=True),
    form("LINSERT k BEFORE 1{pad} {index}{pad}", times=5000),
    form(f"LPOP k {ALL}", times=2),
    form("RPOP k 10000", times=900),
    form(f"LMPOP 1 k RIGHT COUNT {ALL}", times=2),
    form(f"BLMPOP 0.01 1 k LEFT COUNT {ALL}", times=2),
    form(f"LMOVEM k new LEFT RIGHT COUNT {ALL} BULK", times=2),
    form("LMOVEM k k LEFT RIGHT COUNT 5001 OBO", times=900),
    form("LMOVE k n{index} LEFT RIGHT"),
    removal("LREM k 0 1{pad}", times=2),
    removal("LREM k -20000 1{pad}", times=2),
    removal("LTRIM k 10 20"),
    removal("LTRIM k 1000 -1000", times=900),
], tiny=[
    form("LPUSHX k", SHORTEST),
    form("RPUSHX k", Long()),
    form("LSET k {i}000", Long()),
    form("RPOPLPUSH k n{index}"),
    form("BRPOPLPUSH k n{index} 0.01"),
    form("BLMOVE k n{index} LEFT RIGHT 0.01"),
    form("BLPOP", NEW, "0.01", times=3),
    form("BRPOP", NEW, "0.01", times=3),
])

# Sets

SETS = tiny_and_long("set", "in_batches('SADD', 'k', function(v) return v end)", [
    *WHOLE_KEY, *SORTS,
    form("SMEMBERS k", times=3),
    form(f"SSCAN k 0 COUNT {ALL}", times=2),
    *(form(f"SRANDMEMBER k {count}", times=2) for count in (ALL, -REPEATS, 30_000, 1_500_000)),
    form("SMISMEMBER k", SHORTEST),
    *(form(text, times=2) for text in (
        "SINTER k k", "SUNION k few", "SDIFF k few", "SINTERCARD 2 k k", "SUNIONCARD 2 k few",
        "SDIFFCARD 2 k few", "SINTERSTORE new{i} k k", "SUNIONSTORE k k few",
        "SDIFFSTORE new{i} k few", "ZUNIONSTORE new{i} 2 k few", "ZINTER 2 k k")),
    form("SUNION", Many("few"), times=2),
    form("SADD k", NEW),
    form("SMOVE k n{index} {index}{pad}"),
    *(form(f"SPOP k {count}", times=2) for count in (ALL, 30_000, 1_500_000)),
    *removals_by_name("SREM k"),
], long=[
    removal_beyond_the_record("SREM k"),
], setup=(("SADD few a b c",),))

# Hashes

HASHES = tiny_and_long("hash", "in_batches('HSET', 'k', function(v) return v, 1 end)", [
    *WHOLE_KEY,
    *(form(f"{name} k", times=2) for name in ("HGETALL", "HKEYS", "HVALS")),
    form(f"HSCAN k 0 COUNT {ALL}", times=2),
    *(form(f"HRANDFIELD k {count} WITHVALUES", times=2) for count in (ALL, -REPEATS, 1_500_000)),
    form("HMGET k", FIRST_AGAIN),
    form("HSET k", NEW_PAIRS),
    form("HINCRBY k {index}{pad} 1"),
    form("HEXPIRE k 99999 FIELDS", COUNTED_PRESENT, loops=200),
    form("HGETDEL k FIELDS", COUNTED_PRESENT),
    *removals_by_name("HDEL k"),
], tiny=[
    form("HMSET new{i}", NEW_PAIRS),
    form("HSETNX k n{i}", Long()),
    form("HSETEX k EX 99999 FIELDS", NEW_PAIRS._replace(counted=True)),
    form("HINCRBYFLOAT k n{index} 1e300"),
    *(form(f"{text} FIELDS", COUNTED_PRESENT, loops=200) for text in (
        "HPEXPIRE k 99999000", f"HEXPIREAT k {FAR}", f"HPEXPIREAT k {FAR}000",
        "HGETEX k EX 99999")),
], long=[
    form("HGET long f"),
    form("HMGET long", Many("f")),
    form("HGETEX long FIELDS", Many("f", counted=True)),
    removal_beyond_the_record("HDEL k"),
], setup=(("HSET long f", Long()),))

# A short request can name nearly all data.
ALL_NAMES = [Many(f"{first}{{n}}", most=10_000) for first in range(FIRST_I, FIRST_I + 6)]
EVERY_OTHER_NAME = [" ".join(map(str, range(FIRST_INDEX, FIRST_INDEX + 60_000, 2)))]
LONG_VALUES = DataSet("long-values", """
in_batches('HSET', 'k', function(value, number) return number, value end)
""", [
    *removals_by_name("HDEL k", "{i}{n}"),
    form("HDEL k", *ALL_NAMES, modes=("alone",)),
    form("HDEL k", *EVERY_OTHER_NAME, modes=("alone",)),
    form("HSET k", Many("{i}{n} v", most=10_000)),
    form("HSET k", *(names._replace(item=f"{names.item} v") for names in ALL_NAMES),
         modes=("alone",)),
], 1000)

EXPIRING_FIELDS = DataSet("expiring-fields", """
each(function(v) redis.call('HSETEX', 'k', 'EX', 999999, 'FIELDS', 1, v, 1) end)""", [
    *WHOLE_KEY,
    *(form(f"{name} k FIELDS", FIRST_AGAIN._replace(counted=True))
      for name in ("HTTL", "HPTTL", "HEXPIRETIME", "HPEXPIRETIME")),
    form("HPERSIST k FIELDS", COUNTED_PRESENT, loops=200),
    removal("HEXPIRE k 0 FIELDS", COUNTED_PRESENT),
])

# Search indexes. Each hash has a tag, a word and a number of its own, and a word that all share.

SCHEMA = "SCHEMA t TAG SORTABLE w TEXT n NUMERIC"
ALL_RESULTS = "LIMIT 0 1000000"
WIDE_SCHEMA = Many("f{n}" + "v" * 900 + " TAG", most=1000)  # a definition has at most 1 MiB

INDEXED = tiny_and_long("indexed", """
each(function(v, number)
  redis.call('HSET', 'h' .. v, 't', v, 'w', 'all w' .. v, 'n', number)
end)""", [
    *(form(f"FT.SEARCH i {query}", times=2) for query in (
        f"* {ALL_RESULTS}", f"all WITHSCORES {ALL_RESULTS}",
        f"@n:[0,inf] SORTBY t DESC WITHSORTKEYS {ALL_RESULTS}", "@t:{10*} LIMIT 999999 1")),
    form(f"FT.SEARCH i * {ALL_RESULTS} RETURN 3000", Many("t AS f{n}", most=1000), times=2),
    form("FT.SEARCH i", Long("all|", "", "all", 100_000), "LIMIT 0 1 TIMEOUT 500", times=2,
         tolerates="Timeout"),
    *(form("FT.SEARCH i", query, f"NOCONTENT {ALL_RESULTS}", times=2, tolerates="may match at most")
      for query in ("w1*", Long("w10* ", "", "all", 100))),
    *(form(f"FT.AGGREGATE i * {steps}", times=2) for steps in (
        "LOAD * SORTBY 2 @t DESC MAX 1000000", "GROUPBY 1 @t REDUCE TOLIST 1 @w",
        "GROUPBY 0 REDUCE TOLIST 1 @t REDUCE QUANTILE 2 @n 0.5")),
    form("FT.AGGREGATE i * SORTBY 1 @t MAX 1000000 WITHCURSOR COUNT 1 MAXIDLE 500", times=100,
         tolerates="INDEX_CURSOR_LIMIT"),
    form("FT.TAGVALS i t", times=2),
    form(f"FT.PROFILE i SEARCH QUERY all {ALL_RESULTS} HIGHLIGHT ESCAPE HTML", times=2),
    *(form(f"{command} i", Long("all|", "", "all", 100_000), times=2)
      for command in ("FT.EXPLAIN", "FT.EXPLAINCLI")),
    form("FT.SPELLCHECK i wx000000 DISTANCE 4", times=2, tolerates="may match at most"),
    form("FT.ADD i hnew{i} 1 REPLACE FIELDS", NEW_PAIRS),
    form("FT.DEL i h{index}{pad}"),
    form("FT.GET i h{index}{pad}"),
    form("FT.MGET i", Many("h1000000{pad}")),
    form("FT.ALTER i SCHEMA ADD t AS t{i} TAG", times=3, tolerates="Duplicate field"),
    form("FT._ALTERIFNX i SCHEMA ADD t AS v VECTOR HNSW 6 TYPE INT8 DIM 7 DISTANCE_METRIC L2",
         times=1),
    form(f"FT.CREATE new{{i}} {SCHEMA}", times=3),
    form("FT.DROPINDEX i DD", modes=("alone", "script"), times=1),  # its record names every key
    removal("FT._DROPINDEXIFX i", modes=("alone",)),
    removal("FT.DROP i KEEPDOCS", modes=("alone",)),
], tiny=[
    form("FT.CREATE new{i} PREFIX 1 other SCHEMA", WIDE_SCHEMA, times=40),
    form(f"FT._CREATEIFNX n{{index}} PREFIX 1 other {SCHEMA}", times=900),
    form("FT.INFO wide", before=[("FT._CREATEIFNX wide PREFIX 1 other SCHEMA", WIDE_SCHEMA)],
         times=100, lingers=True),
    form("FT._LIST", times=400, lingers=True,
         before=[(f"FT._CREATEIFNX {number:01000} PREFIX 1 other {SCHEMA}",)
                 for number in range(300)]),
    *(form(f"{command} {{index}}{'a' * 1000} i", times=900, tolerates="already exists")
      for command in ("FT.ALIASADD", "FT._ALIASADDIFNX", "FT.ALIASUPDATE")),
    form("FT.ALIASLIST i", times=400, lingers=True,
         before=[(f"FT._ALIASADDIFNX {number:01000} i",) for number in range(300)]),
    form("HSET h{i} w", Long("a b ")),
], setup=((f"FT.CREATE i PREFIX 1 h {SCHEMA}",),))

# Sorted sets. Scores and names have the same order, and the scores are places on the earth.

EVERYWHERE = "FROMLONLAT 0 0 BYRADIUS 30000 km"
SORTED_SETS = tiny_and_long("zset", """
in_batches('ZADD', 'k', function(v, number) return number, v end)""", [
    *WHOLE_KEY, *SORTS,
    *(form(text, times=2) for text in (
        "ZRANGE k 0 -1 WITHSCORES", "ZREVRANGE k 0 -1", "ZRANGEBYSCORE k -inf inf",
        "ZREVRANGEBYSCORE k inf -inf", "ZRANGEBYLEX k - +", "ZREVRANGEBYLEX k + -",
        "ZRANGESTORE new{i} k 0 -1", "ZRANGESTORE k k 1 -1", f"ZSCAN k 0 COUNT {ALL}",
        f"ZRANDMEMBER k {ALL}", f"ZRANDMEMBER k -{REPEATS} WITHSCORES", "ZRANDMEMBER k 1000000",
        "ZUNION 2 k few", "ZINTER 2 k k", "ZDIFF 2 k few", "ZINTERCARD 2 k k",
        "ZUNIONSTORE k 2 k few", "ZINTERSTORE new{i} 2 k k", "ZDIFFSTORE new{i} 2 k few",
        f"ZPOPMIN k {ALL}", f"ZPOPMAX k {ALL}", f"ZMPOP 1 k MIN COUNT {ALL}",
        f"BZMPOP 0.01 1 k MAX COUNT {ALL}",
        f"GEOSEARCH k {EVERYWHERE} ASC WITHCOORD", f"GEOSEARCHSTORE new{{i}} k {EVERYWHERE}",
        "GEORADIUS k 0 0 30000 km STOREDIST new{i}", "GEORADIUS_RO k 0 0 30000 km COUNT 1",
        "GEORADIUSBYMEMBER k 1000000{pad} 30000 km STORE k",
        "GEORADIUSBYMEMBER_RO k 1000000{pad} 30000 km DESC")),
    form("ZRANGESTORE new{i} k 0 4999", times=900),
    form("ZPOPMIN k 5000", times=900),
    form("ZADD k", Many("1 n{i}{n}{pad}")),
    form("ZINCRBY k 1e9 {index}{pad}"),
    *removals_by_name("ZREM k"),
    removal("ZREMRANGEBYRANK k 1 -2"),
    removal("ZREMRANGEBYRANK k 1 5000", times=900),
    removal("ZREMRANGEBYSCORE k 1000001 inf"),
    removal("ZREMRANGEBYLEX k [1000001 +"),
], tiny=[
    *(form(f"{name} k", FIRST_AGAIN) for name in ("ZMSCORE", "GEOPOS", "GEOHASH")),
    form("GEOADD k", Many("1 1 n{i}{n}")),
    form("ZUNION", Many("few", counted=True), times=2),
    form("BZPOPMIN", NEW, "0.01", times=3),
    form("BZPOPMAX", NEW, "0.01", times=3),
], long=[
    removal_beyond_the_record("ZREM k"),
], setup=(("ZADD few 1 a 2 b",),))

# Streams

# With shorter values, a node would hold ten million entries, which take minutes to add.
ADD_ENTRIES = """
each(function(v, number) redis.call('XADD', 'k', number, 'f', v .. ' and 20 further bytes') end)"""
IDS = Many("{i}{n}", most=10_000)
COUNTED_IDS = IDS._replace(counted=True)

STREAMS = tiny_and_long("stream", ADD_ENTRIES, [
    *WHOLE_KEY,
    *(form(text, times=2) for text in (
        "XRANGE k - +", "XREVRANGE k + -", "XREAD STREAMS k k 0 0", "XINFO STREAM k FULL COUNT 0",
        "XREADGROUP GROUP g c STREAMS k >")),
    form("XREADGROUP GROUP g c{i} COUNT 9000 STREAMS k >", times=400),
    form("XCLAIM k g c 0", IDS, "FORCE JUSTID", times=100, loops=400),
    form("XADD k *", Many("f 1{pad}")),
    removal("XDEL k", IDS),
    removal("XDEL k", *ALL_NAMES, modes=("alone",)),
    form("XDEL k", *EVERY_OTHER_NAME, modes=("alone",)),
    removal("XTRIM k MAXLEN 1"),
    removal("XTRIM k MINID 9000000000 ACKED", before=[("XGROUP SETID k g $",)], times=2),
    removal("XTRIM k MAXLEN 0 ACKED", times=2,
            before=[("XREADGROUP GROUP g stuck COUNT 1 STREAMS k >",), ("XGROUP SETID k g $",)]),
], tiny=[
    form("XADD k MAXLEN 1 * f v"),
    form("XADD k IDMP p{index} token * f v"),
    form("XIDMPRECORD k p{index} token 1000000-0"),
    form("XNACK k g FAIL IDS", COUNTED_IDS, "FORCE", times=100, loops=400),
    form("XGROUP CREATE k g{index} 0"),
    form("XGROUP CREATECONSUMER k g c{index}"),
    form("XREAD BLOCK 10 STREAMS", Many("k", most=3000), Many("$", most=3000), modes=PIPELINES),
], long=[
    form("XGROUP CREATE k {index}{pad}{pad}{pad}{pad} 0"),
    form("XGROUP CREATECONSUMER k g {index}{pad}{pad}{pad}{pad}"),
    form("XREADGROUP GROUP g {index}{pad}{pad}{pad}{pad} COUNT 1 STREAMS k >"),
], setup=(("XGROUP CREATE k g 0 MKSTREAM",),))

PENDING = tiny_and_long("pending", ADD_ENTRIES + """
redis.call('XREADGROUP', 'GROUP', 'g', 'c', 'STREAMS', 'k', '>')""", [
    form("XREADGROUP GROUP g c STREAMS k 0", times=2),
    form("XREADGROUP GROUP g other{i} CLAIM 0 STREAMS k >", times=2),
    form(f"XAUTOCLAIM k g other{{i}} 0 0 COUNT {ALL}", times=2),
    form("XCLAIM k g other 0", Many("1000000")),
    removal("XTRIM k MAXLEN 1 DELREF"),
    removal("XACKDEL k g DELREF IDS", COUNTED_IDS),
], tiny=[
    *WHOLE_KEY,
    form(f"XPENDING k g - + {ALL}", times=2),
    form("XINFO STREAM k FULL COUNT 0", times=2),
    form(f"XAUTOCLAIM k g other{{i}} 0 0 COUNT {ALL} JUSTID", times=2),
    form("XAUTOCLAIM k g other{i} 0 0 COUNT 200000 JUSTID", times=100),
    form(f"XAUTOCLAIM k g other 0 0 COUNT {ALL}", before=[("XTRIM k MAXLEN 0",)], lingers=True),
    form("XNACK k g SILENT IDS", COUNTED_IDS, times=100),
    form("XGROUP SETID k g 0", steady=True),
    form("XADD k DELREF MAXLEN 1 * f v"),
    removal("XACK k g", IDS, times=100),
    removal("XDELEX k DELREF IDS", COUNTED_IDS, times=10),
    form("XDELEX k DELREF IDS", COUNTED_IDS, times=100),  # its record may have no room
    removal("XGROUP DESTROY k g"),
    removal("XGROUP DELCONSUMER k g c"),
], setup=(("XGROUP CREATE k g 0 MKSTREAM",),))

ONE_ENTRY = (("XADD k 1 f v",), ("XGROUP CREATE k g 0",))
CONSUMERS = tiny_and_long("consumers", """
each(function(name) redis.call('XGROUP', 'CREATECONSUMER', 'k', 'g', name) end)""", [
    form("XINFO CONSUMERS k g", times=2),
    form("XINFO STREAM k FULL", times=2),
    form("XPENDING k g", times=2),
    form("DUMP k", times=2),
    removal("XGROUP DESTROY k g"),
], setup=ONE_ENTRY)

STREAM_GROUPS = DataSet("groups", """
each(function(name)
  redis.call('XGROUP', 'CREATE', 'k', name, 0)
  redis.call('XREADGROUP', 'GROUP', name, 'c', 'STREAMS', 'k', '>')
end)""", [
    form("XINFO GROUPS k", times=2),
    form("XINFO STREAM k FULL", times=2),
    # These name every group in their record, so they may be refused.
    form("XDELEX k DELREF IDS 1 1"),
    form("XTRIM k MAXLEN 0 DELREF"),
], 50, ONE_ENTRY)

PRODUCERS = DataSet("producers", """
each(function(name) redis.call('XIDMPRECORD', 'k', name, 'token', '1-0') end)""", [
    form("DUMP k", times=2),
    removal("XCFGSET k IDMP-MAXSIZE {i}1"),
], 50, (*ONE_ENTRY, ("XCFGSET k IDMP-DURATION 86400",)))

# JSON and Bloom filters. A document is no longer than a string, so other keys fill the node.

ARRAY = Long("1,", "[", "1]")
TEXT = Long("v", '"', '"', 3000)  # times 20,000 matches: just below the longest document

DOCUMENTS = DataSet("json", BALLAST, [
    *(form(text, times=2) for text in (
        "JSON.GET k", "JSON.GET k $..*", "JSON.GET k $[?(@==1)]", "JSON.RESP k",
        "JSON.TYPE k $[*]", "JSON.STRLEN k $[*]", "JSON.ARRLEN k $[*]", "JSON.OBJLEN k $[*]",
        "JSON.OBJKEYS object", "JSON.ARRINDEX k $[*] 2", "JSON.DEBUG MEMORY k $[*]",
        "JSON.SET k $[*] 2", "JSON.NUMINCRBY k $[*] 1", "JSON.NUMMULTBY few $[*] 1e30",
        "JSON.NUMPOWBY k $[*] 2", "JSON.TOGGLE object $.*", "JSON.ARRPOP arrays $[*]")),
    form("JSON.GET k INDENT", Long(" ", request_bytes=1000), times=2),
    form("JSON.GET k", Many("$[0:{n}]", most=5000), times=2),
    form("JSON.MGET", Many("k", most=100), "$", times=2),
    form("JSON.SET new{i} $", ARRAY),
    # Few enough matches that the command is not refused for them.
    *(form(text) for text in ("JSON.GET k $[:150000]", "JSON.SET k $[:150000] {i}",
                              "JSON.NUMINCRBY k $[:150000] 1", "JSON.ARRPOP arrays $[:150000]")),
    form("JSON.SET k $[0] {i}", times=24, steady=True),
    form("JSON.SET few $[*]", TEXT),
    form("JSON.MSET", Many("n{i}{n} $ 1")),
    form("JSON.MSET", Many("k $[0] {i}", most=20), times=2),
    form("JSON.MERGE few $[*]", TEXT),
    form("JSON.MERGE object $", Long('"a":1,', "{", '"b":{i}}'), times=2),
    form("JSON.STRAPPEND strings $[*]", TEXT),
    form("JSON.ARRAPPEND arrays $[*]", Many("1", most=5000)),
    form("JSON.ARRINSERT few $ 0", SHORTEST, times=3),
    removal("JSON.ARRTRIM k $ 1 -2", modes=("alone",)),
    form("JSON.ARRTRIM k $ 1 -2"),  # each logs all that stays
    form("JSON.CLEAR k $[*]", times=2),  # it writes a zero for each number
    removal("JSON.CLEAR k $", times=2),
    removal("JSON.DEL k $[*]", times=2),
    removal("JSON.FORGET object $.*", times=2),
], setup=(
    ("JSON.SET k $", ARRAY),
    ("JSON.SET few $", Long("1,", "[", "1]", 40_000)),
    ("JSON.SET strings $", Long('"",', "[", '""]', 60_000)),
    ("JSON.SET arrays $", Long("[1],", "[", "[1]]", 2_000_000)),
    ("JSON.SET object $", ("{%s}" % ",".join(f'"{n}":true' for n in range(400_000))).encode()),
))

FILTERS = DataSet("bloom", BALLAST, [
    *WHOLE_KEY,
    form("BF.RESERVE new{i} 0.01 300000000"),
    form("BF.RESERVE new{i} 0.01 4000000", times=24),
    form("BF.INSERT new{i} CAPACITY 20000000 ITEMS v", times=24),
    form("BF.INSERT new{i} CAPACITY 1000 EXPANSION 32768 ITEMS", Many("{n}", most=2000)),
    form("BF.ADD k {index}", steady=True),
    form("BF.MADD k", NEW, times=3, steady=True),
    form("BF.MADD new{i}", NEW, times=3),
    form("BF.MEXISTS k", SHORTEST, times=3),
    form("BF.SCANDUMP k 1", times=24),
    form("BF.LOADCHUNK new{i} 1", Dump("EVAL return(redis.call('BF.SCANDUMP','k',0)[2]) 0")),
], setup=(("BF.RESERVE k 0.01 40000000",),))

WORD_LISTS = DataSet("word-lists", BALLAST, [
    form("FT.DICTADD d", NEW, times=3, tolerates="limited to"),
    form("FT.DICTDEL d", NEW, times=3, before=[("FT.DICTADD d", NEW._replace(most=4000))]),
    form("FT.DICTDUMP d", times=100, before=[("FT.DICTADD d", NEW._replace(most=4000))]),
    form("FT.SYNUPDATE i g{i}", Many("s{i}{n}" + "v" * 900, most=128), times=100,
         tolerates="at most 16"),
    form("FT.SYNDUMP i", times=100,
         before=[("FT.SYNUPDATE i g", Many("{n}" + "v" * 900, most=128))]),
    form("FT.HYBRID i SEARCH * VSIM @v $v KNN 2 K 100000 COMBINE RRF 2 WINDOW 100000 LOAD * "
         "PARAMS 2 v a", times=24, before=[("HSET h v a w", Long(request_bytes=1_000_000))]),
    form("FT.SUGADD k {index} 1"),
    form("FT.SUGADD k s{i} 1 PAYLOAD", Long(request_bytes=1_000_000), times=24),
    form("FT.SUGDEL k {index}"),
    form("FT.SUGGET k s WITHPAYLOADS", times=100,
         before=[("FT.SUGADD k s 1 PAYLOAD", Long(request_bytes=1_000_000))]),
], setup=(("FT.CREATE i PREFIX 1 h SCHEMA t TEXT v VECTOR FLAT 6 TYPE INT8 DIM 1 "
           "DISTANCE_METRIC L2",),))

# What is not data: scripts, channels, users, and what a node keeps about its clients

GREEDY = [
    b"local t = {} for i = 1, 1e9 do t[i] = {} end",
    b"return string.rep('v', 2e8)",
    b"local v, t = string.rep('v', 1e6), {} for i = 1, 1000 do t[i] = v end return t",
    b"local v, t = string.rep('v', 1e6), {} for i = 1, 200 do t[i] = v end return cjson.encode(t)",
    b"local v, t = string.rep('v', 1e6), {} for i = 1, 200 do t[i] = v end return cmsgpack.pack(t)",
    b"local v, t = string.rep('v', 1e6), {} for i = 1, 200 do t[i] = v end return table.concat(t)",
    b"local v, t = string.rep('v', 1e6), {} for i = 1, 200 do t[i] = v end "
    b"return redis.call('EXISTS', unpack(t))",
]
SHA = hashlib.sha1(GREEDY[2]).hexdigest()
LIBRARY = (b"#!lua name=greedy\nredis.register_function{function_name = 'greedy', "
           b"flags = {'no-writes'}, callback = function() %s end}" % GREEDY[2])
LONG_SCRIPT = Long("v", "return 1 --{i}", request_bytes=1_000_000)
LONG_LIBRARY = Long("v", "#!lua name=l{i}\nredis.register_function('f{i}', function() end) --",
                    request_bytes=1_000_000)
LIBRARIES = [("FUNCTION LOAD", LONG_LIBRARY._replace(prefix=LONG_LIBRARY.prefix.replace(
    "{i}", str(number)))) for number in range(4)]
CHANNELS = Many("{n}", most=40_000)
MESSAGE = Long(request_bytes=600_000)
LONG_COMMANDS = [("EXISTS", Many("v" * 200))] * 4
RULES = Many("~{n}" + "v" * 1000, most=1000)  # a user has at most 1 MiB
LONG_USER = [("ACL SETUSER user", RULES)]

NODE = DataSet("node", BALLAST, [
    *(form("EVAL", source, "0", times=2, tolerates="not enough memory") for source in GREEDY),
    form("EVAL", LONG_SCRIPT, "0", times=100, lingers=True),
    form("EVAL", Long("a=1;", "local a;"), "0", times=2, tolerates="not enough memory"),
    form("EVAL_RO", b"return ARGV", "0", SHORTEST, times=2, tolerates="not enough memory"),
    *(form(f"{name} {SHA} 0", before=[("SCRIPT LOAD", GREEDY[2])])
      for name in ("EVALSHA", "EVALSHA_RO")),
    *(form(f"{name} greedy 0", before=[("FUNCTION LOAD REPLACE", LIBRARY)], lingers=True,
           steady=True) for name in ("FCALL", "FCALL_RO")),
    form("SCRIPT LOAD", LONG_SCRIPT, times=100, lingers=True),
    form("SCRIPT LOAD return({index})", times=200_000, lingers=True),
    form("SCRIPT EXISTS", SHORTEST),
    form("SCRIPT SHOW " + hashlib.sha1(b"--" + b"v" * 3_000_000).hexdigest(), times=40,
         before=[("SCRIPT LOAD", b"--" + b"v" * 3_000_000)], lingers=True, steady=True),
    form("FUNCTION LOAD", LONG_LIBRARY, times=100, lingers=True),
    form("FUNCTION LIST WITHCODE", before=LIBRARIES, times=40, lingers=True),
    form("FUNCTION DUMP", before=LIBRARIES, times=40, lingers=True),
    form("FUNCTION RESTORE", Dump("FUNCTION DUMP"), "REPLACE", before=LIBRARIES, times=40,
         lingers=True),

    *(form(name, NEW, times=3) for name in ("SUBSCRIBE", "SSUBSCRIBE", "PSUBSCRIBE")),
    *(form(name, SHORTEST, times=3) for name in ("UNSUBSCRIBE", "SUNSUBSCRIBE", "PUNSUBSCRIBE")),
    form("PUBLISH c", MESSAGE, times=200, loops=2000),
    form("PUBLISH c {index}", loops=3_000_000),
    form("PUBLISH c", MESSAGE, times=200, loops=2000, others=[("SUBSCRIBE c",)] * 20),
    form("PUBLISH c", MESSAGE, others=[("PSUBSCRIBE", Many("[c{n}]", most=1000))]),
    form("SPUBLISH c", MESSAGE, times=200, loops=2000, others=[("SSUBSCRIBE c",)]),
    form("PUBSUB CHANNELS", times=400, others=[("SUBSCRIBE", CHANNELS)]),
    form("PUBSUB SHARDCHANNELS", times=400, others=[("SSUBSCRIBE", CHANNELS)]),
    form("PUBSUB NUMSUB", SHORTEST),
    form("PUBSUB SHARDNUMSUB", SHORTEST),
    form("EXISTS", Long("\x01"), name="monitor", others=[("MONITOR",)] * 5, modes=PIPELINES),

    form("ECHO", Long(), times=24),
    form("PING", Long(), times=24),
    form("AUTH", Long(), Long(request_bytes=10), times=40, tolerates="WRONGPASS", lingers=True),
    form("ACL LOG", before=[("AUTH", Long(), "wrong")], times=24, tolerates="WRONGPASS",
         lingers=True),
    form("HELLO 3 SETNAME", Long()),
    form("CLIENT SETNAME", Long()),
    form("CLIENT SETNAME", MESSAGE, times=100, modes=PIPELINES),
    form("CLIENT SETINFO LIB-NAME", Long()),
    form("CLIENT GETNAME", before=[("CLIENT SETNAME", MESSAGE)], times=240),
    form("CLIENT INFO", before=[("CLIENT SETNAME", MESSAGE)], times=240),
    form("CLIENT LIST", others=[("CLIENT SETNAME", MESSAGE)] * 15, times=24),
    form("CLIENT TRACKING ON BCAST", Many("PREFIX {i}{n}:", most=5000), times=40),
    form("CLIENT TRACKINGINFO", times=900,
         before=[("CLIENT TRACKING ON BCAST", Many("PREFIX {n}:" + "v" * 1000, most=3000))]),
    form("ACL SETUSER u{i}", RULES, times=100, lingers=True),
    form("ACL SETUSER u{index}", times=3000, lingers=True),
    *(form(text, before=LONG_USER, times=24, lingers=True, steady=True)
      for text in ("ACL LIST", "ACL GETUSER user")),
    form("ACL USERS", before=[(f"ACL SETUSER {number:01024}",) for number in range(300)], times=400,
         lingers=True, steady=True),
    form("ACL DELUSER", SHORTEST),
    form("ACL DRYRUN default MGET", SHORTEST),
    form("COMMAND", times=900),
    form("COMMAND LIST", times=20_000),
    form("COMMAND INFO", Many("set"), times=2),
    form("COMMAND DOCS", Many("client"), times=2),
    form("COMMAND GETKEYS MGET", SHORTEST),
    form("COMMAND GETKEYSANDFLAGS MGET", SHORTEST),
    form("CONFIG GET", Many("*", most=2000), times=100),
    form("FT.CONFIG GET *", times=100),
    form("INFO everything", times=5000),
    form("LATENCY HISTOGRAM", Many("ping"), times=2),
    form("MEMORY MALLOC-STATS", times=900),
    form("LOLWUT VERSION 5 1000 200 200", times=100),
    form("SLOWLOG GET -1", before=LONG_COMMANDS, times=5000),
    form("COMMANDLOG GET -1 LARGE-REQUEST", before=LONG_COMMANDS, times=5000),
])

# Each is a test of its own.
GROUPS = {
    "Keys": [*KEYS, ONE_SLOT, EXPIRING_KEYS],
    "Strings": [PAGES, STRINGS],
    "Lists": LISTS,
    "Sets": SETS,
    "Hashes": [*HASHES, LONG_VALUES, EXPIRING_FIELDS, *INDEXED, WORD_LISTS],
    "SortedSets": SORTED_SETS,
    "Streams": [*STREAMS, *PENDING, *CONSUMERS, STREAM_GROUPS, PRODUCERS],
    "JsonAndBloom": [DOCUMENTS, FILTERS],
    "Node": [NODE],
}


def names(text, **subcommands):
    return text.split() + [f"{command}|{each}" for command, words in subcommands.items()
                           for each in words.split()]


WITHOUT_FORM = {
    "The mode `multi` runs them.": names("multi exec"),
    "They read a few bytes of one key, and their replies are short.": names(
        "type ttl pttl expiretime pexpiretime strlen getbit llen scard sismember hlen hexists "
        "hstrlen zcard zcount zlexcount zrank zrevrank zscore geodist xlen bf.card bf.debug "
        "bf.exists bf.info ft.suglen", object="encoding freq idletime refcount version"),
    "It overwrites a few numbers of a stream.": names("xsetid"),
    "Their replies are fixed texts.": names("", acl="cat") + [
        f"{command}|help" for command in (
            "acl client cluster command commandlog config function hotkeys json.debug latency "
            "member memory module object pubsub region script sentinel shard slowlog xgroup xinfo"
        ).split()],
    "They report a few facts about the node, the cluster or the connection.": names(
        "dbsize lastsave role time pfselftest", acl="genpass whoami", command="count",
        client="getredir id", commandlog="len", function="stats", hotkeys="get",
        cluster="getslotmigrations info keyslot links myid myshardid nodes replicas shards slaves "
                "slots",
        latency="doctor graph history latest", member="list", memory="doctor stats",
        module="list", pubsub="numpat", region="list", shard="list", slowlog="len",
        sentinel="ckquorum get-master-addr-by-name get-primary-addr-by-name master masters myid "
                 "primaries primary replicas sentinels slaves"),
    "They set a flag or a number of the connection.": names(
        "asking readonly readwrite replconf select", script="debug",
        client="caching capa consistency import-source no-evict no-touch quorum regions reply "
               "rollback token"),
    "They wait, or end or free something that is not data.": names(
        "discard quit reset shutdown unwatch wait waitaof", client="kill pause unblock unpause",
        commandlog="reset", config="resetstat", function="delete flush kill", hotkeys="reset stop",
        latency="reset", memory="purge", region="wait", script="flush kill", slowlog="reset"),
    "They remove an alias or a cursor, or go on with FT.AGGREGATE.": [
        "ft.aliasdel", "ft._aliasdelifx", "ft.cursor|del", "ft.cursor|read"],
    "They change options or use the operator's files, which also set the limits.": names(
        "ft.config|set", acl="load save", config="rewrite set"),
    "They change the leader or the members. memory_limit_test.py has a member's catch-up.": names(
        "failover", member="add move promote remove upgrade", sentinel="failover",
        cluster="addslots addslotsrange failover forget meet replicate reset setslot"),
    "They need another cluster or a Redis, and their work goes on after the reply.": names(
        "replicaof slaveof", cluster="cancelslotmigrations migrateslots",
        region="conflicts create digest home join leave remove share",
        shard="add align attach backup create detach drain rebalance remove stop"),
}
