"""The archive at a real S3 server on loopback: SeaweedFS, whose program `weed` is looked for in the
folders of KVORUM_PEERS and PATH. KVORUM_SERVER and KVORUM_WAL name our programs."""

import contextlib
import json
import os
import re
import secrets
import select
import shutil
import socket
import socketserver
import subprocess
import sys
import threading
import unittest
from pathlib import Path
from unittest import mock

from integration.archive.archive_test import Archives
from integration.persistence.lost_records_test import Node, Region, wait_for, wal_tool

from harness.processes import spawn
from harness.servers import free_port

SKIPPED = 77
WEED = shutil.which("weed", path=os.pathsep.join(
    filter(None, [*os.environ.get("KVORUM_PEERS", "").split(":"), *os.get_exec_path()])))
LOCATION = "s3:bucket/shop"
ACCESS_KEY = "kvorum-test"
SECRET_KEY = secrets.token_hex(20)
PATIENCE_S = 120


def rclone(*words: str, given: bytes = b"") -> "subprocess.CompletedProcess[bytes]":
    return subprocess.run(["rclone", "--retries=1", "--low-level-retries=1", *words], input=given,
                          capture_output=True, timeout=PATIENCE_S)


class Seaweed:
    """One process with the master, a volume server, the filer and the S3 gateway."""

    def __init__(self, directory: Path) -> None:
        self._directory = directory
        self._ports = {part: (free_port(), free_port())
                       for part in ("master", "volume", "filer", "s3")}
        self._process: subprocess.Popen[bytes] | None = None
        self.port = self._ports["s3"][0]
        directory.mkdir()
        (directory / "keys.json").write_text(json.dumps({"identities": [{
            "name": "kvorum", "actions": ["Admin", "Read", "Write", "List"],
            "credentials": [{"accessKey": ACCESS_KEY, "secretKey": SECRET_KEY}]}]}))

    def start(self) -> None:
        """Returns when the bucket takes an object and gives it back."""
        command = [WEED, "-logtostderr", "server", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1",
                   "-master.telemetry=false", "-master.telemetry.url=", "-master.peers=none",
                   "-volume.max=100", "-volume.minFreeSpace=0", "-filer.localSocket=filer.sock",
                   "-s3", "-s3.config=keys.json", "-s3.iam=false", "-s3.port.iceberg=0",
                   "-s3.localSocket=s3.sock"]
        for part, (http, grpc) in self._ports.items():
            command += [f"-{part}.port={http}", f"-{part}.port.grpc={grpc}"]
        with open(self._directory / "log", "ab") as log:
            self._process = spawn(command, cwd=self._directory, stdin=subprocess.DEVNULL,
                                  stdout=log, stderr=log, env={"HOME": str(self._directory)})
        wait_for(self._serves, "the S3 server serves", PATIENCE_S)

    def _serves(self) -> bool:
        if self._process is None or self._process.poll() is not None:
            raise AssertionError("weed has ended: " + (self._directory / "log").read_text()[-2000:])
        socket.create_connection(("127.0.0.1", self.port)).close()
        probe = secrets.token_bytes(4096)
        for words in (("rcat", "s3:bucket/probe"), ("cat", "s3:bucket/probe")):
            result = rclone(*words, given=probe)
            if result.returncode != 0:
                raise ConnectionError(result.stderr.decode())
        return result.stdout == probe

    def kill(self) -> None:
        if self._process is not None:
            self._process.kill()
            self._process.wait()
        # No flag moves these sockets.
        for part, (_, grpc) in self._ports.items():
            Path(f"/tmp/seaweedfs-{part}-grpc-{grpc}.sock").unlink(missing_ok=True)


