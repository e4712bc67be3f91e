"""redisvl's SearchIndex on a RedisCluster. Arguments: port, hash tags."""

import sys

import numpy
import redis
from redisvl.index import SearchIndex
from redisvl.query import CountQuery, FilterQuery, VectorQuery
from redisvl.query.filter import Num, Tag

PORT, *TAGS = sys.argv[1:]
# Neighbours in rank are at different shards. Even ranks are teas.
IDS = [f"{tag}:{number}" for number in range(4) for tag in TAGS]
TEA = Tag("kind") == "tea"


def expect(found, wanted):
    assert found == wanted, f"{found} instead of {wanted}"


def ranks(index, query):
    return [int(row["rank"]) for row in index.query(query)]


def item(storage, rank):
    place = numpy.array([rank, 0], "float32")
    return {"id": IDS[rank], "rank": rank, "kind": "coffee" if rank % 2 else "tea",
            "place": place.tobytes() if storage == "hash" else place.tolist()}


def play(client, storage):
    index = SearchIndex.from_dict({
        "index": {"name": "items", "prefix": "item", "storage_type": storage},
        "fields": [
            {"name": "rank", "type": "numeric"},
            {"name": "kind", "type": "tag"},
            {"name": "place", "type": "vector", "attrs": {
                "dims": 2, "distance_metric": "l2", "algorithm": "flat", "datatype": "float32"}},
        ]}, redis_client=client)
    index.create()
    assert index.exists()
    keys = index.load([item(storage, rank) for rank in range(len(IDS))], id_field="id")
    expect(int(index.info()["num_docs"]), len(IDS))

    near = {"vector_field_name": "place", "return_fields": ["rank"], "num_results": 3}
    expect(ranks(index, VectorQuery([4.2, 0], **near)), [4, 5, 3])
    expect(ranks(index, VectorQuery([4.2, 0], filter_expression=TEA, **near)), [4, 6, 2])
    late_teas = FilterQuery(TEA & (Num("rank") > 4), ["rank"]).sort_by("rank", asc=False)
    expect(ranks(index, late_teas), [10, 8, 6])
    expect(index.query(CountQuery(TEA)), 6)

    expect(index.drop_keys(keys[0]), 1)
    reader = SearchIndex.from_existing("items", redis_client=client)
    expect(reader.query(CountQuery(TEA)), 5)
    index.delete()
    assert not index.exists()


for each in "hash", "json":
    play(redis.RedisCluster(host="127.0.0.1", port=int(PORT)), each)
