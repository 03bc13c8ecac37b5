"""Calls the scripts of .ci/servers, which install and start real servers and clients."""

import os
import subprocess
from pathlib import Path

SERVERS = Path(__file__).resolve().parents[2] / "servers"
CACHE = Path(os.environ.get("WINNOW_REAL_CACHE") or Path.home() / ".cache/winnow-real")


def script(path: Path, *arguments: str) -> str:
    """Runs a program that must succeed, and returns its output."""
    return subprocess.run([str(path), *arguments], check=True, stdout=subprocess.PIPE, text=True).stdout


def client_python(*extra: str) -> str:
    """Returns the Python that has the real clients, and installs them if they are missing. py.sh lists the extras."""
    return script(SERVERS / "py.sh", "install", *extra).strip().rpartition("=")[2]


def class_path(name: str) -> str:
    """Returns the jars of NAME-pom.xml as a class path, and installs them if they are missing."""
    folder = script(SERVERS / "jars.sh", name).strip()
    return ":".join(str(jar) for jar in sorted(Path(folder).glob("*.jar")) if "executable" not in jar.name)
