"""Where kvorum may answer otherwise than redis-server 7.0, and why. Keep this list short.

An entry applies to commands that begin with its words (any case). `compare_by` is the normaliser
that still has to hold (harness/normalise.py).
"""

import re
from typing import NamedTuple, Optional, Sequence

from harness.normalise import compare
from harness.resp import Reply


class AllowedDifference(NamedTuple):
    command: str
    compare_by: str
    reason: str


WITH_SCORES = (
    "BZMPOP BZPOPMAX BZPOPMIN ZADD ZDIFF ZINCRBY ZINTER ZMPOP ZMSCORE ZPOPMAX ZPOPMIN ZRANDMEMBER"
    " ZRANGE ZRANGEBYSCORE ZREVRANGE ZREVRANGEBYSCORE ZSCAN ZSCORE ZUNION"
).split()
SYNTAX_ERROR = Reply(b"-", b"ERR syntax error")
NO_INTEGER = Reply(b"-", b"ERR value is not an integer or out of range")
# A script of differential/scripts, and what it stores since Redis 7.2.
PUSH_NUMBERS = "redis.call('rpush','l',0,-7,0.1,2^53,1e17,1/0) return redis.call('lrange','l',0,-1)"
SHORTEST_NUMBERS = Reply(b"*", tuple(
    Reply(b"$", text) for text in b"0 -7 0.1 9007199254740992 100000000000000000 inf".split()))

ALLOWED_DIFFERENCES = (
    *(AllowedDifference(name, "reals", "scores have their shortest form") for name in WITH_SCORES),
    AllowedDifference("OBJECT ENCODING", "list-encoding", "small lists are listpacks today"),
    AllowedDifference("DUMP", "type", "kvorum writes the oldest form, for any version of Redis"),
    AllowedDifference("MODULE LIST", "modules", "JSON, Bloom and search are built in"),
    AllowedDifference("HELLO", "hello-with-modules", "JSON, Bloom and search are built in"),
    AllowedDifference("LOLWUT", "type", "it shows the version and no picture"),
    AllowedDifference("CLIENT HELP", "help", "the words are kvorum's own"),
    AllowedDifference("CONFIG HELP", "help", "the words are kvorum's own"),
    AllowedDifference("COMMAND HELP", "help", "the words are kvorum's own"),
    AllowedDifference("MEMORY HELP", "help", "the words are kvorum's own"),
    AllowedDifference("LATENCY HELP", "help", "the words are kvorum's own"),
    AllowedDifference("PUBSUB HELP", "help", "the words are kvorum's own"),
    AllowedDifference("OBJECT HELP", "help", "the words are kvorum's own"),
    AllowedDifference("OBJECT ENCODING", "int-or-embstr", "kvorum tells int by the value alone"),
    AllowedDifference("OBJECT IDLETIME", "type", "equal small integers share theirs in Redis"),
    AllowedDifference("OBJECT REFCOUNT", "type", "kvorum shares no integers"),
    AllowedDifference("LATENCY DOCTOR", "type", "prose about another server"),
)


def _bit_range_error(words: Sequence[str]) -> Optional[Reply]:
    """What today's servers answer to BITCOUNT or BITPOS with a bad range, whatever the key."""
    limits = words[2:] if words[0] == "bitcount" else words[3:]
    if len(limits) > 3:
        return SYNTAX_ERROR
    wrong = [not re.fullmatch(r"0|-?[1-9]\d{0,17}", limit) for limit in limits[:2]]
    if limits[2:] not in ([], ["bit"], ["byte"]):
        return NO_INTEGER if wrong[0] or (wrong[1] and words[0] == "bitcount") else SYNTAX_ERROR
    return NO_INTEGER if any(wrong) else None


def _newer_syntax(words: Sequence[str], reference: Reply, subject: Reply) -> Optional[str]:
    """Arguments that Redis 7.0 reads otherwise. The golden files have today's replies to them."""
    name = words[0] if words else ""
    if name in ("bitcount", "bitpos") and subject == _bit_range_error(words):
        return "the range is checked before the key"
    if name == "bitcount" and len(words) == 3 and reference == SYNTAX_ERROR:
        return "the end is optional" if subject.integer() is not None else None
    if name == "eval" and PUSH_NUMBERS in words and subject == SHORTEST_NUMBERS:
        return "a script's numbers have their shortest form"
    if name in ("zrank", "zrevrank") and len(words) == 4 and reference.is_error:
        return "a third argument may be WITHSCORE" if subject == SYNTAX_ERROR else None
    return None


def allowed(args: Sequence[bytes], reference: Reply, subject: Reply) -> Optional[str]:
    """The reason why these replies may differ, or None."""
    words = [arg.decode(errors="replace").lower() for arg in args]
    for difference in ALLOWED_DIFFERENCES:
        prefix = difference.command.lower().split()
        if words[: len(prefix)] == prefix and compare(difference.compare_by, reference, subject):
            return difference.reason
    return _newer_syntax(words, reference, subject)
