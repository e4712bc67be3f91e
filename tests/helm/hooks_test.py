"""Runs the chart's Jobs without Kubernetes, with the programs in KVORUM_PROGRAMS."""

import base64
import contextlib
import os
import re
import select
import shutil
import signal
import socket
import socketserver
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from pathlib import Path

from chart_test import ROOT, SKIPPED, Rendered, annotation

PROGRAMS = Path(os.environ.get("KVORUM_PROGRAMS", ROOT / "build/release")).resolve()
RESTART = {"podAnnotations": {"restart": "now"}}
TLS = {"secretName": "certificate"}
# Each Job that asks about the members, and the one that then acts.
ACTS = {"members": "resize", "rollback": "revert"}


def with_acting_jobs(*cases):
    return [*cases, *((ACTS[name], *rest) for name, *rest in cases)]


def write_certificate(folder):
    subprocess.run([ROOT / "scripts/certificates", "--dir", folder, "kvorum.ns.svc"],
                   capture_output=True, check=True)
    for suffix in ("crt", "key"):
        (folder / f"node.{suffix}").rename(folder / f"tls.{suffix}")


def environment(container, installed, deleted=None):
    """`installed` has the values of the running release, or is None if there is none."""
    maps = [] if installed is None else Rendered(installed).all("ConfigMap")
    data = {each["metadata"]["name"]: each["data"] for each in maps
            if not annotation(each, "helm.sh/hook")}
    data.pop(deleted, None)
    variables = {}
    for each in container.get("env", []):
        if "value" in each:
            variables[each["name"]] = each["value"]
        elif "secretKeyRef" in each["valueFrom"]:
            variables[each["name"]] = "password"
        elif (source := each["valueFrom"]["configMapKeyRef"])["name"] in data:
            variables[each["name"]] = data[source["name"]][source["key"]]
    return variables


class WrongPassword(socketserver.BaseRequestHandler):
    def handle(self):
        self.request.recv(1024)
        self.request.sendall(b"-WRONGPASS invalid username-password pair\r\n")


