#!/usr/bin/env python3
"""Runs the heavy statements of support/heavy.py on nodes with a memory budget of 512 MB.

Each must return the right rows or fail with LIMIT. No node's resident memory may pass 1.25 times the budget, and a
small query from another client must keep succeeding.
"""
import argparse
import contextlib
import itertools
import os
import pathlib
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor, wait
from typing import NoReturn

from support import nodes
from support.heavy import SMALL, STATEMENTS, Case, write_tables

BUDGET = 512_000_000
MOST_RESIDENT = BUDGET * 1.25
UNCACHED = "set hive.query.results.cache.nontransactional.tables.enabled=false; "


def give_up(why: str) -> NoReturn:
    print("memory_limit.py:", why, file=sys.stderr)
    sys.exit(2)


class Container:
    """A memory cgroup, of version 2 or 1, whichever counts memory here."""

    def __init__(self, node: str, limit: int) -> None:
        name = f"winnow-memory-{os.getpid()}-{node}"
        root = pathlib.Path("/sys/fs/cgroup")
        self.two = "memory" in self._words(root / "cgroup.controllers")
        self.path = root / name if self.two else root / "memory" / name
        try:
            if self.two:
                (root / "cgroup.subtree_control").write_text("+memory")
            elif not (root / "memory" / "memory.limit_in_bytes").exists():
                give_up("this machine has no memory cgroups below /sys/fs/cgroup")
            self.path.mkdir()
            (self.path / ("memory.max" if self.two else "memory.limit_in_bytes")).write_text(str(limit))
            swap, most = ("memory.swap.max", 0) if self.two else ("memory.memsw.limit_in_bytes", limit)
            if (self.path / swap).exists():
                (self.path / swap).write_text(str(most))
        except OSError as e:
            give_up(f"no memory cgroup can be made, which needs root and a writable /sys/fs/cgroup: {e}")

    @staticmethod
    def _words(file: pathlib.Path) -> list[str]:
        return file.read_text().split() if file.exists() else []

    def enter(self, command: list[str]) -> list[str]:
        """The command that runs another one inside."""
        return ["sh", "-c", 'echo $$ > "$0" && exec "$@"', str(self.path / "cgroup.procs"), *command]

    def remove(self) -> None:
        for _ in range(50):
            with contextlib.suppress(OSError):
                self.path.rmdir()
                return
            time.sleep(0.1)


class Cluster:
    """One node, or a coordinator with workers. stack stops them."""

    def __init__(self, args: argparse.Namespace, folder: str, stack: contextlib.ExitStack) -> None:
        self.winnow: str = args.winnow
        self.processes: list[nodes.Process] = []
        self.targets = itertools.count()

        def start(name: str, role: str, join: str = "") -> nodes.Addresses:
            inside = ["env", f"XDG_CACHE_HOME={folder}/{name}"]
            if args.cgroup:
                container = Container(name, BUDGET)
                stack.callback(container.remove)
                inside = container.enter(inside)
            else:
                inside.append(f"WINNOW_MAX_MEMORY={BUDGET}")
            process, addresses = nodes.start(self.winnow, folder, name, folder + "/wh", role, join, args.slots, inside)
            stack.callback(nodes.stop, [process])
            self.processes.append(process)
            return addresses

        self.at = start("main", "coordinator" if args.workers else "both")
        for i in range(args.workers):
            start(f"w{i}", "worker", self.at["gossip"])
            nodes.wait_for_worker(self.at, f"w{i}")

    def ask(self, sql: str) -> str:
        """Returns the only row, the number of lines, LIMIT, or another error."""
        sql = UNCACHED + sql.replace("TARGET", f"written{next(self.targets)}")
        command = [self.winnow, "sql", "-q", "--server", self.at["flight"], "--format", "csv", "--no-header",
                   "--timeout", "15m", "-e", sql]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as client:
            assert client.stdout and client.stderr
            first, further = client.stdout.readline(), 0
            while chunk := client.stdout.read(1 << 20):
                further += chunk.count(b"\n")
            error = client.stderr.read().decode()
        if client.returncode:
            return "LIMIT" if "LIMIT" in error else f"exit {client.returncode}: {error[:300]}"
        return f"{further + 1} lines" if further else first.decode().strip()

    def take_peak(self) -> int:
        """Returns the most bytes that were resident in any node since the last call."""
        peak = 0
        for process in self.processes:
            if process.poll() is not None:
                sys.exit(f"a node has ended with status {process.returncode}")
            words = pathlib.Path(f"/proc/{process.pid}/status").read_text().split()
            peak = max(peak, int(words[words.index("VmHWM:") + 1]) * 1024)
            pathlib.Path(f"/proc/{process.pid}/clear_refs").write_text("5")
        return peak


def run_together(cluster: Cluster, cases: list[Case]) -> tuple[int, float, list[str]]:
    """Returns how many ended with LIMIT, the seconds of the slowest small query beside them, and the faults."""
    faults, slowest = [], 0.0
    with ThreadPoolExecutor(len(cases)) as pool:
        running = [pool.submit(cluster.ask, case.sql) for case in cases]
        while wait(running, timeout=0.3).not_done:
            began = time.monotonic()
            if (answer := cluster.ask(SMALL[0])) != SMALL[1]:
                faults.append(f"the small query gave {answer}")
            slowest = max(slowest, time.monotonic() - began)
    answers = [r.result() for r in running]
    for case, answer in zip(cases, answers, strict=True):
        if answer not in (case.answer, "LIMIT"):
            faults.append(f"{case.sql[:80]} gave {answer[:300]}, not {case.answer or 'LIMIT'}")
    return answers.count("LIMIT"), slowest, faults


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("winnow")
    parser.add_argument("numbers", nargs="*", type=int, help="of the statements to run (default: all)")
    parser.add_argument("--at-once", type=int, default=1, help="statements that run together")
    parser.add_argument("--copies", type=int, default=1, help="how often each statement runs")
    parser.add_argument("--workers", type=int, default=0)
    parser.add_argument("--slots", type=int, default=2)
    parser.add_argument("--cgroup", action="store_true", help="take the budget from a cgroup's limit (needs root)")
    return parser.parse_args()


def main() -> int:
    args = arguments()
    numbers = [n for n in args.numbers or range(1, len(STATEMENTS) + 1) for _ in range(args.copies)]
    limited = failed = highest = 0
    with tempfile.TemporaryDirectory(prefix="winnow-memory-") as folder, contextlib.ExitStack() as stack:
        cluster = Cluster(args, folder, stack)
        if error := cluster.ask(write_tables(pathlib.Path(folder))):
            give_up(error)
        for first in range(0, len(numbers), args.at_once):
            group = numbers[first:first + args.at_once]
            began = time.monotonic()
            limits, slowest, faults = run_together(cluster, [STATEMENTS[n - 1] for n in group])
            peak = cluster.take_peak()
            if peak > MOST_RESIDENT:
                faults.append("too much resident memory")
            print(f"{sorted(set(group))}: {time.monotonic() - began:.1f} s, {peak / 1e6:.0f} MB, {limits} LIMIT, "
                  f"small queries within {slowest:.1f} s", *sorted(set(faults)), sep="\n  wrong: ", flush=True)
            limited += limits
            failed += len(faults)
            highest = max(highest, peak)
    print(f"{len(numbers)} statements, {limited} ended with LIMIT, {failed} faults, at most {highest / 1e6:.0f} MB")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
