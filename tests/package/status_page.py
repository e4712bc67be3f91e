"""An operator's browser. It runs in a node's network, as if through the manual's SSH tunnel."""

import os
import re
import sys
from pathlib import Path

from common import SOURCE, wait_for
from systems import within

sys.path.append(str(SOURCE / "tests/monitoring"))
from browser import Browser  # noqa: E402


class StatusPage:
    """Opened once, and never reloaded."""

    def __init__(self, test, system):
        self._system = system
        with within(system.network):
            self._browser = Browser(test)
        self._browser.set_screen(1280, "light")
        self._browser.call("Page.navigate", url="http://127.0.0.1:9121/")

    def _shows(self, state, unreachable):
        rows = self._browser.texts("#members tr")
        return (self._browser.texts("#state") == [state] and len(rows) == 3
                and sum("\tleader\t" in row for row in rows) == 1
                and [row.split()[1] for row in rows if "unreachable" in row] == unreachable)

    def _picture(self, name):
        text = self._browser.evaluate("document.documentElement.outerHTML")
        assert not re.search(r"own-\w+-(password|secret)", text) and "shop:" not in text, text
        if folder := os.environ.get("KVORUM_SCREENSHOTS"):
            self._browser.save_picture(Path(folder) / f"package-{name}.png")

    def expect_whole(self, name):
        wait_for("a whole cluster on the page", lambda: self._shows("ready", []))
        self._picture(name)

    def expect_down(self, system, name):
        if system is self._system:
            wait_for("a silent node", lambda: self._browser.texts("#silent"))
        else:
            wait_for("a lost member", lambda: self._shows("ready", [f"{system.address}:6379"]))
        self._picture(name)
