"""Three shards answer drawn searches as one cluster does. See migration_fixture.py.

KVORUM_SEARCH_ROUNDS seeds are used, from KVORUM_TEST_SEED on.
"""

import collections
import contextlib
import math
import os
import random
import signal
import sys
import threading
import unittest

from integration.memory.memory_limit_test import SANITIZED, SKIPPED, peak_mb
from integration.migration_fixture import SEED, Refused, as_map, encode_command, value_of, wait_for
from integration.search import drawn_texts
from integration.search.drawn_aggregates import draw_aggregate
from integration.search.drawn_data import draw_hashes, draw_index, draw_vector, some
from integration.search.drawn_queries import (
    QueryMaker,
    draw_listing,
    draw_matching,
    draw_tag_values,
)
from integration.search.drawn_scores import SCORERS
from integration.search.search_replies import plain
from integration.search.server_pair import data_commands, shown
from integration.shards.shards_test import ShardsTest, address

ROUNDS = int(os.environ.get("KVORUM_SEARCH_ROUNDS", "4"))


def is_close(one, other):
    """Equal, but for the last digits of numbers."""
    if isinstance(one, tuple) and isinstance(other, tuple):
        return len(one) == len(other) and all(map(is_close, one, other))
    with contextlib.suppress(TypeError, ValueError):
        return one == other or math.isclose(float(one), float(other), abs_tol=1e-9)
    return one == other


def draw_scorer(rng):
    return ["SCORER", rng.choice((*SCORERS, "BM25STD.NORM", "BM25STD.NORM"))]


def draw_page(rng):
    return ["LIMIT", *rng.choice(("0 100", "0 3", "2 4", "7 1", "0 0", "50 5")).split()]


def draw_scored_search(rng, index):
    maker = QueryMaker(rng, index)
    options = ["WITHSCORES", "NOCONTENT", *draw_scorer(rng), *draw_page(rng)]
    return ["FT.SEARCH", "i", maker.query(), *options, *maker.tail()]


def draw_vector_parameter(rng, index):
    return ["PARAMS", "2", "v", draw_vector(rng, *index.of_type("VECTOR"))]


def draw_nearest(rng, index):
    query = f"({rng.choice(('*', 'tea|green|cup', '-red'))})=>[KNN {rng.randint(1, 12)} @v $v AS d]"
    tail = [*draw_scorer(rng), *draw_vector_parameter(rng, index), "DIALECT", "2"]
    if rng.random() < 0.5:
        order = rng.choice(("", "SORTBY d", "SORTBY d DESC", "SORTBY n", "SORTBY t DESC")).split()
        options = [*order, *some(rng, (["WITHSCORES"], ["WITHSORTKEYS"]), 0.5), *draw_page(rng)]
        return ["FT.SEARCH", "i", query, "RETURN", "1", "d", *options, *tail]
    steps = rng.choice(("", "GROUPBY 1 @g REDUCE MAX 1 @__score", "SORTBY 1 @n", "LIMIT 1 3"))
    return ["FT.AGGREGATE", "i", query, "ADDSCORES", "LOAD", "1", "@__key", *steps.split(), *tail]


def draw_steps(rng):
    """With the ties and totals that draw_aggregate() avoids, as Redis has others."""
    rows = ("FILTER @n>1", "FILTER exists(@g)", "APPLY @n*2 AS e", "LIMIT 1 9", "LIMIT 0 0")
    rows += ("SORTBY 1 @n", "SORTBY 2 @g DESC MAX 7", "SORTBY 4 @m DESC @t ASC LIMIT 3 4")
    groups = ("REDUCE COUNT 0", "REDUCE STDDEV 1 @n REDUCE AVG 1 @m", "REDUCE FIRST_VALUE 1 @t")
    steps = rng.choices(rows, k=rng.randint(0, 3))
    if rng.random() < 0.4:
        steps += [f"GROUPBY {rng.choice(('0', '1 @g', '2 @g @h'))} {rng.choice(groups)}"]
        steps += rng.choice(([], ["LIMIT 1 2"], ["GROUPBY 0 REDUCE COUNT 0"]))
    return " ".join(steps).split()


