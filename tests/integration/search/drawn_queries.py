"""Draws queries, and the options of FT.SEARCH."""

import re

from integration.search.drawn_data import NUMBERS, PLACES, TAGS, WORDS, draw_vector, some

QUERY_WORDS = (*WORDS, "run", "haus", "éclair", "straße", "STRASSE", "οδος", "istanbul", "the",
               "green\\-tea", "日本茶", "5", "1.5", "10")
QUERY_TAGS = (*TAGS, "RED", "éclair", "straße", "οδος", "the", "red;gift", "green  tea", "1.0", "1")
BOUNDS = (*NUMBERS, "-inf", "+inf", "inf", "1e3", "-0", ".5", "5", "9007199254740992")
PATTERNS = ("te*", "GR*", "cup*", "runn*", "hä*", "ÉC*", "*ea", "*ee*", "*ай", "t*", "4*", "re*")
FUZZY = ("%tee%", "%%gren%%", "%cap%", "%hauser%", "%Rad%", "%чаи%", "%%%coffin%%%")
WILDCARDS = ("w'te?'", "w'*ee*'", "w'R?d'", "w'c*s'", "w'h?user'", "w'*'")


def escaped(tag):
    return re.sub(r"([^\w])", r"\\\1", tag)


class QueryMaker:
    """Makes one query. `tail` then has its parameters and dialect."""

    def __init__(self, rng, index):
        self.rng, self.index = rng, index
        self.dialect = rng.randint(1, 4)
        self.parameters = []

    def tail(self):
        count = len(self.parameters)
        return [*(["PARAMS", str(count), *self.parameters] if count else []),
                "DIALECT", str(self.dialect)]

    def field(self, kind):
        return self.rng.choice(self.index.of_type(kind))

    def parameter(self, value):
        name = f"p{len(self.parameters) // 2}"
        self.parameters += [name, value]
        return "$" + name

    def newer(self, chance):
        """Whether to use a form that dialect 1 lacks."""
        return self.dialect > 1 and self.rng.random() < chance

    def word(self):
        word = self.rng.choice(QUERY_WORDS)
        return self.parameter(word) if self.newer(0.1) else word

    def words(self):
        rng = self.rng
        if self.newer(0.08):
            return rng.choice(WILDCARDS)
        return rng.choice((
            self.word, self.word, self.word,
            lambda: rng.choice(PATTERNS),
            lambda: rng.choice(FUZZY),
            lambda: '"' + " ".join(rng.choices(WORDS, k=rng.randint(1, 2))) + '"',
            lambda: f"({self.word()}|{self.word()})",
            lambda: f"({rng.choice(WORDS)} {rng.choice(WORDS)})=>{{$slop: {rng.randint(0, 2)};"
                    f" $inorder: {rng.choice(('true', 'false'))}}}"))()

    def text(self):
        field = self.field("TEXT")
        if "INDEXEMPTY" in field.options and self.newer(0.2):
            return f'@{field.name}:""'
        scope = self.rng.choice(("", "", f"@{field.name}:", f"@{field.name}:", "@t|u:"))
        return scope + self.words()

    def one_tag(self, field):
        tag = self.rng.choice(QUERY_TAGS)
        if "INDEXEMPTY" in field.options and self.newer(0.2):
            return '""'
        if self.newer(0.15):
            return self.parameter(tag)
        if self.newer(0.15):
            return f'"{tag}"'
        if self.newer(0.08):
            return self.rng.choice(WILDCARDS)
        return self.rng.choice(PATTERNS) if self.rng.random() < 0.15 else escaped(tag)

    def tag(self):
        field = self.field("TAG")
        tags = [self.one_tag(field) for _ in range(self.rng.choice((1, 1, 2)))]
        return f"@{field.name}:{{{' | '.join(tags)}}}"

    def number(self):
        name = self.field("NUMERIC").name
        ends = self.rng.choices(BOUNDS, k=2)
        if self.rng.random() < 0.95:
            ends.sort(key=float)
        low, high = (self.parameter(end) if self.newer(0.1) else end for end in ends)
        if self.newer(0.3):
            end = self.rng.choice((low, high))
            return self.rng.choice([f"@{name}:[{end}]", *(
                f"@{name}{sign}{end}" for sign in ("==", "!=", "<", "<=", ">", ">="))])
        return "@{}:[{}{} {}{}]".format(name, self.rng.choice(("", "", "(")), low,
                                        self.rng.choice(("", "", "(")), high)

    def circle(self):
        return [*self.rng.choice(PLACES).split(","), self.rng.choice(("1", "5", "900", "7000")),
                self.rng.choice(("m", "km", "KM", "mi", "ft"))]

    def place(self):
        return f"@p:[{' '.join(self.circle())}]"

    def vector(self):
        return self.parameter(draw_vector(self.rng, self.field("VECTOR")))

    def condition(self):
        missing = [field.name for field in self.index.fields if "INDEXMISSING" in field.options]
        if missing and self.newer(0.08):
            return f"ismissing(@{self.rng.choice(missing)})"
        if self.newer(0.06):
            radius = self.rng.choice(("0.3217", "1.4321", "60.5"))
            return f"@v:[VECTOR_RANGE {radius} {self.vector()}]"
        return self.rng.choice((self.text, self.text, self.tag, self.number, self.place))()

    def query(self, depth=2):
        if depth == 0 or self.rng.random() < 0.55:
            return self.condition()
        form = self.rng.choice(("{} {}", "({}) ({})", "{} | {}", "({}) | ({})", "-{}", "-({})",
                                "{} -{}", "({}) ~({})"))
        return form.format(*(self.query(depth - 1) for _ in range(form.count("{}"))))

    def nearest(self):
        """It asks for all keys, as either server may choose among equally near ones."""
        among = self.rng.choice(("*", f"({self.condition()})"))
        return f"{among}=>[KNN 50 @v {self.vector()} AS d]"


