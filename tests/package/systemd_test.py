"""The package under a real systemd, with the unit's sandbox."""

import re
import shutil

import cluster
from booted import BootedTest
from common import wait_for
from manual import INSTALLATION
from packages import commit_of, packages
from systems import System

LOG = "/var/log/kvorum/kvorum.log"


class SystemdTest(BootedTest):
    @classmethod
    def setUpClass(cls):
        cls.installed = System()
        cls.installed.install(packages()[0], "--no-install-recommends", "systemd", "logrotate",
                              "openssl", "rclone", line=INSTALLATION["apt install"])

    def upgrade(self):
        shutil.copy(packages()[1], self.system.path("/srv/next.deb"))
        self.inside("apt", "install", "--yes", "--no-install-recommends", "/srv/next.deb")

    def test_the_server_works_in_its_sandbox(self):
        self.assertEqual(self.inside("systemd-analyze", "verify", "--man=no", "kvorum.service"), "")
        self.inside("systemd-analyze", "security", "--threshold=20", "kvorum.service")
        cluster.edit(self.system.path(cluster.CONFIGURATION),
                     {"node": {"bind": '["localhost"]', "unix-socket-group": '"kvorum"'}})
        self.system.path("/etc/hosts").write_text("127.0.0.1 localhost\n")
        self.inside("systemctl", "enable", "--now", "kvorum")
        self.assertEqual(self.ask("-s", cluster.SOCKET, "SET", "k", "v"), "OK")
        status = self.inside("cat", f"/proc/{self.service('MainPID')}/status")
        self.assertRegex(status, r"(?s)CapBnd:\s+0+\n.*NoNewPrivs:\s+1\n")

        hot_loop = "local n = 0 for i = 1, 1e6 do n = n + 1 end return cjson.encode({n})"
        self.assertEqual(self.ask("EVAL", hot_loop, 0), "[1000000]")
        self.assertEqual(self.ask("BACKUP", "/var/backups/kvorum/monday"), "OK")
        self.inside("kvorum-wal", "verify", "/var/backups/kvorum/monday")
        for path in ("/tmp/backup", "/dev/shm/backup", "/etc/kvorum/tls/backup"):
            self.assertIn("Read-only file system", self.ask("BACKUP", path))

        self.assertEqual(self.ask("CONFIG", "SET", "timeout", 77), "OK")
        self.assertEqual(self.ask("CONFIG", "REWRITE"), "OK")
        self.assertEqual(self.inside("stat", "--format=%U:%G %a", cluster.CONFIGURATION),
                         "kvorum:kvorum 640")
        self.system.path(LOG).rename(self.system.path(f"{LOG}.moved"))
        self.inside("systemctl", "reload", "kvorum")
        wait_for("a new log file", self.system.path(LOG).exists)
        with self.system.path(LOG).open("a") as log:
            log.write("an empty file is not rotated\n")
        self.inside("logrotate", "--force", "/etc/logrotate.d/kvorum")
        self.assertTrue(self.system.path(f"{LOG}.1").exists())
        self.inside("systemctl", "restart", "kvorum")
        self.assertEqual(self.ask("CONFIG", "GET", "timeout").split(), ["timeout", "77"])
        log = self.system.path(LOG).read_text()
        self.assertIn("got signal 15", log)  # the old process has gone on in the new file
        self.assertNotRegex(log, " (warning|error) ")

    def test_backups_and_rclone_can_write_to_a_directory_that_the_unit_is_given(self):
        self.inside("install", "-d", "-o", "kvorum", "/srv/kvorum")
        self.inside("install", "-D", "/dev/stdin", "/etc/systemd/system/kvorum.service.d/a.conf",
                    input=INSTALLATION["ReadWritePaths"]
                    + "Environment=RCLONE_CONFIG_STORE_TYPE=local\n")
        cluster.edit(self.system.path(cluster.CONFIGURATION),
                     {"archive": {"location": '"store:/srv/kvorum/archive"'}})
        self.inside("systemctl", "daemon-reload")
        self.inside("systemctl", "start", "kvorum")
        self.assertEqual(self.ask("SET", "k", "v"), "OK")
        self.assertEqual(self.ask("BACKUP", "/srv/kvorum/monday"), "OK")
        wait_for("an upload", lambda: re.search("archive_lsn:[1-9]", self.ask("INFO", "archive")))
        self.inside("kvorum-wal", "verify", "/srv/kvorum/archive")

    def test_the_server_runs_without_the_unit(self):
        self.inside("setsid", "--fork", "sh", "-ec",
                    "exec >/dev/null 2>&1\n" + INSTALLATION["runuser"])
        wait_for("the server", lambda: self.ask("-s", cluster.SOCKET, "SET", "k", "v") == "OK")
        self.assertEqual(self.inside("stat", "--format=%U", "/var/lib/kvorum/identity"), "kvorum")

    def test_the_server_can_read_a_key_that_root_puts_there_and_others_cannot(self):
        self.inside("sh", "-c", "umask 027; echo secret > /etc/kvorum/tls/node.key")
        for path in ("/etc/kvorum/tls/node.key", cluster.CONFIGURATION):
            self.inside("runuser", "-u", "kvorum", "cat", path)
            error = self.inside("runuser", "-u", "nobody", "cat", path, check=False)
            self.assertIn("Permission denied", error)

    def test_users_are_saved_and_loaded_and_the_socket_lets_an_operator_back_in(self):
        users = "/etc/kvorum/users.acl"
        self.inside("sh", "-c", f"umask 027; echo 'user default off' > {users}; "
                    f"echo 'user admin on >{cluster.password_of('admin')} ~* +@all' >> {users}")
        cluster.edit(self.system.path(cluster.CONFIGURATION), {"users": {"aclfile": f'"{users}"'}})
        self.inside("systemctl", "start", "kvorum")
        admin = cluster.login_flags("admin")
        self.assertIn("NOAUTH", self.ask("GET", "k"))
        self.assertEqual(self.ask(*admin, "ACL", "SETUSER", "saved", "on", ">in-clear"), "OK")
        self.assertEqual(self.ask(*admin, "ACL", "SAVE"), "OK")
        self.assertRegex(self.system.path(users).read_text(), "user saved on .*#[0-9a-f]{64} ")
        self.assertEqual(self.inside("stat", "--format=%U:%G %a", users), "kvorum:kvorum 640")
        with self.system.path(users).open("a") as file:
            file.write("user loaded on nopass\n")
        self.assertEqual(self.ask(*admin, "ACL", "LOAD"), "OK")
        self.assertEqual(self.ask(*admin, "ACL", "USERS").split(),
                         ["admin", "default", "loaded", "saved"])

        self.assertEqual(self.ask(*admin, "ACL", "SETUSER", "admin", "off"), "OK")
        cluster.edit(self.system.path(cluster.CONFIGURATION), {"users": {"rescue-access": "true"}})
        self.inside("systemctl", "restart", "kvorum")
        self.assertIn("NOAUTH", self.ask(*admin, "ACL", "USERS"))
        self.assertIn("Permission denied", self.inside(
            "runuser", "-u", "nobody", "--", "redis-cli", "-s", cluster.SOCKET, "PING",
            check=False))
        self.assertEqual(self.ask("-s", cluster.SOCKET, "ACL", "SETUSER", "admin", "on"), "OK")
        self.assertEqual(self.ask(*admin, "ACL", "WHOAMI"), "admin")

    def test_a_reload_takes_a_new_certificate(self):
        def install_new_certificate():
            self.inside("/usr/share/kvorum/certificates", "--dir", "/srv/tls")
            self.inside("install", "-m", "640", "/srv/tls/ca.crt", "/srv/tls/node.crt",
                        "/srv/tls/node.key", "/etc/kvorum/tls/")
            return self.inside("openssl", "x509", "-noout", "-serial", "-in", "/srv/tls/node.crt")

        def served():
            connect = ("openssl s_client -connect 127.0.0.1:6379 -cert /srv/tls/client.crt "
                       "-key /srv/tls/client.key 2>/dev/null | openssl x509 -noout -serial")
            return self.inside("sh", "-c", connect)

        first = install_new_certificate()
        path = self.system.path(cluster.CONFIGURATION)
        path.write_text(re.sub("^peers = .*", "", cluster.production_file(), flags=re.MULTILINE))
        cluster.edit(path, {"tls": {"auto-reload-interval": 0}})
        self.inside("systemctl", "start", "kvorum")
        second = install_new_certificate()
        self.assertEqual(served(), first)
        process = self.service("MainPID")
        self.inside("systemctl", "reload", "kvorum")
        wait_for("the new certificate", lambda: served() == second)
        flags = [*cluster.tls_flags("/srv/tls"), *cluster.login_flags("shop")]
        self.assertEqual(self.ask(*flags, "SET", "shop:k", "v"), "OK")
        self.assertEqual(self.service("MainPID"), process)

    def test_it_is_restarted_after_a_crash_and_an_upgrade_and_stopped_by_a_removal(self):
        self.inside("systemctl", "enable", "--now", "kvorum")
        self.assertEqual(self.ask("SET", "k", "v"), "OK")
        self.inside("systemctl", "kill", "--signal=KILL", "kvorum")
        wait_for("a restart", lambda: self.service("NRestarts") == "1")
        wait_for("the data", lambda: self.ask("GET", "k") == "v")

        self.upgrade()
        self.assertEqual(self.ask("GET", "k"), "v")
        started = re.findall(r" kvorum-server .* commit (\S+)", self.system.path(LOG).read_text())
        self.assertEqual(started[-1], commit_of(packages()[1]))

        self.inside("apt", "purge", "--yes", "kvorum")
        self.assertIn("refused", self.ask("PING"))
        self.assertEqual(list(self.system.path("/etc/systemd").rglob("kvorum*")), [])
        self.assertFalse(self.system.path("/etc/kvorum").exists())
        self.assertTrue(self.system.path("/var/lib/kvorum/identity").exists())

    def test_neither_installation_nor_upgrade_starts_it(self):
        self.upgrade()
        self.assertEqual(self.service("ActiveState"), "inactive")
        self.assertEqual(self.service("UnitFileState"), "disabled")
        self.assertEqual(list(self.system.path("/var/lib/kvorum").iterdir()), [])

    def test_a_bad_file_fails_the_start_and_the_journal_says_why(self):
        cluster.edit(self.system.path(cluster.CONFIGURATION), {"node": {"prot": 7000}})
        self.assertIn("failed", self.inside("systemctl", "start", "kvorum", check=False))
        wait_for("the reason", lambda: f"{cluster.CONFIGURATION}:" in self.inside("journalctl"))
