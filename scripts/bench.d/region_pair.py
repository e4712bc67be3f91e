"""Two regions with a kvorum_link_proxy between them."""

import contextlib
import subprocess
import time
from typing import Any, Callable, Iterator, Optional

from clusters import Cluster
from sections import Bench, cleaned_up
from servers import READY_LIMIT_S, BenchError, ReplyError, Server, free_port

PROXY = "kvorum_link_proxy"
DELAY_MS = 100  # in each direction
POLL_S = 0.01


def ask(server: Server, *words: Any) -> Any:
    with contextlib.closing(server.client()) as client:
        return client.command(*words)


def info(server: Server, section: str = "regions") -> dict[str, str]:
    with contextlib.closing(server.client()) as client:
        return dict(client.info(section))


def wait_until(condition: Callable[[], bool], what: str, limit_s: float = READY_LIMIT_S) -> None:
    deadline = time.monotonic() + limit_s
    while not condition():
        if time.monotonic() > deadline:
            raise BenchError(f"not within {limit_s:.0f} s: {what}")
        time.sleep(POLL_S)


class RegionPair:
    """`near` is the leader of the first region, and `far` the second region's only node. All sync
    each write. Database 0 is shared, or has its home at `near`."""

    def __init__(self, bench: Bench, name: str, three_nodes: bool) -> None:
        self._bench = bench
        self._cluster = (Cluster(bench.workspace, name, bench.templates[0], bench.build_dir)
                         if three_nodes else None)
        self.near_nodes = self._cluster.servers if self._cluster else [bench.server(0, name)]
        self.near = self.near_nodes[0]
        self.far = bench.server(0, "far")
        self._routes = {free_port(): server.port for server in self.near_nodes}
        self._proxy: Optional[subprocess.Popen[bytes]] = None

    def start(self, shared: bool) -> None:
        addresses = ",".join(f"127.0.0.1:{port}" for port in self._routes)
        self.far.more_flags = ["--region-name", "far", "--region-secret", "bench",
                               "--region-join", addresses]
        for server in self.near_nodes:
            server.more_flags += ["--region-name", "near", "--region-secret", "bench"]
        if self._cluster:
            self._cluster.start()
            self.near = self._cluster.wait_until_complete()
        else:
            self.near.start("always")
        ask(self.near, "REGION", "CREATE")
        if shared:
            ask(self.near, "REGION", "SHARE", 0)
        self._start_proxy()
        self.far.launch("always")

    def wait_until_joined(self) -> None:
        def joined() -> bool:
            with contextlib.suppress(OSError, ReplyError):
                return info(self.far).get("region_state") == "member"
            return False

        wait_until(joined, "the second region joins")
        self.settle()

    def _start_proxy(self) -> None:
        ports = [str(port) for route in self._routes.items() for port in route]
        self._proxy = self._bench.workspace.spawn(
            [self._bench.build_dir / PROXY, str(DELAY_MS), *ports], subprocess.DEVNULL)

    def cut(self) -> None:
        if self._proxy:
            self._proxy.kill()
            self._proxy.wait()

    def _linked(self) -> bool:
        return ",link=up," in info(self.near)["region0"]

    def cut_and_wait(self) -> None:
        self.cut()
        wait_until(lambda: not self._linked(), "the link is down")

    def heal(self) -> None:
        """Returns when the first region has its link again."""
        self._start_proxy()
        wait_until(self._linked, "the link is up")

    def settle(self) -> None:
        """Waits until the second region shows what the first has written."""
        wait_until(lambda: ask(self.near, "REGION", "WAIT", 1, 1000) == 1
                   and info(self.far)["region_merging"] == "0", "the writes arrive")

    def check_equal(self) -> None:
        self.settle()
        wait_until(lambda: info(self.near)["region_merging"] == "0", "the first region has merged")
        if ask(self.near, "REGION", "DIGEST") != ask(self.far, "REGION", "DIGEST"):
            raise BenchError("the regions differ")


@contextlib.contextmanager
def region_pair(bench: Bench, name: str, shared: bool = True,
                three_nodes: bool = False) -> Iterator[RegionPair]:
    pair = RegionPair(bench, name, three_nodes)
    with cleaned_up([*pair.near_nodes, pair.far]):
        try:
            pair.start(shared)
            pair.wait_until_joined()
            yield pair
        finally:
            pair.cut()


@contextlib.contextmanager
def without_regions(bench: Bench) -> Iterator[Server]:
    with cleaned_up([bench.server(0, "no regions")]) as (server,):
        server.start("always")
        yield server
