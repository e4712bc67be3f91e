"""RedisCluster's search helpers. Arguments: port, hash tags."""

import struct
import sys

import redis
from redis.commands.search import reducers
from redis.commands.search.aggregation import AggregateRequest
from redis.commands.search.field import NumericField, TagField, TextField, VectorField
from redis.commands.search.query import Query

PORT, *TAGS = sys.argv[1:]
# Neighbours in rank are at different shards. Even ranks are teas.
KEYS = [f"item:{tag}:{number}" for number in range(4) for tag in TAGS]
TEAS = KEYS[::2]
IS_RECENT = redis.VERSION >= (7, 1)


def vector(place):
    return struct.pack("2f", place, 0)


def expect(found, wanted):
    assert found == wanted, f"{found} instead of {wanted}"


def at_default_node():
    """For a command that RedisCluster cannot route, with Redis either: it has no key, and is not in
    the client's list of search commands."""
    return client.get_redis_connection(client.get_default_node()).ft("items")


def create():
    place = VectorField("place", "FLAT", {"TYPE": "FLOAT32", "DIM": 2, "DISTANCE_METRIC": "L2"})
    index.create_index([TextField("title"), TagField("kind"), NumericField("rank"), place])
    for rank, key in enumerate(KEYS):
        kind = "coffee" if rank % 2 else "tea"
        fields = {"title": f"hot {kind}", "kind": kind, "rank": rank, "place": vector(rank)}
        client.hset(key, mapping=fields)
    expect(int(index.info()["num_docs"]), len(KEYS))


def search(name="items"):
    found = client.ft(name).search(Query("tea").sort_by("rank").paging(1, 4).return_field("title"))
    expect(found.total, len(TEAS))
    expect([(each.id, each.title) for each in found.docs], [(key, "hot tea") for key in TEAS[1:5]])


def aggregate():
    groups = AggregateRequest("*").group_by("@kind", reducers.sum("@rank").alias("sum"))
    expect(index.aggregate(groups.sort_by("@kind")).rows,
           [[b"kind", b"coffee", b"sum", b"36"], [b"kind", b"tea", b"sum", b"30"]])
    pages = [index.aggregate(AggregateRequest("*").load("@rank").cursor(count=5))]
    reader = index if IS_RECENT else at_default_node()
    while pages[-1].cursor.cid:
        pages.append(reader.aggregate(pages[-1].cursor))
    expect([len(page.rows) for page in pages], [5, 5, 2])
    expect(sorted(int(rank) for page in pages for _, rank in page.rows), [*range(len(KEYS))])


def hybrid():
    from redis.commands.search import hybrid_query

    query = hybrid_query.HybridQuery(
        hybrid_query.HybridSearchQuery("@rank:[1 1]"),
        hybrid_query.HybridVsimQuery("@place", "$v", hybrid_query.VectorSearchMethods.KNN,
                                     {"K": 3}))
    found = at_default_node().hybrid_search(query, params_substitution={"v": vector(0)})
    # Both searches find the key of rank 1, so it comes before the nearest.
    expect([row["__key"].decode() for row in found.results], [KEYS[1], KEYS[0], KEYS[2]])


def alias():
    index.aliasadd("shop")
    search("shop")
    index.aliasdel("shop")
    index.aliasupdate("shop")
    search("shop")


client = redis.RedisCluster(host="127.0.0.1", port=int(PORT))
index = client.ft("items")
create()
# Before 7.1, the client sends all search commands to its default node.
for node in client.get_nodes():
    client.set_default_node(node)
    search()
    aggregate()
    if IS_RECENT:
        hybrid()
alias()
index.dropindex(delete_documents=True)
