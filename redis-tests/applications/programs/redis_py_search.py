"""Plays one case with redis-py's search helpers, on an empty server."""

import sys

import redis
from redis.commands.search.aggregation import AggregateRequest
from redis.commands.search.field import TextField
from redis.commands.search.query import Query

CASE, URL = sys.argv[1:]
CLIENT = redis.Redis.from_url(URL, decode_responses=True)
INDEX = CLIENT.ft("products")


def expect(found, expected):
    assert found == expected, f"{found!r} is not {expected!r}"


def create_products():
    INDEX.create_index([TextField("name")])
    CLIENT.hset("tea", "name", "green tea")
    CLIENT.hset("cup", "name", "cup for tea or coffee")


def drop_index():
    for delete_documents, keys_left in (False, 2), (True, 0):
        create_products()
        INDEX.dropindex(delete_documents=delete_documents)
        expect(CLIENT.execute_command("FT._LIST"), [])
        expect(CLIENT.dbsize(), keys_left)


def documents():
    create_products()
    INDEX.add_document("pot", score=0.5, name="pot")
    INDEX.add_document("pot", score=0.5, partial=True, price=9)
    expect(INDEX.get("pot", "absent"), [["name", "pot", "price", "9"], None])
    found = INDEX.search(Query("pot").scorer("DOCSCORE").with_scores()).docs
    expect([(each.id, each.score) for each in found], [("pot", 0.5)])
    expect(INDEX.delete_document("pot"), 1)
    expect(INDEX.search("pot").total, 0)


def cursor():
    create_products()
    first = INDEX.aggregate(AggregateRequest("tea").load("@name").cursor(count=1, max_idle=200.5))
    expect(len(first.rows + INDEX.aggregate(first.cursor).rows), 2)


def add_scores():
    create_products()
    rows = INDEX.aggregate(AggregateRequest("tea").add_scores().load("@__key")).rows
    rows = [dict(zip(row[::2], row[1::2])) for row in rows]
    scores = {row["__key"]: float(row["__score"]) for row in rows}
    assert scores["tea"] > 0 and scores["cup"] > 0, scores


{each.__name__: each for each in (drop_index, documents, cursor, add_scores)}[CASE]()
