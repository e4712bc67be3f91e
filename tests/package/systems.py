"""Bare Debian systems, each a directory and a network namespace, and the switch between them."""

import contextlib
import ctypes
import functools
import os
import platform
import shutil
import subprocess
import tempfile
from pathlib import Path

from common import run, work

ENVIRONMENT = ["PATH=/usr/sbin:/usr/bin:/sbin:/bin", "DEBIAN_FRONTEND=noninteractive"]
CLONE_NEWNET = 0x40000000


@functools.cache
def bare_system():
    if "KVORUM_BARE_SYSTEM" in os.environ:
        return Path(os.environ["KVORUM_BARE_SYSTEM"]).resolve()
    # A package needs the libraries of the release on which it was built.
    release = platform.freedesktop_os_release()["VERSION_CODENAME"]
    mirrors = run("apt-get", "indextargets", "--format", "$(REPO_URI)", "Created-By: Packages",
                  "Label: Debian", f"Codename: {release}").split()
    assert mirrors, f"apt knows no mirror of Debian {release}: run apt-get update"
    run("debootstrap", "--variant=minbase", release, work() / "bare", mirrors[0])
    return work() / "bare"


def new_network():
    """The prefix of commands that run in a new network namespace."""
    descriptor, path = tempfile.mkstemp(prefix="net-", dir=work())
    os.close(descriptor)
    run("unshare", f"--net={path}", "ip", "link", "set", "lo", "up")
    return ["nsenter", f"--net={path}"]


@contextlib.contextmanager
def within(network):
    """Sockets and processes that this thread makes meanwhile stay in that network."""
    def enter(file):
        if ctypes.CDLL(None, use_errno=True).setns(file.fileno(), CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), "setns")

    with open("/proc/thread-self/ns/net") as own, open(network[1].partition("=")[2]) as other:
        enter(other)
        try:
            yield
        finally:
            enter(own)


class Switch:
    """10.0.0.0/24, which has no way out. Clients run here, at 10.0.0.254."""

    def __init__(self):
        self.enter = new_network()
        self._ports = 0
        self._ip("link", "add", "switch", "up", "type", "bridge")
        self._ip("address", "add", "10.0.0.254/24", "dev", "switch")

    def connect(self, system, address):
        """Gives the system a new network namespace, in place of any that it had."""
        if system.network:
            run(*system.network, "ip", "link", "delete", "eth0")
        system.network, system.address = new_network(), address
        self._ports += 1
        # A hardware address that goes with the address, so that no neighbour has a stale one.
        hardware = f"02:00:00:00:00:{int(address.rpartition('.')[2]):02x}"
        self._ip("link", "add", f"port{self._ports}", "master", "switch", "up", "type", "veth",
                 "peer", "eth0", "address", hardware, "netns", system.network[1].partition("=")[2])
        run(*system.network, "ip", "address", "add", f"{address}/24", "dev", "eth0")
        run(*system.network, "ip", "link", "set", "eth0", "up")

    def _ip(self, *words):
        run(*self.enter, "ip", *words)


class System:
    """An overlay over `lower`, which is the bare system by default."""

    def __init__(self, lower=None):
        directory = Path(tempfile.mkdtemp(prefix="system-", dir=work()))
        self.root, self.changes, scratch = (directory / name for name in ("root", "up", "work"))
        self.output = directory / "output"
        self.network, self.address = [], None
        for each in (self.root, self.changes, scratch):
            each.mkdir()
        layers = f"lowerdir={lower or bare_system()},upperdir={self.changes},workdir={scratch}"
        run("mount", "--types", "overlay", "--options", layers, "overlay", self.root)
        run("mount", "--types", "proc", "proc", self.path("/proc"))

    def path(self, inside):
        return self.root / inside.lstrip("/")

    def run(self, *command, **options):
        """As root, and in this machine's network, where apt finds its mirror."""
        return run("chroot", self.root, "env", "-i", *ENVIRONMENT, *command, **options)

    def start(self, user, command, variables=()):
        """In the background, and in the system's own network."""
        with self.output.open("a") as output:
            return subprocess.Popen(
                [*self.network, "chroot", f"--userspec={user}", self.root, "env", "-i",
                 *ENVIRONMENT, *variables, *command],
                stdin=subprocess.DEVNULL, stdout=output, stderr=output)

    def install(self, package, *others, line="apt install ./kvorum_*.deb"):
        shutil.copy(package, self.path("/tmp"))
        if not self.path("/usr/bin/kvorum-server").exists():
            self.run("apt-get", "update")
        self.run("sh", "-c", f'cd /tmp && {line.strip()} --yes "$@"', "sh", *others)
        self.path(f"/tmp/{package.name}").unlink()
