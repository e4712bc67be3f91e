"""The status page in Chromium, through a failover and restarts.

KVORUM_SCREENSHOTS names a folder for pictures of each step.
"""

import json
import os
import signal
import unittest
from pathlib import Path

from browser import Browser
from nodes import (SECRET, cluster, create_and_share, end, eventually, leader_among, two_regions,
                   two_shards)

MARKUP = "<img/src=x/onerror=alert(1)>"


class InBrowser(unittest.TestCase):
    def setUp(self):
        self.browser = Browser(self)
        self.browser.set_screen(1280, "light")

    def open(self, node):
        self.browser.call("Page.navigate", url=f"http://127.0.0.1:{node.http_port}/")
        self.wait_for("h1", f"{MARKUP} · node {self.nodes.index(node) + 1}")

    def wait_for(self, selector, text):
        eventually(lambda: any(each.startswith(text) for each in self.browser.texts(selector)),
                   f"{selector} shows {text}")

    def wait_for_member(self, node, cells):
        self.wait_for("#members tr",
                      f"{self.nodes.index(node) + 1}\t127.0.0.1:{node.port}\t{cells}")

    def picture(self, name):
        if folder := os.environ.get("KVORUM_SCREENSHOTS"):
            self.browser.save_picture(Path(folder) / f"{name}.png")

    def plotted_points(self):
        return self.browser.evaluate(
            "document.querySelector('.plot path.first').getAttribute('d').match(/[ML]/g).length")

    def use(self, node):
        def has_history():
            node.command("SET", SECRET, SECRET)
            node.command("EVAL", "return {err = ARGV[1] .. ' text'}", "0", b"<u>\xff")
            return len(json.loads(node.get("/status.json")[1])["history"]) >= 8

        eventually(has_history, "eight seconds of history")

    def check_layouts(self):
        backgrounds = set()
        for width, scheme in ((360, "light"), (1280, "dark"), (1280, "light")):
            self.browser.set_screen(width, scheme)
            self.picture(f"{width}-{scheme}")
            needed = self.browser.evaluate("document.documentElement.scrollWidth")
            self.assertLessEqual(needed, width)
            backgrounds.add(self.browser.evaluate("getComputedStyle(document.body).background"))
        self.assertEqual(len(backgrounds), 2)

    def check_events(self):
        """No script has failed, nothing was blocked, and nothing has come from elsewhere."""
        origins = tuple(f"http://127.0.0.1:{node.http_port}/" for node in self.nodes)
        for event in self.browser.events:
            self.assertNotEqual(event["method"], "Runtime.exceptionThrown", event)
            if event["method"] == "Log.entryAdded":
                self.assertIn("net::ERR_", event["params"]["entry"]["text"])
            if event["method"] == "Network.requestWillBeSent":
                self.assertTrue(event["params"]["request"]["url"].startswith(origins), event)


