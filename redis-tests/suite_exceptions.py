"""The tests of Redis's own suite that kvorum cannot pass: unit, then test name, then the reason.

scripts/redis-suite runs those of AT_ANY_NODE all the same, and fails if one passes. It leaves out
those of THROUGH_A_FOLLOWER: some pass now and then, and others would make the next ones fail.
It leaves out those of OF_REDIS_7_0, OF_LATER_SUITES and OF_VALKEY in those suites alone: another
suite may have a test of the same name that kvorum passes.
"""

from typing import Dict

Reasons = Dict[str, Dict[str, str]]

REDIS_LOG = "waits for a line of Redis's log; kvorum has its own words"
ONLY_EMPTY = "makes a server with keys a replica; kvorum refuses that"

AT_ANY_NODE: Reasons = {
    "unit/acl": {
        "ACLs can block all DEBUG subcommands except one": "needs DEBUG OBJECT, which kvorum lacks",
    },
    "unit/auth": {"MASTERAUTH test with binary password": REDIS_LOG},
    "unit/multi": {
        "MULTI / EXEC with REPLICAOF": ONLY_EMPTY,
        "exec with read commands and stale replica state change": ONLY_EMPTY,
    },
    "unit/latency-monitor": {
        "LATENCY of expire events are correctly collected": (
            "expects the expiry of a large set to stop the server for 20 ms; kvorum frees it in"
            " slices"
        ),
    },
    "unit/type/stream-cgroups": {
        "XINFO FULL output": "counts the fields; kvorum has the further ones of Redis 8.8",
    },
}

SINCE_7_2 = "expects what Redis 7.0 did; kvorum answers as later versions do"
START_ALONE = "kvorum takes a start without an end, like Valkey"

OF_REDIS_7_0: Reasons = {
    "unit/bitops": {"BITCOUNT syntax error #1": START_ALONE},
    "unit/introspection": {"CLIENT INFO": SINCE_7_2, "CLIENT LIST": SINCE_7_2},
    "unit/scripting": {
        "EVAL - Scripts can't run XREAD and XREADGROUP with BLOCK option": SINCE_7_2,
        **{
            f"EVAL - Scripts can't run {name} command": SINCE_7_2
            for name in "blpop brpop brpoplpush blmove bzpopmin bzpopmax".split()
        },
    },
    "unit/tracking": {
        "Tracking only occurs for scripts when a command calls a read-only command": SINCE_7_2,
    },
}

KEPT = "expects a newer reply; kvorum keeps that of 7.0, on which a program may match"
LAZY_FREE = "counts the jobs of Redis's freeing thread; kvorum frees in slices on its loop"
AFTER_EXPIRY = "reads the latency event of a large set's expiry; kvorum frees it in slices"

OF_LATER_SUITES: Reasons = {
    "unit/acl": {
        "blocked command gets rejected when reprocessed after permission change": (
            "expects no time in commandstats; kvorum counts that of the run before it blocked"
        ),
    },
    "unit/bitops": {"BITCOUNT with illegal arguments": START_ALONE},
    "unit/functions": {
        "FUNCTION - async function flush rebuilds Lua VM without causing race condition between"
        " main and lazyfree thread": LAZY_FREE,
    },
    "unit/introspection": {
        "CLIENT KILL close the client connection during bgsave": (
            "slows the saving child down with rdb-key-save-delay; kvorum does not fork"
        ),
    },
    "unit/keyspace": {
        "Regression for pattern matching very long nested loops": (
            "expects a recursive matcher to give up; kvorum finds the key that matches"
        ),
    },
    "unit/latency-monitor": {"LATENCY GRAPH can output the expire event graph": AFTER_EXPIRY},
    "unit/lazyfree": {
        "FLUSHDB ASYNC can reclaim memory in background": (
            "expects a set of 100,000 numbers to take a megabyte more than kvorum's does"
        ),
        "FLUSHALL SYNC optimized to run in bg as blocking FLUSHALL ASYNC": LAZY_FREE,
        "Run consecutive blocking FLUSHALL ASYNC successfully": LAZY_FREE,
        "FLUSHALL SYNC in MULTI not optimized to run as blocking FLUSHALL ASYNC": LAZY_FREE,
        "Client closed in the middle of blocking FLUSHALL ASYNC": LAZY_FREE,
        "Pending commands in querybuf processed once unblocking FLUSHALL ASYNC": LAZY_FREE,
    },
    "unit/other": {"Coverage: HELP commands": "expects Redis's help texts; kvorum has its own"},
    "unit/pubsub": {"unsubscribe inside multi, and publish to self": KEPT},
    "unit/querybuf": {
        "Client executes small argv commands using reusable query buffer": (
            "reads the size of an input buffer that Redis's clients share"
        ),
    },
    "unit/scripting": {
        "EVAL - Scripts do not block on waitaof": "sets appendonly no; the log stays on",
        "Verify Lua performs GC correctly after script loading": (
            "expects the heap of Redis's interpreter; LuaJIT's collector keeps another pace"
        ),
    },
    "unit/type/list": {
        "List listpack -> quicklist encoding conversion": (
            "expects the encoding to depend on a list's past; kvorum names it by the present size"
        ),
    },
    "unit/type/stream-cgroups": {
        "Blocking XREADGROUP: key deleted": KEPT,
        "Blocking XREADGROUP: key type changed with SET": KEPT,
        "Blocking XREADGROUP: key type changed with transaction": KEPT,
        "Blocking XREADGROUP: flushed DB": KEPT,
        "Blocking XREADGROUP for stream key that has clients blocked on list": KEPT,
        "XREAD and XREADGROUP against wrong parameter": KEPT,
        "XREADGROUP from PEL does not change dirty": (
            "expects a new delivery count not to be replicated; kvorum logs it"
        ),
    },
    "integration/redis-cli": {
        "Non-interactive non-TTY CLI: Test command-line hinting - latest server": (
            "expects no hints for the options that later versions have added to SET"
        ),
    },
}

