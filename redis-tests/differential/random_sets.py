"""Random commands on a few sets, small and large, valid and not.

Without SPOP and SRANDMEMBER, which choose by chance.
"""

from typing import List

from differential.random_commands import TypeMaker, Words

NUMBERS = [b"0", b"1", b"2", b"5", b"100", b"-1", b"x", b"9223372036854775807"]


class SetMaker(TypeMaker):
    def _table(self):
        return {
            self.add: 12,
            self.add_many: 1,
            self.remove: 6,
            self.move: 5,
            self.read: 6,
            self.combine: 10,
            self.combine_and_store: 8,
            self.count_common: 4,
            self.scan: 2,
            self.other: 2,
        }

    def _member(self) -> bytes:
        pick = self.rng.random()
        if pick < 0.02:
            return self._long_element()
        if pick < 0.05:
            return self.rng.choice([b"", b"01", b"+1", b"\x00\r\n", b"9223372036854775808"])
        return b"%s%d" % (self.rng.choice([b"", b"", b"m"]), self.rng.randint(-3, 30))

    def _members(self) -> List[bytes]:
        return [self._member() for _ in range(self.rng.choice([1, 1, 2, 3, 8]))]

    def add(self) -> Words:
        return [b"SADD", self._key(), *self._members()]

    def add_many(self) -> Words:
        first = self.rng.randint(0, 300)
        return [b"SADD", self._key()] + [b"%d" % number for number in range(first, first + 300)]

    def remove(self) -> Words:
        return [b"SREM", self._key(), *self._members()]

    def move(self) -> Words:
        return [b"SMOVE", self._key(), self._key(), self._member()]

    def read(self) -> Words:
        return self.rng.choice(
            [
                [b"SMEMBERS", self._key()],
                [b"SCARD", self._key()],
                [b"SISMEMBER", self._key(), self._member()],
                [b"SMISMEMBER", self._key(), *self._members()],
            ]
        )

    def combine(self) -> Words:
        return [self.rng.choice([b"SINTER", b"SUNION", b"SDIFF"]), *self._keys()]

    def combine_and_store(self) -> Words:
        names = [b"SINTERSTORE", b"SUNIONSTORE", b"SDIFFSTORE"]
        return [self.rng.choice(names), self._key(), *self._keys()]

    def count_common(self) -> Words:
        keys = self._keys()
        limits = [[], [], [b"LIMIT", self.rng.choice(NUMBERS)], [b"LIMIT"]]
        return [b"SINTERCARD", b"%d" % len(keys), *keys, *self.rng.choice(limits)]

    def scan(self) -> Words:
        """For one member, in one step: order and cursors are each server's own."""
        return [b"SSCAN", self._key(), b"0", b"MATCH", self._member(), b"COUNT", b"100000"]
