"""Patterns in which a supervisor stops other clients, and relies on it once it has the reply."""

import time

from cluster.probes import expect
from placements.pattern import Pattern, Round, let_write_travel

# Longer than a pause takes to reach all nodes.
PAUSE_SYNC_DELAY_MS = 40


def kill_with_write_in_flight(each: Round) -> None:
    writer, supervisor, reader = each.clients()
    writer_id = writer.call("CLIENT", "ID")
    writer.send(("INCR", each.key))
    let_write_travel()
    expect("CLIENT KILL", supervisor.call("CLIENT", "KILL", "ID", writer_id), 1)
    first = reader.call("GET", each.key)
    # This write takes the same way as the INCR, and is committed after it.
    each.connect("writer").call("INCR", f"{each.key}:later")
    expect("the second GET after CLIENT KILL", reader.call("GET", each.key), first)


def pause_with_writes_in_flight(each: Round) -> None:
    (supervisor,) = each.clients()
    writers = [each.connect_to(site) for site in each.sites]
    for writer in writers:
        writer.send(("INCR", each.key))
    let_write_travel()
    try:
        supervisor.call("CLIENT", "PAUSE", 3_600_000, "WRITE")
        first = supervisor.call("GET", each.key)
        time.sleep(2 * PAUSE_SYNC_DELAY_MS / 1000)  # lets a write that is in flight commit
        second = supervisor.call("GET", each.key)
    finally:
        each.connect("supervisor").call("CLIENT", "UNPAUSE")
    expect("the second GET after CLIENT PAUSE", second, first)
    counts = sorted(writer.replies()[0] for writer in writers)
    expect("the replies to INCR", counts, list(range(1, len(writers) + 1)))


def killed_worker_gets_no_job(each: Round) -> None:
    worker, supervisor, producer = each.clients()
    worker_id = worker.call("CLIENT", "ID")
    worker.send(("BLPOP", each.key, 0))
    let_write_travel()
    expect("CLIENT KILL", supervisor.call("CLIENT", "KILL", "ID", worker_id), 1)
    producer.call("RPUSH", each.key, "job")
    expect("the queue", producer.call("LRANGE", each.key, 0, -1), ["job"])


def unblocked_worker_gets_no_job(each: Round) -> None:
    """CLIENT UNBLOCK answers 0 if it comes before the BLPOP. The worker then gets the job."""
    worker, supervisor, producer = each.clients()
    worker_id = worker.call("CLIENT", "ID")
    worker.send(("BLPOP", each.key, 0))
    let_write_travel()
    unblocked = supervisor.call("CLIENT", "UNBLOCK", worker_id)
    producer.call("RPUSH", each.key, "job")
    popped = None if unblocked else [each.key, "job"]
    expect(f"BLPOP after CLIENT UNBLOCK answered {unblocked}", worker.replies()[0], popped)
    expect("the length of the queue", producer.call("LLEN", each.key), unblocked)


PATTERNS = {
    "kill-with-write-in-flight": Pattern(kill_with_write_in_flight, "writer supervisor reader"),
    "pause-with-writes-in-flight": Pattern(
        pause_with_writes_in_flight, "supervisor", exclusive=True, sync_delay_ms=PAUSE_SYNC_DELAY_MS
    ),
    "killed-worker": Pattern(killed_worker_gets_no_job, "worker supervisor producer"),
    "unblocked-worker": Pattern(unblocked_worker_gets_no_job, "worker supervisor producer"),
}