class Relay(socketserver.ThreadingTCPServer):
    """Passes connections on to the store. It sees the uploads, so it can kill the store when that
    has been sent exactly half of one."""

    daemon_threads = True
    request_queue_size = 128  # a restore fetches many objects at once
    UPLOAD = re.compile(rb"PUT \S*/(log|snap)-\S* HTTP/1.1\r\n.*?Content-Length: (\d+)\r\n"
                        rb"(?:[^\r]+\r\n)*\r\n", re.DOTALL)

    def __init__(self, store: Seaweed) -> None:
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self._store = store
        self._fatal_kind: bytes | None = None
        self.has_killed = threading.Event()

    def kill_store_in_next(self, kind: bytes) -> None:
        """`kind` is how the object's name begins: log or snap."""
        self.has_killed.clear()
        self._fatal_kind = kind

    def finish_request(self, request: socket.socket, _: object) -> None:  # type: ignore[override]
        with contextlib.suppress(OSError), \
                socket.create_connection(("127.0.0.1", self._store.port)) as store:
            self._pass_on(request, store)

    def _pass_on(self, client: socket.socket, store: socket.socket) -> None:
        left = None  # the bytes that the store gets before it is killed
        while True:
            source = select.select([client, store], [], [])[0][0]
            data = source.recv(1 << 16)
            if not data:
                return
            if source is store:
                client.sendall(data)
                continue
            upload = self.UPLOAD.match(data)  # rclone sends a request's head in one piece
            if upload and upload[1] == self._fatal_kind:
                self._fatal_kind = None
                left = upload.end() + int(upload[2]) // 2
            store.sendall(data[:left])
            if left is not None and (left := left - len(data)) <= 0:
                self._store.kill()
                self.has_killed.set()
                return


