"""podman inside one-node, and what it needs to build the Containerfile without a network."""

import os
import tarfile
import tempfile
from pathlib import Path

import image
from namespace import run
from release import ROOT


def set_up():
    script = ROOT / "tests/kubernetes/podman-env"
    variables = run("bash", "-ec", '. "$0" >&2; env -0', script).stdout
    os.environ.update(each.split("=", 1) for each in variables.split("\0") if each)


def write_package(path):
    """Only the programs under test. The base image has what apt would have to download."""
    with tempfile.TemporaryDirectory() as name, tarfile.open(ROOT / "image.tar") as archive:
        with tarfile.open(fileobj=archive.extractfile("programs.tar")) as layer:
            files = [*image.GCC_LIBRARIES, *(f"usr/bin/{each}" for each in image.PROGRAMS)]
            layer.extractall(name, [layer.getmember(each) for each in files])
        os.chmod(name, 0o755)
        Path(name, "DEBIAN").mkdir()
        Path(name, "DEBIAN/control").write_text(
            "Package: kvorum\nVersion: 1.2.3\nArchitecture: all\n"
            "Maintainer: test\nDescription: test\n")
        run("dpkg-deb", "-Znone", "--build", name, path)


def is_healthy(name):
    """Without systemd, podman runs no health check by itself."""
    return run("podman", "healthcheck", "run", name, check=False).returncode == 0
