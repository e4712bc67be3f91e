"""The rules. Each takes the files of the tree and yields violations; RULES names them."""

import os
import re
import subprocess
import sys
from collections import namedtuple

import planted_bug
import source

Violation = namedtuple("Violation", "path line text")

MAX_FUNCTION_LINES = 70
MAX_COLUMNS = 100

# The arrows of docs/internals/architecture.md: a file below the key may include headers below (or,
# with a file's name, exactly) the values. The longest key that matches decides.
BELOW_ENGINE = ["base/", "resp/", "storage/", "replication/"]
ENGINE = BELOW_ENGINE + ["server/engine/"]
LINKS = ENGINE + ["server/cluster/", "server/links/"]
BELOW_MIGRATION = LINKS + ["server/regions/"]
FEATURES = ["server/shards/", "server/migration/", "server/archive/"]
NODE = BELOW_MIGRATION + FEATURES + ["lua/", "server/commands/"]
BELOW_LOOP = [f"server/shell/{room}/" for room in "net logging process http".split()]
# Each room may use those before it. The files of the folder itself may use all.
ENGINE_ROOMS = (
    "options host session command interfaces log stats replies keys search access persistence"
)
CLUSTER_ROOMS = (
    "wire links view members leadership shipping merge pubsub requests settings core forwarding "
    "commands"
)
REGION_ROOMS = "state transport time backlog merge writes joining links core commands"
MIGRATION_ROOMS = "changes feed source transfer core commands"


def rooms(folder, names, below):
    paths = [f"{folder}{name}/" for name in names.split()]
    return {path: below + paths[: index + 1] for index, path in enumerate(paths)}


