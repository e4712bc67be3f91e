"""Options, with the values that are accepted and what CONFIG GET then answers.

    default NAME => ANSWER                   with only bind, port and data-dir given
    set NAME VALUE => ANSWER                 CONFIG SET
    flag NAME VALUE => ANSWER                --NAME VALUE, and --NAME=VALUE
    file NAME SECTION KEY TOML => ANSWER     in the file that --config names
"""

import itertools
import json
import os
import re
import shlex
from collections import defaultdict
from pathlib import Path
from typing import Dict, Iterator, List, NamedTuple, Sequence

from build import Build
from nodes import Broken, Node, running, text

# Many options are tried in one start, so these get values that fit any value of the others.
SAFE_VALUES = {
    "id": ["1"],
    "bind": ["127.0.0.1"],
    "port": ["{port}"],
    "data-dir": ["data"],
    "unix-socket": ["socket"],
    "log-file": ["log"],
    "requirepass": ["secret"],
    "maxclients": ["100"],
    "io-threads": ["1", "2"],
    "cluster-id": ["name"],
    "cluster-secret": ["secret"],
    "peers": ["1=127.0.0.1:{port}"],
    "write-quorum": ["majority", "all", "1"],
    "heartbeat-ms": ["20"],
    "election-timeout-ms": ["400"],
    "databases": ["16"],
    "daemonize": ["no"],
    "tls-port": ["0"],
    "tls-replication": ["no"],
    "tls-cluster": ["no"],
    "tls-refuse-plain-peers": ["no"],
    "metrics-port": ["0"],
    "rescue-access": ["no"],
    "region-tls": ["no"],
    "shard-tls": ["no"],
    "source-tls": ["auto", "no"],
    "syslog-enabled": ["no"],
    "restore-optional": ["no"],
    "script-numbers": ["auto", "17-digits", "shortest"],
    "witness": ["no"],
    "keep-lsn": ["0"],
}
# The default of io-threads follows the cores. The lists are those of a machine with two.
TWO_CORES = {**os.environ, "KVORUM_IO_THREADS": "1"}
# Defaults that have changed on purpose since the last release, as docs/changelog.md says.
NEW_DEFAULTS = {"default client-scope": "cluster", "default lease-based-reads": "no"}
# What the table in the manual describes only in words.
MORE_VALUES = {
    "archive": ["archive"],
    "fsync": ["no"],
    "memory-limit": ["64gb"],
    "maxmemory": ["3000k", "3000KB", "3m", "3Mb", "3g", "3GB"],
    "maxmemory-clients": ["10%", "1gb"],
    "masterauth": ["secret"],
    "masteruser": ["name"],
    "region-name": ["eu"],
    "region-read-quorum": ["2"],
    "region-secret": ["secret"],
    "region-sources": ["127.0.0.1:{port}"],
    "region-write-quorum": ["2"],
    "shard-secret": ["secret"],
    "shard-previous-secret": ["previous"],
    "notify-keyspace-events": ["KEA", "Eg$lshzxe", "Ktdmn"],
    "unix-socket-permissions": ["770"],
}


class Row(NamedTuple):
    """Of the tables in docs/reference/configuration.md."""

    section: str
    name: str
    key: str
    aliases: List[str]
    values: List[str]
    kind: str


def documented(source: Path) -> Iterator[Row]:
    page = next(text for text in map(Path.read_text, source.glob("docs/**/configuration.md")))
    section = ""
    for line in page.split("<!-- options: begin")[1].split("<!-- options: end")[0].splitlines():
        if heading := re.match(r"#+ \[(\w+)\]", line):
            section = heading[1]
        elif line.startswith("| `"):
            cells = line.split("|")[1:5]
            names, aliases, default, listed = (re.findall(r"`([^`]+)`", cell) for cell in cells)
            bounds = re.findall(r"-?\b\d+(?:[kmg]b)?\b(?!%)", cells[3])
            booleans = ["yes", "no"] if "true" in listed else []
            values = [*default, *listed, *bounds, *booleans, *MORE_VALUES.get(names[0], [])]
            values = SAFE_VALUES.get(names[0], [value for value in values if value != "maxmemory"])
            yield Row(section, names[0], names[-1], aliases, list(dict.fromkeys(values)), cells[3])


