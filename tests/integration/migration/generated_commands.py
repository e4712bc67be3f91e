"""Write commands with edge arguments, made from the grammar in a server's COMMAND DOCS.

A new command needs nothing here, unless none of the values below makes it succeed: then its
argument's name gets an entry in VALUES."""

from integration.migration_fixture import as_map

FUTURE_MS = 4_000_000_000_000  # also of stream IDs, as idempotent IDs expire by them
LONG = b"x" * 70  # too long for Redis's encodings of small collections
NAMES = [b"a", b"b", b"c", b"1", b"2", b"7", b"-3", b"", b"m100", b"\0\xff\r\n", b"007", LONG]
INTEGERS = [0, 1, 1, 2, 2, 3, -1, -1, -2, 7, 100, 130, -130, 2**31, 2**63 - 1, -2**63]
REALS = ["0", "-0", "1", "-1", "0.1", "2.5", "1e308", "5e-324", "1e17", "1e23", "inf", "-inf"]
IDS = [f"{FUTURE_MS + n}-0" for n in (1, 1, 2, 2, 3, 4, 5, 6, 100, 101, 130, 999)]
IDS += ["0-0", "0-1", f"{FUTURE_MS + 2}", f"{2**64 - 1}-{2**64 - 1}"]
PLACES = [(13.36, 38.11), (13.36, 38.11), (15.08, 37.5), (13.36, 38.2), (13.5, 38.11), (0, 0),
          (180, 0), (-179.99, 0.01), (10, 85.05112878), (-170, 84.9), (100, -85)]
LIMITS = ["-inf", "+inf", "0", "(0", "1", "(2", "50", "-", "+", "[a", "(b", "[m100", "[m2", "[c"]


def library(name, result):
    return f"#!lua name={name}\nredis.register_function('{name}_f', function(keys) {result} end)"


LIBRARIES = [library("one", "return redis.call('INCRBYFLOAT', keys[1], 0.1)"),
             library("one", "return redis.call('SPOP', keys[1])"), library("two", "return 2")]
SCRIPTS = ["return redis.call('SET', KEYS[1], redis.call('TIME')[2] .. math.random())",
           "redis.call('DEL', KEYS[1]) redis.call('SELECT', 1) redis.call('RPUSH', KEYS[1], 0.1)",
           "redis.call('APPEND', KEYS[1], 'x') return redis.call('LPOP', KEYS[1])"]