ARROWS = {
    "base/": ["base/"],
    "lua/": ["base/", "lua/"],
    "resp/": ["base/", "resp/"],
    "storage/disk/": ["base/", "storage/disk/"],
    "storage/log/": ["base/", "storage/disk/", "storage/log/"],
    "storage/values/": ["base/", "storage/disk/", "storage/values/"],
    "storage/json/": ["base/", "storage/json/"],
    "storage/rdb/": ["base/", "storage/disk/", "storage/json/", "storage/rdb/", "storage/values/"],
    "storage/keyspace/": [
        "base/",
        "storage/disk/",
        "storage/keyspace/",
        "storage/log/record.h",
        "storage/values/",
    ],
    "storage/regions/": [
        "base/",
        "storage/disk/",
        "storage/keyspace/",
        "storage/log/record.h",
        "storage/regions/",
        "storage/values/",
    ],
    "storage/shards/": [
        "base/",
        "storage/disk/",
        "storage/keyspace/",
        "storage/regions/",
        "storage/shards/",
        "storage/values/",
    ],
    "storage/search/": [
        "base/",
        "storage/disk/",
        "storage/json/",
        "storage/keyspace/",
        "storage/regions/fields.h",
        "storage/search/",
        "storage/values/",
    ],
    "storage/snapshot/": ["base/", "storage/"],
    "storage/changes/": ["base/", "storage/"],
    "storage/archive/": [
        "base/",
        "storage/archive/",
        "storage/disk/",
        "storage/keyspace/effect.h",
        "storage/log/",
        "storage/snapshot/",
    ],
    "storage/restore/": ["base/", "storage/"],
    "storage/types/": ["base/", "storage/"],
    "replication/": [
        "base/",
        "replication/",
        "storage/disk/cluster_version.h",
        "storage/log/record.h",
        "storage/disk/types.h",
    ],
    **rooms("server/engine/", ENGINE_ROOMS, BELOW_ENGINE),
    "server/engine/dispatch/": ENGINE,  # a part of `Node` that uses the whole of it
    "server/engine/": ENGINE,
    **rooms("server/cluster/", CLUSTER_ROOMS, ENGINE),
    "server/cluster/": ENGINE + ["server/cluster/"],
    "server/links/": LINKS,
    **rooms("server/regions/", REGION_ROOMS, LINKS),
    **rooms("server/shards/", "state exchange moves search leader core commands", LINKS),
    **rooms("server/migration/", MIGRATION_ROOMS, BELOW_MIGRATION),
    "server/archive/": ENGINE + ["server/archive/"],
    # Of the cluster only its own commands, for their rows, the history of edits, and what puts a
    # whole node together.
    "server/commands/": ENGINE
    + [
        "lua/",
        "server/commands/",
        "server/archive/handlers.h",
        "server/cluster/cluster_adapter.h",
        "server/cluster/commands/handlers.h",
        "server/cluster/commands/info_replication.h",
        "server/cluster/commands/sentinel_handlers.h",
        "server/cluster/settings/edit_applier.h",
        "server/cluster/settings/withdrawn_logins.h",
        "server/migration/commands/handlers.h",
        "server/regions/commands/handlers.h",
        "server/shards/commands/handlers.h",
    ],
    "server/import/": ENGINE + ["server/commands/whole_node.h", "server/import/"],
    "server/shell/net/": ENGINE + ["server/shell/net/"],
    "server/shell/config/": ENGINE + ["server/shell/config/"],
    **rooms("server/shell/", "logging process", NODE),
    "server/shell/http/": NODE + BELOW_LOOP,
    "server/shell/loop/": NODE + BELOW_LOOP + ["server/import/", "server/shell/loop/"],
    "server/shell/": NODE + ["server/import/", "server/shell/"],
    "tools/": ["base/", "storage/", "server/engine/options/glob.h", "server/import/", "tools/"],
    "tools/recover/": ["base/", "resp/", "storage/", "tools/"],
    "tools/client/": ["base/", "resp/", "tools/client/"],
    "tools/compare/": ["base/", "resp/", "storage/json/", "tools/client/", "tools/compare/"],
    "tools/ctl/": [
        "base/",
        "resp/",
        "storage/shards/eviction_scope.h",
        "storage/shards/link_probe.h",
        "storage/shards/slot_set.h",
        "tools/client/",
        "tools/ctl/",
    ],
    "tests/support/": ["base/", "storage/", "server/engine/host/allocator.h",
                       "server/engine/host/host.h", "tests/support/"],
    "tests/unit/base/": ["base/", "tests/unit/base/"],
    "tests/unit/json/": ["base/", "storage/json/", "tests/unit/json/"],
    "tests/unit/lua/": ["base/", "lua/", "tests/unit/lua/"],
    "tests/unit/resp/": ["base/", "resp/", "tests/unit/resp/"],
    "tests/unit/storage/": ["base/", "storage/", "tests/support/", "tests/unit/storage/"],
    "tests/unit/archive/": ["base/", "storage/", "tests/support/", "tests/unit/archive/"],
    "tests/unit/regions/": ["base/", "storage/", "tests/support/", "tests/unit/regions/"],
    "tests/unit/shards/": ["base/", "storage/", "tests/support/", "tests/unit/shards/"],
    "tests/unit/replication/": [
        "base/",
        "replication/",
        "storage/",
        "tests/support/",
        "tests/unit/replication/",
    ],
    "tests/unit/engine/": NODE
    + ["tests/support/", "tests/unit/engine/", "tests/unit/node/node_fixture.h"],
    "tests/unit/node/": NODE + ["tests/support/", "tests/unit/node/"],
    "tests/unit/region_storage/": NODE
    + ["tools/", "tests/support/", "tests/unit/node/", "tests/unit/region_storage/"],
    "tests/unit/region_transport/": NODE + ["tests/support/", "tests/unit/region_transport/"],
    "tests/unit/shell/": NODE + ["server/shell/", "tests/support/", "tests/unit/shell/"],
    "tests/unit/tools/": ENGINE
    + ["server/import/", "tools/", "tests/support/", "tests/unit/tools/"],
    "tests/simulation/": NODE + ["tests/simulation/", "tests/support/"],
    "tests/integration/": ["base/", "storage/", "tests/integration/", "tests/support/"],
    "tests/chaos/": ["base/", "storage/", "tests/chaos/", "tests/integration/", "tests/support/"],
    "tests/upgrade/": ["base/", "tests/chaos/", "tests/integration/", "tests/upgrade/"],
    "tests/fuzz/": NODE
    + ["server/import/", "server/shell/", "tests/fuzz/", "tests/simulation/", "tests/support/"],
    "tests/benchmarks/": NODE + ["server/shell/", "tests/benchmarks/", "tests/support/"],
    "redis-tests/": ["redis-tests/"],
}