def as_toml(row: Row, value: str) -> str:
    if "list" in row.kind:
        return json.dumps([value])
    if "true" in row.kind:
        return "true" if value in ("true", "yes") else "false"
    is_number = re.fullmatch(r"-?\d+|\{port\}", value) and "octal" not in row.kind
    return value if is_number else json.dumps(value)


def get(node: Node, name: str) -> str:
    reply = node.do("CONFIG", "GET", name).pairs().get(name.encode())
    if reply is None:
        return "unknown to CONFIG GET"
    return shlex.quote(re.sub(rf"\b{node.port}\b", "{port}", text(reply)))


def ask_running(node: Node, words: Sequence[str]) -> str:
    if words[0] == "default":
        return get(node, words[1])
    before = node.do("CONFIG", "GET", words[1]).pairs().get(words[1].encode())
    reply = node.ask("CONFIG", "SET", words[1], words[2].format(port=node.port))
    if before is None or reply.is_error:
        return f"refused: {text(reply)}"
    answer = get(node, words[1])
    node.do("CONFIG", "SET", words[1], text(before))
    return answer


def ask_at_start(build: Build, work: Path, batch: List[List[str]], joined: bool) -> List[str]:
    """Starts one server with all options of `batch`, as flags or in a file."""
    work.mkdir()
    node = Node(build.server, work / "data")
    given = {"bind": "127.0.0.1", "port": "{port}", "data-dir": "data"}
    sections = defaultdict(list)
    for way, name, *rest in batch:
        given.pop(name, None)
        if way == "flag":
            given[name] = rest[0]
        else:
            sections[rest[0]].append(f"{rest[1]} = {rest[2]}".format(port=node.port))
        if name == "requirepass":
            node.password = rest[-1].strip('"')
    if sections:
        (work / "node.toml").write_text(
            "".join("\n".join([f"[{name}]", *lines, ""]) for name, lines in sections.items()))
        given["config"] = "node.toml"
    node.command_line = [str(build.server)]
    for name, value in given.items():
        flag = [f"--{name}", value.format(port=node.port)]
        node.command_line += ["=".join(flag)] if joined else flag
    with running([node]):
        return [get(node, words[1]) for words in batch]


def answers(build: Build, work: Path, questions: List[str]) -> Dict[str, str]:
    result = {}
    asked = [shlex.split(question) for question in questions]
    with running([Node(build.server, work / "data", environment=TWO_CORES)]) as node:
        for words in asked:
            if words[0] in ("default", "set"):
                result[shlex.join(words)] = ask_running(node, words)
    for way in "flag", "file":
        by_option = defaultdict(list)
        for words in asked:
            if words[0] == way:
                by_option[words[1]].append(words)
        for number, column in enumerate(itertools.zip_longest(*by_option.values())):
            batch = [words for words in column if words]
            replies = ask_at_start(build, work / f"{way}-{number}", batch, joined=number % 2 == 1)
            result.update(zip(map(shlex.join, batch), replies))
    return result


def record(build: Build, work: Path) -> Iterator[str]:
    with running([Node(build.server, work / "defaults", environment=TWO_CORES)]) as node:
        defaults = {name.decode(): text(value).replace(str(node.port), "{port}")
                    for name, value in node.do("CONFIG", "GET", "*").pairs().items()}
    questions = [["default", name] for name in defaults]
    rows = list(documented(build.source))
    known = {name for row in rows for name in [row.name, *row.aliases]}
    questions += [["set", name, value] for name, value in defaults.items() if name not in known]
    questions += [["set", "save", ""], ["set", "save", "60 100"], ["set", "key-load-delay", "0"]]
    for row in rows:
        for value in row.values:
            questions.append(["flag", row.name, value])
            questions.append(["file", row.name, row.section, row.key, as_toml(row, value)])
            questions.append(["set", row.name, value])
        questions += [["set", alias, row.values[-1]] for alias in row.aliases if row.values]
    lines = list(dict.fromkeys(map(shlex.join, questions)))
    for question, answer in answers(build, work, lines).items():
        if not answer.startswith("refused"):
            yield f"{question} => {answer}"


def check(build: Build, work: Path, lines: List[str]) -> Iterator[str]:
    released = dict(line.split(" => ") for line in lines) | NEW_DEFAULTS
    try:
        today = answers(build, work, list(released))
    except Broken as failure:
        yield f"the server refuses released options: {failure}"
        return
    for question, answer in released.items():
        if today[question] != answer:
            yield f"{question} => {answer}: is now {today[question]}"
