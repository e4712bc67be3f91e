"""members-follow-peers with real servers; see container_fixture.py."""

import json
import shutil
import time
import unittest

from integration.container_fixture import ContainerTest
from integration.migration_fixture import free_port, wait_for
from monitoring.nodes import get

FOLLOW = ("--members-follow-peers", "yes")


def has_sampled_after(port, unix_ms):
    """If so, what /ready says is newer than that time too."""
    _, status = get(int(port), "/status.json")
    return any(point["time"] > unix_ms for point in json.loads(status)["history"])


class DeclaredTest(ContainerTest):
    def addresses(self, node):
        return [each[each.index(b"address") + 1].decode() for each in node.ask("MEMBER", "LIST")]


class Lists(DeclaredTest):
    def test_files_alone_grow_a_standalone_node_and_shrink_the_cluster(self):
        self.make_nodes(4)
        for node in self.nodes:
            node.environment["KVORUM_MEMBERS_FOLLOW_PEERS"] = "yes"
        self.run_first(1)
        self.start_writer()
        self.run_first(3)

        # As after `kubectl scale`: the fourth has the list of three.
        port = str(free_port())
        self.nodes[3].command += ["--metrics-port", port]
        self.nodes[3].start()
        unlisted = "kvorum-ctl: not ready: it is not among its peers\n"
        wait_for(lambda: self.ctl("ready", port, code=1) == unlisted, "it says why it waits")
        self.run_first(4)
        wait_for(lambda: self.run_ctl("ready", port).returncode == 0, "it is ready")

        self.put(self.nodes, "peers", self.peer_list(3))
        wait_for(lambda: self.run_ctl("ready", port).stdout == unlisted, "it is about to leave")
        self.run_first(3)
        self.check_no_write_is_lost()

    def test_running_nodes_follow_a_shorter_list_that_spells_the_address_anew(self):
        self.make_nodes(3, *FOLLOW)
        self.run_first(3)
        self.start_writer()
        wanted = f"localhost:{self.nodes[0].port}"
        self.put(self.nodes, "peers", f"1={wanted}")
        wait_for(lambda: self.addresses(self.nodes[0]) == [wanted], "the list is followed")
        self.check_no_write_is_lost()

    def test_such_a_list_may_also_come_by_restarts(self):
        self.make_nodes(3, *FOLLOW)
        self.run_first(3)
        wanted = f"localhost:{self.nodes[0].port}"
        for node in self.nodes:
            node.stop()
        self.put(self.nodes, "peers", f"1={wanted}")
        for node in self.nodes:
            node.start()
        wait_for(lambda: self.addresses(self.nodes[0]) == [wanted], "the list is followed")
        self.assertEqual(self.nodes[0].ask("SET", "k", "v"), b"OK")

    def test_nodes_that_a_list_replaces_all_are_ready_until_a_new_one_votes(self):
        self.make_nodes(4, *FOLLOW)
        old, new = self.nodes[:3], self.nodes[3]
        ports = [str(free_port()) for _ in old]
        for node, port in zip(old, ports):
            node.command += ["--metrics-port", port]
        self.run_first(3)
        only_new = self.peer_list(4).split(",")[3]
        for node in old:
            node.ask("CONFIG", "SET", "peers", only_new)
        changed_ms = time.time() * 1000
        for port in ports:
            wait_for(lambda: has_sampled_after(port, changed_ms), "it has seen the list")
            self.ctl("ready", port)

        self.put([new], "peers", self.peer_list(4))
        new.start()
        wait_for(lambda: self.run_ctl("ready", ports[0]).returncode == 1, "it is about to leave")


class Tool(DeclaredTest):
    def test_it_undoes_a_growth_that_only_one_new_node_has_followed(self):
        self.make_nodes(3, *FOLLOW)
        self.run_first(1)
        self.start_writer()
        # As the chart does it: the files follow when the tool has ended.
        self.assertIn("as soon as its file peers", self.ctl("members", self.peer_list(3)))
        self.assertEqual(len(self.nodes[0].ask("MEMBER", "LIST")), 1)
        self.put(self.nodes, "peers", self.peer_list(3))
        self.nodes[1].start()
        wait_for(lambda: self.nodes[0].info("quorum")["voters"] == "2", "the second votes")

        self.assertIn("a few seconds to leave", self.ctl("members", self.peer_list(1)))
        self.run_first(1)
        self.nodes[0].stop()
        self.run_first(1)
        self.check_no_write_is_lost()

    def test_a_change_that_times_out_is_taken_back(self):
        self.make_nodes(3, *FOLLOW)
        self.run_first(3)
        self.assertIn("plan: MEMBER REMOVE 3", self.ctl("members", "--dry-run", self.peer_list(2)))
        self.assertIn("The members now: 1 2 3",
                      self.ctl("members", "--timeout", "0", self.peer_list(2), code=1))
        for node in self.nodes:
            self.assertEqual(node.ask("CONFIG", "GET", "peers")[1].decode().split(),
                             self.peer_list(3).split(","))

    def test_a_removed_node_returns_to_its_file_and_can_be_added_back(self):
        self.make_nodes(3, *FOLLOW)
        self.run_first(3)
        self.ctl("members", self.peer_list(2))
        wait_for(lambda: self.nodes[2].ask("CONFIG", "GET", "peers")[1].decode().split()
                 == self.peer_list(3).split(","), "the removed node has the list of its file")
        for node in self.nodes[:2]:
            node.ask("CONFIG", "SET", "peers", self.peer_list(3))
        self.run_first(3)
        self.assertEqual(self.nodes[2].info("quorum")["members_equal_peers"], "yes")


