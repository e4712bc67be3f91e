"""Subscribers get every message once and in order, although the links between nodes are reset."""

import contextlib
import time
from functools import partial
from typing import Callable, Optional

from cluster.probes import Wrong
from placements.client import Client, Unavailable, transaction
from placements.disturbances import RESET_S
from placements.pattern import Round, summary
from placements.sites import Sites, SlowCluster, one_redis
from placements.workers import Workers

CHANNEL = "news"


class Publisher:
    """Numbers its messages. One whose PUBLISH got -TIMEOUT may arrive or not, and at any time."""

    def __init__(self, name: str, client: Client, with_write: bool) -> None:
        self.name = name
        self._client = client
        self._with_write = with_write
        self._sent = 0
        self._answered: list[str] = []

    def publish(self) -> None:
        self._sent += 1
        message = f"{self.name}:{self._sent}"
        publish = ("PUBLISH", CHANNEL, message)
        with contextlib.suppress(Unavailable):
            self._client.pipeline(
                *(transaction(("INCR", "count"), publish) if self._with_write else [publish])
            )
            self._answered.append(message)
        time.sleep(0.002)

    def problem_in(self, received: list[str]) -> Optional[str]:
        own = [message for message in received if message.startswith(f"{self.name}:")]
        answered = set(self._answered)
        if lost := answered.difference(own):
            return f"{len(lost)} of {len(answered)} messages are lost"
        if repeated := len(own) - len(set(own)):
            return f"{repeated} messages came twice"
        if [message for message in own if message in answered] != self._answered:
            return "the messages are out of order"
        return None


def flow(sites: Sites, reset: Callable[[], None], resets: int) -> Optional[str]:
    with Round(sites, {}) as each:
        subscribers = {site: each.connect_to(site) for site in sites}
        for subscriber in subscribers.values():
            subscriber.subscribe(CHANNEL)
        publishers = [
            Publisher(f"{form} at {site}", each.connect_to(site), with_write=form == "transaction")
            for site in sites
            for form in ("PUBLISH", "transaction")
        ]
        with Workers({publisher.name: publisher.publish for publisher in publishers}) as workers:
            workers.wait_for_progress()
            for _ in range(resets):
                reset()
                workers.wait_for_progress()
        if problem := summary(workers.problems(), "publishers"):
            raise Wrong(problem)
        each.connect_to(next(iter(sites))).call("PUBLISH", CHANNEL, "last")
        problems = []
        for site, subscriber in subscribers.items():
            received = subscriber.messages_before("last")
            for publisher in publishers:
                problem = publisher.problem_in(received)
                problems.append(problem and f"{publisher.name}, subscriber at {site}: {problem}")
        return summary(problems, "pairs of publisher and subscriber")


def on_redis() -> Optional[str]:
    with one_redis() as sites:
        return flow(sites, lambda: None, resets=1)


def on_cluster(server_command: str, resets: int) -> Optional[str]:
    with SlowCluster(server_command) as cluster:
        return flow(cluster.sites(), partial(cluster.network.reset, RESET_S), resets)
