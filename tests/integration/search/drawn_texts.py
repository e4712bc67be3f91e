"""Draws texts, and the commands that highlight them, find their synonyms or correct spelling.

They avoid the differences that docs/reference/highlights.md lists.
"""

from integration.search.search_replies import pairs, plain

# Each of these is its own stem.
WORDS = ("cat car cart card dog dot fog frog bird bard fish dish wish lamp camp damp stamp north "
         "garden window carpet elm ox größ").split()
FORMS = "run runs running jump jumps jumped".split()
STOP_WORDS = ["the", "a", "and"]
GAPS = [" "] * 6 + [", ", ". ", "  ", "-", " \t", " (", "! "]
ALL_ROWS = ["LIMIT", "0", "100", "DIALECT", "2"]


def draw_text(rng):
    words = rng.choices(WORDS + FORMS + STOP_WORDS, k=rng.choice((1, 5, 20, 80)))
    # Redis drops the last word of a short text from its summary, unless punctuation follows.
    return "".join(rng.choice((word, word, word.capitalize())) + rng.choice(GAPS)
                   for word in words) + "."


def draw_texts(rng, fields=("t", "u"), options=()):
    schema = [word for field in fields for word in (field, "TEXT", *options)]
    return [["FT.CREATE", "i", "SCHEMA", *schema],
            *(["HSET", f"k{key}", *(word for field in fields for word in (field, draw_text(rng)))]
              for key in range(12))]


def draw_fields(rng):
    return rng.choice(([], [], ["FIELDS", "1", "t"], ["FIELDS", "2", "u", "t"]))


def draw_return(rng):
    return rng.choice(([], ["RETURN", "1", "t"], ["RETURN", "2", "t", "u"]))


def draw_highlight(rng):
    form = rng.choice(("{0}", "{0} {1}", "{0}|{1}", "{0} -{1}", "{0} ~{1}", "@t:{1}", '"{1} {2}"'))
    query = form.format(rng.choice(WORDS + FORMS), *rng.sample(WORDS, 2))
    return ["FT.SEARCH", "i", query, *draw_return(rng), "HIGHLIGHT", *draw_fields(rng),
            *rng.choice(([], ["TAGS", "[", "]"])), *ALL_ROWS]


def draw_summary(rng):
    query = "|".join(rng.sample(WORDS, rng.randint(1, 3)))
    return ["FT.SEARCH", "i", query, "VERBATIM", *draw_return(rng), "SUMMARIZE", *draw_fields(rng),
            "FRAGS", str(rng.randint(1, 4)), "LEN", str(rng.randint(1, 25)),
            *rng.choice(([], ["SEPARATOR", " | "])),
            *rng.choice(([], ["HIGHLIGHT", *draw_fields(rng)])), *ALL_ROWS]


def draw_synonyms(rng):
    return [["FT.SYNUPDATE", "i", f"g{rng.randrange(4)}", *rng.sample(WORDS, rng.randint(1, 3))]
            for _ in range(5)]


def draw_synonym_search(rng):
    query = rng.choice(("{0}", "{0} {1}", "{0}|{1}", "{0} -{1}")).format(*rng.sample(WORDS, 2))
    return ["FT.SEARCH", "i", query, *rng.choice(([], ["HIGHLIGHT"], ["VERBATIM"])), *ALL_ROWS]


def draw_typo(rng):
    word = rng.choice([word for word in WORDS if word.isascii() and len(word) > 3])
    at = rng.randrange(len(word))
    return word[:at] + rng.choice("mrsz") + word[at + rng.randrange(2):]


def draw_dictionaries(rng, names):
    return [["FT.DICTADD", name, *(draw_typo(rng) for _ in range(30))] for name in names]


def draw_spell_check(rng, included, excluded):
    # Each word comes once, as Redis would list it again.
    words = sorted({draw_typo(rng) for _ in range(3)})
    return ["FT.SPELLCHECK", "i", " ".join(words), "DISTANCE", rng.choice("12"),
            *rng.choice(([], ["TERMS", "INCLUDE", included])),
            *rng.choice(([], ["TERMS", "EXCLUDE", excluded]))]


def items_in(reply):
    if not reply.is_aggregate:
        raise AssertionError(f"not an array: {reply.show()}")
    return plain(reply)


def rows_in(reply):
    return {key: pairs(fields) for key, fields in pairs(items_in(reply)[1:]).items()}


def groups_in(reply):
    return {word: sorted(groups) for word, groups in pairs(items_in(reply)).items()}


def edits_between(word, other):
    row = range(len(other) + 1)
    for count, letter in enumerate(word, 1):
        above, row = row, [count]
        for at, each in enumerate(other):
            row.append(min(above[at] + (letter != each), above[at + 1] + 1, row[at] + 1))
    return row[-1]


def within_distance(corrections, command):
    distance = int(command[command.index("DISTANCE") + 1])
    return {word: {text: score for text, score in scores.items()
                   if edits_between(word, text) <= distance}
            for word, scores in corrections.items()}


def corrections_in(reply):
    return {word: {text: round(float(score), 5) for score, text in corrections}
            for _, word, corrections in items_in(reply)}