class Copy(DeclaredTest):
    FLAGS = FOLLOW

    def test_a_copy_with_the_same_secret_leaves_the_original_alone(self):
        self.make_nodes(6, *self.FLAGS)
        original, copies = self.nodes[:3], self.nodes[3:]
        self.run_first(3)
        original[0].ask("SET", "k", "original")
        for node in original:
            node.stop()
        for number, (node, copy) in enumerate(zip(original, copies), 1):
            shutil.copytree(self.directory / node.name, self.directory / copy.name)
            copy.command += ["--id", str(number)]
        self.nodes = original
        self.run_first(3)
        self.start_writer()

        wanted = [f"127.0.0.1:{copy.port}" for copy in copies]
        peers = [f"{number}={address}" for number, address in enumerate(wanted, 1)]
        # The log has the only address of the third, which is the original's.
        self.put(copies, "peers", ",".join(peers[:2]))
        for copy in copies[:2]:
            copy.start()
        copies[0].wait_for_line("no message from a leader")
        self.put(copies[2:], "peers", ",".join(peers))
        copies[2].start()
        copies[0].wait_for_line("node id 3 is missing in the peers of node 1")
        self.put(copies, "peers", ",".join(peers))
        wait_for(lambda: self.addresses(copies[0]) == wanted, "the copy has its own members")
        copies[0].stop()
        copies[0].start()
        copies[0].wait_for_line("connected")
        self.assertEqual(wait_for(lambda: copies[1].ask("GET", "k"), "it serves"), b"original")
        self.assertEqual(copies[1].ask("SET", "k", "copy", "GET"), b"original")
        self.assertEqual(original[2].ask("GET", "k"), b"original")
        self.check_no_write_is_lost()
        self.assertFalse(self.writer.unknown)
        for node in original:
            self.assertNotIn("refused the peer", node.log())


class CopyWithDefaultOptions(Copy):
    FLAGS = ()

    def test_a_node_that_reaches_no_old_address_warns_and_names_them(self):
        self.make_nodes(4)
        self.run_first(3)
        logged = self.peer_list(3)
        for node in self.nodes[:3]:
            node.stop()
        copy = self.nodes[3]
        shutil.copytree(self.directory / self.nodes[0].name, self.directory / copy.name)
        copy.command += ["--id", "1"]
        self.put([copy], "peers", f"1=127.0.0.1:{copy.port},2=127.0.0.1:{free_port()}")
        copy.start()
        copy.wait_for_line("this node may be a copy")
        self.assertIn(logged, copy.log())

    def test_nodes_with_a_list_of_only_outdated_addresses_use_those_of_the_log(self):
        self.make_nodes(3)
        self.run_first(3)
        logged = self.addresses(self.nodes[0])
        for node in self.nodes:
            node.stop()
        self.put(self.nodes, "peers", ",".join(f"{i}=127.0.0.1:{free_port()}" for i in (1, 2, 3)))
        for node in self.nodes:
            node.start()
        wait_for(lambda: self.nodes[0].ask("SET", "k", "v"), "it serves")
        self.assertEqual(self.addresses(self.nodes[0]), logged)


class EarlierCluster(DeclaredTest):
    def test_of_two_clusters_with_one_list_only_the_majority_is_ready(self):
        self.make_nodes(3, *FOLLOW)
        ports = [str(free_port()) for _ in self.nodes]
        for node, port in zip(self.nodes, ports):
            node.command += ["--metrics-port", port]
        self.run_first(3)
        for node in self.nodes:
            node.stop()
        shutil.rmtree(self.directory / self.nodes[0].name)
        self.run_first(1)

        self.put(self.nodes, "peers", self.peer_list(3))
        for node in self.nodes[1:]:
            node.start()
        wait_for(lambda: "belong to another cluster" in self.run_ctl("ready", ports[0]).stdout,
                 "the first is not ready")
        wait_for(lambda: self.run_ctl("ready", ports[1]).returncode == 0, "the second is ready")
        self.run_first(1)
        wait_for(lambda: self.run_ctl("ready", ports[0]).returncode == 0, "the first is ready")


if __name__ == "__main__":
    unittest.main()
