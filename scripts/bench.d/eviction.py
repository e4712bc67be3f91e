"""The section about eviction: SET at the memory limit, and hit rates of a cache."""

import contextlib
import itertools
import random
import time

from comparison import compare_once
from report import Goal
from sections import cleaned_up
from servers import BenchError
from type_sections import rate

POLICIES = ("allkeys-lru", "allkeys-lfu")
ZIPF_KEYS = 200_000
ZIPF_EXPONENT = 0.99
HELD_KEYS = 20_000  # by the reference
VALUE = "v" * 100
BATCH = 50
# All servers know the last use of a key to the second, so hit rates depend on the pace. At this
# one an unused key stays for three seconds.
REQUESTS_PER_S = 20_000


def key_name(number):
    return f"key:{number:08}"


def counted_bytes(client):
    memory = client.info("memory")
    return int(memory["used_memory"]) - int(memory["mem_not_counted_for_evict"])


def store(client, keys):
    if keys:
        client.command("MSET", *(word for key in keys for word in (key, VALUE)))


def set_at_limit(bench, policy):
    with bench.running("always") as servers:
        # Far more than the clients' buffers take, which redis-server counts.
        bench.fill(servers, max(bench.scale.keys // 4, 100_000))
        for server in servers:
            with contextlib.closing(server.client()) as client:
                client.command("CONFIG", "SET", "maxmemory-policy", policy,
                               "maxmemory", counted_bytes(client))
        # Nearly every SET is of a new key.
        return [rate(bench, servers, "eviction", f"SET {policy}", 1.0, workload="set",
                     keys=100 * bench.scale.keys, pipeline=pipeline, slice_ms=200)[0]
                for pipeline in (1, 16)]


def play_zipf(clients, seconds, each_step):
    """Reads the same keys everywhere, and stores those that are missing. Returns the percentages
    of hits in the second half."""
    weights = list(itertools.accumulate(rank ** -ZIPF_EXPONENT for rank in range(1, ZIPF_KEYS + 1)))
    chance = random.Random(1)
    half = int(seconds * REQUESTS_PER_S / BATCH / 2)
    misses = [0] * len(clients)
    begin = time.monotonic()
    for step in range(2 * half):
        time.sleep(max(0, begin + step * BATCH / REQUESTS_PER_S - time.monotonic()))
        keys = [key_name(n) for n in chance.choices(range(ZIPF_KEYS), cum_weights=weights, k=BATCH)]
        for index, client in enumerate(clients):
            missing = [key for key, value in zip(keys, client.command("MGET", *keys)) if not value]
            store(client, missing)
            misses[index] += len(missing) if step >= half else 0
        each_step(step)
    return [100 - 100 * missed / (half * BATCH) for missed in misses]


def limit_for_held_keys(client):
    """The maxmemory at which the server holds HELD_KEYS, and how much of it they take."""
    empty = counted_bytes(client)
    for first in range(0, HELD_KEYS, BATCH):
        store(client, [key_name(n) for n in range(first, first + BATCH)])
    full = counted_bytes(client)
    client.command("FLUSHALL")
    return full, full - empty


def hit_rates(bench, policy):
    """Each peer gets a run of its own. A row is that of the peer which we are least ahead of."""
    runs = [hit_rates_beside(bench, policy, index) for index in range(1, len(bench.names))]
    rows = []
    for candidates in zip(*runs):
        rows.append(min(candidates, key=lambda row: row.ratio.median))
        rows[-1].peers = {row.peer: row.theirs for row in candidates}
    return rows


def hit_rates_beside(bench, policy, peer):
    """The subject runs twice: with as many keys as the reference, and with as much memory."""
    with cleaned_up([bench.server(index) for index in (0, peer, 0)]) as servers, \
            contextlib.ExitStack() as stack:
        for server in servers:
            server.start("none")
        clients = [stack.enter_context(contextlib.closing(s.client())) for s in servers]
        same_keys, reference, _ = clients
        for client in clients:
            client.command("CONFIG", "SET", "maxmemory-policy", policy)
        ours, our_data = limit_for_held_keys(same_keys)
        theirs, their_data = limit_for_held_keys(reference)
        for client, limit in zip(clients, (ours, theirs, ours - our_data + their_data)):
            client.command("CONFIG", "SET", "maxmemory", limit)

        def hold_as_many_keys(step):
            if step % 100 == 0 and reference.info("stats")["evicted_keys"] != "0":
                more = reference.command("DBSIZE") - same_keys.command("DBSIZE")
                same_keys.command("CONFIG", "SET", "maxmemory",
                                  counted_bytes(same_keys) + more * our_data // HELD_KEYS)

        hits = play_zipf(clients, bench.scale.cache_seconds, hold_as_many_keys)
        held = [client.command("DBSIZE") for client in clients]
        if reference.info("stats")["evicted_keys"] == "0":
            raise BenchError("the cache did not become full")
    return [compare_once("eviction", f"hits {policy}, same {same}", "%",
                         {bench.names[0]: hits[index], bench.names[peer]: hits[1]},
                         higher_is_better=True, goal=Goal("ratio", at_least=1.0),
                         note=f"{held[index]:,} and {held[1]:,} keys held")
            for index, same in ((0, "number of keys"), (2, "memory for keys"))]


def eviction(bench):
    return [row for measure in (set_at_limit, hit_rates) for policy in POLICIES
            for row in measure(bench, policy)]
