"""The examples at the head of the reference pages."""

from fixture import CONFIGURATION, LOG, ManualTest, as_operator, of_page, wait_for, wait_to_see
from pages import split_transcript


class Reference(ManualTest):
    def setUp(self):
        self.node, *self.others = self.production_cluster()

    @of_page("reference/commands.md")
    def test_commands(self, page):
        lines = [line.partition("#")[0] for line in page.lines("ONCE")]
        self.assertEqual(self.node.send("\n".join([*lines, lines[-1]])),
                         "OK\nOK\n(integer) 9\n(integer) 9")

    @of_page("reference/metrics.md")
    def test_metrics(self, page):
        # /metrics may reuse a sample from just before the node became ready.
        wait_to_see(self.node, *split_transcript(page["curl"]))

    @of_page("reference/versions.md")
    def test_versions(self, page):
        self.play(self.node, as_operator(page["_version"]), any_numbers=True)

    @of_page("reference/log-messages.md")
    def test_log_messages(self, page):
        self.node.set_cable("down")
        wait_to_see(self.node, f"cat {LOG}", page["ALARM"].strip())

    @of_page("reference/configuration.md")
    def test_configuration(self, page):
        self.try_ways_to_start(page)
        self.node.edit("tls.replication = false")
        self.node.edit(page["[tls]"])
        self.node.restart()
        self.assertEqual(self.node.option("tls-replication"), "yes")
        for_all, own = (line.partition("#")[0] for line in page.lines("maxmemory own"))
        self.node.send(for_all)
        text = self.node.path(CONFIGURATION).read_text()
        self.node.edit(text.replace("own-shop-password", "another"))
        self.node.restart()
        wait_to_see(self.others[0], *split_transcript(as_operator(page["INFO settings"])))
        self.node.send(f"{own}\n{page['election-timeout-ms']}")
        wait_for("both changes", lambda: self.others[0].option("heartbeat-ms") == "200")
        self.assertEqual(self.others[0].option("maxmemory"), "0")

    def try_ways_to_start(self, page):
        machine = self.machine(4)
        machine.write("node.toml", page['maxmemory = "4gb"'])
        server = self.serve(machine, page["--config node.toml"], "redis-cli -p 7000")
        self.assertIn(str(4 << 30), machine.run("redis-cli -p 7000 config get maxmemory"))
        server.stop()
        write, start = page.lines("--option-dir")
        machine.run(f"mkdir options; PASSWORD=secret; {write}")
        server = self.serve(machine, start, "redis-cli -a secret")
        self.assertIn("NOAUTH", machine.run("redis-cli get a", check=False))
        server.stop()
        machine.write("/etc/redis/redis.conf", "dir /var/lib/redis\nappendfsync everysec\n")
        self.serve(machine, page["/etc/redis/redis.conf"])
        self.assertIn("always", machine.run("redis-cli config get fsync"))


class Tools(ManualTest):
    @of_page("reference/kvorum-ctl.md")
    def test_ctl(self, page):
        machine = self.trial_cluster()
        machine.run(page["kvorum-ctl check"])
        wait_to_see(machine, "redis-cli -p 7000 info quorum", r"\bvoters:2")
