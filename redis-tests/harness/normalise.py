"""How two replies are compared when bytes cannot be equal: time, order, identities.

A normaliser is `name` or `name=argument`; it says whether a reference reply and a subject reply
mean the same. Without one, replies must be equal byte for byte.
"""

import re
from functools import partial
from typing import Callable, Dict, Optional, Sequence

from harness.resp import Reply

Comparison = Callable[[Reply, Reply, str], bool]

TTL_TOLERANCE_S = 3


def exact(reference: Reply, subject: Reply, _argument: str = "") -> bool:
    return reference == subject


def near(reference: Reply, subject: Reply, argument: str) -> bool:
    """Integers that differ by at most `argument`; negative ones carry a meaning and are exact."""
    first, second = reference.integer(), subject.integer()
    if first is None or second is None or min(first, second) < 0:
        return reference == subject
    return abs(first - second) <= int(argument)


def in_any_order(reference: Reply, subject: Reply, _argument: str = "") -> bool:
    if reference.kind != subject.kind or not (reference.is_aggregate and subject.is_aggregate):
        return reference == subject
    return sorted(map(repr, reference.body)) == sorted(map(repr, subject.body))


def shape(reference: Reply, subject: Reply, _argument: str = "") -> bool:
    """The same types all the way down, errors with the same first word; texts may differ."""
    if reference.kind != subject.kind or (reference.body is None) != (subject.body is None):
        return False
    if reference.is_error:
        return reference.body.split(b" ")[0] == subject.body.split(b" ")[0]
    first, second = reference.children(), subject.children()
    return len(first) == len(second) and all(map(shape, first, second))


def same_type(reference: Reply, subject: Reply, _argument: str = "") -> bool:
    return reference.kind == subject.kind and (reference.body is None) == (subject.body is None)


def int_or_embstr(reference: Reply, subject: Reply, _argument: str = "") -> bool:
    """Two names for how a short number is kept."""
    return {reference.body, subject.body} == {b"int", b"embstr"}


def list_encoding(reference: Reply, subject: Reply, _argument: str = "") -> bool:
    """Redis 7.0 has one name for all lists."""
    return (reference.body, subject.body) == (b"quicklist", b"listpack")


def with_17_digits(text: bytes) -> bytes:
    """A number as Redis 7.0 prints doubles, which loses nothing; any other text as it is."""
    is_number = re.fullmatch(rb"-?\d+(\.\d+)?(e[-+]\d+)?", text)
    return b"%.17g" % float(text) if is_number else text


def shorter_reals(reference: Reply, subject: Reply, _argument: str = "") -> bool:
    """Equal, but that the subject may print the very same double in another form."""
    if reference.kind == subject.kind and reference.kind in (b"$", b",") and subject.body:
        return reference.body in (subject.body, with_17_digits(subject.body))
    return _each(shorter_reals, reference, subject)


def help_text(reference: Reply, subject: Reply, _argument: str = "") -> bool:
    """HELP: lines of the same type, whatever their words and their number."""
    if not same_type(reference, subject) or not subject.children():
        return False
    kinds = {line.kind for line in reference.children()}
    return {line.kind for line in subject.children()} == kinds


def matching(reference: Reply, subject: Reply, argument: str) -> bool:
    """Both texts match the regular expression `argument` from start to end."""
    if reference.kind != subject.kind or reference.is_aggregate:
        return reference == subject
    pattern = re.compile(argument.encode(), re.DOTALL)
    return all(pattern.fullmatch(reply.body or b"") for reply in (reference, subject))


def _map_except(reference: Reply, subject: Reply, ignored: Sequence[bytes]) -> bool:
    size = len(reference.children())
    if not same_type(reference, subject) or not size or size != len(subject.children()):
        return reference == subject
    keys = [reply.body for reply in reference.body[::2]]
    if keys != [reply.body for reply in subject.body[::2]]:
        return False
    for key, first, second in zip(keys, reference.body[1::2], subject.body[1::2]):
        if not (same_type if key in ignored else exact)(first, second, ""):
            return False
    return True


def hello(reference: Reply, subject: Reply, _argument: str = "") -> bool:
    """HELLO's map: same keys in order, same values but for `version` and `id`."""
    return _map_except(reference, subject, (b"version", b"id"))


