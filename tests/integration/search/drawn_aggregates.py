"""Draws the steps and expressions of FT.AGGREGATE."""

from integration.search.drawn_data import some
from integration.search.drawn_queries import QueryMaker

# {n} stands for a number, {s} for a text, {a} for either, and {p} for a place.
EXPRESSIONS = (
    "{a}", "{n} + {n}", "{n} - {n} * {n}", "{n} / {n}", "{n} % {n}", "{n} ^ 2", "2 ^ 3 ^ {n}",
    "{n} - {n} - {n}", "{n} / {n} * {n}", "abs({n})", "ceil({n})", "floor({n})", "sqrt({n})",
    "exp({n})", "log({n})", "log2({n})", "to_number({a})", "to_str({a})", "lower({s})",
    "upper({s})", "upper({n})", "strlen({s})", "startswith({s}, {s})", "contains({s}, {s})",
    "substr({s}, 1, 3)", "substr({s}, -2, -1)", "substr({s}, 0, -2)", "substr({s}, 50, 1)",
    'format("%s-%s%%", {a}, {a})', "split({s})", 'split({s}, " ;", "r")', "timefmt({n})",
    'timefmt({n}, "%Y/%j %H")', 'parsetime("2024-02-29", "%Y-%m-%d")', 'parsetime({s}, "%d")',
    "minute({n})", "hour({n})", "day({n})", "month({n})", "year({n})", "dayofmonth({n})",
    "monthofyear({n})", "dayofyear({n})", "dayofweek({n})", "geodistance({p}, {p})",
    "geodistance({p}, 13.4, 52.5)")
CONDITIONS = (
    "{n} < {n}", "{n} >= {n}", "{n} == {n}", "{s} == {s}", "{s} != {s}", "{s} > {s}", "{a} == {a}",
    "{a} <= {a}", "{a} == NULL", "{a}", "!{a}", "{a} && {a}", "{a} || {a}",
    "{n} > 1 || {n} < 1 && {n} > 2", "!({n} > 2)", "startswith({s}, {s})")
LITERALS = {"n": ("0", "2", "-3", "2.5", "1e3"), "s": ('"tea"', "'Red'", '"red"', '""', '"10"'),
            "p": ('"2.35,48.85"',)}
TYPES = {"n": ("NUMERIC",), "s": ("TEXT", "TAG"), "p": ("GEO",)}
REDUCERS = ("COUNT", "COUNT_DISTINCT", "COUNT_DISTINCTISH", "SUM", "AVG", "MIN", "MAX", "STDDEV",
            "QUANTILE", "TOLIST", "FIRST_VALUE", "RANDOM_SAMPLE")


class AggregateMaker:
    """Makes one aggregate. `used` has the fields that its steps name."""

    def __init__(self, rng, index):
        self.rng, self.index = rng, index
        self.used = []

    def property(self, kinds="ns"):
        name = "@" + self.rng.choice(self.index.of_type(*TYPES[self.rng.choice(kinds)])).name
        if name not in self.used:
            self.used.append(name)
        return name

    def expression(self, forms):
        """Returns also a filter for the rows that have its properties."""
        first, *parts = self.rng.choice(forms).split("{")
        operands = []
        for part in parts:
            kind = self.rng.choice("ns") if part[0] == "a" else part[0]
            is_literal = operands and self.rng.random() < 0.6
            operands.append(self.rng.choice(LITERALS[kind]) if is_literal else self.property(kind))
        tests = [f"exists({operand})" for operand in operands if operand.startswith("@")]
        return (first + "".join(operand + part[2:] for operand, part in zip(operands, parts)),
                ["FILTER", " && ".join(tests)] if tests else [])

    def apply(self):
        expression, guard = self.expression(self.rng.choice((EXPRESSIONS, EXPRESSIONS, CONDITIONS)))
        return [*guard, "APPLY", expression, "AS", "e"]

    def filter(self):
        expression, guard = self.expression(CONDITIONS)
        return [*guard, "FILTER", expression]

    def order(self, names):
        words = [word for name in names
                 for word in (name, *self.rng.choice(([], ["ASC"], ["DESC"])))]
        return ["SORTBY", str(len(words)), *words,
                *self.rng.choice(([], ["MAX", "100"], ["MAX", "3"], ["LIMIT", "2", "5"]))]

    def sort(self):
        return self.order([self.property(), "@__key"])

    def reducer(self):
        name = self.rng.choice(REDUCERS)
        arguments = [] if name == "COUNT" else [self.property("nns")]
        if name == "QUANTILE":
            arguments.append(self.rng.choice(("0", "0.25", "0.5", "0.9", "1")))
        elif name == "RANDOM_SAMPLE":
            arguments.append("100")
        elif name == "FIRST_VALUE" and self.rng.random() < 0.7:
            arguments += ["BY", self.property(), *self.rng.choice(([], ["ASC"], ["DESC"]))]
        return ["REDUCE", name, str(len(arguments)), *arguments,
                *some(self.rng, [["AS", "r"]], 0.8)]

    def group(self):
        steps = []
        if self.rng.random() < 0.15:
            name = self.property("s")
            steps = ["FILTER", f"exists({name})", "APPLY", f"split({name})", "AS", "e"]
            keys = ["@e"]
        else:
            keys = sorted({self.property("nssp") for _ in range(self.rng.choice((0, 1, 1, 2)))})
        steps += ["GROUPBY", str(len(keys)), *keys, *self.reducer()]
        return steps + (self.order(keys) if keys and self.rng.random() < 0.2 else [])

    def load(self):
        self.property("nsp")
        return []


def draw_aggregate(rng, index):
    maker, queries = AggregateMaker(rng, index), QueryMaker(rng, index)
    steps = rng.choice((maker.apply, maker.apply, maker.filter, maker.sort, maker.group,
                        maker.group, maker.load))()
    loaded = ["@__key", *rng.choice(([], maker.used))]
    if not steps:
        loaded += rng.choice((["@x"], ["x", "AS", "y"], ["@absent"], ["@v"]))
    load = ["LOAD", str(len(loaded)), *loaded]
    if "@__key" not in steps and rng.random() < 0.1:
        load = ["LOAD", "*"]
    query = queries.tag() if rng.random() < 0.1 else "*"
    return ["FT.AGGREGATE", "i", query, *load, *steps, *queries.tail()]
