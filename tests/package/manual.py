"""The pages from which these tests take their commands."""

import sys

from common import SOURCE

sys.path.append(str(SOURCE / "tests/manual"))
from pages import Page  # noqa: E402

INSTALLATION = Page("operate/installation.md")
PERFORMANCE = Page("concepts/performance.md")
