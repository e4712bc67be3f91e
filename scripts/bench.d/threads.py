"""What io-threads leave to the thread that runs the commands. Its time for a request bounds the
rate on a machine with cores to spare, and can be measured on one without."""

import contextlib
import os
from pathlib import Path
from typing import Iterator

import peers
import tls
from comparison import Target, compare, microseconds, of_slices, rate_row
from report import Goal, Row
from sections import Bench, cleaned_up, sliced
from servers import BenchError, ReplyError, Server

WITHOUT_THREADS = "no threads"
LEAST_THREADED_READS = 0.9  # of a peer's requests; with fewer its threads were not in use
MOST_WAITING = 0.2  # of its running time: how long Valkey's main thread may wait for its core


def default_count() -> int:
    """One core is left to the load generator, where there is one to leave."""
    return max(2, min(4, len(os.sched_getaffinity(0)) - 1))


def keep_threads_active(valkey: Server) -> None:
    """By itself Valkey 9.1 wakes its first thread when the main thread has been busy for 30 % of
    about a second, and more as work piles up. They spin until it parks them, at least a second
    later: in the slices of the others. These settings use all threads while there are requests."""
    with contextlib.closing(valkey.client()) as client:
        try:
            client.command("CONFIG", "SET", "io-threads-always-active", "yes")
        except ReplyError:  # an older version
            client.command("CONFIG", "SET", "events-per-io-thread", 0)


@contextlib.contextmanager
def main_threads_apart(servers: list[Server]) -> Iterator[None]:
    """Main threads get one core; other threads and the load get the rest. Valkey counts its active
    time by the clock, so it must not lose its core in the middle of a request."""
    cores = os.sched_getaffinity(0)
    own = {min(cores)}
    rest = cores - own or own
    for server in servers:
        for thread in map(int, os.listdir(f"/proc/{server.pid}/task")):
            with contextlib.suppress(ProcessLookupError):
                os.sched_setaffinity(thread, own if thread == server.pid else rest)
    os.sched_setaffinity(0, rest)  # loads inherit it
    try:
        yield
    finally:
        os.sched_setaffinity(0, cores)


def counters(peer: Server) -> dict[str, float]:
    with contextlib.closing(peer.client()) as client:
        info = client.info("stats") | client.info("cpu")
    schedstat = Path(f"/proc/{peer.pid}/task/{peer.pid}/schedstat").read_text().split()
    seconds, waiting_seconds = (int(ns) / 1e9 for ns in schedstat[:2])
    return {"commands": float(info["total_commands_processed"]),
            "threaded_reads": float(info["io_threaded_reads_processed"]),
            "seconds": seconds, "waiting_seconds": waiting_seconds,
            "active_seconds": float(info.get("used_active_time_main_thread", seconds))}


def measured(bench: Bench, ours: list[Server], others: list[Server]) -> list[Target]:
    """Valkey's main thread spins while it waits for the others. That bounds no rate, so only the
    share that it reports as active counts."""
    before = [counters(peer) for peer in others]
    targets: list[Target] = sliced(bench, ours + others, "get", 1)
    for peer, earlier, target in zip(others, before, targets[len(ours):]):
        used = {name: value - earlier[name] for name, value in counters(peer).items()}
        target["threaded_reads"] = used["threaded_reads"] / used["commands"]
        target["active_share"] = min(1, used["active_seconds"] / used["seconds"])
        target["waiting"] = used["waiting_seconds"] / used["seconds"]
        for one in target["slices"]:
            one["main_thread_ns"] *= target["active_share"]
        if target["threaded_reads"] < LEAST_THREADED_READS:
            raise BenchError(f"the threads of {peer.name} read only "
                             f"{target['threaded_reads']:.0%} of the requests")
    return targets


def rows_of(bench: Bench, load: str, targets: list[Target], left_out: dict[str, str]) -> list[Row]:
    ours, without, *others = targets
    section = f"threads, --io-threads {bench.scale.io_threads}"
    bench.details[f"{section}: {load}"] = targets
    rows = []
    for beside, most in ((WITHOUT_THREADS, 0.25), ("Valkey", 1), ("Redis", None)):
        some = [ours, *(each for each in (without, *others) if each["name"].startswith(beside))]
        absent = {name: why for name, why in left_out.items() if name.startswith(beside)}
        if len(some) == 1 and most is None:
            continue
        name = f"main thread per {load}, io-threads {bench.scale.io_threads}"
        rows.append(compare(section, f"{load}, main thread", "µs",
                            of_slices(some, microseconds("main_thread_ns")), left_out=absent,
                            goal=Goal("ratio", at_most=most) if most else None,
                            headline=name if most else ""))
        if beside == "Valkey" and any(each["waiting"] > MOST_WAITING for each in some[1:]):
            rows[-1].ratio = None
            rows[-1].add_note("no ratio: Valkey's time is too long on so busy a machine")
        if len(some) == 1:
            rows[-1].add_note(f"there is no {beside} 8 or later to compare with")
            continue
        rows.append(compare(section, f"{load}, whole process", "µs",
                            of_slices(some, microseconds("process_ns"))))
        rows.append(rate_row(section, load, some))
    return rows


def threads(bench: Bench) -> list[Row]:
    """GET without a pipeline. Before version 8, the main thread of Redis and of Valkey does a
    share of the I/O and waits for the rest, so those are left out."""
    old = {name: "needs version 8" for name in bench.names[1:]
           if peers.major_version(name) < 8}
    ours = [bench.server(0), bench.server(0, WITHOUT_THREADS)]
    others = [bench.server(index) for index, name in enumerate(bench.names)
              if index and name not in old]
    with cleaned_up(ours + others) as servers:
        for server in servers:
            count = 1 if server.name == WITHOUT_THREADS else bench.scale.io_threads
            server.more_flags = ["--io-threads", str(count)]
            server.timed = True
        for server in ours:
            tls.start_with_tls(bench, server, "none")
        with_tls, without_tls = tls.start_peers(bench, others, "none")
        for server in others:
            if server.name.startswith("Valkey"):
                keep_threads_active(server)
        plain = [server.view(tls_port=0) for server in servers]
        bench.fill(plain, bench.scale.keys)
        with main_threads_apart(servers):
            return (rows_of(bench, "GET", measured(bench, plain[:2], plain[2:]), old)
                    + rows_of(bench, "GET over TLS", measured(bench, ours, with_tls),
                              old | without_tls))
