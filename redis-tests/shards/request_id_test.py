"""The forms of ONCE that docs/develop/retries.md gives for cluster clients count once."""

import json
import subprocess

from clients.versions import Versions
from cluster.probes import PATIENCE_S, expect
from manual.pages import write_program
from shards.deployments import Deployment
from shards.program import PROGRAMS


def request_ids(deployment: Deployment, versions: Versions) -> None:
    port = deployment.second.public_port
    write_program(PROGRAMS / "once.py", deployment.folder, port)
    commands = {
        "redis-py": f"/usr/bin/python3 {deployment.folder}/once.py",
        "phpredis": "php once.php",
        **{name: f"node once.mjs {name}" for name in ("ioredis", "node-redis", "glide")},
    }
    total = 0
    for name, command in versions.select(commands).items():
        words = [*command.split(), str(port)]
        for line in subprocess.check_output(words, cwd=PROGRAMS, timeout=PATIENCE_S).splitlines():
            total += 10
            expect(f"replies to {name}", json.loads(line), [-total, total] * 2)
        expect(f"the balance after {name}", int(deployment.ask_owner("GET", "{shop}:bob")), total)