def draw_return(rng, index):
    names = [name for field in index.fields for name in (field.name, field.identifier)]
    words = []
    for name in rng.sample(sorted({*names, "x", "absent"}), rng.randint(1, 3)):
        words += [name, *some(rng, [["AS", "as_" + name]], 0.2)]
    return ["RETURN", str(len(words)), *words]


def draw_matching(rng, index):
    """A search that shows which keys match."""
    maker = QueryMaker(rng, index)
    query = maker.query()
    options = some(rng, (["VERBATIM"], ["NOSTOPWORDS"], ["LANGUAGE", "german"],
                         ["INFIELDS", "1", "t"], ["INKEYS", "3", "k01", "k02", "absent"],
                         ["SLOP", "1"], ["INORDER"], ["FILTER", "n", "(0", "10"],
                         ["GEOFILTER", "p", *maker.circle()]), 0.03)
    return ["FT.SEARCH", "i", query, "NOCONTENT", *options, "LIMIT", "0", "100", *maker.tail()]


def draw_listing(rng, index):
    """A search that shows values and their order."""
    maker = QueryMaker(rng, index)
    if maker.newer(0.15):
        return ["FT.SEARCH", "i", maker.nearest(), "RETURN", "1", "d", "LIMIT", "0", "100",
                *maker.tail()]
    query = maker.tag() if rng.random() < 0.2 else "*"
    options = rng.choice(([], ["NOCONTENT"], draw_return(rng, index), draw_return(rng, index)))
    page = ["0", "100"]
    if rng.random() < 0.6:
        field = rng.choice(index.of_type("TEXT", "TAG", "NUMERIC", "GEO"))
        options += ["SORTBY", field.name, *rng.choice(([], ["ASC"], ["DESC"])),
                    *some(rng, [["WITHSORTKEYS"]], 0.3)]
        options += some(rng, [["WITHCOUNT"]], 0.9 if maker.dialect == 4 else 0.1)
        page = rng.choice((page, page, ["0", "3"], ["2", "4"], ["50", "5"], ["0", "0"]))
    return ["FT.SEARCH", "i", query, *options, "LIMIT", *page, *maker.tail()]


def draw_tag_values(rng, index):
    return ["FT.TAGVALS", "i", rng.choice(index.of_type("TAG")).name]
