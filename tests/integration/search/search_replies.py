"""Turns the replies of searches and aggregates, in RESP2 or RESP3, into values that compare."""

from typing import NamedTuple, Optional


class Answer(NamedTuple):
    """A row is a dictionary. Beside its fields it may have KEY and SORT_KEY."""

    error: Optional[str] = None
    total: Optional[int] = None
    rows: tuple = ()


KEY, SORT_KEY = "(key)", "(sort key)"


def plain(reply):
    if reply.is_aggregate:
        return tuple(map(plain, reply.body))
    if reply.body is None or reply.kind == b"_":
        return None
    return reply.body.decode(errors="backslashreplace")


def pairs(flat):
    return dict(zip(flat[::2], flat[1::2])) if flat else {}


def from_map(reply):
    rows = []
    for result in map(pairs, reply["results"]):
        rows.append(pairs(result.get("extra_attributes")))
        rows[-1].update({ours: result[name] for name, ours in (("id", KEY), ("sortkey", SORT_KEY))
                         if name in result})
    # RESP3 reports a failure after the first row as a warning.
    return Answer(" ".join(reply["warning"]) or None, int(reply["total_results"]), tuple(rows))


def from_array(command, total, items):
    if command[0] == "FT.AGGREGATE":
        return Answer(None, total, tuple(map(pairs, items)))
    names = [KEY, SORT_KEY] if "WITHSORTKEYS" in command else [KEY]
    width = len(names) + ("NOCONTENT" not in command)
    rows = [items[start:start + width] for start in range(0, len(items), width)]
    return Answer(None, total, tuple({**dict(zip(names, row)), **pairs(*row[len(names):] or [()])}
                                     for row in rows))


def first_error(reply):
    if reply.is_error:
        return plain(reply)
    return next(filter(None, map(first_error, reply.children())), None)


def read_answer(command, reply):
    if error := first_error(reply):
        return Answer(error)
    if not reply.is_aggregate:
        raise ConnectionError(f"{command} was answered by {reply.show()}")
    items = plain(reply)
    if command[0] == "FT.TAGVALS":
        return Answer(rows=tuple({"tag": tag} for tag in items))
    if reply.kind == b"%":
        return from_map(pairs(items))
    return from_array(command, int(items[0]), items[1:])
