"""Many clients of one node, served by one thread. Their replies are compared, not parsed."""

import contextlib
import resource
import selectors
import socket
import ssl

from integration.migration_fixture import encode_command

SILENCE_S = 120  # only ends a test that hangs

resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)


def bulk(text):
    return b"$%d\r\n%s\r\n" % (len(text), text)


def array(*items):
    """Of encoded items."""
    return b"*%d\r\n" % len(items) + b"".join(items)


class Crowd:
    def __init__(self, port, count, tls=None):
        self.sockets = []
        for _ in range(count):
            each = socket.socket()
            self.sockets.append(each)
            # As over a real network, the system takes only a small part of a long reply at once.
            each.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 1400)
            each.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 200_000)  # send() need not wait
            each.settimeout(SILENCE_S)
            each.connect(("127.0.0.1", port))
            if tls is not None:
                self.sockets[-1] = tls.wrap_socket(each)

    def close(self):
        for each in self.sockets:
            each.close()

    def send(self, *words):
        """{} in a word stands for the number of the client."""
        for number, each in enumerate(self.sockets):
            each.settimeout(SILENCE_S)
            with contextlib.suppress(ConnectionError):
                each.sendall(encode_command([numbered(word, number) for word in words]))

    def receive(self, expected):
        """Returns how many got these bytes. The others were disconnected."""
        served = 0
        with selectors.DefaultSelector() as selector:
            for number, each in enumerate(self.sockets):
                each.setblocking(False)
                rest = memoryview(numbered(expected[:100], number)), memoryview(expected)[100:]
                selector.register(each, selectors.EVENT_READ, [part for part in rest if part])
            while selector.get_map():
                events = selector.select(SILENCE_S)
                assert events, f"{len(selector.get_map())} clients get nothing more"
                for key, _ in events:
                    if not read_some(key.fileobj, key.data) or not key.data:
                        served += not key.data
                        selector.unregister(key.fileobj)
        return served

    def ask(self, words, expected):
        self.send(*words)
        return self.receive(expected)


def numbered(text, number):
    return (text.encode() if isinstance(text, str) else text).replace(b"{}", b"%04d" % number)


def read_some(connection, parts):
    """Takes what has come off the front of `parts`. False at the end of the input."""
    try:
        while parts:
            piece = connection.recv(len(parts[0]))
            if not piece:
                return False
            assert piece == bytes(parts[0][:len(piece)]), f"unexpected: {piece[:200]}"
            parts[0] = parts[0][len(piece):]
            if not parts[0]:
                del parts[0]
    except (BlockingIOError, ssl.SSLWantReadError):
        pass
    except (ConnectionError, ssl.SSLError):
        return False
    return True
