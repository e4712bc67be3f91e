"""The applications. docs/applications.md gives the reason for each promise."""

from typing import NamedTuple, Optional

from applications.promises import Promise

PYTHON = "/usr/bin/python3 -B"
RUBY = "/usr/bin/ruby"


class Application(NamedTuple):
    """Commands are run in programs/, with variables of the environment filled in."""

    name: str
    program: str
    promise: Promise = Promise()
    # Whether steps are done while the program runs, and not only verified at its end.
    delivers: bool = False
    worker: Optional[str] = None
    worker_exits_on_errors: bool = False


APPLICATIONS = [
    Application("bullmq", "node bullmq.mjs", delivers=True),
    Application(
        "sidekiq",
        f"{RUBY} sidekiq_jobs.rb",
        Promise(lost=1, backlog=True),
        delivers=True,
        worker="/usr/bin/sidekiq --require ./sidekiq_jobs.rb --concurrency 1 --queue $QUEUE",
    ),
    Application(
        "celery",
        f"{PYTHON} celery_jobs.py",
        Promise(lost=1, repeated=4, backlog=True),
        delivers=True,
        worker=f"{PYTHON} -m celery --app celery_jobs worker --pool solo --concurrency 1"
        " --queues $QUEUE --hostname $QUEUE --without-mingle --without-gossip --without-heartbeat",
        worker_exits_on_errors=True,
    ),
    Application(
        "rq",
        f"{PYTHON} rq_jobs.py",
        Promise(lost=1, backlog=True),
        delivers=True,
        worker=f"{PYTHON} /usr/bin/rq worker --worker-class rq.SimpleWorker --quiet"
        " --url $SECOND_URL $QUEUE",
        worker_exits_on_errors=True,
    ),
    Application("django-cache", f"{PYTHON} django_cache.py"),
    Application("rails-cache", f"{RUBY} rails_cache.rb"),
    Application("express-session", "node express_session.mjs"),
    Application("socket.io", "node socket_io.mjs", Promise(lost=None), delivers=True),
    Application("rate-limiter-flexible", "node rate_limiter.mjs"),
    Application("limits", f"{PYTHON} moving_window.py"),
    Application("redlock", "node redlock.mjs"),
    Application("redis-py-lock", f"{PYTHON} redis_py_lock.py"),
]
