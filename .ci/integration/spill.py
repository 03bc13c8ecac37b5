#!/usr/bin/env python3
"""Takes the spill folder away from queries that need it: full, read-only, gone, shared with a server that is killed.

usage: spill.py WINNOW

Each query that cannot spill has to end with LIMIT and name the folder, its server has to answer the next one, and no file may be
left. Mounting the small file systems needs root.
"""
import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from typing import NoReturn

ROWS = 20_000
SORTED = ("select max(length(b)), count(*) from (select repeat(s, 300) b from t order by b desc limit 19000) x", "1200,19000")
SMALL = ("select count(*) from t", str(ROWS))


def give_up(why: str) -> NoReturn:
    print("spill.py:", why, file=sys.stderr)
    sys.exit(2)


class Server:
    """A server whose queries spill beyond 1 MiB."""

    def __init__(self, binary: str, home: pathlib.Path, spills: pathlib.Path) -> None:
        ready = home / f"ready-{time.monotonic_ns()}.json"
        listen = [x for k in ("flight", "http", "gossip", "rpc") for x in ("--" + k, "127.0.0.1:0")]
        command = [binary, "serve", "--warehouse", str(home / "wh"), "--memory", "1MiB", "--spill-dir", str(spills), "--ready-file", str(ready)]
        self.binary, self.log = binary, ready.with_suffix(".log")
        with self.log.open("w") as log:
            self.process = subprocess.Popen(command + listen, stderr=log, stdout=subprocess.DEVNULL)
        end = time.monotonic() + 60
        while not ready.exists():
            if self.process.poll() is not None or time.monotonic() > end:
                self.kill()
                give_up("the server does not start: " + self.log.read_text()[-500:])
            time.sleep(0.05)
        self.at = json.loads(ready.read_text())["flight"]

    def begin(self, sql: str) -> subprocess.Popen[str]:
        command = [self.binary, "sql", "-q", "--server", self.at, "--format", "csv", "--no-header", "-e", sql]
        return subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)

    def ask(self, sql: str) -> tuple[str, str]:
        rows, error = self.begin(sql).communicate(timeout=300)
        return rows.strip(), error.strip()

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()


@contextlib.contextmanager
def serving(binary: str, home: pathlib.Path, spills: pathlib.Path) -> Iterator[Server]:
    server = Server(binary, home, spills)
    try:
        yield server
    finally:
        server.kill()


@contextlib.contextmanager
def mounted(folder: pathlib.Path, options: str) -> Iterator[pathlib.Path]:
    folder.mkdir()
    done = subprocess.run(["mount", "-t", "tmpfs", "-o", options, "tmpfs", str(folder)], capture_output=True, text=True, check=False)
    if done.returncode:
        give_up("no file system can be mounted, which needs root: " + done.stderr.strip())
    try:
        yield folder
    finally:
        subprocess.run(["umount", "-l", str(folder)], check=True)


def refused(server: Server, folder: pathlib.Path) -> str:
    """What is wrong when the server cannot spill to folder; empty: nothing."""
    rows, error = server.ask(SORTED[0])
    if rows or "LIMIT" not in error or str(folder) not in error:
        return f"gave {rows!r} and {error!r}, not LIMIT with the folder"
    rows, error = server.ask(SMALL[0])
    if rows != SMALL[1]:
        return f"the next query gave {rows!r} {error!r}"
    left = list(folder.iterdir()) if folder.exists() else []
    return f"left {left}" if left else ""


def shared(binary: str, home: pathlib.Path) -> str:
    """Two servers spill to one folder; one is killed and started again while the other still reads its files."""
    folder = home / "shared"
    folder.mkdir()
    with serving(binary, home, folder) as one, serving(binary, home, folder) as two:
        doomed, asked = two.begin(SORTED[0]), one.begin(SORTED[0])
        time.sleep(0.3)
        two.kill()
        doomed.communicate(timeout=60)
        with serving(binary, home, folder) as again:
            rows, error = asked.communicate(timeout=300)
            if rows.strip() != SORTED[1]:
                return f"the server beside a killed one gave {rows!r} {error!r}"
            rows, error = again.ask(SORTED[0])
            if rows != SORTED[1]:
                return f"the server that was started again gave {rows!r} {error!r}"
        left = list(folder.iterdir())
    return f"left {left}" if left else ""


def main() -> int:
    if len(sys.argv) != 2 or not os.access(sys.argv[1], os.X_OK):
        give_up("usage: spill.py WINNOW")
    binary = os.path.abspath(sys.argv[1])
    home = pathlib.Path(tempfile.mkdtemp(prefix="winnow-proof-"))
    found: dict[str, str] = {}
    try:
        (home / "t").mkdir()
        with (home / "t" / "rows.csv").open("w") as f:
            f.writelines(f"{n % 7919:04d}\n" for n in range(ROWS))
        sql = f"create external table t (s string) location '{home / 't'}'"
        subprocess.run([binary, "sql", "-q", "--warehouse", str(home / "wh"), "-e", sql], check=True)
        for what, options in (("full", "size=1m"), ("read-only", "size=1m,ro")):
            with mounted(home / what, options) as folder, serving(binary, home, folder) as server:
                found[what] = refused(server, folder)
        gone = home / "gone"
        gone.mkdir()
        with serving(binary, home, gone) as server:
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
