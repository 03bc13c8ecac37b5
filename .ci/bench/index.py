"""The tables about the shared index: what a new process with an empty cache needs to search a year of logs in S3.

The S3 server is read-only, so ANALYZE writes the index into one of its folders, which it then serves as a bucket.
"""

import argparse
import gzip
import json
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import timing
import workload

DDL = """create external table logs (ts timestamp, service string, request_id string, ip string, user_id int,
  path string, status int, ms int, msg string, agent string) partitioned by (dt string, hour string)
  row format serde 'org.openx.data.jsonserde.JsonSerDe' location 's3://year/logs'"""
ANALYZE = "analyze table logs compute statistics for columns `$raw`"
DELAY = "20ms"


def sql(text: str) -> list[str]:
    return ["sql", "-q", "-e", text]


def cases(file: Path) -> dict[str, list[str]]:
    """Returns the searches for the record of the rarest user in a file."""
    with gzip.open(file) as lines:
        record = max(map(json.loads, lines), key=lambda r: int(r["user_id"]))
    request, ip, hour = record["request_id"], record["ip"], record["ts"][:13]
    return {
        "grep ID": ["grep", request, "logs"],
        "grep ID, by path": ["grep", request, "s3://year/logs"],
        "grep -wF ADDRESS": ["grep", "-wF", ip, "logs"],
        "request_id = ID": sql(f"select * from logs where request_id = '{request}'"),
        "ip = ADDRESS": sql(f"select ts, path from logs where ip = '{ip}' order by ts"),
        "one hour": sql(f"select count(*), sum(ms) from logs where ts between '{hour}:00:00' and '{hour}:59:59.999'"),
    }


def winnow(args: argparse.Namespace, url: str, *arguments: str) -> timing.Run:
    with tempfile.TemporaryDirectory(dir=args.scratch) as home:
        command = [args.binary, *arguments, "--warehouse", f"{args.scratch}/warehouse"]
        measured = timing.process(command, env=workload.s3_environment(url, home))
    if measured.error:
        sys.exit(f"{arguments}: {measured.error}")
    return measured


def size(folder: Path) -> int:
    return sum(file.stat().st_size for file in folder.rglob("*") if file.is_file())


def generate(logs: Path, hours: int, lines: int) -> None:
    if not logs.exists():
        subprocess.run([workload.go_program("yeargen"), f"-dir={logs}.new", f"-hours={hours}", f"-lines={lines}"], check=True)
        Path(f"{logs}.new").rename(logs)


def run(args: argparse.Namespace) -> bool:
    logs, index = Path(args.data, "year/logs"), Path(args.data, "index")
    generate(logs, 8760 if args.size == "full" else 48, 2200)
    shutil.rmtree(index, ignore_errors=True)
    files, total = sorted(logs.rglob("*.gz")), size(logs)
    searches = cases(files[len(files) * 2 // 3])
    with workload.s3_server(args.data, DELAY) as url:
        winnow(args, url, *sql(DDL))
        plain = {name: winnow(args, url, *searches[name]) for name in workload.select(searches, args.only)}
        built = winnow(args, url, *sql(ANALYZE), f"--index={index}")
    scan = min(plain.values(), key=lambda r: r.cpu)
    print(f"{len(files)} files have {total / 1e6:.0f} MB, and their index {size(index) / total:.1%} of that.")
    print(f"ANALYZE took {built.wall:.1f} s, which is {built.wall / scan.wall:.2f} of the cheapest scans,", end=" ")
    print(f"or {built.cpu / scan.cpu:.2f} in CPU time.\n")
    timing.print_header("search", "without (s)", "with (s)", "times faster", "CPU s", "requests", "% of bytes", "result")
    right = True
    with workload.s3_server(args.data, DELAY) as url:
        for name, cold in plain.items():
            runs = [winnow(args, url, *searches[name], "--index=s3://index") for _ in range(args.rounds)]
            seen, wall = timing.s3_requests(url), timing.median(runs, "wall")
            requests = sum(seen[kind] for kind in ("List", "Head", "Get", "GetRange")) // args.rounds
            share = 100 * seen["Bytes"] / args.rounds / total
            equal = all(r.output == cold.output for r in runs)
            right = right and equal
            result = "equal" if equal else "WRONG"
            timing.print_row(name, cold.wall, wall, cold.wall / wall, timing.median(runs), requests, share, result)
    return right


def run_growth(args: argparse.Namespace) -> bool:
    """Counts the cost of one ID as the archive grows. Round trips show in the time that a second of latency adds."""
    timing.print_header("objects", "index (MB)", "LISTs", "GETs", "kB", "round trips")
    right = True
    for scale in (1, 10, 100):
        hours = scale * (876 if args.size == "full" else 4)
        buckets = Path(args.data, str(hours))
        logs, index = buckets / "year/logs", buckets / "index"
        generate(logs, hours, 200)
        shutil.rmtree(index, ignore_errors=True)
        search = [*cases(sorted(logs.rglob("*.gz"))[hours // 2])["grep ID"], "--index=s3://index"]
        with workload.s3_server(buckets) as url:
            winnow(args, url, *sql(f"drop table if exists logs; {DDL}; {ANALYZE}"), f"--index={index}")
        with workload.s3_server(buckets) as url:
            near = winnow(args, url, *search)
        with workload.s3_server(buckets, "1s") as url:
            far, seen = winnow(args, url, *search), timing.s3_requests(url)
        right = right and len(far.output.splitlines()) == 1
        gets, trips = seen["Get"] + seen["GetRange"], round(far.wall - near.wall)
        timing.print_row(hours, size(index) / 1e6, seen["List"], gets, seen["Bytes"] // 1000, trips)
    return right
