"""The tests of this folder, and the versions of the libraries that each runs with."""

import contextlib
from functools import partial
from typing import Callable, Optional

from clients.client_programs import install_node_packages
from clients.versions import (
    DEBIAN_PYTHON,
    OLDER,
    REDISVL_IS_MISSING,
    Versions,
    python_with_hybrid_search,
    python_with_redisvl,
)
from differential.newer_servers_test import VERSIONS, find_server
from harness.report import Report
from shards.changes_test import through_changes
from shards.deployments import Deployment, Kvorum
from shards.readers_test import cluster_scan, publish, shard_channel
from shards.request_id_test import request_ids
from shards.search_test import search


def on_new_deployment(server_command: str, test: Callable[[Deployment], None]) -> Optional[str]:
    if problem := install_node_packages():
        return problem
    with contextlib.ExitStack() as cleanup:
        test(Kvorum(server_command, cleanup, first_size=3))
    return None


def run_searches(report: Report, server_command: str, versions: Versions) -> None:
    commands = versions.select({
        "redis-py": f"{DEBIAN_PYTHON} search_redis_py.py",
        "node-redis": "node search.mjs queries",
        "node-redis-cursor": "node search.mjs cursor",
    })
    if versions == OLDER:
        # redisvl gets redis-py 5: the RedisCluster of 7.1 and 7.4 cannot route its FT._LIST.
        for name, python, program in (
            ("redis-py-7", python_with_hybrid_search(), "search_redis_py.py"),
            ("redisvl", python_with_redisvl(), "search_redisvl.py"),
        ):
            if python:
                commands[name] = f"{python} {program}"
            else:
                report.skip([f"shard-clients/search/{name}"], REDISVL_IS_MISSING)
    for name, command in commands.items():
        test = partial(search, command=command)
        report.run(f"shard-clients/search/{name}", partial(on_new_deployment, server_command, test))


def run(report: Report, server_command: str, versions: Versions) -> None:
    def add(name: str, test: Callable[[Deployment], None]) -> None:
        report.run(f"shard-clients/{name}", partial(on_new_deployment, server_command, test))

    add("request-ids", partial(request_ids, versions=versions))
    if versions == OLDER:
        add("cluster-scan", cluster_scan)
        add("publish", publish)
    elif versions.covers("node"):  # ioredis 5 ignores the server's SUNSUBSCRIBE
        add("shard-channel", partial(shard_channel, versions=versions))
    run_searches(report, server_command, versions)
    report.run("shard-clients/changes", partial(through_changes, server_command, versions))
    control = "shard-clients/valkey-control"
    if valkey := find_server("valkey"):
        report.run(control, partial(through_changes, server_command, versions, valkey))
    else:
        report.skip([control], f"no valkey-server {VERSIONS['valkey']} in KVORUM_PEERS or on PATH")
