"""Copies the archives of the tables "real" and "analysts" out of the user's git clones. It downloads nothing."""

import gzip
import os
import re
import shlex
import shutil
import subprocess
import sys
import time
import tomllib
import zlib
from argparse import Namespace
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import shape_data
import workload

FORMS = {"plain": "", "gz": ".gz"}  # Each form has a folder, and this suffix after the archive's.
FULL_BYTES = 200e6  # The text of an archive at full size.
DECOMPRESSORS = {".gz": "gzip", ".bz2": "bzip2", ".zst": "zstd", ".zstd": "zstd"}

Edit = Callable[[bytes, int], bytes]  # It gets the text of a file and the number of its copy, and returns the new text.


@dataclass
class Archive:
    """A section of queries/real.toml."""

    name: str
    repository: str  # a URL that ends in OWNER/NAME
    commit: str  # the commit that was measured
    files: str  # a regular expression for whole paths in the repository
    suffix: str  # the file extension of the copies
    table: dict[str, Any]  # the fields of Table in shape_tables.py
    queries: dict[str, dict[str, str]]  # real.toml explains the keys of a query.


def read_archives() -> dict[str, Archive]:
    sections = tomllib.loads((workload.HERE / "queries/real.toml").read_text(encoding="utf-8"))
    return {name: Archive(name, **section) for name, section in sections.items()}


def prepare(args: Namespace, archive: Archive, full_bytes: float = FULL_BYTES, edit: Edit | None = None) -> Path | None:
    """Copies an archive, once, and returns the folder that has its FORMS. It returns None if there is no clone."""
    git = _find_clone(args.clones, archive)
    if not git:
        return None
    commit = _output([*git, "rev-list", "-1", "--ignore-missing", archive.commit, "--"]).decode().strip()
    if not commit:
        print(f"{archive.name}: the clone lacks commit {archive.commit}, so HEAD is measured", file=sys.stderr)
        commit = _output([*git, "rev-parse", "HEAD"]).decode().strip()
    version = zlib.crc32(f"{commit} {archive.files} {archive.suffix} {args.size} {full_bytes}".encode())
    folder = Path(args.data, f"{archive.name}-{version:08x}")
    if not folder.exists():
        partial = Path(f"{folder}.partial")
        _copy(git, commit, archive, partial, full_bytes * shape_data.SCALES[args.size], edit)
        partial.rename(folder)
        if args.size == "full":
            time.sleep(shape_data.SETTLING_SECONDS)
    return folder


def _find_clone(clones: str, archive: Archive) -> list[str] | None:
    """Returns the command that runs git in the archive's clone, or tells the user how to make the clone."""
    *_, owner, name = archive.repository.removesuffix(".git").split("/")
    for parent in (Path(clones, owner), Path(clones)):
        for git_dir in (parent / name / ".git", parent / name, parent / f"{name}.git"):
            if (git_dir / "HEAD").is_file():
                return ["git", f"--git-dir={git_dir}"]
    command = shlex.join(["git", "clone", "--bare", archive.repository, f"{clones}/{owner}/{name}"])
    print(f"{archive.name} is left out; to measure it, run: {command}", file=sys.stderr)
    return None


def _copy(git: list[str], commit: str, archive: Archive, folder: Path, wanted_bytes: float, edit: Edit | None) -> None:
    """Writes whole files in both forms, and repeats them as often as it takes to come near wanted_bytes of text."""

    def part(form: str, number: int) -> Path:
        return folder / form / f"part-{number:05}.{archive.suffix}{FORMS[form]}"

    def write(path: str, number: int) -> int:
        text = _output([*git, "cat-file", "blob", f"{commit}:{path}"])
        if program := DECOMPRESSORS.get(Path(path).suffix):
            text = _output([program, "-dc"], text)
        if edit:
            text = edit(text, number)
        part("gz", number).write_bytes(gzip.compress(text, 6))
        return part("plain", number).write_bytes(text)

    for form in FORMS:
        (folder / form).mkdir(parents=True, exist_ok=True)
    paths: list[str] = []
    size = 0
    for path in os.fsdecode(_output([*git, "ls-tree", "-rz", "--name-only", commit])).split("\0")[:-1]:
        if size < wanted_bytes and re.fullmatch(archive.files, path):
            size += write(path, len(paths))
            paths.append(path)
    if not size:
        sys.exit(f"{archive.name}: no file with text matches {archive.files} in commit {commit}")
    files, copies = len(paths), max(1, round(wanted_bytes / size))
    print(f"{archive.name}: {files} files of {size / 1e6:.1f} MB in all, times {copies}", file=sys.stderr)
    for number in range(files, files * copies):
        if edit:
            write(paths[number % files], number)
        else:
            for form in FORMS:
                shutil.copyfile(part(form, number % files), part(form, number))


def _output(command: list[str], stdin: bytes = b"") -> bytes:
    env = {**os.environ, "GIT_ALLOW_PROTOCOL": ""}  # A partial clone would download the files that it lacks.
    try:
        return subprocess.check_output(command, input=stdin, env=env)
    except FileNotFoundError:
        sys.exit(f"{command[0]} is missing: install it")
    except subprocess.CalledProcessError:
        sys.exit(f"cannot read the clone, which must have all its files: {shlex.join(command)} failed")
