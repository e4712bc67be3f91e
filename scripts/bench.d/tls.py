"""GET and SET over TLS."""

import subprocess
from pathlib import Path
from typing import Dict, List, Tuple

from report import Row
from sections import Bench, throughput
from servers import BenchError, Server, free_port

CERTIFICATES_SCRIPT = Path(__file__).resolve().parent.parent / "certificates"
GOALS = ((1, 1.0), (16, 1.2))  # by the length of the pipeline


def start_with_tls(bench: Bench, server: Server, durability: str) -> None:
    """Loads will use its TLS port."""
    files = bench.workspace.path / "tls"
    if not files.exists():
        subprocess.run([CERTIFICATES_SCRIPT, "--dir", files], check=True, stdout=subprocess.DEVNULL)
    plain = server.more_flags
    port = free_port()
    server.more_flags = [*plain, "--tls-port", str(port), "--tls-auth-clients", "no",
                         "--tls-cert-file", str(files / "node.crt"),
                         "--tls-key-file", str(files / "node.key")]
    try:
        server.start(durability)
    finally:
        server.more_flags = plain
    server.tls_port = port


def start_peers(bench: Bench, peers: List[Server],
                durability: str) -> Tuple[List[Server], Dict[str, str]]:
    """Returns those that have TLS, and why the others are left out. These run without it."""
    left_out = {}
    for peer in peers:
        try:
            start_with_tls(bench, peer, durability)
        except BenchError:
            peer.start(durability)
            left_out[peer.name] = "does not start with TLS"
    return [peer for peer in peers if peer.tls_port], left_out


def tls(bench: Bench) -> List[Row]:
    """As without TLS: GET from servers that sync nothing, SET with a sync before each reply."""
    rows = []
    for workload, durability in (("get", "none"), ("set", "always")):
        with bench.servers() as (ours, *others):
            start_with_tls(bench, ours, durability)
            peers, left_out = start_peers(bench, others, durability)
            bench.fill([ours, *peers], bench.scale.keys)
            rows += [throughput(bench, [ours, *peers], "tls", workload, *goal, left_out=left_out)[0]
                     for goal in GOALS]
    return rows
