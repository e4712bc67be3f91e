"""The products of the section shop, and the queries for them. Each run draws the same ones."""

import itertools
import random
from string import ascii_lowercase
from typing import Callable, NamedTuple

from search_indexes import PREFIX, VOCABULARY
from servers import encode

FIELDS = ("title TEXT NOSTEM description TEXT NOSTEM category TAG SORTABLE brand TAG "
          "price NUMERIC SORTABLE created NUMERIC SORTABLE")
WORDS = 45
TITLE_WORDS = 5
CATEGORIES = 20
BRANDS = 1000
HIGHEST_PRICE = 1000
DEEP_OFFSET = 1000
# Ranks of words. That of rank r is in about 4 / r of the products.
COMMON = range(10, 20)
MIDDLING = range(100, 300)
UNCOMMON = range(1000, 5000)
RARE = range(20_000, VOCABULARY)

Request = tuple[object, ...]


class Catalog:
    def __init__(self) -> None:
        self.rng = random.Random(1)
        words: dict[str, None] = {}
        while len(words) < VOCABULARY:
            word = "".join(self.rng.choices(ascii_lowercase, k=self.rng.randint(4, 9)))
            words[word] = None
        self._words = list(words)
        self._zipf = list(itertools.accumulate(1 / rank for rank in range(1, VOCABULARY + 1)))
        self._clock = itertools.count(1_700_000_000)

    def product(self, number: int) -> bytes:
        """HSET of all fields, with new values each time."""
        words = self.rng.choices(self._words, cum_weights=self._zipf, k=WORDS)
        return encode(("HSET", key(number), "title", " ".join(words[:TITLE_WORDS]),
                       "description", " ".join(words[TITLE_WORDS:]), "category", self.category(),
                       "brand", f"brand{self.rng.randrange(BRANDS)}", "price", self._price(),
                       "created", next(self._clock)))

    def new_price(self, number: int) -> bytes:
        return encode(("HSET", key(number), "price", self._price()))

    def _price(self) -> float:
        return self.rng.randrange(HIGHEST_PRICE * 100) / 100

    def category(self) -> str:
        return f"category{self.rng.randrange(CATEGORIES)}"

    def price_range(self) -> str:
        """With a twentieth of the products."""
        width = HIGHEST_PRICE // 20
        low = self.rng.randrange(HIGHEST_PRICE - width)
        return f"[{low} {low + width}]"

    def word(self, ranks: range) -> str:
        return self._words[self.rng.choice(ranks) - 1]

    def pair(self, ranks: range, between: str) -> str:
        return between.join(self._words[rank - 1] for rank in self.rng.sample(ranks, 2))

    def mistyped(self, ranks: range) -> str:
        word = self.word(ranks)
        at = self.rng.randrange(len(word))
        return word[:at] + self.rng.choice(ascii_lowercase.replace(word[at], "")) + word[at + 1:]


def key(number: int) -> str:
    return f"{PREFIX}{number:08}"


def search(query: str, *options: object, offset: int = 0, count: int = 10) -> Request:
    return ("FT.SEARCH", "index", query, *options, "LIMIT", offset, count, "DIALECT", 2)


def facet(query: str) -> Request:
    return ("FT.AGGREGATE", "index", query, "GROUPBY", 1, "@category", "REDUCE", "COUNT", 0, "AS",
            "products", "SORTBY", 2, "@products", "DESC", "LIMIT", 0, 10, "DIALECT", 2)


class QueryKind(NamedTuple):
    label: str
    draw: Callable[[Catalog], Request]
    in_a_turn: int  # more of the quick ones, so that each turn is long enough to time


QUERY_KINDS = (
    QueryKind("rare word", lambda shop: search(shop.word(RARE)), 100),
    QueryKind("common word", lambda shop: search(shop.word(COMMON)), 8),
    QueryKind("two words", lambda shop: search(shop.pair(MIDDLING, " ")), 40),
    QueryKind("either word", lambda shop: search(shop.pair(MIDDLING, "|")), 20),
    QueryKind("prefix", lambda shop: search(shop.word(MIDDLING)[:3] + "*"), 20),
    QueryKind("phrase", lambda shop: search(f'"{shop.pair(COMMON, " ")}"'), 8),
    QueryKind("fuzzy word", lambda shop: search(f"%{shop.mistyped(UNCOMMON)}%"), 20),
    QueryKind("tag with range", lambda shop: search(
        f"@category:{{{shop.category()}}} @price:{shop.price_range()}"), 40),
    QueryKind("word by price", lambda shop: search(shop.word(COMMON), "SORTBY", "price"), 8),
    QueryKind("* newest first", lambda _: search("*", "SORTBY", "created", "DESC"), 4),
    QueryKind("count", lambda shop: search(shop.word(COMMON), count=0), 8),
    QueryKind("facet", lambda shop: facet(shop.word(COMMON)), 8),
    QueryKind("deep page", lambda shop: search(shop.word(COMMON), offset=DEEP_OFFSET), 8))
