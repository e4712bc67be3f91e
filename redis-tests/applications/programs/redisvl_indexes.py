"""redisvl's SearchIndex loads items at one node, and runs each kind of query at the other."""

from typing import Any, Dict, List, NamedTuple, Tuple

import numpy
from redisvl.index import SearchIndex
from redisvl.query import (
    AggregateHybridQuery,
    CountQuery,
    FilterQuery,
    TextQuery,
    VectorQuery,
    VectorRangeQuery,
)
from redisvl.query.filter import Num, Tag

import steps

# The kind and title of each item of a step. The last one is removed again.
ITEMS = (("drink", "black coffee"), ("drink", "green tea"), ("gift", "tea pot"), ("gift", "tea"))


class Variant(NamedTuple):
    storage: str
    algorithm: str
    datatype: str


VARIANTS = (
    Variant("hash", "flat", "float32"),
    Variant("hash", "hnsw", "float16"),
    Variant("json", "hnsw", "float32"),
    Variant("json", "flat", "float16"),
)


def connect(variant: Variant) -> Tuple[SearchIndex, SearchIndex]:
    """The writer, and a reader that has its schema from FT.INFO."""
    name = "-".join(variant)
    vector = {"dims": 3, "distance_metric": "l2", "algorithm": variant.algorithm,
              "datatype": variant.datatype}
    schema = {
        "index": {"name": name, "prefix": name, "storage_type": variant.storage},
        "fields": [
            {"name": "step", "type": "numeric"},
            {"name": "rank", "type": "numeric"},
            {"name": "kind", "type": "tag"},
            {"name": "title", "type": "text"},
            {"name": "place", "type": "vector", "attrs": vector},
        ],
    }
    writer = SearchIndex.from_dict(schema, redis_url=steps.URLS[0])
    writer.create()
    reader = SearchIndex.from_existing(name, redis_url=steps.URLS[1])
    assert reader.schema.fields["place"].attrs == writer.schema.fields["place"].attrs
    return writer, reader


INDEXES = [(variant, *connect(variant)) for variant in VARIANTS]


def place(number: int, rank: float) -> List[float]:
    """Steps lie on a grid, far from each other. FLOAT16 holds these numbers exactly."""
    return [number // 32 * 16.0, number % 32 * 16.0, float(rank)]


def item(variant: Variant, number: int, rank: int) -> Dict[str, Any]:
    kind, title = ITEMS[rank]
    vector = numpy.array(place(number, rank), variant.datatype)
    stored = vector.tobytes() if variant.storage == "hash" else vector.tolist()
    return {"step": number, "rank": rank, "kind": kind, "title": title, "place": stored}


def check(number: int) -> bool:
    variant, _, reader = INDEXES[number % len(INDEXES)]
    of_step, fields = Num("step") == number, ["step", "rank"]
    near = {"vector_field_name": "place", "return_fields": fields, "dtype": variant.datatype}

    def expect(query: Any, ranks: List[int], **columns: List[float]) -> None:
        found = reader.query(query)
        problem = f"{type(query).__name__} on {variant} finds {found}"
        items = [(int(each["step"]), int(each["rank"])) for each in found]
        assert items == [(number, rank) for rank in ranks], problem
        for name, values in columns.items():
            assert numpy.allclose([float(each[name]) for each in found], values), problem

    # An L2 distance is the square of the length.
    expect(VectorQuery(place(number, 3), num_results=3, **near), [2, 1, 0],
           vector_distance=[1, 4, 9])
    drinks = of_step & (Tag("kind") == "drink")
    expect(VectorQuery(place(number, 3), filter_expression=drinks, **near), [1, 0],
           vector_distance=[4, 9])
    expect(VectorRangeQuery(place(number, 0), distance_threshold=2, **near), [0, 1],
           vector_distance=[0, 1])
    expect(FilterQuery(drinks, fields).sort_by("rank", asc=False), [1, 0])
    assert reader.query(CountQuery(of_step)) == 3, f"the count on {variant} is wrong"
    words = {"text": "green tea", "text_field_name": "title", "filter_expression": of_step,
             "stopwords": None}
    expect(TextQuery(return_fields=fields, **words), [1, 2])
    # Two items are equally near, so the words decide. The third is too far away for its word.
    expect(AggregateHybridQuery(vector=place(number, 0.5), alpha=0.9, **words, **near), [1, 0, 2],
           vector_similarity=[0.875, 0.875, -0.125])
    return True


def step(number: int) -> None:
    variant, writer, _ = INDEXES[number % len(INDEXES)]
    keys = writer.load([item(variant, number, rank) for rank in range(len(ITEMS))])
    writer.drop_keys(keys[-1])
    check(number)


steps.run(step, check)
