"""Random edits of a long JSON document through a follower, beside the same on Python's values. See
migration_fixture.py."""

import copy
import json
import unittest

from integration.migration.changes_test import read_on, replay
from integration.migration.module_types_test import ModuleTypesTest
from integration.migration_fixture import Refused, wait_for

EDITS = 600


def text_of(value):
    return json.dumps(value, separators=(",", ":"), ensure_ascii=False)


def merged(target, patch):
    if not isinstance(patch, dict):
        return patch
    result = dict(target) if isinstance(target, dict) else {}
    for name, value in patch.items():
        if value is None:
            result.pop(name, None)
        else:
            result[name] = merged(result.get(name), value)
    return result


class Edits:
    """Each edit_* changes the document, and returns the command that does the same."""

    def __init__(self, rng):
        self.rng = rng
        self.document = {
            "log": [self.item() for _ in range(4000)], "text": "é\n" * 20_000,
            "users": {f"user {i}": self.item() for i in range(4000)}, "count": 0}

    def draw(self):
        return getattr(self, self.rng.choice([name for name in dir(self) if name[:5] == "edit_"]))()

    def item(self):
        return {"n": self.rng.randrange(2000), "on": True, "s": '"x' * self.rng.randrange(20)}

    def user(self):
        return f"user {self.rng.randrange(4200)}"

    def index(self):
        return self.rng.randrange(-2000, 2000)

    def edit_insert(self):
        index, items = self.index(), [self.item(), self.item()]
        self.document["log"][index:index] = items
        return "JSON.ARRINSERT", "$.log", index, *map(text_of, items)

    def edit_append(self):
        self.document["log"].append(self.item())
        return "JSON.ARRAPPEND", "$.log", text_of(self.document["log"][-1])

    def edit_pop(self):
        index = self.rng.choice([0, -1, self.index()])
        del self.document["log"][index]
        return "JSON.ARRPOP", "$.log", index

    def edit_trim(self):
        first, last = self.rng.randrange(5), self.rng.randrange(1, 5)
        self.document["log"] = self.document["log"][first:len(self.document["log"]) - last + 1]
        return "JSON.ARRTRIM", "$.log", first, -last

    def edit_extend(self):
        self.document["text"] += "\t\\ü"
        return "JSON.STRAPPEND", "$.text", text_of("\t\\ü")

    def edit_set(self):
        name = self.user()
        self.document["users"][name] = self.item()
        return "JSON.SET", f"$.users['{name}']", text_of(self.document["users"][name])

    def edit_merge(self):
        patch = {"users": {self.user(): self.rng.choice([None, {"s": None}, self.item()])
                           for _ in range(self.rng.randrange(8))}, "count": self.rng.randrange(999)}
        self.document = merged(self.document, patch)
        return "JSON.MERGE", "$", text_of(patch)

    def edit_several(self):
        number = self.rng.randrange(2000)
        for item in [*self.document["log"], *self.document["users"].values()]:
            if item.get("n") == number:
                item["n"] += 990
        return "JSON.NUMINCRBY", f"$.*[?(@.n=={number})].n", 990

    def edit_delete(self):
        number = self.rng.randrange(2000)
        self.document["log"] = [item for item in self.document["log"] if item["n"] != number]
        return "JSON.DEL", f"$.log[?(@.n=={number})]"


class LongDocument(ModuleTypesTest):
    def check(self, document, *nodes):
        for node in nodes:
            self.assertTrue(node.ask("JSON.GET", "k").decode() == text_of(document), node.name)
            name = self.rng.choice(list(document["users"]))
            self.assertEqual(json.loads(node.ask("JSON.GET", "k", f"users['{name}']", "log[-9]")),
                             {f"users['{name}']": document["users"][name],
                              "log[-9]": document["log"][-9]})

    def test_edits_agree_after_undo_restart_and_a_replay_of_their_changes(self):
        cluster, other, edits = self.cluster(3), self.node(), Edits(self.rng)
        follower = next(node for node in cluster.nodes if node is not cluster.leader())
        self.wait_until_serving(*cluster.nodes)
        for node in follower, other:
            node.ask("JSON.SET", "k", "$", text_of(edits.document))
        start, _ = follower.ask("CHANGES", "NOW")

        def draw():
            name, *words = edits.draw()
            return name, "k", *words

        for done in range(EDITS):
            follower.ask(*draw())
            if done % 50 != 0:
                continue
            before = copy.deepcopy(edits.document)
            with self.assertRaisesRegex(Refused, "EXECABORT"):
                follower.ask_all(["CLIENT", "ROLLBACK", "ON"], ["MULTI"],
                                 *(draw() for _ in range(8)), ["INCR", "k"], ["EXEC"])
            edits.document = before
            self.check(edits.document, *cluster.nodes)

        changes, _ = read_on(follower, start)
        self.assertLess(max(len(b"".join(change[5])) for change in changes), 400)
        self.assertLess(len(changes), 4 * EDITS)
        replay(changes, other)
        self.restart(*cluster.nodes)
        self.check(edits.document, other, *cluster.nodes)
        wait_for(lambda: len({node.info("quorum")["digest"] for node in cluster.nodes}) == 1,
                 "the digests are equal")


if __name__ == "__main__":
    unittest.main(buffer=True)
