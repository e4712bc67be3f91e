"""Prints the commands that make each unittest class below a folder a test of ctest.

The class Moves of shards_test.py becomes the test shards.Moves. It may run for ten minutes, or for
its TIMEOUT_SECONDS. If its program exits with 77, it counts as skipped. A file that cannot be
imported, or has no tests, becomes one test that fails and says why.
"""

import argparse
import contextlib
import importlib
import os
import sys
import unittest
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]
DEFAULT_TIMEOUT_SECONDS = 600


def classes_of(path):
    """The file's own classes that have tests, as {name: seconds}."""
    name = ".".join(path.relative_to(TESTS).with_suffix("").parts)
    sys.path.insert(0, str(path.parent))  # as when the file is run
    try:
        with contextlib.redirect_stdout(sys.stderr):
            module = importlib.import_module(name)
    finally:
        sys.path.remove(str(path.parent))
    return {
        key: getattr(value, "TIMEOUT_SECONDS", DEFAULT_TIMEOUT_SECONDS)
        for key, value in vars(module).items()
        if isinstance(value, type) and issubclass(value, unittest.TestCase)
        and value.__module__ == name and unittest.defaultTestLoader.getTestCaseNames(value)
    }


def tests_of(path):
    """Yields the last part of each test's name, Python's arguments, and the timeout."""
    try:
        classes = classes_of(path)
        problem = "" if classes else "it has no class with tests"
    except (Exception, SystemExit) as error:
        classes, problem = {}, repr(error)
    if problem:
        text = f"no tests were found in {path}: {problem}"
        yield "is_found", ["-c", f"raise SystemExit({text!r})"], DEFAULT_TIMEOUT_SECONDS
    for name, seconds in classes.items():
        yield name, [str(path), name], seconds


def quoted(*words):
    return " ".join(f"[==[{word}]==]" for word in words)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--prefix", default="", help="what the names of the tests begin with")
    parser.add_argument("variables", nargs="*", metavar="NAME=VALUE", help="their environment")
    arguments = parser.parse_intermixed_args()
    variables = [*arguments.variables, f"PYTHONPATH={TESTS}"]
    os.environ.update(variable.split("=", 1) for variable in variables)
    sys.path.insert(0, str(TESTS))
    for path in sorted(arguments.folder.resolve().rglob("*_test.py")):
        for last, command, seconds in tests_of(path):
            name = quoted(f"{arguments.prefix}{path.stem.removesuffix('_test')}.{last}")
            print(f"add_test({name} {quoted(sys.executable, '-B', *command)})")
            print(f"set_tests_properties({name} PROPERTIES LABELS integration TIMEOUT {seconds} "
                  f"SKIP_RETURN_CODE 77 ENVIRONMENT {quoted(';'.join(variables))})")


if __name__ == "__main__":
    main()
