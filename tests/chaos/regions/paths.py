"""Importing this makes the harness of redis-tests importable."""

import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "redis-tests"))
