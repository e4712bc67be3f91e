from fixture import ManualTest, of_page, wait_to_see

HOSTS = {"a": 1, "d": 2, "new": 3}
CLIENT = "redis-cli -p 7000"


class Shards(ManualTest):
    def cluster(self, host):
        """A machine with a cluster of one node."""
        machine = self.machine(HOSTS[host])
        machine.write("/etc/hosts", "".join(f"10.0.0.{n} {name}\n" for name, n in HOSTS.items()))
        machine.write("node.toml", "")
        self.serve(machine, "kvorum-server node.toml --port 7000 --bind 0.0.0.0 "
                   f"--protected-mode no --id 1 --cluster-id {host} --peers 1={host}:7000", CLIENT)
        return machine

    def save_secret(self, machine):
        machine.run(f"{CLIENT} config set shard-secret secret")
        machine.run(f"{CLIENT} config rewrite")

    def join(self, *machines):
        for machine in machines:
            self.save_secret(machine)
        machines[0].run(f"{CLIENT} shard create a:7000 d:7000")

    @of_page("operate/shards.md")
    def test_aligning_and_shrinking(self, page):
        a, d = self.cluster("a"), self.cluster("d")
        self.join(a, d)
        d.run(f"{CLIENT} set foo kept")
        a.run(f"{CLIENT} acl setuser app on '>old'")
        a.run(page["shard align"])
        self.assertEqual(d.run(f"{CLIENT} auth app own-this-password"), "OK\n")
        self.assertIn("can be stopped", a.run(page["kvorum-ctl remove"]))
        self.assertEqual(a.run(f"{CLIENT} get foo"), '"kept"\n')

    @of_page("reference/shards.md")
    def test_replacing_by_commands(self, page):
        a, d, new = self.cluster("a"), self.cluster("d"), self.cluster("new")
        self.join(a, d)
        d.run(f"{CLIENT} shutdown")
        new.run(f"{CLIENT} mset foo its-slot bar another-slot")
        self.save_secret(new)
        a.run(f"{CLIENT} shard detach")
        a.run(f"{CLIENT} {page['DROPKEYS']}")
        self.assertIn('"its-slot"', a.run(f"{CLIENT} -c get foo"))
        wait_to_see(new, f"{CLIENT} dbsize", r" 1\n")