def draw_stepped_aggregate(rng, index):
    options = some(rng, (["ADDSCORES", *draw_scorer(rng)], ["WITHCOUNT"]), 0.3)
    options += some(rng, [["WITHCURSOR", "COUNT", str(rng.randint(1, 9))]], 0.4)
    load = rng.choice(([], ["LOAD", "1", "@__key"], ["LOAD", "*"]))
    query = rng.choice(("*", "tea|green", "-cup"))
    return ["FT.AGGREGATE", "i", query, *options, *load, *draw_steps(rng)]


def draw_hybrid(rng, index):
    side = rng.choice(("KNN 2 K 3", "KNN 2 K 30", "RANGE 2 RADIUS 40", "KNN 2 K 5 FILTER -red"))
    method = rng.choice(("RRF 2 WINDOW 4", "RRF 2 CONSTANT 1", "LINEAR 4 ALPHA 0.4 BETA 0.6"))
    text = [rng.choice(("*", "tea|green", "cup*")), *draw_scorer(rng), "YIELD_SCORE_AS", "text"]
    return [
        *("FT.HYBRID", "i", "SEARCH", *text, "VSIM", "@v", "$v", *side.split()),
        *("YIELD_SCORE_AS", "near", "COMBINE", *method.split()),
        *rng.choice(([], ["LOAD", "3", "@__key", "@text", "@near"])),
        *rng.choice(([], draw_steps(rng))),
        *draw_vector_parameter(rng, index),
    ]


class Deployment(contextlib.ExitStack):
    """A client of some shards, or of one cluster."""

    def __init__(self, nodes):
        super().__init__()
        self.connections = {}
        for node in nodes:
            for protocol in (2, 3):
                connection = self.enter_context(contextlib.closing(node.endpoint.connect()))
                value_of(connection.command("HELLO", protocol))
                self.connections[node.port, protocol] = connection
        self.ports = [node.port for node in nodes]

    def run(self, *command, port=None):
        try:
            return value_of(self.connections[port or self.ports[0], 2].command(*command))
        except Refused as error:
            if not str(error).startswith("MOVED "):
                raise
            return self.run(*command, port=int(str(error).rpartition(":")[2]))

    def now_ms(self):
        seconds, microseconds = map(int, self.run("TIME"))
        return seconds * 1000 + microseconds // 1000

    def fill(self, commands):
        """Ties go by the time of the write, so each gets a millisecond of its own."""
        for port in self.ports:
            self.run("FLUSHALL", port=port)
        for command in commands:
            self.run(*command)
            written_ms = self.now_ms()
            while self.now_ms() <= written_ms + 1:
                pass

    def answer(self, command, choice, protocol):
        """With all pages of a cursor, and without what depends on time."""
        connection = self.connections[self.ports[choice % len(self.ports)], protocol]
        reply = connection.command(*command)
        items = plain(reply)
        if reply.is_error or command[0] not in ("FT.HYBRID", "FT.AGGREGATE"):
            return items
        if command[0] == "FT.HYBRID":
            return items[: items.index("execution_time")]
        if "WITHCURSOR" not in command:
            return items
        pages = [items[0]]
        while items[1] != "0":
            reply = connection.command("FT.CURSOR", "READ", "i", items[1])
            items = plain(reply)
            if reply.is_error:
                return items
            pages.append(items[0])
        return tuple(pages)


