"""The table about winnow grep: its CPU time beside that of ripgrep over the same files, with an empty cache and with word filters.

Both must print the same lines, in any order. Bytes that are not UTF-8 do not count, because winnow converts them.
"""

import argparse
import gzip
import shutil
import statistics
import sys
import tempfile
from pathlib import Path

import timing
import workload

FAILED_POST = r"POST\s/[a-z]+/[a-z-]+[0-9]*7\s5.."


def measure(command: list[str], rounds: int, cache: str | None = None) -> tuple[float, list[str]]:
    """Returns the median CPU time of a command, and the ASCII characters of its lines."""
    runs = [timing.process(command, cache=cache) for _ in range(rounds)]
    if runs[0].error:
        sys.exit(f"{' '.join(command)}: {runs[0].error}")
    return statistics.median(run.cpu for run in runs), sorted(runs[0].output.encode("ascii", "ignore").decode().split("\n"))


def run(args: argparse.Namespace) -> bool:
    if not shutil.which("rg"):
        sys.exit("install ripgrep first")
    files = sorted(Path(args.data, "weblogs/gz").rglob("*.gz"))
    with gzip.open(files[len(files) // 2]) as file:
        request = file.readlines()[10].split(b"\t")[1].decode()
    # The folder, the arguments of winnow and those of ripgrep, and whether word filters apply.
    cases = {
        "gz-id": ("weblogs/gz", ["-w", request], ["-w", request], True),
        "gz-part": ("weblogs/gz", [request[4:20]], [request[4:20]], False),
        "gz-many": ("weblogs/gz", ["-i", "CHECKOUT"], ["-i", "CHECKOUT"], False),
        "gz-regex": ("weblogs/gz", ["-E", FAILED_POST], [FAILED_POST], False),
        "plain-id": ("weblogs/plain", ["-w", request], ["-w", request], True),
    }
    timing.print_header("case", "lines", "rg -z, CPU s", "first search", "with word filters", "result")
    passed = True
    for name in workload.select(cases, args.only):
        folder, ours, theirs, filtered = cases[name]
        path, session = f"{args.data}/{folder}", ["--warehouse", f"{args.scratch}/none"]
        peer, want = measure(["rg", "-z", "-a", "--no-filename", *theirs, path], args.rounds)
        grep = [args.binary, "grep", *session, *ours, path]
        first, lines = measure(grep, args.rounds)
        equal, later = lines == want, "-"
        if filtered:
            cache = tempfile.mkdtemp(dir=args.scratch)
            measure([args.binary, path, *session, "-e", f"analyze table {Path(folder).name} compute statistics for columns `$raw`"], 1, cache)
            cpu, lines = measure(grep, args.rounds, cache)
            equal, later = equal and lines == want, f"{cpu:.3f}"
        timing.print_row(name, len(want) - 1, peer, first, later, "equal" if equal else "WRONG")
        passed = passed and equal
    return passed
