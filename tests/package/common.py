"""Running commands and waiting, for all tests of this folder."""

import os
import subprocess
import time
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2]


def work():
    """The directory that `run` removes at the end."""
    return Path(os.environ["KVORUM_PACKAGE_WORK"])


def run(*command, check=True, **options):
    """What the command prints, errors included."""
    if "input" not in options:
        options["stdin"] = subprocess.DEVNULL
    result = subprocess.run([str(word) for word in command], stdout=subprocess.PIPE,
                            stderr=subprocess.STDOUT, text=True, **options)
    if check and result.returncode != 0:
        raise AssertionError(f"{result.args} ended with {result.returncode}:\n{result.stdout}")
    return result.stdout.strip()


def git(directory, *words, when="2026-01-02T03:04:05Z"):
    """Without the user's settings, and without the repository of a hook that runs the tests."""
    environment = {"PATH": os.environ["PATH"], "GIT_CONFIG_NOSYSTEM": "1",
                   "GIT_AUTHOR_DATE": when, "GIT_COMMITTER_DATE": when}
    identity = ["-c", "user.name=test", "-c", "user.email=test@localhost"]
    return run("git", "-C", directory, *identity, *words, env=environment)


def wait_for(what, condition, seconds=60):
    """The condition's first true value."""
    deadline = time.monotonic() + seconds
    while not (value := condition()):
        if time.monotonic() > deadline:
            raise AssertionError(f"waited {seconds} s for {what}")
        time.sleep(0.1)
    return value
