"""The applications that use the cluster during a test, over TLS and as the manual's users.

They take the variables of redis-tests/sentinel/programs/README.md, and the writers report as
described there.
"""

import json
import os
import subprocess
import tempfile
from pathlib import Path

import cluster
from common import SOURCE, wait_for, work

HERE = Path(__file__).resolve().parent
PROGRAMS = SOURCE / "redis-tests/sentinel/programs"
PYTHON = ["/usr/bin/python3", "-B"]
KEY_PREFIX = "shop:"
WRITERS = {
    "redis-py": [*PYTHON, HERE / "redis_py_client.py", "write"],
    "redis-py-sentinel": [*PYTHON, PROGRAMS / "python_redis.py"],
    "ioredis-sentinel": ["node", PROGRAMS / "ioredis.mjs"],
    "node-redis-sentinel": ["node", PROGRAMS / "node_redis.mjs"],
}


class Program:
    """Runs at the switch until its input is closed, or the test ends."""

    def __init__(self, test, switch, systems, command, user, key):
        self.key = key
        tls = cluster.certificates()
        variables = {
            "PATH": os.environ["PATH"], "KEY": key, "SENTINEL_NAME": "mymaster",
            "SENTINELS": ",".join(f"{system.address}:{cluster.PORT}" for system in systems),
            "REDIS_USER": user, "REDIS_PASSWORD": cluster.password_of(user),
            "TLS_CA": tls / "ca.crt", "TLS_CERT": tls / "client.crt", "TLS_KEY": tls / "client.key",
        }
        with tempfile.NamedTemporaryFile(dir=work(), delete=False) as output:
            self._output = Path(output.name)
            self._process = subprocess.Popen([*switch.enter, *command], env=variables,
                                             stdin=subprocess.PIPE, stdout=output, stderr=output)
        test.addCleanup(self._process.communicate)
        test.addCleanup(self._process.kill)

    def _lines(self):
        return self._output.read_text().split("\n")[:-1]

    def _wait_for_more(self, what, count, more):
        wanted = count() + more

        def has_more():
            assert self._process.poll() is None, f"{self.key} has ended: {self._lines()[-20:]}"
            return count() >= wanted
        wait_for(what, has_more)

    def _end(self):
        self._process.communicate(timeout=60)
        assert self._process.returncode == 0, f"{self.key} has failed: {self._lines()[-20:]}"


class Writer(Program):
    def wait_for_more_writes(self, operator, system):
        self._wait_for_more(f"writes to {self.key}",
                            lambda: int(operator.ask(system, "SCARD", self.key)), 20)

    def finish(self):
        """The numbers that were acknowledged."""
        self._end()
        result = json.loads(self._lines()[-1])
        assert result["errors"] == [], f"{self.key}: {result}"
        return {str(number) for number in range(result["answered"])}


class Reader(Program):
    """The weaker user. It ends with an error if a node ever lets it do too much."""

    def __init__(self, test, switch, systems):
        super().__init__(test, switch, systems, [*PYTHON, HERE / "redis_py_client.py", "read"],
                         "reports", f"{KEY_PREFIX}redis-py")

    def wait_for_more_denials(self, systems):
        for system in systems:
            self._wait_for_more(f"denials at {system.address}",
                                lambda: self._lines().count(system.address), 2)

    def finish(self):
        self._end()


def start_writers(test, switch, systems):
    return [Writer(test, switch, systems, command, "shop", KEY_PREFIX + name)
            for name, command in WRITERS.items()]
