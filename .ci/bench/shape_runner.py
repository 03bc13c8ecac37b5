"""Measures one run of a query of the suites shapes, services, real and analysts, in a new process with an empty cache."""

import dataclasses
import json
import os
import shlex
import shutil
import sys
import tempfile
from argparse import Namespace

import rowsets
import shape_tables
import timing
import workload
from queryfile import Query
from shape_tables import Table
from timing import Run

THREADS = 2
LIMIT = 60  # CPU seconds for a query.
RESOLUTION = 0.005  # The shortest time that is left after the start of the program is subtracted.


class Runner:
    """Runs queries in one build of winnow and in the peers."""

    def __init__(self, args: Namespace, binary: str, tables: dict[str, Table], profiles: str | None = None) -> None:
        self.args, self.binary, self.tables, self.profiles = args, binary, tables, profiles
        self.scratch = tempfile.mkdtemp(dir=args.scratch)
        self.out = f"{self.scratch}/out"
        self.cache: str | None = None  # A subclass sets a folder here if its processes share a cache.
        self.flags = ["--warehouse", f"{self.scratch}/warehouse", "--slots", str(THREADS), "--spill-dir", self.scratch]
        self.shell = [binary, "sql", "-q", *self.flags]
        ddl = "".join(table.ddl(name) for name, table in tables.items())
        if error := self._process([*self.shell, "-f", "-"], ddl + "select 1").error:
            sys.exit(f"cannot create the tables: {error}")
        self.startup = min((self._process([*self.shell, "-e", "select 1"]) for _ in range(3)), key=lambda run: run.wall)

    def measure(self, engine: str, query: Query) -> Run:
        run = self._execute(engine, query)
        if query.check and not run.error:
            written = self._peer("duckdb", query.check)
            run.rows, run.error = written.rows, written.error
        return run

    def without_startup(self, run: Run) -> Run:
        """Makes a run of winnow comparable to those of the peers, which measure only the query."""
        cpu, wall = run.cpu - self.startup.cpu, run.wall - self.startup.wall
        return dataclasses.replace(run, cpu=max(cpu, RESOLUTION), wall=max(wall, RESOLUTION))

    def _execute(self, engine: str, query: Query) -> Run:
        self._clear_output()
        return self._winnow(query) if engine == "winnow" else self._peer(engine, query.texts[engine])

    def _clear_output(self) -> None:
        shutil.rmtree(self.out, ignore_errors=True)
        os.mkdir(self.out)

    def _winnow_options(self, query: Query) -> list[str]:
        options = ["--dialect", query.options.get("dialect", "hive")]
        if self.profiles:
            os.makedirs(self.profiles, exist_ok=True)
            options += ["--cpuprofile", f"{self.profiles}/{query.name}.prof"]
        return options

    def _winnow(self, query: Query) -> Run:
        text = query.texts["winnow"]
        if text.startswith("grep "):
            return self._search([self.binary, "grep", *self.flags, "-h"], text.removeprefix("grep "))
        command = [*self.shell, *self._winnow_options(query)]
        command += ["--no-header", "--null", "\\N", "--format", "csv", "-f", "-"]
        run = self._process(command, self._fill(text))
        run.rows = rowsets.from_csv(run.output)
        return run

    def _peer(self, engine: str, text: str) -> Run:
        if engine == "rg":
            return self._search(["rg", "--no-config", "--no-filename", f"-j{THREADS}"], text)
        job = {
            "engine": engine,
            "text": self._fill(text),
            "tables": {name: vars(table) for name, table in shape_tables.named_in(self.tables, text).items()},
            "threads": THREADS,
            "spill": f"{self.scratch}/spill",
        }
        run = self._process([self.args.peers, f"{workload.HERE}/peers/shape_peer.py"], json.dumps(job))
        return run if run.error else Run(**json.loads(run.output), peak_mb=run.peak_mb)

    def _search(self, command: list[str], arguments: str) -> Run:
        """Runs a grep. Its result is the number of lines and a checksum that ignores their order."""
        run = self._process([*command, *map(self._fill, shlex.split(arguments))])
        lines = run.output.splitlines()
        rows: rowsets.Rows = [[str(len(lines)), str(sum(map(hash, lines)))]] if lines else []
        no_match = run.error == "exit status 1"
        return Run(run.wall, run.cpu, run.peak_mb, "" if no_match else run.error, rows=rows)

    def _fill(self, text: str) -> str:
        return text.replace("{OUT}", self.out).replace("{DATA}", self.args.data)

    def _process(self, command: list[str], stdin: str = "") -> Run:
        env = {**os.environ, "TMPDIR": self.scratch, "PYTHONPATH": str(workload.HERE)}
        return timing.process(command, stdin, env, self.cache, LIMIT)
