"""The section `write-latency`: how long one client waits until two of three disks have its SET."""

import contextlib
from pathlib import Path
from typing import Any

import etcd
from cluster_sections import running
from comparison import compare, of_rounds
from load import Load
from report import Row
from sections import Bench, rotated
from write_sections import with_waitaof

SLICES_IN_ROUND = 4  # a round needs some hundred writes for its 99th percentile


def latencies_us(bench: Bench, program: Path, server: Any) -> dict[str, float]:
    load = Load(bench.workspace, program, [server], workload="set", keys=bench.scale.keys,
                connections=1, pipeline=1, slices=SLICES_IN_ROUND, warmup_slices=1,
                slice_ms=bench.scale.slice_ms)
    return dict(load.results()[0]["latency_us"])


def write_latency(bench: Bench) -> list[Row]:
    clusters = bench.clusters()
    with running(clusters), contextlib.ExitStack() as stack:
        ours = clusters[0].wait_until_complete()
        waiting, lacking = with_waitaof(clusters[1:])
        loads = {server.name: (bench.build_dir / "kvorum_load", server)
                 for server in (ours, *waiting)}
        peers = {"WAITAOF 1 1": [server.name for server in waiting]}
        left_out = dict.fromkeys(lacking, "no WAITAOF")
        if etcd.installed():
            members = stack.enter_context(contextlib.closing(etcd.EtcdCluster(bench.workspace)))
            members.start()
            loads["etcd"] = (bench.build_dir / "kvorum_etcd_load", members.leader())
            peers["etcd"] = ["etcd"]
        else:
            left_out["etcd"] = "needs etcd-server and libgrpc++-dev"
        rounds: dict[str, list[dict[str, float]]] = {name: [] for name in loads}
        for turn in range(max(bench.scale.slices // SLICES_IN_ROUND, 2)):
            for name in rotated(list(loads), turn):
                rounds[name].append(latencies_us(bench, *loads[name]))
    return [compare(f"one writer, three nodes, beside {how}", f"SET {percentile}", "ms",
                    of_rounds({name: rounds[name] for name in (ours.name, *names)},
                              lambda one: one[percentile] / 1000), left_out=left_out)
            for how, names in peers.items() for percentile in ("p50", "p99")]
