"""The products of the section shop, and the queries for them. Each run draws the same ones."""

import itertools
import json
import random
from string import ascii_lowercase
from typing import Callable, NamedTuple

from search_indexes import PREFIX, VOCABULARY
from servers import encode
from waits import Request

FIELDS = {"title": "TEXT NOSTEM", "description": "TEXT NOSTEM", "category": "TAG SORTABLE",
          "brand": "TAG", "price": "NUMERIC SORTABLE", "created": "NUMERIC SORTABLE"}
TITLE_WORDS = 5
CATEGORIES = 20
BRANDS = 1000
HIGHEST_PRICE = 1000
DEEP_OFFSET = 1000
# Ranks of words. That of rank r is in about 4 / r of the products, if each has 45 words.
COMMON = range(10, 20)
MIDDLING = range(100, 300)
UNCOMMON = range(1000, 5000)
RARE = range(20_000, VOCABULARY)


class Write(NamedTuple):
    """Sets all fields of a product, or one."""
    key: str
    fields: dict[str, object]

    def encoded(self, as_json: bool) -> bytes:
        if not as_json:
            return encode(("HSET", self.key, *itertools.chain(*self.fields.items())))
        if len(self.fields) == len(FIELDS):
            return encode(("JSON.SET", self.key, "$", json.dumps(self.fields)))
        (name, value), = self.fields.items()
        return encode(("JSON.SET", self.key, f"$.{name}", json.dumps(value)))


def schema(as_json: bool) -> str:
    return " ".join(f"$.{name} AS {name} {kind}" if as_json else f"{name} {kind}"
                    for name, kind in FIELDS.items())


def distinct_words(rng: random.Random, count: int) -> list[str]:
    words: dict[str, None] = {}
    while len(words) < count:
        words["".join(rng.choices(ascii_lowercase, k=rng.randint(4, 9)))] = None
    return list(words)


class Catalog:
    def __init__(self, product_words: int) -> None:
        self.rng = random.Random(1)
        self._product_words = product_words
        self._words = distinct_words(self.rng, VOCABULARY)
        self._zipf = list(itertools.accumulate(1 / rank for rank in range(1, VOCABULARY + 1)))
        self._clock = itertools.count(1_700_000_000)

    def product(self, number: int) -> Write:
        """All fields, with new values each time."""
        words = self.rng.choices(self._words, cum_weights=self._zipf, k=self._product_words)
        return Write(key(number), {
            "title": " ".join(words[:TITLE_WORDS]), "description": " ".join(words[TITLE_WORDS:]),
            "category": self.category(), "brand": f"brand{self.rng.randrange(BRANDS)}",
            "price": self._price(), "created": next(self._clock)})

    def new_price(self, number: int) -> Write:
        return Write(key(number), {"price": self._price()})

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
        """Avoids words of four letters, which have many neighbours: RediSearch 8.0 also finds some
        at distance 2, such as bmom for %bomo%, and the totals would differ."""
        word = ""
        while len(word) <= 4:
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
