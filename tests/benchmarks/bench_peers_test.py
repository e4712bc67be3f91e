#!/usr/bin/python3
"""scripts/bench finds its peers, quotes the right one, and keeps what it has measured. The
arguments are kvorum_load and kvorum_canned."""

import socket
import sys
import tempfile
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts" / "bench.d"))

import features  # noqa: E402
import kvrocks  # noqa: E402
import peers  # noqa: E402
import sweep_chart  # noqa: E402
from comparison import compare  # noqa: E402
from kept import KeptResults, Result  # noqa: E402
from load import Load, Spread  # noqa: E402
from main_table import SECTIONS, MainTable  # noqa: E402
from report import Goal, table  # noqa: E402
from sections import rotated  # noqa: E402
from servers import BenchError, CannedServer, Workspace  # noqa: E402
from sweep import load_rows, summary  # noqa: E402
from sweep_rows import DataSet, steps_of, write  # noqa: E402

LOAD = Path(sys.argv.pop(1)).resolve()
CANNED = Path(sys.argv.pop(1)).resolve()


class InFolder(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(dir=Path.cwd())
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)


class FindingPeers(InFolder):
    def program(self, path, says):
        program = self.folder / path
        program.parent.mkdir(exist_ok=True)
        program.write_text(f"#!/bin/sh\necho '{says} sha=0:0 bits=64'\n")
        program.chmod(0o755)
        return program

    def test_each_version_is_found_once_and_named_by_what_it_says(self):
        new = self.program("a/redis-server", "Redis server v=8.8.0")
        valkey = self.program("b/redis-server", "Valkey server v=9.1.0")
        self.program("b/valkey-server", "Valkey server v=9.1.0")
        old = self.program("c/redis-server", "Redis server v=7.0.15")
        first_valkey = self.program("c/valkey-server", "Server v=7.2.5")
        self.program("d/redis-server", "Redis server v=8.8.0")
        self.program("e/redis-server", "kvorum-server 0.1.0 (speaks the protocol of Redis 7.4.0)")
        self.assertEqual(peers.find([], [self.folder / name for name in "abcdef"]),
                         {"Redis 8.8.0": new, "Valkey 9.1.0": valkey, "Redis 7.0.15": old,
                          "Valkey 7.2.5": first_valkey})

    def test_all_given_builds_of_one_version_count(self):
        one, two, _ = (self.program(f"{name}/redis-server", "Redis server v=8.8.0")
                       for name in "abc")
        self.assertEqual(peers.find([str(one), str(two)], [self.folder / "c"]),
                         {"Redis 8.8.0": one, "Redis 8.8.0 #2": two})

    def test_a_given_program_that_is_no_peer_is_refused_by_name(self):
        for path in (self.folder / "missing", self.program("other", "memcached 1.6")):
            with self.assertRaisesRegex(BenchError, path.name):
                peers.find([str(path)], [])

    def test_the_first_kvrocks_that_gives_its_version_is_found(self):
        self.program("a/kvrocks", "something else")
        self.program("b/kvrocks", "kvrocks version 2.14.0")
        self.program("c/kvrocks", "kvrocks version 2.15.0")
        workspace = Workspace(self.folder)
        folders = [self.folder / name for name in ("missing", "a", "b", "c")]
        self.assertEqual(kvrocks.find(workspace, folders).name, "Kvrocks 2.14.0")
        self.assertIsNone(kvrocks.find(workspace, folders[:2]))

    def test_kvorum_peers_comes_before_path_and_an_empty_entry_is_no_folder(self):
        self.assertEqual(peers.folders_to_search({"PATH": "/c::", "KVORUM_PEERS": "/a:/b"}),
                         [Path(name) for name in ("/a", "/b", "/c", "/usr/bin")])


class ChoosingTheBest(unittest.TestCase):
    TURNS = {"ours": [20, 40, 20], "lucky once": [8, 900, 8], "steady": [10, 20, 10]}

    def test_the_best_median_wins_and_ratios_are_of_the_same_turn(self):
        row = compare("", "", "/s", self.TURNS, higher_is_better=True)
        self.assertEqual((row.peer, row.theirs, row.ratio), ("steady", 10, Spread(2, 2, 2)))
        self.assertEqual(row.peers, {"lucky once": 8, "steady": 10})

    def test_where_less_is_better_the_least_wins(self):
        row = compare("", "", "ms", self.TURNS, goal=Goal("ratio", at_most=2))
        self.assertEqual((row.peer, row.ratio.median, row.reached), ("lucky once", 2.5, False))

    def test_without_a_peer_no_goal_is_reached_and_the_table_says_why(self):
        row = compare("", "", "/s", {"ours": [1]}, goal=Goal("ratio", at_least=1),
                      left_out={"Redis 7.0.15": "no WAITAOF"})
        self.assertIsNone(row.reached)
        self.assertIn("Redis 7.0.15: left out (no WAITAOF)", table([row], "kvorum"))

    def test_three_servers_take_their_turns_in_every_order(self):
        self.assertEqual(len({tuple(rotated("abc", turn)) for turn in range(6)}), 6)


