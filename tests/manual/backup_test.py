"""Production nodes are backed up, destroyed and restored."""

import re
import shutil
import signal
import time

from fixture import ManualTest, leader_of, of_page, wait_to_see

DATA = "/var/lib/kvorum"


def until_now(line):
    return re.sub(r"\[?--until 20[-\dT:]+Z\]?", f"--until {time.time_ns() // 10**6}", line)


class Backups(ManualTest):
    def wipe(self, nodes):
        for node in nodes:
            node.service.stop(signal.SIGKILL)
            shutil.rmtree(node.path(DATA))
            node.path(DATA).mkdir()

    def expect_restored(self, nodes, line="kvorum-server"):
        for node in nodes:
            node.start_service(line)
        for node in nodes:
            node.wait_until_ready()
            self.assertEqual(node.send("GET order"), '"paid"')

    @of_page("operate/backup.md")
    def test_backup(self, page):
        nodes = self.production_cluster(page["[wal]"])
        node = nodes[1]
        node.send("SET order paid")
        self.assertRegex(node.run(page["kvorum-cli backup"]), r"lsn \d+.* term \d+")
        self.assertIn("1 keys read", node.run(page["export"] + "redis-check-rdb dump.rdb"))
        steps = until_now(page["stats DIR"]).replace("DIR", DATA)
        node.send("FLUSHALL")
        wait_to_see(node, f"kvorum-wal dump {DATA}", "flush")
        node.run(steps)
        self.wipe(nodes)
        node.run(f"mv NEW/* {DATA}")
        self.expect_restored(nodes)

    @of_page("operate/archive.md")
    def test_archive(self, page):
        to_directory, to_remote = page.lines("/var/backups/shop")
        store = self.machine(4)
        self.serve(store, to_directory)
        store.run("redis-cli set a 1")
        wait_to_see(store, "ls -R /var/backups/shop", "snap-")
        self.assertRegex(store.run(page["RCLONE_"] + "rclone listremotes"), "(?m)^s3:$")

        nodes = self.production_cluster()
        nodes[0].send("SET order paid")
        for node in nodes:  # archive_s3_test.py has a real S3 server
            node.run(f"RCLONE_CONFIG_S3_TYPE=alias RCLONE_CONFIG_S3_REMOTE={store.path('.')}")
            node.restart(to_remote)
        leader = leader_of(nodes)
        wait_to_see(leader, "kvorum-cli info archive", "archive_state:current")
        self.play(leader, page["INFO archive"], any_numbers=True)
        self.wipe(nodes)
        self.assertIn("1 keys", nodes[0].run(until_now(page["kvorum-wal stats"])))
        self.expect_restored(nodes, page["--restore-from"])
