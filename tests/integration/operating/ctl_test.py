"""kvorum-ctl with real servers; see container_fixture.py."""

import os
import subprocess
import unittest
from unittest import mock

from integration.container_fixture import ContainerTest
from integration.migration_fixture import free_port, wait_for


class Members(ContainerTest):
    def resize(self, count):
        self.ctl("members", self.peer_list(count))
        self.run_first(count)

    def test_a_standalone_node_grows_shrinks_and_grows_over_its_old_directories(self):
        self.make_nodes(5)
        self.run_first(1)
        self.start_writer()
        self.assertIn("files and flags lack peers",
                      self.ctl("members", "--timeout", "0", self.peer_list(3), code=1))
        self.put(self.nodes, "peers", self.peer_list(3))
        self.resize(3)
        self.resize(5)
        wait_for(lambda: self.nodes[4].ask("REPLICAOF", "NO", "ONE"), "the last node leads")
        self.resize(3)
        self.resize(5)
        self.check_no_write_is_lost()

    def test_a_shrink_that_would_lose_the_majority_or_the_quorum_changes_nothing(self):
        self.make_nodes(5)
        self.run_first(5)
        self.nodes[0].ask("CONFIG", "SET", "write-quorum", 4)
        self.assertIn("need 4 voters",
                      self.ctl("members", "--timeout", "0", self.peer_list(3), code=1))
        self.nodes[0].ask("CONFIG", "SET", "write-quorum", "majority")
        self.nodes[1].stop()
        self.nodes[2].stop()
        wait_for(lambda: str(self.nodes[0].ask("MEMBER", "LIST")).count("lost") == 2,
                 "two are lost")
        self.assertIn("node 2 is not answering; node 3 is not answering",
                      self.ctl("members", "--timeout", "2", self.peer_list(3), code=1))
        self.assertEqual(len(self.nodes[0].ask("MEMBER", "LIST")), 5)
        self.assertIn("node 2 is not answering", self.ctl("check", "--timeout", "0", code=1))

    def test_a_list_that_is_too_short_adds_no_node(self):
        self.make_nodes(4, "--write-quorum", "3")
        self.run_first(3)
        first, _, _, fourth = self.peer_list(4).split(",")
        self.assertRegex(self.ctl("members", "--timeout", "0", f"{first},{fourth}", code=1),
                         "need 3 voters.*Nothing has changed")
        self.assertEqual(len(self.nodes[0].ask("MEMBER", "LIST")), 3)

    def test_a_cluster_that_is_down_blocks_only_a_change_of_members(self):
        self.make_nodes(3)
        self.assertIn("stay as they are", self.ctl("members", self.peer_list(3)))
        for present, wanted, code in ((3, 3, 0), (2, 3, 1), (3, 2, 1)):
            self.put(self.nodes, "peers", self.peer_list(present))
            output = self.ctl("members", "--timeout", "0", self.peer_list(wanted), code=code)
            self.assertIn("cannot connect", output)

    def test_restarts_wait_for_a_node_that_is_down_even_without_config(self):
        self.make_nodes(3, "--rename-command", "CONFIG", "")
        self.run_first(3)
        self.nodes[0].stop()
        wait_for(lambda: "lost" in str(self.nodes[1].ask("MEMBER", "LIST")), "one is lost")
        self.assertIn("would leave no majority; node 1 is not answering",
                      self.ctl("members", "--timeout", "2", self.peer_list(3), code=1))
        wrong_login = ["--user", "nobody", "--timeout", "0"]
        self.assertIn("WRONGPASS", self.ctl("members", *wrong_login, self.peer_list(3), code=1))
        self.run_first(3)
        self.assertIn("the members are", self.ctl("members", self.peer_list(3)))

    def test_a_node_that_is_down_does_not_hide_that_the_others_were_not_asked(self):
        self.make_nodes(3)
        self.run_first(3)
        self.nodes[0].stop()
        output = self.ctl("members", "--tls-name", "wrong", "--cacert", self.directory / "missing",
                          "--timeout", "0", self.peer_list(3), code=1)
        self.assertIn(f"could not ask 127.0.0.1:{self.nodes[1].port}", output)

    def test_restarts_wait_if_the_write_quorum_cannot_be_read(self):
        self.make_nodes(5, "--min-replicas-to-write", "3", "--rename-command", "CONFIG", "")
        self.run_first(5)
        self.nodes[0].stop()
        wait_for(lambda: "lost" in str(self.nodes[1].ask("MEMBER", "LIST")), "one is lost")
        self.assertIn("could not ask how many voters",
                      self.ctl("members", "--timeout", "2", self.peer_list(5), code=1))

    def test_restarts_wait_for_the_write_quorum(self):
        self.make_nodes(5, "--write-quorum", "4")
        self.run_first(5)
        self.nodes[0].stop()
        wait_for(lambda: "lost" in str(self.nodes[1].ask("MEMBER", "LIST")), "one is lost")
        self.assertIn("would leave no write quorum; node 1 is not answering",
                      self.ctl("members", "--timeout", "2", self.peer_list(5), code=1))

    def test_a_failed_name_lookup_passes_only_for_nodes_that_are_not_installed(self):
        self.make_nodes(1)
        names = self.directory / "names"
        names.write_text("new-1 !\n")
        self.enterContext(mock.patch.dict(os.environ, KVORUM_HOST_NAMES=str(names),
                                          LD_PRELOAD=os.environ["KVORUM_HOST_NAMES_LIBRARY"]))
        members = ("members", "--timeout", "1", "1=new-1:6379")
        (self.options_of(self.nodes[0]) / "peers").unlink(missing_ok=True)
        self.assertIn("no leader answers", self.ctl(*members))
        self.put(self.nodes, "peers", "1=new-1:6379")
        self.assertIn("could not ask new-1:6379", self.ctl(*members, code=1))

    def test_restarts_after_a_shrink_count_only_the_nodes_that_stay(self):
        self.make_nodes(5)
        self.run_first(5)
        self.nodes[0].stop()
        wait_for(lambda: "lost" in str(self.nodes[1].ask("MEMBER", "LIST")), "one is lost")
        shrink = ("members", "--before-restarts", self.peer_list(3))
        self.assertIn("a restart of node 3 would leave no majority",
                      self.ctl(*shrink, "--timeout", "2", code=1))
        self.run_first(5)
        # The chart's Job ends at this line if no pod will restart.
        self.assertIn("the members would be", self.ctl(*shrink, "--dry-run"))
        self.assertIn("the members are", self.ctl(*shrink))

    def test_a_node_that_waited_for_peers_says_why_it_cannot_start_alone(self):
        self.make_nodes(3)
        self.put(self.nodes, "peers", self.peer_list(3))
        self.nodes[0].start()
        self.nodes[0].wait_for_line("waiting for its other nodes")
        self.nodes[0].stop()
        self.put(self.nodes, "peers", self.peer_list(1))
        alone = subprocess.run(self.nodes[0].command, capture_output=True, text=True, timeout=60)
        self.assertEqual(alone.returncode, 1)
        self.assertIn("a cluster that it has not joined", alone.stdout + alone.stderr)
        self.run_first(3)


class Ready(ContainerTest):
    def test_it_gives_the_nodes_reason_until_the_cluster_has_formed(self):
        self.make_nodes(2)
        port = str(free_port())
        self.assertIn(f"port {port}: cannot connect", self.ctl("ready", port, code=1))
        self.nodes[0].command += ["--metrics-port", port]
        self.put(self.nodes, "peers", self.peer_list(2))
        self.nodes[0].start()
        forming = "kvorum-ctl: not ready: the cluster is forming\n"
        wait_for(lambda: self.ctl("ready", port, code=1) == forming, "it waits for its peer")
        self.run_first(2)
        wait_for(lambda: self.run_ctl("ready", port).returncode == 0, "it is ready")
        self.assertIn("PORT is a number", self.ctl("ready", "http", code=2))


if __name__ == "__main__":
    unittest.main()
