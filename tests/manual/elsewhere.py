"""Examples that need more than these machines have, and that other suites take from their pages."""

import re

from pages import ROOT

# redis-tests runs these with each version of the libraries.
PROGRAM_PAGES = ["develop/applications.md", "develop/retries.md", "develop/sentinel.md"]
LANGUAGES = ["python", "js", "ruby", "php", "go"]

# These suites run only under --long, so their sources are searched for the examples that they take.
LONG_SUITES = {
    "operate/installation.md": ("package", "INSTALLATION"),
    "concepts/performance.md": ("package", "PERFORMANCE"),
    "operate/containers.md": ("kubernetes", "CONTAINERS"),
    "operate/shards.md": ("kubernetes", "SHARDS"),
}


def fragments_taken_by(suite, page_constant):
    sources = "".join(path.read_text() for path in (ROOT / "tests" / suite).glob("*.py"))
    return re.findall(rf'\b{page_constant}\["(.+?)"', sources)


def leave_to_other_tests(page):
    fragments = []
    if page.name in LONG_SUITES:
        fragments = fragments_taken_by(*LONG_SUITES[page.name])
    if page.name in PROGRAM_PAGES:
        fragments = [text for text, language in page.untried.items() if language in LANGUAGES]
    for fragment in fragments:
        assert page[fragment]
