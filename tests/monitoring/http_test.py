"""The metrics port as an HTTP server: what it takes, and its limits."""

import os
import re
import socket
import unittest

from nodes import ROOT, Node, eventually, get


def connect(test, node):
    connection = socket.create_connection(("127.0.0.1", node.http_port), timeout=30)
    test.addCleanup(connection.close)
    return connection


def rest_of(connection):
    answer = b""
    try:
        while data := connection.recv(1 << 16):
            answer += data
    except ConnectionResetError:
        pass
    return answer


def exchange(test, node, request):
    connection = connect(test, node)
    connection.sendall(request)
    return rest_of(connection)


def open_files(node):
    return len(os.listdir(f"/proc/{node.process.pid}/fd"))


class Requests(unittest.TestCase):
    def setUp(self):
        self.node = Node(self).start().wait_ready()

    def test_the_page_is_its_files_and_names_no_others(self):
        folder = ROOT / "server/shell/http/page"
        for file in folder.iterdir():
            text = file.read_text(encoding="utf-8")
            self.assertEqual(self.node.get(f"/{file.name}"), (200, text))
            for name in re.findall(r'(?:src=|stylesheet" href=|from )"([^"]+)"', text):
                self.assertTrue((folder / name).exists(), name)
        self.assertEqual(self.node.get("/?from=mail"), self.node.get("/index.html"))
        for path in ("/nothing", "/../data/identity", "//", "/%3Cb%3E"):
            self.assertEqual(self.node.get(path), self.node.get("/missing"))
        self.assertEqual(self.node.get("/missing")[0], 404)

    def test_head_has_the_headers_and_no_body(self):
        for path in (b"/", b"/metrics", b"/missing"):
            answer = exchange(self, self.node, b"HEAD %s HTTP/1.0\r\n\r\n" % path)
            self.assertTrue(answer.endswith(b"\r\n\r\n"), answer)
            for header in (b"Cache-Control: no-store", b"X-Content-Type-Options: nosniff",
                           b"Content-Security-Policy: default-src 'none'"):
                self.assertIn(header, answer)

    def test_bad_requests_are_refused_and_not_logged(self):
        lines = self.node.log().count("\n")
        post = b"POST /live HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9999999999\r\n\r\n"
        self.assertRegex(exchange(self, self.node, post), rb"(?s)^HTTP/1.1 405 .*Allow: GET, HEAD")
        for request in (b"GET /live HTTP/1.1\r\nCookie: " + b"x" * 40_000 + b"\r\n\r\n",
                        b"GET /" + b"x" * 40_000, b"*1\r\n$4\r\nPING\r\n", b"\xff \xfe\r\n\r\n"):
            for _ in range(20):
                self.assertRegex(exchange(self, self.node, request), rb"^(HTTP/1.1 [45]|\Z)")
        self.assertEqual(self.node.get("/live"), (200, "live\n"))
        self.assertEqual(self.node.stop(), 0)
        self.assertLess(self.node.log().count("\n"), lines + 20)

    def test_foreign_host_names_are_refused_on_loopback(self):
        for host in ("localhost", "LocalHost.:9121", "db.localhost", "127.0.0.1:1", "[::1]:9121"):
            self.assertEqual(get(self.node.http_port, "/metrics", host)[0], 200, host)
        for host in ("site.example", "localhost.example:9121", "127.0.0.1.example", "[", ":"):
            self.assertEqual(get(self.node.http_port, "/metrics", host)[0], 403, host)

    def test_idle_connections_are_bounded_and_lock_nobody_out(self):
        before = open_files(self.node)
        idle = [connect(self, self.node) for _ in range(200)]
        self.assertEqual(self.node.get("/live")[0], 200)
        self.assertEqual(rest_of(idle[0]), b"")
        self.assertLessEqual(open_files(self.node), before + 36)
        self.assertEqual(self.node.stop(), 0)


class Start(unittest.TestCase):
    def test_a_port_in_use_is_named(self):
        node = Node(self)
        with socket.create_server(("127.0.0.1", node.http_port)):
            self.assertEqual(node.start().process.wait(60), 1)
        self.assertIn(f"metrics-bind: cannot listen on 127.0.0.1:{node.http_port}: address already",
                      node.log())

    def test_only_loopback_by_default_and_nothing_without_the_option(self):
        def listening(node):
            folder = f"/proc/{node.process.pid}"
            files = {os.path.realpath(f"{folder}/fd/{fd}") for fd in os.listdir(f"{folder}/fd")}
            with open(f"{folder}/net/tcp") as table:
                rows = [line.split() for line in table]
            return {row[1] for row in rows
                    if row[3] == "0A" and f"{folder}/fd/socket:[{row[9]}]" in files}

        node = Node(self).start().wait_ready()
        self.assertEqual(listening(node),
                         {f"0100007F:{port:04X}" for port in (node.port, node.http_port)})
        node = Node(self)
        node.http_port = 0
        node.start()
        eventually(lambda: node.command("PING").body == b"PONG", "it answers")
        self.assertEqual(listening(node), {f"0100007F:{node.port:04X}"})


class SlowClients(unittest.TestCase):
    def test_a_request_that_never_ends_is_cut_off(self):
        node = Node(self).start().wait_ready()
        connection = connect(self, node)
        connection.sendall(b"GET /live HTTP/1.1\r\nHost: ")

        def cut_off():
            try:
                connection.sendall(b"x")
            except ConnectionError:
                return True
            return False

        eventually(cut_off, "the connection is closed", timeout_s=30)


if __name__ == "__main__":
    unittest.main()
