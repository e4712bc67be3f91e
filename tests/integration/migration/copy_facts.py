"""All that a client can ask about a server's data, and where two servers differ in it."""

import socket

from integration.migration_fixture import Refused, as_map, encode_command, read_filter


class Client:
    """Pipelines, and reads long replies many times faster than the harness does."""

    def __init__(self, node):
        self.node = node
        self._socket = socket.create_connection(("127.0.0.1", node.port), 120)
        self._input = self._socket.makefile("rb")

    def close(self):
        self._input.close()
        self._socket.close()

    def run(self, commands):
        """An error is a Refused among the replies."""
        self._socket.sendall(b"".join(
            encode_command([word if isinstance(word, bytes) else str(word).encode()
                            for word in command]) for command in commands))
        return [self._read() for _ in commands]

    def ask(self, *words):
        (reply,) = self.run([words])
        if isinstance(reply, Refused):
            raise reply
        return reply

    def knows(self, command):
        return self.ask("COMMAND", "INFO", command) != [None]

    def _read(self):
        line = self._input.readline()
        kind, text = line[:1], line[1:-2]
        if kind == b"$":
            return None if text == b"-1" else self._input.read(int(text) + 2)[:-2]
        if kind == b"*":
            return None if text == b"-1" else [self._read() for _ in range(int(text))]
        if not line:
            raise ConnectionError(f"{self.node.name} has closed the connection")
        return {b":": int, b"+": bytes, b"-": Refused}[kind](text)


def _string_facts(client, key, value):
    if not value.startswith(b"HYLL"):
        return {"value": value}
    # Each server caches the count in the header. Naming the key twice counts without the cache.
    counts = client.run([["PFCOUNT", key], ["PFCOUNT", key, key]])
    return {"value": value[:8] + value[16:], "counts": [str(count)[:9] for count in counts]}


def _hash_facts(client, key, flat):
    facts = {"value": sorted(zip(flat[::2], flat[1::2]))}
    (times,) = client.run([["HPEXPIRETIME", key, "FIELDS", len(flat) // 2, *flat[::2]]])
    if not isinstance(times, Refused):
        facts["field expiries"] = sorted(each for each in zip(flat[::2], times) if each[1] != -1)
    return facts


def _sorted_set_facts(client, key, flat):
    # Whether a small sorted set keeps the sign of -0 depends on its past, in Redis's copies too.
    small = len(flat) <= 256 and all(len(name) <= 64 for name in flat[::2])
    scores = [float(text) + 0.0 if small else float(text) for text in flat[1::2]]
    return {"value": list(zip(flat[::2], map(repr, scores)))}


def _stream_facts(client, key, reply):
    facts = {name: value for name, value in as_map(reply).items() if "radix" not in name}
    groups = [as_map(group) for group in facts["groups"]]
    facts["groups"] = [group["name"] for group in groups]
    for group in groups:
        pending, consumers = group.pop("pending"), list(map(as_map, group.pop("consumers")))
        # Nobody owns an entry that XNACK has released. Where that is unknown, "" does.
        consumers = [each for each in consumers if each["name"]]
        group.update({"pending": [each[0] for each in pending],
                      "owners": [each[:2] for each in pending],
                      "delivery times": [each[2] for each in pending],
                      "deliveries": [each[3] for each in pending],
                      "consumers": [each["name"] for each in consumers]})
        for name in ("seen-time", "active-time"):
            if all(name in each for each in consumers):
                group[name] = [each[name] for each in consumers]
        facts.update({f"{name} of {group['name']!r}": value for name, value in group.items()})
    return facts


_READERS = {
    b"string": (["GET"], [], _string_facts),
    b"list": (["LRANGE"], [0, -1], lambda client, key, value: {"value": value}),
    b"set": (["SMEMBERS"], [], lambda client, key, value: {"value": sorted(value)}),
    b"hash": (["HGETALL"], [], _hash_facts),
    b"zset": (["ZRANGE"], [0, -1, "WITHSCORES"], _sorted_set_facts),
    b"stream": (["XINFO", "STREAM"], ["FULL", "COUNT", 0], _stream_facts),
    b"ReJSON-RL": (["JSON.GET"], [], lambda client, key, value: {"value": value}),
    b"MBbloom--": (["BF.INFO"], [], lambda client, key, info: {
        "info": info, "value": read_filter(client.ask, key)}),
}


def facts_of(client):
    """For each (database, key), and for "functions": the facts by their names."""
    libraries = [as_map(each) for each in client.ask("FUNCTION", "LIST", "WITHCODE")]
    found = {"functions": {"code": sorted(each["library_code"] for each in libraries)}}
    for database in reversed(range(16)):
        _, keys = client.run([["SELECT", database], ["KEYS", "*"]])
        types = client.run([["TYPE", key] for key in keys])
        expiries = client.run([["PEXPIRETIME", key] for key in keys])
        values = client.run([[*_READERS[kind][0], key, *_READERS[kind][1]]
                             for key, kind in zip(keys, types)])
        for key, kind, expiry, value in zip(keys, types, expiries, values):
            if value != []:  # Valkey keeps a hash for a while whose fields have all expired
                found[database, key] = {"type": kind, "expiry": expiry,
                                        **_READERS[kind][2](client, key, value)}
    return found


def differences(original, copy):
    """(where, name of the fact). A fact that one of the servers does not know is left out."""
    for where in original.keys() | copy.keys():
        if where not in original or where not in copy:
            yield where, "type"
        else:
            yield from ((where, name) for name, value in original[where].items()
                        if copy[where].get(name, value) != value)
