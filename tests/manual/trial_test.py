"""The pages that begin with scripts/run."""

from fixture import ManualTest, of_page, wait_for_output, wait_to_see
from pages import Page, split_transcript, with_any_numbers


class Trial(ManualTest):
    @of_page("../README.md")
    def test_readme(self, page):
        self.play(self.trial_cluster(page.lines("scripts/run")[0]), page["greeting hello"])
        for fragment, name in (("docker", "containers"), ("--archive", "archive")):
            tested = "".join(Page(f"operate/{name}.md").untried).splitlines()
            self.assertLessEqual(set(page.lines(fragment)), set(tested))

    @of_page("getting-started.md")
    def test_getting_started(self, page):
        machine = self.checkout()
        command, pattern = split_transcript(page["kvorum runs"])
        wait_for_output(machine.start(command), with_any_numbers(pattern))
        self.play(machine, page["set greeting"])
        move, ok, *check = page.lines("replicaof no one")
        self.play(machine, f"{move}\n{ok}")
        wait_to_see(machine, *split_transcript("\n".join(check)))
        machine.write("counter.py", page["import time"])
        shown = self.play(machine, page["kill -9"], any_numbers=True)
        self.assertEqual([int(line.split()[0]) for line in shown.splitlines()], [*range(1, 41)])
        wait_for_output(machine.start(split_transcript(page["--only 2"])[0]), "runs")
        self.play(machine, page["get visits"])
        self.play(machine, page["emulate-redis-cluster"])
        self.assertEqual(machine.run("python3", typed=page["RedisCluster"]), "41\n")
        self.play(machine, page["kvorum-wal dump"])

    @of_page("operate/witness.md")
    def test_witness(self, page):
        trial = self.trial_cluster(page["scripts/run"])
        wait_to_see(trial, "redis-cli -p 7001 info quorum", "witnesses:3")
        trial.programs[0].stop()

        machine = self.machine(1)
        machine.write("node.toml", page["[cluster]"])
        peers = ",".join(f"{node}=127.0.0.1:700{node}" for node in (1, 2, 3))
        machine.start(f"kvorum-server --config node.toml --id 3 --port 7003 --peers {peers}"
                      " --cluster-id demo --cluster-secret secret")
        wait_to_see(machine, "redis-cli -p 7003 info replication", "role:witness")

    @of_page("operate/regions.md")
    def test_regions(self, page):
        start, *writes, read = page.lines("--regions 3")
        trial = self.trial_cluster(start)
        trial.run("\n".join(writes))
        wait_to_see(trial, read, '"2"')
        trial.programs[0].stop()

        machine = self.machine(1)
        machine.write("eu.toml", "")
        self.serve(machine, "kvorum-server eu.toml --port 7000", "redis-cli -p 7000")
        machine.run(page["openssl rand"] + page["region create"])
        start_us, start_ap = page.lines("--region-join")
        self.serve(machine, start_us, "redis-cli -p 7100")
        ap = self.serve(machine, start_ap, "redis-cli -p 7200")
        machine.run(page["region share"] + page["region home"])
        wait_to_see(machine, "redis-cli -p 7100 -n 1 set a 1", "OK")
        self.assertEqual(machine.run("redis-cli -p 7100", page["INCR limit"]), "(integer) 1\n" * 2)
        self.assertEqual(machine.run(page["region conflicts"]), "(empty array)\n")
        self.assertEqual(machine.run(page["CLIENT TOKEN"]), 'OK\n"book"\n')
        machine.run(page["region remove"])
        wait_to_see(machine, "redis-cli -p 7000 get cart", "REMOVED")
        ap.stop()
        machine.write("node.toml", page["[region]"])
        self.serve(machine, f"{start_ap} --config node.toml", "redis-cli -p 7200")
        self.assertEqual(machine.run("redis-cli -p 7200 config get 'region-*-quorum'")
                         .count("majority"), 2)
