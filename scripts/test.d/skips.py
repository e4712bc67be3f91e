"""Prints `skipped NAME: REASON` for each skipped test in a file of `ctest --output-junit`. The
reason is the last line that the test has printed."""

import sys
from xml.etree import ElementTree


def main(path: str) -> None:
    for case in ElementTree.parse(path).iterfind("testcase[skipped]"):
        # ctest also calls a test skipped that it could not start, and counts it as failed.
        if any(each.get("message", "").startswith("SKIP_") for each in case.iterfind("skipped")):
            lines = case.findtext("system-out", "").strip().splitlines() or ["it gives no reason"]
            print(f"skipped {case.get('name', '').replace(' ', '_')}: {lines[-1]}")


if __name__ == "__main__":
    main(sys.argv[1])
