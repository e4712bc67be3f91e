"""Records what a Redis with the search module sends to a replica, for search_indexes_test.py:

    KVORUM_PEER=redis-server KVORUM_SEARCH_MODULE=redisearch.so PYTHONPATH=tests \\
        python3 -m integration.migration.record_search_source
"""

import contextlib
import json
import os
import shlex
import socket
import tempfile
from pathlib import Path

from integration.migration_fixture import PEER, Node, encode_command, wait_for

RECORDING = Path(__file__).with_name("search_source.json")
FLAGS = ("--loadmodule", os.environ.get("KVORUM_SEARCH_MODULE", ""), "DEFAULT_DIALECT", "2")

BEFORE_COPY = """
HSET k:1 t A;b x Häuser
FT.CREATE hashes PREFIX 2 k: l: LANGUAGE german SCORE 0.3 STOPWORDS 2 und oder SCHEMA \
    t AS tag TAG SEPARATOR ; CASESENSITIVE INDEXMISSING SORTABLE HASH TAG \
    x TEXT WEIGHT 2.5 INDEXEMPTY SORTABLE UNF n NUMERIC SORTABLE NOINDEX g GEO \
    v VECTOR HNSW 10 TYPE FLOAT32 DIM 3 DISTANCE_METRIC COSINE M 7 EF_RUNTIME 44 INDEXMISSING
FT.ALIASADD first hashes
FT.ALIASADD second hashes
FT.CREATE synonyms PREFIX 1 s: STOPWORDS 0 SCHEMA x TEXT
FT.SYNUPDATE synonyms cars car automobile
FT.CREATE temporary PREFIX 1 t: TEMPORARY 3600 SCHEMA x TEXT
FT.CREATE phonetic PREFIX 1 p: SCHEMA x TEXT PHONETIC dm:en
FT.CREATE filtered PREFIX 1 f: FILTER @n>1 SCHEMA n NUMERIC
FT.ALIASADD third filtered
FT.DICTADD words tea
"""
# Each step follows the one before.
STEPS = {
    "drops": """
FT.DROPINDEX synonyms
FT.DROPINDEX temporary
FT.DROP phonetic KEEPDOCS
FT.ALTER filtered SCHEMA ADD m NUMERIC
FT.DROPINDEX third
""",
    "changes": """
FT.CREATE new PREFIX 1 n: SCHEMA t TAG
HSET n:1 t a n 1
FT.ALTER new SCHEMA ADD n NUMERIC
FT.ALIASADD moved new
FT.CREATE next PREFIX 1 n: SCHEMA t TAG
FT.ALIASUPDATE moved next
FT.ALIASADD removed new
FT.ALIASDEL removed
FT.ALTER hashes SCHEMA ADD later TAG
FT.ALIASDEL first
FT.ALIASADD first hashes
SELECT 3
FT.ALTER next SCHEMA ADD n NUMERIC SORTABLE
SELECT 0
FT.CREATE with_keys PREFIX 1 a: SCHEMA t TAG
HSET a:1 t a
FT.DROPINDEX with_keys DD
FT.CREATE old_form PREFIX 1 b: SCHEMA t TAG
HSET b:1 t a
FT.DROP old_form
FT.CREATE without_keys PREFIX 1 c: SCHEMA t TAG
HSET c:1 t a
FT.DROPINDEX without_keys
FT.CONFIG SET MINPREFIX 1
CONFIG SET search-timeout 900
""",
    "obstacles": """
FT.DICTADD words coffee
FT.DICTDEL words tea
FT.SYNUPDATE moved drinks tea chai
FT.CREATE late PREFIX 1 t: TEMPORARY 3600 SCHEMA x TEXT
FT.ALIASUPDATE second late
FT.ALTER new SCHEMA ADD shape GEOSHAPE
""",
    "flush": "FLUSHALL",
}
# Of the dump "all options".
ALL_OPTIONS = (
    "plain SCHEMA x TEXT t TAG n NUMERIC g GEO",
    "hints PREFIX 2 a: b: NOFREQS NOFIELDS NOOFFSETS MAXTEXTFIELDS STOPWORDS 0 SCHEMA x TEXT",
    "rule LANGUAGE italian SCORE 0.3 SCORE_FIELD s STOPWORDS 2 10 e NOHL SCHEMA x TEXT",
    "fields SCHEMA a AS b TEXT NOSTEM WEIGHT 0.1 WITHSUFFIXTRIE INDEXEMPTY INDEXMISSING SORTABLE"
    " c TEXT SORTABLE UNF NOINDEX d TAG SEPARATOR 7 CASESENSITIVE WITHSUFFIXTRIE SORTABLE"
    " e TAG INDEXEMPTY SORTABLE f NUMERIC INDEXMISSING SORTABLE g GEO SORTABLE NOINDEX",
    "vectors SCHEMA a VECTOR FLAT 8 TYPE FLOAT64 DIM 2 DISTANCE_METRIC IP BLOCK_SIZE 5"
    " b VECTOR HNSW 10 TYPE FLOAT16 DIM 3 DISTANCE_METRIC COSINE M 7 EF_CONSTRUCTION 33"
    " c VECTOR FLAT 6 TYPE BFLOAT16 DIM 4 DISTANCE_METRIC L2 INDEXMISSING"
    " d VECTOR FLAT 6 TYPE INT8 DIM 5 DISTANCE_METRIC L2"
    " e VECTOR HNSW 6 TYPE UINT8 DIM 6 DISTANCE_METRIC L2")


