"""What redis-py's search helpers and Redis OM's migrations send, through a follower."""

import subprocess
from functools import partial
from typing import List, Optional

from applications.applications_test import TIMEOUT_S, Trial, start_cluster
from applications.running import PROGRAMS
from clients.versions import DEBIAN_PYTHON, REDIS_OM_IS_MISSING, python_with_redis_om
from harness.report import Report

PREFIX = "applications/follower/search/helpers/"
HELPERS, MIGRATION = "redis_py_search.py", "redis_om_migration.py"


def play(server_command: str, python: str, program: str, cases: List[str]) -> Optional[str]:
    with Trial([]) as cleanup:
        cluster = start_cluster(cleanup, server_command)
        follower = cluster.endpoints[cluster.followers()[0]]
        for case in cases:
            result = subprocess.run(
                [python, "-B", program, case, f"redis://{follower.host}:{follower.port}"],
                cwd=PROGRAMS, capture_output=True, text=True, timeout=TIMEOUT_S, check=False,
            )
            if result.returncode != 0:
                return f"{program} {case}\n{result.stderr[-1500:]}"
    return None


def run(report: Report, server_command: str) -> None:
    with_redis_om = python_with_redis_om()
    tests = {
        "drop-index": (DEBIAN_PYTHON, HELPERS, ["drop_index"]),
        "documents": (DEBIAN_PYTHON, HELPERS, ["documents"]),
        "cursor": (DEBIAN_PYTHON, HELPERS, ["cursor"]),
        "add-scores": (with_redis_om, HELPERS, ["add_scores"]),  # Debian's redis-py may lack it
        "redis-om-migration": (with_redis_om, MIGRATION, ["1", "2"]),
    }
    for name, (python, program, cases) in tests.items():
        if python is None:
            report.skip([PREFIX + name], REDIS_OM_IS_MISSING)
        else:
            report.run(PREFIX + name, partial(play, server_command, python, program, cases))
