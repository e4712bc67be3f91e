"""Every difference from Redis that the comparison avoids or evens out, each with its reason."""

import contextlib
import math
import re
from typing import NamedTuple

from integration.search.search_replies import SORT_KEY

AVOIDED_VALUES = {
    "Redis joins the words around a line break": {"green\ntea"},
    "Redis lowers İ to two characters": {"İstanbul"},
    "Redis rounds numbers to 12 digits": {
        "9007199254740993", "12345678901234567890", "0.1234567890123456"},
    "Redis makes two groups of 0 and -0": {"-0"},
    "only Redis reads this place": {"nan,nan"},
    "only kvorum reads these": {" 13.4,52.5", "13.4,52.5 "},
    "Redis leaves the whole key out for a bad value": {
        *(("NUMERIC", text) for text in ("", " ", "nan", "1e400", " 5", "5 ", "abc", "1,2")),
        *(("GEO", text) for text in ("", "13.4", "13.4,52.5,1", "181,0", "0,86", "abc"))},
}


class Drawn(NamedTuple):
    """A command and its data, as the rules below ask about them."""

    index: tuple
    hashes: dict
    command: list

    @property
    def dialect(self):
        return int(self.command[-1])

    def has(self, *words):
        return any(word in self.command for word in words)

    def query_has(self, pattern, outside_brackets=False):
        query = self.command[2]
        if outside_brackets:
            query = re.sub(r"\[[^]]*\]|\{[^}]*\}", "[]", query)
        return re.search(pattern, query, re.IGNORECASE)

    def steps_have(self, pattern):
        return re.search(pattern, " ".join(map(str, self.command[3:])))

    def field_has(self, option):
        return any(option in field.options for field in self.index.fields)

    def values(self):
        return {value for fields in self.hashes.values() for value in fields.values()}

    def has_huge_number(self):
        return self.values() & {"inf", "-inf", "+inf", "Infinity", "1e15", "1e17", "1e300"}


