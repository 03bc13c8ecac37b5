"""TPC-H over ORC and Iceberg beside plain Parquet, which has the data files of the Iceberg tables.

Each query runs in a new process with two slots and no caches. CPU time is the least of the rounds.
"""

import argparse
import json
import shutil
import subprocess
import sys
from pathlib import Path

import rowsets
import timing
import workload

FORMS = ["parquet", "iceberg", "orc", "orc_plain"]


def prepare(args: argparse.Namespace, form: str) -> list[str]:
    """Creates the tables of a form, and returns the command that runs a query on them."""
    ddl = Path(args.data, "formats", f"{form}.sql")
    if not ddl.exists():
        shutil.rmtree(ddl.parent, ignore_errors=True)
        subprocess.run([args.peers, workload.HERE / "peers/format_writer.py", args.data, ddl.parent], check=True)
    shell = [args.binary, "sql", "-q", "--warehouse", f"{args.scratch}/{form}", "--slots", "2", *workload.NO_CACHES]
    if error := timing.process([*shell, "-f", ddl]).error:
        sys.exit(f"cannot create the {form} tables: {error}")
    return [*shell, "--no-header", "--null", "\\N", "--format", "csv"]


def measure(shell: list[str], data: Path, name: str) -> float:
    """Returns the CPU time of a query, and ends the program if its rows are not DuckDB's."""
    measured = timing.process([*shell, "-f", data / f"queries/{name}.sql"])
    want = json.loads((data / f"answers/{name}.json").read_text())["rows"]
    if wrong := measured.error or rowsets.mismatch(rowsets.from_csv(measured.output), want, 1e-4):
        sys.exit(f"{name} with {' '.join(shell)}: {wrong}")
    return measured.cpu


def print_ratios(title: str, times: list[float]) -> None:
    timing.print_row(title, times[0], *(time / times[0] for time in times[1:]))


def run(args: argparse.Namespace) -> bool:
    data = Path(args.data)
    shells = [prepare(args, form) for form in FORMS]
    timing.print_header("query", "parquet, CPU s", *(f"{form} / parquet" for form in FORMS[1:]))
    best = []
    for name in workload.select(sorted(path.stem for path in data.glob("queries/q*.sql")), args.only):
        rounds = [[measure(shell, data, name) for shell in shells] for _ in range(args.rounds)]
        best.append([min(times) for times in zip(*rounds, strict=True)])
        print_ratios(name, best[-1])
    print_ratios("total", [sum(times) for times in zip(*best, strict=True)])
    return True