# One for each tool, because CLI11 is slow to compile.
CLI11_SOURCES = ["tools/arguments.cc", "tools/compare/options.cc", "tools/ctl/options.cc"]

# Who may include the headers of a Debian package.
PACKAGES = [
    (r"uv\.h$|uv/", ["server/shell/", "tests/unit/shell/"]),
    (r"toml\+\+/", ["server/shell/", "tests/unit/shell/"]),
    (r"jemalloc/", ["server/shell/", "server/import/thread_memory.cc"]),
    (r"spdlog/", ["server/shell/logging/log_writer.cc"]),
    (r"CLI/", CLI11_SOURCES + ["tools/client/server_flags.h"]),
    (r"tools/client/server_flags\.h$", CLI11_SOURCES),
    (r"nlohmann/", ["tools/json.", "server/shell/http/", "tests/unit/json/",
                    "tests/simulation/model_module_types.cc"]),
    (r"simdjson", ["storage/archive/rclone_messages.cc", "storage/json/text.cc"]),
    (r"cbor\.h$", ["storage/json/cbor.cc"]),
    (r"re2/", ["storage/json/patterns.cc"]),
    (r"hnswlib/", ["storage/search/vectors/vector_graph.cc", "tests/benchmarks/"]),
    (r"libstemmer\.h$", ["storage/search/stemmer.cc"]),
    (r"utf8proc\.h$", ["storage/search/folding.cc", "storage/search/unicode.cc"]),
    (r"tao/", ["storage/search/query_tokens.cc"]),
    (r"isa-l", ["storage/"]),
    (r"zstd\.h$", ["storage/disk/compressed_file.cc"]),
    (r"zlib\.h$", ["storage/disk/sequential_file.cc", "tests/"]),
    (r"xxhash", ["storage/"]),
    (r"lua\.hpp$", ["lua/", "server/commands/scripting/"]),
    (
        r"nettle/",
        [
            "server/commands/",
            "server/cluster/links/",
            "server/engine/access/",
            "server/regions/transport/",
            "tests/",
        ],
    ),
    (r"openssl/", ["server/shell/net/", "tools/client/connection.", "tests/"]),
    (r"microhttpd\.h$", ["server/shell/http/"]),
    (r"hiredis/", ["tests/", "redis-tests/"]),
    (r"(gtest|gmock|benchmark)/", ["tests/"]),
    (r"grpcpp/", ["tests/benchmarks/"]),
    (r"absl/", ["storage/", "replication/", "server/", "tools/", "tests/"]),
]

THREADS = r"thread|mutex|shared_mutex|condition_variable|future|stop_token|pthread\.h"
CLOCKS = r"chrono|ctime|time\.h|sys/time\.h|absl/time/.*"
RANDOM = r"random|sys/random\.h|absl/random/.*"
INPUT_OUTPUT = r"iostream|fstream|filesystem|unistd\.h|fcntl\.h|sys/(socket|stat|uio)\.h|netinet/.*"

