"""Random commands on a few sorted sets, small and large, valid and not."""

from typing import List

from differential.random_commands import TypeMaker, Words

SCORES = [b"inf", b"-inf", b"+inf", b"0", b"1e17", b"0.1", b"-2.5", b"3.0e-20", b"x", b"", b"nan"]
# Above 0: Redis keeps a score of -0 in large sorted sets only, kvorum never.
WEIGHTS = [b"1", b"2", b"0.1", b"3.7", b"1e10", b"inf", b"x"]
RANKS = [b"9223372036854775807", b"-9223372036854775808", b"4294967296", b"x", b"1.5"]


class SortedSetMaker(TypeMaker):
    def _table(self):
        return {
            self.add: 20,
            self.add_many: 1,
            self.increment: 5,
            self.remove: 5,
            self.remove_range: 2,
            self.pop: 4,
            self.pop_from_several: 2,
            self.read: 12,
            self.range: 14,
            self.older_range: 14,
            self.count: 5,
            self.store_range: 2,
            self.combine: 6,
            self.combine_and_store: 2,
            self.by_name: 4,
            self.other: 4,
        }

    def _member(self) -> bytes:
        pick = self.rng.random()
        if pick < 0.02:
            return self._long_element()
        return b"m%d" % self.rng.randint(0, 40 if pick < 0.7 else 400)

    def _score(self) -> bytes:
        pick = self.rng.random()
        if pick < 0.05:
            return self.rng.choice(SCORES)
        if pick < 0.8:
            return b"%d" % self.rng.randint(-3, 12)
        return b"%.3f" % (self.rng.randint(-5000, 20_000) / 1000)

    def _rank(self) -> bytes:
        return self.rng.choice(RANKS) if self.rng.random() < 0.04 else self._any_rank()

    def _any_rank(self) -> bytes:
        return b"%d" % self.rng.choice((0, 0, -1, -1, self.rng.randint(-60, 60)))

    def _score_limit(self) -> bytes:
        pick = self.rng.random()
        if pick < 0.2:
            return self.rng.choice([b"-inf", b"+inf"])
        return (b"(" if pick < 0.5 else b"") + self._score()

    def _name_limit(self) -> bytes:
        pick = self.rng.random()
        if pick < 0.4:
            return self.rng.choice([b"-", b"+"])
        return (b"" if pick < 0.42 else self.rng.choice([b"(", b"["])) + self._member()

    def _limit(self) -> Words:
        return [b"LIMIT", b"%d" % self.rng.randint(-1, 30), b"%d" % self.rng.randint(-1, 30)]

    def _pairs(self, count: int) -> Words:
        return [word for _ in range(count) for word in (self._score(), self._member())]

    def add(self) -> Words:
        options: List[Words] = [[b"NX"], [b"XX"], [b"GT"], [b"LT"], [b"CH"], [b"CH"], [b"INCR"]]
        count = self.rng.choice((1, 1, 1, 2, 5))
        return [b"ZADD", self._key(), *self._some(options), *self._pairs(count)]

    def add_many(self) -> Words:
        """Only valid scores, or one of so many would always be wrong."""
        numbers = self.rng.sample(range(400), self.rng.randint(20, 150))
        pairs = [word for n in numbers for word in (b"%d" % self.rng.randint(-3, 12), b"m%d" % n)]
        return [b"ZADD", self._key(), *pairs]

    def increment(self) -> Words:
        return [b"ZINCRBY", self._key(), self._score(), self._member()]

    def remove(self) -> Words:
        members = [self._member() for _ in range(self.rng.choice((1, 2, 20)))]
        return [b"ZREM", self._key(), *members]

    def remove_range(self) -> Words:
        if self.rng.random() < 0.5:
            return [b"ZREMRANGEBYRANK", self._key(), self._rank(), self._rank()]
        return [b"ZREMRANGEBYSCORE", self._key(), self._score_limit(), self._score_limit()]

    def pop(self) -> Words:
        name = self.rng.choice([b"ZPOPMIN", b"ZPOPMAX"])
        return [name, self._key()] + self.rng.choice([[], [b"%d" % self.rng.randint(-1, 30)]])

    def pop_from_several(self) -> Words:
        keys = [self._key() for _ in range(self.rng.randint(1, 3))]
        end = self._option(b"MIN", b"MAX")
        return [b"ZMPOP", b"%d" % len(keys), *keys, end, *self._some([[b"COUNT", b"3"]])]

    def read(self) -> Words:
        name = self.rng.choice([b"ZSCORE", b"ZMSCORE", b"ZRANK", b"ZREVRANK", b"ZCARD"])
        if name == b"ZCARD":
            return [name, self._key()]
        return [name, self._key(), self._member()]

    def _range_words(self) -> Words:
        """Limits and options of ZRANGE. Names are a range of their own, in by_name()."""
        if self.rng.random() < 0.5:
            options: List[Words] = [[b"REV"], [b"WITHSCORES"]]
            return [self._rank(), self._rank(), *self._some(options)]
        options = [[b"REV"], [b"WITHSCORES"], self._limit()]
        limits = [self._score_limit(), self._score_limit()]
        return [*limits, self._option(b"BYSCORE"), *self._some(options, 3)]

    def range(self) -> Words:
        return [b"ZRANGE", self._key(), *self._range_words()]

    def older_range(self) -> Words:
        options: List[Words] = [[b"WITHSCORES"]]
        if self.rng.random() < 0.4:
            return [b"ZREVRANGE", self._key(), self._rank(), self._rank(), *self._some(options)]
        name = self.rng.choice([b"ZRANGEBYSCORE", b"ZREVRANGEBYSCORE"])
        limits = [self._score_limit(), self._score_limit()]
        return [name, self._key(), *limits, *self._some([*options, self._limit()])]

    def count(self) -> Words:
        return [b"ZCOUNT", self._key(), self._score_limit(), self._score_limit()]

    def store_range(self) -> Words:
        return [b"ZRANGESTORE", self._key(), self._key(), *self._range_words()]

    def _sources(self, weighed: bool) -> Words:
        keys = [self._key() for _ in range(self.rng.randint(1, 3))]
        options: List[Words] = []
        if weighed:
            aggregate = self.rng.choice([b"SUM", b"MIN", b"MAX"])
            weights = self.rng.choices(WEIGHTS, k=len(keys))
            options = [[b"WEIGHTS", *weights], [b"AGGREGATE", aggregate]]
        return [b"%d" % len(keys), *keys, *self._some(options)]

    def combine(self) -> Words:
        name = self.rng.choice([b"ZUNION", b"ZINTER", b"ZDIFF", b"ZINTERCARD"])
        if name == b"ZINTERCARD":
            return [name, *self._sources(False), *self._some([[b"LIMIT", b"5"]])]
        return [name, *self._sources(name != b"ZDIFF"), *self._some([[b"WITHSCORES"]])]

    def combine_and_store(self) -> Words:
        name = self.rng.choice([b"ZUNIONSTORE", b"ZINTERSTORE", b"ZDIFFSTORE"])
        return [name, self._key(), *self._sources(name != b"ZDIFFSTORE")]

    def by_name(self) -> Words:
        """Among members of one score."""
        if self.rng.random() < 0.5:
            return [b"ZADD", b"names", b"0", self._member(), b"0", self._member()]
        name = self.rng.choice([b"ZRANGEBYLEX", b"ZREVRANGEBYLEX", b"ZLEXCOUNT", b"ZREMRANGEBYLEX"])
        return [name, b"names", self._name_limit(), self._name_limit()]
