"""The manual's advice for job queues, retries and subscribers, as the production user `shop`."""

import contextlib
import re
from functools import partial
from typing import Dict

from clients.versions import Versions
from cluster.probes import call, expect, info_number, wait_for_subscribers
from harness.report import Report
from manual import pages, production
from manual.client import Client

# Each prints 10. The queues are named as in the table of rights in applications.md.
JOBS = {
    "BullMQ": "node bullmq_job.mjs",
    "Celery": "/usr/bin/python3 celery_job.py",
    "RQ": "/usr/bin/python3 rq_job.py",
    "redis-py's recipe": "/usr/bin/python3 python_once.py",
    "ioredis's recipe": "node ioredis_once.mjs",
}
SUBSCRIBERS = {"ioredis": "node ioredis_subscriber.mjs"}
BEYOND_TIMEOUTS_S = 3  # of the manual's client, from which the subscriber is made


def further_rights(queue: str) -> str:
    page = (pages.DOCS / "develop/applications.md").read_text()
    row = re.search(rf"^\| {queue} \| `(.*?)`", page, re.MULTILINE)
    return row[1].replace("\\|", "|") if row else ""


def run_jobs(server_command: str, commands: Dict[str, str]) -> None:
    with contextlib.ExitStack() as cleanup:
        cluster, folder = production.start_cluster(server_command, cleanup)
        node = cluster.followers()[0]
        for name, command in commands.items():
            rules = f"{production.rules_of('shop')} {further_rights(name)}".split()
            for words in (["FLUSHALL"], ["ACL", "SETUSER", "shop", "reset", *rules]):
                expect(words[0], call(cluster, node, *words).body, b"OK")
            client = Client(name, command, cluster.endpoints[node], folder, cleanup)
            expect(name, client.result(), "10")
            expect(f"exit code of {name}", client.wait_for_exit(), 0)
            expect("denied keys", info_number(cluster, node, "stats", "acl_access_denied_key"), 0)


def subscribe_through_an_outage(server_command: str, name: str, command: str) -> None:
    with contextlib.ExitStack() as cleanup:
        cluster, folder = production.start_cluster(server_command, cleanup)
        node, *others = *cluster.followers(), cluster.leader()
        client = Client(name, command, cluster.endpoints[node], folder, cleanup)
        wait_for_subscribers(cluster, "news", 1)
        for each in others:
            cluster.kill(each)
        for when in ("at the start", "after the node has dropped it"):
            expect(when, client.result(), "ready")
        expect("output while the subscription waits", client.has_result(BEYOND_TIMEOUTS_S), False)
        for each in others:
            cluster.start(each)
        for each in (*others, node):
            cluster.wait_until_in_order(each)
        wait_for_subscribers(cluster, "news", 1)
        call(cluster, others[0], "PUBLISH", "news", "back")
        expect("the message", client.result(), "back")


def run(report: Report, server_command: str, versions: Versions) -> None:
    report.run("manual/jobs", partial(run_jobs, server_command, versions.select(JOBS)))
    for each in versions.select(SUBSCRIBERS).items():
        report.run("manual/subscriber", partial(subscribe_through_an_outage, server_command, *each))
