"""The tools and clients of Redis Cluster, against three shards with users and TLS.

Each library gets one address, and adds to a set in every shard. Meanwhile each set moves to
another shard and back, and then the leaders are killed.
"""

import contextlib
import json
import os
import shlex
import shutil
import ssl
import subprocess
import tempfile
from pathlib import Path

from clients.client_programs import install_node_packages, run_command
from cluster.probes import call, expect, text
from cluster.redis_cluster_test import HERE, LIBRARIES, TIMEOUT_S, members, wait_for_progress
from harness.cluster import StartedCluster, eventually
from harness.processes import spawn

LOADS = {
    **LIBRARIES,
    "node-redis": "node node_redis_cluster_load.mjs",
    "bullmq": "node bullmq_cluster_load.mjs",
}
TAGS = ("{b}", "{c}", "{a}")  # one for each shard


def start_shards(server_command, folder, cleanup):
    certificates = HERE.parents[1] / "scripts/certificates"
    subprocess.run([certificates, "--dir", folder], check=True, capture_output=True)
    tls = ssl.create_default_context(cafile=folder / "ca.crt")
    tls.check_hostname = False
    tls.load_cert_chain(folder / "client.crt", folder / "client.key")
    flags = (
        "--port 0 --tls-replication yes --shard-tls yes --shard-secret secret "
        "--cluster-secret another --requirepass password --election-timeout-ms 1000"
    ).split()
    for option, name in (("cert", "node.crt"), ("key", "node.key"), ("ca-cert", "ca.crt")):
        flags += [f"--tls-{option}-file", str(folder / name)]
    command = f"{server_command.replace('--port', '--tls-port')} {shlex.join(flags)}"
    shards = []
    for _ in TAGS:
        shards.append(StartedCluster(command, tls=tls, password="password"))
        cleanup.callback(shards[-1].end)
        call(shards[-1], 0, *"ACL SETUSER shop on >shop-password ~* &* +@all -@admin".split())
    followers = [f"127.0.0.1:{each.endpoints[each.followers()[0]].port}" for each in shards]
    expect("SHARD CREATE", text(call(shards[0], 0, "SHARD", "CREATE", *followers)), "OK")
    return shards


def tools(kind):
    """Debian's, and those of KVORUM_PEERS."""
    folders = filter(None, os.environ.get("KVORUM_PEERS", "").split(":"))
    found = (
        shutil.which(f"valkey-{kind}", path=folder) or shutil.which(f"redis-{kind}", path=folder)
        for folder in folders
    )
    return [f"redis-{kind}", *filter(None, found)]


def try_tools(shards, folder):
    port = str(shards[0].endpoints[0].port)
    login = ["--tls", "-a", "password", "-p", port]
    for option, name in (("cacert", "ca.crt"), ("cert", "client.crt"), ("key", "client.key")):
        login += [f"--{option}", str(folder / name)]
    for cli in tools("cli"):
        expect(cli, run_command([cli, *login, "--cluster", "check", f"127.0.0.1:{port}"]), None)
        for shard, tag in zip(shards, TAGS, strict=True):
            run_command([cli, *login, "-c", "SET", tag, cli])
            expect(f"{cli} -c", text(call(shard, 0, "GET", tag)), cli)
    for benchmark in tools("benchmark"):
        load = "--cluster -n 300 -c 3 -r 1000 -t set,mset -q".split()
        expect(benchmark, run_command([benchmark, *login, *load]), None)


def move_slot(tag, sender, receiver):
    slot = call(sender, 0, "CLUSTER", "KEYSLOT", tag).integer()
    target = text(call(receiver, 0, "CLUSTER", "MYID"))
    call(sender, 0, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", target)
    eventually(
        lambda: "shard_moves:0" in text(call(sender, sender.leader(), "INFO", "shards")),
        f"{tag} does not move",
        TIMEOUT_S,
    )
    newest = call(sender, sender.leader(), "CLUSTER", "GETSLOTMIGRATIONS").children()[0].children()
    fields = dict(zip(map(text, newest[::2]), newest[1::2], strict=True))
    outcome = text(fields["slot_ranges"]), text(fields["state"])
    expect(f"the move of {tag}", outcome, (f"{slot}-{slot}", "success"))


def through_failovers(server_command, versions):
    if problem := install_node_packages():
        return problem
    with contextlib.ExitStack() as cleanup:
        folder = Path(cleanup.enter_context(tempfile.TemporaryDirectory()))
        shards = start_shards(server_command, folder, cleanup)
        survivors = [shard.followers()[0] for shard in shards]
        places = list(zip(shards, survivors, TAGS, strict=True))
        try_tools(shards, folder)
        loads = {}
        for library, command in versions.select(LOADS).items():
            flags = ["--port", str(shards[0].endpoints[survivors[0]].port), "--tls", str(folder)]
            loads[library] = spawn(
                [*command.split(), *flags, "--key", ",".join(tag + library for tag in TAGS)],
                cwd=HERE,
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=subprocess.DEVNULL,  # redis-py logs each lost connection
            )
            cleanup.callback(loads[library].kill)
        for home, away, tag in zip(shards, shards[1:] + shards[:1], TAGS, strict=True):
            for sender, receiver in ((home, away), (away, home)):
                wait_for_progress(sender, sender.leader(), [tag + library for library in loads])
                move_slot(tag, sender, receiver)
        for shard, survivor, tag in places:
            keys = [tag + library for library in loads]
            wait_for_progress(shard, survivor, keys)
            shard.kill(shard.leader())
            wait_for_progress(shard, survivor, keys)
        for library, process in loads.items():
            result = json.loads(process.communicate(timeout=TIMEOUT_S)[0])
            expect(f"errors of {library}", result["errors"][:5], [])
            found = sum(members(shard, node, tag + library) for shard, node, tag in places)
            expect(f"members of {library}", found, result["answered"])
    return None


def run(report, server_command, versions):
    report.run("cluster/shards", lambda: through_failovers(server_command, versions))