# By "command argument", "group argument", "argument" or type: the first that is there.
VALUES = {
    "string": NAMES, "integer": INTEGERS, "double": REALS,
    "pattern": ["weight:*", "weight:*", "fields:*->f", "nosort", "#", "missing:*"],
    "string value": NAMES + ["10", "1.5", "y" * 3000], "count": INTEGERS[:-3] + [1, 2, 5],
    "seconds": [9000, 10**9, 0, -1], "milliseconds": [9_000_000, 10**12, 0, -1],
    "unix-time-seconds": [FUTURE_MS // 1000, FUTURE_MS // 1000 + 5, 1, 0],
    "unix-time-milliseconds": [FUTURE_MS, FUTURE_MS + 1, 1, 0, 2**46 - 1],
    "timeout": [1], "db": [0, 1, 15], "destination-db": [0, 1, 15],
    "index1": [0, 1, 15], "index2": [0, 1, 15],
    "offset": [0, 0, 1, 2, 7, 8, 100, 5000], "encoding": ["u8", "i5", "i64", "u63", "u1"],
    "lset index": INTEGERS[:-2],  # Valkey cuts larger ones to 32 bits, and the move stops
    "setbit value": [0, 1], "lowerbound": [-5, 0, 20], "upperbound": [5, 100],
    "ifeq-value": ["10", "a"], "ifdeq-digest": ["0" * 16], "ifdne-digest": ["0" * 16],
    "zincrby increment": REALS, "weight": REALS, "min": LIMITS, "max": LIMITS,
    "zrangestore min": LIMITS + [0, 1, -2] * 2, "zrangestore max": LIMITS + [0, 5, -1] * 2,
    "radius": [0, 1, 20, 200, 3000, 30000], "width": [0, 50, 400, 9000], "height": [1, 400, 9000],
    "subcommand": ["TODENSE", "GETREG"],
    "group": ["g", "g", "g", "h", ""], "groupname": ["g", "g", "h", "new", ""],
    "consumer": ["ann", "bob", "new"], "consumername": ["ann", "bob", "new"],
    "id": IDS, "xadd id": IDS[-5:] + [f"{FUTURE_MS + 999}-*"], "xreadgroup id": [">"] * 3 + ["0"],
    "stream start": ["0", IDS[2]], "last-id": IDS[-8:], "stream-id": IDS,
    "max_deleted_entry_id": IDS, "threshold": [0, 1, 2, 4, 20, 120] + IDS[2:11],
    "min-idle-time": [0, 0, 0, 10**9], "xreadgroup milliseconds": [1],
    "entries_read": [-1, 0, 1, 3, 100, 10**6], "entries_added": [0, 5, 6, 130, 10**6],
    "pid": ["p", "q"], "iid": ["i", "j"], "idmp-duration": [9000, 86400], "idmp-maxsize": [1, 50],
    "ttl": [0, 0, 9_000_000, FUTURE_MS], "frequency": [5],
    "script": SCRIPTS, "function": ["one_f"], "function-code": LIBRARIES,
    "library-name": ["one", "two"], "migrate timeout": [60_000],
    "json path": ["$", ".", "$.n", ".s", "$.list", "list", "$.list[0]", "$.list[-1]", "$.list[1:3]",
                  "$.new", "$.inner.on", "$.inner.*", "$..n", "$..list", "$..*", "$['a\"b']",
                  "$.list[?(@>1)]"],
    "json value": ["2", "-0.5", "1e2", "null", "true", '"x"', '"\\u00e9\\n"', "[]", "[0.1,2]", "{}",
                   '{"n":null,"list":[7]}', '"%s"' % ("w" * 5000)],
    "bloom capacity": [1, 2, 100, 50_000], "bloom expansion": [1, 2, 4],
    "bloom error": [0.5, 0.01, 1e-9], "bloom error-rate": [0.5, 0.01, 1e-9],
    "bloom iterator": [2, 4, 9, 17], "bloom data": [b"\xff", bytes(8), b"abc"],
}


def _pairs(names, values):
    return [word for i, name in enumerate(names) for word in (name, values[i % len(values)])]


def _stream(length):
    added = [["XADD", "@", f"{FUTURE_MS + n}-0", "f", n] for n in range(1, length + 1)]
    return added + [["XGROUP", "CREATE", "@", "g", 0],
                    ["XREADGROUP", "GROUP", "g", "ann", "COUNT", 2, "STREAMS", "@", ">"],
                    ["XREADGROUP", "GROUP", "g", "bob", "COUNT", 2, "STREAMS", "@", ">"],
                    ["XACK", "@", "g", IDS[2]]]


def _sorted_set(names, scores):
    return [["ZADD", "@", *_pairs(names, scores)[::-1]]]


def _places(names):
    return [["GEOADD", "@", *(word for i, name in enumerate(names)
                              for word in (*PLACES[i % len(PLACES)], name))]]


MANY = NAMES + [b"m%d" % n for n in range(101, 240)]
EXPIRES = [["PEXPIREAT", "@", FUTURE_MS]]
# By group of commands: the commands that make each prepared key, which is "@" in them. A server
# may lack the last ones.
PREPARED = {
    "string": [[["SET", "@", value]] for value in (10, "a", "", "1.5", 2**63 - 1, "z" * 20_000)]
    + [[["SET", "@", 10]] + EXPIRES],
    "hyperloglog": [[["PFADD", "@", "a", "b"]], [["PFADD", "@", *range(2500)], ["PFCOUNT", "@"]],
                    [["PFADD", "@", *range(300)]] + EXPIRES],
    "list": [[["RPUSH", "@", "a"]] + EXPIRES, [["RPUSH", "@", *"cabacab"]] + EXPIRES,
             [["RPUSH", "@", 2, 7, 1, -3]], [["RPUSH", "@", *NAMES * 25]]],
    "set": [[["SADD", "@", "a"]] + EXPIRES, [["SADD", "@", 7, 1, 2, -3]],
            [["SADD", "@", *"cab"]], [["SADD", "@", *MANY]]],
    "hash": [[["HSET", "@", "a", 1]] + EXPIRES, [["HSET", "@", *_pairs(NAMES[:9], [1, 1.5, "v"])]],
             [["HSET", "@", *_pairs(MANY, [1, "v"])]]]
    + [[["HSET", "@", *_pairs(names, [1])], ["HPEXPIREAT", "@", FUTURE_MS, "FIELDS", 2, "a", "b"]]
       for names in (NAMES[:3], MANY)],
    "sorted-set": [_sorted_set(["a"], [1]) + EXPIRES, _sorted_set(NAMES[:9], [0]),
                   _sorted_set(NAMES[:11], REALS), _sorted_set(MANY, [0]),
                   _sorted_set(MANY, REALS)],
    "geo": [_places(NAMES[:11]), _places(MANY) + EXPIRES],
    "stream": [_stream(6), _stream(6) + [["XGROUP", "CREATE", "@", "h", "$"]] + EXPIRES,
               _stream(6) + [["XTRIM", "@", "MAXLEN", 3]], _stream(6) + [["XDEL", "@", IDS[4]]],
               _stream(130), [["XGROUP", "CREATE", "@", "g", 0, "MKSTREAM"]],
               _stream(6) + [["XIDMPRECORD", "@", "p", "i", IDS[0]],
                             ["XNACK", "@", "g", "FAIL", "IDS", 2, IDS[4], IDS[0]]]],
}
PREPARED["bitmap"] = PREPARED["string"]
PREPARED["sort"] = PREPARED["list"] * 3 + PREPARED["set"] + PREPARED["sorted-set"]
DOCUMENT = ('{"n":1,"s":"text","list":[1,2.5,"c",[4]],"padding":"%s","a\\"b":[1],'
            '"inner":{"n":3,"on":true,"list":[]}}')
# The same for the types that Redis has in modules, which the installed servers lack.
PREPARED_OF_MODULES = {
    "json": [[["JSON.SET", "@", "$", DOCUMENT % ("p" * length)]] + expiry
             for length in (0, 20_000) for expiry in ([], EXPIRES)],
    "bloom": [[["BF.ADD", "@", "a"]] + EXPIRES, [["BF.MADD", "@", *range(700)]],
              [["BF.RESERVE", "@", 0.01, 1]], [["BF.RESERVE", "@", 0.01, 2, "NONSCALING"]]],
}
ALL_PREPARED = PREPARED | PREPARED_OF_MODULES
# For SORT. Some weights are equal, and some are missing.
WEIGHTS = [["MSET", *_pairs([b"weight:" + name for name in NAMES[:8]], [1, 1, 1, 0, 2])],
           *(["HSET", b"fields:" + name, "f", name] for name in NAMES[:6])]


def prepare(commands, key):
    return [[key if word == "@" else word for word in command] for command in commands]


class Grammar:
    """The commands that change data at `server`, a Client."""

    def __init__(self, server):
        infos = [each for info in server.ask("COMMAND") for each in (info, *info[9])]
        self.flags = {info[0].decode(): info[2] for info in infos}
        self.docs = {}
        for name, flags in self.flags.items():
            if b"write" in flags or name in ("eval", "fcall", "pfcount"):
                docs = as_map(server.ask("COMMAND", "DOCS", name)[1])
                if docs["group"] != b"cluster":
                    self.docs[name] = docs

    def group(self, name):
        return "sort" if name == "sort" else self.docs[name]["group"].decode()

    def has_keys(self, name):
        def any_key(arguments):
            return any(each["type"] == b"key" or any_key(each.get("arguments", []))
                       for each in map(as_map, arguments))

        return any_key(self.docs[name].get("arguments", []))


class Case:
    """A few commands on keys of their own, which are copies of prepared ones in database 0."""

    def __init__(self, grammar, rng, name, given):
        """`given`: more VALUES."""
        self.name = name
        self.commands = []
        self._grammar, self._rng, self._values = grammar, rng, {**VALUES, **given}
        self._keys = []
        self._command = ""
        self._size = 1  # of all that is repeated in one command, so that its counts agree
        self._place = PLACES[0]

    def add(self, command):
        self._command, self._size = command, self._rng.choice([1, 1, 2, 3])
        words = command.upper().split("|")
        words += self._sequence(self._grammar.docs[command].get("arguments", []))
        # In a transaction nothing waits.
        if b"blocking" in self._grammar.flags[command] or (
                command != "migrate" and self._rng.random() < 0.1):
            self.commands += [["MULTI"], words, ["EXEC"]]
        else:
            self.commands.append(words)

    def _sequence(self, arguments):
        words = []
        for argument in map(as_map, arguments):
            flags, name = argument.get("flags", []), argument["name"].decode()
            token = [argument["token"].decode()] if "token" in argument else []
            needed = self._command in ("eval", "fcall") or name in ("from", "destination")
            unwanted = name.startswith("with") or name in ("password", "login", "keys")
            if b"optional" in flags and not needed and (unwanted or self._rng.random() < 0.55):
                continue
            size = self._size + 2 * (name == "vertices") if b"multiple" in flags else 1
            for i in range(size):
                words += token if i == 0 or b"multiple_token" in flags else []
                words += self._argument(argument, name)
        return words

    def _argument(self, argument, name):
        kind = argument["type"].decode()
        if kind == "pure-token":
            return []
        if kind == "block":
            return self._sequence(argument["arguments"])
        if kind == "oneof":
            return self._sequence([self._rng.choice(argument["arguments"])])
        if kind == "key":
            return [self._key()]
        if name in ("numkeys", "numfields", "numids", "num-vertices"):
            return [self._size + 2 * (name == "num-vertices")]
        if name == "longitude":
            self._place = self._rng.choice(PLACES)
        if name in ("longitude", "latitude"):
            return [self._place[name == "latitude"]]
        group = self._grammar.group(self._command)
        found = next(each for each in (f"{self._command} {name}", f"{group} {name}", name, kind)
                     if each in self._values)
        return [self._rng.choice(self._values[found])]

    def _key(self):
        rng = self._rng
        if self._keys and rng.random() < 0.7:
            return rng.choice(self._keys[:1] + self._keys)
        key = f"{self.name}:{len(self._keys)}"
        self._keys.append(key)
        group = self._grammar.group(self._command)
        if group not in ALL_PREPARED or rng.random() < 0.05:
            group = rng.choice(sorted(PREPARED))
        if rng.random() < 0.9:
            number = rng.randrange(len(ALL_PREPARED[group]))
            self.commands.append(["COPY", f"{group}:{number}", key])
        return key
