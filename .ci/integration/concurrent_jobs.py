#!/usr/bin/env python3
"""Checks that jobs with new warehouses, which write one folder at once, leave the rows of some serial order.

In each round, one job fills the folder. Two or three then run at once, and some are killed, or stopped until the others
have ended. After a last job, winnow and DuckDB read the folder. The seed determines the statements and the faults, but
not the interleaving, so --only repeats its round --rounds times. The check needs the packages of venv:peers.
"""

import argparse
import os
import random
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from dataclasses import dataclass, field
from pathlib import Path

import duckdb
from support.session import NO_ANSWER, Answer, Broken, Session
from support.storage import S3, Disk, Hdfs, Store, server

Rows = list[tuple[int, int]]  # the columns n and p

# Other jobs cannot see the process, so only its silence shows its death.
CONTAINER = ["unshare", "--map-root-user", "--pid", "--kill-child", "--mount-proc"]
TRACE = re.compile(r"\.winnow-writing/.+(?<!\.void/)$|\.winnow-replaced-")  # of an unfinished write
DUCK = duckdb.connect(config={"autoinstall_known_extensions": False, "threads": 1})


@dataclass
class Statement:
    sql: str
    effect: Callable[[Rows], Rows] | None = None
    answer: Answer | None = None
    began: float = 0
    ended: float = 0


@dataclass
class Job:
    kind: str
    setup: list[str]
    statements: list[Statement]
    in_container: bool = False
    fault: signal.Signals | None = None
    target: Statement | None = None  # of the fault
    progress: float = 0  # the share of the target that runs before the fault
    hit: bool = False
    idle: threading.Event = field(default_factory=threading.Event)  # it has ended or is stopped

    def error(self) -> str:
        return next((s.answer.error for s in self.statements if s.answer and s.answer.error), "")

    def killed(self) -> bool:
        return self.hit and self.fault == signal.SIGKILL


def select(rows: Rows) -> str:
    return f"select n, p from (values {', '.join(map(str, rows))}) v(n, p)"


class Table:
    """A random table or export folder, and the jobs that can write it."""

    def __init__(self, rng: random.Random, location: str) -> None:
        self.location, self.format = location, rng.choice(["textfile", "parquet"])
        self.kind = rng.choices(["managed", "external", "export"], [5, 5, 1])[0]
        self.partitioned = self.kind != "export" and rng.random() < 0.5
        self.name = "table t" if self.kind == "managed" else "external table t"
        self.storage = f"stored as {self.format} location '{location}'"
        columns = "(n int) partitioned by (p int)" if self.partitioned else "(n int, p int)"
        self.declare = [f"create {self.name} {columns} {self.storage}"]
        if self.partitioned and self.kind == "managed":  # It does not discover partitions.
            self.declare.append("alter table t add if not exists partition (p=0) partition (p=1)")

    def job(self, rng: random.Random, number: int, appends: float) -> Job:
        """Returns a job whose rows show its number. appends is the least probability of a plain append."""
        both, part = [(10 * number + i, i % 2) for i in range(4)], rng.randrange(2)
        one = [(n, part) for n, _ in both]
        if self.kind == "export":
            sql = f"insert overwrite directory '{self.location}' stored as {self.format} {select(both)}"
            return Job("export", [], [Statement(sql, lambda _: both)])

        def overwrite(rows: Rows) -> Callable[[Rows], Rows]:
            written = {p for _, p in rows}
            return lambda old: [(n, p) for n, p in old if self.partitioned and p not in written] + rows

        some, shift, once = rng.choice([one, both]), 10 ** (number + 1), [(-number, part)]
        append = Statement(f"insert into t {select(both)}", lambda old: old + both)
        filled = f"{self.name} {'partitioned by (p) ' if self.partitioned else ''}{self.storage} as {select(both)}"
        kinds = {
            "append": [append],
            "overwrite": [Statement(f"insert overwrite table t {select(some)}", overwrite(some))],
            "overwrite from itself": [Statement(f"insert overwrite table t select n + {shift}, p from t",
                                                lambda old: [(n + shift, p) for n, p in old])],
            "insert if absent": [Statement(f"insert into t {select(once)} where not exists (select 1 from t where n < 0)",
                                           lambda old: old if any(n < 0 for n, _ in old) else old + once)],
            "create as": [Statement(f"create {filled}", lambda _: both)],
            "create or replace": [Statement(f"create or replace {filled}", lambda _: both)],
        }
        if self.partitioned:
            sql = f"insert overwrite table t partition (p={part}) select n from ({select(one)}) s"
            kinds["static overwrite"] = [Statement(sql, overwrite(one))]
        if self.kind == "managed":
            kinds["truncate"] = [Statement("truncate table t", lambda _: []), append]
            kinds["drop"] = [Statement("drop table t", lambda _: []), *map(Statement, self.declare), append]
        kind = "append" if rng.random() < appends else rng.choice(list(kinds))
        return Job(kind, [] if kind.startswith("create") else self.declare, kinds[kind])


