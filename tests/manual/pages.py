"""The examples of the manual, as its pages have them."""

import re
import textwrap
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"


def user_pages():
    names = [str(path.relative_to(DOCS)) for path in sorted(DOCS.rglob("*.md"))]
    return ["../README.md", *(name for name in names if not name.startswith("internals/"))]


def with_own_secrets(text):
    """What a reader does with a placeholder: replace-shop-password becomes own-shop-password."""
    return re.sub(r"\breplace-(\w+-(?:password|secret))\b", r"own-\1", text)


class Page:
    """`untried` has the examples that no test has taken yet, each with its language."""

    def __init__(self, name):
        self.name = name
        source = with_own_secrets((DOCS / name).read_text())
        blocks = re.findall(r"^ *```(\w*)\n(.*?)^ *```$", source, re.M | re.S)
        self.untried = {textwrap.dedent(text): language for language, text in blocks
                        if language != "mermaid"}
        self._examples = list(self.untried)

    def __getitem__(self, fragment):
        """The one example that contains `fragment`."""
        found = [text for text in self._examples if fragment in text]
        assert len(found) == 1, f"{len(found)} examples of {self.name} contain {fragment!r}"
        self.untried.pop(found[0], None)
        return found[0]

    def lines(self, fragment):
        return self[fragment].replace("\\\n", "").splitlines()


def split_transcript(text):
    """The lines after a prompt, and a pattern for the others, in which `...` stands for any."""
    commands, pattern = [], ""
    for line in text.splitlines():
        if line.startswith(("$ ", "> ")):
            commands.append(line[2:])
        else:
            pattern += r"(?:.*\n)*" + ("" if line == "..." else re.escape(line) + "\n")
    return "\n".join(commands), "^" + pattern


def with_any_numbers(pattern):
    return re.sub(r"(\\ )*\d+(\\ )*", r" *\\d+ *", pattern)
