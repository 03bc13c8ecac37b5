#!/usr/bin/env python3
"""Runs the regression scripts in scenarios/.

usage: scenarios.py WINNOW [FILE…]

A scenario takes the binary and exits with 0 if it passes. It uses the harness of .ci/faults.
"""

import functools
import os
import subprocess
import sys
from pathlib import Path

import suite

NEED_CLIENTS = {"glue_tables", "parquet_writers", "xlsx_excel"}  # These scenarios import pyarrow or openpyxl.


@functools.cache
def python_with_clients():
    if python := os.environ.get("WINNOW_REAL_PY"):
        return python
    export = subprocess.run([suite.HERE.parent / "servers/py.sh", "install"], stdout=subprocess.PIPE, text=True, check=True).stdout
    return export.strip().partition("=")[2]


def run_scenario(winnow, path):
    """Returns the output of a scenario if it fails."""
    python = python_with_clients() if path.stem in NEED_CLIENTS else sys.executable
    env = {**suite.ENV, "PYTHONPATH": str(suite.HERE.parent / "faults")}
    finished = subprocess.run([python, path, winnow], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, env=env, timeout=600, check=False)
    return [f"exit status {finished.returncode}\n{finished.stdout.strip()}"] if finished.returncode else []


def main():
    winnow = suite.binary(__doc__)
    paths = [Path(name) for name in sys.argv[2:]] or sorted(suite.HERE.glob("scenarios/*/*.py"))
    passed = 0
    for path in paths:
        failures = run_scenario(winnow, path)
        passed += not failures
        for failure in failures:
            print(f"FAILED {path.parent.name}/{path.name}: {failure}", flush=True)
    print(f"{passed} of {len(paths)} cases passed")
    return 0 if passed == len(paths) > 0 else 1


if __name__ == "__main__":
    sys.exit(main())