def built_in_modules(reference: Reply, subject: Reply, _argument: str = "") -> bool:
    """The reference lists no module, and the subject exactly the three that kvorum has built in."""
    def fields(name: bytes) -> Sequence[Reply]:
        text = partial(Reply, b"$")
        return (text(b"name"), text(name), text(b"ver"), Reply(b":", b"80800"),
                text(b"path"), text(b""), text(b"args"), Reply(b"*", ()))

    listed = [module.children() for module in subject.children()]
    return (reference == Reply(b"*", ()) and subject.kind == b"*"
            and listed == [fields(b"ReJSON"), fields(b"bf"), fields(b"search")])


def hello_with_modules(reference: Reply, subject: Reply, _argument: str = "") -> bool:
    """HELLO's map, whose last value is the list of modules."""
    first, second = reference.children(), subject.children()
    if not first or not second or not built_in_modules(first[-1], second[-1]):
        return False
    return hello(reference, Reply(subject.kind, (*second[:-1], first[-1])))


def as_map(reference: Reply, subject: Reply, _argument: str = "") -> bool:
    """The same pairs in any order."""
    if not reference.is_aggregate or len(reference.children()) != len(subject.children()):
        return False
    return same_type(reference, subject) and reference.pairs() == subject.pairs()


CLIENT_FIELDS_EQUAL = (b"name", b"db", b"sub", b"psub", b"multi", b"cmd", b"user", b"resp")
CLIENT_FIELDS_PRESENT = (b"id", b"addr", b"laddr", b"fd", b"age", b"idle", b"flags")


def _client_lines(reply: Reply) -> list:
    lines = []
    text = reply.body or b""
    if reply.kind == b"=":
        text = text[4:]
    for line in text.splitlines():
        fields = dict(word.split(b"=", 1) for word in line.split(b" ") if b"=" in word)
        lines.append(fields)
    return lines


def client_list(reference: Reply, subject: Reply, _argument: str = "") -> bool:
    """CLIENT LIST and INFO: one line per client, with the fields that tools read."""
    if not same_type(reference, subject) or reference.is_error:
        return reference == subject
    first, second = _client_lines(reference), _client_lines(subject)
    key = lambda line: [line.get(name, b"?") for name in CLIENT_FIELDS_EQUAL]
    if sorted(map(key, first)) != sorted(map(key, second)):
        return False
    return all(name in line for line in second for name in CLIENT_FIELDS_PRESENT)


def monitor(reference: Reply, subject: Reply, _argument: str = "") -> bool:
    """A line of MONITOR without its time and address."""
    pattern = re.compile(rb"\d+\.\d{6} \[(\d+) [^ ]+\] (.*)", re.DOTALL)
    if not same_type(reference, subject) or reference.is_aggregate:
        return False
    first, second = pattern.fullmatch(reference.body), pattern.fullmatch(subject.body)
    if first is None or second is None:
        return reference == subject
    return first.groups() == second.groups()


def slowlog(reference: Reply, subject: Reply, _argument: str = "") -> bool:
    """Entries with the same arguments and client name; id, time, duration and address differ."""
    if not shape(reference, subject):
        return False
    return all(
        (first.children()[3], first.children()[5]) == (second.children()[3], second.children()[5])
        for first, second in zip(reference.children(), subject.children())
    )


def channel_counts(reference: Reply, subject: Reply, _argument: str = "") -> bool:
    """One (un)subscribe confirmation whose channel may come in another order."""
    first, second = reference.children(), subject.children()
    return (
        reference.kind == subject.kind
        and len(first) == len(second) == 3
        and (first[0], first[2]) == (second[0], second[2])
    )


def _near_in_time(reference: Reply, subject: Reply) -> bool:
    return near(reference, subject, str(TTL_TOLERANCE_S * 1000))


def _each(same: Callable[[Reply, Reply], bool], reference: Reply, subject: Reply) -> bool:
    first, second = reference.children(), subject.children()
    if not first or reference.kind != subject.kind or len(first) != len(second):
        return reference == subject
    return all(map(same, first, second))


