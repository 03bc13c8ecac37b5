#!/usr/bin/env python3
"""Prints the table of docs/speed.md about Parquet: the CPU of two questions in winnow and in DuckDB, over the same files.

usage: parquet_speed.py WINNOW WORKDIR

WORKDIR is that of .ci/bench, whose web logs winnow copies to Parquet once. It needs the package duckdb, and exits 0 only when the answers are equal.
"""

import importlib
import os
import statistics
import sys
import time
from pathlib import Path

import duckdb
from engines import Winnow

sys.path.insert(0, str(Path(__file__).parents[1]))
bench, bench_small = importlib.import_module("bench"), importlib.import_module("bench_small")

ROUNDS = 15


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    binary, work = map(os.path.abspath, sys.argv[1:])
    _, warehouse = bench_small.prepare(binary, work, "full", "plain")
    winnow = Winnow(binary, warehouse, *bench_small.ASK_AGAIN)
    for sql in ("create database if not exists copies", "use copies", "create table if not exists weblogs stored as parquet as select * from default.weblogs"):
        winnow.rows(sql)
    peer = duckdb.connect()
    peer.execute(f"create view weblogs as select * from '{warehouse}/copies.db/weblogs/*.parquet'")
    print("| question | winnow, CPU ms | DuckDB, CPU ms | ratio |\n|---|---|---|---|")
    for name in ("q02", "q04"):
        sql, ours, theirs = bench_small.question(name), [], []
        for _ in range(ROUNDS):
            before = bench.cpu_ns(winnow.process.pid)
            got = winnow.rows(sql)
            ours.append((bench.cpu_ns(winnow.process.pid) - before) / 1e6)
            before = time.process_time_ns()
            want = peer.execute(sql).fetchall()
            theirs.append((time.process_time_ns() - before) / 1e6)
            if wrong := bench_small.check(got, want, name):
                sys.exit(f"{name}: {wrong}")
        here, there = statistics.median(ours), statistics.median(theirs)
        print(f"| {bench.TITLES[name]} | {here:.0f} | {there:.0f} | {here / there:.2f} |")
    winnow.close()


if __name__ == "__main__":
    main()
