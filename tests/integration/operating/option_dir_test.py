"""Changes in option-dir reach running nodes; see container_fixture.py."""

import contextlib
import dataclasses
import unittest

from integration.container_fixture import ContainerTest
from integration.migration_fixture import value_of, wait_for

from harness.servers import ServerFailure  # isort: skip


def takes_login(node, *login):
    with contextlib.closing(node.endpoint.connect()) as connection:
        return not connection.command("AUTH", *login).is_error


class Secrets(ContainerTest):
    def test_new_secrets_arrive_node_by_node_and_no_client_is_disturbed(self):
        self.make_nodes(3)
        self.run_first(3)
        clients = [self.enterContext(contextlib.closing(node.endpoint.connect()))
                   for node in self.nodes]
        count = 0
        for secret in ("second", "third"):
            for node in self.nodes:
                self.put([node], "requirepass", secret)
                self.put([node], "cluster-secret", f"{secret} secret")
                old = node.endpoint
                node.endpoint = dataclasses.replace(old, password=secret)
                self.wait_for_option(node, "cluster-secret", f"{secret} secret")
                with self.assertRaisesRegex(ServerFailure, "WRONGPASS"):
                    old.connect()
                for client in clients:
                    count += 1
                    self.assertEqual(value_of(client.command("INCR", "count")), count)
        for node in self.nodes:
            self.assertNotIn("third", node.log())
            node.stop()
            self.run_first(3)

    def change_password(self, node, password):
        self.put([node], "requirepass", password)
        node.endpoint = dataclasses.replace(node.endpoint, password=password)
        self.wait_for_option(node, "requirepass", password)

    def test_the_old_password_works_at_every_node_during_the_overlap(self):
        self.make_nodes(3)
        self.run_first(3)
        self.nodes[0].ask("ACL", "SETUSER", "shop", "on", ">second", "+@all")
        for changed in self.nodes:
            self.put([changed], "requirepass-overlap", "600")
            self.change_password(changed, "second")
            for node in self.nodes:
                self.assertEqual(node.ask_all(("AUTH", "first"), ("SET", "k", 1)), [b"OK"] * 2)
                self.assertFalse(takes_login(node, "shop", "first"))
                self.assertFalse(takes_login(node, "wrong"))
        self.change_password(self.nodes[1], "third")
        for node in self.nodes:
            self.assertEqual([takes_login(node, "first"), takes_login(node, "second")],
                             [False, True])
        self.nodes[2].ask("ACL", "SETUSER", "default", "resetpass", ">third")
        self.assertFalse(takes_login(self.nodes[1], "second"))

    def test_lowering_the_overlap_in_one_directory_ends_it_at_all_nodes(self):
        self.make_nodes(3)
        self.put(self.nodes, "requirepass-overlap", "600")
        self.run_first(3)
        self.change_password(self.nodes[0], "second")
        self.assertTrue(takes_login(self.nodes[1], "first"))
        self.put(self.nodes[:1], "requirepass-overlap", "0")
        for node in self.nodes:
            node.endpoint = dataclasses.replace(node.endpoint, password="second")
        wait_for(lambda: not takes_login(self.nodes[0], "first"), "the overlap has ended")
        self.assertEqual([takes_login(node, "first") for node in self.nodes], [False] * 3)

    def test_a_password_from_config_set_ends_the_overlap(self):
        self.make_nodes(1, "--requirepass-overlap", "600")
        self.run_first(1)
        node, = self.nodes
        self.change_password(node, "second")
        self.assertTrue(takes_login(node, "first"))
        node.ask("CONFIG", "SET", "requirepass", "third")
        node.endpoint = dataclasses.replace(node.endpoint, password="third")
        self.assertFalse(takes_login(node, "first"))
        self.assertFalse(takes_login(node, "second"))

    def test_raising_the_option_does_not_extend_a_running_overlap(self):
        self.make_nodes(1, "--requirepass-overlap", "1")
        self.run_first(1)
        node, = self.nodes
        self.change_password(node, "second")
        node.ask("CONFIG", "SET", "requirepass-overlap", 600)
        wait_for(lambda: not takes_login(node, "first"), "the overlap has ended")

    def wait_for_option(self, node, name, value):
        def is_set():
            with contextlib.suppress(ServerFailure):  # it still has the old password
                return node.ask("CONFIG", "GET", name)[1] == value.encode()
        wait_for(is_set, f"{node.name} has the new {name}")

    def test_a_node_that_has_the_old_secret_can_restart_meanwhile(self):
        self.make_nodes(3)
        self.run_first(3)
        self.put(self.nodes[:2], "cluster-secret", "second secret")
        for node in self.nodes[:2]:
            self.wait_for_option(node, "cluster-secret", "second secret")
        self.nodes[2].stop()
        self.run_first(3)

    def test_a_bad_change_is_logged_and_the_node_keeps_its_options(self):
        self.make_nodes(1)
        self.run_first(1)
        node, = self.nodes
        self.put([node], "requirepass", "")
        node.wait_for_line("requirepass: it is empty")
        self.assertEqual(node.ask("CONFIG", "GET", "requirepass")[1], b"first")
        self.put([node], "requirepass", "first")
        self.put([node], "databases", "4")
        self.put([node], "timeout", "100")
        self.wait_for_option(node, "timeout", "100")
        node.wait_for_line("databases: this option needs a restart")
        # Only a change of its own file undoes a command.
        node.ask("CONFIG", "SET", "timeout", 200)
        self.put([node], "maxclients", "50")
        self.wait_for_option(node, "maxclients", "50")
        self.assertEqual(node.ask("CONFIG", "GET", "timeout")[1], b"200")
        self.assertEqual(node.wait_for_line("this option needs a restart"), 1)

    def test_a_new_password_replaces_those_of_acl_rules_without_an_overlap(self):
        self.make_nodes(1, "--requirepass-overlap", "600")
        self.run_first(1)
        node, = self.nodes
        node.ask("ACL", "SETUSER", "default", "resetpass", ">leaked")
        self.change_password(node, "second")
        self.assertEqual([takes_login(node, "first"), takes_login(node, "leaked")], [False] * 2)


if __name__ == "__main__":
    unittest.main()
