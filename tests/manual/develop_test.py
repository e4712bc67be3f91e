"""The pages for applications, on production nodes."""

from fixture import (ManualTest, as_operator, leader_of, of_page, wait_for, wait_for_output,
                     wait_to_see)

CLIENT = """import redis
client = redis.Redis(unix_socket_path="/run/kvorum/kvorum.sock", username="admin",
                     password="own-admin-password")
"""


class Develop(ManualTest):
    def setUp(self):
        nodes = self.production_cluster()
        self.leader = leader_of(nodes)
        self.node = next(node for node in nodes if node is not self.leader)

    @of_page("concepts/consistency.md")
    def test_consistency(self, page):
        self.play(self.node, as_operator(page["order:17"]))
        self.expect_setting(self.node, page["[cluster]"], "lease-based-reads", "yes")

    @of_page("develop/applications.md")
    def test_applications(self, page):
        self.expect_setting(self.node, page["appear-as-master"], "appear-as-master", "yes")
        self.assertIn("role:master", self.node.send("INFO replication"))

    @of_page("develop/retries.md")
    def test_retries(self, page):
        self.play(self.node, page["> ONCE"])
        self.play(self.node, page["ROLLBACK ON"])
        self.assertEqual(self.node.send("GET alice"), "(nil)")

    @of_page("develop/lua.md")
    def test_lua(self, page):
        self.play(self.node, page["EVAL"])

    @of_page("develop/json-bloom.md")
    def test_json_and_bloom(self, page):
        self.play(self.node, page["JSON.ARRAPPEND"])
        self.play(self.node, page["$.tags"])
        self.assertEqual(self.node.send("JSON.GET cart:7 $.tags"), '"[]"')
        self.play(self.node, page["BF.RESERVE"])

    @of_page("develop/search.md")
    def test_search(self, page):
        self.play(self.node, page["ON HASH"])
        self.play(self.node, page["orders ON JSON"])
        self.assertIn("order:1", self.leader.send("FT.SEARCH orders @sku:{tea} NOCONTENT"))
        self.play(self.node, page["KNN"])
        self.play(self.node, page["FT.AGGREGATE"])
        self.play(self.node, page["ACL SETUSER"])
        self.node.restart()
        self.assertIn("product:3", self.node.send("FT.SEARCH products coffee NOCONTENT"))

    @of_page("develop/search-page.md")
    def test_search_page(self, page):
        for fragment in ("FT.CREATE", "creme br", "FT.AGGREGATE", "SORTBY price", "HIGHLIGHT",
                         "FT.SUGADD", "FT.SYNUPDATE", "FT.SPELLCHECK"):
            self.play(self.node, page[fragment])
        shown = self.play(self.node, page["FT.PROFILE"])
        for name in ("Result processors profile", "Iterators profile", "Patterns", "Index", "Rows",
                     "Time", "Size", "Counter", "Expansions"):
            self.assertIn(name, shown)

    @of_page("reference/word-lists.md")
    def test_word_lists(self, page):
        self.play(self.node, page["FT.SPELLCHECK"])

    @of_page("develop/pubsub-caching.md")
    def test_messages(self, page):
        subscriber = self.leader.start("kvorum-cli subscribe news")
        wait_for_output(subscriber, "news")
        self.play(self.node, as_operator(page["publish"]))
        wait_for_output(subscriber, "hello")

    @of_page("develop/changes.md")
    def test_changes(self, page):
        self.node.write("consumer.py", CLIENT + page["while True"])
        consumer = self.node.start("python3 -u consumer.py")
        wait_for("a change", lambda: self.leader.send("SET other 1\nSET user:1 a")
                 and "user:1" in consumer.output())
        self.assertNotIn("other", consumer.output())
        syntax = " ".join(page["position|NOW"].replace("[", "").replace("]", "").split())
        for word, value in {"position|NOW|OLDEST|SNAPSHOT": "OLDEST", "count": "9", "index": "0",
                            "milliseconds": "600000", "pattern": "user:*"}.items():
            syntax = syntax.replace(word, value)
        self.assertIn("user:1", self.node.send(syntax))
        self.assertIn("other", self.node.send(page["GRACE 8"].replace("position", "OLDEST")))
        seen = self.node.send(page["ACL SETUSER"] + "SET product:1 a\n"
                              "AUTH indexer own-this-password\nCHANGES OLDEST BLOCK 0")
        self.assertIn("product:1", seen)
        self.assertNotIn("user:1", seen)
        self.expect_setting(self.node, page["[wal]"], "keep-for", "3600")

    @of_page("develop/sentinel.md")
    def test_sentinel(self, page):
        self.expect_setting(self.node, 'cluster.sentinel-name = "other"', "sentinel-name", "other")
        self.expect_setting(self.node, page["[cluster]"], "sentinel-name", "mymaster")
        self.play(self.node, as_operator(page["get-master-addr"]), any_numbers=True)
        self.assertIn("6379", self.node.send(
            f"ACL SETUSER library on >secret {' '.join(page.lines('+@connection'))}\n"
            "AUTH library secret\nSENTINEL get-master-addr-by-name mymaster"))
        self.node.write("redis.conf", page["rename-command"])
        self.node.start("kvorum-server redis.conf --port 7000")
        wait_to_see(self.node, "redis-cli -p 7000 sentinel masters", "unknown command")
