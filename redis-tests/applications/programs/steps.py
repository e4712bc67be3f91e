"""The loop of a Python program; ../running.py and ../promises.py say what is expected of it."""

import os
import select
import sys

URLS = [os.environ["FIRST_URL"], os.environ["SECOND_URL"]]
OWN_NODES_DIE = os.environ["OWN_NODES_DIE"] == "yes"


def note(kind, text):
    with open(os.environ["LEDGER"], "a", encoding="utf-8") as ledger:
        ledger.write(f"{kind} {text}\n")


def queue_of(job):
    return "backlog" if OWN_NODES_DIE and job % 2 else "live"


def run(step, verify=None, pause_s=0.05):
    accepted, number = [], 0
    while not select.select([sys.stdin], [], [], pause_s)[0]:
        number += 1
        try:
            step(number)
            accepted.append(number)
            note("accepted", number)
        except Exception as error:  # pylint: disable=broad-except
            note("wrong" if isinstance(error, AssertionError) else "error", f"{number}: {error!r}")
    for number in accepted if verify else []:
        note(*(("done", number) if verify(number) else ("wrong", f"{number} is lost")))