# (folder, headers that it may not include, files below it that may, why)
BANNED_HEADERS = [
    ("", r"cassert|assert\.h", [], "CHECK (base/check.h) stays on in release"),
    ("lua/", f"{THREADS}|{CLOCKS}|{RANDOM}|{INPUT_OUTPUT}", [], "scripts run in the simulator too"),
    ("resp/", f"{THREADS}|{CLOCKS}|{RANDOM}|{INPUT_OUTPUT}", [], "resp is bytes in, commands out"),
    (
        "replication/",
        f"{THREADS}|{CLOCKS}|{RANDOM}|{INPUT_OUTPUT}|absl/(synchronization|log)/.*",
        [],
        "the replication core has no thread, clock, random device, log or I/O",
    ),
    (
        "replication/",
        r"unordered_(map|set)|absl/container/(flat|node)_hash_(map|set)\.h",
        [],
        "the order of a hash table is not deterministic",
    ),
    (
        "storage/",
        CLOCKS,
        [r"storage/(disk|archive)/posix_\w+\.(h|cc)", r"storage/search/\w+/time_functions\.cc"],
        "storage is told the time; only the posix files know a clock",
    ),
    ("storage/", RANDOM, [], "storage is given its seeds"),
    (
        "server/",
        f"{THREADS}|{CLOCKS}|{RANDOM}|{INPUT_OUTPUT}",
        [r"server/shell/.*"],
        "the node runs in the simulator: its host has the clock, threads and files",
    ),
]

SERVER = [f"server/{room}/" for room in "engine cluster regions commands import".split()]
LIBRARIES = {"base/", "lua/", "resp/", "storage/", "replication/", "server/shell/", *SERVER}
PRINTERS = {"base/", "server/shell/"}  # a failed CHECK; --help, and what goes wrong before the log
PRINTING = r"\b(printf|fprintf|puts|fputs|fopen)\s*\(|\bstd::(cout|cerr|clog)\b"
SLEEPING = r"\b(sleep_for|sleep_until|usleep|nanosleep|sleep)\s*\("
SOCKET_CALLS = r"(?<!\w)::(recv|send|read|write)\w*\(|\buv_(try_write|write|read_start)\("
TRANSPORT_USERS = [f"server/shell/{at}" for at in ("loop/connection", "loop/server", "net/peer")]

# (folder, expression that its code may not contain, why)
BANNED_CODE = [
    ("", r"\bassert\s*\(", "CHECK (base/check.h) stays on in release"),
    ("", r"(?<![\w.>])(rand|srand|drand48)\s*\(", "the C library's generator"),
    ("", r"^\s*#\s*if\s+0\b", "dead code"),
    *((each, "__builtin_prefetch", "use base/prefetch.h") for each in LIBRARIES - {"base/"}),
    *((folder, r"(gnu::|\(\()flatten\b", "use base/flatten.h")
      for folder in ("lua/", "replication/", "server/")),
    *((folder, r"\bthrow\b", "no exceptions of ours") for folder in LIBRARIES),
    *((folder, PRINTING, "a library does not print") for folder in LIBRARIES - PRINTERS),
    ("replication/", r"\brandom_device\b", "random numbers are seeded"),
    *((folder, r"\brandom_device\b", "random numbers come from the host") for folder in SERVER),
    *((files, SOCKET_CALLS, "connections use a Transport") for files in TRANSPORT_USERS),
    ("tests/unit/", SLEEPING, "wait for a condition"),
    ("tests/simulation/", SLEEPING, "time is virtual"),
]


def below(path, folders):
    return any(path.startswith(folder) for folder in folders)


def cpp(files):
    return [file for file in files if file.is_cpp()]


def layering(files):
    """Includes follow the arrows, quoted ones name a file from the root of the repository."""
    paths = {file.path for file in files}
    ours = tuple(ARROWS) + ("server/", "tests/", "redis-tests/")
    for file in cpp(files):
        folders = [folder for folder in ARROWS if file.path.startswith(folder)]
        if not folders:
            yield Violation(file.path, 1, "is in a folder that has no entry in ARROWS")
            continue
        folder = max(folders, key=len)
        if folder in ("server/engine/", "server/cluster/") and "/" in file.path[len(folder) :]:
            yield Violation(file.path, 1, "is in a room that has no place in the order of rooms")
        allowed = ARROWS[folder]
        for line, header, quoted in source.includes(file):
            if header.startswith(ours):
                if header not in paths:
                    yield Violation(file.path, line, f"{header} does not exist")
                if not quoted:
                    yield Violation(file.path, line, f"our own {header} is included with quotes")
                if not below(header, allowed):
                    yield Violation(file.path, line, f"no arrow leads from here to {header}")
            elif quoted and not header.startswith("absl/"):
                yield Violation(file.path, line, f"{header} is not a path from the root")


