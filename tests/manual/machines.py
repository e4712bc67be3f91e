"""Machines with the manual's addresses and paths, so that its examples run as they are written.
Each is a network and a mount namespace. Their network has no way out, and ends with the test."""

import contextlib
import glob
import itertools
import os
import shlex
import signal
import subprocess
import sys
import tty
from pathlib import Path

from pages import ROOT

PROGRAMS = Path(os.environ.get("KVORUM_PROGRAMS", ROOT / "build/release")).resolve()
SKIPPED = 77
UNSHARE = ["unshare", "--map-root-user", "--net", "--pid", "--mount-proc", "--kill-child"]
HOSTS = "127.0.0.1 localhost\n10.0.0.5 new\n10.0.0.6 old\n10.0.0.7 other\n"
# A machine has its own copy of these folders, with links to all entries but the named ones.
OWN_ENTRIES = {
    "etc": ["kvorum", "redis", "hosts"],
    "usr/local": ["sbin"],
    "usr/share": ["kvorum"],
    "var/backups": ["kvorum", "shop"],
    "var/lib": ["kvorum", "redis"],
    "var/log": ["kvorum", "redis"],
}
PASSED_ON = [f"{name}={value}" for name, value in os.environ.items()
             if name.endswith("SAN_OPTIONS") or name == "KVORUM_IO_THREADS"]
numbers = itertools.count()


def enter_own_namespaces():
    """Starts this program again as the first process of new namespaces."""
    if "KVORUM_IN_NAMESPACES" not in os.environ:
        if subprocess.run([*UNSHARE, "true"]).returncode != 0:
            print("the system allows no user namespaces")
            sys.exit(SKIPPED)
        os.environ["KVORUM_IN_NAMESPACES"] = "yes"
        os.execvp(UNSHARE[0], [*UNSHARE, sys.executable, "-B", *sys.argv])
    assert os.getpid() == 1
    subprocess.run("ip link add switch up type bridge".split(), check=True)


class Program:
    """One that runs in the background."""

    def __init__(self, command, log):
        self._log = log
        with log.open("w") as output:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output,
                                            stderr=output, start_new_session=True)

    def output(self):
        return self._log.read_text()

    def stop(self, number=signal.SIGTERM):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, number)
        self.process.wait(60)


class Machine:
    def __init__(self, address, root):
        assert os.getpid() == 1, "not in namespaces of its own"
        self.address, self._root, self.programs = address, root, []
        self._make_files()
        steps = [f"mount --rbind / {shlex.quote(str(root))}/run/real"]
        steps += [f"mount --rbind {shlex.quote(str(root / name))} /{name}"
                  for name in ("run", *OWN_ENTRIES)]
        steps.append("mount -o remount,bind,ro /run/real")
        self._holder = subprocess.Popen(
            ["unshare", "--net", "--mount", "sh", "-ec", ";".join([*steps, "echo", "exec cat"])],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert self._holder.stdout.readline(), "cannot mount the machine's folders"
        self._cable = f"cable{next(numbers)}"
        subprocess.run(f"ip link add {self._cable} up master switch type veth "
                       f"peer eth0 netns {self._holder.pid}".split(), check=True)
        self.run(f"ip link set lo up; ip link set eth0 up; ip address add {address}/24 dev eth0")

    def _make_files(self):
        for folder, own in OWN_ENTRIES.items():
            for name in own:
                if name != "hosts":
                    self.path(f"/{folder}/{name}").mkdir(parents=True)
            for entry in Path("/", folder).glob("*"):
                if entry.name not in own:
                    self.path(entry).symlink_to(f"/run/real{entry}")
        for folder in ("/run/real", "/run/kvorum", "/etc/kvorum/tls", "/home"):
            self.path(folder).mkdir(parents=True)
        self.write("/etc/hosts", HOSTS)
        self.path("/usr/share/kvorum/certificates").symlink_to(ROOT / "scripts/certificates")

    def path(self, name):
        """Where the test finds a file of this machine. Commands run in the home directory."""
        return self._root / Path("/home", name).relative_to("/")

    def write(self, name, text, mode=0o600):
        self.path(name).parent.mkdir(parents=True, exist_ok=True)
        self.path(name).write_text(text)
        self.path(name).chmod(mode)

    def _shell(self, script):
        return ["nsenter", f"--target={self._holder.pid}", "--net", "--mount", "env", "-i",
                f"HOME={self.path('.')}", f"PATH=/usr/local/sbin:{PROGRAMS}:/usr/sbin:/usr/bin",
                *PASSED_ON, "bash", "--norc", "-ec",
                f"cd; [ ! -e .variables ] || . ./.variables; set -a\n{script}"]

    def run(self, script, typed="", check=True):
        """What a terminal shows. Variables keep their values for later scripts. With `check`, no
        command may fail or get an error reply."""
        shell = self._shell(f"{script}\nexport -p >~/.saved; mv ~/.saved ~/.variables")
        screen, terminal = os.openpty()
        tty.setraw(terminal)
        with subprocess.Popen(["timeout", "120", *shell], stdin=subprocess.PIPE,
                              stdout=terminal, stderr=terminal) as process:
            os.close(terminal)
            process.stdin.write(typed.encode())
            process.stdin.close()
            shown = b""
            with contextlib.suppress(OSError):  # a terminal ends with EIO
                while piece := os.read(screen, 65536):
                    shown += piece
            os.close(screen)
        text = shown.decode(errors="replace").replace("\r", "")
        if check and (process.returncode != 0 or "(error)" in text):
            raise AssertionError(f"{script}\n{typed}\nended with {process.returncode}:\n{text}")
        return text

    def start(self, line):
        program = Program(self._shell(f"exec {line}"), self._root / f"output-{next(numbers)}")
        self.programs.append(program)
        return program

    def set_cable(self, state):
        subprocess.run(["ip", "link", "set", self._cable, state], check=True)

    def _processes(self):
        """Those with a running thread on this machine, except the holder of its namespaces."""
        found = set()
        for thread in glob.glob("/proc/[0-9]*/task/*"):
            with contextlib.suppress(OSError):  # it has ended
                if os.path.samefile(f"{thread}/ns/net", f"/proc/{self._holder.pid}/ns/net"):
                    found.add(int(thread.split("/")[2]))
        return found - {self._holder.pid}

    def destroy(self):
        """Returns all that its programs have logged."""
        for program in self.programs:
            program.stop(signal.SIGKILL)
        # Their children, such as the nodes of scripts/run, would write while the files are removed.
        while left := self._processes():
            for pid in left:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
        subprocess.run(["ip", "link", "delete", self._cable], check=True)
        self._holder.communicate()
        logs = [path.read_text() for path in self.path("/var/log/kvorum").iterdir()]
        return "".join([*(program.output() for program in self.programs), *logs])