def run_lines(server, lines):
    server.ask_all(*(line.split() for line in lines.strip().splitlines()))


def read_reply(file):
    """As it was sent."""
    line = file.readline()
    count = int(line[1:]) if line[:1] in b"*$" else -1
    if line[:1] == b"$" and count >= 0:
        return line + file.read(count + 2)
    return line + b"".join(read_reply(file) for _ in range(count))


def connect(stack, server, *words):
    link = stack.enter_context(socket.create_connection(("127.0.0.1", server.port), 30))
    link.sendall(encode_command([word.encode() for word in words]))
    return stack.enter_context(link.makefile("rb"))


def record(stack, source):
    run_lines(source, BEFORE_COPY)
    questions = ["INFO modules", "CONFIG GET search-*", "FT._LIST"]
    questions += [f"FT.INFO {name.decode()}" for name in source.ask("FT._LIST")]
    found = {each: read_reply(connect(stack, source, *each.split())) for each in questions}
    stream = connect(stack, source, "SYNC")
    while not (head := stream.readline().strip()):
        pass
    found["copy"] = stream.read(int(head[1:]))
    directory = Path(source.ask("CONFIG", "GET", "dir")[1].decode())
    for step, lines in STEPS.items():
        source.ask("BGREWRITEAOF")
        wait_for(lambda: source.info("persistence")["aof_rewrite_in_progress"] == "0", "it ends")
        run_lines(source, f"{lines.strip()}\nSET mark {step}")
        found[step] = b""
        while not found[step].endswith(b"mark\r\n$%d\r\n%s\r\n" % (len(step), step.encode())):
            found[step] += read_reply(stream)
        if step == "changes":
            for name, pattern in ("base", "*/*.base.rdb"), ("append-only file", "*/*.incr.aof"):
                (file,) = directory.glob(pattern)
                found[name] = file.read_bytes()
    run_lines(source, "".join(f"FT.CREATE {line}\n" for line in ALL_OPTIONS) + "SAVE")
    found["all options"] = (directory / "dump.rdb").read_bytes()
    return found


def main():
    with tempfile.TemporaryDirectory() as directory, contextlib.ExitStack() as stack:
        source = Node(shlex.quote(PEER) + " --port {port} --dir {dir} --bind 127.0.0.1 --save ''"
                      " --appendonly yes --appendfsync always --repl-ping-replica-period 1000",
                      Path(directory))
        source.command += FLAGS
        stack.callback(source.kill)
        source.start()
        wait_for(lambda: source.ask("PING"), "it answers")
        found = {name: data.decode("latin-1") for name, data in record(stack, source).items()}
    RECORDING.write_text(json.dumps(found, indent=1) + "\n")


if __name__ == "__main__":
    main()
