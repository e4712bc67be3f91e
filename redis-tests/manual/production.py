"""Three nodes on loopback with the users and TLS settings of installation.md's production node."""

import json
import re
import shlex
import ssl
import subprocess
import tomllib
from contextlib import ExitStack
from pathlib import Path
from typing import Any, Dict, Tuple

from harness.cluster import StartedCluster
from manual.pages import DOCS, block_with, program_folder


def settings() -> Dict[str, Any]:
    """With other passwords and another secret than the placeholders, which the server refuses."""
    text = block_with("operate/installation.md", "toml", "[users]")
    return tomllib.loads(text.replace("replace-", "own-"))


def rules_of(user: str) -> str:
    (rules,) = [each for each in settings()["users"]["user"] if each.startswith(f"{user} ")]
    return rules.removeprefix(user)


def password_of(user: str) -> str:
    return re.findall(r" >(\S+)", rules_of(user))[0]


def configuration(folder: Path) -> str:
    """StartedCluster adds the ids, addresses and data directories."""
    page = settings()
    lines = ["[node]", 'bind = ["127.0.0.1"]', "port = 0"]
    for section in ("cluster", "users", "tls"):
        lines.append(f"[{section}]")
        for key, value in page[section].items():
            if key not in ("id", "peers", "port"):
                lines.append(f"{key} = {json.dumps(value)}")
    return "\n".join(lines).replace("/etc/kvorum/tls", str(folder))


def start_cluster(server_command: str, cleanup: ExitStack) -> Tuple[StartedCluster, Path]:
    """Also returns a folder for programs, with a client certificate for the name `shop`."""
    folder = cleanup.enter_context(program_folder())
    script = DOCS.parent / "scripts/certificates"
    subprocess.run([script, "--dir", folder, "--client", "shop"], check=True, capture_output=True)
    tls = ssl.create_default_context(cafile=folder / "ca.crt")
    tls.check_hostname = False
    tls.load_cert_chain(
        (folder / "shop.crt").rename(folder / "client.crt"),
        (folder / "shop.key").rename(folder / "client.key"),
    )
    file = folder / "kvorum.toml"
    file.write_text(configuration(folder))
    command = f"{server_command.replace('--port', '--tls-port')} --config {shlex.quote(str(file))}"
    cluster = StartedCluster(command, tls=tls, user="admin", password=password_of("admin"))
    cleanup.callback(cluster.end)
    return cluster, folder
