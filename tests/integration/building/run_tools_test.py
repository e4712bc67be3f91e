"""scripts/run serves as soon as the server is built, and builds the tools meanwhile.

The server is real. CMake and Ninja are imitated, and the test says when the tools' build ends.
"""

import contextlib
import os
import shutil
import signal
import socket
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]

# Like Ninja, it takes SIGINT even if its parent ignores that, and needs a moment to stop.
NINJA = """#!/usr/bin/python3
import os, pathlib, signal, sys, time

def note(text):
    with open("events", "a") as events:
        print(text, file=events)

def stop(number, _frame):
    time.sleep(0.2)
    note(f"tools stopped by {signal.Signals(number).name}")
    sys.exit(2)

targets = [word for word in sys.argv if word.startswith("kvorum-")]
if "-n" in sys.argv:
    sys.exit()
if "kvorum-server" in targets:
    note(" ".join(targets))
    sys.exit()
for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
    signal.signal(number, stop)
print("the compiler's output", flush=True)
note(f"{' '.join(targets)} at niceness {os.nice(0)}")
while not pathlib.Path("status").exists():
    time.sleep(0.01)
note("tools ended")
sys.exit(int(pathlib.Path("status").read_text()))
"""
SERVER = "kvorum-server"
TOOLS = f"kvorum-wal kvorum-ctl kvorum-compare at niceness {min(os.nice(0) + 10, 19)}"
BUILDING = "Building the tools in the background: kvorum-wal kvorum-ctl kvorum-compare\n"
WAITING = "Waiting for another script's build in build/release to end.\n"


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]


def kill_group(process):
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGTERM)
    process.wait(60)


class ToolsInTheBackground(unittest.TestCase):
    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / "scripts", self.home / "scripts")
        for name in ("scripts/install-dependencies", "bin/ctest"):
            self.write_program(name, "#!/bin/sh\n")
        self.write_program("bin/cmake", "#!/bin/sh\necho cmake >>events\n")
        self.write_program("bin/ninja", NINJA)
        (self.home / "build/release").mkdir(parents=True)
        (self.home / "build/release/kvorum-server").symlink_to(os.environ["KVORUM_SERVER"])
        (self.home / "events").touch()
        self.first, self.port = self.start_run("first")
        self.wait_until(lambda: TOOLS in self.events())

    def write_program(self, name, text):
        path = self.home / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(text)
        path.chmod(0o755)

    def start(self, name, *command):
        """In a process group of its own, as a terminal's shell starts it."""
        with open(self.home / f"{name}.out", "w") as output:
            process = subprocess.Popen(
                ["env", "--default-signal", f"PATH={self.home}/bin:{os.environ['PATH']}", *command],
                cwd=self.home, stdout=output, stderr=output, process_group=0)
        self.addCleanup(kill_group, process)
        return process

    def start_run(self, name):
        port = free_port()
        command = ["scripts/run", "--single", "--port", str(port), "--data", name]
        return self.start(name, *command), port

    def output(self, name="first"):
        return (self.home / f"{name}.out").read_text()

    def events(self):
        return (self.home / "events").read_text().splitlines()

    def wait_until(self, condition):
        deadline = time.monotonic() + 60
        while not condition():
            self.assertLess(time.monotonic(), deadline, f"{self.events()}\n{self.output()}")
            time.sleep(0.01)

    def end_the_build(self, status):
        (self.home / "status.new").write_text(str(status))
        (self.home / "status.new").rename(self.home / "status")

    def expect_serving(self, port):
        with socket.create_connection(("127.0.0.1", port), 60) as connection:
            connection.sendall(b"SET greeting hello\r\n")
            self.assertEqual(connection.recv(100), b"+OK\r\n")

    def test_the_node_serves_and_the_guide_is_whole_before_the_tools_are_built(self):
        self.expect_serving(self.port)
        self.assertEqual(self.events(), ["cmake", SERVER, TOOLS])
        self.end_the_build(0)
        self.wait_until(lambda: "ready" in self.output())
        self.assertEqual(self.output().partition("The answer OK means: on disk.\n\n")[2],
                         BUILDING + "The tools are ready in build/release.\n")

    def test_a_failed_build_names_its_log_and_the_node_goes_on(self):
        self.end_the_build(1)
        self.wait_until(lambda: "could not be built; build/release-tools.log" in self.output())
        self.assertEqual((self.home / "build/release-tools.log").read_text(),
                         "the compiler's output\n")
        self.expect_serving(self.port)
        os.killpg(self.first.pid, signal.SIGINT)
        self.assertEqual(self.first.wait(60), 0)

    def expect_clean_stop(self, *numbers):
        for number in numbers:
            os.killpg(self.first.pid, number)
        self.assertEqual(self.first.wait(60), 0)
        self.assertEqual(self.events()[-1], "tools stopped by SIGTERM")
        self.assertEqual(self.output().partition(BUILDING)[2],
                         f"\nStopping ...\nStopped. The data stays in {self.home}/first/.\n")

    def test_ctrl_c_stops_the_build_and_reports_no_failure(self):
        self.expect_clean_stop(signal.SIGINT)

    def test_closing_the_terminal_stops_the_build(self):
        self.expect_clean_stop(signal.SIGHUP)

    def test_further_signals_do_not_cut_the_stop_short(self):
        self.expect_clean_stop(*[signal.SIGHUP, signal.SIGTERM] * 50)

    def test_the_build_ends_when_the_script_is_killed(self):
        self.first.kill()
        self.wait_until(lambda: "tools stopped by SIGTERM" in self.events())

    def test_a_second_run_waits_for_the_build(self):
        _, port = self.start_run("second")
        self.wait_until(lambda: self.output("second") == WAITING)
        self.end_the_build(0)
        self.wait_until(lambda: "ready" in self.output("second"))
        self.assertEqual(self.events(), ["cmake", SERVER, TOOLS, "tools ended"] * 2)
        self.expect_serving(port)

    def test_one_node_starts_without_waiting_for_the_build(self):
        port = free_port()
        self.start("only", "scripts/run", "--single", "--only", "1", "--port", str(port),
                   "--data", "only")
        self.wait_until(lambda: (self.home / "only/node-1/identity").exists())
        self.assertEqual(self.events(), ["cmake", SERVER, TOOLS])

    def test_the_other_scripts_wait_for_the_build(self):
        names = ("test", "lint", "chaos")
        processes = [self.start(name, f"scripts/{name}") for name in names]
        self.wait_until(lambda: all(WAITING in self.output(name) for name in names))
        self.assertEqual(self.events(), ["cmake", SERVER, TOOLS])
        self.end_the_build(0)
        for process in processes:
            process.wait(60)  # it fails, as nothing was really built
        self.assertEqual(self.events()[3:], ["tools ended"] + ["cmake"] * 5)


if __name__ == "__main__":
    unittest.main()
