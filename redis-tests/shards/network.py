"""Ports in front of the servers, so that a node can lose its peers and keep its clients.

A node is known by the loopback address that it connects from (`bind-source-addr`).
"""

import asyncio
import contextlib
import threading
from functools import partial
from typing import Optional

from harness.servers import free_port

HOST = "127.0.0.1"


class Network:
    def __init__(self) -> None:
        # Bytes between this node and other nodes are held back, as if packets were dropped.
        self.isolated: Optional[str] = None
        self._loop = asyncio.new_event_loop()
        self._servers: list[asyncio.Server] = []
        self._connections: list[asyncio.Task] = []
        self._thread = threading.Thread(target=self._loop.run_forever, daemon=True)
        self._thread.start()

    def open_port(self, node: str, target: int) -> int:
        """Returns a new port that leads to the port `target` of that node."""
        def accept(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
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
        with contextlib.closing(writer), contextlib.suppress(OSError):
            while True:
                data = await reader.read(1 << 16)
                while self.isolated in ends and HOST not in ends:
                    await asyncio.sleep(0.05)
                if not data:
                    return
                writer.write(data)
                await writer.drain()

    def close(self) -> None:
        async def close_sockets() -> None:
            for server in self._servers:
                server.close()
            for connection in self._connections:
                connection.cancel()
            await asyncio.gather(*self._connections, return_exceptions=True)

        asyncio.run_coroutine_threadsafe(close_sockets(), self._loop).result()
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()
        self._loop.close()
