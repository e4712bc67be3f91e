"""A test of one page, and the clusters that pages assume."""

import functools
import json
import re
import shutil
import sys
import tempfile
import tomllib
import unittest
from pathlib import Path

from elsewhere import leave_to_other_tests
from machines import PROGRAMS, Machine
from pages import ROOT, Page, split_transcript, with_any_numbers

sys.path.append(str(ROOT / "tests/package"))
from common import wait_for  # noqa: E402

CONFIGURATION = "/etc/kvorum/kvorum.toml"
LOG = "/var/log/kvorum/kvorum.log"
STEADY = "cluster.election-timeout-ms = 1400"  # a busy machine causes no election
tested_pages = set()


def of_page(name):
    """Gives a test that page, and fails it if an example is left."""
    tested_pages.add(name)

    def decorate(test):
        @functools.wraps(test)
        def run(self):
            page = Page(name)
            leave_to_other_tests(page)
            test(self, page)
            self.assertEqual(list(page.untried), [], f"examples of {name} that no test runs")
        return run
    return decorate


def as_operator(example):
    """What installation.md tells its reader to do with an example."""
    return re.sub(r"redis-cli( -h new)? -p 700\d", "kvorum-cli", example)


def wait_to_see(machine, command, pattern):
    shown = ""

    def is_shown():
        nonlocal shown
        shown = machine.run(command, check=False)
        return re.search(pattern, shown)
    try:
        return wait_for(f"{pattern!r} from {command}", is_shown)
    except AssertionError as error:
        raise AssertionError(f"{error}; it shows:\n{shown}") from None


def wait_for_output(program, pattern):
    return wait_for(pattern, lambda: re.search(pattern, program.output()))


class Node(Machine):
    """With the files of installation.md. tests/package has the package and systemd themselves."""

    def edit(self, toml):
        """Puts these settings into the configuration file."""
        sections = tomllib.loads(self.path(CONFIGURATION).read_text())
        for name, values in tomllib.loads(toml).items():
            sections.setdefault(name, {}).update(values)
        self.write(CONFIGURATION, "".join(
            f"[{name}]\n" + "".join(f"{key} = {json.dumps(values[key])}\n" for key in values)
            for name, values in sections.items()))

    def start_service(self, line="kvorum-server"):
        self.service = self.start(line.replace("server", f"server --config {CONFIGURATION}", 1))

    def wait_until_ready(self):
        wait_to_see(self, "curl -sf localhost:9121/ready", "ready")

    def restart(self, line="kvorum-server"):
        self.service.stop()
        self.start_service(line)
        self.wait_until_ready()

    def send(self, commands):
        """Types them into the operator's client."""
        return self.run("kvorum-cli", typed=commands + "\n").strip()

    def option(self, name):
        return self.run(f"kvorum-cli --raw CONFIG GET {name}").splitlines()[1]


def leader_of(nodes):
    return wait_for("a leader", lambda: next(
        (node for node in nodes if "node_role:leader" in node.send("INFO quorum")), None))


class ManualTest(unittest.TestCase):
    maxDiff = None

    def machine(self, number, kind=Machine):
        root = self.enterContext(tempfile.TemporaryDirectory(prefix="kvorum-manual-"))
        machine = kind(f"10.0.0.{number}", Path(root))
        self.addCleanup(self.destroy, machine)
        return machine

    def destroy(self, machine):
        log = machine.destroy()
        print(f"--- {machine.address}\n{log}")
        self.assertNotRegex(log, "Sanitizer|runtime error")

    def production_cluster(self, settings="", more_hosts="", page=None, timing=STEADY):
        page = page or Page("operate/installation.md")
        nodes = [self.machine(number, Node) for number in (1, 2, 3)]
        nodes[0].run(f"{page['/certificates'].strip()} {more_hosts}")
        for number, node in enumerate(nodes, 1):
            self.hand_certificates(nodes[0], node)
            node.write(CONFIGURATION, page["[users]"])
            node.edit(f"node.id = {number}\n{timing}\n{settings}")
            node.write("/usr/local/sbin/kvorum-cli", page["#!/bin/sh"], 0o700)
            node.run(page["install -m 640"].replace("systemctl enable --now kvorum", ""))
        for node in nodes:
            node.start_service()
        for node in nodes:
            node.wait_until_ready()
        return nodes

    def hand_certificates(self, source, target):
        if source is not target:
            shutil.copytree(source.path("tls"), target.path("tls"))

    def checkout(self):
        """A machine in whose home scripts/run finds everything built. RunScriptTest builds."""
        machine = self.machine(9)
        parts = [f"scripts/run.d/{path.name}" for path in (ROOT / "scripts/run.d").iterdir()]
        for name in ("scripts/run", *parts, "scripts/certificates"):
            machine.write(name, (ROOT / name).read_text(), 0o700)
        for name in ("scripts/install-dependencies", "/usr/local/sbin/cmake",
                     "/usr/local/sbin/ninja"):
            machine.write(name, "#!/bin/sh\n", 0o700)
        machine.path("build").mkdir()
        machine.path("build/release").symlink_to(PROGRAMS)
        return machine

    def trial_cluster(self, line="scripts/run"):
        machine = self.checkout()
        wait_for_output(machine.start(line), "kvorum runs")
        return machine

    def serve(self, machine, line, client="redis-cli"):
        """Starts a server, and returns when it has loaded its data."""
        server = machine.start(line)
        wait_to_see(machine, f"{client} dbsize", "integer")
        return server

    def play(self, machine, transcript, any_numbers=False):
        """Lines after `$` go to the shell, and those after `>` to the operator's client."""
        commands, pattern = split_transcript(transcript)
        check = "(error)" not in transcript
        if transcript.startswith(">"):
            shown = machine.run("kvorum-cli", typed=commands + "\n", check=check)
        else:
            shown = machine.run(commands, check=check)
        self.assertEqual(shown.count("(error)"), transcript.count("(error)"), shown)
        self.assertRegex(shown, with_any_numbers(pattern) if any_numbers else pattern)
        return shown

    def expect_setting(self, node, toml, option, value):
        self.assertNotEqual(node.option(option), value, "the example has nothing to change")
        node.edit(toml)
        node.restart()
        wait_for(f"{option} {value}", lambda: node.option(option) == value)
