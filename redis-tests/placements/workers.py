"""Threads that keep clients busy while a test disturbs the cluster."""

import contextlib
import threading
from concurrent.futures import ThreadPoolExecutor
from typing import Callable, Optional

from cluster.probes import PATIENCE_S, Wrong
from harness.cluster import eventually


class Workers(contextlib.AbstractContextManager):
    """Each repeats its step until the `with` block ends, or until the step raises Wrong."""

    def __init__(self, steps: dict[str, Callable[[], None]]) -> None:
        self._stopping = threading.Event()
        self._counts = dict.fromkeys(steps, 0)
        self._pool = ThreadPoolExecutor(len(steps))
        self._futures = {
            name: self._pool.submit(self._repeat, name, step) for name, step in steps.items()
        }

    def __exit__(self, *_exception) -> None:
        self._stopping.set()
        self._pool.shutdown()

    def _repeat(self, name: str, step: Callable[[], None]) -> Optional[str]:
        try:
            while not self._stopping.is_set():
                step()
                self._counts[name] += 1
        except Wrong as wrong:
            return f"{name}: {wrong}"
        return None

    def wait_for_progress(self) -> None:
        """Until each has begun and finished a step, or has failed."""
        before = dict(self._counts)

        def progressed(name: str) -> bool:
            return self._counts[name] >= before[name] + 2 or self._futures[name].done()

        eventually(lambda: all(map(progressed, before)), "a client is stuck", 2 * PATIENCE_S)

    def problems(self) -> list[Optional[str]]:
        """One entry for each worker. Call it after the `with` block."""
        return [future.result() for future in self._futures.values()]
