"""Random commands on a few lists, short and long, valid and not."""

from differential.random_commands import TypeMaker, Words

ENDS = [b"LEFT", b"RIGHT"]


class ListMaker(TypeMaker):
    def _table(self):
        return {
            self.push: 12,
            self.pop: 4,
            self.pop_from_several: 3,
            self.move: 5,
            self.set: 4,
            self.insert: 4,
            self.remove: 6,
            self.trim: 2,
            self.read: 5,
            self.range: 5,
            self.position: 5,
            self.other: 1,
        }

    def _element(self) -> bytes:
        pick = self.rng.random()
        if pick < 0.02:
            return self._long_element()
        return b"%d" % self.rng.randint(0, 5 if pick < 0.5 else 300)

    def _index(self) -> bytes:
        most = self.rng.choice([8, 500])
        return b"%d" % self.rng.randint(-most, most)

    def push(self) -> Words:
        name = self.rng.choice([b"LPUSH", b"RPUSH", b"LPUSH", b"RPUSH", b"LPUSHX", b"RPUSHX"])
        count = self.rng.choice([1, 1, 2, 5, 100])
        return [name, self._key()] + [self._element() for _ in range(count)]

    def pop(self) -> Words:
        name = self.rng.choice([b"LPOP", b"RPOP"])
        counts = [[], [], [b"0"], [b"2"], [b"70"], [b"1000"], [b"-1"]]
        return [name, self._key(), *self.rng.choice(counts)]

    def pop_from_several(self) -> Words:
        keys = [self._key() for _ in range(self.rng.randint(1, 3))]
        counts = [[], [b"COUNT", b"3"], [b"COUNT", b"100"], [b"COUNT", b"0"], [b"COUNT"]]
        options = [self._option(*ENDS), *self.rng.choice(counts)]
        return [b"LMPOP", b"%d" % len(keys), *keys, *options]

    def move(self) -> Words:
        if self.rng.random() < 0.3:
            return [b"RPOPLPUSH", self._key(), self._key()]
        return [b"LMOVE", self._key(), self._key(), self._option(*ENDS), self._option(*ENDS)]

    def set(self) -> Words:
        return [b"LSET", self._key(), self._index(), self._element()]

    def insert(self) -> Words:
        place = self._option(b"BEFORE", b"AFTER")
        return [b"LINSERT", self._key(), place, self._element(), self._element()]

    def remove(self) -> Words:
        return [b"LREM", self._key(), self.rng.choice([b"0", self._index()]), self._element()]

    def trim(self) -> Words:
        return [b"LTRIM", self._key(), b"%d" % self.rng.randint(0, 3), self._index()]

    def read(self) -> Words:
        return self.rng.choice([[b"LLEN", self._key()], [b"LINDEX", self._key(), self._index()]])

    def range(self) -> Words:
        return [b"LRANGE", self._key(), self._index(), self._index()]

    def position(self) -> Words:
        words = [b"LPOS", self._key(), self._element()]
        for name in self.rng.sample([b"RANK", b"COUNT", b"MAXLEN"], self.rng.randint(0, 3)):
            words += [name, b"%d" % self.rng.randint(-3, 5)]
        return words
