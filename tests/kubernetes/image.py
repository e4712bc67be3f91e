"""Makes the image under test without a builder: a Debian root, and one layer with the programs."""

import hashlib
import json
import subprocess
import tarfile
import tempfile
from pathlib import Path

REPOSITORY = "localhost/kvorum"
# Two names of one image, so that a test can upgrade from the first to the second.
TAGS = ["first", "second"]
PROGRAMS = ["kvorum-server", "kvorum-ctl", "kvorum-wal"]
# Debian's are too old for these programs.
GCC_LIBRARIES = ["usr/lib/kvorum/libstdc++.so.6", "usr/lib/kvorum/libgcc_s.so.1"]
# As in packaging/container/Containerfile.
CONFIG = {
    "User": "999:999",
    # The programs of the last release do not look for GCC_LIBRARIES by themselves.
    "Env": ["PATH=/usr/sbin:/usr/bin", "LD_LIBRARY_PATH=/usr/lib/kvorum"],
    "WorkingDir": "/data",
    "Entrypoint": ["kvorum-server"],
}


def digest(path):
    with open(path, "rb") as stream:
        return "sha256:" + hashlib.file_digest(stream, "sha256").hexdigest()


def executable_by_all(entry):
    entry.uid = entry.gid = 0
    entry.mode = 0o755
    return entry


def write_layer(path, programs):
    with tarfile.open(path, "w", dereference=True) as layer:
        for name in PROGRAMS:
            layer.add(programs / name, f"usr/bin/{name}", filter=executable_by_all)
        for member in GCC_LIBRARIES:
            find = ["c++", f"-print-file-name={Path(member).name}"]
            library = subprocess.check_output(find, text=True).strip()
            layer.add(library, member, filter=executable_by_all)
        data = tarfile.TarInfo("data")
        data.type, data.mode, data.uid, data.gid = tarfile.DIRTYPE, 0o750, 999, 999
        layer.addfile(data)


def write(path, debian_root, programs, tags=TAGS):
    """Writes a file for `ctr images import`."""
    architecture = subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()
    with tempfile.TemporaryDirectory() as name, tarfile.open(path, "w", dereference=True) as image:
        layers = {"debian.tar": debian_root, "programs.tar": Path(name, "programs.tar")}
        write_layer(layers["programs.tar"], programs)
        documents = {
            "config.json": {
                "os": "linux", "architecture": architecture, "config": CONFIG,
                "rootfs": {"type": "layers", "diff_ids": list(map(digest, layers.values()))}},
            "manifest.json": [{
                "Config": "config.json", "Layers": list(layers),
                "RepoTags": [f"{REPOSITORY}:{tag}" for tag in tags]}],
        }
        for member, document in documents.items():
            Path(name, member).write_text(json.dumps(document))
            image.add(Path(name, member), member)
        for member, layer in layers.items():
            image.add(layer, member)
