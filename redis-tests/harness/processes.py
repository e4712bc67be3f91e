"""Child processes that end with the test, also when it is killed and cannot clean up."""

import ctypes
import os
import signal
import subprocess
from functools import partial
from typing import Any, Sequence

PR_SET_PDEATHSIG = 1
_prctl = ctypes.CDLL(None).prctl


def end_with(parent: int) -> None:
    """Has the kernel kill this process when the thread that created it ends."""
    _prctl(PR_SET_PDEATHSIG, ctypes.c_ulong(signal.SIGKILL))
    if os.getppid() != parent:  # it has ended already
        os._exit(1)


def spawn(command: Sequence[Any], **options: Any) -> "subprocess.Popen[Any]":
    """Like subprocess.Popen. The calling thread has to live as long as the child is needed."""
    return subprocess.Popen(command, preexec_fn=partial(end_with, os.getpid()), **options)