AVOIDED_COMMANDS = {
    "kvorum skips the stop words of a phrase":
        lambda it: "STOPWORDS" in it.index.options and it.query_has(r'"[^"]*\b(red|cup)\b'),
    "Redis lets one word of a text stand for two equal ones of a phrase":
        lambda it: it.query_has(r'["(](\w+) \1[")]|["(]cups? cups?[")]|["(]run\w+ run\w+[")]'),
    "with SLOP or INORDER, Redis loses matches of parts that are not plain words":
        lambda it: it.has("SLOP", "INORDER") and not it.query_has(r"^[\w ]+$"),
    "Redis compares a fuzzy word with stems too":
        lambda it: it.query_has("%%gren%%"),
    "Redis finds the stem of the query's word in a NOSTEM field":
        lambda it: it.field_has("NOSTEM") and it.query_has(r"\bcups\b|\$p"),
    "Redis extends -, ~ and @field: over a following pattern, fuzzy word, number or parameter":
        lambda it: it.dialect > 1 and it.query_has(
            r"(?:(?:^|[ (])[-~]|@[tu|]+:).*[^|] (-?[0-9]|%|w'|\*|\w+\*|\$p)",
            outside_brackets=True),
    "in dialect 1 Redis takes a word after @field:{tag} | for one more tag":
        lambda it: it.dialect == 1 and it.query_has(r"@[gh]:\{[^}]*\} \| [^-@(]"),
    "Redis applies a group's slop, or a phrase's, to the conditions beside it too":
        lambda it: it.query_has(r"slop.*\}\)* [^|]") or (
            it.has("FILTER", "GEOFILTER") and it.query_has('slop|"')),
    "Redis can ignore a group's slop after another condition":
        lambda it: it.query_has(r"\) \(.*slop"),
    "Redis's INFIELDS with a NOINDEX field also hides the matches of other conditions":
        lambda it: it.has("INFIELDS") and it.field_has("NOINDEX"),
    "Redis takes a filter of KNN that has only stop words for *":
        lambda it: it.query_has("KNN") and (
            it.query_has(r"\bthe\b") or it.has("the") or "STOPWORDS" in it.index.options),
    "in dialect 1 Redis restricts a text field's condition by the field before it":
        lambda it: it.dialect == 1 and it.query_has(r"@[tu|]+:.*@[tu|]+:"),
    "Redis's negation of VECTOR_RANGE has keys that are in the range":
        lambda it: it.query_has("-.*VECTOR_RANGE"),
    "Redis looks for a suffix only in the fields that have WITHSUFFIXTRIE":
        lambda it: it.query_has(r"\*\w|w'") and len(
            {"WITHSUFFIXTRIE" in field.options for field in it.index.of_type("TEXT")}) > 1,
    "Redis takes the positions of a field's words from the other fields too":
        lambda it: it.query_has(r'@[tu]:(\(\w+ \w+\)=>|"\w+ )') or (
            it.has("INFIELDS") and it.query_has(r'slop|"\w+ ')),
    "Redis's slop can miss a word that a text has in two forms":
        lambda it: (it.has("SLOP", "INORDER") or it.query_has("slop")) and it.query_has("cup|run"),
    "in dialect 4 Redis sorts only by numbers, drops keys without one, and has other ties":
        lambda it: it.dialect == 4 and it.command[0] == "FT.SEARCH" and it.has("SORTBY")
        and not it.has("WITHCOUNT"),
    "Redis's times overflow for huge numbers":
        lambda it: it.steps_have(r"(minute|hour|day|month|year|timefmt)\w*\(")
        and it.has_huge_number(),
    "in Redis an empty text equals NULL":
        lambda it: it.steps_have("== NULL") and "" in it.values(),
    "after LOAD *, Redis's steps see numbers as texts, and no field that has an alias":
        lambda it: it.steps_have(r"LOAD \* (?!DIALECT|PARAMS)"),
    "Redis estimates COUNT_DISTINCTISH":
        lambda it: it.has("COUNT_DISTINCTISH"),
}


def avoids_value(field, value):
    return any({value, (field.type, value)} & values for values in AVOIDED_VALUES.values())


def avoids_command(index, hashes, command):
    return command[0] != "FT.TAGVALS" and any(
        applies(Drawn(index, hashes, command)) for applies in AVOIDED_COMMANDS.values())


class Distance(float):
    """The servers round differently, most of all with 16-bit elements."""

    def __eq__(self, other):
        return math.isclose(self, other, abs_tol=0.002)


def comparable_value(name, value):
    if isinstance(value, tuple):  # Redis's TOLIST and RANDOM_SAMPLE have no order
        return tuple(sorted(value, key=str)) if name != "e" else value
    if name == "d":
        return Distance(value)
    if name == SORT_KEY and value:
        # Redis writes 17 digits, and marks a number that is not SORTABLE as a text.
        with contextlib.suppress(ValueError):
            return (float.fromhex if value[1:].startswith("0x") else float)(value[1:])
    return "nan" if value == "-nan" else value


def ignored_names(index, command):
    """Beside a whole hash, Redis returns the alias of SORTBY's field as it was sorted by."""
    if command[0] != "FT.SEARCH" or "SORTBY" not in command or "RETURN" in command:
        return set()
    return {field.name for field in index.fields if field.name != field.identifier}


def comparable(index, command, answer):
    ignored = ignored_names(index, command)
    rows = [{name: comparable_value(name, row[name]) for name in sorted(row.keys() - ignored)}
            for row in answer.rows]
    if "SORTBY" not in command:  # the scores differ, and Redis's groups have no order
        rows.sort(key=str)
    # Redis counts only what it has read so far, in aggregates and in dialect 4.
    has_total = command[0] == "FT.SEARCH" and (command[-1] != "4" or "WITHCOUNT" in command)
    return answer._replace(rows=rows, total=answer.total if has_total else None)
