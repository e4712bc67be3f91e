"""What the tests of shards share. They are two modules, as each has only 20 volumes."""

import functools

from cluster_client import ClusterClient
from fixture import KubernetesTest

LIBRARY = "#!lua name=shop\nredis.register_function('one', function() return 1 end)"
SMALL = {"requests": {"cpu": "20m"}}


class ShardsTest(KubernetesTest):
    def start_writers(self, **login):
        super().start_writers(client=functools.partial(ClusterClient, self.namespace), **login)

    def check_slots(self, *counts):
        """Also waits until the pods of other shards are gone."""
        self.namespace.wait_for_nodes(len(counts) * self.release.values.get("replicas", 3))
        infos = [self.node(pod).info("shards")
                 for pod in self.namespace.nodes() if pod.endswith("-1")]
        self.assertEqual(sorted((each["shard_count"], each["shard_slots"]) for each in infos),
                         [(len(counts), count) for count in counts])