class Hooks(unittest.TestCase):
    def reserve_port(self):
        """The port refuses connections until a server takes it."""
        holder = self.enterContext(socket.socket())
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        holder.bind(("127.0.0.1", 0))
        return holder.getsockname()[1]

    @contextlib.contextmanager
    def job(self, name, values, installed, more_users=b"", ports=None, leaving=None, deleted=None):
        """Yields the result. Paths lead into self.folder, and nodes' addresses to unused ports."""
        self.folder = folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        chart = Rendered({"hookTimeoutSeconds": 1, **values})
        for each in ("run/kvorum/options", "run/kvorum/users", "tmp", "data"):
            (folder / each).mkdir(parents=True)
        users = chart.one("Secret", "kvorum-new-users")["data"]["aclfile"]
        (folder / "run/kvorum/users/aclfile").write_bytes(base64.b64decode(users) + more_users)
        (folder / "rclone").write_text(f"#!/bin/sh\ntouch {folder}/rclone-ran\n")
        (folder / "rclone").chmod(0o755)
        if values.get("tls") == TLS:
            write_certificate(folder / "run/kvorum/tls")
        (container,) = chart.job(name)["spec"]["containers"]
        variables = environment(container, installed, deleted)
        ports = {number: self.reserve_port() for number in "123"} | (ports or {})

        def local(word):
            word = re.sub(r"\$\$|\$\((\w+)\)", lambda m: variables[m[1]] if m[1] else "$", word)
            word = re.sub(r"(^|=)(/(run|tmp|data)/)", rf"\1{folder}\2", word)
            return re.sub(r"\b(\d)=[^,]+:\d+", lambda m: f"{m[1]}=127.0.0.1:{ports[m[1]]}", word)

        if "INSTALLED_PEERS" in variables:
            variables["INSTALLED_PEERS"] = local(variables["INSTALLED_PEERS"])
            if name != "settings":
                (folder / "run/kvorum/options/peers").write_text(variables["INSTALLED_PEERS"])
        if leaving:
            (folder / "run/kvorum/options/peers").write_text(local(leaving))
        command = list(map(local, container["command"] + container["args"]))
        if name == "settings":
            port = "--tls-port" if "--port=0" in command else "--port"
            command += [f"{port}={ports['1']}", "--metrics-port=0", f"--pidfile={folder}/pid"]
        path = f"{folder}:{PROGRAMS}:{os.environ['PATH']}"
        try:
            yield subprocess.run(command, env={**variables, "PATH": path}, cwd=folder, timeout=60,
                                 stdin=subprocess.DEVNULL, capture_output=True, text=True)
        finally:
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                os.kill(int((folder / "pid").read_text()), signal.SIGKILL)

    def start_cluster(self):
        """Returns the ports and the processes of three nodes, by their ids."""
        ports, nodes = {number: self.reserve_port() for number in "123"}, {}
        peers = ",".join(f"{number}=127.0.0.1:{port}" for number, port in ports.items())
        for number, port in ports.items():
            folder = self.enterContext(tempfile.TemporaryDirectory())
            nodes[number] = self.enterContext(subprocess.Popen(
                [PROGRAMS / "kvorum-server", f"--id={number}", f"--port={port}", f"--peers={peers}",
                 "--bind=127.0.0.1", "--cluster-secret=secret", "--members-follow-peers=yes",
                 "--cluster-id=test", f"--data-dir={folder}/data"],
                cwd=folder, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
            self.addCleanup(nodes[number].kill)
        self.wait_for_members(ports, "123")
        return ports, nodes

    def wait_for_members(self, ports, numbers):
        peers = ",".join(f"{number}=127.0.0.1:{ports[number]}" for number in numbers)
        result = subprocess.run([PROGRAMS / "kvorum-ctl", "check", "--timeout", "30", peers],
                                capture_output=True, text=True)
        self.assertEqual(result.returncode, 0, result.stderr)

    def test_the_members_change_only_in_the_job_that_acts(self):
        for asks, acts in ACTS.items():
            ports, _ = self.start_cluster()
            for name, members in ((asks, "123"), (acts, "12")):
                values = {"replicas": 2, "hookTimeoutSeconds": 40}
                with self.job(name, values, {}, ports=ports) as result:
                    self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
                    self.assertIn("plan: MEMBER REMOVE 3", result.stdout)
                self.wait_for_members(ports, members)

    def test_a_node_that_is_down_stops_restarts_when_asking_and_nothing_else(self):
        ports, nodes = self.start_cluster()
        nodes["1"].kill()
        nodes["1"].wait()
        # The Job that acts returns once the two others have a leader.
        with self.job("resize", {"hookTimeoutSeconds": 30}, {}, ports=ports) as result:
            self.assertIn("the members are 1=", result.stdout)
        for values, status in ((RESTART, 1), ({}, 0)):
            patient = {**values, "hookTimeoutSeconds": 5}
            with self.job("members", patient, {}, ports=ports) as result:
                self.assertIn("the members would be 1=", result.stdout)
                # An upgrade that restarts no pod does not wait until restarts are safe.
                self.assertEqual("would leave no majority" in result.stdout, values == RESTART)
                self.assertEqual(result.returncode, status)

    def test_the_shrink_job_makes_a_dry_run(self):
        ports, _ = self.start_cluster()
        for name, is_dry in (("shrink", True), ("drain", False)):
            with self.job(name, {}, {}, ports=ports, leaving="1=kvorum-shard2-1:6379") as result:
                self.assertEqual(result.returncode, 0, result.stderr)
                self.assertEqual("dry run" in result.stdout, is_dry)

    def test_bad_settings_and_users_are_refused(self):
        for values, reason in (
            ({"settings": {"maxmemory": "1Gi"}}, "must be a memory value"),
            ({"settings": {"max-memory": "1gb"}}, "max-memory"),
            ({"settings": {"maxmemory": "2gb"}}, "too small"),
            ({"settings": {"write-quorum": 4}}, "3 nodes"),
            ({"resources": {"limits": {"memory": "512m"}}}, "too small"),
            ({"settings": {"rename-command": ["MEMBER", ""]}}, "unknown command"),
            ({"users": ["shop on +@al"]}, "cannot read the users"),
            ({"tls": {"secretName": "missing", "mode": "accept"}}, "/tls/"),
        ):
            with self.subTest(values), self.job("settings", values, {}) as result:
                self.assertEqual(result.returncode, 1)
                self.assertIn(reason, result.stderr)

    def test_users_must_leave_the_hooks_their_login(self):
        for rules, status in ((b"off", 1), (b"on >other +@all", 1), (b"on >password +@read", 1),
                              (b"on >password ~* +@all", 0)):
            with self.job("settings", RESTART, {}, b"user default " + rules) as result:
                self.assertEqual(result.returncode, status, (rules, result.stderr))
                self.assertEqual("the chart needs" in result.stderr, status == 1, result.stderr)

    def test_good_settings_pass_and_contact_nobody(self):
        other = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        host, port = other.getsockname()
        region = {"region-name": "a", "region-secret": "s", "region-sources": f"{host}:{port}"}
        for values in (
            {"shards": 2, "users": ["shop on >password"], "settings": {"write-quorum": 3}},
            {"settings": {"maxmemory": "1gb"}, "resources": {"limits": {"memory": "1.5Gi"}}},
            {"tls": TLS, "shards": 1},
            {"replicas": 1, "archive": {"location": "s3:new", "restoreFrom": "s3:old"}},
            {"replicas": 1, "settings": {"replicaof": [host, port]}},
            {"replicas": 1, "settings": region},
        ):
            with self.subTest(values), self.job("settings", values, {}) as result:
                self.assertEqual(result.returncode, 0, result.stderr)
                self.assertTrue((self.folder / "pid").exists())
                time.sleep(1)  # Longer than an election.
                self.assertEqual(select.select([other], [], [], 0)[0], [])
                self.assertFalse((self.folder / "rclone-ran").exists())

    def test_settings_are_checked_only_before_restarts(self):
        values = {"settings": {"maxmemory": "1Gi"}}
        for installed in (None, values):
            with self.job("settings", values, installed) as result:
                self.assertEqual((result.returncode, result.stdout), (0, "no pod will restart\n"))

    def test_a_deleted_list_of_peers_turns_no_check_off(self):
        for name, reason in (("settings", "must be a memory value"), ("members", "could not ask")):
            values = {"settings": {"maxmemory": "1Gi"}}
            with self.subTest(name), self.job(name, values, {}, deleted="kvorum-peers") as result:
                self.assertEqual(result.returncode, 1)
                self.assertIn(reason, result.stdout + result.stderr)

    def test_a_rollback_skips_a_stage_of_tls_only_if_the_cluster_is_down(self):
        running, _ = self.start_cluster()
        for mode, ports, status in (
            ("accept", running, 0), ("peers", running, 1), ("peers", None, 0),
        ):
            installed = {"tls": {**TLS, "mode": mode}}
            with self.subTest((mode, ports)), self.job(
                    "rollback", {}, installed, ports=ports) as result:
                self.assertEqual(result.returncode, status, result.stdout + result.stderr)
                self.assertEqual("one stage at a time" in result.stdout, status == 1)

    def test_no_answer_refuses_only_an_upgrade_that_restarts_pods(self):
        for name, values, installed, status in with_acting_jobs(
            ("members", RESTART, {}, 1),
            ("members", RESTART, None, 0),
            ("members", {**RESTART, "checks": {"restarts": False}}, {}, 0),
            ("members", {"service": {"annotations": {"a": "b"}}}, {}, 0),
            ("rollback", RESTART, {}, 0),
        ):
            with self.subTest((name, values)), self.job(name, values, installed) as result:
                self.assertIn("no leader answers", result.stdout)
                self.assertEqual(result.returncode, status)

    def test_a_rollback_that_could_not_ask_restarts_no_pod(self):
        server = self.enterContext(socketserver.TCPServer(("127.0.0.1", 0), WrongPassword))
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        ports = {"2": server.server_address[1]}
        for name, values, status in with_acting_jobs(
            ("rollback", RESTART, 1), ("rollback", {}, 0),
            ("members", {**RESTART, "checks": {"restarts": False}}, 0),
        ):
            with self.subTest((name, values)), self.job(name, values, {}, ports=ports) as result:
                self.assertIn("WRONGPASS", result.stdout)
                self.assertEqual(result.returncode, status)

    def test_only_a_repair_that_removes_no_node_needs_no_leader(self):
        one = {"replicas": 1}
        for name, values, installed, status in with_acting_jobs(
            ("rollback", {}, one, 0), ("members", {"checks": {"restarts": False}}, one, 0),
            ("rollback", one, {}, 1), ("members", {}, one, 1),
        ):
            with self.subTest((name, values)), self.job(name, values, installed) as result:
                self.assertEqual(result.returncode, status, result.stdout + result.stderr)

    def test_a_failure_of_kvorum_ctl_fails_the_job(self):
        script = ROOT / "packaging/helm/kvorum/files/members.sh"
        result = subprocess.run(["/bin/bash", script, "members"], env={"PATH": str(PROGRAMS)},
                                capture_output=True)
        self.assertEqual(result.returncode, 2)


if __name__ == "__main__":
    if not shutil.which("helm"):
        print("there is no helm in PATH")
        sys.exit(SKIPPED)
    unittest.main()
