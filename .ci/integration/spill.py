#!/usr/bin/env python3
"""Checks queries whose spill folder is full, read-only, deleted, or shared with a server that is killed.

usage: spill.py WINNOW

A query that cannot spill must fail with error LIMIT and name the folder. The server must run the next query, and leave no files.
The file systems are mounted in the test's own mount namespace.
"""
import contextlib
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from typing import NoReturn

from support.hosts import isolate, run
from support.serving import Server, wait_until

ROWS = 20_000
SORTED = ("select max(length(b)), count(*) from (select repeat(s, 300) b from t order by b desc limit 19000) x", "1200,19000")
SMALL = ("select count(*) from t", str(ROWS))


def give_up(why: str) -> NoReturn:
    print("spill.py:", why, file=sys.stderr)
    sys.exit(2)


def start(binary: str, home: pathlib.Path, spills: pathlib.Path) -> Server:
    """Starts a server whose queries spill beyond 1 MiB."""
    return Server(binary, "--warehouse", str(home / "wh"), "--memory", "1MiB", "--spill-dir", str(spills))


def begin(server: Server, sql: str) -> subprocess.Popen[str]:
    command = [server.winnow, "sql", "-q", "--server", server.flight, "--format", "csv", "--no-header", "-e", sql]
    return subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


def query(server: Server, sql: str) -> tuple[str, str]:
    rows, error = begin(server, sql).communicate(timeout=300)
    return rows.strip(), error.strip()


def spills_to(server: Server, folder: pathlib.Path) -> bool:
    """Reports whether the server has a file open in the folder."""
    for descriptor in pathlib.Path(f"/proc/{server.process.pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):  # it has just been closed
            if descriptor.readlink().is_relative_to(folder):
                return True
    return False


@contextlib.contextmanager
def mounted(folder: pathlib.Path, options: str) -> Iterator[pathlib.Path]:
    folder.mkdir()
    done = subprocess.run(["mount", "-t", "tmpfs", "-o", options, "tmpfs", str(folder)], capture_output=True, text=True, check=False)
    if done.returncode:
        give_up("no file system can be mounted: " + done.stderr.strip())
    try:
        yield folder
    finally:
        subprocess.run(["umount", "-l", str(folder)], check=True)


def refused(server: Server, folder: pathlib.Path) -> str:
    """What is wrong when the server cannot spill to folder; empty: nothing."""
    rows, error = query(server, SORTED[0])
    if rows or "LIMIT" not in error or str(folder) not in error:
        return f"gave {rows!r} and {error!r}, not LIMIT with the folder"
    rows, error = query(server, SMALL[0])
    if rows != SMALL[1]:
        return f"the next query gave {rows!r} {error!r}"
    left = list(folder.iterdir()) if folder.exists() else []
    return f"left {left}" if left else ""


def shared(binary: str, home: pathlib.Path) -> str:
    """Two servers spill to one folder; one is killed and started again while the other still reads its files."""
    folder = home / "shared"
    folder.mkdir()
    with start(binary, home, folder) as one, start(binary, home, folder) as two:
        doomed, asked = begin(two, SORTED[0]), begin(one, SORTED[0])
        if not wait_until(lambda: spills_to(two, folder)):
            return "the server that is to be killed did not spill"
        two.process.kill()
        doomed.communicate(timeout=60)
        with start(binary, home, folder) as again:
            rows, error = asked.communicate(timeout=300)
            if rows.strip() != SORTED[1]:
                return f"the server beside a killed one gave {rows!r} {error!r}"
            rows, error = query(again, SORTED[0])
            if rows != SORTED[1]:
                return f"the server that was started again gave {rows!r} {error!r}"
        left = list(folder.iterdir())
    return f"left {left}" if left else ""


def main() -> int:
    if len(sys.argv) != 2 or not os.access(sys.argv[1], os.X_OK):
        give_up("usage: spill.py WINNOW")
    isolate()
    run("ip", "link", "set", "lo", "up")
    binary = os.path.abspath(sys.argv[1])
    home = pathlib.Path(tempfile.mkdtemp(prefix="winnow-test-"))
    found: dict[str, str] = {}
    try:
        (home / "t").mkdir()
        with (home / "t" / "rows.csv").open("w") as f:
            f.writelines(f"{n % 7919:04d}\n" for n in range(ROWS))
        sql = f"create external table t (s string) location '{home / 't'}'"
        subprocess.run([binary, "sql", "-q", "--warehouse", str(home / "wh"), "-e", sql], check=True)
        for what, options in (("full", "size=1m"), ("read-only", "size=1m,ro")):
            with mounted(home / what, options) as folder, start(binary, home, folder) as server:
                found[what] = refused(server, folder)
        gone = home / "gone"
        gone.mkdir()
        with start(binary, home, gone) as server:
            gone.rmdir()
            found["gone"] = refused(server, gone)
        found["shared"] = shared(binary, home)
    finally:
        shutil.rmtree(home, ignore_errors=True)
    for what, wrong in found.items():
        print(f"{what}: {wrong or 'right'}")
    return 1 if any(found.values()) else 0


if __name__ == "__main__":
    sys.exit(main())
