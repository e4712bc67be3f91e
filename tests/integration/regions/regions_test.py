"""Regions as real processes. KVORUM_SERVER and KVORUM_LINK_PROXY name the programs."""

import contextlib
import os
import random
import shlex
import socket
import subprocess
import sys
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT / "redis-tests"))

from harness.regions import SECRET, Refused, Regions, value_of, wait_for  # noqa: E402
from harness.resp import encode_command  # noqa: E402
from harness.servers import free_port  # noqa: E402

# An election timeout that a busy machine does not reach.
STEADY = ("--election-timeout-ms", "1000")


def new_regions():
    command = shlex.quote(os.environ["KVORUM_SERVER"]) + " --port {port} --data-dir {dir}"
    return Regions(command, os.environ["KVORUM_LINK_PROXY"])


class RegionsTest(unittest.TestCase):
    def check_equal(self, regions):
        regions.settle()
        digests = regions.digests()
        self.assertEqual(len(set(digests.values())), 1, digests)


class Tls(RegionsTest):
    def add(self, regions, name, *flags):
        """Returns the region, and the address of its TLS port."""
        region, files, port = regions.add_cluster(name), regions.directory / "tls", free_port()
        region.add_flags("--region-name", name, "--region-secret", SECRET, "--tls-port", str(port),
                         "--tls-cert-file", f"{files}/node.crt", "--tls-key-file",
                         f"{files}/node.key", "--tls-ca-cert-file", f"{files}/ca.crt", *flags)
        return region, f"127.0.0.1:{port}"

    def test_links_use_tls_and_a_plain_one_is_refused(self):
        with new_regions() as regions:
            subprocess.run([ROOT / "scripts/certificates", "--dir", regions.directory / "tls"],
                           check=True, stdout=subprocess.DEVNULL)
            eu, address = self.add(regions, "eu", "--region-tls", "yes")
            us, _ = self.add(regions, "us", "--region-tls", "yes", "--region-join", address)
            regions.form()
            for region in (eu, us):
                region.ask("INCR", "visits")
            self.check_equal(regions)
            self.assertEqual(us.ask("GET", "visits"), b"2")
            self.assertEqual(eu.nodes[0].info("all")["tls_handshakes_failed"], "0")

            plain, _ = self.add(regions, "plain", "--region-join", f"127.0.0.1:{eu.nodes[0].port}")
            plain.start()
            plain.nodes[0].wait_for_line("region-tls")
            self.assertEqual(eu.links(), {"us": "up"})
            with self.assertRaisesRegex(Refused, "^LOADING"):
                plain.ask("GET", "visits")


class Rights(RegionsTest):
    def test_conflicts_show_only_keys_that_the_user_may_read(self):
        with new_regions() as regions:
            eu, us = regions.add("eu"), regions.add("us")
            regions.form()
            eu.ask("ACL", "SETUSER", "u", "on", "nopass", "~shop:*", "%W~*", "+@all")
            regions.links["us", "eu"].cut()
            for region in (eu, us):
                for key in ("billing:1", "shop:1"):
                    region.ask("SET", key, region.name)
            regions.links["us", "eu"].heal()
            wait_for(lambda: len(eu.ask("REGION", "CONFLICTS")) == 2, "both are listed")
            _, shown = eu.leader().ask_all(["AUTH", "u", "any"], ["REGION", "CONFLICTS"])
            self.assertEqual([each[each.index(b"key") + 1] for each in shown], [b"shop:1"])


