"""The pages on logins and TLS."""

import tomllib

from fixture import ManualTest, of_page, wait_for_output, wait_to_see


class Access(ManualTest):
    @of_page("operate/installation.md")
    def test_installation(self, page):
        node = self.production_cluster(page=page)[0]
        self.assertIn('"shop"', node.run(page["--askpass"], "own-shop-password\nACL WHOAMI\n"))
        self.assertNotIn("PONG", node.run("redis-cli ping", check=False))
        self.assertRegex(node.run("kvorum-cli backup /proc/x || echo $?", check=False), "\n1\n$")
        self.assertNotIn("trial", node.run("openssl x509 -in tls/node.crt -noout -issuer"))

    @of_page("operate/security.md")
    def test_security(self, page):
        machine = self.machine(1)
        machine.write("node.toml", page["requirepass"])
        password = tomllib.loads(page["requirepass"])["node"]["requirepass"]
        self.serve(machine, "kvorum-server --config node.toml", f"redis-cli -a {password}")
        self.assertIn("NOAUTH", machine.run("redis-cli get a", check=False))

    @of_page("operate/users.md")
    def test_users(self, page):
        trial = self.trial_cluster()
        self.play(trial, page["NOPERM"])
        trial.write("node.toml", page["user = ["])
        trial.write("redis.conf", page["user default off"])
        for number, file in enumerate(("--config node.toml", "redis.conf")):
            server = self.serve(trial, f"kvorum-server {file} --data-dir {number}",
                                "redis-cli --user admin --pass own-this-password")
            self.assertIn("NOAUTH", trial.run("redis-cli get a", check=False))
            server.stop()

        node, other, _ = self.production_cluster()
        node.send("ACL SETUSER admin off")
        node.edit(page["rescue-access"])
        node.restart()
        node.run(page["admin reset"])
        node.edit("users.rescue-access = false")
        node.restart()
        self.assertIn('"admin"', other.run("kvorum-cli --pass own-this-password acl whoami"))

    @of_page("operate/tls.md")
    def test_tls(self, page):
        machine = self.checkout()
        advice = wait_for_output(machine.start(page["scripts/run"]), r"(?s)tls=.*get greeting")
        self.assertEqual(machine.run(advice[0]), 'OK\n"hello"\n')
        machine.run(page["/certificates"] + "cp tls/* .; cp tls/* /etc/kvorum/tls")
        client = page["redis-cli --tls"].strip()
        machine.write("node.toml", page["[tls]"])
        self.serve(machine, "kvorum-server --config node.toml", client).stop()
        self.serve(machine, "kvorum-server")
        machine.run("redis-cli", page["CONFIG SET"])
        wait_to_see(machine, f"{client} ping", "PONG")
