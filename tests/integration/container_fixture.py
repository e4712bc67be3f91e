"""Nodes that are set up as in containers: each has an option-dir. KVORUM_SERVER and KVORUM_CTL name
the programs."""

import dataclasses
import os
import subprocess

from integration.migration_fixture import MigrationTest, Writer, wait_for


class ContainerTest(MigrationTest):
    def make_nodes(self, count, *flags):
        """Not started, and without peers."""
        self.nodes = [self.world.add_cluster(f"node{i + 1}").nodes[0] for i in range(count)]
        for number, node in enumerate(self.nodes, 1):
            self.options_of(node).mkdir()
            node.command += ["--id", str(number), "--cluster-id", "pods", "--election-timeout-ms",
                             "600", "--option-dir", str(self.options_of(node)), *flags]
            node.endpoint = dataclasses.replace(node.endpoint, password="first")
        self.put(self.nodes, "requirepass", "first")
        self.put(self.nodes, "cluster-secret", "first secret")

    def options_of(self, node):
        return self.directory / f"{node.name}.options"

    def put(self, nodes, name, value):
        for node in nodes:
            (self.options_of(node) / name).write_text(value + "\n")

    def peer_list(self, count):
        return ",".join(f"{i}=127.0.0.1:{node.port}"
                        for i, node in enumerate(self.nodes[:count], 1))

    def run_first(self, count):
        """As a new value of `replicas` does it."""
        self.put(self.nodes, "peers", self.peer_list(count))
        for node in self.nodes[count:]:
            if node.process is not None:
                node.stop()
        for node in self.nodes[:count]:
            if node.process is None:
                node.start()
        self.assertIn("all nodes vote", self.ctl("check"))

    def run_ctl(self, *words):
        directory = [] if words[0] == "ready" else ["--option-dir", self.options_of(self.nodes[0])]
        return subprocess.run([os.environ["KVORUM_CTL"], *words, *directory], text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def ctl(self, *words, code=0):
        done = self.run_ctl(*words)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def start_writer(self):
        self.writer = Writer("list", self.nodes)
        self.writer.start()
        self.addCleanup(self.writer.ended.set)
        self.writer.wait_for_more()

    def check_no_write_is_lost(self):
        self.writer.wait_for_more()
        self.writer.ended.set()
        self.writer.join()
        found = map(int, wait_for(lambda: self.nodes[0].ask("LRANGE", "list", 0, -1), "it serves"))
        self.assertEqual([each for each in found if each not in self.writer.unknown],
                         self.writer.acknowledged)
