"""Users and options that an operator edits in a node's files. KVORUM_SERVER names the program."""

import re
import shutil
import subprocess
import unittest

from integration.persistence.lost_records_test import Region, Servers, wait_for, wal_tool

USERS = "user admin on >key ~* &* +@all\nuser app on >old ~* +@all\nuser gone on >pw +ping\n"
EDITED = "user admin on >key ~* &* +@all\nuser app on >new ~* +@all\nuser default off\n"


def admin(node, *words):
    return node.ask_all(("AUTH", "admin", "key"), words)[1]


def accepts(node, *login):
    try:
        return bool(node.ask("AUTH", *login) if login else node.ask("PING"))
    except Exception as error:
        if "WRONGPASS" in str(error) or "NOAUTH" in str(error):
            return False
        raise


def differences(node):
    """The settings that raise the alarm."""
    return re.findall(r"=(.*),source=\w+,alarm=1", admin(node, "INFO", "settings").decode())


class Files(Servers):
    def begin(self, count, options=""):
        self.nodes = [self.node(name) for name in "abc"[:count]]
        for node in self.nodes:
            node.command.insert(1, str(self.root / f"{node.name}.conf"))
            node.command += ["--aclfile", str(self.root / f"{node.name}.acl")]
            self.edit(node, acl=USERS, conf=options)
        Region("files", self.nodes).start()
        wait_for(lambda: admin(self.nodes[0], "ACL", "SETUSER", "admin"), "the log has the users")
        for node in self.nodes:
            self.serves(node)
            wait_for((self.root / node.name / "settings-read").exists, "the files are noted")
        return self.nodes

    def edit(self, node, **files):
        for suffix, text in files.items():
            (self.root / f"{node.name}.{suffix}").write_text(text)

    def serves(self, node):
        wait_for(lambda: admin(node, "INCR", "starts") and admin(node, "GET", "starts"),
                 f"{node.name} serves")

    def restart(self, node, **files):
        if node.process:
            node.stop()
        self.edit(node, **files)
        settled = node.log().count("files were edited") + len(files)
        node.start()
        wait_for(lambda: node.log().count("files were edited") >= settled, "the edit is settled")
        for each in self.nodes:
            self.serves(each)

    def restart_and_lose_note(self, node, **files):
        """As if the node stopped when the log had taken the edit, and settings-read had not."""
        note = self.root / node.name / "settings-read"
        node.stop()
        older = note.read_bytes()
        self.restart(node, **files)
        node.stop()
        note.write_bytes(older)

    def wait_for_notes(self, node, count):
        wait_for(lambda: wal_tool("dump", self.root / node.name).stdout.count('"edits"') >= count,
                 "the log has noted the file")

    def expect_edited(self, node):
        logins = [("app", "new"), ("app", "old"), ("gone", "pw"), ()]
        self.assertEqual([accepts(node, *each) for each in logins], [True, False, False, False])

    def expect_option(self, name, value):
        for node in self.nodes:
            self.assertEqual(admin(node, "CONFIG", "GET", name)[1].decode(), value, node.name)


