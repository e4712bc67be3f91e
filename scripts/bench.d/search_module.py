"""Redis with its search module (RediSearch), the peer for search."""

import os
import re
from pathlib import Path

from peers import major_version
from sections import Bench
from servers import BenchError, Server, redis_program

VARIABLE = "KVORUM_SEARCH_MODULE"
NAME = "RediSearch"
# By default it stops at 200 expansions or after half a second, and answers with a part.
WHOLE_ANSWERS = ("TIMEOUT", "0", "MAXPREFIXEXPANSIONS", "1000000")


def find(bench: Bench) -> Server | str:
    """The newest Redis 8 among the peers, set to load the module and not started; or why there is
    none."""
    if not (named := os.environ.get(VARIABLE)):
        return f"{VARIABLE} does not name the module"
    module = Path(named).absolute()  # Redis changes its working directory
    if not module.is_file():
        raise BenchError(f"{VARIABLE} names {module}, which is not a file")
    versions = {index: [int(part) for part in re.findall(r"\d+", name.split()[1])]
                for index, name in enumerate(bench.names)
                if name.startswith("Redis ") and major_version(name) == 8
                and redis_program(bench.templates[index])}
    if not versions:
        return "no peer is a Redis 8"
    server: Server = bench.server(max(versions, key=versions.__getitem__))
    server.more_flags = ["--loadmodule", str(module), *WHOLE_ANSWERS]
    return server
