"""Ports in front of the servers, so that the links between nodes can be slow, silent or reset.

A node is known by the loopback address that it connects from (`bind-source-addr`).
"""

import asyncio
import contextlib
import threading
import time
from functools import partial
from typing import Optional

from harness.servers import free_port

HOST = "127.0.0.1"
READS_UNDER_WAY = 256  # in one direction of a connection


class Network:
    def __init__(self) -> None:
        # Bytes between this node and other nodes are held back, as if packets were dropped.
        self.isolated: Optional[str] = None
        # For each node, how long bytes take to it and from it. A link has the longer of two delays.
        self.delays_s: dict[str, float] = {}
        self._refusing = False
        self._loop = asyncio.new_event_loop()
        self._servers: list[asyncio.Server] = []
        self._connections: list[asyncio.Task] = []
        self._thread = threading.Thread(target=self._loop.run_forever, daemon=True)
        self._thread.start()

    def open_port(self, node: str, target: int) -> int:
        """Returns a new port that leads to the port `target` of that node."""
        def accept(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            if self._refusing:
                writer.close()
                return
            self._connections.append(asyncio.create_task(self._relay(node, target, reader, writer)))

        port = free_port()
        listen = asyncio.start_server(accept, HOST, port)
        self._servers.append(asyncio.run_coroutine_threadsafe(listen, self._loop).result())
        return port

    async def _relay(
        self, node: str, target: int, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        copy = partial(self._copy, {node, writer.get_extra_info("peername")[0]})
        with contextlib.closing(writer), contextlib.suppress(OSError):
            replies, requests = await asyncio.open_connection(HOST, target)
            await asyncio.gather(copy(reader, requests), copy(replies, writer))

    async def _copy(
        self, ends: set[str], reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        under_way: asyncio.Queue[tuple[float, bytes]] = asyncio.Queue(READS_UNDER_WAY)
        receiving = asyncio.create_task(self._receive(ends, reader, under_way))
        with contextlib.ExitStack() as cleanup, contextlib.suppress(OSError):
            cleanup.callback(writer.close)
            cleanup.callback(receiving.cancel)
            while True:
                due, data = await under_way.get()
                await asyncio.sleep(due - time.monotonic())
                while self.isolated in ends and HOST not in ends:
                    await asyncio.sleep(0.05)
                if not data:
                    return
                writer.write(data)
                await writer.drain()

    async def _receive(
        self, ends: set[str], reader: asyncio.StreamReader, under_way: asyncio.Queue
    ) -> None:
        """The last entry has no bytes."""
        while True:
            try:
                data = await reader.read(1 << 16)
            except OSError:
                data = b""
            delay_s = max(self.delays_s.get(end, 0.0) for end in ends)
            await under_way.put((time.monotonic() + delay_s, data))
            if not data:
                return

    async def _end_connections(self) -> None:
        connections, self._connections = self._connections, []
        for connection in connections:
            connection.cancel()
        await asyncio.gather(*connections, return_exceptions=True)

    def reset(self, duration_s: float) -> None:
        """Ends all connections and refuses new ones for so long. Bytes under way are lost."""
        self._refusing = True
        asyncio.run_coroutine_threadsafe(self._end_connections(), self._loop).result()
        time.sleep(duration_s)
        self._refusing = False

    def close(self) -> None:
        async def close_sockets() -> None:
            self._refusing = True
            for server in self._servers:
                server.close()
            await self._end_connections()

        asyncio.run_coroutine_threadsafe(close_sockets(), self._loop).result()
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()
        self._loop.close()
