"""Sessions and a rate limiter through two regions that share a database.

The programs are in programs/regions/. Each gets a node of either region, as FIRST_URL and
SECOND_URL, and ends with code 0 if all was as it expects.
"""

import os
import subprocess
from functools import partial
from typing import Optional

from applications.catalog import PYTHON
from applications.running import PROGRAMS
from clients.client_programs import install_node_packages
from harness.regions import Regions
from harness.report import Report
from harness.servers import ServerFailure

TIMEOUT_S = 120
COMMANDS = {
    "applications/regions/express-session": "node regions/express_session.mjs",
    "applications/regions/django-sessions": f"{PYTHON} regions/django_sessions.py",
    "applications/regions/rate-limiter-flexible": "node regions/rate_limiter.mjs",
}


def play(regions: Regions, command: str) -> Optional[str]:
    first, second = (f"redis://127.0.0.1:{region.nodes[0].port}" for region in regions.all)
    ended = subprocess.run(command.split(), cwd=PROGRAMS, timeout=TIMEOUT_S, text=True,
                           env={**os.environ, "FIRST_URL": first, "SECOND_URL": second},
                           stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    if ended.returncode != 0:
        return f"{ended.stdout}\n{regions.log_tails()}"
    regions.settle()
    digests = regions.digests()
    return None if len(set(digests.values())) == 1 else f"the regions differ: {digests}"


def run(report: Report, server_command: str) -> None:
    if not report.wants_any(COMMANDS):
        return
    if problem := install_node_packages():
        raise ServerFailure(problem)
    with Regions(server_command) as regions:
        regions.add("eu")
        regions.add("us")
        regions.form(shared="0")
        for name, command in COMMANDS.items():
            report.run(name, partial(play, regions, command))
