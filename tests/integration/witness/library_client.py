"""A redis-py client, for Debian's Python. Arguments: `sentinel` or `cluster`, and the first ports.

For each line of input it writes and reads some keys, and prints a line of JSON: the ports that the
library has taken for masters or replicas so far. It fails if a read misses its last write.
"""

import json
import logging
import sys
import time

import redis
from redis.cluster import ClusterNode, RedisCluster
from redis.sentinel import Sentinel

KEYS = [f"key{number}" for number in range(20)]
PATIENCE_S = 60
TIMEOUTS = {"socket_timeout": 10, "socket_connect_timeout": 10}
# What an application meets while there is no leader.
FAILOVER_ERRORS = (redis.ConnectionError, redis.TimeoutError, redis.exceptions.ClusterError,
                   redis.exceptions.TryAgainError)


class SentinelClient:
    def __init__(self, ports):
        self.sentinel = Sentinel([("127.0.0.1", port) for port in ports], **TIMEOUTS)
        self.set = self.sentinel.master_for("mymaster").set
        self.get = self.sentinel.slave_for("mymaster").get

    def chosen_ports(self):
        master = self.sentinel.discover_master("mymaster")
        return [port for _, port in (master, *self.sentinel.discover_slaves("mymaster"))]


class ClusterClient:
    def __init__(self, ports):
        self.ports = ports
        self.connect()

    def connect(self):
        nodes = [ClusterNode("127.0.0.1", port) for port in self.ports]
        self.cluster = RedisCluster(startup_nodes=nodes, read_from_replicas=True,
                                    dynamic_startup_nodes=False, **TIMEOUTS)

    def ask(self, *words):
        try:
            return self.cluster.execute_command(*words)
        except IndexError:
            # Version 4.3 keeps the old role of a promoted replica, and then finds no master. See
            # docs/develop/applications.md.
            self.connect()
            return self.cluster.execute_command(*words)

    def set(self, key, value):
        return self.ask("SET", key, value)

    def get(self, key):
        return self.ask("GET", key)

    def chosen_ports(self):
        return [node.port for node in self.cluster.get_nodes()]


def despite_failover(function, *arguments):
    deadline = time.monotonic() + PATIENCE_S
    while True:
        try:
            return function(*arguments)
        except redis.RedisError as error:
            is_passing = isinstance(error, FAILOVER_ERRORS) or str(error).startswith("TIMEOUT")
            if not is_passing or time.monotonic() > deadline:
                raise
        time.sleep(0.02)


def main():
    logging.disable()  # the library logs each refused connection
    kind = {"sentinel": SentinelClient, "cluster": ClusterClient}[sys.argv[1]]
    client = kind([int(port) for port in sys.argv[2:]])
    chosen = set()
    written = None
    for line in sys.stdin.buffer:
        for key in KEYS:
            found = despite_failover(client.get, key)
            assert found == written, f"{key} is {found}, not {written}"
            despite_failover(client.set, key, line)
            chosen.update(despite_failover(client.chosen_ports))
        written = line
        print(json.dumps(sorted(chosen)), flush=True)


if __name__ == "__main__":
    main()
