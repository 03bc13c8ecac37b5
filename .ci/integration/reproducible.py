"""Builds the binary twice, in different folders and with different build caches, and compares the two byte for byte.

usage: reproducible.py WINNOW     (WINNOW must be built from the same modules; needs go and git)
"""

import hashlib
import os
import subprocess
import sys
import tempfile
from pathlib import Path

TREE = Path(__file__).resolve().parents[2]
INFO = "github.com/winnowdb/winnow/proto/buildinfo"
FLAGS = ["-trimpath", "-buildvcs=false", "-gcflags=all=-dwarf=false", "-tags=grpcnotrace", f"-ldflags=-s -w -X {INFO}.Version=1 -X {INFO}.Commit=0"]


def build(folder: Path, cache: Path | None) -> Path:
    """Builds a copy of the tree in a folder; with a cache that is new nothing of an earlier build is taken."""
    folder.mkdir(parents=True)
    files = subprocess.run(["git", "ls-files", "-z"], cwd=TREE, check=True, capture_output=True).stdout
    subprocess.run(["tar", "--null", "-T", "-", "-cf", folder / "tree.tar"], cwd=TREE, input=files, check=True)
    subprocess.run(["tar", "-xf", "tree.tar"], cwd=folder, check=True)
    env = os.environ | {"CGO_ENABLED": "0", "GOFLAGS": ""}
    if cache is not None:
        env["GOCACHE"] = str(cache)
    subprocess.run(["go", "build", *FLAGS, "-o", "winnow", "./cmd/winnow"], cwd=folder, env=env, check=True)
    return folder / "winnow"


def materials(program: Path | str) -> list[str]:
    """The modules of a program with their hashes."""
    said = subprocess.run(["go", "version", "-m", program], check=True, capture_output=True, text=True).stdout
    return [line for line in said.splitlines() if line.startswith("\tdep\t")]


def main() -> int:
    if len(sys.argv) != 2:
        print(__doc__)
        return 2
    with tempfile.TemporaryDirectory() as work:
        first = build(Path(work) / "a", None)
        second = build(Path(work) / "a longer name" / "b", Path(work) / "cache")
        sums = [hashlib.sha256(program.read_bytes()).hexdigest() for program in (first, second)]
        print(f"{first.stat().st_size} bytes, sha256 {sums[0]} and {sums[1]}")
        same = materials(first) == materials(sys.argv[1]) != []
    if sums[0] != sums[1]:
        print("FAILED: two builds differ")
    if not same:
        print("FAILED: the given program is built from other modules")
    return 0 if sums[0] == sums[1] and same else 1


if __name__ == "__main__":
    sys.exit(main())
