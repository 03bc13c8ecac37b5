"""Measures the time and memory of processes, and compares two builds of winnow."""

import json
import os
import resource
import signal
import statistics
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Self
from urllib.request import urlopen

import workload

TIME_LIMIT = "time limit"


@dataclass
class Run:
    """One measurement. Times are in seconds, and error is empty if the run succeeded."""

    wall: float
    cpu: float
    peak_mb: int
    error: str = ""
    output: str = ""
    rows: list[Any] | None = None


def process(
    command: Sequence[str | Path],
    stdin: str = "",
    env: Mapping[str, str] | None = None,
    cache: str | Path | None = None,
    limit: int = 300,
) -> Run:
    """Runs a command and measures its whole process.

    The cache folder is empty unless one is given. The process is killed after limit seconds of CPU, or after four times as much wall time.
    """
    with tempfile.TemporaryDirectory() as scratch, tempfile.TemporaryFile() as i, tempfile.TemporaryFile() as o, tempfile.TemporaryFile() as e:
        env = {**(os.environ if env is None else env), "TZ": "UTC", "AWS_EC2_METADATA_DISABLED": "true", "XDG_CACHE_HOME": str(cache or scratch)}
        env.update(GCE_METADATA_HOST="127.0.0.1:1", AZURE_TOKEN_CREDENTIALS="EnvironmentCredential")
        i.write(stdin.encode())
        i.seek(0)
        begin = time.perf_counter()
        child = subprocess.Popen(command, stdin=i, stdout=o, stderr=e, env=env)
        resource.prlimit(child.pid, resource.RLIMIT_CPU, (limit, limit))
        timer = threading.Timer(4 * limit, os.kill, (child.pid, signal.SIGKILL))
        timer.start()
        try:
            _, status, usage = os.wait4(child.pid, 0)
        finally:
            timer.cancel()
        child.returncode = os.waitstatus_to_exitcode(status)
        run = Run(time.perf_counter() - begin, usage.ru_utime + usage.ru_stime, usage.ru_maxrss // 1024)
        o.seek(0)
        e.seek(0)
        run.output = o.read().decode(errors="replace")
        if child.returncode == -signal.SIGKILL and (run.cpu > 0.7 * limit or run.wall >= 4 * limit):
            run.error = TIME_LIMIT
        elif child.returncode:
            run.error = " ".join(e.read().decode(errors="replace").split())[-300:] or f"exit status {child.returncode}"
        return run


def cpu_of(pid: int) -> float:
    """Returns the CPU time of all threads of a process so far. Go's runtime keeps its threads, so no time is lost."""
    return sum(int(path.read_text().split()[0]) for path in Path(f"/proc/{pid}").glob("task/*/schedstat")) / 1e9


class Shell:
    """A running process that answers like winnow sql --stdio-json, in which single queries are measured."""

    def __init__(self, command: list[str]) -> None:
        self.program = command[0]
        env = {**os.environ, "TZ": "UTC"}
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True, env=env)
        self.proc = Path(f"/proc/{self.process.pid}")

    @classmethod
    def winnow(cls, binary: str, warehouse: str, flags: Sequence[str] = workload.NO_CACHES) -> Self:
        return cls([binary, "sql", "--stdio-json", "--quiet", *flags, "--warehouse", warehouse])

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.process.__exit__(None, None, None)

    def query(self, sql: str) -> Run:
        assert self.process.stdout
        cpu, begin = cpu_of(self.process.pid), time.perf_counter()
        print(json.dumps({"sql": sql}), file=self.process.stdin, flush=True)
        line = self.process.stdout.readline()
        if not line:
            raise SystemExit(f"{self.program} exited with status {self.process.wait()} during: {sql}")
        response = json.loads(line)
        wall, cpu = time.perf_counter() - begin, cpu_of(self.process.pid) - cpu
        cpu = response.get("cpu", cpu)  # A peer measures itself, to leave out the work of Python.
        peak_kb = int((self.proc / "status").read_text().partition("VmHWM:")[2].split()[0])
        return Run(wall, cpu, peak_kb // 1024, response.get("error", ""), rows=response.get("rows"))


def s3_requests(url: str) -> Any:
    """Returns the requests that the S3 server has counted since the last call."""
    with urlopen(url + "/-/counts?reset=1") as response:
        return json.load(response)


def median(runs: Iterable[Run], field: str = "cpu") -> float:
    return statistics.median(float(getattr(run, field)) for run in runs)


def print_header(*titles: str) -> None:
    print_row(*titles)
    print("|---" * len(titles) + "|")


def print_row(*cells: object) -> None:
    print("| " + " | ".join(f"{cell:.2f}" if isinstance(cell, float) else str(cell) for cell in cells) + " |", flush=True)


def print_summary(title: str, ratios: Mapping[str, float], queries: int) -> None:
    """Prints the geometric mean and the worst of the ratios, which are the best peer's time over winnow's."""
    if not ratios:
        return
    mean = statistics.geometric_mean(ratios.values())
    worst = min(ratios, key=lambda name: ratios[name])
    faster = sum(ratio >= 1 for ratio in ratios.values())
    missing = f", {queries - len(ratios)} without a ratio" if len(ratios) < queries else ""
    print(
        f"\n{title}: geometric mean {mean:.2f}, worst {ratios[worst]:.2f} ({worst}), "
        f"{faster} of {queries} at least as fast as the peer{missing}"
    )


def compare_builds(
    names: Collection[str],
    this: Callable[[str], Run],
    other: Callable[[str], Run],
    rounds: int,
    mismatch: Callable[[str, Run, Run], str],
) -> bool:
    """Prints the CPU time and the peak memory of two builds for each query, and returns whether all results were right.

    this and other measure a query by its name. mismatch(name, run of this, run of other) describes a wrong result.
    """
    print(f"median CPU seconds of {rounds} interleaved rounds; a ratio above 1 means that this build is slower\n")
    print_header("query", "this build", "other build", "ratio", "peak MB, this/other")
    ratios, memory_ratios = {}, {}
    for name in names:
        ours: list[Run] = []
        theirs: list[Run] = []
        for n in range(rounds):
            turns = [(this, ours), (other, theirs)]
            for measure, runs in reversed(turns) if n % 2 else turns:
                runs.append(measure(name))
        wrong = next((run.error for run in ours + theirs if run.error), "") or mismatch(name, ours[-1], theirs[-1])
        our_peak, their_peak = median(ours, "peak_mb"), median(theirs, "peak_mb")
        if not wrong:
            ratios[name] = median(ours) / median(theirs)
        if not wrong and our_peak and their_peak:
            memory_ratios[name] = our_peak / their_peak
        verdict = f"WRONG: {wrong}" if wrong else f"{ratios[name]:.3f}"
        print_row(name, f"{median(ours):.3f}", f"{median(theirs):.3f}", verdict, f"{our_peak:.0f}/{their_peak:.0f}")
    print()
    for measure_name, by_query in ("CPU time", ratios), ("peak memory", memory_ratios):
        if by_query:
            worst, mean = max(by_query, key=by_query.__getitem__), statistics.geometric_mean(by_query.values())
            print(f"{measure_name}, geometric mean of {len(by_query)} queries: {mean:.3f}; ", end="")
            print(f"worst: {by_query[worst]:.3f} ({worst})")
    return len(ratios) == len(names)
