"""The moving window of `limits`, the library behind Flask-Limiter: two requests are admitted."""

import steps
from limits import parse
from limits.storage import storage_from_string
from limits.strategies import MovingWindowRateLimiter

LIMIT = parse("2/hour")
storages = [storage_from_string(url) for url in steps.URLS]
first, second = map(MovingWindowRateLimiter, storages)


def step(user):
    admitted = [limiter.hit(LIMIT, str(user)) for limiter in (first, second, first)]
    assert admitted == [True, True, False], admitted


steps.run(step, lambda user: not second.test(LIMIT, str(user)))