class ClusterInUse(RegionsTest):
    def test_it_becomes_the_first_region_without_an_error_or_a_lost_write(self):
        def count(node):
            with contextlib.closing(node.endpoint.connect()) as connection:
                while not finished.is_set():
                    value_of(connection.command("INCR", "visits"))
                    value_of(connection.command("RPUSH", node.name, counts[node]))
                    counts[node] += 1

        def after_more_writes(*words):
            least = {node: done + 20 for node, done in counts.items()}
            wait_for(lambda: any(writer.done() and writer.result() for writer in writers)
                     or all(counts[node] >= least[node] for node in counts), "more writes")
            return follower.ask(*words)

        with new_regions() as regions, ThreadPoolExecutor() as pool:
            eu = regions.add_cluster("eu", 3)
            eu.add_flags(*STEADY)
            for node in eu.nodes:
                node.add_config_file()
            eu.start()
            for node in eu.nodes:
                wait_for(lambda: node.ask("SET", "old", "data"), f"{node.name} serves")
            follower = next(node for node in eu.nodes if node is not eu.leader())
            finished, counts = threading.Event(), dict.fromkeys(eu.nodes, 0)
            writers = [pool.submit(count, node) for node in eu.nodes]
            try:
                for node in eu.nodes:
                    node.save_options("region-name", "eu", "region-secret", SECRET)
                after_more_writes("REGION", "CREATE")
                us = regions.add("us", delay_ms=10)
                us.start()
                us.wait_until_member()
                with self.assertRaisesRegex(Refused, "^READONLY.*eu"):
                    us.ask("INCR", "visits")
                after_more_writes("REGION", "SHARE", "ALL")
                self.assertEqual(after_more_writes("REGION", "WAIT", 1, 9000), 1)
                us.ask("INCR", "visits")
            finally:
                finished.set()
            for writer in writers:
                writer.result()
            self.check_equal(regions)
            self.assertEqual(us.ask("MGET", "old", "visits"),
                             [b"data", b"%d" % (sum(counts.values()) + 1)])
            for node, done in counts.items():
                self.assertEqual(us.ask("LRANGE", node.name, 0, -1),
                                 [b"%d" % number for number in range(done)])


class JoinerPassword(RegionsTest):
    def wait_for_key(self, region, password):
        wait_for(lambda: region.nodes[0].ask_all(["AUTH", password], ["GET", "key"])[1] == b"value",
                 f"{region.name} has the data")
        with self.assertRaisesRegex(Refused, "^NOAUTH"):
            region.ask("GET", "key")

    def test_a_joiner_needs_a_requirepass_if_the_primary_relies_on_one(self):
        with new_regions() as regions:
            eu = regions.add("eu")
            regions.form()
            eu.ask("SET", "key", "value")
            eu.ask("CONFIG", "SET", "requirepass", "known-in-eu")
            us = regions.add("us")
            us.start()
            us.nodes[0].wait_for_line("restart its nodes with requirepass")
            with self.assertRaisesRegex(Refused, "^LOADING"):
                us.ask("GET", "key")
            us.nodes[0].stop()
            us.add_flags("--requirepass", "known-in-us")
            us.start()
            self.wait_for_key(us, "known-in-us")

    def test_a_joiner_needs_none_if_the_default_user_has_its_own_password(self):
        with new_regions() as regions:
            eu = regions.add("eu")
            regions.form()
            eu.nodes[0].ask_all(["SET", "key", "value"],
                                ["CONFIG", "SET", "requirepass", "known-in-eu"],
                                ["ACL", "SETUSER", "default", "resetpass", ">known-to-all"])
            us = regions.add("us")
            us.start()
            self.wait_for_key(us, "known-to-all")


class Join(RegionsTest):
    def test_large_values_streams_users_and_functions_arrive_and_outlast_a_restart(self):
        long_value = random.Random(1).randbytes(20 << 20)
        members = [b"member-%d" % number for number in range(50_000)]
        library = "#!lua name=lib\nredis.register_function{function_name='one', " \
                  "callback=function() return 1 end, flags={'no-writes'}}"
        with new_regions() as regions:
            eu = regions.add("eu")
            regions.form(shared="1")
            large = [["SET", "long", long_value], ["SADD", "members", *members],
                     ["RPUSH", "list", *members], ["SET", "brief", "x", "EX", 3600]]
            eu.nodes[0].ask_all(
                *large, *(["XADD", "events", f"{i}-1", "n", i] for i in range(1, 51)),
                ["XGROUP", "CREATE", "events", "group", 0],
                ["XREADGROUP", "GROUP", "group", "reader", "COUNT", 7, "STREAMS", "events", ">"],
                ["HSET", "fields", "a", 1, "b", 2], ["HEXPIRE", "fields", 3600, "FIELDS", 1, "a"],
                ["FUNCTION", "LOAD", library], ["ACL", "SETUSER", "ann", "on", ">word", "+ping"],
                ["SELECT", 1], *large)
            reads = [["XRANGE", "events", "-", "+"], ["XPENDING", "events", "group"],
                     ["HPEXPIRETIME", "fields", "FIELDS", 2, "a", "b"], ["PEXPIRETIME", "brief"],
                     ["FCALL_RO", "one", 0], ["SCARD", "members"], ["SELECT", 1],
                     ["LRANGE", "list", -3, -1], ["PEXPIRETIME", "brief"], ["AUTH", "ann", "word"]]
            expected = eu.nodes[0].ask_all(*reads)
            us = regions.add("us", delay_ms=10)
            for _ in range(2):
                us.start()
                us.wait_until_member()
                self.check_equal(regions)
                self.assertEqual(us.nodes[0].ask_all(*reads), expected)
                self.assertTrue(us.ask("GET", "long") == long_value)
                us.nodes[0].kill()


