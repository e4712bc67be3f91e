"""With a password or users, several nodes need a secret, and the manual's placeholders are refused.
KVORUM_SERVER names the program."""

import contextlib
import dataclasses
import re
import shutil
import tarfile
import unittest
from pathlib import Path

from integration.persistence.lost_records_test import Region, Servers, wait_for, wal_tool

from harness.regions import Refused  # isort: skip
from harness.servers import free_port  # isort: skip

ROOT = Path(__file__).resolve().parents[3]
NEEDS_SECRET = "several nodes need a cluster-secret"
PLACEHOLDER = "is a placeholder from the manual"


def log_in(node, password):
    node.endpoint = dataclasses.replace(node.endpoint, password=password)


def needs_login(node):
    with contextlib.closing(node.endpoint.connect()) as connection:
        return "NOAUTH" in connection.command("PING").show()


class Logins(Servers):
    def without_secret(self, *flags):
        """Three nodes with 50 keys and no login."""
        self.cluster = Region("open", [self.node(name) for name in "abc"], secret="")
        self.cluster.add_flags("--election-timeout-ms", "1000", *flags)
        self.cluster.start()
        self.write(self.cluster.leader())
        for node in self.cluster.nodes:
            self.assertEqual(self.keys(node), 50)
        return self.cluster.nodes

    def restart_in_turn(self, *flags, password=None):
        for node in self.cluster.nodes:
            node.stop()
            node.command += flags
            log_in(node, password)
            node.start()
            self.assertEqual(self.keys(node), 50)

    def set_everywhere(self, *words):
        for node in self.cluster.nodes:
            if node.process is not None:
                node.ask("CONFIG", "SET", *words)

    def expect_no_start(self, node, reason):
        old = len(node.log())
        node.start()
        self.assertEqual(node.process.wait(60), 1)
        self.assertIn(reason, node.log()[old:])

    def expect_refusal(self, node, reason, *words):
        with self.assertRaisesRegex(Refused, reason):
            node.ask(*words)

    def member_add(self):
        return "MEMBER", "ADD", 4, f"127.0.0.1:{free_port()}"


