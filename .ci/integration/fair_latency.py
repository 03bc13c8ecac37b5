#!/usr/bin/env python3
"""Measures how much a heavy scan slows the small queries of 100 clients.

usage: fair_latency.py WINNOW WORKDIR [--data DIR] [--rounds 4] [--seconds 8] [--only REGEX] [--heavy SQL]

Each client asks by HTTP for one hour of the benchmark's weblogs, every 5 seconds on average, without caches. Phases without and with the scan
alternate. The weblogs (2 GB) are generated in WORKDIR once, unless --data names the benchmark's full data. The exit status is 1 if a query failed.
"""

import argparse
import base64
import contextlib
import http.client
import random
import re
import statistics
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from support import nodes
from support.bench import workload

CLIENTS, PAUSE, SLOTS = 100, 5.0, 2
SMALL = "select status, count(*), sum(bytes) from weblogs where year = '2024' and month = '03' and day = '{:02d}' and hour = '{:02d}' group by status"
HEAVY = "select count(*) from weblogs where md5(concat(url, user_agent)) like '00%'"
# The name of each case, whether the worker is a process of its own, and whether each client is a user of its own.
CASES = [
    ("coordinator and worker, 100 users", True, True),
    ("coordinator and worker, one user", True, False),
    ("one node, 100 users", False, True),
    ("one node, one user", False, False),
]


@contextlib.contextmanager
def cluster(winnow: str, work: str, warehouse: str, separate: bool) -> Iterator[str]:
    """Starts the nodes, and yields the HTTP address of the coordinator."""
    first, addresses = nodes.start(winnow, work, "first", warehouse, "coordinator" if separate else "both", slots=SLOTS)
    processes = [first]
    try:
        if separate:
            processes.append(nodes.start(winnow, work, "worker", warehouse, "worker", addresses["gossip"], SLOTS)[0])
        nodes.wait_for_worker(addresses, "worker" if separate else "first")
        yield addresses["http"]
    finally:
        nodes.stop(processes)


class Clients:
    """Sends statements to one coordinator, and collects their errors."""

    def __init__(self, address: str, own_users: bool) -> None:
        self.address, self.own_users = address, own_users
        self.errors: list[str] = []

    def ask(self, user: str, sql: str) -> float:
        """Returns how many milliseconds the answer took."""
        login = base64.b64encode(f"{user if self.own_users else 'all'}:".encode()).decode()
        began = time.perf_counter()
        try:
            with contextlib.closing(http.client.HTTPConnection(self.address, timeout=300)) as connection:
                connection.request("POST", "/v1/query", "set winnow.cache=false; " + sql, {"Authorization": "Basic " + login})
                response = connection.getresponse()
                text = response.read().decode()
            if response.status != 200 or len(text.splitlines()) < 2:
                self.errors.append(f"status {response.status}: {text[:200]}")
        except (OSError, http.client.HTTPException) as e:
            self.errors.append(repr(e))
        return 1000 * (time.perf_counter() - began)

    def small_queries(self, seconds: float, seed: int) -> list[float]:
        """Returns the latencies of one phase. Queries are sent on time, however long earlier ones take."""
        rand, due = random.Random(seed), time.monotonic()
        end, answers = due + seconds, []
        with ThreadPoolExecutor(CLIENTS) as threads:
            while (due := due + rand.expovariate(CLIENTS / PAUSE)) < end:
                time.sleep(max(0, due - time.monotonic()))
                answers.append(threads.submit(self.ask, f"user{rand.randrange(CLIENTS)}", SMALL.format(rand.randint(1, 28), rand.randrange(24))))
        return [answer.result() for answer in answers]

    @contextlib.contextmanager
    def repeating(self, sql: str, latencies: list[float]) -> Iterator[None]:
        """Runs sql again and again meanwhile, and appends how long it took."""
        stop = threading.Event()

        def repeat() -> None:
            while not stop.is_set():
                latencies.append(self.ask("heavy", sql))

        thread = threading.Thread(target=repeat)
        thread.start()
        try:
            yield
        finally:
            stop.set()
            thread.join()


def measure(clients: Clients, heavy: str, rounds: int, seconds: float) -> str:
    """Returns the cells of one case."""
    alone: list[float] = []
    beside: list[float] = []
    scans: list[float] = []
    clients.ask("heavy", heavy)  # fills the page cache
    for seed in range(rounds):
        alone += clients.small_queries(seconds, seed)
        with clients.repeating(heavy, scans):
            beside += clients.small_queries(seconds, seed)
    medians = [statistics.median(phase) for phase in (alone, beside)]
    tails = [statistics.quantiles(phase, n=20)[-1] for phase in (alone, beside)]
    return (
        f"{len(clients.errors)} of {len(alone) + len(beside)} | {medians[0]:.1f} / {medians[1]:.1f} | {medians[1] / medians[0]:.2f} | "
        f"{tails[0]:.0f} / {tails[1]:.0f} | {statistics.median(scans) / 1000:.1f}"
    )


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("winnow")
    parser.add_argument("work")
    parser.add_argument("--data", help="the folder of the benchmark's full data")
    parser.add_argument("--rounds", type=int, default=4, help="pairs of phases")
    parser.add_argument("--seconds", type=float, default=8, help="the length of a phase")
    parser.add_argument("--only", default="", metavar="REGEX", help="run only the cases with matching names")
    parser.add_argument("--heavy", default=HEAVY, metavar="SQL", help="the heavy query")
    args = parser.parse_args()
    winnow, data = str(Path(args.winnow).resolve()), str(Path(args.data or Path(args.work, "weblogs-full")).resolve())
    workload.generate(data, "full", "weblogs")
    errors = []
    print("| case | errors | median ms, without / with the scan | ratio | 95th percentile | scan, s |\n|---|---|---|---|---|---|")
    with tempfile.TemporaryDirectory(dir=args.work) as work:
        workload.create_tables(winnow, work + "/warehouse", data, "plain", tpch=False)
        for name, separate, own_users in CASES:
            if re.search(args.only, name):
                with cluster(winnow, work, work + "/warehouse", separate) as address:
                    clients = Clients(address, own_users)
                    print(f"| {name} | {measure(clients, args.heavy, args.rounds, args.seconds)} |", flush=True)
                    errors += clients.errors
    for error in sorted(set(errors))[:10]:
        print("failed:", error)
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