def serial_results(rows: Rows, pending: list[Statement]) -> Iterator[Rows]:
    """Yields the result of each order in which no statement precedes one that had ended before it began."""
    if not pending:
        yield sorted(rows)
    for s in pending:
        assert s.answer and s.effect
        rest = [other for other in pending if other is not s]
        if any(other.ended < s.began for other in rest):
            continue
        if s.answer.error in ("", NO_ANSWER):
            yield from serial_results(s.effect(rows), rest)
        if s.answer.error:
            yield from serial_results(rows, rest)


@dataclass
class Run:
    """What the rounds on one store share."""

    winnow: str
    store: Store
    home: Path
    seed: int
    has_containers: bool
    # The write calls that a statement of each kind made last. Unlike time, they measure progress under any load.
    calls: dict[object, int] = field(default_factory=dict)


class Round:
    def __init__(self, run: Run, number: int, name: str) -> None:
        self.run, self.number, self.folder, self.home = run, number, f"{name}/t", run.home / name
        rng = random.Random(f"{run.seed} {number}")
        self.table = Table(rng, f"{run.store.root}/{self.folder}")
        self.first, self.last = self.table.job(rng, 1, appends=1), self.table.job(rng, 5, appends=0.6)
        self.rivals = [self.table.job(rng, 2 + i, appends=0.15) for i in range(rng.choice([2, 3]))]
        for job in self.rivals:
            job.fault = rng.choices([None, signal.SIGKILL, signal.SIGSTOP], [60, 32, 8])[0]
            job.target, job.progress = rng.choice([s for s in job.statements if s.effect]), rng.random()
            job.in_container = rng.random() < 0.1 and run.has_containers
        self.jobs = [self.first, *self.rivals, self.last]
        self.start = threading.Barrier(len(self.rivals))
        self.counts = Counter[str]()
        self.seen: dict[str, object] = {}

    def session(self, in_container: bool = False) -> Session:
        warehouse = Path(tempfile.mkdtemp(dir=self.home), "warehouse")
        inside = CONTAINER if in_container else []
        return Session(self.run.winnow, warehouse, self.run.store.env, "--timeout=3m", inside=inside)

    def run_job(self, job: Job) -> None:
        with ExitStack() as stack:
            stack.callback(job.idle.set)
            try:
                session = stack.enter_context(self.session(job.in_container))
                for sql in job.setup or ["select 1"]:
                    session.must(sql)
            finally:
                if job in self.rivals:
                    self.start.wait()
            for statement in job.statements:
                self.run_statement(session, job, statement)
                if job.error() or job.killed():
                    break

    def run_statement(self, session: Session, job: Job, s: Statement) -> None:
        kind = (job.kind, s.sql.split()[0], self.table.kind, self.table.partitioned)
        before = session.counter("io", "syscw")
        s.began = time.monotonic()
        session.send(s.sql)
        if job.fault and s is job.target:
            usual = self.run.calls.get(kind) or min(self.run.calls.values())
            self.interrupt(session, job, before + job.progress * usual)
        s.answer = session.receive()
        s.ended = time.monotonic()
        if s.effect and not s.answer.error and not job.hit:
            self.run.calls[kind] = session.counter("io", "syscw") - before

    def interrupt(self, session: Session, job: Job, calls: float) -> None:
        assert job.fault
        while session.counter("io", "syscw") < calls:
            if session.has_answer(0.001):
                return
        os.kill(session.pid, job.fault)
        job.hit = True
        if job.fault == signal.SIGSTOP:
            job.idle.set()
            for rival in self.rivals:
                rival.idle.wait()
            os.kill(session.pid, signal.SIGCONT)

    def duckdb_rows(self) -> Rows:
        """Reads copies of all files, also the hidden ones, since DuckDB would download extensions for other stores."""
        copies = [name for name in self.run.store.names(self.folder) if not name.endswith("/")]
        for name in copies:
            (self.home / name).parent.mkdir(parents=True, exist_ok=True)
            (self.home / name).write_bytes(self.run.store.read(name))
        columns = "{n: int}" if self.table.partitioned else "{n: int, p: int}"
        text = f"read_csv(?, delim='\x01', header=false, auto_detect=false, columns={columns}, hive_partitioning=true)"
        query = f"select n, p::int from {text if self.table.format == 'textfile' else 'read_parquet(?)'}"
        try:
            with DUCK.cursor() as duck:
                return sorted(duck.execute(query, [f"{self.home}/{self.folder}/**"]).fetchall()) if copies else []
        except duckdb.Error as error:
            raise Broken(f"DuckDB cannot read the folder: {error}") from error

    def count_outcomes(self, left: list[str]) -> None:
        for job in self.rivals:
            fault = f" after {job.fault.name}" if job.fault and job.hit else ""
            self.counts[f"jobs{fault}: {job.error().partition(':')[0] or 'succeeded'}"] += 1
            self.counts["jobs killed in a PID namespace"] += job.killed() and job.in_container
        firsts = [job.statements[0] for job in self.rivals]
        self.counts["rounds in which all jobs overlapped"] += max(s.began for s in firsts) < min(s.ended for s in firsts)
        if any(job.killed() for job in self.rivals):
            traces = [name for name in left if TRACE.search(name)]
            self.counts["rounds with kills"] += 1
            self.counts["rounds with kills that left markers or debris"] += bool(traces)

    def check_errors(self) -> None:
        only_appends = all(job.kind == "append" for job in self.rivals)
        for job in self.jobs:
            allowed = {"", NO_ANSWER} if job.killed() else {""}
            if job in self.rivals and (job.hit or not only_appends):  # A stopped job may be taken for dead.
                allowed |= {"CONFLICT", "CHANGED"}
            code = job.error().partition(":")[0]
            if code not in allowed:
                raise Broken(f"{code} in {'the last job' if job is self.last else job.kind}: {job.error()}")
        if all(job.error() and not job.killed() for job in self.rivals):
            raise Broken("all jobs failed")

    def check_rows(self) -> None:
        with self.session() as session:
            for sql in self.table.declare:
                session.must(sql)
            rows = sorted((int(n), int(p)) for n, p in session.must("select n, p from t").rows)
        statements = [s for job in self.jobs for s in job.statements if s.answer and s.effect]
        possible = set(map(tuple, serial_results([], statements)))
        self.seen |= {f"serial result {i}": list(result) for i, result in enumerate(possible, 1)}
        self.seen["winnow"] = rows
        if tuple(rows) not in possible:
            raise Broken("no serial order gives winnow's rows")
        self.seen["DuckDB"] = self.duckdb_rows()
        if self.seen["DuckDB"] != rows:
            raise Broken("DuckDB sees other rows")

    def report(self, failure: Exception) -> str:
        lines = [f"--seed {self.run.seed} --only {self.number}: {failure}", "; ".join(self.table.declare)]
        zero = self.first.statements[0].began
        for job in self.jobs:
            lines.append(f"{job.kind}{', in a PID namespace' if job.in_container else ''}")
            for s in job.statements:
                if s.answer:
                    fault = f"{job.fault!r} at {job.progress:.0%}, " if job.hit and s is job.target else ""
                    lines.append(f"  {s.began - zero:.3f} to {s.ended - zero:.3f} s: {s.sql}")
                    lines.append(f"    {fault}{s.answer.error or 'succeeded'} {s.answer.warnings or ''}")
        self.seen["files at the end"] = self.run.store.names(self.folder)
        return "\n  ".join(lines + [f"{what}: {value}" for what, value in self.seen.items()])

    def play(self) -> Counter[str]:
        self.home.mkdir()
        try:
            self.run_job(self.first)
            if self.first.error():
                raise Broken("the first job failed")
            with ThreadPoolExecutor(len(self.rivals)) as pool:
                list(pool.map(self.run_job, self.rivals))
            left = self.run.store.names(self.folder)
            self.seen["files before the last job"] = left
            self.count_outcomes(left)
            self.run_job(self.last)
            self.check_errors()
            self.check_rows()
            self.counts["passed"] += 1
        except Broken as failure:
            print(self.report(failure) + "\n", flush=True)
            self.counts["FAILED: " + str(failure).partition(":")[0]] += 1
        shutil.rmtree(self.home)
        return self.counts