WORDS = "expects Valkey's words for an error; kvorum has Redis's"

OF_VALKEY: Reasons = {
    "unit/auth": {
        f"primaryauth test with binary password dualchannel = {value}": REDIS_LOG
        for value in ("yes", "no")
    },
    "unit/functions": {
        "FUNCTION - wrong flags type named arguments": WORDS,
        **{
            f"LIBRARIES - test registration {case}": WORDS
            for case in (
                "failure revert the entire load",
                "with no argument",
                "with only name",
                "with to many arguments",
                "with no string name",
            )
        },
        **{
            f"LIBRARIES - named arguments, {case}": WORDS
            for case in (
                "bad function name",
                "bad callback type",
                "bad description",
                "unknown argument",
                "missing function name",
                "missing callback",
            )
        },
    },
    "unit/latency-monitor": {"LATENCY RESET is able to reset events": AFTER_EXPIRY},
    "unit/multi": {
        "Nested MULTI are not allowed": "expects the transaction to fail; in Redis it goes on",
    },
    "unit/scripting": {
        "EVAL - redis.call variant raises a Lua error on Redis cmd error (1)": WORDS,
        "Scripts can handle commands with incorrect arity": WORDS,
        "LUA test pcall with non string/integer arg": WORDS,
        "Script ACL check": WORDS,
    },
}

USAGE = "each node keeps its own record of a key's use, and RESTORE sets the leader's"

THROUGH_A_FOLLOWER: Reasons = {
    "unit/dump": {"RESTORE can set LRU": USAGE, "RESTORE can set LFU": USAGE},
    "unit/hyperloglog": {
        "PFADD / PFCOUNT cache invalidation works": (
            "reads the count that PFCOUNT caches in the string; a follower writes nothing"
        ),
    },
    "unit/introspection": {
        "CONFIG SET rollback on apply error": "a member of a cluster cannot change its port",
    },
    "unit/multi": {
        "exec with write commands and state change": "expects a server without replicas",
    },
    "unit/pause": {
        "Test both active and passive expires are skipped during client pause": (
            "reads expired_keys, which the leader counts, as a master does in Redis"
        ),
    },
    "unit/scripting": {
        "SCRIPTING FLUSH ASYNC": (
            "reads number_of_cached_scripts; a follower compiles a loaded script when it needs it"
        ),
        "not enough good replicas": "expects a server without replicas",
    },
    "unit/slowlog": {
        "SLOWLOG - Rewritten commands are logged as their original command": (
            "SLOWLOG RESET in a transaction runs at the follower, after the waiter that it wakes"
        ),
    },
    "unit/tracking": {
        "Tracking invalidation message of eviction keys should be before response": (
            "expects a read to evict first; a follower may answer before the leader has evicted"
        ),
    },
    "unit/type/stream-cgroups": {
        "Blocking XREAD: key type changed with SET": (
            "does not wait until XREAD blocks, so the SET of another connection may come first"
        ),
    },
}
