"""Random commands that take keys of several types: SORT, and those that do not read the value."""

from differential.random_commands import TypeMaker, Words

TYPES = [b"string", b"hash", b"list", b"set", b"zset", b"stream"]


class GenericMaker(TypeMaker):
    def _table(self):
        return {self.one_key: 8, self.two_keys: 5, self.set: 2, self.database: 2, self.other: 8}

    def one_key(self) -> Words:
        if self.rng.random() < 0.3:
            return [b"EXPIRE", self._key(), self.rng.choice([b"-1", self.times.relative(1000)])]
        names = [b"TYPE", b"TTL", b"TTL", b"PERSIST", b"UNLINK", b"GET", b"GETDEL", b"GETEX"]
        return [self.rng.choice(names + [b"INCR", b"STRLEN"]), self._key()]

    def two_keys(self) -> Words:
        name = self.rng.choice([b"COPY", b"COPY", b"RENAME", b"RENAMENX", b"MGET", b"EXISTS"])
        options = self._some([[b"REPLACE"], [b"DB", b"1"]]) if name == b"COPY" else []
        return [name, self._key(), self._key(), *options]

    def set(self) -> Words:
        return [b"SET", self._key(), b"1", *self._some([[b"GET"], [b"NX"], [b"KEEPTTL"]])]

    def database(self) -> Words:
        return self.rng.choice([[b"MOVE", self._key(), b"1"], [b"SWAPDB", b"0", b"1"], [b"DBSIZE"]])


class SortMaker(TypeMaker):
    """Leaves out what has no defined order: sets that are not sorted, equal texts as weights."""

    def _table(self):
        return {self.add: 6, self.weigh: 5, self.sort: 12, self.other: 1}

    def _damage(self, words: Words) -> Words:
        return words + [self.rng.choice([b"BY", b"GET", b"LIMIT", b"STORE", b"abc"])]

    def other(self) -> Words:
        """No OBJECT ENCODING: in Redis, SORT changes that of a sorted set."""
        return [b"DEL", self._key()]

    def _element(self) -> bytes:
        return b"%d" % self.rng.randint(-5, self.rng.choice([20, 5000]))

    def add(self) -> Words:
        elements = [self._element() for _ in range(self.rng.choices([1, 5, 150], [9, 9, 1])[0])]
        if self.rng.random() < 0.1:
            elements.append(self.rng.choice([b"1.5", b"1e2", b"inf", b"x", b""]))
        name = self.rng.choice([b"RPUSH", b"SADD", b"ZADD"])
        if name == b"ZADD":
            elements = [word for element in elements for word in (self._element(), element)]
        return [name, self._key(), *elements]

    def weigh(self) -> Words:
        if self.rng.random() < 0.5:
            return [b"SET", b"w" + self._element(), self._element()]
        return [b"HSET", b"h" + self._element(), b"f", self._element()]

    def sort(self) -> Words:
        store = [b"STORE", self._key()]
        orders = [[], [b"ALPHA"], [b"BY", b"w*"], [b"BY", b"h*->f"], [b"BY", b"none", *store]]
        limit = [b"LIMIT", b"%d" % self.rng.randint(-1, 10), b"%d" % self.rng.randint(-1, 30)]
        options = [[b"ASC"], [b"DESC"], limit]
        order = self.rng.choice(orders)
        if self.rng.random() < 0.1:
            options.append(store)
        patterns = [b"#", b"w*", b"h*->f", b"h*", b"w*->f", b"h*->"]
        options.append([b"GET", self.rng.choice(patterns)])
        if store not in options and b"STORE" not in order:  # or lists would double again and again
            options.append([b"GET", self.rng.choice(patterns)])
        name = self.rng.choice([b"SORT", b"SORT", b"SORT_RO"])
        return [name, self._key(), *order, *self._some(options, 4)]
