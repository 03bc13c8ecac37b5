"""The runners of the suite analysts for the modes path, warm and series."""

import dataclasses
import shutil
import sys
from argparse import Namespace

import workload
from queryfile import Query
from shape_runner import THREADS, Runner
from shape_tables import Table
from timing import Run, Shell

WARM_UP_RUNS = 2  # winnow stores the columns of a local file on the second read at the latest.
STATEMENT_SEPARATOR = ";\n"


class PathRunner(Runner):
    """Declares the tables only to the peers. winnow has an empty warehouse, as a new user has."""

    def __init__(self, args: Namespace, binary: str, tables: dict[str, Table], profiles: str | None = None) -> None:
        super().__init__(args, binary, {}, profiles)
        self.tables = tables


class WarmRunner(Runner):
    """Measures winnow on its column cache and DuckDB on its own tables, each in a process that has run the query."""

    def __init__(self, args: Namespace, binary: str, tables: dict[str, Table], profiles: str | None = None) -> None:
        super().__init__(args, binary, tables, profiles)
        self.attach = f"attach '{self.scratch}/own.duckdb' as own"

    def load(self, name: str, select: str) -> None:
        """Stores the result of a query as a table in DuckDB's database file."""
        sql = f"{self.attach}; create table own.{name} as {select}; detach own"
        if error := self._peer("duckdb", sql).error:
            sys.exit(f"DuckDB cannot load the table {name}: {error}")

    def without_startup(self, run: Run) -> Run:
        return run  # The process was running before the measurement.

    def _execute(self, engine: str, query: Query) -> Run:
        with self._start_winnow(query) if engine == "winnow" else self._start_duckdb() as shell:
            for _ in range(WARM_UP_RUNS + 1):
                self._clear_output()
                run = shell.query(self._fill(query.texts[engine]))
        run.rows = [[None if value is None else str(value) for value in row] for row in run.rows or []]
        return run

    def _start_winnow(self, query: Query) -> Shell:
        caches = ["--cache=true", "--cache-dir", f"{self.scratch}/cache", *workload.NO_RESULT_CACHE]
        return Shell([*self.shell, "--stdio-json", *caches, *self._winnow_options(query)])

    def _start_duckdb(self) -> Shell:
        shell = Shell([self.args.peers, f"{workload.HERE}/peers/warm_peer.py"])
        settings = f"set threads={THREADS}; set default_null_order='nulls_last'"
        if error := shell.query(f"{settings}; {self.attach}; use own").error:
            sys.exit(f"DuckDB cannot open its tables: {error}")
        return shell


class SeriesRunner(Runner):
    """Measures several statements in total. Each runs in a new process, and they share a cache that starts empty."""

    def without_startup(self, run: Run) -> Run:
        return run  # A series is measured as the user pays for it, with the start of each process.

    def _execute(self, engine: str, query: Query) -> Run:
        self.cache = f"{self.scratch}/cache"
        shutil.rmtree(self.cache, ignore_errors=True)
        runs = []
        for number, sql in enumerate(query.texts[engine].split(STATEMENT_SEPARATOR), 1):
            step = dataclasses.replace(query, name=f"{query.name}_{number}", texts={engine: sql})
            runs.append(super()._execute(engine, step))
        return Run(
            wall=sum(run.wall for run in runs),
            cpu=sum(run.cpu for run in runs),
            peak_mb=max(run.peak_mb for run in runs),
            error=next((run.error for run in runs if run.error), ""),
            rows=[row for run in runs for row in run.rows or []],
        )