class KeepingResults(InFolder):
    MACHINE = {"cpu": "", "cores": 2, "kernel": "", "filesystem": "", "date": "", "quick": False,
               "commit": "abc", "subject": "kvorum", "peers": ["Valkey 9.1.0"]}

    def test_a_section_that_is_run_again_replaces_only_itself(self):
        kept = KeptResults(self.folder)
        for section, ours in (("get", 11), ("set", 12), ("get", 30)):
            row = compare(section, "", "/s", {"kvorum": [ours], "Valkey 9.1.0": [10]},
                          higher_is_better=True, goal=Goal("ratio", at_least=2), headline=section)
            kept.keep(section, Result([row], self.MACHINE), {})
        main = MainTable(kept)
        self.assertEqual(set(SECTIONS) - set(main.missing), {"get", "set"})
        self.assertEqual(main.text().splitlines()[2:4],
                         ["| get | 30 /s | Valkey 9.1.0 | 10 /s | 3.00× | ≥ 2× |",
                          "| set | 12 /s | Valkey 9.1.0 | 10 /s | 1.20× | ≥ 2× ✗ |"])
        self.assertIn(">3.00×<", main.plot())


class SweepSummary(unittest.TestCase):
    def test_reads_count_for_both_policies_and_a_latency_counts_inversely(self):
        rows = [compare(section, section, "", {"ours": [ours], "peer": [1]}, higher_is_better=rate)
                for section, ours, rate in (("reads", 2, True), ("everysec", 8, False),
                                            ("always", 8, True))]
        self.assertEqual([(row.label, round(row.ratio.median, 6)) for row in summary(rows)],
                         [("geometric mean", 0.5), ("worst: everysec", 8),
                          ("geometric mean", 4), ("worst: reads", 2)])
        plot = sweep_chart.draw([*rows, *summary(rows)], "ours", ["peer"], "")
        self.assertIn("everysec: 2 loads, geometric mean 0.50×", plot)
        self.assertIn("slowest, 0.12×: everysec", plot)


class SweepRows(unittest.TestCase):
    LOAD = write("SET key value", aim=1.5, processor_aim=1.0)

    @staticmethod
    def target(name: str, rate: int, processor_us: int) -> dict:
        return {"name": name, "generator_busy": 0,
                "slices": [{"rate": rate, "requests": 10, "process_ns": 10_000 * processor_us}]}

    def rows(self, section: str) -> list:
        targets = [self.target("ours", 200, 3), self.target("thrifty", 50, 1),
                   self.target("fast", 100, 6)]
        return list(load_rows(section, DataSet("data", 1, [], []), self.LOAD, targets,
                              [self.target("canned", 400, 1)]))

    def test_the_canned_rate_and_the_processor_time_are_beside_the_fastest_peer(self) -> None:
        rate, time = self.rows("everysec")
        self.assertEqual(rate.peers, {"thrifty": 50, "fast": 100})
        self.assertEqual(rate.canned, {"rate": 400, "ratio": 4})
        self.assertEqual(rate.processor_us, {"ours": 3, "theirs": 6, "ratio": 0.5})
        self.assertEqual(rate.note, "canned: 400 /s, 4.00×; "
                                    "processor time for a request: 3 µs beside 6 µs, 0.50×")
        self.assertEqual((time.peer, time.ratio.median), ("fast", 0.5))

    def test_aims_hold_only_with_everysec(self) -> None:
        self.assertEqual([row.goal for row in self.rows("everysec")],
                         [Goal("ratio", at_least=1.5), Goal("ratio", at_most=1)])
        self.assertEqual([row.goal for row in self.rows("always")], [Goal("ratio", at_least=0.95)])

    def test_processor_time_counts_in_no_mean(self) -> None:
        means = [row.note for row in summary(2 * self.rows("everysec")) if "mean" in row.label]
        self.assertEqual(means, 2 * ["behind in 0 of 2 rows"])

    def test_no_sequence_of_the_features_is_split_between_connections(self) -> None:
        for data in features.DATA_SETS:
            for load in data.workloads:
                self.assertEqual(load.pipeline % len(steps_of(load.command)), 0, load.name)


class CannedReplies(InFolder):
    def setUp(self):
        super().setUp()
        self.workspace = Workspace(self.folder)
        self.addCleanup(self.workspace.close)
        self.server = CannedServer(self.workspace, CANNED.parent)
        self.server.start("none")

    def test_each_request_gets_one_reply_wherever_it_is_cut(self):
        request = b"*2\r\n$3\r\nGET\r\n$4\r\n*1\r\n\r\n"
        reply = b"$64\r\n" + b"v" * 64 + b"\r\n"
        with socket.create_connection(("127.0.0.1", self.server.port), 60) as client, \
                client.makefile("rb") as replies:
            client.sendall(request + request[:15])
            self.assertEqual(replies.read(len(reply)), reply)
            client.sendall(request[15:] + request * 1500)
            client.shutdown(socket.SHUT_WR)
            self.assertEqual(replies.read(), reply * 1501)

    def test_a_load_reports_the_processor_time_of_the_server(self):
        schedstat = Path(f"/proc/{self.server.pid}/schedstat")
        target = Load(self.workspace, LOAD, [self.server.view(timed=True)], requests=5000,
                      slice_ms=0, slices=2).results()[0]
        self.assertEqual(target["requests"], 10000)
        self.assertGreater(target["main_thread_ns"], 0)
        self.assertGreaterEqual(self.server.cpu_s() * 1e9, target["process_ns"])
        self.assertLessEqual(target["main_thread_ns"], int(schedstat.read_text().split()[0]))


if __name__ == "__main__":
    unittest.main(verbosity=2)
