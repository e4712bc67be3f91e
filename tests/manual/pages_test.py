"""No page escapes these tests, and a wrong example fails them."""

import importlib
from pathlib import Path

from elsewhere import leave_to_other_tests
from fixture import ManualTest, of_page, tested_pages
from pages import Page, user_pages


class Pages(ManualTest):
    def test_every_page_with_examples_has_a_test(self):
        for path in Path(__file__).parent.glob("*_test.py"):
            importlib.import_module(path.stem)
        for name in set(user_pages()) - tested_pages:
            page = Page(name)
            leave_to_other_tests(page)
            self.assertEqual(page.untried, {}, name)

    def test_no_process_outlives_its_machine(self):
        pid = int(self.machine(1).run("setsid sleep 600 >/dev/null 2>&1 & echo $!"))
        self.doCleanups()
        self.assertFalse(Path(f"/proc/{pid}/ns/net").exists())

    def test_mistakes_are_noticed(self):
        machine = self.machine(1)
        self.serve(machine, "kvorum-server")
        self.play(machine, "$ redis-cli incr a\n(integer) 1\n")
        for wrong in ("$ redis-cli incr a\n(integer) 1\n", "$ redis-cli incr\n$ true\n",
                      "$ redis-cli -p 1 ping\n$ true\n"):
            self.assertRaises(AssertionError, self.play, machine, wrong)
        with self.assertRaisesRegex(AssertionError, "that no test runs"):
            of_page("develop/lua.md")(lambda *_: None)(self)
