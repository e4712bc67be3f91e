"""An operator changes everything under load, and no client sees an error. KVORUM_SERVER names the
program."""

import contextlib
import dataclasses
import ssl
import subprocess
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from integration.persistence.lost_records_test import SERVER, Region, Servers, wait_for

from harness.regions import SECRET, Node, Regions, value_of  # isort: skip
from harness.servers import free_port  # isort: skip
from monitoring.nodes import get  # isort: skip

CERTIFICATES = Path(__file__).resolve().parents[3] / "scripts/certificates"


class UnderLoad(Servers):
    def issue_certificates(self):
        subprocess.run([CERTIFICATES, "--dir", self.root / "tls", "127.0.0.1"], check=True,
                       capture_output=True)

    def setUp(self):
        super().setUp()
        self.issue_certificates()
        tls = self.root / "tls"
        context = ssl.create_default_context(cafile=tls / "ca.crt")
        context.check_hostname = False
        context.load_cert_chain(tls / "client.crt", tls / "client.key")
        (self.root / "users").write_text(
            "user default on >old ~* &* +@all\nuser app on >old ~* +@all\n")
        self.regions = self.enterContext(Regions(
            SERVER.replace("--port {port}", "--port 0 --tls-port {port}")
            + f" --tls-cert-file {tls}/node.crt --tls-key-file {tls}/node.key"
            f" --tls-ca-cert-file {tls}/ca.crt --tls-replication yes --region-tls yes"))
        self.home, self.far = self.regions.add("home", 3), self.regions.add("far")
        self.home.add_flags("--cluster-secret", "old", "--aclfile", str(self.root / "users"))
        self.far.add_flags("--requirepass", "old")
        for node in self.regions.nodes():
            node.endpoint = dataclasses.replace(node.endpoint, tls=context, password="old")
        self.regions.form()
        self.counts = {node.name: 0 for node in self.regions.nodes()}
        self.done = threading.Event()

    def load(self, node):
        with contextlib.closing(node.endpoint.connect()) as connection:
            value_of(connection.command("AUTH", "app", "old"))
            while not self.done.is_set():
                count = self.counts[node.name] + 1
                self.assertEqual(value_of(connection.command("INCR", node.name)), count)
                self.assertEqual(int(value_of(connection.command("GET", node.name))), count)
                self.counts[node.name] = count

    def change(self, nodes, *words):
        """Node by node. After each, all clients go on, and their writes reach the other region."""
        for node in nodes:
            node.ask(*words)
            before = dict(self.counts)

            def went_on(before=before):
                for client in self.clients:
                    self.assertFalse(client.done() and client.exception(), words)
                return all(int(self.far.ask("GET", name) or 0) > count + 2
                           for name, count in before.items())
            wait_for(went_on, f"clients go on after {words}")

    def test_quorum_timeouts_passwords_secrets_and_certificates(self):
        everywhere, members = self.regions.nodes(), self.home.nodes
        pool = self.enterContext(ThreadPoolExecutor(len(everywhere)))
        self.addCleanup(self.done.set)
        self.clients = [pool.submit(self.load, node) for node in everywhere]
        self.change(members[:1], "CONFIG", "SET", "election-timeout-ms", 3000, "heartbeat-ms", 300)
        for node, quorum in zip(members, ("all", 1, "majority")):
            self.change([node], "CONFIG", "SET", "write-quorum", quorum)
        self.change(members[1:2], "CONFIG", "SET", "election-timeout-ms", 1000, "heartbeat-ms", 50,
                    "max-clock-drift-ms", 900)
        for rule in (">new", "<old"):
            for user in ("default", "app"):
                self.change(members[2:], "ACL", "SETUSER", user, rule)
            for node in everywhere:
                node.endpoint = dataclasses.replace(node.endpoint, password="new")
        self.issue_certificates()
        self.change(everywhere, "CONFIG", "SET", "tls-cert-file", str(self.root / "tls/node.crt"))
        self.change(members, "CONFIG", "SET", "cluster-secret", "new")
        with self.assertRaisesRegex(Exception, "give cluster-previous-secret too"):
            members[0].ask("CONFIG", "SET", "cluster-secret", "newer")
        self.change(members, "CONFIG", "SET", "cluster-previous-secret", "")
        self.change(everywhere, "CONFIG", "SET", "region-secret", "new",
                    "region-previous-secret", SECRET)
        self.change(everywhere, "CONFIG", "SET", "region-previous-secret", "")
        self.done.set()
        for client in self.clients:
            client.result()
        members[0].stop()
        members[0].start()
        members[0].wait_for_line("wrong cluster secret")


