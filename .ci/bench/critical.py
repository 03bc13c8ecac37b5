"""The table critical: how much of a statement's CPU time no number of cores can shorten.

winnow runs with 32 slots and 32 threads, on however many cores there are, and its CPU profile names the task of each
sample. A task takes part in every step that it shares with other cores, so its own CPU time is its duration. The
critical path is the sum of the durations of all stages, as if none overlapped, and of the time outside tasks.
"""

import os
import re
import statistics
import subprocess
import sys
import tempfile
from argparse import Namespace
from collections import Counter, defaultdict

import queryfile
import shape_data
import shape_tables
import timing
import workload

SLOTS = 32
# Goroutines that run beside the critical path: those that help a task, and the garbage collector.
BESIDE = re.compile(r"\)\.(help|assist)\b|runtime\.(gcBgMarkWorker|bgsweep|bgscavenge|mcall)\b")
SERIAL_HELP = "(*readAhead).readOne"  # Only one helper at a time can read a file.


def path_and_total(profile: str) -> tuple[float, float]:
    """Returns the critical path and the CPU time of a profile, in seconds."""
    command = ["go", "tool", "pprof", "-traces", "-unit=ms", profile]
    traces = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    own: defaultdict[str, Counter[str]] = defaultdict(Counter)
    work: Counter[str] = Counter()
    for trace in re.split(r"(?m)^-+\+-+$", traces)[1:-1]:
        ms = int(re.findall(r"(?m)^ *(\d+)ms ", trace)[0])
        label = re.search(r"task: +(\d+)\.(\d+)", trace)
        stage, task = label.groups() if label else ("", "")
        work[stage] += ms
        if SERIAL_HELP in trace or not BESIDE.search(trace):
            own[stage][task] += ms
    path = sum(max(*tasks.values(), work[stage] / SLOTS) for stage, tasks in own.items())
    return path / 1000, work.total() / 1000


def measure(args: Namespace, name: str, text: str, tables: dict[str, shape_tables.Table]) -> tuple[float, float]:
    """Runs a statement with an empty cache, and returns its critical path and its CPU time."""
    ddl = "".join(table.ddl(n) for n, table in shape_tables.named_in(tables, text).items())
    profile = f"{args.profiles or args.scratch}/{name}.prof"
    os.makedirs(os.path.dirname(profile), exist_ok=True)
    with tempfile.TemporaryDirectory(dir=args.scratch) as folder:
        env = {**os.environ, "GOMAXPROCS": str(SLOTS)}
        flags = ["--warehouse", f"{folder}/warehouse", "--slots", str(SLOTS), "--cpuprofile", profile]
        script = ddl + text.replace("{OUT}", folder)
        if error := timing.process([args.binary, "sql", "-q", *flags, "-f", "-"], script, env).error:
            sys.exit(f"{name}: {error}")
    return path_and_total(profile)


def run(args: Namespace) -> bool:
    queries = queryfile.read(workload.HERE / "queries/critical.sql")
    all_tables = shape_tables.read(workload.HERE / "queries/shapes.toml", args.data)
    timing.print_header("statement", "CPU s", "critical path s", "share %")
    for name in workload.select(queries, args.only):
        query = queries[name]
        folders = shape_data.folders(all_tables, query)
        shape_data.generate(args, folders, factor=10)
        shape_data.warm(args.data, folders)
        rounds = [measure(args, name, query.texts["winnow"], all_tables) for _ in range(args.rounds)]
        path, total = map(statistics.median, zip(*rounds, strict=True))
        timing.print_row(name, total, path, 100 * path / total if total else "–")
    return True
