"""examples/search_page.py, through a follower. See migration_fixture.py."""

import html
import re
import subprocess
import unittest
from urllib.parse import urlencode

from integration.migration_fixture import ROOT, MigrationTest

CREAMS = ["Crème brûlée", "Crème fraîche"]


def names(page):
    """Of the products, as a browser shows them."""
    return [html.unescape(re.sub("</?mark>", "", name))
            for name in re.findall("<li>(.*) <data>", page)]


def links(page, kind):
    return [html.unescape(label) for label in re.findall(f'<a class="{kind}".*?>(.*)</a>', page)]


class SearchPage(MigrationTest):
    def setUp(self):
        super().setUp()
        cluster = self.cluster(3)
        leader = cluster.leader()
        self.follower = next(node for node in cluster.nodes if node is not leader)
        self.run_example("--create")

    def run_example(self, argument):
        result = subprocess.run(
            ["/usr/bin/python3", "-X", "utf8", ROOT / "examples/search_page.py",
             f"127.0.0.1:{self.follower.port}", argument],
            capture_output=True, encoding="utf-8", timeout=60, check=False)
        self.assertEqual(result.returncode, 0, f"{argument}\n{result.stderr}")
        return result.stdout

    def page(self, **form):
        return self.run_example(urlencode(form, doseq=True))

    def test_typed_texts_find_their_products(self):
        for text, expected in {
                "creme": CREAMS, "CRÈME BR": CREAMS[:1], "susse": ["Süße Brötchen"],
                "lego": ["LEGO® castle"], "usb-c": ["USB-C charger"], "j": ["Jamón ibérico"],
                "100% cotton": ["T-shirt, 100% cotton"], "chagrer": ["USB-C charger"],
                "sneakers": ["Trainers"]}.items():
            with self.subTest(text):
                self.assertCountEqual(names(self.page(q=text)), expected)

    def test_matches_are_marked_and_texts_are_completed(self):
        page = self.page(q="creme")
        self.assertIn("<li><mark>Crème</mark> brûlée <data>4.5</data></li>", page)
        self.assertCountEqual(links(page, "completion"), CREAMS)
        self.assertIn("<mark>LEGO</mark>®", self.page(q="lego"))

    def test_a_correction_is_offered_only_if_nothing_is_found(self):
        page = self.page(q="lgeo castle")
        self.assertEqual((names(page), links(page, "meant")), ([], ["lego castle"]))
        for text in "chagrer", "xxxxxxxx":
            self.assertEqual(links(self.page(q=text), "meant"), [], text)

    def test_a_facet_is_counted_without_its_own_choice(self):
        page = self.page(kind="food")
        self.assertEqual(links(page, "kind"),
                         ["food (4)", "clothes (2)", "electronics (1)", "toys (1)"])
        self.assertEqual(links(page, "brand"), ["Alpenhof (2)", "Dehesa (1)", "Maison (1)"])
        self.assertEqual(names(self.page(q="creme", brand="Maison")), CREAMS[:1])
        self.assertEqual(names(self.page(brand=["Smith & Sons", "Volt"], sort="dearest")),
                         ["Trainers", "USB-C charger", "T-shirt, 100% cotton"])

    def test_pages_follow_the_order(self):
        first, second = (self.page(sort="cheapest", page=number) for number in (1, 2))
        self.assertEqual(re.findall("<data>(.*)</data>", first + second),
                         ["2", "3", "4.5", "12", "19", "25", "60", "90"])
        self.assertEqual((links(first, "page"), links(second, "page")), (["2"], ["1"]))
        self.assertEqual(names(self.page(sort="cheapest", page="-1")), names(first))

    def test_stored_and_typed_markup_is_escaped(self):
        name = '<script>alert("mug")</script> & mug'
        self.follower.ask("HSET", "product:mug", "name", name, "kind", "<script>",
                          "brand", '"><script>', "price", 1)
        self.follower.ask("FT.SUGADD", "completions", "mug", 1, "PAYLOAD", name)
        for text in "mug", '"><script>', "":
            with self.subTest(text):
                page = self.page(q=text, sort="cheapest")
                self.assertEqual(names(page)[0], name)
                self.assertNotIn("<script", page)
        self.assertIn("&lt;<mark>script</mark>&gt;", self.page(q="script"))

    def test_operators_are_only_text(self):
        for text in "-lego", "(lego", '"lego', "%%lego%%", "@lego:{", "~lego | *", "$lego=>[\\":
            with self.subTest(text):
                self.assertEqual(names(self.page(q=text)), ["LEGO® castle"])
        self.assertIn("<p>8 found</p>", self.page(q="*|-~@{}[]()=>$%\\\0"))
        for form in {"q": "lego | creme"}, {"kind": "food} | @kind:{toys"}, {"kind": "fo*"}:
            with self.subTest(form):
                self.assertIn("<p>0 found</p>", self.page(**form))


if __name__ == "__main__":
    unittest.main()
