"""The section archive: what archiving costs the writers and the node, and how long a restore takes.
The subject is compared with itself."""

import contextlib
import re
import shlex
import shutil
import statistics
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Iterator

from comparison import Target, compare, compare_once, of_rounds
from data_sections import take_snapshot
from region_pair import ask
from report import Goal, Row
from sections import CONNECTIONS, Bench, cleaned_up, rotated
from servers import BenchError, Server, redis_program

SECTION = "archive"
TOOL = "kvorum-wal"
NO_ARCHIVE = "no archive"
START = "a start"
# What stands before a folder's path in the archive's location.
STORES = {"a directory": "", "rclone": ":local:"}
POLL_S = 0.05
LIMIT_S = 300
MB = 1e6


def info(server: Server, section: str) -> dict[str, str]:
    with contextlib.closing(server.client()) as client:
        return dict(client.info(section))


def wait_until_archived(server: Server) -> None:
    deadline = time.monotonic() + LIMIT_S
    while True:
        state = info(server, "archive")
        if "archive_state" not in state:
            raise BenchError("not supported: this server has no archive")
        if int(state["archive_failures"]) or time.monotonic() > deadline:
            raise BenchError(f"the archive does not catch up: {state}")
        if (state["archive_state"] == "current"
                and int(state["archive_lsn"]) >= int(info(server, "quorum")["commit_lsn"])):
            return
        time.sleep(POLL_S)


def archive_flags(bench: Bench, location: str) -> list[str]:
    return ["--archive", location, "--archive-interval", str(bench.scale.archive_interval_s)]


@contextlib.contextmanager
def archive_folder(bench: Bench) -> Iterator[Path]:
    folder = bench.workspace.path / "archive"
    folder.mkdir()
    try:
        yield folder
    finally:
        shutil.rmtree(folder, ignore_errors=True)


# --- Writers and memory.

def peak_bytes(pid: int | str, program: str = "") -> int:
    """The kernel's record of the highest resident memory. It is 0 for a process that has ended, or
    that does not run `program` yet: until then a child shows its parent's memory."""
    try:
        status = Path(f"/proc/{pid}/status").read_text()
    except OSError:
        return 0
    peak = re.search(r"VmHWM:\s*(\d+)", status)
    return int(peak[1]) * 1024 if peak and status.startswith(f"Name:\t{program}") else 0


def rclone_bytes(server: Server) -> int:
    children = []
    for path in Path(f"/proc/{server.pid}/task").glob("*/children"):
        with contextlib.suppress(OSError):
            children += path.read_text().split()
    return sum(peak_bytes(child, "rclone") for child in children)


@contextlib.contextmanager
def watching_rclone(server: Server) -> Iterator[list[int]]:
    """Samples of the memory of all rclone processes that the server runs at once."""
    samples = [0]
    ended = threading.Event()

    def watch() -> None:
        while not ended.wait(POLL_S):
            samples.append(rclone_bytes(server))

    with ThreadPoolExecutor(1) as pool:
        thread = pool.submit(watch)
        try:
            yield samples
        finally:
            ended.set()
    thread.result()


def writers_turn(bench: Bench, data: Path, store: str, pipeline: int) -> Target:
    """Only one server runs at a time, or its uploads would slow the others' slices. The load warms
    up for one interval, so the slice has the uploads of as much log as it writes."""
    with archive_folder(bench) as folder, cleaned_up([bench.server(0, store)]) as (server,):
        shutil.copytree(data, server.data_dir, dirs_exist_ok=True)
        if store in STORES:
            server.more_flags = archive_flags(bench, f"{STORES[store]}{folder}")
        server.start("always")
        # Resets the peak: that of the start could hide the archive's.
        Path(f"/proc/{server.pid}/clear_refs").write_text("5")
        with watching_rclone(server) as samples:
            take_snapshot(server)
            if store in STORES:
                wait_until_archived(server)
            target = bench.load([server], workload="set", keys=bench.scale.keys, pipeline=pipeline,
                                connections=CONNECTIONS, warmup_slices=1, slices=1,
                                slice_ms=1000 * bench.scale.archive_interval_s).results()[0]
            lag_ms = int(info(server, "archive").get("archive_lag_ms", 0))
            if store in STORES:
                wait_until_archived(server)
        return {"rate": target["slices"][0]["rate"], "lag_s": lag_ms / 1000,
                "node_mb": peak_bytes(server.pid) / MB, "rclone_mb": max(samples) / MB}


def cost_rows(store: str, pipeline: int, turns: dict[str, list[Target]]) -> list[Row]:
    """An archive that falls behind costs less, so the note has its lag."""
    def most(figure: str) -> float:
        return float(max(one[figure] for one in turns[store]))

    label = f"SET P={pipeline}, archive through {store}"
    pair = {name: turns[name] for name in (store, NO_ARCHIVE)}
    rate = compare(SECTION, label, "/s", of_rounds(pair, lambda one: one["rate"]),
                   higher_is_better=True, goal=Goal("ratio", at_least=0.9),
                   note=f"the archive was up to {most('lag_s'):.1f} s behind when the load ended")
    usual_mb = statistics.median(one["node_mb"] for one in turns[NO_ARCHIVE])
    memory = compare_once(SECTION, f"{label}: more peak memory", "MB",
                          {store: most("node_mb") - usual_mb}, goal=Goal("ours", at_most=64),
                          note=f"the node has {usual_mb:.0f} MB without an archive")
    if STORES[store]:
        memory.add_note(f"rclone's processes take {most('rclone_mb'):.0f} MB besides")
    return [rate, memory]


