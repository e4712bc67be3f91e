"""Clusters that start on copied directories at new addresses: as a copy, or after a move."""

import shutil
import subprocess
import unittest

from integration.migration_fixture import ROOT, MigrationTest, replication, wait_for


class CopiedClusterTest(MigrationTest):
    def copy_of(self, original, *flags):
        """Leaves both stopped."""
        copy = self.world.add_cluster(f"copy{len(self.world.all)}", len(original.nodes))
        copy.add_flags("--election-timeout-ms", "600", *flags)
        if len(original.nodes) > 1:
            copy.add_flags("--cluster-id", original.name)
        for node in original.nodes:
            node.stop()
        for node, target in zip(original.nodes, copy.nodes):
            shutil.copytree(self.directory / node.name, self.directory / target.name)
        return copy

    def start_beside(self, original, copy):
        original.start()
        original.leader()
        copy.start()
        wait_for(lambda: any("this cluster is a copy: its original runs at" in node.log()
                             for node in copy.nodes), "the copy has noticed")

    def stop(self, *clusters):
        for cluster in clusters:
            for node in cluster.nodes:
                node.stop()


class Archive(CopiedClusterTest):
    def wait_for_state(self, cluster, state):
        wait_for(lambda: cluster.leader().info("archive")["archive_state"] == state, state)

    def original_and_copy(self, size, *flags):
        flags = ("--archive", str(self.directory / "archive"), *flags)
        original = self.cluster(size, *flags)
        original.ask("SET", "k", "original")
        self.wait_for_state(original, "current")
        return original, self.copy_of(original, *flags)

    def check_copy(self, size, *flags):
        original, copy = self.original_and_copy(size, *flags)
        self.start_beside(original, copy)
        wait_for(lambda: copy.ask("SET", "k", "copy"), "the copy takes writes")
        # The result outlasts the copy's processes, and its original.
        self.stop(copy, original)
        copy.start()
        self.wait_for_state(copy, "failing")
        info = copy.leader().info("archive")
        self.assertIn("this cluster is a copy", info["archive_trouble"])
        self.assertEqual(info["archive_uploaded_objects"], "0")

        self.stop(copy)
        for node in copy.nodes:
            node.command[node.command.index("--archive") + 1] = str(self.directory / "own")
        for _ in range(2):  # the second time, its own archive is no longer empty
            copy.start()
            self.wait_for_state(copy, "current")
            self.stop(copy)

    def test_a_copy_of_a_standalone_node_uses_only_its_own_archive(self):
        self.check_copy(1)

    def test_a_copy_of_a_cluster_uses_only_its_own_archive(self):
        self.check_copy(3, "--members-follow-peers", "yes")

    def test_a_copy_finds_an_original_that_has_only_a_tls_port(self):
        files = self.directory / "tls"
        subprocess.run([ROOT / "scripts/certificates", "--dir", files], check=True,
                       stdout=subprocess.DEVNULL)
        original, copy = self.original_and_copy(
            1, "--tls-cert-file", f"{files}/node.crt", "--tls-key-file", f"{files}/node.key",
            "--tls-ca-cert-file", f"{files}/ca.crt")
        for node in original.nodes + copy.nodes:
            node.command[node.command.index("--port")] = "--tls-port"
            node.command += ["--port", "0"]
        original.start()
        wait_for(lambda: original.nodes[0].log().count("leading") >= 2, "the original runs")
        copy.start()
        copy.nodes[0].wait_for_line("this cluster is a copy: its original runs at")

    def test_a_cluster_that_has_moved_goes_on_by_itself(self):
        _, moved = self.original_and_copy(3)
        moved.start()
        self.wait_for_state(moved, "current")


class Source(CopiedClusterTest):
    def test_a_copy_does_not_follow_the_source_of_its_original(self):
        source, original = self.peer(), self.cluster()
        self.follow(original.nodes[0], source)
        self.check_follows(original.nodes[0], source)
        copy = self.copy_of(original)
        self.start_beside(original, copy)
        self.wait_for_trouble(copy.nodes[0], "this cluster is a copy")
        self.check_follows(original.nodes[0], source)
        self.assertEqual(replication(copy.nodes[0])["master_link_status"], "down")

        wait_for(lambda: copy.ask("REPLICAOF", "NO", "ONE"), "it stops following")
        copy.ask("FLUSHALL")
        self.follow(copy.nodes[0], self.peer())


class Regions(CopiedClusterTest):
    def test_a_copy_of_a_region_links_with_no_other(self):
        eu, us = self.world.add("eu"), self.world.add("us")
        self.world.form()
        command = us.nodes[0].command
        copy = self.copy_of(us, *command[command.index("--region-name"):])
        self.start_beside(us, copy)
        copy.nodes[0].wait_for_line("ALARM: this cluster is a copy of a region")
        us.ask("SET", "k", "original")
        wait_for(lambda: eu.ask("GET", "k") == b"original", "the original is linked")
        self.assertNotEqual(copy.links()["eu"], "up")
        self.assertIsNone(copy.ask("GET", "k"))
        self.assertEqual(copy.ask("REGION", "LEAVE"), b"OK")
        self.assertEqual(eu.links()["us"], "up")


if __name__ == "__main__":
    unittest.main()
