"""Where Redis 8.0, the redis-server of Debian 13, answers otherwise than 7.0 and kvorum.

No comparison is left out: the reference's command or reply is changed so that the result is the
reply of 7.0, and kvorum's reply is compared with that. Nothing here applies to other versions.
"""

import re
from typing import Dict, Sequence

from harness.connection import Connection
from harness.resp import Reply

RANGES_WITH_LIMIT = (
    b"zrange zrangebylex zrangebyscore zrangestore zrevrangebylex zrevrangebyscore".split()
)
GEO_SEARCHES = b"georadius georadius_ro georadiusbymember georadiusbymember_ro geosearch".split()


def _strings(*texts: bytes) -> Reply:
    return Reply(b"*", tuple(Reply(b"$", text) for text in texts))


END_OF_SCAN = Reply(b"*", (Reply(b"$", b"0"), _strings()))
SORTED = (b"-5", b"1", b"1.5", b"2", b"3", b" 4", b"10", b"1e1")

# Command lines of differential/scripts, and what 7.0 answers there.
REPLIES_OF_7_0: Dict[bytes, Reply] = {
    # 8.0 parses cursors in another way.
    b"SCAN -1": END_OF_SCAN,
    b"SCAN ": END_OF_SCAN,
    b"SCAN  0": Reply(b"-", b"ERR invalid cursor"),
    # For 8.0, " 4" is not a number.
    b"SORT spaced": _strings(*SORTED),
    b"SORT spaced DESC": _strings(*SORTED[::-1]),
    b"SORT spaced asc limit 1 3": _strings(*SORTED[1:4]),
    b"SORT spaced LIMIT 0 0": _strings(),
    b"SORT spaced LIMIT -5 2": _strings(*SORTED[:2]),
    b"SORT spaced LIMIT 2 -1": _strings(*SORTED[2:]),
    b"SORT spaced LIMIT 100 5": _strings(),
    b"SORT spaced LIMIT 5 100": _strings(*SORTED[5:]),
    b"SORT spaced DESC LIMIT 1 2": _strings(b"10", b" 4"),
    # 8.0 passes a script's numbers to commands in their shortest form.
    b"EVAL redis.call('rpush','l',0,-7,0.1,2^53,1e17,1/0) return redis.call('lrange','l',0,-1) 0": (
        _strings(b"0", b"-7", b"0.10000000000000001", b"9007199254740992", b"1e+17", b"inf")
    ),
    # Of several destinations, 8.0 names only the last.
    b"COMMAND GETKEYS GEORADIUS g 0 0 1 m STORE a STORE b": _strings(b"g", b"a"),
}
TWO_KINDS_OF_STORE = b"COMMAND GETKEYSANDFLAGS GEORADIUS g 0 0 1 m STOREDIST a store b"

# Parts of errors that 8.0 has reworded: its words, and those of 7.0.
ERRORS_OF_7_0 = {
    b"ERR Invalid log level.": b"ERR Invalid debug level.",
    b"the HELLO <proto> AUTH <user> <pass> option": b"the HELLO AUTH <user> <pass> option",
    b"Unbalanced 'xread' list of streams: for each stream key an ID, '+', or '$'": (
        b"Unbalanced XREAD list of streams: for each stream key an ID or '$'"
    ),
    b"Unbalanced 'xreadgroup' list of streams: for each stream key an ID or '>'": (
        b"Unbalanced XREAD list of streams: for each stream key an ID or '$'"
    ),
}

# FUNCTION DUMP without libraries is only the version of the RDB format and a checksum.
NO_FUNCTIONS_IN_8_0 = Reply(b"$", b"\x0c\x00\x96\xedh\x80\xf5U<\x93")
NO_FUNCTIONS_IN_7_0 = Reply(b"$", b"\n\x00]\x9b\\@\x0f\x7f\xa2\xda")


def is_redis_8_0(connection: Connection) -> bool:
    info = connection.command("INFO", "server").body
    return isinstance(info, bytes) and b"\nredis_version:8.0." in info


def command_for_8_0(args: Sequence[bytes]) -> Sequence[bytes]:
    """The command that asks of 8.0 what `args` asks of kvorum."""
    words = [arg.lower() for arg in args]
    if len(words) == 3 and words[0] == b"bitcount":
        return [*args, b"-1"]  # In kvorum, as in Valkey, the end is optional.
    if words and words[0] in RANGES_WITH_LIMIT and b"limit" in words[4:-1]:
        # At a negative offset 7.0 finds nothing, as beyond the end. 8.0 finds members of a
        # skiplist, and ZRANGESTORE would store them.
        offset = words.index(b"limit", 4) + 1
        if re.fullmatch(rb"-[1-9]\d{0,17}", words[offset]):
            return [b"1000000000" if at == offset else arg for at, arg in enumerate(args)]
    return args


def _with_17_decimals(reply: Reply) -> Reply:
    """Coordinates have their shortest form in 8.0. Both forms come from the same double."""
    if isinstance(reply.body, tuple):
        return Reply(reply.kind, tuple(map(_with_17_decimals, reply.body)))
    if reply.body and reply.kind in (b"$", b","):
        return Reply(reply.kind, (b"%.17f" % float(reply.body)).rstrip(b"0").rstrip(b"."))
    return reply


def _found_place(place: Reply) -> Reply:
    """With WITHCOORD, the last part of each result is its coordinates."""
    parts = place.children()
    if not parts or not parts[-1].is_aggregate:
        return place
    return Reply(place.kind, (*parts[:-1], _with_17_decimals(parts[-1])))


def _without_vector_sets(modules: Reply) -> Reply:
    """8.0 lists its built-in vector sets as a module."""
    built_in = Reply(b"$", b"vectorset")
    others = (each for each in modules.children() if each.pairs().get(b"name") != built_in)
    return Reply(modules.kind, tuple(others))


def reply_of_7_0(args: Sequence[bytes], reply: Reply) -> Reply:
    """What 7.0 answers to `args`, given the `reply` of 8.0."""
    line = b" ".join(args)
    name = args[0].lower() if args else b""
    parts = reply.children()
    if line in REPLIES_OF_7_0:
        return REPLIES_OF_7_0[line]
    if reply.is_error and isinstance(text := reply.body, bytes):
        for new, old in ERRORS_OF_7_0.items():
            text = text.replace(new, old)
        return Reply(reply.kind, text)
    if line == b"FUNCTION DUMP" and reply == NO_FUNCTIONS_IN_8_0:
        return NO_FUNCTIONS_IN_7_0
    if not parts:
        return reply
    if line == TWO_KINDS_OF_STORE:  # 7.0 also names `a`, with the flags of `b`.
        return Reply(b"*", (*parts, Reply(b"*", (Reply(b"$", b"a"), parts[-1].children()[1]))))
    if line == b"MODULE LIST":
        return _without_vector_sets(reply)
    if name == b"hello":
        return Reply(reply.kind, (*parts[:-1], _without_vector_sets(parts[-1])))
    if name == b"geopos":
        return _with_17_decimals(reply)
    if name in GEO_SEARCHES:
        return Reply(reply.kind, tuple(map(_found_place, parts)))
    return reply
