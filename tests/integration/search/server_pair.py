"""Gives Redis and kvorum the same data and commands, and shrinks the data of a difference."""

import contextlib
from typing import NamedTuple

from integration.migration_fixture import value_of
from integration.search import known_differences
from integration.search.drawn_data import Index
from integration.search.search_replies import read_answer


class Case(NamedTuple):
    index: Index
    hashes: dict
    command: list
    protocol: int


def data_commands(index, hashes):
    return [index.command(), *(["HSET", key, *(word for pair in fields.items() for word in pair)]
                               for key, fields in hashes.items())]


def shown(words):
    """As redis-cli reads it."""
    def one(word):
        if isinstance(word, bytes):
            return '"' + "".join(f"\\x{byte:02x}" for byte in word) + '"'
        if word.replace("@", "").replace("_", "").replace(".", "").isalnum():
            return word
        return '"' + word.translate({92: "\\\\", 34: '\\"', 10: "\\n", 9: "\\t"}) + '"'
    return " ".join(map(one, words))


class ServerPair(contextlib.ExitStack):
    def __init__(self, redis, kvorum):
        super().__init__()
        self.answers_with_rows = 0
        self.connections = {protocol: [self.connect(node, protocol) for node in (redis, kvorum)]
                            for protocol in (2, 3)}

    def connect(self, node, protocol):
        connection = self.enter_context(contextlib.closing(node.endpoint.connect()))
        value_of(connection.command("HELLO", protocol))
        return connection

    def fill(self, index, hashes):
        self.run_all(data_commands(index, hashes))

    def replies(self, command):
        return [connection.command(*command) for connection in self.connections[2]]

    def run_all(self, commands):
        """In place of the data so far."""
        for connection in self.connections[2]:
            connection.command("FT.DROPINDEX", "i")
            for command in [["FLUSHALL"], *commands]:
                value_of(connection.command(*command))

    def difference(self, case):
        """The answers of Redis and kvorum to a case whose data they have, or None if they agree.
        kvorum may accept what Redis refuses."""
        redis, kvorum = (
            known_differences.comparable(
                case.index, case.command, read_answer(case.command, each.command(*case.command)))
            for each in self.connections[case.protocol])
        if redis.error:
            return None
        self.answers_with_rows += bool(redis.rows)
        return None if redis == kvorum else (redis, kvorum)

    def shrink(self, case):
        """Leaves out each key and field without which the answers still differ in the same way."""
        def outcome(candidate):
            self.fill(candidate.index, candidate.hashes)
            answers = self.difference(candidate)
            return answers and [answers[1].error]

        def without(mapping, name):
            return {key: value for key, value in mapping.items() if key != name}

        wanted = outcome(case)
        for key in list(case.hashes):
            if outcome(smaller := case._replace(hashes=without(case.hashes, key))) == wanted:
                case = smaller
        for field in case.index.fields:
            fields = tuple(other for other in case.index.fields if other != field)
            smaller = case._replace(index=case.index._replace(fields=fields), hashes={
                key: without(values, field.identifier) for key, values in case.hashes.items()})
            if fields and outcome(smaller) == wanted:
                case = smaller
        return case

    def describe(self, case):
        self.fill(case.index, case.hashes)
        redis, kvorum = self.difference(case)
        commands = [["HELLO", str(case.protocol)], *data_commands(case.index, case.hashes),
                    case.command]
        return "\n".join([*map(shown, commands), f"Redis:  {redis}", f"kvorum: {kvorum}"])
