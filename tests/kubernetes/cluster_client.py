"""As much of a Redis Cluster client as the writers need. The tests run outside the pods, where the
nodes' names do not resolve."""

import redis
from redis.crc import key_slot

from writers import connect

MAX_REDIRECTIONS = 5


class ClusterClient:
    def __init__(self, namespace, host, **options):
        self._namespace, self._options = namespace, options
        self._seed = connect(host, **options)
        self._nodes, self._owners = {}, {}

    def ping(self):
        return self._seed.ping()

    def set(self, key, value):
        return self._ask("SET", key, value)

    def mget(self, keys):
        return [self._ask("GET", key) for key in keys]

    def _ask(self, command, key, *arguments):
        slot = key_slot(key.encode())
        for _ in range(MAX_REDIRECTIONS):
            try:
                return self._owners.get(slot, self._seed).execute_command(command, key, *arguments)
            except redis.ResponseError as error:
                if not str(error).startswith("MOVED"):
                    raise
                self._owners[slot] = self._node(str(error).split()[2].partition(".")[0])
        raise redis.ResponseError("too many redirections")

    def _node(self, service):
        if service not in self._nodes:
            self._nodes[service] = connect(self._namespace.service_address(service),
                                           **self._options)
        return self._nodes[service]