class SameAnswers(ShardsTest):
    def setUp(self):
        super().setUp()
        flags = "--fsync", "never", "--search-timeout", "0"  # answers must not depend on speed
        shards = [self.candidate(size, *flags) for size in (3, 1, 1)]
        self.create(*shards)
        nodes = [node for shard in shards for node in shard.nodes]
        self.shards = self.enterContext(Deployment(nodes))
        self.single = self.enterContext(Deployment([self.node(*flags)]))

    def compare(self, seed, rng, data, commands):
        for each in (self.shards, self.single):
            each.fill(data)
        errors = collections.Counter()
        for command in commands:
            way = rng.randrange(100), rng.choice((2, 3))
            expected, found = (each.answer(command, *way) for each in (self.single, self.shards))
            errors[command[0]] += isinstance(expected, str)
            if not is_close(expected, found):
                self.fail(f"seed {seed}: {shown(command)}\none:   {expected}\nthree: {found}")
        self.assertLess(errors.total(), len(commands) / 2, "too little was compared")
        for name, sent in collections.Counter(command[0] for command in commands).items():
            self.assertLess(errors[name], sent, f"seed {seed}: each {name} was an error")

    def test_searches_aggregates_and_hybrids(self):
        draws = (draw_matching, draw_listing, draw_scored_search, draw_scored_search, draw_nearest)
        draws += (draw_aggregate, draw_stepped_aggregate, draw_hybrid, draw_tag_values)
        for seed in range(SEED, SEED + ROUNDS):
            rng = random.Random(seed)
            index = draw_index(rng)
            data = data_commands(index, draw_hashes(rng, index, rng.choice((2, 30, 30))))
            commands = [draw(rng, index) for draw in draws * 50]
            self.compare(seed, rng, data, commands)

    def test_highlights_synonyms_and_spelling(self):
        for seed in range(SEED, SEED + ROUNDS):
            rng = random.Random(seed)
            data = drawn_texts.draw_texts(rng) + drawn_texts.draw_synonyms(rng)
            data += drawn_texts.draw_dictionaries(rng, ["included", "excluded"])
            commands = []
            for _ in range(20):
                commands += [drawn_texts.draw_highlight(rng), drawn_texts.draw_summary(rng)]
                commands += [[*drawn_texts.draw_synonym_search(rng), "WITHSCORES"]]
                commands += [drawn_texts.draw_spell_check(rng, "included", "excluded")]
                commands += [["FT.SPELLCHECK", "i", f"@u:({drawn_texts.draw_text(rng)[:-1]} tee)"]]
            self.compare(seed, rng, data, commands)

    def test_keys_of_several_languages(self):
        languages = "english", "german", "french"
        words = "run running runs haus hauses häuser chante chanter chantes rune runen".split()
        for seed in range(SEED, SEED + ROUNDS):
            rng = random.Random(seed)
            data = ["FT.CREATE i LANGUAGE_FIELD l SCHEMA t TEXT".split()]
            for n in range(24):
                text = " ".join(rng.choices(words, k=rng.randint(1, 5)))
                data.append(["HSET", f"k{n}", "l", rng.choice(languages), "t", text])
            commands = []
            for _ in range(60):
                query = rng.choice(" |").join(rng.choices(words, k=rng.randint(1, 2)))
                options = ["LANGUAGE", rng.choice(languages), *draw_scorer(rng)]
                options += some(rng, (["SLOP", "0"], ["HIGHLIGHT"], ["SUMMARIZE", "LEN", "1"]), 0.3)
                commands.append(["FT.SEARCH", "i", query, "WITHSCORES", *options])
            self.compare(seed, rng, data, commands)

    def test_answers_of_many_pages(self):
        data = [["FT.CREATE", "i", "ON", "JSON", "SCHEMA", "$.n", "AS", "n", "NUMERIC"]]
        data[0] += ["$.g[*]", "AS", "g", "TAG"]
        for n in range(90):
            tags = ",".join(f'"{n % 7}-{i}{"x" * 200}"' for i in range(n * 4))
            data.append(["JSON.SET", f"k{n}", "$", f'{{"n":{n % 10},"g":[{tags}]}}'])
        commands = (
            "FT.SEARCH i * SORTBY n LIMIT 5 80",
            "FT.AGGREGATE i * LOAD * WITHCURSOR COUNT 7",
            "FT.AGGREGATE i * GROUPBY 1 @g REDUCE SUM 1 @n DIALECT 3",
            "FT.AGGREGATE i * GROUPBY 1 @n REDUCE TOLIST 1 @g",
            "FT.TAGVALS i g",
        )
        self.compare(SEED, self.rng, data, list(map(str.split, commands)))

    def test_info_and_profile_show_all_shards(self):
        keys = [["HSET", f"k{n}", "n", "bad" if n < 9 else n] for n in range(30)]
        self.shards.fill([["FT.CREATE", "i", "SCHEMA", "n", "NUMERIC"], *keys])
        info = as_map(self.shards.run("FT.INFO", "i"))
        self.assertEqual((info["num_docs"], info["hash_indexing_failures"]), (30, 9))
        results, profile = self.shards.run("FT.PROFILE", "i", "SEARCH", "QUERY", "@n:[0 99]")
        trees = [as_map(as_map(each)["Iterators profile"]) for each in as_map(profile)["Shards"]]
        self.assertEqual((results[0], len(trees), sum(each["Size"] for each in trees)), (21, 3, 21))


