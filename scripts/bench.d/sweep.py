"""The section `sweep`: many short rows, with a sync each second and with a sync of every write."""

import contextlib
import itertools
import re
import resource
import statistics
import sys
from dataclasses import replace
from typing import Iterable, Iterator, Sequence

from comparison import (PROCESSOR_TIME, Target, add_canned_rate, add_processor_time, latency_row,
                        microseconds, of_slices, processor_row, rate_row)
from job_queues import APPLICATIONS, job_row, job_runs, processor_times
from load import Spread
from report import Goal, Row, ratio_text
from sections import Bench
from servers import BenchError, Server
from sweep_rows import DATA_SETS, JOB_PROCESSOR_AIMS, SCRIPTS, DataSet, Workload

POLICIES = ("everysec", "always")
READS = "reads"  # they write no log, so they are measured once and count for both policies
SECTIONS_WITH_AIMS = (READS, "everysec")
NOT_BEHIND = 0.95
NEW_NUMBERS = 10**8  # so many that a load hardly draws one twice
SEEDS = itertools.count(1000)
MEAN, WORST = "geometric mean", "worst: "  # how the labels of the summary begin


def label_of(data: DataSet, load: Workload) -> str:
    return f"{data.name}: {load.name} c={load.clients} P={load.pipeline}"


def is_wanted(bench: Bench, section: str, label: str) -> bool:
    return re.search(bench.scale.rows, f"{section} {label}") is not None


def fill(bench: Bench, servers: Sequence[Server], data: DataSet) -> None:
    for server in servers:
        with contextlib.closing(server.client()) as client:
            for source in SCRIPTS.values():
                client.command("SCRIPT", "LOAD", source)
            for command in data.setup:
                client.command(*command.split())
    for command in data.fill:
        bench.load(servers, command=command, order="sequential", keys=data.size, slice_ms=0,
                   requests=data.size, value_size=data.value_bytes, connections=1,
                   pipeline=5000).results()


def run_load(bench: Bench, servers: Sequence[Server], data: DataSet,
             load: Workload) -> list[Target]:
    # A slice of latencies lasts over a second, so that it has a sync with everysec too.
    slice_ms = bench.scale.sweep_slice_ms * (20 if load.rate else 1)
    draws = {"keys": NEW_NUMBERS, "seed": next(SEEDS)} if load.new_numbers else {"keys": data.size}
    targets: list[Target] = bench.load(
        [server.view(timed=True) for server in servers], command=load.command,
        value_size=data.value_bytes, connections=load.clients, pipeline=load.pipeline,
        rate=load.rate, subscribers=load.subscribers, slices=bench.scale.sweep_slices,
        slice_ms=slice_ms, warmup_slices=1, on_connect=load.on_connect, **draws).results()
    if not load.writes and any(each["nils"] > each["requests"] / 100 for each in targets):
        raise BenchError(f"{label_of(data, load)} did not find what was written")
    return targets


def load_rows(section: str, data: DataSet, load: Workload, targets: Sequence[Target],
              canned: Sequence[Target] = ()) -> Iterator[Row]:
    """The row of the load, and one of its processor time if that has a goal."""
    label, has_aims = label_of(data, load), section in SECTIONS_WITH_AIMS
    if load.rate:
        row = latency_row(section, label, targets, "p99.9",
                          goal=Goal("ratio", at_most=1 / NOT_BEHIND))
    else:
        least = load.aim if load.aim and has_aims else NOT_BEHIND
        row = rate_row(section, label, targets, goal=Goal("ratio", at_least=least))
    for target in canned:
        add_canned_rate(row, targets, target)
    times = of_slices(targets, microseconds("process_ns"))
    add_processor_time(row, times, "request")
    yield row
    if load.processor_aim and has_aims:
        yield processor_row(row, times, goal=Goal("ratio", at_most=load.processor_aim))


def rows_of_data(bench: Bench, policy: str, data: DataSet) -> Iterator[Row]:
    loads = [(READS, each) for each in data.workloads if not each.writes and policy == POLICIES[0]]
    loads += [(policy, each) for each in data.workloads if each.writes]
    loads = [(section, each) for section, each in loads
             if is_wanted(bench, section, label_of(data, each))]
    if loads:
        with bench.running(policy) as servers, bench.canned() as canned:
            fill(bench, servers, data)
            for section, load in loads:
                # The canned server delivers no messages, and a fixed rate says nothing of it.
                canned_servers = [] if load.subscribers or load.rate else canned
                targets = run_load(bench, servers + canned_servers, data, load)
                yield from load_rows(section, data, load, targets[:len(servers)],
                                     targets[len(servers):])


def application_rows(bench: Bench, policy: str, name: str) -> Iterator[Row]:
    with bench.running(policy) as servers:
        runs = job_runs(bench, servers, name)
    row = job_row(policy, f"jobs: {name}", runs, NOT_BEHIND)
    yield row
    if name in JOB_PROCESSOR_AIMS and policy in SECTIONS_WITH_AIMS:
        yield processor_row(row, processor_times(runs),
                            goal=Goal("ratio", at_most=JOB_PROCESSOR_AIMS[name]))


def all_rows(bench: Bench) -> Iterator[Row]:
    for policy in POLICIES:
        for data in DATA_SETS:
            yield from rows_of_data(bench, policy, data)
        for name in APPLICATIONS:
            if is_wanted(bench, policy, f"jobs: {name}"):
                yield from application_rows(bench, policy, name)


def speed(row: Row) -> float:
    """Above 1 if kvorum is ahead, also in a row of latencies."""
    assert row.ratio is not None
    return row.ratio.median if row.higher_is_better else 1 / row.ratio.median


def is_load(row: Row) -> bool:
    return not row.label.startswith((MEAN, WORST)) and not row.label.endswith(PROCESSOR_TIME)


def loads_of(policy: str, rows: Sequence[Row]) -> list[Row]:
    """The rows that count in the mean of `policy`."""
    return [row for row in rows if row.section in (READS, policy) and is_load(row)]


def mean_row(section: str, label: str, rows: Sequence[Row], goal: Goal | None = None) -> Row:
    mean = statistics.geometric_mean(map(speed, rows))
    behind = sum(speed(row) < NOT_BEHIND for row in rows)
    return Row(section, label, "", mean, 1, Spread.of([mean]), higher_is_better=True, goal=goal,
               note=f"behind in {behind} of {len(rows)} rows")


def summary(rows: Sequence[Row]) -> Iterator[Row]:
    for section in (READS, *POLICIES):
        own = [row for row in rows if row.section == section and is_load(row)]
        if len(own) > 1:
            yield mean_row(section, f"{MEAN} of {'reads' if section == READS else 'writes'}", own)
    for policy in POLICIES:
        counted = loads_of(policy, rows)
        if len(counted) < 2 or all(row.section == READS for row in counted):
            continue
        yield mean_row(policy, MEAN, counted, Goal("ratio", at_least=1.4))
        worst = min(counted, key=speed)
        yield replace(worst, section=policy, label=WORST + worst.label, goal=None)


def collected(bench: Bench, measured: Iterable[Row]) -> list[Row]:
    """Shows the progress, too."""
    rows = []
    for row in measured:
        print(f"bench: {row.section} {row.label}: {ratio_text(row.ratio)}", file=sys.stderr)
        rows.append(row)
    if not rows:
        raise BenchError(f"no row matches '{bench.scale.rows}'")
    return rows


def sweep(bench: Bench) -> list[Row]:
    # The load generator has 1,000 connections to each server.
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    rows = collected(bench, all_rows(bench))
    return [*rows, *summary(rows)]
