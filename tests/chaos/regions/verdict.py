"""Judges what the regions hold by the clients' ledgers."""

from collections import Counter

READERS = {b"string": ["GET"], b"hash": ["HGETALL"], b"set": ["SMEMBERS"],
           b"list": ["LRANGE", 0, -1], b"zset": ["ZRANGE", 0, -1, "WITHSCORES"]}


def read_out(node):
    """All keys of database 0 with their values, and their expiries."""
    def ask_alone(commands):
        return node.ask_all(["CLIENT", "REGIONS", 1, 1], *commands)[1:]

    (keys,) = ask_alone([["KEYS", "*"]])
    types = ask_alone(["TYPE", key] for key in keys)
    values = ask_alone([READERS[kind][0], key, *READERS[kind][1:]]
                       for key, kind in zip(keys, types))
    contents = {}
    for key, kind, value in zip(keys, types, values):
        if kind in (b"hash", b"zset"):
            value = dict(zip(value[::2], value[1::2]))
        contents[key] = set(value) if kind == b"set" else value
    return contents, dict(zip(keys, ask_alone(["PEXPIRETIME", key] for key in keys)))


def wrong_sums(contents, ledgers):
    sums = Counter()
    for ledger in ledgers:
        sums.update(ledger.sums)
    for (key, field), total in sums.items():
        shown = contents.get(key) if field is None else contents.get(key, {}).get(field)
        if shown != b"%d" % total:
            yield f"{key} {field or ''} is {shown}, but the increments add up to {total}"


def wrong_strings(contents, ledgers):
    for ledger in ledgers:
        for key, value in ledger.own.items():
            if contents.get(key) != value:
                yield f"{key} is {contents.get(key)!r:.40}, not {value!r:.40}"
    for key in {key for ledger in ledgers for key in ledger.contested}:
        if contents.get(key) not in [each.contested[key] for each in ledgers
                                     if key in each.contested]:
            yield f"{key} is {contents.get(key)}, which is nobody's last write"


def wrong_elements(contents, prefix, put, taken):
    put, taken = set().union(*put), set().union(*taken)
    shown = Counter((key, element) for key, value in contents.items() if key.startswith(prefix)
                    for element in value)
    expected = Counter(put - taken)
    for what, elements in (("lost", expected - shown), ("too many", shown - expected),
                           ("taken but never added", taken - put)):
        if elements:
            yield f"{what}: {len(elements)} elements, such as {min(elements)}"


def wrong_journal(contents, ledgers):
    journal = contents.get(b"journal", [])
    if len(journal) != sum(len(ledger.journal) for ledger in ledgers):
        yield f"the journal has {len(journal)} elements, which is not the number of pushes"
    for ledger in ledgers:
        own = set(ledger.journal)
        if [element for element in journal if element in own] != ledger.journal:
            yield f"the journal lacks the order of the pushes from {ledger.journal[0]} on"


def problems(contents, ledgers):
    return [*wrong_sums(contents, ledgers), *wrong_strings(contents, ledgers),
            *wrong_elements(contents, b"set:", [each.added for each in ledgers],
                            [each.removed for each in ledgers]),
            *wrong_elements(contents, b"queue:", [each.pushed for each in ledgers],
                            [each.popped for each in ledgers]),
            *wrong_journal(contents, ledgers)]