class MissingSecret(Logins):
    def test_a_new_node_with_peers_and_a_login_does_not_start(self):
        for name, flags in (("password", ["--requirepass", "pw"]),
                            ("users", ["--user", "app", "on", ">pw"])):
            node = self.node(name)
            Region("new", [node, self.node("other")], secret="")
            node.command += flags
            self.expect_no_start(node, NEEDS_SECRET)
            node.command += ["--cluster-secret", "secret"]
            node.start()
            node.wait_for_line("not a member of a cluster yet")

    def test_a_directory_that_began_without_a_login_does_not_join_with_one(self):
        node = self.node("a")
        Region("new", [node, self.node("b")], secret="")
        node.start()
        node.wait_for_line("not a member of a cluster yet")
        wait_for(lambda: node.ask("CONFIG", "GET", "port"), "it listens")
        self.expect_refusal(node, NEEDS_SECRET, "CONFIG", "SET", "requirepass", "pw")
        node.stop()
        node.command += ["--requirepass", "pw"]
        self.expect_no_start(node, NEEDS_SECRET)

    def restored_without_secret(self, *login):
        """Three nodes that are not started. The first has 50 keys, and the login in its data."""
        original = Region("original", [self.node(name) for name in "xyz"])
        original.add_flags("--election-timeout-ms", "1000")
        original.start()
        leader = original.leader()
        self.write(leader)
        leader.ask_all(login, ("BACKUP", str(self.root / "backup")))
        for node in original.nodes:
            node.kill()
        restored = wal_tool("restore", "--from", self.root / "backup", "--to", self.root / "a")
        self.assertEqual(restored.returncode, 0, restored.stdout)
        self.cluster = Region("restored", [self.node(name) for name in "abc"], secret="")
        return self.cluster.nodes

    def test_a_restored_founder_with_users_in_its_data_does_not_start(self):
        nodes = self.restored_without_secret("ACL", "SETUSER", "app", "on", ">pw")
        self.expect_no_start(nodes[0], NEEDS_SECRET)
        for node in nodes:
            node.command += ["--cluster-secret", "secret"]
            node.start()
        for node in nodes:
            self.assertEqual(self.keys(node), 50)
            self.assertEqual(node.ask("AUTH", "app", "pw"), b"OK")

    def test_a_restored_founder_has_only_the_password_of_its_flags(self):
        nodes = self.restored_without_secret("CONFIG", "SET", "requirepass", "pw")
        nodes[0].command += ["--requirepass", "pw"]
        self.expect_no_start(nodes[0], NEEDS_SECRET)
        del nodes[0].command[-2:]
        for node in nodes:
            node.start()
        for node in nodes:
            self.assertEqual(self.keys(node), 50)

    def test_a_first_login_is_refused_until_there_is_a_secret(self):
        users = self.root / "users"
        users.touch()
        nodes = self.without_secret("--aclfile", str(users))
        users.write_text("user app on >pw\n")
        for node in nodes:
            for command in ("CONFIG SET requirepass pw", "ACL SETUSER app on >pw", "ACL LOAD"):
                self.expect_refusal(node, NEEDS_SECRET, *command.split())
            self.assertEqual(node.ask("ACL", "USERS"), [b"default"])
        self.set_everywhere("cluster-secret", "secret")
        nodes[0].ask("CONFIG", "SET", "requirepass", "pw")
        log_in(nodes[0], "pw")
        nodes[0].ask("ACL", "LOAD")
        self.expect_refusal(nodes[0], "cannot remove it", "CONFIG", "SET", "cluster-secret", "")

    def test_first_users_in_edited_files_reach_the_log_only_with_a_secret(self):
        nodes = self.without_secret()
        self.restart_in_turn("--user", "app", "on", ">pw")
        self.cluster.leader().wait_for_line("apply only at this node: with a password or users")
        self.assertEqual(list(self.root.glob("*/has-users")), [])
        self.set_everywhere("cluster-secret", "secret")
        for node in nodes:
            wait_for((self.root / node.name / "has-users").exists, "the log has the users")

    def test_members_start_and_change_their_password_but_do_not_grow(self):
        nodes = self.without_secret()
        self.restart_in_turn("--requirepass", "pw", password="pw")
        nodes[0].ask("CONFIG", "SET", "requirepass", "changed")
        for node in nodes:
            log_in(node, "changed")
            node.wait_for_line("the login is unsafe: with a password or users")
            self.expect_refusal(node, NEEDS_SECRET, *self.member_add())
        self.set_everywhere("cluster-secret", "secret")
        nodes[0].ask(*self.member_add())

    def test_members_follow_a_longer_list_only_with_a_secret(self):
        nodes = self.without_secret("--members-follow-peers", "yes")
        self.restart_in_turn("--requirepass", "pw", password="pw")
        ports = [node.port for node in nodes] + [free_port()]
        self.set_everywhere("peers", ",".join(f"{i}=127.0.0.1:{port}"
                                              for i, port in enumerate(ports, 1)))
        leader = self.cluster.leader
        wait_for(lambda: NEEDS_SECRET in leader().info("quorum").get("members_wait_reason", ""),
                 "the leader says why it waits")
        self.assertEqual(len(leader().ask("MEMBER", "LIST")), 3)
        self.set_everywhere("cluster-secret", "secret")
        wait_for(lambda: len(leader().ask("MEMBER", "LIST")) == 4, "the node is added")

    def test_another_shard_brings_a_first_login_only_with_a_secret(self):
        self.without_secret()
        self.restart_in_turn("--shard-secret", "secret")
        other = self.node("other")
        other.command += ["--shard-secret", "secret", "--cluster-id", "other",
                          "--peers", f"1=127.0.0.1:{other.port}"]
        other.start()
        wait_for(lambda: other.info("quorum").get("node_role") == "leader", "it leads")
        leader = self.cluster.leader()
        leader.ask("FLUSHALL")
        other.ask("SHARD", "CREATE", f"127.0.0.1:{other.port}", f"127.0.0.1:{leader.port}")
        other.ask("ACL", "SETUSER", "app", "on", ">pw")
        self.expect_refusal(other, f"it keeps its users: .*{NEEDS_SECRET}", "SHARD", "ALIGN")
        self.assertEqual(leader.ask("ACL", "USERS"), [b"default"])
        self.set_everywhere("cluster-secret", "secret")
        self.assertEqual(other.ask("SHARD", "ALIGN"), b"OK")
        self.assertEqual(leader.ask("AUTH", "app", "pw"), b"OK")

    def test_a_process_in_a_members_place_gets_nothing(self):
        *members, stranger = self.without_secret()
        self.restart_in_turn("--requirepass", "pw", password="pw")
        stranger.stop()
        shutil.rmtree(self.root / stranger.name)
        del stranger.command[-2:]
        log_in(stranger, None)
        old = len(stranger.log())
        stranger.start()
        refusal = "node 3 has a new data directory, and is not admitted"
        for node in members:
            node.wait_for_line(f"{stranger.port}): {refusal}")
        wait_for(lambda: stranger.log()[old:].count(refusal) >= 2, "both members refuse it")
        self.write(members[0], "later")
        self.expect_refusal(stranger, "CLUSTERDOWN", "GET", "key0")
        self.assertEqual(list((self.root / stranger.name).glob("s*")), [])

        self.set_everywhere("cluster-secret", "secret")
        wait_for(lambda: needs_login(stranger), "it has the cluster's password")
        log_in(stranger, "pw")
        self.assertEqual(self.keys(stranger), 100)

    def test_older_data_is_served_but_not_raised_to_the_newest_version(self):
        with tarfile.open(ROOT / "tests/promises/samples/version-15-cluster.tar.xz") as sample:
            sample.extractall(self.root)
        nodes = [self.node(f"node-{number}") for number in (1, 2, 3)]
        self.cluster = Region("promises", nodes, secret="")
        self.cluster.start()
        wait_for(lambda: self.cluster.leader().info("quorum")["cluster_version"] == "16",
                 "the cluster has raised itself")
        wait_for(lambda: self.cluster.leader().info("quorum")["version_held_back_by"] == "none",
                 "all members are connected")
        self.write(self.cluster.leader())
        self.expect_refusal(self.cluster.leader(), NEEDS_SECRET, "MEMBER", "UPGRADE")
        self.assertEqual(self.cluster.leader().info("quorum")["cluster_version"], "16")
        self.set_everywhere("cluster-secret", "secret")
        self.cluster.leader().ask("MEMBER", "UPGRADE")


