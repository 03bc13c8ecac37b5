#!/usr/bin/env python3
"""Prints the tables of docs/speed.md about S3: winnow and four peers on an S3 server that answers late, and the CPU of `select 1`.

usage: s3_speed.py WINNOW [--rounds 3] [--cases small,hours,one,local] [--peers PYTHON]

The server, its data and the peers' queries are bench/s3/run.py in the folder that WINNOW_SHARED names. PYTHON has polars, chdb, datafusion
and duckdb-cli; without it they are installed into a venv in the temp dir. It exits 0 only when every answer was right.
"""
import argparse
import importlib.util
import os
import resource
import statistics
import subprocess
import sys
import tempfile
from typing import Any

PEERS = ["polars==2.2.0", "chdb==4.5.1", "datafusion==55.0.0", "duckdb-cli==2.0.1"]
STARTS = 21  # runs of each shell


def peers() -> str:
    """A Python that has the peers."""
    home = os.path.join(tempfile.gettempdir(), "winnow-s3-peers")
    python = os.path.join(home, "bin", "python")
    if not os.path.exists(python):
        subprocess.run([sys.executable, "-m", "venv", home], check=True)
    subprocess.run([python, "-m", "pip", "install", "-q", *PEERS], check=True)
    return python


def duckdb_shell(python: str) -> str:
    """The program of the package duckdb-cli, without the Python that its command starts first."""
    ask = "import duckdb_cli, os; print(os.path.join(os.path.dirname(duckdb_cli.__file__), 'duckdb'))"
    return subprocess.run([python, "-c", ask], check=True, capture_output=True, text=True).stdout.strip()


def cpu_ms(command: list[str]) -> float:
    """CPU time of a command that answers 1."""
    def used() -> float:
        u = resource.getrusage(resource.RUSAGE_CHILDREN)
        return u.ru_utime + u.ru_stime
    before = used()
    out = subprocess.run(command, check=True, capture_output=True, text=True).stdout
    if out.split()[-1:] != ["1"]:
        raise SystemExit(f"{command[0]} answers {out!r}")
    return 1000 * (used() - before)


def starts(winnow: str, duckdb: str) -> None:
    """Prints the CPU of `select 1` in both shells, taken in turns."""
    with tempfile.TemporaryDirectory() as home:
        ours = [winnow, "sql", "-q", "--format", "csv", "--no-header", "--warehouse", home, "-e", "select 1"]
        theirs = [duckdb, "-noheader", "-csv", "-c", "select 1"]
        pairs = [(cpu_ms(ours), cpu_ms(theirs)) for _ in range(STARTS)]
    a, b = (statistics.median(side) for side in zip(*pairs, strict=True))
    print(f"\n| select 1 | winnow | DuckDB's shell | ratio |\n|---|---|---|---|\n| CPU ms | {a:.1f} | {b:.1f} | {a / b:.2f} |")


def cached(bench: Any, winnow: str, rounds: int) -> None:
    """Prints the time of the 720 gz objects when they are in the cache, beside that of the same files on the disk."""
    case = bench.CASES["hours"]
    want = bench.right(case)
    server = subprocess.Popen([bench.CACHE + "/server", "-dir", bench.CACHE + "/data", "-delay", case.delay], stdout=subprocess.PIPE, text=True)
    try:
        assert server.stdout is not None
        url = server.stdout.readline().strip()
        with tempfile.TemporaryDirectory() as home:
            env = {k: v for k, v in os.environ.items() if not k.startswith(("AWS_", "WINNOW_"))}
            env |= {"HOME": home, "AWS_EC2_METADATA_DISABLED": "true", "AWS_REGION": "us-east-1", "AWS_ACCESS_KEY_ID": "x",
                    "AWS_SECRET_ACCESS_KEY": "x", "AWS_ENDPOINT_URL": url}
            ask = {}
            for name, folder in {"cache": "s3://hours/", "disk": bench.CACHE + "/data/hours"}.items():
                shell = [winnow, "sql", "-q", "--format", "csv", "--no-header", "--warehouse", f"{home}/{name}", "--cache-dir", f"{home}/kept"]
                table = (f"create external table t ({bench.COLUMNS}) partitioned by (day string, hour string) row format delimited "
                         f"fields terminated by '\t' location '{folder}' tblproperties ('winnow.partitions'='path')")
                subprocess.run([*shell, "-e", table], env=env, check=True)
                ask[name] = [*shell, "--set", "winnow.cache=false", "-e", case.sql]  # the copies of objects are used, and no columns
            runs: dict[str, list[float]] = {name: [] for name in ask}
            for i in range(rounds + 1):  # the first fills the cache
                for name, command in ask.items():
                    got = bench.once(command, env, url, want)
                    if not isinstance(got, dict):
                        raise SystemExit(f"{name}: {got}")
                    if i > 0:
                        runs[name].append(got["wall"])
                        if name == "cache" and got["counts"]["Get"] + got["counts"]["GetRange"] > 0:
                            raise SystemExit(f"objects were read again: {got['counts']}")
    finally:
        server.kill()
        server.wait()
    kept, disk = (statistics.median(runs[name]) for name in ("cache", "disk"))
    trips = 4 * int(case.delay.removesuffix("ms")) / 1000
    print(f"\n| 720 gz objects | in --cache-dir | on the disk | (cache - 4 round trips) / disk |\n|---|---|---|---|\n"
          f"| wall s | {kept:.2f} | {disk:.2f} | {(kept - trips) / disk:.2f} |", flush=True)


def main() -> int:
    p = argparse.ArgumentParser(usage=__doc__)
    p.add_argument("winnow", type=os.path.abspath)
    p.add_argument("--rounds", default="3")
    p.add_argument("--cases", default="small,hours,one,local")
    p.add_argument("--peers")
    p.add_argument("--duckdb", help="DuckDB's shell, for the CPU of select 1; default: that of duckdb-cli")
    a = p.parse_args()
    shared = os.environ.get("WINNOW_SHARED", "")
    bench = os.path.join(shared, "bench", "s3", "run.py")
    if not os.path.exists(bench):
        print("WINNOW_SHARED names no folder with bench/s3/run.py", file=sys.stderr)
        return 2
    print(f"load {os.getloadavg()[0]:.0f}, {os.cpu_count()} cores", flush=True)
    python = a.peers or peers()
    run = subprocess.run([sys.executable, bench, a.winnow, "--peers", python, "--rounds", a.rounds, "--cases", a.cases], check=False)
    if "hours" in a.cases:
        spec = importlib.util.spec_from_file_location("bench", bench)
        assert spec is not None and spec.loader is not None
        module = importlib.util.module_from_spec(spec)
        spec.loader.exec_module(module)
        cached(module, a.winnow, int(a.rounds))
    starts(a.winnow, a.duckdb or duckdb_shell(python))
    return run.returncode


if __name__ == "__main__":
    sys.exit(main())
