"""A running cluster with users moves to TLS."""

import redis

from fixture import KubernetesTest
from writers import connect

SHOP = {"username": "shop", "password": "shop-password"}


class Tls(KubernetesTest):
    def test_users_keep_writing_through_the_three_stages(self):
        certificate = self.make_certificates()
        self.release.install(users=["shop on >shop-password ~shop:* +@all -@dangerous"],
                             networkPolicy={"enabled": True})
        self.start_writers(**SHOP)
        address = self.namespace.service_address()
        self.assertIn("tls.mode=accept", self.release.refused_upgrade(tls={"secretName": "tls"}))
        for mode in ("accept", "peers", "only"):
            with self.step(f"tls.mode={mode}"):
                self.release.upgrade(tls={"secretName": "tls", "mode": mode})
                self.writers.reconnect(address, **SHOP, **certificate)
        self.release.helm("test")

        self.assertRaises(redis.exceptions.NoPermissionError,
                          connect(address, **SHOP, **certificate).get, "billing:1")
        self.assertRaises(redis.AuthenticationError, connect(address, **certificate).get, "shop:1")
        self.assertRaises(redis.ConnectionError, connect(address, **SHOP).ping)
        without_certificate = connect(address, **SHOP, ssl=True,
                                      ssl_ca_certs=certificate["ssl_ca_certs"])
        self.assertRaises((redis.ConnectionError, OSError), without_certificate.ping)
        client = ["redis-cli", "-s", "/tmp/kvorum.sock", "ping"]
        self.assertEqual(self.namespace.kubectl("exec", "kvorum-1", "--", *client).stdout, "PONG\n")

        with self.step("another user, and optional client certificates"):
            self.release.upgrade(users=[*self.release.values["users"], "watch on >other +ping"],
                                 tls={"secretName": "tls", "requireClientCertificates": False})
        without_certificate.ping()
        connect(address, username="watch", password="other", **certificate).ping()