class S3(Archives):
    TIMEOUT_SECONDS = 900

    def setUp(self) -> None:
        super().setUp()
        self.store = Seaweed(self.root / "seaweed")
        self.addCleanup(self.store.kill)
        self.relay = self.enterContext(Relay(self.store))
        threading.Thread(target=self.relay.serve_forever).start()
        self.addCleanup(self.relay.shutdown)
        self.define_remote()
        self.store.start()

    def define_remote(self) -> None:
        """The user's own remotes and AWS settings stay out of the test."""
        environment = {name: value for name, value in os.environ.items()
                       if not name.startswith(("AWS_", "RCLONE_"))}
        remote = {"TYPE": "s3", "PROVIDER": "SeaweedFS", "ENV_AUTH": "false",
                  "ENDPOINT": f"http://127.0.0.1:{self.relay.server_address[1]}",
                  "ACCESS_KEY_ID": ACCESS_KEY, "SECRET_ACCESS_KEY": SECRET_KEY}
        environment |= {f"RCLONE_CONFIG_S3_{name}": value for name, value in remote.items()}
        environment["RCLONE_CONFIG"] = os.devnull
        self.enterContext(mock.patch.dict(os.environ, environment, clear=True))

    def begin(self, location: str, count: int, *flags: str, prefix: str = "") -> Region:
        self.cluster: Region = super().begin(location, count, *flags, prefix=prefix)
        return self.cluster

    def archive_info(self) -> dict[str, str]:
        return self.cluster.leader().info("archive")

    def wait_until_archived(self) -> None:
        """Waits for the records that are committed now, so it also ends under load."""
        lsn = int(self.cluster.leader().info("quorum")["commit_lsn"])

        def archived() -> bool:
            info = self.archive_info()
            return info["archive_state"] == "current" and int(info["archive_lsn"]) >= lsn

        wait_for(archived, f"lsn {lsn} is archived", PATIENCE_S)

    def expect_no_secret(self, node: Node, secret: str) -> None:
        shown = [node.ask("CONFIG", "GET", "*"), node.ask("INFO", "everything"), node.log()]
        self.assertNotIn(secret, repr(shown))
        for path in (self.root / node.name).rglob("*"):
            with contextlib.suppress(FileNotFoundError, IsADirectoryError):
                self.assertFalse(secret.encode() in path.read_bytes(), path)

    def outlive_the_store(self) -> None:
        self.assertTrue(self.relay.has_killed.wait(PATIENCE_S), "the upload has not begun")
        wait_for(lambda: self.archive_info().get("archive_trouble"), "it notices", PATIENCE_S)
        keys = self.keys(self.cluster.leader())
        wait_for(lambda: self.keys(self.cluster.leader()) > keys + 50, "writes go on")
        self.store.start()
        self.wait_until_archived()

    def snapshots(self) -> set[bytes]:
        listed = rclone("lsf", "--recursive", "--files-only", "--include=snap-*", LOCATION)
        self.assertEqual(listed.returncode, 0, listed.stderr)
        return set(listed.stdout.splitlines())

    def kill_the_store_in_uploads(self) -> None:
        # lose_everything() counts the keys at the writer's 200th, so the ballast comes later.
        wait_for(lambda: self.keys(self.cluster.leader()) > 210, "the writer has begun")
        self.relay.kill_store_in_next(b"log")
        self.outlive_the_store()

        # A log of twice snapshot-wal-size asks for a snapshot. Half of this one is more than the
        # sockets buffer, so the store has begun to write it.
        earlier = self.snapshots()
        self.relay.kill_store_in_next(b"snap")
        for piece in range(32):
            wait_for(lambda: [self.cluster.leader().ask("HSET", "ballast", piece,
                                                        secrets.token_hex(1 << 19))], "it writes")
        for node in self.cluster.nodes:
            node.ask("CONFIG", "SET", "snapshot-wal-size", "12mb")
        self.outlive_the_store()
        wait_for(lambda: self.snapshots() - earlier, "the snapshot is uploaded again", PATIENCE_S)
        wait_for(lambda: [self.cluster.leader().ask("DEL", "ballast")], "it writes")
        self.wait_until_archived()

    def test_a_destroyed_cluster_comes_back_from_a_store_that_was_killed_in_uploads(self) -> None:
        cluster = self.lose_everything(LOCATION, self.kill_the_store_in_uploads)
        keys = self.restored(LOCATION, "by-the-tool")
        cluster.add_flags("--restore-from", LOCATION)
        cluster.start()
        for node in cluster.nodes:
            self.assertEqual(self.keys(node), keys, node.name)
            self.expect_no_secret(node, SECRET_KEY)
        self.assertEqual(cluster.leader().ask("EXISTS", *range(keys)), keys)
        self.write(cluster.leader(), "new")
        self.wait_until_archived()
        self.assertEqual(self.restored(LOCATION, "second-history"), keys + 50)

    def test_wrong_keys_are_named_as_the_trouble_and_never_shown(self) -> None:
        for name in ("ACCESS_KEY_ID", "SECRET_ACCESS_KEY"):
            wrong = secrets.token_hex(20)
            with self.subTest(name), \
                    mock.patch.dict(os.environ, {f"RCLONE_CONFIG_S3_{name}": wrong}):
                node, = self.begin(LOCATION, 1, prefix=f"{name}-").nodes
                self.write(node)
                trouble = wait_for(lambda: self.archive_info().get("archive_trouble"), "it notices")
                self.assertEqual(self.archive_info()["archive_state"], "failing")
                tool = wal_tool("stats", LOCATION)
                self.assertNotEqual(tool.returncode, 0)
                node.wait_for_line("the credentials are refused")
                for text in (trouble, tool.stdout):
                    self.assertIn("the credentials are refused", text)
                for secret in (wrong, SECRET_KEY):
                    self.expect_no_secret(node, secret)
                    self.assertNotIn(secret, tool.stdout)
                node.stop()


if __name__ == "__main__":
    if WEED is None:
        print("SeaweedFS's program `weed` is in no folder of KVORUM_PEERS or PATH; "
              "see docs/internals/contributing.md")
        sys.exit(SKIPPED)
    unittest.main()
