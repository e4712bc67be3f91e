"""The section search-page: what a shop's search page sends, with the catalog of the section shop.
Keystrokes and FT.HYBRID run at kvorum alone, and all else beside RediSearch."""

import contextlib
import dataclasses
import itertools
import random
import statistics
import struct
import time
from typing import Callable, Sequence

import search_module
from comparison import compare, compare_once
from report import Goal, Row
from search_indexes import PREFIX, create
from sections import Bench, Scale, cleaned_up, rotated
from servers import Client, Server, encode
from shop_catalog import (COMMON, MIDDLING, UNCOMMON, Catalog, QueryKind, distinct_words, schema,
                          search)
from shop_section import PING, PONG, WRITES_IN_A_BATCH, Rates, Shop
from waits import Request, check_replies

SECTION = "search-page"
SMALL_SHARE = 10  # the further indexes and the dictionary have one entry for so many products
TYPED_TEXTS = 100
KEYSTROKE_GOAL_MS = 2
SYNONYM_RANKS = range(300, 600)  # each three neighbours are a group
LANGUAGES = ("english", "german", "french", "spanish")
DIMENSIONS, WINDOW, HYBRID_QUERIES = 64, 20, 40


def rate_row(label: str, rates: Rates) -> Row:
    return compare(SECTION, label, "/s", rates, higher_is_better=True,
                   goal=Goal("ratio", at_least=1))


def seconds_for(server: Server, client: Client, requests: Sequence[Request]) -> float:
    data = b"".join(map(encode, requests)) + PING
    begin = time.perf_counter()
    replies = client.exchange(data, PONG)
    seconds = time.perf_counter() - begin
    check_replies(server, replies)
    return seconds


def creation(name: str, options: str, fields: str) -> Request:
    return ("FT.CREATE", name, "PREFIX", 1, f"{name}:", *options.split(), "SCHEMA", *fields.split())


def spellcheck(*options: object) -> Callable[[Catalog], Request]:
    return lambda shop: ("FT.SPELLCHECK", "index", shop.mistyped(UNCOMMON), *options)


SEARCHES = (
    QueryKind("HIGHLIGHT", lambda shop: search(shop.word(UNCOMMON), "HIGHLIGHT"), 40),
    QueryKind("SUMMARIZE", lambda shop: search(shop.word(UNCOMMON), "SUMMARIZE"), 40),
    QueryKind("word with synonyms", lambda shop: search(shop.word(SYNONYM_RANKS)), 20))
WITHOUT_TOTALS = (
    QueryKind("FT.SPELLCHECK, distance 1", spellcheck(), 20),
    QueryKind("FT.SPELLCHECK, distance 2", spellcheck("DISTANCE", 2), 8),
    QueryKind("FT.SPELLCHECK with a dictionary", spellcheck("TERMS", "INCLUDE", "words"), 20),
    QueryKind("FT.EXPLAIN", lambda shop: (
        "FT.EXPLAIN", "index", f"{shop.pair(MIDDLING, ' ')} @price:{shop.price_range()}",
        "DIALECT", 2), 100),
    QueryKind("FT.PROFILE", lambda shop: (
        "FT.PROFILE", "index", "SEARCH", "QUERY", shop.pair(MIDDLING, " "), "DIALECT", 2), 20))


