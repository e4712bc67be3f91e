"""The pages on routine work and on watching a cluster."""

import yaml

from fixture import LOG, ManualTest, of_page, wait_for, wait_to_see
from pages import ROOT


class Operate(ManualTest):
    @of_page("operate/operations.md")
    def test_operations(self, page):
        machines = [self.machine(number) for number in (1, 2, 3)]
        for number, machine in enumerate(machines, 1):
            machine.write("node.toml", page["[cluster]"].replace("id = 2", f"id = {number}"))
            machine.start("kvorum-server --config node.toml")
        first, client = machines[0], "redis-cli -p 7000 -a own-client-password --no-auth-warning"
        wait_to_see(first, f"{client} set a 1", "OK")
        self.assertEqual(first.run(client, page["SET peers"] + page["allkeys-lru"]), "OK\nOK\n")

        first.write("single.toml", '[node]\nbind = ["*"]\nrequirepass = "x"\n')
        first.run("REDISCLI_AUTH=x")
        self.serve(first, "kvorum-server --config single.toml")
        first.run("redis-cli", page["cluster-id demo"])
        for line in page.lines("MEMBER ADD"):
            self.assertEqual(wait_to_see(first, f"redis-cli {line}", "^(?!.*TRYAGAIN).*")[0], "OK")
        for number, machine in enumerate(machines[1:], 2):
            machine.write("single.toml", first.path("single.toml").read_text())
            machine.start(f"kvorum-server --config single.toml --id {number}")
        wait_to_see(first, "redis-cli info quorum", "\nvoters:3")

    @of_page("operate/troubleshooting.md")
    def test_troubleshooting(self, page):
        node, *others = self.production_cluster(timing="")
        for other in others:
            other.set_cable("down")
        wait_to_see(node, page["ALARM"], "(?s)leader_id:0.*ALARM: no leader")

    @of_page("operate/upgrading.md")
    def test_upgrading(self, page):
        nodes = self.production_cluster()
        self.assertRegex(nodes[0].run(page["--version"]), r"\d\.\d.*\ncluster_version:\d+")
        for node in nodes:
            node.restart()
        for node in nodes:
            self.assertNotRegex(node.path(LOG).read_text(), "(warning|error).*(peer|cluster)")

    @of_page("operate/sizing.md")
    def test_sizing(self, page):
        first, second, _ = self.production_cluster()
        first.send(page["election-timeout-ms"])
        wait_for("the new timeout", lambda: second.option("election-timeout-ms") == "1500")

    @of_page("operate/threads.md")
    def test_threads(self, page):
        node = self.production_cluster()[0]
        node.restart(page["--io-threads"])
        self.assertEqual(node.option("io-threads"), "4")

    @of_page("operate/monitoring.md")
    def test_monitoring(self, page):
        watcher = self.machine(4)
        start, check = page.lines("--metrics-port")
        watcher.start(start)
        wait_to_see(watcher, check, "^ready\n$")
        node = self.production_cluster('metrics.bind = ["*"]')[0]
        prometheus = yaml.safe_load(page["scrape_configs"])
        self.assertTrue((ROOT / "monitoring" / prometheus["rule_files"][0]).exists())
        for target in prometheus["scrape_configs"][0]["static_configs"][0]["targets"]:
            wait_to_see(watcher, f"curl {target}/metrics", "kvorum_ready 1")
        self.assertIn("node_role", node.send(
            page["ACL SETUSER"] + "AUTH watch own-this-password\n"
            "INFO quorum\nMEMBER LIST\nLATENCY LATEST"))