class Placeholders(Logins):
    def test_a_new_node_does_not_start_with_one(self):
        for number, flags in enumerate((["--requirepass", "replace-client-password"],
                                        ["--cluster-secret", "replace-cluster-secret"],
                                        ["--region-secret", "replace-cluster-secret"],
                                        ["--shard-secret", "replace-cluster-secret"],
                                        ["--user", "app", "on", ">replace-shop-password"])):
            node = self.node(f"node-{number}")
            node.command += flags
            for _ in range(2):
                self.expect_no_start(node, PLACEHOLDER)
            self.assertNotIn("replace-", node.log())

    def test_no_command_sets_any_that_the_manual_or_the_package_shows(self):
        files = [ROOT / "README.md", ROOT / "packaging/kvorum.toml.in", *ROOT.glob("docs/**/*.md"),
                 ROOT / "packaging/helm/kvorum/values.yaml"]
        pattern = r'replace-[\w-]*(?:password|secret)|(?<=")replace this[^"]*'
        shown = {each for file in files for each in re.findall(pattern, file.read_text())}
        self.assertGreaterEqual(len(shown), 10)
        node, users = self.node("a"), self.root / "users"
        users.touch()
        node.command += ["--aclfile", str(users)]
        node.start()
        self.keys(node)
        for text in shown:
            for option in ("requirepass", "cluster-secret", "region-secret", "shard-secret"):
                self.expect_refusal(node, PLACEHOLDER, "CONFIG", "SET", option, text)
            self.expect_refusal(node, PLACEHOLDER, "ACL", "SETUSER", "app", f">{text}")
        users.write_text("user app on >replace-shop-password\n")
        self.expect_refusal(node, PLACEHOLDER, "ACL", "LOAD")
        self.assertEqual(node.ask("ACL", "USERS"), [b"default"])

    def test_an_edit_that_brings_one_waits(self):
        node = self.node("a")
        node.start()
        self.write(node)
        node.stop()
        node.command += ["--user", "default", "off"]
        node.command += ["--user", "app", "on", ">replace-shop-password"]
        node.start()
        node.wait_for_line(f"the login is unsafe: a password of user app {PLACEHOLDER}")
        node.wait_for_line("edits in this node's files wait")
        self.assertEqual(node.ask("ACL", "USERS"), [b"default"])

    def test_members_start_with_one_and_grow_when_it_is_replaced(self):
        nodes = self.without_secret()
        for node in nodes:
            node.stop()
        self.cluster.add_flags("--cluster-secret", "replace-cluster-secret")
        self.cluster.start()
        for node in nodes:
            self.assertEqual(self.keys(node), 50)
            node.wait_for_line(f"the login is unsafe: cluster-secret {PLACEHOLDER}")
        self.expect_refusal(nodes[0], NEEDS_SECRET, "ACL", "SETUSER", "app")
        self.expect_refusal(nodes[0], f"cluster-secret {PLACEHOLDER}", *self.member_add())
        self.set_everywhere("cluster-secret", "secret")
        self.expect_refusal(nodes[0], f"previous-secret {PLACEHOLDER}", *self.member_add())
        self.set_everywhere("cluster-previous-secret", "")
        nodes[0].ask(*self.member_add())


if __name__ == "__main__":
    unittest.main()