class Users(Files):
    def test_a_standalone_node_takes_the_edit_and_keeps_other_changes(self):
        node, = self.begin(1)
        admin(node, "ACL", "SETUSER", "added", "on", ">pw")
        self.restart(node, acl=EDITED)
        self.expect_edited(node)
        self.assertTrue(accepts(node, "added", "pw"))
        node.wait_for_line("applied: app, default, gone")

    def test_a_damaged_note_is_named_and_written_again_also_after_a_failure(self):
        node, = self.begin(1)
        node.stop()
        note = self.root / node.name / "settings-read"
        note.write_bytes(b"damaged")
        obstacle = note.with_suffix(".tmp")
        (obstacle / "inner").mkdir(parents=True)
        node.start()
        node.wait_for_line("cannot write the file settings-read")
        node.wait_for_line("settings-read is damaged")
        shutil.rmtree(obstacle)
        wait_for(lambda: note.read_bytes() != b"damaged", "it is written")
        self.restart(node, acl=EDITED)
        self.expect_edited(node)

    def test_an_edit_holds_everywhere_and_counts_once(self):
        first, second, third = self.begin(3)
        self.restart(first, acl=EDITED)
        self.restart(second)
        third.stop()
        shutil.rmtree(self.root / third.name)
        third.start()
        # Until then it goes by its own file, and closes those logins when the log's users arrive.
        written = int(re.search(rb"commit_lsn:(\d+)", admin(first, "INFO", "quorum"))[1])
        wait_for(lambda: int(re.search(rb"applied_lsn:(\d+)", admin(third, "INFO", "quorum"))[1])
                 >= written, "the wiped node has caught up")
        for node in self.nodes:
            self.serves(node)
            self.expect_edited(node)
        admin(first, "ACL", "SETUSER", "app", "resetpass", ">newer")
        self.restart(second, acl=EDITED)
        self.assertTrue(accepts(second, "app", "newer"))
        second.wait_for_line("settings in force: user app\n")

    def test_a_late_restart_brings_no_withdrawn_password_back(self):
        first, second, _ = self.begin(3)
        self.restart(first, acl=EDITED)
        self.restart(first, acl=EDITED.replace(">new", ">newer"))
        self.restart(second, acl=EDITED)
        self.assertFalse(accepts(second, "app", "new"))
        self.restart(first, acl=EDITED)
        self.assertTrue(accepts(second, "app", "new"))

    def test_a_file_that_follows_a_command_does_not_undo_the_next_one(self):
        first, second, _ = self.begin(3)
        for name in ("left", "leaked"):
            admin(first, "ACL", "SETUSER", name, "on", ">one", "+ping")
        admin(first, "ACL", "DELUSER", "left")
        admin(first, "ACL", "SETUSER", "leaked", "resetpass", ">two")
        self.restart(second, acl=USERS + "user left on >one +ping\nuser leaked on >one +ping\n")
        logins = [("left", "one"), ("leaked", "one"), ("leaked", "two")]
        for node in self.nodes:
            self.assertEqual([accepts(node, *each) for each in logins], [False, False, True])

    def test_an_edit_of_a_stale_line_changes_the_rights_and_revives_no_login(self):
        node, = self.begin(1)
        admin(node, "ACL", "SETUSER", "app", "resetpass", ">new")
        admin(node, "ACL", "SETUSER", "gone", "off")
        stale = USERS.replace(">old ~*", ">old ~app:*").replace("+ping", "+ping +echo")
        self.restart(node, acl=stale)
        logins = [("app", "old"), ("gone", "pw"), ("app", "new")]
        self.assertEqual([accepts(node, *each) for each in logins], [False, False, True])
        self.assertIn(b"~app:*", admin(node, "ACL", "GETUSER", "app"))
        self.restart(node, acl=stale.replace(">pw", ">fresh"))
        self.assertTrue(accepts(node, "gone", "fresh"))

    def test_a_withdrawn_password_in_a_line_does_not_keep_its_other_passwords_out(self):
        node, = self.begin(1)
        admin(node, "ACL", "SETUSER", "app", "resetpass", ">leaked")
        self.restart(node, acl=USERS.replace(">old", ">old >fresh"))
        self.assertEqual([accepts(node, "app", each) for each in ("old", "leaked", "fresh")],
                         [False, False, True])

    def test_an_old_line_at_another_node_does_not_undo_an_edited_password(self):
        first, second, _ = self.begin(3)
        self.restart(first, acl=USERS.replace(">old ~*", ">old ~first:*"))
        self.restart(first, acl=USERS.replace(">old", ">new"))
        for rules in ("on >old ~app:*", "on >old ~shop:*", "off >old ~*", "on >old ~last:*"):
            self.restart(second, acl=USERS.replace("on >old ~*", rules))
            self.assertFalse(accepts(second, "app", "old"))
            self.assertIn(rules.split()[2].encode(), admin(second, "ACL", "GETUSER", "app"))
        admin(second, "ACL", "SETUSER", "app", "on")
        self.assertEqual([accepts(second, "app", each) for each in ("old", "new")], [False, True])

    def test_an_edit_of_a_password_can_be_undone(self):
        first, second, _ = self.begin(3)
        for password, other in (("new", "old"), ("old", "new")):
            self.restart(first, acl=USERS.replace(">old", ">" + password))
            self.assertEqual([accepts(second, "app", each) for each in (password, other)],
                             [True, False])

    def test_a_stale_line_that_is_switched_off_keeps_the_present_password(self):
        node, = self.begin(1)
        admin(node, "ACL", "SETUSER", "app", "resetpass", ">new")
        self.restart(node, acl=USERS.replace("app on", "app off"))
        self.assertFalse(accepts(node, "app", "new"))
        admin(node, "ACL", "SETUSER", "app", "on")
        self.assertEqual([accepts(node, "app", each) for each in ("old", "new")], [False, True])

    def test_users_that_nobody_has_rewritten_stay(self):
        node, = self.begin(1)
        admin(node, "ACL", "SETUSER", "app", "resetpass", ">newer")
        self.restart(node, conf="acl-pubsub-default allchannels\n")
        del node.command[-2:]
        self.restart(node)
        self.assertTrue(accepts(node, "app", "newer"))
        self.restart(node, conf=EDITED)
        self.edit(node, conf=EDITED.replace("user default off\n", ""))
        self.restart(node)
        self.expect_edited(node)

    def test_without_a_leader_the_file_already_excludes(self):
        first, *others = self.begin(3, "write-timeout-ms 500\ntrust-stale-users yes\n")
        for node in self.nodes:
            node.kill()
        self.edit(first, acl=EDITED)
        first.start()
        wait_for(lambda: accepts(first, "admin", "key"), "it takes logins")
        for login in [("app", "old"), ("gone", "pw"), ()]:
            self.assertFalse(accepts(first, *login))
        with self.assertRaisesRegex(Exception, "has an edit that the cluster has not applied"):
            admin(first, "ACL", "SAVE")
        others[0].start()
        wait_for(lambda: accepts(others[0], "app", "new"), "the edit arrives")

    def test_what_was_loaded_or_saved_is_no_edit(self):
        first, second, third = self.begin(3)
        self.edit(first, acl=EDITED)
        admin(first, "ACL", "LOAD")
        self.wait_for_notes(first, 2)
        admin(second, "ACL", "SAVE")
        admin(first, "ACL", "SETUSER", "app", "resetpass", ">newer")
        for node in (first, second):
            self.restart(node)
            self.assertTrue(accepts(node, "app", "newer"))
        self.restart(third, acl=EDITED)
        self.assertTrue(accepts(third, "app", "newer"))

    def test_a_load_at_one_node_raises_no_alarm_where_the_file_is_the_same(self):
        for node in self.begin(3):
            self.edit(node, acl=EDITED)
        admin(self.nodes[0], "ACL", "LOAD")
        for node in self.nodes:
            self.serves(node)
            wait_for(lambda each=node: not differences(each), "the file is read again")

    def test_a_pipe_is_not_taken_for_an_empty_file(self):
        command = [*self.node("a").command, "--aclfile", "/dev/stdin"]
        run = subprocess.run(command, input=USERS, capture_output=True, text=True, timeout=60,
                             check=False)
        self.assertEqual(run.returncode, 1)
        self.assertIn("/dev/stdin: it is not a regular file", run.stdout + run.stderr)

    def test_a_saved_default_user_does_not_undo_a_later_requirepass(self):
        node, = self.begin(1)
        for old, new in (("", "one"), ("one", "two")):
            admin(node, "ACL", "SAVE")
            self.edit(node, conf=f"requirepass {new}\n")
            self.restart(node)
            self.assertEqual([accepts(node, new), accepts(node, "default", old)], [True, False])

    def test_requirepass_in_place_of_the_default_line_opens_no_other_node(self):
        first, second, _ = self.begin(3)
        self.restart(first, acl=USERS + "user default on >d +@all\n")
        self.edit(first, conf="requirepass d\n")
        self.restart(first, acl=USERS.replace(">old", ">new"))
        self.assertFalse(accepts(second))

    def test_removing_an_open_default_line_puts_requirepass_in_force(self):
        first, _, _ = self.begin(3, "requirepass d\n")
        self.restart(first, acl=USERS + "user default on >old ~* &* +@all\n")
        for node in self.nodes:
            self.edit(node, acl=USERS + "user default on nopass ~* &* +@all\n")
        self.restart(first)
        wait_for(lambda: accepts(first), "the edit is confirmed")
        wait_for(lambda: "requirepass" in differences(first), "the open server is reported")
        self.assertTrue(accepts(first))
        self.restart(first, acl=USERS)
        for node in self.nodes:
            self.assertEqual([accepts(node), accepts(node, "d")], [False, True])

    def test_removing_a_stale_default_line_closes_an_open_cluster(self):
        first, second, third = self.begin(3, "requirepass d\n")
        self.restart(first, acl=USERS + "user default on >old ~* &* +@all\n")
        opened = USERS + "user default on nopass ~* &* +@all\n"
        self.edit(third, acl=opened)
        self.restart(second, acl=opened)
        self.assertTrue(accepts(first))
        self.restart(first, acl=USERS)
        for node in self.nodes:
            self.assertFalse(accepts(node))
            self.assertTrue(accepts(node, "d"))

    def test_a_withdrawn_password_closes_an_open_user_and_gains_no_right(self):
        node, = self.begin(1)
        admin(node, "ACL", "SETUSER", "app", "nopass", "resetkeys")
        self.restart(node, acl=USERS.replace(">old ~*", ">old ~app:*"))
        self.assertEqual([accepts(node, "app", each) for each in ("any", "old")], [False, True])
        self.assertNotIn(b"~app:*", admin(node, "ACL", "GETUSER", "app"))

    def test_a_withdrawn_requirepass_closes_an_open_cluster(self):
        first, second, _ = self.begin(3)
        admin(first, "ACL", "SETUSER", "default", ">d")
        admin(first, "ACL", "SETUSER", "default", "nopass")
        self.restart(first, conf="requirepass d\n")
        self.assertFalse(accepts(second))
        self.assertTrue(accepts(second, "d"))

    def test_an_edit_can_be_undone_though_the_node_has_not_noted_it(self):
        first, second, _ = self.begin(3)
        edited = USERS.replace(">old", ">new").replace("gone", "guest")
        self.restart_and_lose_note(first, acl=edited)
        self.restart(first, acl=USERS)
        logins = [("app", "old"), ("app", "new"), ("gone", "pw"), ("guest", "pw")]
        self.assertEqual([accepts(second, *each) for each in logins], [True, False, True, False])

    def test_a_typing_error_opens_no_node_and_its_correction_undoes_nothing(self):
        first, second, _ = self.begin(3)
        for node in self.nodes:
            self.restart(node, acl=EDITED)
        self.restart(first, acl=EDITED.replace("default", "defualt"))
        first.wait_for_line("are not in force: default")
        self.assertEqual([accepts(node) for node in self.nodes], [False] * 3)
        self.assertEqual(differences(first), ["default"])
        admin(first, "ACL", "SETUSER", "default", "on", ">d")
        self.restart(first, acl=EDITED)
        self.assertTrue(accepts(second, "d"))

    def test_no_typing_error_gives_strangers_more_or_locks_everybody_out(self):
        first, second, _ = self.begin(3)
        closed = USERS + "user default on nopass -@all +ping\n"
        for node in self.nodes:
            self.edit(node, acl=closed)
        self.restart(first, acl=closed)
        wait_for(lambda: not any(map(differences, self.nodes)), "all have the edit")
        users = admin(second, "ACL", "LIST")
        for count, text in enumerate([USERS, closed.replace(">old", ">"),
                                      "user default on nopass ~* +@all\n",
                                      "user default on ~* +@all\n"]):
            self.edit(first, acl=text)
            self.restart(first)
            wait_for(lambda count=count: first.log().count("are not in force") > count, text)
            self.assertEqual(admin(second, "ACL", "LIST"), users)

    def test_a_node_that_has_lost_its_requirepass_raises_the_alarm(self):
        first, _, _ = self.begin(3, "requirepass d\n")
        self.edit(first, conf="")
        self.restart(first)
        wait_for(lambda: differences(first) == ["requirepass"], "it is reported")

    def test_requirepass_replaces_the_last_line_of_a_standalone_node(self):
        node = self.node("a")
        plain = node.command
        for password, flags in (("old", ["--user", "default on >old ~* &* +@all"]),
                                ("new", ["--requirepass", "new"])):
            node.command = plain + flags
            node.start()
            commands = [("AUTH", password), ("ACL", "SETUSER", "x")]
            wait_for(lambda commands=commands: node.ask_all(*commands), password)
            node.stop()

    def test_a_first_requirepass_replaces_the_password_of_an_acl_rule(self):
        first, _, _ = self.begin(3)
        admin(first, "ACL", "SETUSER", "default", ">leaked")
        self.restart(first, conf="requirepass new\n")
        for node in self.nodes:
            self.assertEqual([accepts(node, "new"), accepts(node, "leaked")], [True, False])

    def test_an_edited_default_line_wins_over_an_edited_requirepass(self):
        first, second, _ = self.begin(3, "requirepass old\n")
        self.restart(first, acl=USERS + "user default on >line +@all\n", conf="requirepass new\n")
        self.assertEqual([accepts(second, "line"), accepts(second, "new")], [True, False])

    def test_a_user_goes_with_the_last_file_that_has_it(self):
        first, second, _ = self.begin(3)
        for node in self.nodes:
            self.edit(node, acl=USERS + "user guest on >g\n")
        self.restart(first, acl=USERS + "user guest on >g\n")
        for node in self.nodes:
            self.edit(node, acl=USERS)
        self.restart(second)
        wait_for(lambda: not accepts(first, "guest", "g"), "the user is deleted")
        wait_for(lambda: not any(map(differences, self.nodes)), "no node has an alarm")

    def test_a_rewrite_brings_no_old_password_back(self):
        first, second, _ = self.begin(3)
        admin(first, "ACL", "SETUSER", "app", "resetpass", ">new")
        admin(first, "ACL", "DELUSER", "gone")
        admin(second, "CONFIG", "SET", "acl-pubsub-default", "allchannels")
        admin(second, "CONFIG", "REWRITE")
        self.restart(second)
        second.wait_for_line("in force: user app, user gone")
        self.assertTrue(accepts(first, "app", "new"))
        self.assertFalse(accepts(first, "gone", "pw"))

    def test_an_edit_after_a_load_is_new_though_another_node_made_it_before(self):
        first, second, _ = self.begin(3)
        self.restart(first, acl=EDITED)
        admin(second, "ACL", "LOAD")
        self.wait_for_notes(second, 3)
        self.restart(second, acl=EDITED)
        self.expect_edited(first)

    def test_a_password_or_user_that_stays_against_the_file_is_reported(self):
        node = self.node("a")
        plain = node.command
        for flags, name in ((["--requirepass", "new", "--user", "default on >d +@all",
                              "--user", "bob on >b"], "requirepass"),
                            (["--requirepass", "d"], "user bob")):
            node.command = plain + flags
            node.start()
            node.wait_for_line(f"settings in force: {name}\n")
            node.ask_all(("AUTH", "d"), ("ACL", "SETUSER", "bob"))
            node.stop()

    def test_an_empty_file_opens_nothing_and_an_ignored_requirepass_is_reported(self):
        node, = self.begin(1)
        self.restart(node, acl=EDITED)
        self.edit(node, acl="", conf="requirepass ignored\n")
        self.restart(node)
        self.expect_edited(node)
        node.wait_for_line("settings in force: requirepass, user")


