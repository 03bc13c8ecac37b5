"""The table about caches: what filling an empty cache costs, and what a second query saves.

Each query runs in a new process, and each cell is the median of its CPU seconds.
"""

import json
import os
import shutil
import statistics
import sys

import logs
import timing
import workload


def medians(args, warehouse, env, name):
    """Returns the CPU time with caching off, with an empty cache, with cached columns, and with all caches."""
    cache, request = f"{args.scratch}/cache", json.dumps({"sql": workload.query(name)}) + "\n"

    def cpu(*options):
        command = [args.binary, "sql", "--stdio-json", "--warehouse", warehouse, *options]
        measured = timing.process(command, request, {**env, "WINNOW_CACHE": "true"}, cache)
        if wrong := measured.error or workload.mismatch(json.loads(measured.output), name, args.size):
            sys.exit(f"{name}: {wrong}")
        return measured.cpu

    def cold():
        shutil.rmtree(cache, ignore_errors=True)
        return cpu()

    rounds = []
    for n in range(args.rounds):
        if n % 2:
            off, first = cpu("--cache=false"), cold()
        else:
            first, off = cold(), cpu("--cache=false")
        rounds.append((off, first, cpu(*workload.NO_RESULT_CACHE), cpu()))
    return [statistics.median(column) for column in zip(*rounds, strict=True)]


def duckdb_loaded(args, name):
    measured = logs.peer(args, "duckdb", "gz", name, loaded=True)
    if measured.error:
        sys.exit(f"{name}, DuckDB: {measured.error}")
    return measured.cpu


def report(args, form, data, env):
    warehouse = f"{args.scratch}/warehouse-{form}"
    workload.create_tables(args.binary, warehouse, data, "plain" if form == "plain" else "gz", tpch=form == "plain", env=env)
    # The files of q13 are always compressed.
    names = [name for name in workload.TITLES if name != "q13"] if form == "plain" else workload.LOG_QUERIES
    timing.print_header(form, "caching off", "first", "second", "third", *["DuckDB, loaded"] * (form == "gz"))
    rows = []
    for name in workload.select(names, args.only):
        rows.append(medians(args, warehouse, env, name) + ([duckdb_loaded(args, name)] if form == "gz" else []))
        timing.print_row(workload.TITLES[name], *rows[-1])
    print(f"\nfirst / caching off: {statistics.geometric_mean(row[1] / row[0] for row in rows):.3f}")
    if form != "plain":
        print(f"first / second: {statistics.geometric_mean(row[1] / row[2] for row in rows):.2f}")
    if form == "gz":
        print(f"second / DuckDB, in sum: {sum(row[2] for row in rows) / sum(row[4] for row in rows):.2f}")


def run(args):
    if args.form != "s3":
        report(args, args.form or "gz", args.data, dict(os.environ))
        return True
    for name in ("weblogs/gz", "nginx/gz", "tweets/gz", "wide/gz", "cloudfront", "users"):
        shutil.copytree(f"{args.data}/{name}", f"{args.scratch}/buckets/logs/{name}")
    with workload.s3_server(f"{args.scratch}/buckets") as url:
        report(args, "s3", "s3://logs", workload.s3_environment(url, args.scratch))
    return True
