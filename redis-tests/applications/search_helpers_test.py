"""What the search helpers of libraries and Redis OM's migrations send, through a follower."""

import subprocess
from functools import partial
from typing import List, Optional

from applications.applications_test import TIMEOUT_S, Trial, start_cluster
from applications.running import PROGRAMS
from clients.client_programs import install_node_packages
from clients.versions import (
    DEBIAN_PYTHON,
    REDIS_OM_IS_MISSING,
    REDISVL_IS_MISSING,
    python_with_hybrid_search,
    python_with_redis_om,
)
from harness.report import Report

PREFIX = "applications/follower/search/helpers/"
HELPERS, MIGRATION = "redis_py_search.py", "redis_om_migration.py"
PYTHON_PAGE, NODE_PAGE = "redis_py_search_page.py", "node_redis_search_page.mjs"
HYBRID = "hybrid_queries.py"
PAGE_CASES = ["highlights", "suggestions", "synonyms", "spelling", "explain_and_profile",
              "index_filter", "language_field", "skip_initial_scan"]


def play(server_command: str, interpreter: str, program: str, cases: List[str]) -> Optional[str]:
    if interpreter == "node" and (problem := install_node_packages()):
        return problem
    command = [interpreter, program] if interpreter == "node" else [interpreter, "-B", program]
    with Trial([]) as cleanup:
        cluster = start_cluster(cleanup, server_command)
        follower = cluster.endpoints[cluster.followers()[0]]
        for case in cases:
            result = subprocess.run(
                [*command, case, f"redis://{follower.host}:{follower.port}"],
                cwd=PROGRAMS, capture_output=True, text=True, timeout=TIMEOUT_S, check=False,
            )
            if result.returncode != 0:
                return f"{program} {case}\n{result.stderr[-1500:]}"
    return None


def run(report: Report, server_command: str) -> None:
    with_redis_om, with_hybrid = python_with_redis_om(), python_with_hybrid_search()
    tests = {
        "drop-index": (DEBIAN_PYTHON, HELPERS, ["drop_index"]),
        "documents": (DEBIAN_PYTHON, HELPERS, ["documents"]),
        "cursor": (DEBIAN_PYTHON, HELPERS, ["cursor"]),
        "add-scores": (with_redis_om, HELPERS, ["add_scores"]),  # Debian's redis-py may lack it
        "redis-om-migration": (with_redis_om, MIGRATION, ["1", "2"]),
        "page-redis-py": (DEBIAN_PYTHON, PYTHON_PAGE, PAGE_CASES),
        "page-redis-py-7": (with_hybrid, PYTHON_PAGE, PAGE_CASES),
        "page-node-redis": ("node", NODE_PAGE, PAGE_CASES),
        "hybrid-redis-py": (with_hybrid, HYBRID, ["redis_py"]),
        "hybrid-redisvl": (with_hybrid, HYBRID, ["redisvl"]),
        "hybrid-node-redis": ("node", NODE_PAGE, ["hybrid"]),
    }
    for name, (interpreter, program, cases) in tests.items():
        if interpreter is None:
            needs_redisvl = program in (PYTHON_PAGE, HYBRID)
            report.skip([PREFIX + name],
                        REDISVL_IS_MISSING if needs_redisvl else REDIS_OM_IS_MISSING)
        else:
            report.run(PREFIX + name, partial(play, server_command, interpreter, program, cases))