def packages(files):
    """A Debian package's headers stay in the folders that may use it."""
    for file in cpp(files):
        for line, header, _ in source.includes(file):
            for pattern, folders in PACKAGES:
                if re.match(pattern, header) and not below(file.path, folders):
                    yield Violation(file.path, line, f"{header} belongs to {', '.join(folders)}")


def banned_headers(files):
    """Clocks, threads, randomness and I/O stay where they belong."""
    for file in cpp(files):
        for line, header, _ in source.includes(file):
            for folder, pattern, exceptions, why in BANNED_HEADERS:
                if any(re.fullmatch(exception, file.path) for exception in exceptions):
                    continue
                if file.path.startswith(folder) and re.fullmatch(pattern, header):
                    yield Violation(file.path, line, f"{header}: {why}")


def banned_code(files):
    for file in cpp(files):
        for folder, pattern, why in BANNED_CODE:
            if file.path.startswith(folder):
                for match in re.finditer(pattern, file.code, re.MULTILINE):
                    line = source.line_of(file.code, match.start())
                    yield Violation(file.path, line, f"{match.group(0).strip()}: {why}")


# The code that may name a type of storage/types, besides the type's own folder there.
TYPE_USERS = {
    "Document": ["server/commands/json/", "storage/keyspace/keys_to_index.h", "storage/search/"],
    "Filter": ["server/commands/bloom/"],
    "Stream": [
        "server/commands/stream/",
        "server/engine/session/key_waiters.cc",  # readers wait for IDs and groups
        "server/engine/session/transactions.cc",  # WATCH ignores groups
    ],
    "Suggestions": ["server/commands/suggestions/"],
}


def value_types(files):
    """Other code reaches a type through the table of types."""
    for file in cpp(files):
        for name, users in TYPE_USERS.items():
            if below(file.path, ["tests/", f"storage/types/{name.lower()}/", *users]):
                continue
            for match in re.finditer(rf"\bValueType::k{name}\b", file.code):
                line = source.line_of(file.code, match.start())
                yield Violation(file.path, line, f"{match.group(0)}: ask type_row() instead")


# The code that reads or migrates the formats below kOldestRunningVersion, and the writers that a
# node runs before its format is raised.
OLD_FORMAT_USERS = (
    "server/archive/archiver.cc",
    "server/cluster/admission.cc",
    "server/cluster/core/replica_driver.cc",
    "server/cluster/members/member_links.cc",
    "server/engine/keys/number_spelling.cc",
    "server/engine/script_numbers.cc",
    "storage/archive/",
    "storage/log/",
    "storage/restore/",
    "tools/restore.cc",
)
VERSIONS, OLD_FORMATS = "storage/disk/cluster_version.h", "storage/disk/old_formats.h"


def version_gates(files):
    """No code asks for a format version that every serving node has."""
    header = "".join(file.code for file in files if file.path == VERSIONS)
    running = re.search(r"kOldestRunningVersion = (\d+)", header)
    for file in cpp(files) if running else []:
        if not file.path.startswith(("replication/", "server/", "storage/", "tools/")):
            continue
        if not file.path.startswith(OLD_FORMAT_USERS):
            for line, included, _ in source.includes(file):
                if OLD_FORMATS in included:
                    yield Violation(file.path, line, "only readers of old data may ask for it")
        # The log's frames, snapshots and Redis's dumps have numbers of their own.
        gates = r"uint32_t k(?!Oldest|\w*(?:Format|Redis)Version)\w*(?:Version|Since) = (\d+);"
        gates += r"|[.>]version(?:\(\))? [<>]=? (\d+)"
        for gate in re.finditer(gates, file.code) if file.path != OLD_FORMATS else []:
            if int(gate[1] or gate[2]) <= int(running[1]):
                line = source.line_of(file.code, gate.start())
                yield Violation(file.path, line, "every serving node has this version")