class SharedCertificate(Servers):
    """It names the service, and none of the hosts."""

    def openssl(self, name, *words):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
                        "ec_paramgen_curve:P-256", "-nodes", "-keyout", f"{name}.key",
                        "-out", f"{name}.crt", *words],
                       cwd=self.root, check=True, capture_output=True)

    def issue(self, node, hosts, subject="/CN=store"):
        names = ",".join(f"DNS:{host}" for host in hosts.split())
        self.openssl(node.name, "-CA", "ca.crt", "-CAkey", "ca.key", "-subj", subject,
                     "-addext", "basicConstraints=CA:FALSE",
                     *(("-addext", f"subjectAltName={names}") if names else ()))

    def start(self, *flags):
        self.openssl("ca", "-subj", "/CN=authority")
        self.cluster = Region("shared", [self.node(name) for name in "abc"], secret="")
        for node in self.cluster.nodes:
            self.issue(node, "store.example localhost")
            node.command += [*flags, "--tls-replication", "yes",
                             "--tls-cert-file", f"{self.root}/{node.name}.crt",
                             "--tls-key-file", f"{self.root}/{node.name}.key",
                             "--tls-ca-cert-file", f"{self.root}/ca.crt"]
        self.cluster.start()
        self.write(self.cluster.leader())

    def expect_refusal(self, *certificate):
        node = self.cluster.nodes[0]
        node.stop()
        self.issue(node, *certificate)
        old = len(node.log())
        node.start()
        wait_for(lambda: "does not name the host" in node.log()[old:], f"{certificate} is refused")
        self.assertNotIn("): connected", node.log()[old:])

    def test_with_a_secret_names_are_added_and_dropped_node_by_node(self):
        self.start("--cluster-secret", "secret")
        for hosts in ("new.example localhost store.example", "new.example"):
            for node in self.cluster.nodes:
                node.stop()
                self.issue(node, hosts)
                node.start()
                self.assertEqual(self.keys(node), 50)

    def test_a_secret_does_not_excuse_the_certificate_of_another_service(self):
        self.start("--cluster-secret", "secret")
        for hosts in ("localhost", "other.example localhost", "store.example other.example", ""):
            self.expect_refusal(hosts)
        self.expect_refusal("store.example", "/CN=proxy")

    def test_without_a_secret_the_names_have_to_be_equal(self):
        self.start()
        self.expect_refusal("store.example")


class BadCertificate(Servers):
    def test_another_authority_and_a_broken_file_raise_the_alarm(self):
        own, other, port = self.root / "own", self.root / "other", free_port()
        for folder in (own, other):
            subprocess.run([CERTIFICATES, "--dir", folder], check=True, capture_output=True)
        node = self.node("a")
        Region("pair", [node, self.node("b")], secret="")
        node.command += (f"--tls-cert-file {own}/node.crt --tls-key-file {own}/node.key"
                         f" --tls-ca-cert-file {own}/ca.crt --tls-replication yes"
                         f" --metrics-port {port}").split()
        node.start()

        def alarm_is(value):
            return f'"bad_certificate"}} {value}' in get(port, "/metrics")[1]

        wait_for(lambda: alarm_is(0), "it has started")
        for folder, raised in ((other, 1), (own, 0)):
            node.ask("CONFIG", "SET", "tls-cert-file", f"{folder}/node.crt",
                     "tls-key-file", f"{folder}/node.key")
            wait_for(lambda: alarm_is(raised), f"the alarm is {raised}")
        (own / "node.crt").write_text("broken")
        wait_for(lambda: alarm_is(1), "the failed reload shows")
        self.assertEqual(node.wait_for_line("CA certificates do not verify"), 1)


