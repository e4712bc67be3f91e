"""Random commands on strings that are read as bitmaps, bit fields or HyperLogLogs."""

from differential.random_commands import TypeMaker, Words
from differential.random_values import integer

LONG_STRING_BYTES = 4096  # from here on a string lies outside of its entry


class BitmapMaker(TypeMaker):
    def _table(self):
        return {self.bit: 8, self.search: 10, self.combine: 3, self.fields: 10, self.other: 2}

    def _offset(self) -> bytes:
        pick = self.rng.random()
        if pick < 0.03:
            return self.rng.choice([b"-1", b"4294967296", b"x", b"#", b"#-1"])
        around = 8 * LONG_STRING_BYTES if pick < 0.08 else 80
        return b"%d" % (around + self.rng.randint(-80, 80))

    def _bit(self) -> bytes:
        return self.rng.choices([b"0", b"1", b"2"], [10, 10, 1])[0]

    def bit(self) -> Words:
        if self.rng.random() < 0.3:
            return [b"GETBIT", self._key(), self._offset()]
        return [b"SETBIT", self._key(), self._offset(), self._bit()]

    def search(self) -> Words:
        most = self.rng.choice([4, 25, 200, 40_000])
        limits = [b"%d" % self.rng.randint(-most, most) for _ in range(2)]
        words = [*limits, self._option(b"BIT", b"BYTE")][: self.rng.choice((0, 1, 2, 3, 3))]
        if self.rng.random() < 0.5:
            return [b"BITCOUNT", self._key(), *words]
        return [b"BITPOS", self._key(), self._bit(), *words]

    def combine(self) -> Words:
        return [b"BITOP", self._option(b"AND", b"OR", b"XOR", b"NOT"), self._key(), *self._keys()]

    def _field(self) -> Words:
        bits = self.rng.choice([1, 8, 63, self.rng.randint(0, 65), self.rng.randint(1, 64)])
        kind = self.rng.choice([b"i%d" % bits, b"u%d" % bits, b"u%d" % bits, b"i64"])
        return [kind, self.rng.choice([self._offset(), b"#%d" % self.rng.randint(0, 4)])]

    def _operand(self, name: bytes) -> bytes:
        """Redis's own arithmetic overflows on SET of the lowest integers: it saturates upwards."""
        number = integer(self.rng)
        return number[:18] if name == b"SET" and number.startswith(b"-") else number

    def fields(self) -> Words:
        words = [self.rng.choices([b"BITFIELD", b"BITFIELD_RO"], [8, 1])[0], self._key()]
        for _ in range(self.rng.randint(0, 3)):
            words += self._some([[b"OVERFLOW", self.rng.choice([b"WRAP", b"SAT", b"FAIL"])]])
            name = self.rng.choice([b"GET", b"SET", b"INCRBY"])
            words += [name, *self._field()] + ([] if name == b"GET" else [self._operand(name)])
        return words


class HyperLogLogMaker(TypeMaker):
    def _table(self):
        return {self.add: 10, self.count: 4, self.merge: 1, self.read: 3, self.other: 2}

    def add(self) -> Words:
        """About 1700 elements make the sparse form too long."""
        count = self.rng.choices([0, 1, 10, 900], [1, 10, 10, 1])[0]
        elements = self.rng.sample(range(self.rng.choice([1000, 100_000])), count)
        return [b"PFADD", self._key()] + [b"%d" % element for element in elements]

    def count(self) -> Words:
        return [b"PFCOUNT", *self._keys()]

    def merge(self) -> Words:
        return [b"PFMERGE", *self._keys()]

    def read(self) -> Words:
        return [b"GET", self._key()]
