"""The verdict accepts what the ledgers explain, and nothing else."""

import unittest

import paths  # noqa: F401
from writers import Ledger
from verdict import problems

RIGHT = {b"counter:0": b"5", b"totals:0": {b"f": b"-1"}, b"session:a": b"x", b"contested:0": b"b",
         b"set:0": {b"2"}, b"queue:0": [b"2"], b"journal": [b"a1", b"b1", b"a2"]}
WRONG = [(b"counter:0", b"3"), (b"totals:0", {}), (b"session:a", b"old"), (b"session:b", b"back"),
         (b"contested:0", b"old"), (b"set:0", set()), (b"set:0", {b"1", b"2"}), (b"queue:0", []),
         (b"queue:0", [b"2", b"2"]), (b"journal", [b"a2", b"b1", b"a1"]),
         (b"journal", [b"a1", b"b1", b"a2", b"c"])]


def ledgers():
    a, b = Ledger(), Ledger()
    a.sums.update({(b"counter:0", None): 2, (b"totals:0", b"f"): -1})
    b.sums.update({(b"counter:0", None): 3})
    a.own, b.own = {b"session:a": b"x"}, {b"session:b": None}
    a.contested, b.contested = {b"contested:0": b"a"}, {b"contested:0": b"b"}
    a.added, b.removed = {(b"set:0", b"1"), (b"set:0", b"2")}, {(b"set:0", b"1")}
    a.pushed = {(b"queue:0", b"1"), (b"queue:0", b"2")}
    a.popped = b.popped = {(b"queue:0", b"1")}
    a.journal, b.journal = [b"a1", b"a2"], [b"b1"]
    return [a, b]


class Verdict(unittest.TestCase):
    def test_each_wrong_value_is_found(self):
        self.assertEqual(problems(RIGHT, ledgers()), [])
        for key, value in WRONG:
            self.assertEqual(len(problems({**RIGHT, key: value}, ledgers())), 1, (key, value))


if __name__ == "__main__":
    unittest.main()