class Page(InBrowser):
    def test_an_operator_watches_a_failover_and_a_restart(self):
        self.nodes = [node.start() for node in cluster(self, name=MARKUP, data="<i>\udcff")]
        old = leader_among(self.nodes)
        others = [node for node in self.nodes if node is not old]
        self.use(old)
        self.open(old)
        self.assertGreaterEqual(self.plotted_points(), 8)
        self.wait_for_member(old, "leader\tthis node")
        self.wait_for_member(others[0], "voter\tconnected\tnone")
        self.assertEqual(self.browser.texts("#state, #silent, #alarms li"), ["ready"])
        self.assertIn(r"<u>\xff", self.browser.texts("#errors dt"))
        self.assertTrue(self.browser.texts("#disk dd")[-1].endswith(r"<i>\xff"))
        self.assertEqual(self.browser.texts("i, u, h1 img"), [])
        self.assertNotIn(SECRET, self.browser.evaluate("document.documentElement.outerHTML"))
        self.assertRegex(self.browser.texts("#summary")[0], r"loop load \d+ %")
        self.assertIn("always", self.browser.texts("#log dd"))
        self.assertIn("none since the start", self.browser.texts("#disk dd"))
        self.assertEqual(old.command("BACKUP", f"{old.directory}/backup").body, b"OK")
        eventually(lambda: self.browser.texts("#disk dd")[-2].endswith(" ago"), "the backup")
        links = self.browser.evaluate(
            "[...document.querySelectorAll('#members a')].map((a) => a.getAttribute('href'))")
        self.assertEqual(links, [f"http://127.0.0.1:{old.http_port + node.port - old.port}/"
                                 for node in others])
        self.check_layouts()

        end(old.process)
        self.wait_for("#silent", "This node has not answered since")
        self.assertIn("no answer", self.browser.evaluate("document.title"))
        self.picture("killed")
        before = self.plotted_points()
        new = leader_among(others)
        old.start()
        self.wait_for("#state", "ready")
        self.wait_for_member(new, "leader\tconnected")
        self.assertEqual(self.browser.texts("#silent"), [])
        self.assertGreaterEqual(self.plotted_points(), before)
        self.picture("restarted")

        # Its kernel still accepts connections.
        old.process.send_signal(signal.SIGSTOP)
        self.wait_for("#state", "no answer")
        old.process.send_signal(signal.SIGCONT)

        gone = leader_among(self.nodes)
        others = [node for node in self.nodes if node is not gone]
        self.open(others[0])
        end(gone.process)
        self.wait_for_member(gone, "voter\tunreachable")
        self.wait_for_member(leader_among(others), "leader")
        self.wait_for("#alarms li", "A member cannot be reached")
        self.picture("failover")
        end(others[1].process)
        self.wait_for("#state", "not ready: no leader")
        self.wait_for("#alarms li", "There is no leader")
        self.picture("no-leader")
        self.check_events()


class RegionsPage(InBrowser):
    def test_the_section_appears_in_a_region_and_shows_an_absence(self):
        eu, us = self.nodes = two_regions(self, "--region-timeout-ms", "1000")
        self.browser.call("Page.navigate", url=f"http://127.0.0.1:{eu.http_port}/")
        self.wait_for("#state", "not ready: it is not a region yet")
        self.assertEqual(self.browser.texts("#regions"), [])
        create_and_share(eu)
        us.start().wait_ready()
        self.wait_for("#region-rows tr", "eu\t1–15\tthis region")
        self.wait_for("#region-rows tr", "us\tnone\tup\tagrees")
        self.assertEqual(self.browser.texts("#region-figures dd")[:2], ["eu", "0"])
        self.check_layouts()
        end(us.process)
        self.wait_for("#region-rows tr", "us\tnone\tdown, silent for")
        self.picture("region-absent")

        # A node takes no such name, so the answer is changed on its way to the page.
        status = json.loads(eu.get("/status.json")[1])
        status["region"].update(name=MARKUP, primary=MARKUP, alarms=[MARKUP])
        self.browser.evaluate(f"fetch = async () => Response.json({json.dumps(status)})")
        for selector in ("#alarms li", "#region-rows td", "#region-figures dd"):
            self.wait_for(selector, MARKUP)
        self.assertEqual(self.browser.texts("main img"), [])
        self.check_events()


class ShardsPage(InBrowser):
    def test_it_shows_the_slots_a_move_and_a_dead_shard(self):
        sender, receiver = self.nodes = two_shards(self)
        self.browser.call("Page.navigate", url=f"http://127.0.0.1:{sender.http_port}/")
        self.wait_for("#shard-rows tr", f"this shard\t127.0.0.1:{sender.port}\t1 of 1 up\t8,192\t1")
        self.wait_for("#moves li", "8,192 slots from")
        bars = "[...document.querySelectorAll('#slots span')].map((each) => each.style.left)"
        self.assertEqual(self.browser.evaluate(bars), ["0%", "0%", "50%"])
        self.check_layouts()
        end(receiver.process)
        self.wait_for("#shard-rows td", "unreachable")
        self.check_events()


if __name__ == "__main__":
    unittest.main()
