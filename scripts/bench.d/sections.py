"""Sections measured under load: throughput, tail latency, instructions per request."""

import contextlib
import re
import shutil
import subprocess
from dataclasses import dataclass, field
from pathlib import Path
from typing import Iterator

from clusters import Cluster
from comparison import compare_once, latency_row, rate_row
from load import Load
from report import Goal
from servers import BenchError, CannedServer, Server, Workspace

CONNECTIONS = 50
COUNTED_KEYS = 100_000  # for instructions: filling them takes a while under valgrind


@dataclass
class Scale:
    """How much is measured; the goals are about the whole, `--quick` shows that it runs."""
    slices: int = 24
    slice_ms: int = 250
    type_slices: int = 8  # of each of some ninety rows
    type_requests: int = 48_000  # in a slice of a default test, a tenth without a pipeline
    keys: int = 1_000_000
    dataset_keys: int = 5_000_000
    growth_keys: int = 10_000_000
    repeats: int = 3
    stall_rate: int = 50_000
    snapshot_pairs: int = 10
    baseline_ms: int = 6_000
    counted_requests: int = 200_000
    failovers: int = 20
    missed_records: int = 1_000_000
    absence_writes: int = 5_000_000
    election_minutes: float = 10
    cache_seconds: float = 20
    pause_rounds: int = 5
    archive_interval_s: int = 5  # the server's default, and the length of a slice
    io_threads: int = 2  # in the section about them
    sweep_slices: int = 6
    sweep_slice_ms: int = 60
    sweep_jobs: int = 1000
    rows: str = ""  # a regular expression
    element_mib: int = 64  # about what a row of element-sizes stores
    drift_share: float = 1  # of the data in the section drift
    drift_rest_s: float = 12  # jemalloc keeps freed pages for 10 s
    data_gb: float = 0.4  # in the sections full-nodes and witness
    shop_keys: int = 200_000
    shop_words: int = 45  # of a product
    shop_json: bool = False  # the subject holds documents in place of hashes
    shop_start_mb: int = 0  # of text, for the row of a start; 0 leaves it out
    shop_aged: bool = False  # also after all keys were overwritten
    witness_turns: int = 4  # in each role
    witness_failovers: int = 3  # of each kind in a turn
    witness_flags: tuple[str, ...] = ()

    @staticmethod
    def quick():
        return Scale(slices=6, slice_ms=100, keys=100_000, dataset_keys=500_000,
                     growth_keys=1_000_000, repeats=2, snapshot_pairs=2, baseline_ms=2_000,
                     counted_requests=50_000, failovers=5, missed_records=100_000,
                     election_minutes=0.25, type_slices=4, cache_seconds=6, pause_rounds=1,
                     type_requests=9_600, absence_writes=300_000, sweep_slices=2,
                     sweep_slice_ms=10, sweep_jobs=50, archive_interval_s=1, element_mib=16,
                     drift_share=0.25, drift_rest_s=1, data_gb=0.08, witness_turns=2,
                     witness_failovers=1, shop_keys=5_000,
                     witness_flags=("--snapshot-wal-size", "64mb", "--segment-size", "8mb"))


