"""What Django's cache writes or deletes at one node is seen at another, at once and at the end."""

import steps
from django.conf import settings
from django.core.cache import caches

BACKEND = {"BACKEND": "django_redis.cache.RedisCache", "TIMEOUT": 3600}
settings.configure(CACHES={url: {**BACKEND, "LOCATION": url} for url in steps.URLS})
first, second = (caches[url] for url in steps.URLS)


def is_cached(number):
    found = second.get_many(["page", "views", "stale"], version=number)
    return found == {"page": {"number": number}, "views": 3}


def step(number):
    # First, to be in flight at a kill: after any error reply django-redis counts again.
    assert first.incr("visits", version=number, ignore_key_check=True) == 1, "counted twice"
    first.set_many({"page": {"number": number}, "views": 1, "stale": "x"}, version=number)
    assert not second.add("page", "other", version=number), "added twice"
    assert second.incr("views", 2, version=number) == 3, "counted wrongly"
    first.delete("stale", version=number)
    assert is_cached(number), "stale read"


steps.run(step, is_cached)