class Garbage(RegionsTest):
    def test_garbage_on_the_port_disturbs_no_link(self):
        chance = random.Random(1)
        with new_regions() as regions:
            eu, us = regions.add("eu"), regions.add("us")
            regions.form()
            for _ in range(100):
                noise = [chance.randbytes(chance.randrange(1, 300)) for _ in range(4)]
                word = chance.choice([b"HELLO", b"PROOF", b"DATA", noise[3]])
                command = chance.choice([b"", b"REPLCONF REGION HELLO 1\r\n"]) + encode_command(
                    [b"REPLCONF", b"REGION", word, *noise[:chance.randrange(4)]])
                garbage = chance.choice([noise[0], command, command + noise[0], command[:-3]])
                for region in (eu, us):
                    with socket.create_connection(("127.0.0.1", region.nodes[0].port)) as stranger:
                        stranger.sendall(garbage)
                    region.ask("INCR", "visits")
                    self.assertEqual(list(region.links().values()), ["up"])
            self.check_equal(regions)
            self.assertEqual(us.ask("GET", "visits"), b"200")


class JoinerQuorums(RegionsTest):
    def test_a_joiner_takes_the_quorums_that_its_own_options_do_not_name(self):
        def quorums(region):
            return [region.ask("CONFIG", "GET", f"region-{kind}-quorum")[1]
                    for kind in ("read", "write")]

        with new_regions() as regions:
            eu = regions.add("eu")
            regions.form()
            eu.ask("CONFIG", "SET", "region-read-quorum", "majority", "region-write-quorum", "all")
            us, asia = regions.add("us"), regions.add("asia")
            asia.add_flags("--region-read-quorum", "1")
            for region in (us, asia):
                region.start()
                region.wait_until_member()
            self.assertEqual(quorums(asia), [b"1", b"all"])
            eu.nodes[0].stop()
            us.nodes[0].stop()
            us.start()
            us.wait_until_member()
            self.assertEqual(quorums(us), [b"majority", b"all"])
            with self.assertRaisesRegex(Refused, "^(NOREPLICAS|TRYAGAIN|LOADING)"):
                us.ask("SET", "k", "only here")


class Misconfiguration(RegionsTest):
    def test_a_wrong_secret_and_a_taken_name_get_a_line_and_no_data(self):
        with new_regions() as regions:
            eu, _ = regions.add("eu"), regions.add("us")
            regions.form()
            eu.ask("SET", "key", "value")
            for folder, name, secret, words in (
                    ("wrong", "asia", "another", "values of region-secret"),
                    ("twin", "us", SECRET, "region has that name")):
                joiner = regions.add_cluster(folder)
                joiner.add_flags("--region-name", name, "--region-secret", secret,
                                 "--region-join", f"127.0.0.1:{eu.nodes[0].port}")
                joiner.start()
                wait_for(lambda: any(words in line and " info " not in line
                                     for line in joiner.nodes[0].log().splitlines()),
                         f"a warning of {folder} has '{words}'")
                with self.assertRaisesRegex(Refused, "^LOADING"):
                    joiner.ask("GET", "key")
                self.assertEqual(eu.links(), {"us": "up"})


if __name__ == "__main__":
    unittest.main()