class Options(Files):
    def test_edited_options_hold_and_unchanged_or_rewritten_ones_roll_nothing_back(self):
        first, second, third = self.begin(3, "write-quorum 1\n")
        self.restart(first, conf="write-quorum majority\nmaxmemory 50000000\n")
        self.restart(second)
        self.expect_option("write-quorum", "majority")
        self.expect_option("maxmemory", "50000000")
        admin(third, "CONFIG", "REWRITE")
        admin(third, "CONFIG", "SET", "write-quorum", "2")
        self.restart(third)
        self.restart(first, conf="write-quorum majority\n")
        self.assertNotIn("were edited", second.log() + third.log())
        self.expect_option("write-quorum", "2")
        self.assertEqual(admin(second, "CONFIG", "GET", "maxmemory")[1], b"0")

    def test_an_edit_after_a_rewrite_is_new_though_another_node_made_it_before(self):
        first, second, _ = self.begin(3)
        self.restart(first, conf="maxmemory 50000000\n")
        admin(first, "CONFIG", "SET", "maxmemory", 0)
        admin(second, "CONFIG", "REWRITE")
        self.wait_for_notes(second, 2)
        self.restart(second, conf="maxmemory 50000000\n")
        self.expect_option("maxmemory", "50000000")

    def test_an_edit_can_be_undone_though_the_node_has_not_noted_it(self):
        first, _, _ = self.begin(3)
        self.restart_and_lose_note(first, conf="maxmemory 50000000\n")
        self.restart(first, conf="")
        self.expect_option("maxmemory", "0")

    def test_a_deleted_limit_is_no_limit(self):
        first, second, _ = self.begin(3, "maxmemory 3mb\nmaxmemory-policy allkeys-lru\n")
        admin(first, "CONFIG", "SET", "maxmemory", "64mb")
        for key in range(200):
            admin(first, "SET", key, "v" * 50_000)
        for node in self.nodes:
            admin(node, "CONFIG", "REWRITE")
            self.edit(node, conf="maxmemory-policy allkeys-lru\n")
        self.restart(second, conf="maxmemory-policy allkeys-lru\n")
        self.expect_option("maxmemory", "0")
        self.assertEqual(admin(first, "DBSIZE"), 201)

    def test_a_stray_region_quorum_stops_no_node(self):
        first, second, _ = self.begin(3)
        first.command += ["--region-write-quorum", "majority", "--replica-priority", "1"]
        self.restart(first)
        wait_for(lambda: b"role:master" in admin(first, "INFO", "replication"), "that node leads")
        self.serves(second)
        self.assertEqual(differences(first), ["region-write-quorum"])

    def test_a_typing_error_at_a_wiped_node_evicts_nothing_when_it_leads(self):
        first, second, _ = self.begin(3, "maxmemory 100mb\nmaxmemory-policy allkeys-lru\n")
        admin(second, "SET", "kept", "v")
        first.stop()
        shutil.rmtree(self.root / first.name)
        self.edit(first, conf="maxmemory 100\nmaxmemory-policy allkeys-lru\nreplica-priority 1\n")
        first.start()
        wait_for(lambda: b"role:master" in admin(first, "INFO", "replication"), "that node leads")
        self.serves(second)
        self.assertEqual(admin(second, "GET", "kept"), b"v")
        self.assertEqual(differences(first), ["maxmemory"])

    def test_a_restore_keeps_the_settings_and_later_edits_apply(self):
        first, second, _ = self.begin(3, "maxmemory 40000000\n")
        self.restart(first, conf="maxmemory 50000000\n")
        admin(first, "CONFIG", "SET", "maxmemory", 60000000)
        for node in self.nodes:
            self.serves(node)
        for node in self.nodes:
            node.stop()
            (self.root / node.name).rename(self.root / f"old-{node.name}")
        wal_tool("restore", "--from", self.root / "old-a", "--to", self.root / "a")
        for node in self.nodes:
            node.start()
        for node in self.nodes:
            self.serves(node)
        self.expect_option("maxmemory", "60000000")
        self.assertEqual(differences(second), ["maxmemory"])
        wait_for(lambda: b"voters:3" in admin(first, "INFO", "quorum"), "all nodes vote")
        self.restart(second, conf="maxmemory 70000000\n")
        self.expect_option("maxmemory", "70000000")

    def test_every_node_shows_a_value_as_soon_as_it_is_set(self):
        for node in self.begin(3, "heartbeat-ms 500\nelection-timeout-ms 1600\n"):
            for quorum in ("all", "majority"):
                admin(node, "CONFIG", "SET", "write-quorum", quorum)
                self.expect_option("write-quorum", quorum)

    def test_an_edit_that_does_not_fit_the_cluster_is_refused(self):
        first, second, _ = self.begin(3)
        admin(first, "CONFIG", "SET", "election-timeout-ms", 600, "heartbeat-ms", 150)
        self.restart(first, conf="election-timeout-ms 400\n")
        self.expect_option("election-timeout-ms", "600")
        first.wait_for_line("refused: heartbeat-ms (150) must be less")
        admin(first, "CONFIG", "SET", "heartbeat-ms", 50)
        self.restart(second, conf="election-timeout-ms 400\n")
        self.expect_option("election-timeout-ms", "400")


if __name__ == "__main__":
    unittest.main()
