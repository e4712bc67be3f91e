"""Plays one case with FT.HYBRID, by redis-py or by redisvl, on an empty server."""

import sys

import numpy
import redis
from redis.commands.search import hybrid_query
from redisvl.index import SearchIndex
from redisvl.query import HybridQuery
from redisvl.query.filter import Tag

CASE, URL = sys.argv[1:]
# For the text "tea" and the vector at 0, their distances are 0, 1 and 4. The shorter title wins.
ITEMS = (("black coffee", "drink"), ("tea", "drink"), ("tea pot", "gift"))
# Each has 1 / (60 + rank) from each search that finds it.
BY_RANKS = {"tea": 1 / 61 + 1 / 62, "tea pot": 1 / 62 + 1 / 63, "black coffee": 1 / 61}


def vector(place):
    return numpy.array([place, 0], "float32").tobytes()


def create_items():
    index = SearchIndex.from_dict({
        "index": {"name": "items", "prefix": "item"},
        "fields": [
            {"name": "title", "type": "text"},
            {"name": "kind", "type": "tag"},
            {"name": "place", "type": "vector", "attrs": {
                "dims": 2, "distance_metric": "l2", "algorithm": "hnsw", "datatype": "float32"}},
        ]}, redis_url=URL)
    index.create()
    index.load([{"title": title, "kind": kind, "place": vector(at)}
                for at, (title, kind) in enumerate(ITEMS)])
    return index


def expect(rows, scores):
    assert [row["title"] for row in rows] == list(scores), rows
    assert numpy.allclose([float(row["score"]) for row in rows], list(scores.values())), rows


def redis_py():
    create_items()
    query = hybrid_query.HybridQuery(
        hybrid_query.HybridSearchQuery("tea"),
        hybrid_query.HybridVsimQuery("@place", "$v", hybrid_query.VectorSearchMethods.KNN,
                                     {"K": 3}))
    index, params = redis.Redis.from_url(URL).ft("items"), {"v": vector(0)}
    result = index.hybrid_search(query, params_substitution=params)
    assert (result.total_results, result.warnings) == (3, []), result
    assert all(row.keys() == {"__key", "__score"} for row in result.results), result
    result = index.hybrid_search(
        query,
        hybrid_query.CombineResultsMethod(hybrid_query.CombinationMethods.RRF, CONSTANT=60,
                                          YIELD_SCORE_AS="score"),
        hybrid_query.HybridPostProcessingConfig().load("@title"), params, timeout=5000)
    expect([{name: value.decode() for name, value in row.items()} for row in result.results],
           BY_RANKS)


def redisvl():
    index = create_items()

    def find(**options):
        return index.query(HybridQuery(
            "tea", "title", vector(0), "place", vector_search_method="KNN", stopwords=None,
            return_fields=["title"], yield_combined_score_as="score", **options))

    # Its words are optional, so the text search also gives the coffee a rank: the last.
    expect(find(combination_method="RRF"),
           {"tea": 1 / 61 + 1 / 62, "black coffee": 1 / 63 + 1 / 61, "tea pot": 1 / 62 + 1 / 63})
    rows = find(combination_method="LINEAR", linear_alpha=0.5, yield_text_score_as="text",
                yield_vsim_score_as="near", filter_expression=Tag("kind") == "gift")
    expect(rows, {"tea pot": 0.5 * float(rows[0]["text"]) + 0.5 / (1 + 4)})
    assert numpy.isclose(float(rows[0]["near"]), 1 / (1 + 4)), rows


{each.__name__: each for each in (redis_py, redisvl)}[CASE]()
