"""The applications that use the cluster during a test.

Each gets one argument, a JSON object. It adds 1, 2, 3 ... to the set `key` until it is killed, and
prints each number once that is acknowledged.
"""

import json
import subprocess
import tempfile
from pathlib import Path

import cluster
from common import wait_for, work

HERE = Path(__file__).resolve().parent
COMMANDS = {
    "redis-py": ["/usr/bin/python3", HERE / "redis_py_client.py"],
}


class Client:
    def __init__(self, name, switch, systems):
        self.key = name
        settings = {"key": self.key, "hosts": [system.address for system in systems],
                    "port": cluster.PORT, "password": cluster.PASSWORD}
        with tempfile.NamedTemporaryFile(dir=work(), delete=False) as output:
            self._output = Path(output.name)
            self._process = subprocess.Popen(
                [*switch.enter, *COMMANDS[name], json.dumps(settings)], stdout=output)

    def acknowledged(self):
        return self._output.read_text().split("\n")[:-1]

    def wait_for_more_writes(self):
        wanted = len(self.acknowledged()) + 20

        def has_written():
            assert self._process.poll() is None, f"{self.key} has ended"
            return len(self.acknowledged()) >= wanted
        wait_for(f"writes of {self.key}", has_written)

    def stop(self):
        self._process.kill()
        self._process.wait()


def start_clients(switch, systems):
    return [Client(name, switch, systems) for name in COMMANDS]