class ByRestarts(unittest.TestCase):
    def test_both_secrets(self):
        with Regions(SERVER) as regions:
            home, far = regions.add("home", 3), regions.add("far")
            home.add_flags("--cluster-secret", SECRET)
            regions.form()
            for previous in (SECRET, ""):
                for node in [*far.nodes, *home.nodes]:
                    node.stop()
                    for kind in ("cluster", "region"):
                        node.command += [f"--{kind}-secret", "new",
                                         f"--{kind}-previous-secret", previous]
                    node.start()
                    wait_for(lambda node=node: node.ask("INCR", "n"), f"{node.name} serves")
                    regions.settle()


class ReadOnlyFiles(Servers):
    """The manual's procedures without CONFIG REWRITE: new files, and restarts in turn."""

    def setUp(self):
        super().setUp()
        self.cluster = Region("fixed", [Node(SERVER.replace(" --port {port}", ""), self.root / name)
                                        for name in "abc"], secret="")
        self.settings = {"port": "{port}", "cluster-secret": "old"}
        for node in self.cluster.nodes:
            self.addCleanup(node.kill)
            node.command.insert(1, str(self.root / f"{node.name}.conf"))
            self.install_file(node)
        self.cluster.start()
        self.write(self.cluster.leader())

    def install_file(self, node):
        path = Path(node.command[1])
        path.unlink(missing_ok=True)
        lines = "".join(f'{name} "{value}"\n' for name, value in self.settings.items())
        path.write_text("bind 127.0.0.1\n" + lines.replace("{port}", str(node.port)))
        path.chmod(0o444)

    def restart_in_turn(self, changes):
        self.settings |= changes
        for node in self.cluster.nodes:
            node.stop()
            self.install_file(node)
            node.start()
            for each in self.cluster.nodes:
                wait_for(lambda each=each: each.ask("SET", "key0", 0), f"{each.name} serves")
                self.assertEqual(self.keys(each), 50)

    def test_a_secret_is_changed(self):
        self.restart_in_turn({"cluster-secret": "new", "cluster-previous-secret": "old"})
        self.restart_in_turn({"cluster-previous-secret": ""})
        node = self.cluster.nodes[0]
        self.assertNotIn("wrong cluster secret", node.log())
        node.stop()
        self.settings["cluster-secret"] = "old"
        self.install_file(node)
        node.start()
        node.wait_for_line("wrong cluster secret")

    def test_the_cluster_moves_to_tls(self):
        tls = self.root / "tls"
        subprocess.run([CERTIFICATES, "--dir", tls, "127.0.0.1"], check=True, capture_output=True)
        self.restart_in_turn({"tls-cert-file": tls / "node.crt", "tls-key-file": tls / "node.key",
                              "tls-ca-cert-file": tls / "ca.crt"})
        self.restart_in_turn({"tls-replication": "yes"})
        self.restart_in_turn({"tls-refuse-plain-peers": "yes"})
        context = ssl.create_default_context(cafile=tls / "ca.crt")
        context.check_hostname = False
        context.load_cert_chain(tls / "client.crt", tls / "client.key")
        for node in self.cluster.nodes:
            node.endpoint = dataclasses.replace(node.endpoint, tls=context)
        self.restart_in_turn({"port": 0, "tls-port": "{port}"})
        for node in self.cluster.nodes:
            self.assertEqual(node.ask("CONFIG", "GET", "port")[1], b"0")


if __name__ == "__main__":
    unittest.main()
