#!/usr/bin/env python3
"""Follows logs with winnow tail -f while they are written and rotated. Each line must be printed once.

usage: tail.py WINNOW [CASE…]
"""

import gzip
import json
import os
import shutil
import subprocess
import sys
import tempfile
import threading
import time
from collections import Counter
from collections.abc import Callable
from pathlib import Path
from typing import Self

from support.bench import workload
from support.servers import CACHE
from support.serving import Server, daemon, free_port, wait_until

LINES, ROTATIONS = 100_000, 50
WINNOW = os.path.abspath(sys.argv[1]) if len(sys.argv) > 1 else ""


def line(n: int) -> str:
    return json.dumps({"time": "2024-03-17T10:00:00Z", "level": "ERROR" if n % 3 else "INFO", "n": n, "text": "x" * (n % 50)})


class Tail:
    """A running winnow tail -f. It has fixed its positions once it has printed the line that was there before."""

    def __init__(self, folder: Path, *arguments: str, env: dict[str, str] | None = None) -> None:
        command = [WINNOW, "tail", "-f", "-n", "1", "--warehouse", str(folder / "warehouse"), *arguments]
        self.process = subprocess.Popen(command, stdout=subprocess.PIPE, text=True, env=env)
        self.lines: list[str] = []
        threading.Thread(target=self.read, daemon=True).start()
        if not wait_until(lambda: self.lines or self.process.poll() is not None) or not self.lines:
            self.process.kill()
            sys.exit("winnow tail printed no first line")

    def read(self) -> None:
        assert self.process.stdout
        for text in self.process.stdout:
            self.lines.append(text.removesuffix("\n"))

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.process.terminate()
        self.process.wait()

    def wait_for(self, count: int) -> None:
        """Waits for some lines after the first one."""
        wait_until(lambda: len(self.lines) > count, 30)

    def compare(self, want: list[str]) -> str:
        """Waits for the lines after the first one, and then for any that come twice. Returns what is wrong."""
        self.wait_for(len(want))
        time.sleep(1.5)
        lost, extra = Counter(want) - Counter(self.lines[1:]), Counter(self.lines[1:]) - Counter(want)
        return f"{lost.total()} lines lost {list(lost)[:2]}, {extra.total()} too many {list(extra)[:2]}" if lost or extra else ""


