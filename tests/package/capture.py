"""Records the TCP traffic that passes the switch: between the nodes, and of their clients."""

import socket
import struct
import threading

from systems import within

ETH_P_ALL, SO_RCVBUFFORCE, SOL_PACKET, PACKET_STATISTICS = 3, 33, 263, 6
SYN = 0x02
TLS_HANDSHAKE = b"\x16\x03"


class Capture:
    """From now until the end of the test."""

    def __init__(self, test, switch):
        with within(switch.enter):
            self._socket = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM,
                                         socket.htons(ETH_P_ALL))
        self._socket.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 64 << 20)
        self._socket.settimeout(0.2)
        self._first_numbers = {}
        # Each direction of each connection: (source, target, ports, first number): {offset: bytes}
        self._streams = {}
        self._lock, self._ended = threading.Lock(), threading.Event()
        thread = threading.Thread(target=self._record)
        thread.start()
        for cleanup in (self._socket.close, thread.join, self._ended.set):
            test.addCleanup(cleanup)

    def _record(self):
        while not self._ended.is_set():
            try:
                packet, (_, protocol, *_) = self._socket.recvfrom(1 << 17)
            except TimeoutError:
                continue
            if protocol == 0x0800 and packet[9] == socket.IPPROTO_TCP:
                with self._lock:
                    self._add(packet)

    def _add(self, packet):
        segment = packet[(packet[0] & 15) * 4:]
        ports, number, length, flags = struct.unpack_from("!4sI4xBB", segment)
        ends = (socket.inet_ntoa(packet[12:16]), socket.inet_ntoa(packet[16:20]), ports)
        if flags & SYN:
            self._first_numbers[ends] = number + 1
        elif payload := segment[(length >> 4) * 4:]:
            first = self._first_numbers[ends]
            self._streams.setdefault((*ends, first), {})[(number - first) % 2**32] = payload

    def _contents(self):
        _, dropped = struct.unpack("II", self._socket.getsockopt(SOL_PACKET, PACKET_STATISTICS, 8))
        assert dropped == 0, f"the capture has missed {dropped} packets"
        with self._lock:
            return [(ends[:2], b"".join(parts[offset] for offset in sorted(parts)))
                    for ends, parts in self._streams.items()]

    def found(self, texts):
        contents = self._contents()
        return [text for text in texts if any(text.encode() in sent for _, sent in contents)]

    def connections_without_tls(self):
        """Their two addresses, in the direction of the first such bytes."""
        ends = (ends for ends, sent in self._contents() if not sent.startswith(TLS_HANDSHAKE))
        return list({frozenset(each): each for each in ends}.values())

    def partners_of(self, address):
        return {target for (source, target), _ in self._contents() if source == address}