def length(files):
    """Lines that fit the screen, functions that fit into a head."""
    for file in files:
        if not (file.is_cpp() or file.is_python() or file.is_shell()):
            continue
        for line, name, lines in source.functions(file):
            if lines > MAX_FUNCTION_LINES:
                text = f"{name} has {lines} lines, more than {MAX_FUNCTION_LINES}"
                yield Violation(file.path, line, text)
        for number, line in enumerate(file.lines, 1):
            if len(line) > MAX_COLUMNS:
                yield Violation(file.path, number, f"{len(line)} columns, more than {MAX_COLUMNS}")


def markers(files):
    """Nothing left for later and no test switched off."""
    pattern = re.compile(r"\b(TODO|FIXME|XXX|HACK|GTEST_SKIP|DISABLED_\w*)\b")
    for file in files:
        if not file.path.startswith("tests/tidy/") and not file.path.endswith("package-lock.json"):
            for number, line in enumerate(file.lines, 1):
                if match := pattern.search(line):
                    yield Violation(file.path, number, f"{match.group(0)} left in the tree")


def uncounted_skips(files):
    """No skip by unittest, which exits with 0 and so counts as passed."""
    pattern = re.compile(r"\b(skipIf|skipUnless|[sS]kipTest|expectedFailure|unittest\.skip)\b"
                         r"|@skip\b")
    for file in files:
        if file.is_python() and file.path not in ("tests/tidy/rules.py", "tests/tidy/tidy_test.py"):
            for number, line in enumerate(file.lines, 1):
                if match := pattern.search(line):
                    text = (f"{match.group(0)} would count as passed: print the reason, exit with "
                            "77, and give the test SKIP_RETURN_CODE 77")
                    yield Violation(file.path, number, text)


def machine_paths(files):
    """Nobody's home directory."""
    pattern = re.compile(r"(?<![\w.~}/)-])/(home|root|Users|work|mnt)/")
    for file in files:
        if not file.path.startswith("tests/tidy/"):
            for number, line in enumerate(file.lines, 1):
                if match := pattern.search(line):
                    yield Violation(file.path, number, f"a path of one machine: {match.group(0)}")


def names(files):
    """snake_case.{h,cc}, and every header is guarded by a pragma."""
    for file in files:
        name = os.path.basename(file.path)
        if re.search(r"\.(cpp|cxx|c|hpp|hxx)$", name):
            yield Violation(file.path, 1, "C++ files end in .h and .cc")
        if file.is_cpp() and not re.fullmatch(r"[a-z][a-z0-9_]*\.(h|cc)", name):
            yield Violation(file.path, 1, "file names are snake_case")
        if name.endswith(".h") and not re.search(r"^#pragma once$", file.text, re.MULTILINE):
            yield Violation(file.path, 1, "no #pragma once")


def whitespace(files):
    for file in files:
        # A patch has a blank for every empty line around a change.
        if file.path.endswith(("package-lock.json", ".svg", ".patch")) or not file.text:
            continue
        if not file.text.endswith("\n"):
            yield Violation(file.path, len(file.lines), "no newline at the end")
        for number, line in enumerate(file.text.split("\n"), 1):
            if line != line.rstrip() and not file.path.endswith(".md"):
                yield Violation(file.path, number, "blanks at the end of the line")
            if "\t" in line and file.is_cpp():
                yield Violation(file.path, number, "a tab")


def is_for_users(page):
    return page.startswith("docs/") and not page.startswith(("docs/internals/", "docs/README.md"))


