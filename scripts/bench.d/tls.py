"""GET and SET over TLS, beside the reference server and beside Valkey."""

import contextlib
import os
import shutil
import subprocess
from pathlib import Path
from typing import Iterator, List

from report import Row
from sections import Bench, throughput
from servers import REDIS_FLAGS, BenchError, Server, free_port

CERTIFICATES_SCRIPT = Path(__file__).resolve().parent.parent / "certificates"
GOALS = ((1, 1.0), (16, 1.2))  # by the length of the pipeline


def valkey_template(durability: str) -> str:
    folders = ":".join(filter(None, (os.environ.get(name) for name in ("KVORUM_PEERS", "PATH"))))
    program = shutil.which("valkey-server", path=folders)
    if program is None:
        raise BenchError("valkey-server is neither in a folder of KVORUM_PEERS nor on PATH")
    return (f"'{program}' --port {{port}} --bind 127.0.0.1 --dir '{{data_dir}}' --save '' "
            f"--auto-aof-rewrite-percentage 0 {' '.join(REDIS_FLAGS[durability])}")


@contextlib.contextmanager
def running(bench: Bench, name: str, template: str, durability: str) -> Iterator[List[Server]]:
    """The subject and this other server, filled. Loads use their TLS ports."""
    files = bench.workspace.path / "tls"
    subprocess.run([CERTIFICATES_SCRIPT, "--dir", files], check=True, stdout=subprocess.DEVNULL)
    pair = [Server(bench.workspace, *each, bench.build_dir)
            for each in ((bench.names[0], bench.templates[0]), (name, template))]
    try:
        for server in pair:
            server.tls_port = free_port()
            server.more_flags = ["--tls-port", str(server.tls_port), "--tls-auth-clients", "no",
                                 "--tls-cert-file", str(files / "node.crt"),
                                 "--tls-key-file", str(files / "node.key")]
            server.start(durability)
        bench.fill(pair, bench.scale.keys)
        yield pair
    finally:
        for server in pair:
            server.stop()
            server.remove_data()


def tls(bench: Bench) -> List[Row]:
    """As without TLS: GET from servers that sync nothing, SET with a sync before each reply."""
    rows = []
    for workload, durability in (("get", "none"), ("set", "always")):
        for name, template in (("valkey", valkey_template(durability)),
                               (bench.names[1], bench.templates[1])):
            section = f"tls, beside {name}"
            with running(bench, name, template, durability) as pair:
                rows += [throughput(bench, pair, section, workload, *goal)[0] for goal in GOALS]
    return sorted(rows, key=lambda row: row.section, reverse=True)