class Page:
    """The same data in each server. The first also has an index with FOLD."""

    def __init__(self, clients: dict[Server, Client], scale: Scale) -> None:
        self._clients = clients
        self._server, self._client = next(iter(clients.items()))
        self._scale = scale
        self._few = scale.shop_keys // SMALL_SHARE
        self._shop = Shop(clients, dataclasses.replace(scale, shop_json=False))
        self._catalog = Catalog(scale.shop_words)

    def _tell_all(self, request: Request) -> None:
        for client in self._clients.values():
            client.command(*request)

    def _write_row(self, label: str, requests: Sequence[Request]) -> Row:
        return rate_row(label, self._shop.send(requests, WRITES_IN_A_BATCH))

    def fill(self) -> None:
        for client in self._clients.values():
            create(client, schema(as_json=False))
        self._client.command("FT.CREATE", "folded", "PREFIX", 1, PREFIX, "SCHEMA",
                             "title", "TEXT", "FOLD", "description", "TEXT", "FOLD")
        # Before the products, because RediSearch applies synonyms when it indexes a key.
        for rank in SYNONYM_RANKS[::3]:
            words = [self._catalog.word(range(each, each + 1)) for each in range(rank, rank + 3)]
            self._tell_all(("FT.SYNUPDATE", "index", f"group{rank}", "SKIPINITIALSCAN", *words))
        self._shop.write(range(self._scale.shop_keys), Catalog(self._scale.shop_words).product)

    def keystroke_rows(self) -> list[Row]:
        # A new catalog draws the stored products again, so each text finds at least one.
        stored = Catalog(self._scale.shop_words)
        texts = [" ".join(str(stored.product(at).fields["title"]).split()[:2 + at % 2])
                 for at in range(TYPED_TEXTS)]
        typed = [text[:length] for text in texts for length in range(1, len(text) + 1)]
        self._client.command("FT.SEARCH", "folded", texts[0])  # waits until it is up to date
        rows = []
        for label, typos in ("keystroke", "false"), ("keystroke with $typos", "true"):
            times_ms = [1e3 * seconds_for(self._server, self._client, [(
                "FT.SEARCH", "folded", f"$q=>{{$text: true; $typos: {typos}}}", "RETURN", 2,
                "title", "description", "HIGHLIGHT", "ESCAPE", "HTML", "PARAMS", 2, "q", text,
                "DIALECT", 2)]) for text in typed]
            percentiles, name = statistics.quantiles(times_ms, n=100), self._server.name
            rows += [compare_once(SECTION, f"{label} p50", "ms", {name: percentiles[49]},
                                  goal=Goal("ours", at_most=KEYSTROKE_GOAL_MS)),
                     compare_once(SECTION, f"{label} p99", "ms", {name: percentiles[98]})]
        return rows

    def word_list_rows(self) -> list[Row]:
        """Fills the dictionary that FT.SPELLCHECK includes."""
        words = distinct_words(random.Random(2), self._few)
        self._tell_all(creation("synonyms", "", "title TEXT"))
        groups = words[:30_000]  # well below the limit for an index
        return [self._write_row("FT.DICTADD", [("FT.DICTADD", "words", word) for word in words]),
                self._write_row("FT.SYNUPDATE", [
                    ("FT.SYNUPDATE", "synonyms", f"group{at}", "SKIPINITIALSCAN",
                     *groups[at:at + 3]) for at in range(0, len(groups), 3)])]

    def query_rows(self) -> list[Row]:
        return [rate_row(kind.label, self._shop.query(kind, check_totals=kind in SEARCHES))
                for kind in (*SEARCHES, *WITHOUT_TOTALS)]

    def suggestion_rows(self) -> list[Row]:
        rng = random.Random(3)
        strings = [f"{self._catalog.word(UNCOMMON)} {word}"
                   for word in distinct_words(rng, self._scale.shop_keys)]

        def completing(label: str, letters: int, *options: str) -> Row:
            return rate_row(f"FT.SUGGET, {label}", self._shop.query(QueryKind(label, lambda _: (
                "FT.SUGGET", "suggestions", rng.choice(strings)[:letters], *options), 40),
                check_totals=False))

        return [self._write_row(f"FT.SUGADD of {len(strings):,} strings",
                                [("FT.SUGADD", "suggestions", each, rng.randint(1, 1000))
                                 for each in strings]),
                completing("2 letters", 2), completing("8 letters", 8),
                completing("FUZZY, 5 letters", 5, "FUZZY")]

    def _products(self, index: str, more: Callable[[int], Request]) -> list[Request]:
        return [("HSET", f"{index}:{at}", *more(at),
                 *itertools.chain(*self._catalog.product(at).fields.items()))
                for at in range(self._few)]

    def index_option_rows(self) -> list[Row]:
        fields = schema(as_json=False)
        self._tell_all(creation("filtered", "FILTER @price<500", fields))
        self._tell_all(creation("stemmed", "LANGUAGE_FIELD language",
                                fields.replace(" NOSTEM", "")))
        plural = QueryKind("stemmed word with LANGUAGE_FIELD", lambda shop: (
            "FT.SEARCH", "stemmed", shop.word(MIDDLING) + "s", "LANGUAGE", "english"), 40)
        return [self._write_row(f"filling {self._few:,} keys with FILTER",
                                self._products("filtered", lambda _: ())),
                self._write_row(f"filling {self._few:,} keys with LANGUAGE_FIELD", self._products(
                    "stemmed", lambda at: ("language", LANGUAGES[at % len(LANGUAGES)]))),
                rate_row(plural.label, self._shop.query(plural, check_totals=False))]

    def hybrid_row(self) -> Row:
        """The two searches go out together, and the client's time to merge them is not counted.
        The field is FLAT, so that no graph is still being built."""
        rng = random.Random(4)

        def vector() -> bytes:
            return struct.pack(f"<{DIMENSIONS}f", *(rng.random() for _ in range(DIMENSIONS)))

        self._client.command(*creation(
            "hybrid", "", f"{schema(as_json=False)} vector VECTOR FLAT 6 TYPE FLOAT32 "
            f"DIM {DIMENSIONS} DISTANCE_METRIC COSINE"))
        self._client.pipeline(map(encode, self._products("hybrid", lambda _: ("vector", vector()))))
        drawn = [(self._catalog.word(COMMON), ("PARAMS", 2, "v", vector()))
                 for _ in range(HYBRID_QUERIES)]
        ways: dict[str, list[list[Request]]] = {
            self._server.name: [[
                ("FT.HYBRID", "hybrid", "SEARCH", word, "VSIM", "@vector", "$v", "KNN", 2, "K",
                 WINDOW, "COMBINE", "RRF", 2, "WINDOW", WINDOW, *params)]
                for word, params in drawn],
            "two FT.SEARCH": [[
                ("FT.SEARCH", "hybrid", query, "NOCONTENT", "LIMIT", 0, WINDOW, *params,
                 "DIALECT", 2) for query in (word, f"*=>[KNN {WINDOW} @vector $v]")]
                for word, params in drawn]}
        rates: Rates = {name: [] for name in ways}
        for turn in range(1 + self._scale.slices // 2):
            for name in rotated(list(ways), turn):
                seconds = sum(seconds_for(self._server, self._client, each) for each in ways[name])
                if turn > 0:  # the first warms up
                    rates[name].append(HYBRID_QUERIES / seconds)
        return rate_row(f"FT.HYBRID, {self._few:,} keys", rates)


def search_page(bench: Bench) -> list[Row]:
    peer = search_module.find(bench)
    servers = [bench.server(0), *([] if isinstance(peer, str) else [peer])]
    with cleaned_up(servers), contextlib.ExitStack() as connections:
        for server in servers:
            server.start("none")
        page = Page({server: connections.enter_context(contextlib.closing(server.client()))
                     for server in servers}, bench.scale)
        page.fill()
        keystrokes = page.keystroke_rows()
        compared = [*page.word_list_rows(), *page.query_rows(), *page.suggestion_rows(),
                    *page.index_option_rows()]
        hybrid = page.hybrid_row()
    if isinstance(peer, str):
        for row in compared:
            row.left_out = {search_module.NAME: peer}
    return [*keystrokes, *compared, hybrid]