def links(files):
    """Files that the documents name exist, and no page for users names one of the internals."""
    in_markdown = r"\]\(([^)#\s]+)(?:#[^)]*)?\)"
    in_backquotes = r"`((?:docs|scripts|redis-tests|tests)/[\w./-]+)`"
    link = re.compile(f"{in_markdown}|{in_backquotes}")
    paths = {file.path for file in files}
    folders = {os.path.dirname(path) for path in paths}
    folders |= {os.path.dirname(folder) for folder in folders}
    for file in files:
        if not file.path.endswith(".md"):
            continue
        for number, line in enumerate(file.lines, 1):
            for match in link.finditer(line):
                target, from_root = match.groups()
                if target and re.match(r"\w+:", target):
                    continue
                here = "" if from_root else os.path.dirname(file.path)
                wanted = os.path.normpath(os.path.join(here, from_root or target))
                is_picture = wanted.endswith(".png") and os.path.exists(wanted)  # not in `files`
                if wanted not in paths and wanted not in folders and not is_picture:
                    yield Violation(file.path, number, f"{wanted} does not exist")
                elif wanted.startswith("docs/internals/") and is_for_users(file.path):
                    yield Violation(file.path, number, "move what users need out of the internals")


def citations(files):
    """Pages of the manual that code, messages and scripts name exist."""
    paths = {file.path for file in files}
    for file in files:
        if file.path.endswith(".md") or file.path == "tests/tidy/tidy_test.py":
            continue
        for number, line in enumerate(file.lines, 1):
            for page in re.findall(r"\bdocs/[\w/-]+\.md\b", line):
                if page not in paths:
                    yield Violation(file.path, number, f"{page} does not exist")


def anchors(files):
    """Headings that the documents link to exist."""
    pages = {file.path: file for file in files if file.path.endswith(".md")}
    for page in pages.values():
        for number, line in enumerate(page.lines, 1):
            for target, anchor in re.findall(r"\]\(([^)#:\s]*)#([^)]+)\)", line):
                path = os.path.normpath(os.path.join(os.path.dirname(page.path), target))
                linked = pages.get(path) if target else page
                headings = re.findall(r"^#+ (.*)$", linked.text, re.MULTILINE) if linked else []
                known = {re.sub(r"[^\w -]", "", h).lower().replace(" ", "-") for h in headings}
                if linked and anchor not in known:
                    yield Violation(page.path, number, f"{linked.path} has no heading #{anchor}")


LOG_TABLE = "docs/reference/log-messages.md"
LOG_TABLE_HEAD = "| line | level |"
# (level, folder, beginning of a call that logs at this level or makes a line for it)
LOG_CALLS = [
    ("warning", "server/", r"\b(?:write_)?log\w*\(\s*LogLevel::kWarning\b"),
    ("error", "server/", r"\blog\w*\(\s*LogLevel::kError\b"),
    ("warning", "server/", r"\bwarnings\.push_back\("),
    ("warning", "storage/", r"\blog\(\s*base::concat\("),  # what recovery has to say
]


def log_lines(files):
    """Warnings and errors of the log have a row in the table that says what to do: its first cell
    has the first words of the line that do not change."""
    table = []
    for file in files:
        if file.path == LOG_TABLE:
            begin = [i for i, line in enumerate(file.lines) if line.startswith(LOG_TABLE_HEAD)]
            for line in file.lines[begin[0] :] if begin else []:
                if not line.startswith("|"):
                    break
                table.append(line.split(" | "))
    for file in cpp(files):
        for level, folder, pattern in LOG_CALLS:
            if not file.path.startswith(folder):
                continue
            for line, strings in source.calls(file, pattern):
                texts = [text.strip(" ,;:").split() for text in strings]
                words = next((" ".join(text[:5]) for text in texts if len(text) > 2), None)
                if words and not any(words in row[0] and level in row[1] for row in table):
                    text = f'{LOG_TABLE} has no row for the {level} "{words} …"'
                    yield Violation(file.path, line, text)


