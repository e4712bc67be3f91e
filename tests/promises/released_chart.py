"""Values that the schema of the Helm chart accepts: `NAME`, `NAME TYPE` or `NAME = CHOICE`."""

import json
from pathlib import Path
from typing import Any, Dict, Iterator, List

from build import Build

Schema = Dict[str, Any]


def values(schema: Schema, definitions: Schema, prefix: str = "") -> Iterator[str]:
    for name, value in schema.get("properties", {}).items():
        if "$ref" in value:
            value = definitions[value["$ref"].split("/")[-1]]
        types = value.get("type", [])
        yield prefix + name
        for each in [types] if isinstance(types, str) else types:
            yield f"{prefix}{name} {each}"
        for choice in value.get("enum", []):
            yield f"{prefix}{name} = {json.dumps(choice)}"
        yield from values(value, definitions, f"{prefix}{name}.")


def record(build: Build, _work: Path) -> Iterator[str]:
    schema = json.loads((build.source / "packaging/helm/kvorum/values.schema.json").read_text())
    return values(schema, schema["definitions"])


def check(build: Build, work: Path, lines: List[str]) -> Iterator[str]:
    today = set(record(build, work))
    return (f"{line}: is missing" for line in lines if line not in today)