def append(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    with path.open("a") as file:
        file.write(text)


def rotation(options: str, target: str, where: bool = False, remote: bool = False) -> Callable[[Path], str]:
    """Returns the case in which logrotate rotates a log with these options. The writer's blocks end in the middle of lines."""

    def case(folder: Path) -> str:
        log, config = folder / "logs/app.log", folder / "logrotate.conf"
        (folder / "old").mkdir()
        append(log, line(-1) + "\n")
        config.write_text(f"{log} {{\n" + options.replace(", ", "\n").replace("OLD", str(folder / "old")) + "\n}\n")
        arguments = [str(folder / target)] + (["--where", "level = 'ERROR'"] if where else [])
        with Server(WINNOW) as server, Tail(folder, *arguments, *(["--server", server.flight] if remote else [])) as tail:
            each = LINES // ROTATIONS
            for first in range(0, LINES, each):
                text = "".join(line(n) + "\n" for n in range(first, first + each))
                for at in range(0, len(text), 30_000):
                    append(log, text[at : at + 30_000])
                    time.sleep(0.06 if "olddir" in options else 0.01)  # a file that leaves the folder must have been seen
                subprocess.run(["logrotate", "--force", "--state", str(folder / "state"), str(config)], check=True)
            return tail.compare([line(n) for n in range(LINES) if n % 3 or not where])

    return case


def open_writer(folder: Path) -> str:
    """The writer keeps its file open: it goes on after the file is deleted, and leaves NULs after a truncation."""
    log = folder / "app.log"
    with log.open("w", buffering=1) as file:
        file.write("first\n")
        with Tail(folder, str(log)) as tail:
            for n in range(3):
                if n < 2:
                    os.truncate(log, 0)
                else:
                    log.unlink()
                file.write(line(n) + "\n")
                tail.wait_for(n + 1)
            append(log, line(3) + "\n")
            return tail.compare([line(n) for n in range(4)])


def late_lines(folder: Path) -> str:
    """Lines that continue an entry after a pause belong to it, also far from the start of the file."""
    log = folder / "app.log"
    append(log, "2024-03-17 10:00:00,000 INFO fine\n" * 3000 + "2024-03-17 10:00:01,000 ERROR first\n")
    with Tail(folder, str(log), "--where", "level = 'ERROR'") as tail:
        for text in ["  at 1", "2024-03-17 10:00:02,000 INFO fine", "  at 2", "2024-03-17 10:00:03,000 ERROR second", "  at 3"]:
            append(log, text + "\n")
            time.sleep(1.5)
        return tail.compare(["  at 1", "2024-03-17 10:00:03,000 ERROR second", "  at 3"])


def directives(folder: Path) -> str:
    """The last #Fields line holds, however far back it is."""
    log, head = folder / "u.log", "#Software: Microsoft Internet Information Services 10.0\n#Fields: date time cs-uri-stem {}\n"
    orders = [("sc-status time-taken", "{0} {1}"), ("time-taken sc-status", "{1} {0}")]

    def lines(order: int, status: int, count: int) -> str:
        return ("2024-05-01 10:00:00 /a " + orders[order][1].format(status, 700 - status) + "\n") * count

    append(log, head.format(orders[0][0]) + lines(0, 200, 50_000) + head.format(orders[1][0]) + lines(1, 503, 1) + lines(1, 200, 50_000))
    with Tail(folder, str(log), "--where", "sc_status >= 500") as tail:
        for text in [lines(1, 200, 1) + lines(1, 501, 1), head.format(orders[0][0]), lines(0, 200, 1) + lines(0, 502, 1)]:
            append(log, text)
            time.sleep(0.5)
        first = "" if tail.lines[0] + "\n" == lines(0, 503, 1) else f"the first line is {tail.lines[0]}"
        return first or tail.compare((lines(0, 501, 1) + lines(0, 502, 1)).splitlines())


def named_files(folder: Path, *flags: str) -> str:
    """The shell has expanded a pattern to a log, its rotated file and an empty one."""
    log, rotated, empty = (folder / name for name in ("app.log", "app.log.1", "error.log"))
    for path, text in [(rotated, line(-2) + "\n"), (log, line(-1) + "\n"), (empty, "")]:
        append(path, text)
    with Tail(folder, "-h", *flags, str(log), str(rotated), str(empty)) as tail:
        append(log, line(1) + "\n")
        tail.wait_for(1)
        rotated.rename(folder / "app.log.2")
        log.rename(rotated)
        append(log, line(2) + "\n")
        return tail.compare([line(1), line(2)])


def partitions(folder: Path, location: str, env: dict[str, str] | None) -> str:
    """Compressed files arrive in new partitions, and the condition prunes one of them."""

    def put(name: str, numbers: range) -> None:
        (folder / "new").write_bytes(gzip.compress("".join(line(n) + "\n" for n in numbers).encode()))
        (folder / "s3/logs" / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.move(folder / "new", folder / "s3/logs" / name)

    put("day=2024-03-16/a.gz", range(-100, 0))
    ddl = f"create external table t (n int) partitioned by (day string) row format serde 'json' location '{location}'"
    subprocess.run([WINNOW, "sql", "-q", "--warehouse", str(folder / "warehouse"), "-e", ddl], check=True, env=env)
    with Tail(folder, "t", "--where", "day <> '2024-03-18'", env=env) as tail:
        for i, name in enumerate(["day=2024-03-16/b.gz", "day=2024-03-17/a.gz", "day=2024-03-18/a.gz", "day=2024-03-01/late.gz"]):
            put(name, range(i * 30_000, (i + 1) * 30_000))
            time.sleep(0.3)
        return tail.compare([line(n) for n in range(120_000) if n // 30_000 != 2])


def partitions_in_s3(folder: Path) -> str:
    (folder / "s3/logs").mkdir(parents=True)
    port = free_port()
    with daemon([str(CACHE / "bin/versitygw"), "--access", "x", "--secret", "x", "--port", f"127.0.0.1:{port}", "--quiet", "posix", str(folder / "s3")], port):
        return partitions(folder, "s3://logs/", workload.s3_environment(f"http://127.0.0.1:{port}", str(folder)))


def old_bytes(folder: Path) -> str:
    """Following a large file reads little of it."""
    log = folder / "app.log"
    append(log, "".join(line(n) + "\n" for n in range(500_000)))
    with Tail(folder, str(log)) as tail:
        for n in range(20):
            append(log, line(n) + "\n")
            time.sleep(0.1)
        wrong = tail.compare([line(n) for n in range(20)])
        read = int(Path(f"/proc/{tail.process.pid}/io").read_text().split()[1])
        return wrong or (f"{read} bytes were read of {log.stat().st_size}" if read > 1_000_000 else "")


CASES: dict[str, Callable[[Path], str]] = {
    "rename": rotation("rotate 100, create", "logs/app.log"),
    "rename, folder, condition": rotation("rotate 100, create, compress, delaycompress", "logs", where=True),
    "rename and compress, server": rotation("rotate 100, compress", "logs/app.log", remote=True),
    "rename out of the folder": rotation("rotate 2, create, olddir OLD", "logs/app.log"),
    "copytruncate": rotation("rotate 100, copytruncate", "logs/app.log"),
    "copytruncate, folder, condition": rotation("rotate 100, copytruncate, compress", "logs", where=True),
    "copytruncate, pattern": rotation("rotate 20, copytruncate, compress, delaycompress", "logs/*.log"),
    "open writer": open_writer,
    "late lines": late_lines,
    "directives": directives,
    "named files": named_files,
    "named files, condition": lambda folder: named_files(folder, "--where", "n is not null"),
    "partitions": lambda folder: partitions(folder, str(folder / "s3/logs"), None),
    "partitions in S3": partitions_in_s3,
    "old bytes": old_bytes,
}


def main() -> int:
    if not WINNOW:
        print(__doc__)
        return 2
    failed = 0
    for name in sys.argv[2:] or CASES:
        with tempfile.TemporaryDirectory(prefix="winnow-test-") as folder:
            wrong = CASES[name](Path(folder))
        print(f"{name}: {wrong or 'ok'}", flush=True)
        failed += bool(wrong)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