@dataclass
class Bench:
    """What every section needs. The first server is the subject (kvorum), the others are peers."""
    workspace: Workspace
    build_dir: Path
    templates: list
    names: list[str]
    scale: Scale
    main_only: bool = False  # sections leave out the loads that the main table does not need
    details: dict = field(default_factory=dict)
    peer_folders: list[Path] = field(default_factory=list)  # for peers that few sections need

    def server(self, index, name=None):
        return Server(self.workspace, name or self.names[index], self.templates[index],
                      self.build_dir)

    def servers(self):
        """All servers, not started; stopped and their data removed at the end."""
        return cleaned_up([self.server(index) for index in range(len(self.names))])

    def clusters(self):
        return [Cluster(self.workspace, name, template, self.build_dir)
                for name, template in zip(self.names, self.templates)]

    @contextlib.contextmanager
    def running(self, durability):
        with self.servers() as servers:
            for server in servers:
                server.start(durability)
            yield servers

    @contextlib.contextmanager
    def canned(self) -> Iterator[list[Server]]:
        """The running server of canned replies, or no server if it is not built."""
        built = (self.build_dir / CannedServer.PROGRAM).exists()
        with cleaned_up([CannedServer(self.workspace, self.build_dir)] if built else []) as servers:
            for server in servers:
                server.start("none")
            yield servers

    def load(self, servers, **options):
        return Load(self.workspace, self.build_dir / "kvorum_load", servers, **options)

    def fill(self, servers, keys):
        """Writes the keys 0 … keys - 1 into each server, and checks that they are there."""
        self.load(servers, workload="set", order="sequential", keys=keys, requests=keys,
                  connections=CONNECTIONS, pipeline=64, slice_ms=0).results()
        for server in servers:
            with contextlib.closing(server.client()) as client:
                present = client.command("DBSIZE")
            if present != keys:
                raise BenchError(f"{server.name} has {present} keys instead of {keys}")


@contextlib.contextmanager
def cleaned_up(servers):
    """Stops the servers and removes their data at the end."""
    with contextlib.ExitStack() as cleanup:
        for server in servers:
            cleanup.callback(server.remove_data)
            cleanup.callback(server.stop)
        yield servers


def rotated(servers, turn):
    """As in kvorum_load: who is first changes with each turn, the direction with each cycle."""
    step = -1 if turn // len(servers) % 2 else 1
    return [servers[(turn + k * step) % len(servers)] for k in range(len(servers))]


def headline(what, pipeline):
    return what if pipeline == 1 else f"{what}, P{pipeline}"


def sliced(bench, servers, workload, pipeline, keys=None):
    """The targets of alternating slices in the closed loop."""
    cpu_s = [server.cpu_s() for server in servers]
    targets = bench.load(servers, workload=workload, keys=keys or bench.scale.keys,
                         pipeline=pipeline, connections=CONNECTIONS, slices=bench.scale.slices,
                         slice_ms=bench.scale.slice_ms, warmup_slices=2).results()
    for server, target, before in zip(servers, targets, cpu_s):
        target["server_cpu_s"] = round(server.cpu_s() - before, 2)  # warm-up included
        if target["nils"]:
            raise BenchError(f"{server.name} answered nil to {target['nils']} GETs of present keys")
    return targets


def throughput(bench, servers, section, workload, pipeline, goal_ratio, keys=None, **more):
    """One Row and the targets. `more` are fields of the row."""
    targets = sliced(bench, servers, workload, pipeline, keys)
    label = f"{workload.upper()} c={CONNECTIONS} P={pipeline}"
    bench.details[f"{section}: {label}"] = targets
    goal = goal_ratio and Goal("ratio", at_least=goal_ratio)
    return rate_row(section, label, targets, goal=goal, **more), targets


def get(bench):
    """The server of canned replies takes its turns too, and gets rows of its own."""
    rows = []
    with bench.running("none") as servers, bench.canned() as canned:
        bench.fill(servers, bench.scale.keys)
        for pipeline, goal in ((1, 1.1), (16, 1.5), (64, 2.0))[:2 if bench.main_only else 3]:
            label = f"GET c={CONNECTIONS} P={pipeline}"
            targets = sliced(bench, servers + canned, "get", pipeline)
            bench.details[f"get: {label}"] = targets
            rows.append(rate_row("get", label, targets[:len(servers)],
                                 goal=Goal("ratio", at_least=goal),
                                 headline=headline("GET", pipeline) if pipeline < 64 else ""))
            if canned:
                rows.append(rate_row("limit", label, [targets[-1], *targets[1:-1]], drawn=True,
                                     note=f"canned replies in place of {bench.names[0]}",
                                     headline=rows[-1].headline
                                     and headline("the limit: canned replies", pipeline)))
            else:
                rows[-1].add_note(f"no limit: {CannedServer.PROGRAM} is not built")
    return rows


