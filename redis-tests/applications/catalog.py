"""The applications. docs/develop/applications.md gives the reason for each promise."""

from typing import List, NamedTuple, Optional, Tuple

from applications.promises import Promise
from clients.versions import OLDER, Versions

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
    options_if_own_nodes_die: str = ""  # of the worker
    # When its connection breaks; it is started again then.
    worker_may_exit: bool = False
    # Needs a package that is not installed beside the newest libraries.
    older_only: bool = False
    # The first words of errors that its library provokes and handles.
    expected_errors: Tuple[str, ...] = ()


APPLICATIONS = [
    Application("bullmq", "node bullmq.mjs", delivers=True),
    Application(
        "sidekiq",
        f"{RUBY} sidekiq_jobs.rb",
        Promise(lost=1, backlog=True),
        delivers=True,
        worker="/usr/bin/sidekiq --require ./sidekiq_jobs.rb --queue $QUEUE",
        options_if_own_nodes_die="--concurrency 1",
    ),
    Application(
        "celery",
        f"{PYTHON} celery_jobs.py",
        Promise(lost=1, repeated=4, backlog=True),
        delivers=True,
        worker=f"{PYTHON} -m celery --app celery_jobs worker --queues $QUEUE --hostname $QUEUE",
        options_if_own_nodes_die="--pool solo --concurrency 1"
        " --without-mingle --without-gossip --without-heartbeat",
        worker_may_exit=True,
    ),
    Application(
        "rq",
        f"{PYTHON} rq_jobs.py",
        Promise(lost=1, backlog=True),
        delivers=True,
        worker=f"{PYTHON} -m rq.cli worker --quiet --url $SECOND_URL $QUEUE",
        options_if_own_nodes_die="--worker-class rq.SimpleWorker",  # quick with the backlog
        worker_may_exit=True,
    ),
    Application("django-cache", f"{PYTHON} django_cache.py", older_only=True),
    Application("rails-cache", f"{RUBY} rails_cache.rb"),
    Application("express-session", "node express_session.mjs"),
    Application("socket.io", "node socket_io.mjs", Promise(lost=None), delivers=True),
    Application("rate-limiter-flexible", "node rate_limiter.mjs"),
    Application("limits", f"{PYTHON} moving_window.py", older_only=True),
    Application("redlock", "node redlock.mjs"),
    Application("redis-py-lock", f"{PYTHON} redis_py_lock.py"),
]

# These need search indexes, which redis-server 7.0 lacks. search_test.py runs them.
LANGGRAPH = [
    # The saver creates its indexes again before each call: "Index already exists".
    Application("langgraph-saver", "node langgraph_saver.mjs", expected_errors=("Index",)),
    Application("langgraph-store", "node langgraph_store.mjs"),
]
# The store first asks for its index: "Unknown index name".
LANGCHAIN = Application("langchain", "node langchain_vectors.mjs", expected_errors=("Unknown",))
# Redis OM first drops its index, or asks for it: "Unknown index name".
REDIS_OM_NODE = Application("redis-om-node", "node redis_om.mjs", expected_errors=("Unknown",))


def redis_om_python(python: str) -> Application:
    program = f"{python} -B redis_om_models.py"
    return Application("redis-om-python", program, expected_errors=("Unknown",))


def redisvl(python: str) -> List[Application]:
    return [
        Application("redisvl-indexes", f"{python} -B redisvl_indexes.py"),
        Application("redisvl-extensions", f"{python} -B redisvl_extensions.py"),
    ]


def arq(python: str) -> Application:
    """Not among APPLICATIONS, as it needs an interpreter of its own and may be missing."""
    program = f"{python} -B arq_jobs.py"
    return Application("arq", program, delivers=True, worker=f"{program} work")


def applications_with(versions: Versions) -> List[Application]:
    return [
        each._replace(
            program=versions.adapt(each.program), worker=each.worker and versions.adapt(each.worker)
        )
        for each in APPLICATIONS
        if versions.covers(each.program) and (versions == OLDER or not each.older_only)
    ]
