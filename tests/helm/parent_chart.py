"""A chart that contains kvorum's chart under one or more aliases."""

import json
import shutil
import tempfile
from pathlib import Path


def parent_chart(test, chart, **copies):
    """Each of `copies` is an alias with its values. The folder lasts until the test ends."""
    folder = Path(test.enterContext(tempfile.TemporaryDirectory()))
    shutil.copytree(chart, folder / "charts/kvorum")
    dependencies = [{"name": "kvorum", "version": "*", "alias": alias} for alias in copies]
    (folder / "Chart.yaml").write_text(json.dumps(
        {"apiVersion": "v2", "name": "shop", "version": "1.0.0", "dependencies": dependencies}))
    (folder / "values.yaml").write_text(json.dumps(copies))
    return folder
