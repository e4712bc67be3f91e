"""Patterns that depend on when a subscription begins and ends.

A last message shows that no earlier one is still under way, so nothing waits for a timeout.
"""

from functools import partial

from cluster.probes import Wrong, expect
from placements.client import transaction
from placements.pattern import Pattern, Round, let_write_travel
from placements.sites import call_each

SET_AND_PUBLISH = "redis.call('SET', KEYS[1], 'done') redis.call('PUBLISH', KEYS[1], 'done')"
EVENTS_ON = ("CONFIG", "SET", "notify-keyspace-events", "KA")
EVENTS_OFF = ("CONFIG", "SET", "notify-keyspace-events", "")


def events_of(key: str) -> str:
    return f"__keyspace@0__:{key}"


def value_or_message(each: Round, form: str) -> None:
    worker, waiter, reader = each.clients()
    commands = [("SET", each.key, "done"), ("PUBLISH", each.key, "done")]
    forms = {
        "transaction": transaction(*commands),
        "pipeline": commands,
        "script": [("EVAL", SET_AND_PUBLISH, 1, each.key)],
    }
    worker.send(*forms[form])
    let_write_travel()
    waiter.subscribe(each.key)
    if reader.call("GET", each.key) is None:
        worker.call("PUBLISH", each.key, "last")
        expect("the messages after GET found nothing", waiter.messages_before("last"), ["done"])


def value_or_event(each: Round) -> None:
    worker, waiter, reader = each.clients()
    worker.send(("SET", each.key, "done"))
    let_write_travel()
    waiter.subscribe(events_of(each.key))
    if reader.call("GET", each.key) is None:
        worker.call("DEL", each.key)
        expect("the events after GET found nothing", waiter.messages_before("del"), ["set"])


def hand_over(each: Round) -> None:
    """The new subscriber is confirmed before the old one leaves."""
    publisher, old, new = each.clients()
    old.subscribe(each.key)
    publisher.send(*transaction(("INCR", each.key), ("PUBLISH", each.key, "with a write")))
    publisher.send(("PUBLISH", each.key, "alone"))
    let_write_travel()
    new.subscribe(each.key)
    received = old.unsubscribe()
    publisher.call("PUBLISH", each.key, "last")
    received += new.messages_before("last")
    if missing := {"with a write", "alone"}.difference(received):
        raise Wrong(f"neither subscriber got {sorted(missing)}")


def events_while_subscribed(each: Round) -> None:
    writer, subscriber = each.clients()
    writer.pipeline(("SET", each.key, "old"), ("DEL", each.key))
    subscriber.subscribe(events_of(each.key))
    writer.call("SET", each.key, "new")
    expect("the events", subscriber.unsubscribe(), ["set"])


def messages_while_subscribed(each: Round) -> None:
    publisher, subscriber = each.clients()
    publisher.call("PUBLISH", each.key, "before")
    subscriber.subscribe(each.key)
    publisher.call("PUBLISH", each.key, "between")
    expect("the messages", subscriber.unsubscribe(), ["between"])


def publish_counts(each: Round, prefix: str) -> None:
    """`prefix` is that of the command: none, P for a pattern or S for a shard channel."""
    subscriber, publisher = each.clients()
    publish = ("SPUBLISH" if prefix == "s" else "PUBLISH", each.key, "hello")
    subscriber.subscribe(each.key, f"{prefix}subscribe")
    expect("the receivers after subscribing", publisher.call(*publish), 1)
    subscriber.unsubscribe(f"{prefix}unsubscribe")
    expect("the receivers after unsubscribing", publisher.call(*publish), 0)


def numsub_counts(each: Round) -> None:
    subscriber, observer = each.clients()
    subscriber.subscribe(each.key)
    expect("NUMSUB after SUBSCRIBE", observer.call("PUBSUB", "NUMSUB", each.key)[1], 1)
    subscriber.unsubscribe()
    expect("NUMSUB after UNSUBSCRIBE", observer.call("PUBSUB", "NUMSUB", each.key)[1], 0)


def events_turned_on_elsewhere(each: Round) -> None:
    operator, subscriber = each.clients()
    writers = [each.connect_to(site) for site in each.sites]
    each.callback(call_each, each.sites.values(), *EVENTS_ON)
    call_each(each.sites.values(), *EVENTS_OFF)
    operator.call(*EVENTS_ON)
    subscriber.subscribe(events_of(each.key))
    for writer in writers:
        writer.send(("SET", each.key, "value"))
    for writer in writers:
        writer.replies()
    operator.call("PUBLISH", events_of(each.key), "last")
    expect("the events", subscriber.messages_before("last"), ["set"] * len(writers))


PATTERNS = {
    **{
        f"value-or-message-of-{form}": Pattern(
            partial(value_or_message, form=form), "worker waiter reader", rounds=3
        )
        for form in ("transaction", "pipeline", "script")
    },
    "value-or-event": Pattern(value_or_event, "worker waiter reader", rounds=3),
    "hand-over": Pattern(hand_over, "publisher old new", rounds=3),
    "events-while-subscribed": Pattern(events_while_subscribed, "writer subscriber"),
    "messages-while-subscribed": Pattern(messages_while_subscribed, "publisher subscriber"),
    **{
        f"publish-counts-{prefix}subscribe": Pattern(
            partial(publish_counts, prefix=prefix), "subscriber publisher"
        )
        for prefix in ("", "p", "s")
    },
    "numsub-counts": Pattern(numsub_counts, "subscriber observer"),
    "events-turned-on-elsewhere": Pattern(
        events_turned_on_elsewhere, "operator subscriber", rounds=1, exclusive=True
    ),
}
