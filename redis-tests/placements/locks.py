"""Patterns in which two clients compete for a key, with WATCH or SET NX."""

from concurrent.futures import ThreadPoolExecutor
from functools import partial

from cluster.probes import expect
from placements.client import Client, transaction
from placements.pattern import Pattern, Round, let_write_travel

ATTEMPTS = 4


def increment(key: str, watcher: Client, reader: Client) -> int:
    """Returns how many attempts succeeded."""
    successes = 0
    for _ in range(ATTEMPTS):
        watcher.call("WATCH", key)
        value = int(reader.call("GET", key) or 0)
        successes += watcher.pipeline(*transaction(("SET", key, value + 1)))[-1] is not None
    return successes


def counter(each: Round) -> None:
    """A pool gives the GET to another connection than the WATCH."""
    watchers = [each.connect("watcher"), each.connect("rival")]
    readers = [each.connect("reader") for _ in watchers]
    with ThreadPoolExecutor() as pool:
        successes = sum(pool.map(partial(increment, each.key), watchers, readers))
    expect("the counter", int(readers[0].call("GET", each.key) or 0), successes)


def write_in_flight_is_read_or_aborts(each: Round) -> None:
    writer, watcher, reader = each.clients()
    writer.send(("SET", each.key, "new"))
    let_write_travel()
    watcher.call("WATCH", each.key)
    value = reader.call("GET", each.key)
    writer.replies()
    if value is None:
        reply = watcher.pipeline(*transaction(("SET", each.key, "stale")))[-1]
        expect("EXEC after a write that GET did not show", reply, None)


def loser_reads_winner(each: Round, on_own_connection: bool) -> None:
    first, second = each.connect("first"), each.connect("second")
    reader = second if on_own_connection else each.connect("reader")
    for client in first, second:
        client.send(("WATCH", each.key))
    for client in first, second:
        client.replies()
    first.send(*transaction(("SET", each.key, "first")))
    let_write_travel()
    second_won = second.pipeline(*transaction(("SET", each.key, "second")))[-1] is not None
    expect("GET after EXEC", reader.call("GET", each.key), "second" if second_won else "first")
    expect("the number of winners", second_won + (first.replies()[-1] is not None), 1)


def loser_of_set_nx_reads_holder(each: Round) -> None:
    first, second, reader = each.clients()
    first.send(("SET", each.key, "first", "NX"))
    let_write_travel()
    holder = "second" if second.call("SET", each.key, "second", "NX") else "first"
    expect("GET after SET NX", reader.call("GET", each.key), holder)


PATTERNS = {
    "counter": Pattern(counter, "watcher rival reader", rounds=1),
    "write-in-flight": Pattern(write_in_flight_is_read_or_aborts, "writer watcher reader", 3),
    "loser-reads-on-own-connection": Pattern(
        partial(loser_reads_winner, on_own_connection=True), "first second", rounds=5
    ),
    "loser-reads-on-other-connection": Pattern(
        partial(loser_reads_winner, on_own_connection=False), "first second reader"
    ),
    "loser-of-set-nx": Pattern(loser_of_set_nx_reads_holder, "first second reader", rounds=1),
}
