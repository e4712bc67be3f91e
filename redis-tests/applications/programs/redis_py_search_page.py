"""Plays one case with redis-py's helpers for a search page. It empties the server first."""

import sys

import redis
from redis.commands.search.aggregation import AggregateRequest
from redis.commands.search.field import NumericField, TextField
from redis.commands.search.query import Query
from redis.commands.search.suggestion import Suggestion

if redis.VERSION >= (6,):
    from redis.commands.search.index_definition import IndexDefinition
else:
    from redis.commands.search.indexDefinition import IndexDefinition

CASE, URL = sys.argv[1:]
CLIENT = redis.Redis.from_url(URL, decode_responses=True)
INDEX = CLIENT.ft("products")


def expect(found, expected):
    assert found == expected, f"{found!r} is not {expected!r}"


def keys(query):
    return sorted(each.id for each in INDEX.search(query).docs)


def create_products(**options):
    INDEX.create_index([TextField("name"), NumericField("stock")], **options)
    CLIENT.hset("tea", mapping={"name": "green tea", "stock": 3})
    CLIENT.hset("cup", mapping={"name": "cups for coffee", "stock": 0})


def highlights():
    create_products()
    expect(INDEX.search(Query("cup").highlight()).docs[0].name, "<b>cups</b> for coffee")
    query = Query("tea").highlight(fields=["name"], tags=["[", "]"])
    expect(INDEX.search(query).docs[0].name, "green [tea]")
    CLIENT.hset("pot", "name", "word " * 50 + "pot" + " word" * 50)
    query = Query("pot").summarize(fields=["name"], context_len=4, num_frags=1, sep="|")
    summary = INDEX.search(query.highlight(fields=["name"])).docs[0].name
    assert "word <b>pot</b> word" in summary and summary[-1] == "|" and len(summary) < 80, summary


def suggestions():
    def get(prefix, **options):
        return [each.string for each in INDEX.sugget("typed", prefix, **options)]

    expect(INDEX.sugadd("typed", Suggestion("green tea", 2, "7"), Suggestion("green cup", 1)), 2)
    expect(get("gre"), ["green tea", "green cup"])
    INDEX.sugadd("typed", Suggestion("green cup", 5), increment=True)
    expect(get("gre", num=1), ["green cup"])
    expect(get("grean", fuzzy=True), ["green cup", "green tea"])
    (found,) = INDEX.sugget("typed", "green t", with_scores=True, with_payloads=True)
    expect((found.string, found.payload, found.score > 0), ("green tea", "7", True))
    expect([INDEX.sugdel("typed", "green cup") for _ in range(2)], [1, 0])
    expect(INDEX.suglen("typed"), 1)
    expect(get("black"), [])


def synonyms():
    create_products()
    INDEX.synupdate("drinks", True, "tea", "chai")
    CLIENT.hset("pot", "name", "chai pot")
    expect(INDEX.syndump(), {"tea": ["drinks"], "chai": ["drinks"]})
    expect(keys("tea"), ["pot", "tea"])


def spelling():
    def corrections(text, **options):
        return {word: [(each["suggestion"], float(each["score"])) for each in found]
                for word, found in INDEX.spellcheck(text, **options).items()}

    create_products()
    expect(corrections("grean tea"), {"grean": [("green", 0.5)]})
    expect(corrections("graan"), {})
    expect(corrections("graan", distance=2), {"graan": [("green", 0.5)]})
    expect(INDEX.dict_add("words", "matcha", "grean", "mate"), 3)
    expect(INDEX.dict_del("words", "mate", "absent"), 1)
    expect(sorted(INDEX.dict_dump("words")), ["grean", "matcha"])
    expect(corrections("macha", include="words"), {"macha": [("matcha", 0)]})
    expect(corrections("grean", exclude="words"), {})


def explain_and_profile():
    create_products()
    tree = INDEX.explain("green @stock:[1 5]")
    assert all(part in tree for part in ("INTERSECT", "green", "NUMERIC")), tree
    if redis.VERSION < (6,):
        return  # Debian's version fails on the layout of Redis 8's profile, also with Redis
    result, profile = INDEX.profile(Query("green tea").no_content())
    expect([each.id for each in result.docs], ["tea"])
    assert "Iterators profile" in str(profile.info), profile.info
    result, _ = INDEX.profile(AggregateRequest("tea").load("@name"), limited=True)
    expect(result.rows, [["name", "green tea"]])


def index_filter():
    create_products(definition=IndexDefinition(filter="@stock > 0"))
    expect(keys("*"), ["tea"])
    CLIENT.hset("tea", "stock", 0)
    CLIENT.hset("cup", "stock", 1)
    expect(keys("*"), ["cup"])


def language_field():
    create_products(definition=IndexDefinition(language_field="language"))
    for language in "german", "english":
        CLIENT.hset(language, mapping={"name": "Kinder", "language": language})
    expect(keys(Query("Kindern").language("german")), ["german"])


def skip_initial_scan():
    CLIENT.hset("old", "name", "black tea")
    create_products(skip_initial_scan=True)
    expect(keys("tea"), ["tea"])
    CLIENT.hset("old", "name", "white tea")
    expect(keys("tea"), ["old", "tea"])


CLIENT.flushall()
{each.__name__: each for each in (
    highlights, suggestions, synonyms, spelling, explain_and_profile, index_filter, language_field,
    skip_initial_scan)}[CASE]()
