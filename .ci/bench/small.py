#!/usr/bin/env python3
"""Runs the benchmark's log queries over the small data set, as plain and as gz files, and compares the results with the expected ones.

usage: small.py WINNOW WORKDIR

The data is generated in WORKDIR/bench-small.
"""

import os
import sys

import workload


def prepare(winnow: str, work: str, size: str, form: str, sets: str) -> tuple[str, str]:
    """Creates the log data and a warehouse with its tables in work, once, and returns both folders."""
    data, warehouse = os.path.abspath(f"{work}/bench-{size}"), os.path.abspath(f"{work}/warehouse-{size}-{form}")
    workload.generate(data, size, sets)
    if not os.path.exists(warehouse):
        workload.create_tables(winnow, warehouse, data, form, tpch=False)
    return data, warehouse


def main() -> int:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    winnow, passed, failed = os.path.abspath(sys.argv[1]), 0, 0
    for form in ("plain", "gz"):
        _, warehouse = prepare(winnow, sys.argv[2], "small", form, workload.LOG_SETS)
        for name in workload.LOG_QUERIES:
            wrong = workload.mismatch(workload.execute(winnow, warehouse, [workload.query(name)])[0], name, "small")
            print(f"{form:5} {name} {wrong or 'ok'}")
            passed, failed = passed + (not wrong), failed + bool(wrong)
    print(f"{passed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
