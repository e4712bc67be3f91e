"""Random commands on a few hashes, small and large, valid and not."""

from differential.random_commands import TypeMaker, Words
from differential.random_values import floating, integer, value


class HashMaker(TypeMaker):
    def _table(self):
        return {
            self.set: 12,
            self.set_many: 1,
            self.increment: 6,
            self.remove: 6,
            self.read_fields: 8,
            self.read_all: 4,
            self.other: 2,
        }

    def _field(self) -> bytes:
        pick = self.rng.random()
        if pick < 0.02:
            return self._long_element()
        return b"f%d" % self.rng.randint(0, 12 if pick < 0.8 else 600)

    def _fields(self) -> Words:
        return [self._field() for _ in range(self.rng.choice((1, 1, 2, 3, 12)))]

    def set(self) -> Words:
        if self.rng.random() < 0.2:
            return [b"HSETNX", self._key(), self._field(), value(self.rng)]
        pairs = [word for field in self._fields() for word in (field, value(self.rng))]
        return [self.rng.choice([b"HSET", b"HSET", b"HMSET"]), self._key(), *pairs]

    def set_many(self) -> Words:
        numbers = self.rng.sample(range(600), self.rng.randint(50, 300))
        return [b"HSET", self._key()] + [word for n in numbers for word in (b"f%d" % n, b"%d" % n)]

    def increment(self) -> Words:
        name, number = self.rng.choice([(b"HINCRBY", integer), (b"HINCRBYFLOAT", floating)])
        return [name, self._key(), self._field(), number(self.rng)]

    def remove(self) -> Words:
        return [b"HDEL", self._key(), *self._fields()]

    def read_fields(self) -> Words:
        name = self.rng.choice([b"HGET", b"HEXISTS", b"HSTRLEN", b"HMGET", b"HSCAN"])
        if name == b"HSCAN":
            return [name, self._key(), b"0", b"MATCH", self._field(), b"COUNT", b"100000"]
        return [name, self._key(), *(self._fields() if name == b"HMGET" else [self._field()])]

    def read_all(self) -> Words:
        name = self.rng.choice([b"HGETALL", b"HKEYS", b"HVALS", b"HLEN", b"HRANDFIELD"])
        if name == b"HRANDFIELD":
            count = b"%d" % self.rng.randint(-5, 20)
            return [name, self._key(), count, *self._some([[b"WITHVALUES"]])]
        return [name, self._key()]