def writers(bench: Bench) -> list[Row]:
    rows = []
    with cleaned_up([bench.server(0)]) as (original,):
        original.start("always")
        bench.fill([original], bench.scale.keys)
        take_snapshot(original)
        original.stop()
        for pipeline in (1, 16):
            turns: dict[str, list[Target]] = {store: [] for store in (*STORES, NO_ARCHIVE)}
            for turn in range(max(1, bench.scale.slices // 4)):
                for store in rotated(list(turns), turn):
                    turns[store].append(writers_turn(bench, original.data_dir, store, pipeline))
            bench.details[f"archive: SET P={pipeline}"] = turns
            for store in STORES:
                rows += cost_rows(store, pipeline, turns)
    return rows


# --- Restores.

def tool_path(bench: Bench) -> Path:
    """The tool of the same build as the subject."""
    program = shlex.split(bench.templates[0])[0].format(build_dir=bench.build_dir)
    return Path(program).with_name(TOOL)


def write_both(bench: Bench, server: Server, folder: Path, keys: int) -> None:
    """Gives the data directory and the archive the same snapshot, of half the keys, and the same
    log, with a SET of every key."""
    server.start("log")
    bench.fill([server], keys // 2)
    server.stop()
    server.more_flags = archive_flags(bench, str(folder))
    server.start("log")
    wait_until_archived(server)
    bench.fill([server], keys)
    wait_until_archived(server)
    server.stop()
    server.more_flags = []
    own, archived = (sorted(int(path.stem.split("-")[1], 16) for path in place.rglob("snap*.kvs"))
                     for place in (server.data_dir, folder))
    if not own or own[-1:] != archived[-1:]:
        raise BenchError(f"the node has snapshots at lsns {own}, and its archive at {archived}")


def start_seconds(server: Server, keys: int) -> float:
    seconds = float(server.start("log"))
    present = ask(server, "DBSIZE")
    server.stop()
    if present != keys:
        raise BenchError(f"{server.name} came back with {present} of {keys} keys")
    return seconds


def restore_seconds(bench: Bench, location: str, keys: int) -> float:
    """The start that checks the result is not counted."""
    with cleaned_up([bench.server(0, "restored")]) as (restored,):
        restored.remove_data()
        begin = time.monotonic()
        result = subprocess.run(
            [tool_path(bench), "restore", "--from", location, "--to", restored.data_dir],
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=LIMIT_S)
        seconds = time.monotonic() - begin
        if result.returncode != 0:
            raise BenchError(f"the restore failed: {result.stdout.strip()}")
        start_seconds(restored, keys)
    return seconds


def restore_turns(bench: Bench, keys: int) -> dict[str, list[float]]:
    turns: dict[str, list[float]] = {way: [] for way in (*STORES, START)}
    with archive_folder(bench) as folder, cleaned_up([bench.server(0)]) as (server,):
        write_both(bench, server, folder, keys)
        for turn in range(bench.scale.repeats):
            for way in rotated(list(turns), turn):
                turns[way].append(start_seconds(server, keys) if way == START
                                  else restore_seconds(bench, f"{STORES[way]}{folder}", keys))
    bench.details[f"archive: restore of {keys} keys"] = turns
    return turns


def restores(bench: Bench) -> list[Row]:
    few, many = bench.scale.dataset_keys // 10, bench.scale.dataset_keys
    turns = {keys: restore_turns(bench, keys) for keys in (few, many)}

    def growth(way: str) -> float:
        few_s, many_s = (statistics.median(turns[keys][way]) / keys for keys in (few, many))
        return float(many_s / few_s)

    rows = []
    for store in STORES:
        rows += [compare(SECTION, f"restore of {keys / 1e6:g} M keys through {store}", "s",
                         {way: turns[keys][way] for way in (store, START)},
                         goal=Goal("ratio", at_most=2)) for keys in turns]
        rows.append(compare_once(
            SECTION, f"its time for a key, {many / 1e6:g} M / {few / 1e6:g} M keys", "×",
            {way: growth(way) for way in (store, START)}, goal=Goal("ours", at_most=1.5)))
    return rows


def archive(bench: Bench) -> list[Row]:
    if redis_program(bench.templates[0]):
        raise BenchError("not supported: this section is about kvorum's own archive")
    if shutil.which("rclone") is None:
        raise BenchError("rclone is missing: apt-get install rclone")
    if not tool_path(bench).exists():
        raise BenchError(f"{tool_path(bench)} is not built")
    return writers(bench) + restores(bench)