def planted_bugs(files):
    """The bugs of scripts/mutants are described and can be planted, and the scenarios that they
    name exist."""
    product = planted_bug.Product({file.path: file.text for file in files})
    tests = "".join(file.text for file in cpp(files) if file.path.startswith("tests/simulation/"))
    scenarios = {".".join(name) for name in re.findall(r"\bTEST(?:_F)?\((\w+),\s+(\w+)\)", tests)}
    for file in files:
        if not file.path.startswith(planted_bug.FOLDER):
            continue
        bug = planted_bug.PlantedBug(file.path, file.text)
        try:
            bug.plant(product)
        except planted_bug.Misfit as misfit:
            yield Violation(file.path, misfit.line, str(misfit))
        for name in ("Bug", "Rule", "Caught by"):
            if name not in bug.fields:
                yield Violation(file.path, 1, f"has no line '{name}: …'")
        if bug.scenario and bug.scenario not in scenarios:
            yield Violation(file.path, 1, f"there is no scenario {bug.scenario}")


# The runners of these folders look for every *_test.py. The first run each file as a program.
FOUND_PROGRAMS = re.compile(r"tests/((integration|monitoring)/.*|helm/[^/]*)")
FOUND_MODULES = re.compile(r"tests/(manual|kubernetes)/[^/]*")


def unlisted_tests(files):
    """A Python test outside the folders that are searched is named by a program beside it. One
    that is run as a program calls unittest."""
    runners = [file for file in files if file.is_python() or file.path.endswith("CMakeLists.txt")]
    for file in files:
        if not file.path.endswith("_test.py") or FOUND_MODULES.fullmatch(file.path):
            continue
        if FOUND_PROGRAMS.fullmatch(file.path):
            if not re.search(r"\bmain\(", file.text):
                yield Violation(file.path, 1, "would always pass: it never calls unittest.main()")
            continue
        name = re.compile(rf"\b{os.path.basename(file.path).removesuffix('.py')}\b")
        top = "/".join(file.path.split("/")[: 2 if file.path.startswith("tests/") else 1])
        beside = (each for each in runners if each.path.startswith(top + "/") and each != file)
        if not any(name.search(each.text) for each in beside):
            yield Violation(file.path, 1, f"never runs: no program or CMake file in {top} names it")


def lint_exemptions(files):
    """A file that is moved or removed takes its exemption from the linters along."""
    paths = {file.path for file in files}
    for file in files:
        if file.path == source.LINT_EXEMPT:
            for number, path in source.entries(file):
                if path not in paths:
                    yield Violation(file.path, number, f"{path} does not exist")


def shell_syntax(files):
    for file in files:
        if file.is_shell():
            shell = "bash" if "bash" in file.lines[0] else "sh"
            run = subprocess.run([shell, "-n"], input=file.text, capture_output=True, text=True)
            if run.returncode != 0:
                yield Violation(file.path, 1, run.stderr.strip())


def formatting(files):
    """What clang-format would write: the first difference of each file."""
    paths = [file.path for file in cpp(files)]
    if not paths:
        return
    command = ["clang-format", "--dry-run", "--style=file", *paths]
    run = subprocess.run(command, capture_output=True, text=True)
    warning = r"^(.+?):(\d+):\d+: warning: .*\[-Wclang-format-violations\]$"
    found = re.findall(warning, run.stderr, re.MULTILINE)
    if run.returncode != 0 or (run.stderr and not found):
        sys.exit(f"clang-format failed: {run.stderr.strip()}")
    first_lines = {path: int(line) for path, line in reversed(found)}
    for path, line in sorted(first_lines.items()):
        yield Violation(path, line, "clang-format would write it differently")


RULES = {
    rule.__name__: rule
    for rule in (
        layering,
        packages,
        banned_headers,
        banned_code,
        value_types,
        version_gates,
        length,
        markers,
        uncounted_skips,
        machine_paths,
        names,
        whitespace,
        links,
        citations,
        anchors,
        log_lines,
        planted_bugs,
        unlisted_tests,
        lint_exemptions,
        shell_syntax,
        formatting,
    )
}
