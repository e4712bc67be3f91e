"""The section jobs: real job queues on one node, with this machine's disk and a rented one."""

import contextlib
import subprocess
from pathlib import Path
from typing import Iterator, NamedTuple

from cloud_cluster import TMPFS, with_rented_disk
from comparison import add_processor_time, compare, of_rounds
from report import Goal, Row
from sections import Bench, rotated
from servers import Server, Workspace

PROGRAMS = Path(__file__).resolve().parents[2] / "redis-tests/applications/programs"
# Each takes a port, a number of jobs and perhaps their size, and prints the jobs per second.
APPLICATIONS = {"BullMQ": ["node", "bullmq_rate.mjs"],
                "Sidekiq": ["/usr/bin/ruby", "sidekiq_rate.rb"]}
PAYLOAD_BYTES = (200, 3000)
SYNC_MS = 2


class Run(NamedTuple):
    rate: float
    processor_us: float  # the server's for each job, with what the application's start costs it


def job_runs(bench: Bench, servers: list[Server], name: str,
             *payload_bytes: int) -> dict[str, list[Run]]:
    runs: dict[str, list[Run]] = {each: [] for each in bench.names}
    for turn in range(bench.scale.sweep_slices // 2):
        for server in rotated(servers, turn):
            numbers = (server.port, bench.scale.sweep_jobs, *payload_bytes)
            before_s = server.cpu_s()
            output = subprocess.check_output([*APPLICATIONS[name], *map(str, numbers)],
                                             cwd=PROGRAMS, timeout=120)
            used_us = (server.cpu_s() - before_s) * 1e6
            runs[server.name].append(Run(float(output), used_us / bench.scale.sweep_jobs))
    return runs


def job_row(section: str, label: str, runs: dict[str, list[Run]], goal: float) -> Row:
    row = compare(section, label, "/s", of_rounds(runs, lambda run: run.rate),
                  higher_is_better=True, goal=Goal("ratio", at_least=goal))
    add_processor_time(row, processor_times(runs), "job")
    return row


def processor_times(runs: dict[str, list[Run]]) -> dict[str, list[float]]:
    return of_rounds(runs, lambda run: run.processor_us)


def job_rows(bench: Bench, servers: list[Server], section: str, goal: float) -> Iterator[Row]:
    for name in APPLICATIONS:
        for size in PAYLOAD_BYTES:
            yield job_row(section, f"{name}, {size:,} bytes", job_runs(bench, servers, name, size),
                          goal)


def jobs(bench: Bench) -> list[Row]:
    with bench.running("everysec") as servers:
        rows = list(job_rows(bench, servers, "jobs, a sync each second", 1.1))
    with contextlib.closing(Workspace(TMPFS)) as workspace:
        servers = [Server(workspace, name, template, bench.build_dir)
                   for name, template in zip(bench.names, bench.templates)]
        for server in servers:
            server.start("always", with_rented_disk(bench, server, SYNC_MS))
        rows += job_rows(bench, servers, f"jobs, every write synced in {SYNC_MS} ms", 1.5)
    return rows