def open_store(kind: str, home: Path, stack: ExitStack) -> Store:
    if kind == "s3":
        return S3(stack.enter_context(server("seaweedfs")))
    return Hdfs(stack.enter_context(server("hdfs"))) if kind == "hdfs" else Disk(home / "lake")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("winnow", type=os.path.abspath)
    parser.add_argument("--stores", nargs="+", choices=["disk", "s3", "hdfs"], default=["disk", "s3"])
    parser.add_argument("--rounds", type=int, default=12)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--only", type=int, metavar="ROUND")
    parser.add_argument("--at-once", type=int, default=12, metavar="ROUNDS")
    args = parser.parse_args()
    has_containers = subprocess.run([*CONTAINER, "true"], check=False).returncode == 0
    failed = 0
    for kind in args.stores:
        with tempfile.TemporaryDirectory(prefix="winnow-test-") as home, ExitStack() as stack:
            run = Run(args.winnow, open_store(kind, Path(home), stack), Path(home), args.seed, has_containers)
            rounds = [Round(run, args.only or n, f"r{n}") for n in range(1, args.rounds + 1)]
            began = time.monotonic()
            with ThreadPoolExecutor(args.at_once) as pool:
                counts = sum(pool.map(Round.play, rounds), Counter[str]())
            passed = counts.pop("passed", 0)
            failed += args.rounds - passed
            for what, count in sorted(counts.items()):
                print(f"{count:6} {what}")
            print(f"{kind}: {passed} of {args.rounds} rounds passed in {time.monotonic() - began:.0f} s", flush=True)
    return int(failed > 0)


if __name__ == "__main__":
    sys.exit(main())
