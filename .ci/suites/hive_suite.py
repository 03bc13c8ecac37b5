#!/usr/bin/env python3
"""Runs Hive's own query tests. It fails if fewer files pass than hive_suite.ratchet says.

The tests are external data, in $WINNOW_EXTERNAL_DATA/hive-suite. README.md describes their format.
"""

import argparse
import concurrent.futures
import fnmatch
import glob
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import threading
from pathlib import Path

import hive_rows
import suite

RATCHET = suite.HERE / "hive_suite.ratchet"
OPTIONS = ["--stdio-json", "--quiet", "--allow-transform", "--set", "hive.query.results.cache.nontransactional.tables.enabled=false"]
TIMEOUT = 600  # Seconds for one statement.


class Session:
    """A winnow process with the private folders of one test file."""

    def __init__(self, winnow, scratch):
        warehouse, tmp, self.data = (Path(scratch, name) for name in ("warehouse", "tmp", "data"))
        for folder in (warehouse, tmp, self.data):
            folder.mkdir()
        self.variables = {
            "${DATA}": self.data,
            "${hiveconf:test.data.dir}": self.data,
            "${TMP}": tmp,
            "${system:test.tmp.dir}": tmp,
            "${WAREHOUSE}": warehouse,
            "${hiveconf:hive.metastore.warehouse.dir}": warehouse,
        }
        env = {**suite.ENV, "TZ": "America/Los_Angeles", "WAREHOUSE": str(warehouse)}
        command = [winnow, "sql", *OPTIONS, "--warehouse", warehouse]
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, cwd=tmp, env=env)

    def expand(self, text):
        for name, value in self.variables.items():
            text = text.replace(name, str(value))
        return text

    def execute(self, sql):
        timer = threading.Timer(TIMEOUT, self.process.kill)
        timer.start()
        try:
            self.process.stdin.write(json.dumps({"sql": self.expand(sql)}).encode() + b"\n")
            self.process.stdin.flush()
            line = self.process.stdout.readline()
        finally:
            timer.cancel()
        if not line:
            raise BrokenPipeError(f"winnow exited or reached the time limit during: {sql}")
        return json.loads(line)

    def prepare(self, step):
        """Runs a step that prepares a case, and returns its error."""
        if isinstance(step, str):
            error = self.execute(step).get("error")
            return None if re.match(r"(?i)\s*drop\s", step) else error
        try:
            change_files(step["fs"], [self.expand(argument) for argument in step["args"]])
        except OSError as error:
            return str(error)
        return None


def copy(source, target):
    os.makedirs(os.path.dirname(target), exist_ok=True)
    if os.path.isdir(source):
        shutil.copytree(source, target, dirs_exist_ok=True, copy_function=shutil.copyfile)
    else:
        shutil.copyfile(source, target)


def change_files(operation, paths):
    """Does what a dfs command does in Hive's test."""
    if operation == "mkdir":
        for path in paths:
            os.makedirs(path, exist_ok=True)
    elif operation == "touch":
        for path in map(Path, paths):
            path.parent.mkdir(parents=True, exist_ok=True)
            path.touch()
    elif operation == "rm":
        for path in [match for pattern in paths for match in glob.glob(pattern)]:
            (shutil.rmtree if os.path.isdir(path) else os.remove)(path)
    else:
        transfer = {"cp": copy, "mv": shutil.move}[operation]
        for path in [match for pattern in paths[:-1] for match in glob.glob(pattern)]:
            target = os.path.join(paths[-1], os.path.basename(path)) if os.path.isdir(paths[-1]) else paths[-1]
            os.makedirs(os.path.dirname(target), exist_ok=True)
            transfer(path, target)


def copy_data(test, source, target):
    """Copies the data files that a test names."""
    text = json.dumps([test["setup"], [[case.get("before"), case["sql"]] for case in test["cases"]]])
    for pattern in set(re.findall(r"""\$\{DATA\}/+([^'"\s\\;,)]+)""", text)):
        for name in glob.glob(pattern.rstrip("/"), root_dir=source):
            copy(source / name, target / name)


def run_cases(session, test):
    """Yields a description of each case that fails."""
    setup_errors = [session.prepare(step) for step in test["setup"]]
    for case in test["cases"]:
        setup_errors += [session.prepare(step) for step in case.get("before", [])]
        response = session.execute(case["sql"])
        if "error" in response:
            why = response["error"]
        elif "open_limit" in case:
            why = hive_rows.compare_open_limit(case, response, session.execute(case["open_limit"]))
        else:
            why = hive_rows.compare(case, response)
        if why:
            earlier = next((f"\n    an earlier step failed: {error}" for error in setup_errors if error), "")
            yield f"{' '.join(case['sql'].split())[:200]}\n    {why[:600]}{earlier}"


def run_file(winnow, path):
    """Returns the failures of a test file."""
    test = json.loads(path.read_text("utf-8"))
    with tempfile.TemporaryDirectory() as scratch:
        session = Session(winnow, scratch)
        try:
            copy_data(test, path.parents[1] / "data", session.data)
            return list(run_cases(session, test))
        except BrokenPipeError as error:
            return [str(error)]
        finally:
            session.process.kill()
            session.process.wait()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("winnow", type=os.path.abspath)
    parser.add_argument("only", nargs="*", metavar="GLOB", help="run only these files and show their failures; all of them must pass")
    parser.add_argument("--update", action="store_true", help="raise the ratchet to the number of files that pass")
    args = parser.parse_args()
    vectors = suite.external("hive-suite/vectors")
    if not vectors:
        return suite.skip("Hive's query tests", "hive-suite/vectors")
    paths = [path for path in sorted(vectors.glob("*.json")) if any(fnmatch.fnmatch(path.stem, pattern) for pattern in args.only or ["*"])]
    passed = 0
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        for path, failures in zip(paths, pool.map(lambda path: run_file(args.winnow, path), paths), strict=True):
            passed += not failures
            if failures:
                print(f"FAILED {path.stem}", *(failures if args.only else []), sep="\n  ", flush=True)
    want = max(len(paths), 1) if args.only else int(RATCHET.read_text().split()[0])
    if args.update and not args.only and passed > want:
        RATCHET.write_text(f"{passed} vector files pass; this number may only rise\n")
    print(f"{passed} of {len(paths)} files passed; at least {want} must pass")
    return 0 if passed >= want else 1


if __name__ == "__main__":
    sys.exit(main())
