"""What an operator does with three nodes: writes their files, starts them, and asks them."""

import functools
import re
import shlex
import socket

from common import SOURCE, run, wait_for, work
from manual import INSTALLATION

CONFIGURATION = "/etc/kvorum/kvorum.toml"
SOCKET = "/run/kvorum/kvorum.sock"
PORT = 6379
SECRET = "own-cluster-secret"


def password_of(user):
    return f"own-{user}-password"


@functools.cache
def certificates():
    """The directory with the authority, and the files for nodes and for clients."""
    run(SOURCE / "scripts/certificates", "--dir", work() / "tls", "10.0.0.1", "10.0.0.2",
        "10.0.0.3")
    return work() / "tls"


def production_file():
    return INSTALLATION["[users]"]


def configure(system, node_id):
    """All that a system gets besides the package: one edited file, and the certificates."""
    system.path(CONFIGURATION).write_text(production_file())
    edit(system.path(CONFIGURATION), {"node": {"id": node_id}})
    for name in ("ca.crt", "node.crt", "node.key"):
        run("install", "-m", "640", certificates() / name, system.path("/etc/kvorum/tls"))


def tls_flags(directory):
    return ["--tls", "--cacert", f"{directory}/ca.crt", "--cert", f"{directory}/client.crt",
            "--key", f"{directory}/client.key"]


def login_flags(user):
    return ["--user", user, "--pass", password_of(user), "--no-auth-warning"]


def edit(path, settings):
    """Replaces each key's line or example in its section, or adds it."""
    head, *parts = re.split(r"^(?=\[)", path.read_text(), flags=re.MULTILINE)
    texts = {text[1:text.index("]")]: text for text in parts}
    for section, values in settings.items():
        text = texts.get(section, f"[{section}]\n")
        for key, value in values.items():
            line = f"{key} = {value}"
            text, found = re.subn(f"^#?{key} = .*", lambda _: line, text, 1, re.MULTILINE)
            text += "" if found else f"{line}\n"
        texts[section] = text
    path.write_text(head + "".join(texts.values()))


def start_as_the_unit_does(system):
    """The unit's command as the unit's user. Returns the process when it has said READY=1."""
    text = system.path("/usr/lib/systemd/system/kvorum.service").read_text()
    unit = dict(re.findall(r"^(\w+)=(.*)$", text, re.MULTILINE))
    path = system.path("/run/notify")
    path.unlink(missing_ok=True)
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
        manager.bind(str(path))
        path.chmod(0o666)
        manager.settimeout(60)
        process = system.start(f"{unit['User']}:{unit['Group']}", shlex.split(unit["ExecStart"]),
                               ["NOTIFY_SOCKET=/run/notify"])
        try:
            while b"READY=1" not in manager.recv(4096):
                pass
        except TimeoutError:
            raise AssertionError(f"not ready: {system.output.read_text()}") from None
    return process


class Operator:
    """Asks the nodes with redis-cli and these flags, from the switch."""

    def __init__(self, switch, systems, flags):
        self._switch, self._systems, self._flags = switch, systems, flags

    def ask(self, system, *command):
        options = ["-h", system.address, "-p", PORT, *self._flags]
        return run(*self._switch.enter, "redis-cli", *options, *command, check=False, timeout=60)

    def info(self, system):
        return dict(re.findall(r"^(\w+):(.*)$", self.ask(system, "INFO", "quorum"), re.MULTILINE))

    def wait_until_whole(self):
        """The leader, once every node votes and has all that was committed."""
        def leader():
            for system in self._systems:
                info = self.info(system)
                if info.get("node_role") == "leader" and info["reachable_voters"] == "3":
                    commits = [self.info(each).get("commit_lsn", -1) for each in self._systems]
                    if min(map(int, commits)) >= int(info["commit_lsn"]):
                        return system
            return None
        return wait_for("a leader with three voters", leader)
