"""The pages on moving, with a real Redis."""

import re

from fixture import ManualTest, as_operator, leader_of, of_page, wait_to_see
from pages import Page

OPEN = "--bind 0.0.0.0 --protected-mode no"
REDIS = f"redis-server {OPEN} --repl-diskless-sync-delay 0"
TLS = "--tls-cert-file tls/node.crt --tls-key-file tls/node.key --tls-ca-cert-file tls/ca.crt"


class Migrate(ManualTest):
    def setUp(self):
        self.new, self.old = self.machine(5), self.machine(6)
        self.start_old()

    def start_old(self, flags=""):
        self.redis = self.serve(self.old, f"{REDIS} {flags}")
        self.old.run("redis-cli hset user:17 mail a@example.org; redis-cli set visits 9041")

    def start_new(self, flags=""):
        return self.serve(self.new, f"kvorum-server {flags} --port 7000 {OPEN}",
                          "redis-cli -p 7000")

    def wait_for_copy(self):
        wait_to_see(self.new, "redis-cli -p 7000 get visits", "9041")

    @of_page("migrate/migrating.md")
    def test_migrating(self, page):
        self.start_new()
        self.assertIn("keys: 2", self.new.run(page["--dry-run"]))
        follow, compare, switch = page.lines("# compare")
        self.new.run(follow)
        self.wait_until_switchable(self.new, "redis-cli -p 7000 info replication")
        self.new.run(f"{compare}\n{switch}")
        wait_to_see(self.new, "redis-cli -p 7000 incr visits", "9042")
        self.redis.stop()
        self.move_to_production(page)

    def wait_until_switchable(self, machine, info):
        wait_to_see(machine, info, "(?s)^(?!.*source_switch_obstacle:\\w).*link_status:up")
        wait_to_see(self.old, "redis-cli info replication", "state=online")

    def move_to_production(self, page):
        nodes = self.production_cluster('migration.source-tls = "no"')
        self.hand_certificates(nodes[0], self.old)
        self.start_old(f"{TLS} --tls-replication yes --masteruser admin "
                       "--masterauth own-admin-password")
        leader = leader_of(nodes)
        leader.run(as_operator(page["# at any node"]))
        steps = as_operator(page["source_switch_obstacle"]).splitlines()
        self.wait_until_switchable(leader, steps[0])
        address = " ".join(re.search(r"ip=(.*?),port=(\d+)", leader.run(steps[1])).groups())
        leader.run(steps[2].replace("10.0.0.5 7000", address))
        wait_to_see(leader, steps[3], "(?s)role:slave.*master_link_status:up")
        wait_to_see(nodes[0], "kvorum-cli incr visits", "9042")
        wait_to_see(self.old, "redis-cli get visits", "9042")

    @of_page("migrate/importing.md")
    def test_importing(self, page):
        *steps, start = page.lines("--dry-run")
        self.new.run("\n".join(steps))
        self.serve(self.new, start)
        self.assertEqual(self.new.run("redis-cli get visits"), '"9041"\n')
        self.new.run("mv dump.rdb /var/lib/redis")
        self.new.write("redis.conf", "dir /var/lib/redis\n" + page["import-dir"])
        server = self.start_new("redis.conf")
        self.wait_for_copy()
        self.assertTrue(self.new.path("/var/lib/redis/NAME/identity").exists())
        self.new.run("redis-cli -p 7000 set visits 0")
        server.stop()
        self.new.run("cd /var/lib/redis/NAME\n" + page["rm -f"])
        server = self.start_new("redis.conf")
        self.wait_for_copy()
        self.assertNotIn("damaged", server.output())

    def test_a_dump_of_another_name_is_imported_by_the_steps_that_the_warning_names(self):
        self.new.run("redis-cli -h old --rdb /var/lib/redis/other.rdb")
        self.new.write("redis.conf", "dir /var/lib/redis\n")
        server = self.start_new("redis.conf")
        directory, page = re.search(r"data in (\S+) \(docs/(\S+), Importing again\)",
                                    server.output()).groups()
        server.stop()
        self.new.run(f"cd {directory}\n" + Page(page)["rm -f"])
        self.new.write("redis.conf", "dir /var/lib/redis\ndbfilename other.rdb\n")
        self.start_new("redis.conf")
        self.wait_for_copy()

    @of_page("migrate/comparing.md")
    def test_comparing(self, page):
        self.new.run("/usr/share/kvorum/certificates new; cp tls/* .")
        self.start_new(f"{TLS} --tls-port 7001")
        self.old.run("redis-cli", "HSET user:17 name a\nHDEL user:17 mail\n" + page["ACL SETUSER"])
        self.new.run("redis-cli -p 7000 replicaof old 6379")
        self.wait_for_copy()
        self.old.run("redis-cli", 'EVAL "redis.set_repl(redis.REPL_NONE) redis.call(unpack(ARGV))" '
                     "0 HSET user:17 mail a@example.org\n")
        command, different, *_ = page.lines("NOT EQUAL")
        shown = self.new.run(command.removeprefix("$"), check=False)
        self.assertIn(different, shown)
        self.assertIn("NOT EQUAL: 2 keys of the source compared, 1 different", shown)
        self.old.run("redis-cli del user:17")
        self.assertIn("EQUAL: 1 key", self.new.run(page["client pause"]))
        self.new.run("redis-cli -p 7000 config set requirepass secret")
        self.new.write("/run/secrets/kvorum", "secret\n")
        self.assertIn("EQUAL: 1 key",
                      self.new.run(page["--source-user"].replace("…", "own-this-password")))

    @of_page("migrate/redis-replication.md")
    def test_replication(self, page):
        self.serve(self.machine(7), REDIS)
        server = self.start_new()
        follow, replicate, export = page.lines("-h other")
        self.new.run(follow)
        self.wait_for_copy()
        self.new.run(f"redis-cli -p 7000 replicaof no one\n{replicate}")
        wait_to_see(self.new, "redis-cli -h other get visits", "9041")
        for line in (export, *page.lines("--functions-rdb")):
            checked = self.new.run(line.replace("DIR", "data")
                                   + "\nredis-check-rdb *.rdb; rm *.rdb")
            self.assertIn("0 keys read" if "functions" in line else "2 keys read", checked)
        server.stop()
        self.new.write("redis.conf", page["replicaof old 6379\n"])
        self.start_new("redis.conf --data-dir empty")
        self.wait_for_copy()
