"""A release of the chart, named kvorum."""

import base64
import json
from pathlib import Path

import image
from namespace import DEADLINE_SECONDS, run

ROOT = Path(__file__).resolve().parents[2]
CHART = ROOT / "packaging/helm/kvorum"


def released_chart(release):
    """`run` takes it from the history."""
    return ROOT / "released" / release / "packaging/helm/kvorum"


def image_values(tag):
    return {"repository": image.REPOSITORY, "tag": tag, "pullPolicy": "Never"}


class Release:
    def __init__(self, namespace):
        self.namespace = namespace
        self.program = "helm"
        self.values = {"image": image_values(image.TAGS[0]), "trial": True}

    def helm(self, verb, *arguments, **options):
        return run(self.program, "--namespace", self.namespace.name, verb, "kvorum",
                   f"--timeout={DEADLINE_SECONDS}s", *arguments, **options)

    def install(self, **changes):
        self._deploy("install", changes)

    def upgrade(self, **changes):
        """Each argument replaces one top-level value, and the others stay."""
        self._deploy("upgrade", changes)

    def start_upgrade(self, **changes):
        """Does not wait for the pods, and does not keep the changes for later upgrades."""
        return self.helm("upgrade", CHART, "--values=-", check=False,
                         text_in=json.dumps({**self.values, **changes}))

    def refused_upgrade(self, **changes):
        """Returns what helm says."""
        result = self.start_upgrade(**changes)
        assert result.returncode != 0, f"the upgrade to {changes} was not refused"
        return result.stderr

    def secrets(self):
        name = self.values.get("auth", {}).get("existingSecret", "kvorum")
        data = self.namespace.get("secret", name)["data"]
        return {key: base64.b64decode(value).decode() for key, value in data.items()}

    def password(self):
        return self.secrets()["requirepass"]

    def _deploy(self, verb, changes):
        self.values.update(changes)
        self.helm(verb, CHART, "--values=-", "--wait", text_in=json.dumps(self.values))
        self.namespace.wait_for_nodes(self.values.get("replicas", 3) * self.values.get("shards", 1))
