#!/usr/bin/env python3
"""Measures the CPU time of the benchmark's queries with TLS, authentication and privileges, relative to a server without them.

usage: security_overhead.py WINNOW WORKDIR [--rounds 7] [--queries q01,q02]

The small data set is generated in WORKDIR once. A second server without security shows the noise of the measurement.
"""
import argparse
import json
import os
import statistics
import subprocess
import sys
from pathlib import Path

from support.bench import small, workload
from support.serving import Server

QUERIES = ",".join(f"q{n:02d}" for n in range(1, 17))


def cpu_ms(*pids: int) -> float:
    """CPU time of all threads so far. Go's runtime keeps its threads, so none is lost."""
    files = [f for pid in pids for f in Path(f"/proc/{pid}/task").glob("*/schedstat")]
    return sum(int(f.read_text().split()[0]) for f in files) / 1e6


class Side:
    """A server and a client that stays connected."""

    def __init__(self, winnow: str, scheme: str, *flags: str) -> None:
        self.server = Server(winnow, *flags)
        self.address = scheme + self.server.flight
        self.client: subprocess.Popen[str] | None = None

    def connect(self, *login: str) -> None:
        self.disconnect()
        command = [self.server.winnow, "sql", "--stdio-json", "--server", self.address, *login]
        command += ["--set", "winnow.cache=false"]
        self.client = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env={**os.environ, "WINNOW_PASSWORD": "secret"})

    def disconnect(self) -> None:
        if self.client:
            self.client.kill()
            self.client.wait()

    def ask(self, sql: str) -> tuple[float, str]:
        """The CPU milliseconds of a query, and its answer."""
        assert self.client and self.client.stdin and self.client.stdout
        before = cpu_ms(self.server.process.pid, self.client.pid)
        self.client.stdin.write(json.dumps({"sql": sql}) + "\n")
        self.client.stdin.flush()
        answer = json.loads(self.client.stdout.readline())
        if "error" in answer:
            sys.exit(f"{sql}: {answer['error']}")
        return cpu_ms(self.server.process.pid, self.client.pid) - before, json.dumps(answer["rows"])

    def stop(self) -> None:
        self.disconnect()
        self.server.stop()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("winnow")
    parser.add_argument("work")
    parser.add_argument("--rounds", type=int, default=7)
    parser.add_argument("--queries", default=QUERIES)
    args = parser.parse_args()
    winnow, work = os.path.abspath(args.winnow), Path(args.work).resolve()
    _, warehouse = small.prepare(winnow, str(work), "small", "plain", workload.LOG_SETS)
    secrets = work / "secrets"
    if not secrets.exists():
        secrets.mkdir()
        subprocess.run([winnow, "key", "cert", "127.0.0.1"], cwd=secrets, check=True, stdout=subprocess.DEVNULL)
        command = [winnow, "user", "add", "root", "ann", "--users-file", str(secrets / "users")]
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL, env={**os.environ, "WINNOW_PASSWORD": "secret"})
    cert, same = str(secrets / "127.0.0.1.crt"), ["--warehouse", warehouse]
    sides = {
        "plain": Side(winnow, "", *same),
        "secured": Side(winnow, "grpc+tls://", *same, "--users-file", str(secrets / "users"), "--tls-cert", cert),
        "plain again": Side(winnow, "", *same),
    }
    try:
        sides["secured"].connect("--tls-ca", cert, "--user", "root")
        sides["secured"].ask("grant select on database default to user ann")
        for name, side in sides.items():
            side.connect(*(["--tls-ca", cert, "--user", "ann"] if name == "secured" else []))
        sums = dict.fromkeys(sides, 0.0)
        print("| query | " + " | ".join(sides) + " | secured over plain | plain again over plain |\n|---|" + "---|" * (len(sides) + 2))
        for query in args.queries.split(","):
            sql = workload.query(query)
            runs: dict[str, list[float]] = {name: [] for name in sides}
            answers = {side.ask(sql)[1] for side in sides.values()}  # warm
            if len(answers) != 1:
                print(f"{query}: the answers differ")
                return 1
            for i in range(args.rounds):
                order = list(sides)
                for name in order[i % 3 :] + order[: i % 3]:
                    runs[name].append(sides[name].ask(sql)[0])
            middle = {name: statistics.median(r) for name, r in runs.items()}
            for name, ms in middle.items():
                sums[name] += ms
            print(f"| {query} | " + " | ".join(f"{ms:.1f}" for ms in middle.values())
                  + f" | {middle['secured'] / middle['plain']:.3f} | {middle['plain again'] / middle['plain']:.3f} |", flush=True)
        print("| all, CPU ms | " + " | ".join(f"{ms:.0f}" for ms in sums.values())
              + f" | {sums['secured'] / sums['plain']:.3f} | {sums['plain again'] / sums['plain']:.3f} |")
    finally:
        for side in sides.values():
            side.stop()
    return 0


if __name__ == "__main__":
    sys.exit(main())
