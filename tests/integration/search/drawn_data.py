"""Draws the definition of an index, and hashes for it."""

import struct
from typing import NamedTuple

from integration.search import known_differences

WORDS = ("tea", "green", "black", "coffee", "cup", "cups", "running", "runs", "steel", "red",
         "teapot", "Tea", "GREEN", "häuser", "Éclair", "чай", "42", "a_b", "x")
TAGS = ("red", "Red", "steel", "gift", "green tea", "Éclair", "чай", "42", "a-b", "ada@x.org")
PLACES = ("13.4,52.5", "13.41,52.51", "2.35,48.85", "-74,40.7", "0,0", "179.9,-10")
NUMBERS = ("0", "1", "2", "2.5", "-3", "7", "10", "100", "1700000000")
ODD_VALUES = {
    "TEXT": ("", " ", "  tea  ", "the", "cup of tea", "green-tea", "green\\-tea", "tea, tea. TEA",
             "it's", "1.5", "-3", "ÉCLAIR", "Straße", "İstanbul", "ΟΔΟΣ", "green\ntea",
             "green\ttea", "日本茶", "green\u00a0tea", "10", "9"),
    "TAG": ("", " ", ",", "red,", ",red", "red,,gift", " red , gift ", "red,red", "red;gift", "RED",
            "ÉCLAIR", "Straße", "İstanbul", "ΟΔΟΣ", "green  tea", "a\\-b", "the", "10", "9", "1.0"),
    "NUMERIC": ("", " ", "inf", "-inf", "+inf", "Infinity", "nan", "1e3", "1E-7", "1e300", "1e400",
                "-0", "+5", "007", "5.", ".5", "2.50", " 5", "5 ", "0x10", "abc", "1,2",
                "9007199254740993", "12345678901234567890", "0.1234567890123456", "1e15", "1e17"),
    "GEO": ("", "13.4 52.5", "13.4, 52.5", " 13.4,52.5", "13.4,52.5 ", "13.4", "13.4,52.5,1",
            "181,0", "0,86", "0,85", "180,0", "-180,0", "1e1,5e1", "abc", "nan,nan"),
}
OPTIONS = {
    "TEXT": (["NOSTEM"], ["WEIGHT", "2"], ["INDEXEMPTY"], ["WITHSUFFIXTRIE"]),
    "TAG": (["SEPARATOR", ";"], ["CASESENSITIVE"], ["INDEXEMPTY"], ["WITHSUFFIXTRIE"]),
    "NUMERIC": (),
    "GEO": (),
}
INDEX_OPTIONS = (["STOPWORDS", "0"], ["STOPWORDS", "2", "red", "Cup"], ["LANGUAGE", "german"],
                 ["SCORE", "0.5"], ["NOFREQS"], ["NOHL"], ["MAXTEXTFIELDS"])
ELEMENT_FORMATS = {"FLOAT32": "f", "FLOAT64": "d", "FLOAT16": "e", "INT8": "b", "UINT8": "B"}
DIMENSIONS = 3
NAMES = {"t": "TEXT", "u": "TEXT", "g": "TAG", "h": "TAG", "n": "NUMERIC", "m": "NUMERIC",
         "p": "GEO", "v": "VECTOR"}


class Field(NamedTuple):
    identifier: str
    name: str
    type: str
    options: tuple

    def words(self):
        alias = ["AS", self.name] if self.name != self.identifier else []
        return [self.identifier, *alias, self.type, *self.options]


class Index(NamedTuple):
    options: tuple
    fields: tuple

    def command(self):
        return ["FT.CREATE", "i", "PREFIX", "1", "k", *self.options, "SCHEMA",
                *(word for field in self.fields for word in field.words())]

    def of_type(self, *types):
        return [field for field in self.fields if field.type in types]


def some(rng, choices, chance):
    """The words of some of the choices."""
    return [word for choice in choices if rng.random() < chance for word in choice]


def draw_field(rng, name, kind):
    if kind == "VECTOR":
        options = ["FLAT", "6", "TYPE", rng.choice(list(ELEMENT_FORMATS)), "DIM", str(DIMENSIONS),
                   "DISTANCE_METRIC", rng.choice(("L2", "IP", "COSINE"))]
        options += some(rng, [["INDEXMISSING"]], 0.3)
    else:
        options = some(rng, [*OPTIONS[kind], ["INDEXMISSING"]], 0.3)
        options += rng.choice(([], [], ["SORTABLE"], ["SORTABLE"], ["SORTABLE", "UNF"]))
        if "SORTABLE" in options and "INDEXMISSING" not in options:
            options += some(rng, [["NOINDEX"]], 0.05)
    return Field(rng.choice((name, name, name, "raw_" + name)), name, kind, tuple(options))


def draw_index(rng):
    return Index(tuple(some(rng, rng.sample(INDEX_OPTIONS, 1), 0.5)),
                 tuple(draw_field(rng, name, kind) for name, kind in NAMES.items()))


def draw_vector(rng, field):
    element = ELEMENT_FORMATS[field.options[field.options.index("TYPE") + 1]]
    numbers = [rng.randint(0 if element == "B" else -9, 9) for _ in range(DIMENSIONS - 1)]
    return struct.pack(f"<{DIMENSIONS}{element}", *numbers, rng.randint(1, 9))


def draw_value(rng, field, oddness):
    if field.type == "VECTOR":
        return draw_vector(rng, field)
    if rng.random() < oddness:
        return rng.choice([value for value in ODD_VALUES[field.type]
                           if not known_differences.avoids_value(field, value)])
    if field.type == "TEXT":
        return " ".join(rng.choices(WORDS, k=rng.randint(1, 5)))
    if field.type == "TAG":
        separator = ";" if ";" in field.options else ","
        return separator.join(rng.choices(TAGS, k=rng.choice((1, 1, 2, 3))))
    return rng.choice(NUMBERS if field.type == "NUMERIC" else PLACES)


def draw_hashes(rng, index, count):
    """As {key: {field: value}}. Each has the field `x`, which the index lacks."""
    oddness = rng.choice((0, 0.1, 0.3))
    presence = rng.choice((1, 0.85))
    return {f"k{number:02}": {"x": rng.choice(WORDS + NUMBERS),
                              **{field.identifier: draw_value(rng, field, oddness)
                                 for field in index.fields if rng.random() < presence}}
            for number in range(count)}
