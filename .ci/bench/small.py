#!/usr/bin/env python3
"""Runs the benchmark's log queries over the small data set, as plain and as gz files, and compares the results with the expected ones.

usage: small.py WINNOW WORKDIR

The data is generated in WORKDIR/bench-small. The table "real" is checked on a git repository that is made there too.
"""

import gzip
import json
import os
import subprocess
import sys
import tempfile
from argparse import Namespace
from collections.abc import Iterator
from pathlib import Path

import real
import rowsets
import workload


def prepare(winnow: str, work: str, size: str, form: str, sets: str) -> tuple[str, str]:
    """Creates the log data and a warehouse with its tables in work, once, and returns both folders."""
    data, warehouse = os.path.abspath(f"{work}/bench-{size}"), os.path.abspath(f"{work}/warehouse-{size}-{form}")
    workload.generate(data, size, sets)
    if not os.path.exists(warehouse):
        workload.create_tables(winnow, warehouse, data, form, tpch=False)
    return data, warehouse


def check_logs(winnow: str, work: str) -> Iterator[tuple[str, str]]:
    """Yields the name of each query with what is wrong about its result."""
    for form in ("plain", "gz"):
        _, warehouse = prepare(winnow, work, "small", form, workload.LOG_SETS)
        for name in workload.LOG_QUERIES:
            response = workload.execute(winnow, warehouse, [workload.query(name)])[0]
            yield f"{form:5} {name}", workload.mismatch(response, name, "small")


def check_real(winnow: str, work: str) -> Iterator[tuple[str, str]]:
    """Does the same for a query of the table "real", on a made-up clone and without the peers."""
    home = os.path.abspath(tempfile.mkdtemp(dir=work))
    clone = Path(home, "spark_metis_investigation")
    clone.mkdir()
    event = json.dumps({"payload": {"commits": [{"message": "Fix it"}, {"message": "x" * 1000}]}}) + "\n"
    (clone / "0.json.gz").write_bytes(gzip.compress(event.encode() * 1000))  # 1 MB, so the small size has it twice.
    (clone / "ignored.json").write_text(event)
    git = ["git", "-C", str(clone), "-c", "user.name=test", "-c", "user.email=test@example.com"]
    for command in ("init -q", "add .", "commit -q -m events"):
        subprocess.run(git + command.split(), env={"PATH": os.environ["PATH"]}, check=True)
    args = Namespace(clones=home, data=home, scratch=home, size="small", only="github_commits", form=None)
    cases = real.read_cases(args)
    for way, runner in real.open_runners(args, winnow, cases).items():
        for query in (case.query(way) for case in cases):
            run = runner.measure("winnow", query)
            yield query.name, run.error or rowsets.mismatch(run.rows or [], [["2000"]], 0)


def main() -> int:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    winnow, passed, failed = os.path.abspath(sys.argv[1]), 0, 0
    for check in (check_logs, check_real):
        for name, wrong in check(winnow, sys.argv[2]):
            print(f"{name} {wrong or 'ok'}")
            passed, failed = passed + (not wrong), failed + bool(wrong)
    print(f"{passed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
