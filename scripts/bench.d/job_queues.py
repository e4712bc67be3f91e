"""The section jobs: real job queues on one node, with this machine's disk and a rented one."""

import contextlib
import subprocess
from pathlib import Path
from typing import Iterator

from cloud_cluster import TMPFS, with_rented_disk
from comparison import compare
from report import Goal, Row
from sections import Bench, rotated
from servers import Server, Workspace

PROGRAMS = Path(__file__).resolve().parents[2] / "redis-tests/applications/programs"
# Each takes a port, a number of jobs and perhaps their size, and prints the jobs per second.
APPLICATIONS = {"BullMQ": ["node", "bullmq_rate.mjs"],
                "Sidekiq": ["/usr/bin/ruby", "sidekiq_rate.rb"]}
PAYLOAD_BYTES = (200, 3000)
SYNC_MS = 2


def job_rates(bench: Bench, servers: list[Server], name: str,
              *payload_bytes: int) -> dict[str, list[float]]:
    rates: dict[str, list[float]] = {each: [] for each in bench.names}
    for turn in range(bench.scale.sweep_slices // 2):
        for server in rotated(servers, turn):
            numbers = (server.port, bench.scale.sweep_jobs, *payload_bytes)
            output = subprocess.check_output([*APPLICATIONS[name], *map(str, numbers)],
                                             cwd=PROGRAMS, timeout=120)
            rates[server.name].append(float(output))
    return rates


def job_rows(bench: Bench, servers: list[Server], section: str, goal: float) -> Iterator[Row]:
    for name in APPLICATIONS:
        for size in PAYLOAD_BYTES:
            yield compare(section, f"{name}, {size:,} bytes", "/s",
                          job_rates(bench, servers, name, size), higher_is_better=True,
                          goal=Goal("ratio", at_least=goal))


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