class LeavingClients(ShardsTest):
    def setUp(self):
        super().setUp()
        shards = [self.candidate(size, "--shard-timeout-ms", "120000") for size in (3, 1, 1)]
        self.create(*shards)
        with Deployment([shard.leader() for shard in shards]) as client:
            client.run("FT.CREATE", "i", "SCHEMA", "n", "NUMERIC")
            for n in range(60):
                client.run("HSET", f"k{n}", "n", n, "long", "x" * 100_000)
        self.asked, self.paused, self.other = shards[0], shards[1].leader(), shards[2].leader()

    @contextlib.contextmanager
    def a_shard_paused(self):
        self.paused.process.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.paused.process.send_signal(signal.SIGCONT)

    def send_and_leave(self, node, command):
        with contextlib.closing(node.endpoint.connect()) as connection:
            connection.command("CLIENT", "SETNAME", "searcher")
            connection.send_raw(encode_command(command.encode().split()))
        wait_for(lambda: b"name=searcher" not in node.ask("CLIENT", "LIST"), "it is closed")

    def test_the_work_ends_at_all_shards(self):
        def parts_run():
            return int(self.other.info("stats")["commands_for_other_nodes"])

        before = parts_run()
        with self.a_shard_paused():
            for node in self.asked.nodes:
                self.send_and_leave(node, "FT.AGGREGATE i * LOAD *")
            wait_for(lambda: parts_run() == before + 3, "the first pages are made")
        self.asked.leader().ask("FT.SEARCH", "i", "@n:[1 1]", "NOCONTENT")
        self.assertEqual(parts_run(), before + 4)

    def test_a_cursor_ends_with_the_client_that_reads_it(self):
        leader = self.asked.leader()

        def cursors():
            return int(leader.info("search")["search_global_total_user"])

        for node in self.asked.nodes:
            _, cursor = node.ask(*"FT.AGGREGATE i * LOAD * WITHCURSOR COUNT 1".split())
            read = f"FT.CURSOR READ i {cursor} COUNT 100"
            self.assertEqual(cursors(), 1)
            with self.a_shard_paused():  # so the read cannot reach the last row
                self.send_and_leave(node, read)
                wait_for(lambda: cursors() == 0, "the cursor has ended")
            with self.assertRaisesRegex(Refused, "^Cursor not found"):
                node.ask(*read.split())


class SmallShard(ShardsTest):
    LIMIT_MB = 96

    def setUp(self):
        super().setUp()
        shards = [self.candidate(1, "--memory-limit", f"{self.LIMIT_MB}mb")]
        shards += [self.candidate(), self.candidate()]
        self.create(*shards)
        self.asked = shards[0].leader()
        self.client = self.enterContext(Deployment([shard.leader() for shard in shards]))
        self.client.run("FT.CREATE", "i", "SCHEMA", "n", "NUMERIC")

    def test_a_row_that_does_not_fit_is_not_taken(self):
        owner = self.client.ports[2]
        for field in range(12):
            self.client.run("HSET", "foo", "n", 1, field, "x" * 10_000_000, port=owner)
        with self.assertRaisesRegex(Refused, "^OOM At the shard of"):
            self.asked.ask("FT.SEARCH", "i", "*")
        self.assertLess(peak_mb(self.asked), self.LIMIT_MB)
        self.assertEqual(self.asked.ask("FT.SEARCH", "i", "*", "NOCONTENT"), [1, b"foo"])

    def test_idle_cursors_of_another_shard_make_room(self):
        for n in range(6000):
            self.client.run("HSET", f"{{bar}}{n}", "n", n, "long", "x" * 1000)
        command = "FT.AGGREGATE i * LOAD 1 @long SORTBY 1 @n MAX 6000 WITHCURSOR COUNT 1".split()
        other = self.client.ports[1]

        def open_cursor():
            with contextlib.suppress(Refused):  # while the others have not been idle for long
                self.client.run(*command, port=other)
            return int(self.asked.info("search")["search_evicted_cursors"]) > 0

        wait_for(open_cursor, "a part is dropped")
        self.assertLess(peak_mb(self.asked), self.LIMIT_MB)

    def test_many_clients_share_the_memory(self):
        for n in range(400):
            self.client.run("HSET", f"k{n}", "n", n, "long", "x" * 5000)
        command = b"FT.AGGREGATE i * LOAD 1 @long GROUPBY 0 REDUCE COUNT_DISTINCT 1 @long AS n"
        connect = self.asked.endpoint.connect
        connections = [self.enterContext(contextlib.closing(connect())) for _ in range(300)]
        for connection in connections:
            connection.send_raw(encode_command(command.split()))
        for connection in connections:
            self.assertEqual(value_of(connection.read()), [1, [b"n", b"1"]])


