"""TPC-H and TPC-DS with --warm: winnow's column cache over the text tables beside DuckDB's own tables in memory.

Each engine is one process for all queries. winnow caches neither results nor fragments.
"""

import sys
import tempfile
import time
from argparse import Namespace
from pathlib import Path

import shape_data
import shapes
import timing
import workload
from queryfile import Query
from shape_runner import THREADS
from timing import Run, Shell

Schemas = dict[str, list[tuple[str, str]]]  # The names and types of each table's columns.

WARM_UP_RUNS = 3  # The columns of an uncompressed local file are stored on the second read, and used on the third.


class Engine:
    """A running engine with its tables."""

    def __init__(self, shell: Shell, dialect: str, setup: list[str]) -> None:
        self.shell, self.dialect = shell, dialect
        self.warm_queries: set[str] = set()
        for sql in setup:
            if error := shell.query(sql).error:
                sys.exit(f"{dialect} cannot create the tables: {error}")

    def measure(self, query: Query) -> Run:
        sql = query.texts[self.dialect]
        if query.name not in self.warm_queries:
            self.warm_queries.add(query.name)
            for _ in range(WARM_UP_RUNS):
                self.shell.query(sql)
        run = self.shell.query(sql)
        run.rows = [[None if value is None else str(value) for value in row] for row in run.rows or []]
        return run


def start_winnow(args: Namespace, binary: str, profiles: str | None = None) -> Engine:
    home = tempfile.mkdtemp(dir=args.scratch)
    flags = ["--cache=true", "--cache-dir", f"{home}/cache", *workload.NO_RESULT_CACHE]
    flags += ["--slots", str(THREADS), "--spill-dir", home]
    if profiles:
        Path(profiles).mkdir(parents=True, exist_ok=True)
        flags += ["--cpuprofile", f"{profiles}/{args.table}-warm.prof"]
    ddl = Path(args.data, "ddl.sql").read_text().split(";\n")[:-1]
    return Engine(Shell.winnow(binary, f"{home}/warehouse", flags), "winnow", ddl)


def start_duckdb(args: Namespace, tables: Schemas) -> Engine:
    setup = [f"set threads={THREADS}", f"set temp_directory='{args.scratch}/spill'"]
    for name, columns in tables.items():
        options = rf"auto_detect=false, header=false, delim='|', quote='', nullstr='\N', columns={dict(columns)}"
        setup.append(f"create table {name} as from read_csv('{args.data}/data/{name}/*', {options})")
    return Engine(Shell([args.peers, f"{workload.HERE}/peers/warm_peer.py"]), "duckdb", setup)


def compare_peer(winnow: Engine, duckdb: Engine, queries: dict[str, Query], rounds: int) -> bool:
    """Prints a row for each query, and returns whether all results were equal."""
    print(f"{THREADS} threads, least CPU seconds of {rounds} rounds; a ratio is DuckDB's time over winnow's\n")
    timing.print_header("query", "winnow", "DuckDB", "ratio")
    ratios = {}
    for name, query in queries.items():
        turns = [(winnow.measure(query), duckdb.measure(query)) for _ in range(rounds)]
        ours, theirs = (shapes.best_of(query, list(runs)) for runs in zip(*turns, strict=True))
        wrong = ours.error or theirs.error or query.mismatch(ours, theirs)
        if not wrong:
            ratios[name] = theirs.cpu / ours.cpu
        timing.print_row(name, f"{ours.cpu:.3f}", f"{theirs.cpu:.3f}", ratios.get(name, f"WRONG: {wrong}"))
    timing.print_summary("CPU time", ratios, len(queries))
    return len(ratios) == len(queries)


def compare(args: Namespace, tables: Schemas, queries: dict[str, Query]) -> bool:
    """Measures queries over a folder of tpc.py."""
    time.sleep(shape_data.SETTLING_SECONDS)  # The files may have just been generated.
    this = start_winnow(args, args.binary, args.profiles)
    other = start_winnow(args, args.against) if args.against else start_duckdb(args, tables)
    with this.shell, other.shell:
        if not args.against:
            return compare_peer(this, other, queries, args.rounds)
        return timing.compare_builds(
            queries,
            lambda name: this.measure(queries[name]),
            lambda name: other.measure(queries[name]),
            args.rounds,
            lambda name, ours, theirs: queries[name].mismatch(ours, theirs),
        )
