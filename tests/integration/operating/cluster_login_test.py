"""A cluster has one login: the committed one. KVORUM_SERVER and KVORUM_WAL name the programs."""

import contextlib
import shutil
import unittest

from integration.persistence.lost_records_test import Region, Servers, wait_for, wal_tool

from harness.regions import Refused  # isort: skip


def reply(node, *words, login=()):
    """The last reply, or the code of the first error."""
    try:
        return node.ask_all(*[("AUTH", *login)] * bool(login), words)[-1]
    except Refused as error:
        return str(error).split()[0]
    except OSError:
        return "closed"


class Logins(Servers):
    def form(self, *files, login=()):
        """One node for each file."""
        self.nodes = [self.node(name) for name in "abc"]
        for node, text in zip(self.nodes, files, strict=True):
            node.command.insert(1, str(self.edit(node, text)))
        self.cluster = Region("logins", self.nodes)
        self.cluster.add_flags("--election-timeout-ms", "1000")
        self.cluster.start()
        self.wait_for_login(*login)
        return self.nodes

    def edit(self, node, text):
        path = self.root / f"{node.name}.conf"
        path.write_text(text + "\n")
        return path

    def restart(self, node, text=None):
        node.stop()
        if text is not None:
            self.edit(node, text)
        node.start()

    def wait_for_login(self, *login):
        for node in self.nodes:
            if node.process is not None:
                wait_for(lambda node=node: reply(node, "SET", "k", "v", login=login) == b"OK",
                         f"{node.name} serves {login}")

    def expect_only(self, password, *withdrawn):
        for node in self.nodes:
            for old in withdrawn:
                self.assertEqual(reply(node, "AUTH", old), "WRONGPASS", node.name)
            self.assertEqual(reply(node, "GET", "k", login=[password]), b"v", node.name)
            self.assertEqual(reply(node, "GET", "k"), "NOAUTH", node.name)

    def wipe(self, node):
        node.stop()
        shutil.rmtree(self.root / node.name)


class Forgotten(Logins):
    def test_a_data_node_without_the_password_admits_nobody(self):
        self.form("requirepass pw", "requirepass pw", "", login=["pw"])
        self.expect_only("pw")

    def test_a_witness_without_the_password_admits_nobody(self):
        self.form("requirepass pw", "requirepass pw", "witness yes", login=["pw"])
        self.expect_only("pw")

    def test_one_member_is_enough_to_bring_the_password(self):
        self.form("", "", "witness yes\nrequirepass pw", login=["pw"])
        self.expect_only("pw")

    def test_one_member_is_enough_to_bring_the_users(self):
        users = "witness yes\nuser default off\nuser app on >pw ~* +@all"
        for node in self.form("", "", users, login=["app", "pw"]):
            self.assertEqual(reply(node, "GET", "k"), "NOAUTH", node.name)

    def test_a_mistyped_password_gives_way_to_that_of_most_voters(self):
        odd, *_ = self.form("requirepass typo", "requirepass pw", "requirepass pw", login=["pw"])
        self.expect_only("pw", "typo")
        self.assertRegex(reply(odd, "INFO", "settings", login=["pw"]).decode(),
                         "option=requirepass,.*alarm=1")

    def test_the_password_goes_only_with_the_last_file_that_has_it(self):
        first, second, _ = self.form("requirepass pw", "requirepass pw", "", login=["pw"])
        self.restart(first, "")
        first.wait_for_line("are not in force: requirepass")
        self.wait_for_login("pw")
        self.expect_only("pw")
        self.restart(second, "")
        self.wait_for_login()

    def test_the_only_file_with_the_password_cannot_remove_it(self):
        first, *_ = self.form("requirepass pw", "", "", login=["pw"])
        self.restart(first, "")
        first.wait_for_line("are not in force: requirepass")
        self.wait_for_login("pw")
        self.expect_only("pw")

    def test_a_placeholder_in_one_file_is_not_everybodys_password(self):
        _, second, _ = self.form("requirepass pw", "", "", login=["pw"])
        self.restart(second, "requirepass replace-client-password")
        second.wait_for_line("are not in force: requirepass")
        self.wait_for_login("pw")
        self.expect_only("pw", "replace-client-password")

    def test_a_wiped_node_tells_no_secret_and_takes_no_order(self):
        nodes = self.form("", "", "")
        nodes[0].ask_all(("ACL", "SETUSER", "app", "on", ">pw", "~*", "+@all"),
                         ("ACL", "SETUSER", "default", "off"))
        self.wait_for_login("app", "pw")
        for node in nodes[:2]:
            node.stop()
        wiped = nodes[2]
        self.wipe(wiped)
        wiped.start()
        wait_for(lambda: wiped.ask("INFO"), "it answers probes")
        self.assertEqual(wiped.ask("CONFIG", "GET", "*cluster*secret"), [])
        for words in (("CONFIG", "SET", "cluster-previous-secret", "mine"), ("MONITOR",),
                      ("AUTH", "app", "pw"), ("SHUTDOWN",)):
            self.assertEqual(reply(wiped, *words), "CLUSTERDOWN", words)
        with contextlib.closing(wiped.endpoint.connect()) as early:
            self.assertFalse(early.command("INFO").is_error)
            self.cluster.start()

            def is_closed():
                found = reply(wiped, "CONFIG", "GET", "cluster-secret")
                self.assertIn(found, ([], "NOAUTH", "closed"))
                return found == "NOAUTH"
            wait_for(is_closed, "it has the users")
            self.assertNotIn(b"of the cluster", early.command("CONFIG", "GET", "*").show().encode())


