#!/usr/bin/env python3
"""Runs the 22 queries of TPC-H and the 99 of TPC-DS over text, and compares every result with DuckDB's."""

import argparse
import contextlib
import json
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import rowsets
import timing
import workload

QUERIES = {"h": 22, "ds": 99}
TOLERANCE = 1e-4  # Hive rounds averages and quotients of decimals to a fixed scale.


def start_node(stack, winnow, scratch, name, flags):
    """Starts a node that is stopped with the stack, and returns its addresses."""
    ready, log = Path(scratch, name + ".json"), Path(scratch, name + ".log")
    ports = [f"--{port}=127.0.0.1:0" for port in ("flight", "http", "gossip", "rpc")]
    command = [winnow, "serve", "--name", name, "--warehouse", f"{scratch}/warehouse", "--ready-file", ready, "--slots", "1", *ports, *flags]
    with log.open("w") as file:
        node = stack.enter_context(subprocess.Popen(command, stdout=file, stderr=file))
    stack.callback(node.kill)
    deadline = time.monotonic() + 60
    while not (ready.exists() and ready.read_text().endswith("}\n")):
        if node.poll() is not None or time.monotonic() > deadline:
            sys.exit(f"{name} did not start: {log.read_text()}")
        time.sleep(0.05)
    return json.loads(ready.read_text())


def check(shell, suite, folder):
    """Runs one suite in a database of its own and returns how many queries passed."""
    setup = [f"create database tpc{suite}", f"use tpc{suite}", *filter(str.strip, (folder / "ddl.sql").read_text().split(";\n"))]
    queries = sorted(folder.glob("queries/q*.sql"))
    statements = setup + [path.read_text().strip().rstrip(";") for path in queries]
    finished = timing.process(shell, "".join(json.dumps({"sql": sql}) + "\n" for sql in statements), limit=1800)
    responses = [json.loads(line) for line in finished.output.split("\n")[:-1]]
    responses += [{"error": f"no response: {finished.error}"}] * (len(statements) - len(responses))
    for sql, response in zip(setup, responses, strict=False):
        if "error" in response:
            sys.exit(f"{sql.strip()[:60]}: {response['error']}")
    passed = 0
    for path, response in zip(queries, responses[len(setup) :], strict=True):
        want = json.loads((folder / f"answers/{path.stem}.json").read_text())["rows"]
        if wrong := response.get("error") or rowsets.mismatch(response["rows"], want, TOLERANCE):
            print(f"TPC-{suite.upper()} {path.stem}: {wrong}")
        passed += not wrong
    print(f"TPC-{suite.upper()}: {passed} of {QUERIES[suite]} queries passed")
    return passed


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("winnow", type=os.path.abspath)
    parser.add_argument("work", help="the folder in which the data is generated")
    parser.add_argument("scale", nargs="?", default="0.01")
    parser.add_argument("--cluster", action="store_true", help="use a coordinator and two workers")
    parser.add_argument("--memory", metavar="SIZE", help="the memory limit of each process")
    args = parser.parse_args()
    memory = ["--memory", args.memory] if args.memory else []
    with tempfile.TemporaryDirectory() as scratch, contextlib.ExitStack() as stack:
        target = ["--warehouse", f"{scratch}/warehouse", *memory]
        if args.cluster:
            addresses = start_node(stack, args.winnow, scratch, "coordinator", ["--role", "coordinator", *memory])
            for name in ("worker1", "worker2"):
                start_node(stack, args.winnow, scratch, name, ["--role", "worker", "--join", addresses["gossip"], *memory])
            target = ["--server", addresses["flight"]]
        passed = {}
        for suite in QUERIES:
            folder = workload.tpc_data(f"{args.work}/tpc{suite}-{args.scale}", suite, args.scale)
            passed[suite] = check([args.winnow, "sql", "--stdio-json", *target], suite, Path(folder))
    return 0 if passed == QUERIES else 1


if __name__ == "__main__":
    sys.exit(main())
