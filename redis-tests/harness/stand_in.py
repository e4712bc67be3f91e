"""Takes the place of src/redis-server for those of Redis's tests that start servers themselves.

Usage: stand_in.py KVORUM_SERVER [CONFIGURATION] [FLAG ...]. The process becomes the server, so the
suite's signals reach it. A child prints the two lines of Redis's log that the suite waits for.
"""

import os
import re
import socket
import sys
import time
from pathlib import Path


def has_loaded(port: int) -> bool:
    try:
        with socket.create_connection(("127.0.0.1", port)) as connection:
            connection.sendall(b"PING\r\n")
            return connection.recv(100).startswith((b"+PONG", b"-NOAUTH", b"-NOPERM"))
    except OSError:
        return False


def main() -> None:
    command = sys.argv[1:]
    if command[1].startswith("--"):  # a start that is to fail
        os.execvp(command[0], [*command, "--port", "0", "--unixsocket", "stand-in.socket"])
    port = int(re.findall(r"^port (\d+)", Path(command[1]).read_text("utf-8"), re.MULTILINE)[-1])
    server = os.getpid()
    if os.fork() != 0:
        os.execvp(command[0], command)
    while os.getppid() == server and not has_loaded(port):
        time.sleep(0.02)
    # Also if the server has ended: the suite then finds the port closed, and shows the log.
    print(f" PID: {server} Server initialized\nReady to accept connections", flush=True)


if __name__ == "__main__":
    main()