class Changed(Logins):
    def setUp(self):
        super().setUp()
        self.form(*["requirepass p0"] * 3, login=["p0"])

    def set_password(self, node, old, new):
        self.assertEqual(node.ask_all(("AUTH", old), ("CONFIG", "SET", "requirepass", new),
                                      ("GET", "k")), [b"OK", b"OK", b"v"])

    def test_a_command_at_any_node_withdraws_the_old_password_at_once(self):
        for number in range(9):
            self.set_password(self.nodes[number % 3], f"p{number}", f"p{number + 1}")
            self.expect_only(f"p{number + 1}", f"p{number}")

    def test_old_files_bring_nothing_back_at_a_restart_or_with_an_empty_disk(self):
        self.set_password(self.nodes[0], "p0", "p1")
        for node in self.nodes:
            node.stop()
        self.cluster.start()
        self.wait_for_login("p1")
        self.expect_only("p1", "p0")
        wiped = self.nodes[0]
        self.wipe(wiped)
        wiped.start()
        self.expect_no_secret(wiped, "p0")

    def test_deleting_outdated_lines_does_not_remove_the_password_of_a_command(self):
        self.set_password(self.nodes[0], "p0", "p1")
        for node in self.nodes:
            self.restart(node, "")
            node.wait_for_line("are not in force: requirepass")
            self.wait_for_login("p1")
        self.expect_only("p1", "p0")

    def test_a_node_that_was_down_tells_a_withdrawn_password_no_secret(self):
        absent = self.nodes[2]
        absent.stop()
        wait_for(lambda: reply(self.nodes[0], "SET", "k", "v", login=["p0"]) == b"OK", "a leader")
        self.set_password(self.nodes[0], "p0", "p1")
        absent.start()
        self.expect_no_secret(absent, "p0")

    def expect_no_secret(self, node, password):
        def is_refused():
            found = reply(node, "CONFIG", "GET", "cluster-secret", login=[password])
            self.assertIn(found, ([], "WRONGPASS", "LOADING", "CLUSTERDOWN", "closed"))
            return found == "WRONGPASS"
        wait_for(is_refused, "it has the password")

    def test_an_edit_applies_once(self):
        first, second, _ = self.nodes
        self.restart(first, "requirepass p1")
        self.wait_for_login("p1")
        self.expect_only("p1", "p0")
        self.set_password(first, "p1", "p2")
        self.restart(second, "requirepass p1")
        second.wait_for_line("applied earlier: requirepass")
        self.wait_for_login("p2")
        self.expect_only("p2", "p0", "p1")

    def test_a_file_that_repeats_a_withdrawn_command_does_not_undo_the_later_one(self):
        first = self.nodes[0]
        self.set_password(first, "p0", "leaked")
        self.set_password(first, "leaked", "p2")
        self.restart(first, "requirepass leaked")
        first.wait_for_line("applied earlier: requirepass")
        self.wait_for_login("p2")
        self.expect_only("p2", "leaked")

    def test_an_edit_replaces_the_passwords_of_acl_rules_once_and_a_restart_does_not(self):
        first, second, _ = self.nodes
        reply(first, "ACL", "SETUSER", "default", "resetpass", ">leaked", login=["p0"])
        self.restart(first)
        self.wait_for_login("leaked")
        self.expect_only("leaked", "p0")
        self.restart(first, "requirepass p1\nrequirepass-overlap 600")
        self.wait_for_login("p1")
        self.expect_only("p1", "p0", "leaked")
        reply(first, "ACL", "SETUSER", "default", "resetpass", ">p2", login=["p1"])
        self.restart(second, "requirepass p1")
        second.wait_for_line("applied earlier: requirepass")
        self.wait_for_login("p2")
        self.expect_only("p2", "p1")

    def test_the_overlap_of_an_edit_holds_at_all_nodes_until_it_is_lowered(self):
        first, second, _ = self.nodes
        self.restart(first, "requirepass p1\nrequirepass-overlap 600")
        self.wait_for_login("p1")
        self.restart(second)
        self.wait_for_login("p0")
        self.assertEqual(reply(second, "CONFIG", "SET", "requirepass-overlap", 0, login=["p1"]),
                         b"OK")
        self.expect_only("p1", "p0")

    def test_without_a_leader_the_last_known_password_holds(self):
        self.set_password(self.nodes[0], "p0", "p1")
        self.expect_only("p1")
        last = self.nodes[2]
        for node in self.nodes:
            node.stop()
        last.start()
        wait_for(lambda: reply(last, "CONFIG", "SET", "timeout", 9, login=["p1"]) == b"OK",
                 "it serves its operator")
        self.assertEqual(reply(last, "AUTH", "p0"), "WRONGPASS")

    def test_after_a_restore_the_files_password_works(self):
        self.set_password(self.nodes[0], "p0", "forgotten")
        backup = self.root / "backup"
        self.assertEqual(reply(self.nodes[0], "BACKUP", str(backup), login=["forgotten"]), b"OK")
        self.assertRegex(wal_tool("dump", self.root / "a").stdout, '"password" = "[(]redacted[)]"')
        for node in self.nodes:
            self.wipe(node)
        restore = wal_tool("restore", "--from", backup, "--to", self.root / "a")
        self.assertEqual(restore.returncode, 0, restore.stdout)
        self.cluster.start()
        self.wait_for_login("p0")
        self.expect_only("p0", "forgotten")
        self.restart(self.nodes[1], "requirepass forgotten")
        self.wait_for_login("forgotten")
        self.expect_only("forgotten", "p0")


if __name__ == "__main__":
    unittest.main()
