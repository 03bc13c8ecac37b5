#!/usr/bin/env python3
"""Prints the table of docs/speed.md about caches: what filling an empty cache costs, and what a second query saves.

usage: cache_speed.py WINNOW WORKDIR [ROUNDS [PART...]]     PART is plain, gz, s3 or loaded; default: all

WORKDIR is that of .ci/bench. Each query is a new process, and each figure is the median of its CPU seconds. The part `loaded` needs the package duckdb.
It exits 0 only when all results are the expected ones.
"""

import contextlib
import importlib
import json
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parents[1]))
bench, bench_small = importlib.import_module("bench"), importlib.import_module("bench_small")

LOGS = [f"q{n:02d}" for n in range(1, 17)]
PLAIN = [q for q in LOGS if q != "q13"] + ["h01", "h03", "h06", "h09", "h18"]  # the files of q13 are always gz
ONLY_COLUMNS = ["--set", "hive.query.results.cache.nontransactional.tables.enabled=false"]  # turns off the result and fragment caches
EXPECTED = json.loads((bench_small.bench / "peers" / "expected.json").read_text())["full"]


class Runs:
    """Runs the queries of the bench over one warehouse."""

    def __init__(self, binary: str, warehouse: str, cache: Path, env: dict[str, str]) -> None:
        self.command, self.cache = [binary, "sql", "--stdio-json", "--warehouse", warehouse], cache
        self.env = {**os.environ, "TZ": "UTC", "XDG_CACHE_HOME": str(cache), "WINNOW_CACHE": "true", **env}

    def cpu(self, query: str, *options: str) -> float:
        """Checks the result of a query and returns the CPU seconds of its process."""
        process = subprocess.Popen([*self.command, *options], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, env=self.env)
        assert process.stdin and process.stdout
        process.stdin.write(json.dumps({"sql": bench_small.question(query)}).encode() + b"\n")
        process.stdin.close()
        answer = json.loads(process.stdout.read())
        usage = os.wait4(process.pid, 0)[2]
        process.returncode = 0
        if wrong := answer.get("error") or bench_small.check(answer["rows"], EXPECTED[query], query):
            sys.exit(f"{query}: {wrong}")
        return usage.ru_utime + usage.ru_stime

    def first(self, query: str) -> float:
        shutil.rmtree(self.cache, ignore_errors=True)
        return self.cpu(query)

    def medians(self, query: str, rounds: int) -> list[float]:
        """Returns the CPU with caching off, with an empty cache, from cached columns, and with all caches."""
        seen = []
        for n in range(rounds):
            if n % 2:
                off, first = self.cpu(query, "--cache=false"), self.first(query)
            else:
                first, off = self.first(query), self.cpu(query, "--cache=false")
            seen.append((off, first, self.cpu(query, *ONLY_COLUMNS), self.cpu(query)))
        return [statistics.median(column) for column in zip(*seen, strict=True)]


@contextlib.contextmanager
def served(binary: str, data: str, folder: Path) -> Iterator[tuple[str, dict[str, str]]]:
    """Serves the gz logs as S3, and yields a warehouse of their tables and the environment that leads to the server."""
    for name in ("weblogs/gz", "nginx/gz", "tweets/gz", "wide/gz", "cloudfront", "users"):
        shutil.copytree(f"{data}/{name}", folder / "buckets/logs" / name)
    subprocess.run(["go", "build", "-o", folder / "server", bench_small.bench / "s3/server.go"], check=True)
    with subprocess.Popen([folder / "server", "-dir", folder / "buckets"], stdout=subprocess.PIPE, text=True) as server:
        try:
            assert server.stdout
            env = {"AWS_ENDPOINT_URL": server.stdout.readline().strip(), "AWS_REGION": "us-east-1", "AWS_ACCESS_KEY_ID": "x",
                   "AWS_SECRET_ACCESS_KEY": "x", "AWS_EC2_METADATA_DISABLED": "true"}
            ddl = (bench_small.bench / "queries/ddl.sql").read_text().replace("${DATA}", "s3://logs").replace("${FORM}", "gz")
            subprocess.run([binary, "sql", "-q", "--warehouse", folder / "warehouse", "-e", ddl], env={**os.environ, **env}, check=True, capture_output=True)
            yield str(folder / "warehouse"), env
        finally:
            server.kill()


def loaded(data: str, rounds: int) -> dict[str, float]:
    """Returns the CPU seconds of DuckDB for each log query, in one process that has loaded the data into its own tables."""
    sys.path.insert(0, str(bench_small.bench / "peers"))
    adapter, tables = importlib.import_module("duckdb_peer"), importlib.import_module("tables")
    peer = adapter.Peer(data, "gz", os.cpu_count(), LOGS[0])
    peer.con.execute("drop view weblogs")
    for table in {table for query in LOGS for table in tables.used(query)}:
        peer.con.execute(f"create table {table} as {peer.view(table, data, 'gz')}")
    seconds = {}
    for query in LOGS:
        peer.sql, seen = adapter.OVERRIDE.get(query) or tables.query(query), []
        for _ in range(rounds + 1):
            before = time.process_time()
            peer.run()
            seen.append(time.process_time() - before)
        seconds[query] = statistics.median(seen[1:])
    return seconds


def report(form: str, runs: Runs, rounds: int, peer: dict[str, float]) -> None:
    titles = [form, "caching off", "first", "second, only columns", "third, all caches", *["DuckDB, loaded"] * bool(peer)]
    print("\n| " + " | ".join(titles) + " |\n" + "|---" * len(titles) + "|")
    rows = []
    for query in PLAIN if form == "plain" else LOGS:
        rows.append(runs.medians(query, rounds))
        cells = [*rows[-1], *([peer[query]] if peer else [])]
        print(f"| {bench.TITLES[query]} | " + " | ".join(f"{s:.2f}" for s in cells) + " |", flush=True)
    print(f"first / caching off: {statistics.geometric_mean(first / off for off, first, _, _ in rows):.3f}")
    if form != "plain":
        print(f"first / columns cached: {statistics.geometric_mean(first / columns for _, first, columns, _ in rows):.2f}")
    if peer:
        print(f"columns cached / DuckDB, in sum: {sum(row[2] for row in rows) / sum(peer.values()):.2f}")


def main() -> None:
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    binary, work = map(os.path.abspath, sys.argv[1:3])
    rounds, parts = int(sys.argv[3]) if len(sys.argv) > 3 else 5, sys.argv[4:] or ["plain", "gz", "s3", "loaded"]
    with tempfile.TemporaryDirectory(dir=work) as name:
        folder = Path(name)
        for form in ("plain", "gz"):
            data, warehouse = bench_small.prepare(binary, work, "full", form)
            if form in parts:
                report(form, Runs(binary, warehouse, folder / "cache", {}), rounds, loaded(data, rounds) if form == "gz" and "loaded" in parts else {})
        if "s3" in parts:
            with served(binary, data, folder) as (warehouse, env):
                report("s3", Runs(binary, warehouse, folder / "cache", env), rounds, {})


if __name__ == "__main__":
    main()
