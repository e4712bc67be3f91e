"""The manual's examples, and a reader's shell to type them into."""

import shutil
import sys
import tempfile
from pathlib import Path

from namespace import run
from release import ROOT

sys.path.append(str(ROOT / "tests/manual"))
from pages import Page  # noqa: E402

CONTAINERS = Page("operate/containers.md")
SHARDS = Page("operate/shards.md")


class Shell:
    """Its home is a small checkout. Exported variables last from one call to the next."""

    def __enter__(self):
        self.home = Path(tempfile.mkdtemp())
        for folder in ("packaging", "scripts"):
            shutil.copytree(ROOT / folder, self.home / folder)
        (self.home / ".variables").touch()
        return self

    def __exit__(self, *_):
        shutil.rmtree(self.home)

    def type(self, *lines):
        script = "\n".join(["cd", ". ~/.variables", *lines, "export -p > ~/.variables"])
        return run("env", f"HOME={self.home}", "bash", "-ec", script).stdout

    def write_script(self, name, line):
        path = self.home / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(f"#!/bin/sh\n{line}\n")
        path.chmod(0o755)

    def password(self):
        """From the manual's file with the secrets."""
        return (self.home / "kvorum-secrets/kvorum.toml").read_text().split('"')[1]