def pending(reference: Reply, subject: Reply, _argument: str = "") -> bool:
    """Pending entries of a stream: each ends with a time and the number of its deliveries."""

    def same(first: Reply, second: Reply) -> bool:
        one, other = list(first.children()), list(second.children())
        if not len(one) == len(other) >= 3:
            return first == second
        return _near_in_time(one.pop(-2), other.pop(-2)) and one == other

    return _each(same, reference, subject)


# Fields of XINFO that came after Redis 7.0.
LATER_STREAM_FIELDS = frozenset(
    b"inactive active-time nacked-count idmp-duration idmp-maxsize pids-tracked iids-tracked"
    b" iids-added iids-duplicates".split()
)


def _between_the_two_times(old: Reply, seen: Reply, active: Reply, is_age: bool) -> bool:
    """A consumer has one time in Redis 7.0, which some of its attempts set. Later servers have the
    time of its last attempt, and that of its last success or -1."""
    if _near_in_time(old, seen):
        return True
    if active.integer() == -1:  # then the old time only has to be the earlier one
        return (old.integer() > seen.integer()) == is_age
    low, high = sorted((seen.integer(), active.integer()))
    return low <= old.integer() <= high or _near_in_time(old, active)


def stream_info(reference: Reply, subject: Reply, _argument: str = "") -> bool:
    """XINFO. Leaves out the nodes of Redis's tree, and the two numbers that Redis 7.0 gets wrong
    after entries were removed (docs/reference/commands.md)."""
    if not reference.children() or reference.body[0].is_aggregate:
        return _each(stream_info, reference, subject)
    first, second = reference.pairs(), subject.pairs()
    later = LATER_STREAM_FIELDS - first.keys()
    if reference.kind != subject.kind or list(first) != [n for n in second if n not in later]:
        return False
    special = {b"groups": stream_info, b"consumers": stream_info, b"pending": pending}
    special |= dict.fromkeys((b"idle", b"seen-time", b"inactive", b"active-time"), _near_in_time)
    for seen, active in (b"idle", b"inactive"), (b"seen-time", b"active-time"):
        if active in later and active in second:
            special[seen] = partial(
                _between_the_two_times, active=second[active], is_age=seen == b"idle"
            )
    names = first.keys() - {b"radix-tree-nodes", b"entries-read", b"lag"}
    return all(special.get(name, exact)(first[name], second[name]) for name in names)


NORMALISERS: Dict[str, Comparison] = {
    "exact": exact,
    "near": near,
    "sorted": in_any_order,
    "shape": shape,
    "type": same_type,
    "int-or-embstr": int_or_embstr,
    "list-encoding": list_encoding,
    "reals": shorter_reals,
    "help": help_text,
    "matching": matching,
    "hello": hello,
    "modules": built_in_modules,
    "hello-with-modules": hello_with_modules,
    "map": as_map,
    "client-list": client_list,
    "monitor": monitor,
    "slowlog": slowlog,
    "pending": pending,
    "stream-info": stream_info,
    "channel-counts": channel_counts,
}

DEFAULTS: Dict[bytes, str] = {
    b"ttl": f"near={TTL_TOLERANCE_S}",
    b"pttl": f"near={TTL_TOLERANCE_S * 1000}",
    b"expiretime": f"near={TTL_TOLERANCE_S}",
    b"pexpiretime": f"near={TTL_TOLERANCE_S * 1000}",
    b"object idletime": f"near={TTL_TOLERANCE_S}",
    b"lastsave": "near=100000000",
    b"keys": "sorted",
    b"randomkey": "type",
    b"time": "shape",
    b"client id": f"near={2 ** 53}",  # any id that a double can hold
    b"client list": "client-list",
    b"client info": "client-list",
    b"hello": "hello",
    b"pubsub channels": "sorted",
    b"memory usage": "type",
    b"slowlog get": "slowlog",
    b"info": "type",
    b"role": "shape",
    b"command list": "sorted",
    b"config get": "map",
}


def default_for(args: Sequence[bytes]) -> Optional[str]:
    """The normaliser that a command needs whenever it is sent."""
    words = [arg.lower() for arg in args[:2]]
    return DEFAULTS.get(b" ".join(words)) or (DEFAULTS.get(words[0]) if words else None)


def compare(normaliser: Optional[str], reference: Reply, subject: Reply) -> bool:
    name, _, argument = (normaliser or "exact").partition("=")
    return reference == subject or NORMALISERS[name](reference, subject, argument)

