"""A connection whose replies are Python values, and whose errors are exceptions."""

from typing import Any

from cluster.probes import PATIENCE_S, Command, Word, Wrong, encoded, expect
from harness.resp import CLOSED, Reply
from harness.servers import Endpoint

OUTAGE_ERRORS = (b"CLUSTERDOWN", b"TIMEOUT", b"TRYAGAIN")


class Unavailable(Wrong):
    """An error reply that a node gives when it has had no leader for too long."""


def value_of(reply: Reply) -> Any:
    if reply.is_aggregate:
        return [value_of(child) for child in reply.children()]
    if reply.kind == b":":
        return reply.integer()
    return None if reply.body is None else reply.body.decode()


def transaction(*commands: Command) -> list[Command]:
    return [("MULTI",), *commands, ("EXEC",)]


class Client:
    def __init__(self, endpoint: Endpoint) -> None:
        self._connection = endpoint.connect()
        self._unanswered = 0
        self.address = self._connection.address
        self.server_address = self._connection.server_address

    def close(self) -> None:
        self._connection.close()

    def send(self, *commands: Command) -> None:
        """In one write, without waiting for the replies."""
        self._connection.send_raw(encoded(commands))
        self._unanswered += len(commands)

    def replies(self) -> list:
        """Those of all commands that were sent and are not answered yet."""
        count, self._unanswered = self._unanswered, 0
        return [self._read() for _ in range(count)]

    def pipeline(self, *commands: Command) -> list:
        self.send(*commands)
        return self.replies()

    def call(self, *words: Word) -> Any:
        return self.pipeline(words)[-1]

    def error_code(self, *words: Word) -> str:
        """The first word of the error reply, or else the whole reply."""
        self._connection.send_raw(encoded([words]))
        reply = self._connection.read(PATIENCE_S)
        return reply.body.split()[0].decode() if reply.is_error else reply.show()

    def is_closed(self) -> bool:
        self._connection.send(b"PING")
        return self._connection.read(PATIENCE_S) == CLOSED

    def subscribe(self, channel: str, command: str = "subscribe") -> None:
        expect(f"the reply to {command}", self.call(command, channel), [command, channel, 1])

    def unsubscribe(self, command: str = "unsubscribe") -> list[str]:
        """Returns the messages that came before the confirmation."""
        self._connection.send(command.encode())
        messages = []
        while (push := self._read())[0] != command:
            messages.append(push[-1])
        return messages

    def messages_before(self, last: str) -> list[str]:
        return list(iter(lambda: self._read()[-1], last))

    def _read(self) -> Any:
        reply = self._connection.read(PATIENCE_S)
        if reply.is_error or len(reply.kind) != 1:
            failure = Unavailable if reply.body.startswith(OUTAGE_ERRORS) else Wrong
            raise failure(f"{self.server_address} answered {reply.show()}")
        return value_of(reply)