class Reshaping(ShardsTest):
    KEYS = 6000

    def keep_searching(self, node, ended, answers):
        commands = (
            "FT.SEARCH alias pot|w3 WITHSCORES SORTBY n LIMIT 0 20",
            "FT.AGGREGATE i * GROUPBY 1 @g REDUCE COUNT 0 REDUCE SUM 1 @n",
            "FT.SPELLCHECK i tee TERMS INCLUDE words",
        )
        with Deployment([node]) as client:
            while not ended.is_set():
                answers.append(tuple(client.answer(each.split(), 0, 2) for each in commands))

    def test_a_cluster_with_indexes_grows_and_shrinks_while_it_is_searched(self):
        # The long pause is for a machine that runs other tests, or a sanitizer.
        first, *added = [self.candidate(size, "--shard-pause-ms", "10000") for size in (3, 1, 1)]
        self.create(first)
        fill = "redis.call('HSET', 'k' .. n, 'n', n, 'g', n % 5, 't', 'tea w' .. n % 17)"
        first.leader().ask_all(
            "FT.CREATE i SCHEMA n NUMERIC g TAG t TEXT".split(),
            "FT.ALIASADD alias i".split(),
            "FT.SYNUPDATE i drinks tea pot".split(),
            "FT.DICTADD words tree".split(),
            ["EVAL", f"for n = 1, {self.KEYS} do {fill} end", 0],
        )
        ended, answers = threading.Event(), []
        self.addCleanup(ended.set)
        arguments = first.nodes[1], ended, answers
        searcher = threading.Thread(target=self.keep_searching, args=arguments, daemon=True)
        searcher.start()
        wait_for(lambda: answers, "it has searched one cluster")

        def sizes():
            return [shard.leader().ask("DBSIZE") for shard in (first, *added)]

        for shard in added:
            first.leader().ask("SHARD", "ADD", address(shard.nodes[0]))
        first.leader().ask("SHARD", "REBALANCE")
        wait_for(lambda: min(sizes()) > self.KEYS / 4 and sum(sizes()) == self.KEYS, "it has grown")
        spelling = "FT.SPELLCHECK alias tee TERMS INCLUDE words".split()
        self.assertEqual(added[0].leader().ask(*spelling), first.leader().ask(*spelling))
        drain = ["SHARD", "DRAIN", *(address(shard.nodes[0]) for shard in added)]
        wait_for(lambda: first.leader().ask(*drain), "the moves have ended")
        wait_for(lambda: sizes() == [self.KEYS, 0, 0], "it has shrunk")
        so_far = len(answers)
        wait_for(lambda: len(answers) > so_far, "it still searches")
        ended.set()
        searcher.join()
        self.assertEqual(answers[0][0][0], str(self.KEYS))
        self.assertEqual(set(answers), {answers[0]})


if __name__ == "__main__":
    if SANITIZED and sys.argv[1:] == ["SmallShard"]:
        print("a sanitizer replaces jemalloc")
        sys.exit(SKIPPED)
    unittest.main(buffer=True)
