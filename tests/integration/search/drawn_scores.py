"""Draws texts, and searches whose scores Redis and kvorum define alike: words without stems."""

from integration.search.search_replies import plain

# RediSearch 8.0 refuses BM25STD.NORM.
SCORERS = ("BM25STD", "BM25STD.TANH", "BM25", "TFIDF", "TFIDF.DOCNORM", "DISMAX", "DOCSCORE")
WORDS = [f"w{number}" for number in range(12)]
QUERIES = ("*", "{0}", "@u:{0}", "{0} {1}", "{0}|{1}", '"{0} {1}"', "({0})=>{{$weight: 3}} {1}")


def draw_text(rng):
    weights = range(len(WORDS), 0, -1)
    return " ".join(rng.choices(WORDS, weights, k=rng.randint(1, 8)))


def draw_scored_data(rng):
    create = ["FT.CREATE", "i", "SCORE_FIELD", "s", "SCHEMA",
              "t", "TEXT", "WEIGHT", rng.choice((1, 2)), "u", "TEXT"]
    return [create, *(["HSET", f"k{number}", "t", draw_text(rng), "u", draw_text(rng),
                       "s", rng.choice(("1", "0.5"))] for number in range(rng.randint(5, 40)))]


def draw_scored_search(rng, scorer):
    return ["FT.SEARCH", "i", rng.choice(QUERIES).format(*rng.sample(WORDS, 2)), "SCORER", scorer,
            "WITHSCORES", "NOCONTENT", "LIMIT", 0, 100, "DIALECT", 2]


def scores_in(reply):
    items = plain(reply)
    return dict(zip(items[1::2], map(float, items[2::2])))
