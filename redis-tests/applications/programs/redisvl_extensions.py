"""redisvl's semantic cache, message histories and router write at one node and ask the other."""

import math
import random
from typing import Any, List

from redisvl.extensions.cache.llm import SemanticCache
from redisvl.extensions.message_history import MessageHistory, SemanticMessageHistory
from redisvl.extensions.router import Route, SemanticRouter
from redisvl.query.filter import Tag
from redisvl.utils.vectorize import CustomVectorizer

import steps

ROUTES = ("sales", "support")
# The cosine distance between a topic and the same topic with one more word.
ONE_WORD = 1 - 1 / math.hypot(1, 0.25)


def embed(text: str, **_: Any) -> List[float]:
    """The first word is the topic, and picks a direction. Each further word leads away from it."""
    topic, *more_words = text.split()
    rng = random.Random(topic)
    direction = [rng.gauss(0, 1) for _ in range(127)]
    length = math.hypot(*direction)
    return [each / length for each in direction] + [0.25 * len(more_words)]


VECTORIZER = CustomVectorizer(embed)
# Each second object finds the index of the first, and compares its schema with FT.INFO.
CACHES = [
    SemanticCache("cache", ttl=3600, vectorizer=VECTORIZER, redis_url=url,
                  filterable_fields=[{"name": "user", "type": "tag"}])
    for url in steps.URLS
]
HISTORIES = [MessageHistory("history", redis_url=url) for url in steps.URLS]
SEMANTIC_HISTORIES = [
    SemanticMessageHistory("semantic-history", vectorizer=VECTORIZER, redis_url=url)
    for url in steps.URLS
]
ROUTERS = [
    SemanticRouter("router", [Route(name=name, references=[name]) for name in ROUTES], VECTORIZER,
                   redis_url=url)
    for url in steps.URLS
]


def expect(found: Any, wanted: Any, what: str) -> None:
    assert found == wanted, f"{what}: {found} instead of {wanted}"


def check_cache(number: int) -> None:
    cache, prompt = CACHES[1], f"topic{number} please"
    hits = cache.check(prompt, num_results=5, filter_expression=Tag("user") == "ada")
    expect([(hit["response"], round(hit["vector_distance"], 3)) for hit in hits],
           [(f"answer {number}", round(ONE_WORD, 3))], "the cache's hits")
    expect(cache.check(prompt, filter_expression=Tag("user") == "bob"), [], "another user's hits")
    expect(cache.check(f"{prompt} with many more words"), [], "hits beyond the threshold")


def check_histories(number: int) -> None:
    session, question, answer = f"session{number}", f"question{number}", f"answer{number}"
    for history in HISTORIES[1], SEMANTIC_HISTORIES[1]:
        expect(history.get_recent(as_text=True, session_tag=session), [question, answer],
               "the recent messages")
    relevant = SEMANTIC_HISTORIES[1].get_relevant(f"{answer} again", session_tag=session)
    expect([(each["role"], each["content"]) for each in relevant], [("llm", answer)],
           "the relevant messages")


def check_router(number: int) -> None:
    match = ROUTERS[1](f"topic{number}")
    # The average over both references.
    expect((match.name, round(match.distance or 0, 3)),
           (ROUTES[number % len(ROUTES)], round(ONE_WORD / 2, 3)), "the route")
    expect(ROUTERS[1](f"unknown{number}").name, None, "the route of an unknown topic")


def check(number: int) -> bool:
    check_cache(number)
    check_histories(number)
    check_router(number)
    return True


def step(number: int) -> None:
    topic = f"topic{number}"
    for response in "outdated", f"answer {number}":
        CACHES[0].store(topic, response, filters={"user": "ada"})
    for history in HISTORIES[0], SEMANTIC_HISTORIES[0]:
        history.add_message({"role": "user", "content": f"question{number}"}, f"session{number}")
        history.add_message({"role": "llm", "content": f"answer{number}"}, f"session{number}")
    ROUTERS[0].add_route_references(ROUTES[number % len(ROUTES)], [topic, f"{topic} too"])
    check(number)


steps.run(step, check)