def set_durable(bench):
    rows = []
    with bench.running("always") as servers:
        bench.fill(servers, bench.scale.keys)
        for pipeline, goal in ((1, 1.25), (16, 2.2)):
            row, targets = throughput(bench, servers, "set, fsync always", "set", pipeline, goal,
                                      headline=headline("SET, synced", pipeline))
            rows.append(row)
            if not bench.main_only:
                rows.append(latency_row(row.section, row.label, targets, "p99.9",
                                        goal=Goal("ratio", at_most=0.5)))
    return rows


def instructions(bench):
    counter = instruction_counter(bench)
    rows = []
    # A peer's SET keeps no log here: the goal compares ours, log and fsync included, with that.
    for workload, durability, goal in (("get", "none", 1500), ("set", "always", 2500)):
        with bench.servers() as servers:
            counts = {server.name: counter(bench, server,
                                           durability if server is servers[0] else "none", workload)
                      for server in servers}
        label = f"{workload.upper()} P=16, user space"
        rows.append(compare_once("instructions", label, "", counts,
                                 goal=Goal("ours", at_most=goal)))
    rows[-1].note = (f"{bench.names[0]} with log and fsync, the peers without any log; "
                     f"counted by {counter.__name__.removeprefix('count_with_')}")
    return rows


def instruction_counter(bench):
    probe = ["perf", "stat", "-x,", "-e", "instructions:u", "true"]
    if shutil.which("perf"):
        outcome = subprocess.run(probe, capture_output=True, text=True, check=False)
        if outcome.returncode == 0 and re.match(r"\d+,", outcome.stderr):
            return count_with_perf
    if shutil.which("valgrind") and shutil.which("callgrind_control"):
        return count_with_callgrind
    raise BenchError("not supported: perf counts no instructions here and valgrind is missing")


def run_counted_load(bench, server, workload, wrapper=()):
    bench.load([server], wrapper=wrapper, workload=workload, keys=COUNTED_KEYS, slice_ms=0,
               requests=bench.scale.counted_requests, connections=CONNECTIONS,
               pipeline=16).results()


def count_with_perf(bench, server, durability, workload):
    server.start(durability)
    bench.fill([server], COUNTED_KEYS)
    count = perf_count(bench, server, workload)
    server.stop()
    return count


def perf_count(bench, server, workload):
    output = bench.workspace.path / "perf.csv"
    run_counted_load(bench, server, workload, ["perf", "stat", "-x,", "-e", "instructions:u", "-o",
                                               str(output), "-p", str(server.pid), "--"])
    counted = re.search(r"^(\d+),", output.read_text(), re.MULTILINE)
    if counted is None:
        raise BenchError("perf counted nothing: " + output.read_text().strip())
    return int(counted[1]) / bench.scale.counted_requests


def count_with_callgrind(bench, server, durability, workload):
    output = bench.workspace.path / f"callgrind.{server.name}.{workload}"
    server.start(durability, callgrind_wrapper(output))
    bench.fill([server], COUNTED_KEYS)
    return callgrind_count(bench, server, workload, output)


def callgrind_wrapper(output):
    return ["valgrind", "--tool=callgrind", f"--callgrind-out-file={output}"]


def callgrind_count(bench, server, workload, output):
    """Of a server that callgrind_wrapper(output) has started; stops it."""
    # The defragmenter checks the heap on a timer, so far more often per request under valgrind.
    with contextlib.closing(server.client()) as client:
        client.command("CONFIG", "SET", "activedefrag", "no")
    dump = ["callgrind_control", "--dump", str(server.pid)]  # and starts again from zero
    subprocess.run(dump, check=True, capture_output=True, timeout=60)
    run_counted_load(bench, server, workload)
    subprocess.run(dump, check=True, capture_output=True, timeout=60)
    server.stop()
    totals = re.search(r"^totals: (\d+)", Path(f"{output}.2").read_text(), re.MULTILINE)
    return int(totals[1]) / bench.scale.counted_requests
