"""A cluster's certificates are renewed without a signal, as operators and cert-manager do it."""

import ssl
import subprocess
import tempfile
import unittest
from pathlib import Path

from nodes import ROOT, cluster, eventually, leader_among, temporary_directory

FILES = {"--tls-cert-file": "node.crt", "--tls-key-file": "node.key",
         "--tls-ca-cert-file": "ca.crt"}


def issue(authority):
    """With a new key each time."""
    (authority / "node.key").unlink(missing_ok=True)
    subprocess.run([ROOT / "scripts/certificates", "--dir", authority], check=True,
                   capture_output=True)
    return {name: (authority / name).read_text() for name in FILES.values()}


def mount(node, files):
    """As Kubernetes updates a secret: one rename of the link ..data changes all files."""
    version = Path(tempfile.mkdtemp(dir=node.directory))
    for name, text in files.items():
        (version / name).write_text(text)
    (node.directory / "..data_tmp").symlink_to(version)
    (node.directory / "..data_tmp").rename(node.directory / "..data")


def loads(node):
    return node.log().count("TLS certificates loaded")


class Certificates(unittest.TestCase):
    def setUp(self):
        self.authority = temporary_directory(self)
        self.old = issue(self.authority)
        self.nodes = cluster(self)
        for node in self.nodes:
            mount(node, self.old)
            for flag, name in FILES.items():
                (node.directory / name).symlink_to(f"..data/{name}")
                node.flags += [flag, str(node.directory / name)]
            node.flags += ["--tls-replication", "yes", "--tls-refuse-plain-peers", "yes",
                           "--tls-auth-clients", "no"]
            node.start()
        leader_among(self.nodes)

    def shows(self, node, files):
        return ssl.get_server_certificate(("127.0.0.1", node.port)) == files["node.crt"]

    def swap(self, nodes, files):
        before = [loads(node) for node in nodes]
        for node in nodes:
            mount(node, files)
        for node, count in zip(nodes, before):
            eventually(lambda: loads(node) > count, "the files are loaded")
            self.assertTrue(self.shows(node, files))
            self.assertEqual(node.command("SET", "key", "text").body, b"OK")

    def check_new_links(self):
        """Open links are not checked again, so a node restarts."""
        self.assertEqual(self.nodes[2].stop(), 0)
        self.nodes[2].start().wait_ready().wait_metric('kvorum_alarm{alarm="member_lost"}', 0)
        self.assertEqual(leader_among(self.nodes).command("SET", "key", "text").body, b"OK")

    def test_a_new_authority_comes_by_a_bundle_and_swapped_links(self):
        new = issue(temporary_directory(self))
        bundle = {"ca.crt": self.old["ca.crt"] + new["ca.crt"]}
        self.swap(self.nodes, {**self.old, **bundle})
        self.swap(self.nodes[:1], {**new, **bundle})
        self.check_new_links()
        self.swap(self.nodes[1:], {**new, **bundle})
        self.swap(self.nodes, new)
        self.check_new_links()

    def test_key_and_certificate_are_overwritten_in_either_order(self):
        new = issue(self.authority)
        orders = {self.nodes[0]: ("node.key", "node.crt"), self.nodes[1]: ("node.crt", "node.key")}
        for node, (first, _) in orders.items():
            (node.directory / first).write_text(new[first])
        for node in orders:
            eventually(lambda: "previous TLS certificates stay" in node.log(), "a warning")
            self.assertTrue(self.shows(node, self.old))
        self.check_new_links()
        for node, (_, second) in orders.items():
            (node.directory / second).write_text(new[second])
        eventually(lambda: all(self.shows(node, new) for node in orders), "the new certificate")
        self.check_new_links()


if __name__ == "__main__":
    unittest.main()
