"""The table "analysts": queries that compute, on real archives, beside the best peer.

README.md describes the method. queries/analysts.sql has the queries, and queries/analysts.toml the tables.
"""

import dataclasses
import sys
from argparse import Namespace

import analyst_tables
import queryfile
import real
import shape_data
import timing
import workload
from analyst_runners import STATEMENT_SEPARATOR, PathRunner, SeriesRunner, WarmRunner
from analyst_tables import Source
from queryfile import Query
from shape_runner import THREADS, Runner
from shape_tables import Table
from timing import Run

MODES = {
    "cold": "cold, on declared tables",
    "path": "cold, by path",
    "warm": "warm, beside DuckDB's own tables",
    "series": "five queries in a row, beside DuckDB on the files",
}
PADDING = 0.01  # Seconds that are added to both times of a ratio, so that noise in short queries does not decide it.
SLOW_RATIO = 0.8  # The summary lists the queries below this ratio.


@dataclasses.dataclass
class Case:
    """One query of analysts.sql in one of MODES."""

    mode: str
    source: Source
    table: Table
    query: Query  # named QUERY_MODE, with the texts that the engines get in this mode


def modes_of(query: Query, source: Source) -> list[str]:
    if "series" in query.options:
        return ["series"]
    return ["cold", "path", "warm"] if source.by_path else ["cold", "warm"]


def texts_in_mode(query: Query, mode: str, source: Source, table: Table) -> dict[str, str]:
    texts = {
        engine: STATEMENT_SEPARATOR.join(source.with_view(sql, engine) for sql in text.split(STATEMENT_SEPARATOR))
        for engine, text in query.texts.items()
    }
    if mode == "warm":  # DuckDB's own table has the columns of the view.
        return {"winnow": texts["winnow"], "duckdb": query.texts["duckdb"]}
    if mode == "path":
        texts["winnow"] = source.with_path(texts["winnow"], table)
    return texts


def read_cases(args: Namespace) -> list[Case]:
    """Returns the selected cases whose archives have a clone, and prepares their files."""
    queries = queryfile.read(workload.HERE / "queries/analysts.sql").values()
    named = {
        f"{query.name}_{mode}": (query, mode, source)
        for source in analyst_tables.read()
        for query in queries
        if source.is_read_by(query.texts["winnow"])
        for mode in modes_of(query, source)
    }
    tables: dict[str, Table | None] = {}
    cases = []
    for name in workload.select(named, args.only):
        query, mode, source = named[name]
        if source.name not in tables:
            tables[source.name] = source.prepare(args)
        if table := tables[source.name]:
            texts = texts_in_mode(query, mode, source, table)
            cases.append(Case(mode, source, table, dataclasses.replace(query, name=name, texts=texts)))
    return cases or sys.exit(f"nothing to measure: no selected query has a clone in {args.clones}")


def open_runner(args: Namespace, binary: str, cases: list[Case], profiles: str | None = None) -> Runner:
    """Returns the runner for cases of one mode."""
    mode, tables = cases[0].mode, {case.source.table_name: case.table for case in cases}
    if mode == "series":
        return SeriesRunner(args, binary, tables, profiles)
    if mode == "path":
        return PathRunner(args, binary, tables, profiles)
    if mode == "cold":
        return Runner(args, binary, tables, profiles)
    runner = WarmRunner(args, binary, tables, profiles)
    if not args.against:
        for name, source in {case.source.name: case.source for case in cases}.items():
            runner.load(name, source.with_view(f"select * from {name}", "duckdb"))
    return runner


def compare_peers(args: Namespace, cases: list[Case]) -> bool:
    """Prints a row for each case of one mode, and returns whether winnow always had the rows of a peer."""
    runner = open_runner(args, args.binary, cases, args.profiles)
    timing.print_header("query", "winnow", "ratio", "peers with equal rows")
    ratios = {}
    for case in cases:
        query = case.query
        shape_data.warm(args.data, {case.table.folder})
        runs = real.best_runs(args, {"winnow": (runner, query)}, [peer for peer in query.texts if peer != "winnow"])
        for engine, run in runs.items():
            if run.error:
                print(f"{query.name}, {engine} does not count: {run.error}", file=sys.stderr)
        ours = runs.pop("winnow")
        peers = {peer: run.cpu for peer, run in runs.items() if not run.error}
        if peers and not ours.error:
            ratios[query.name] = (min(peers.values()) + PADDING) / (ours.cpu + PADDING)
        peer_cells = ", ".join(f"{peer} {cpu:.3f}" for peer, cpu in peers.items())
        timing.print_row(query.name, f"{ours.cpu:.3f}", ratios.get(query.name, "WRONG"), peer_cells)
    timing.print_summary("CPU time", ratios, len(cases))
    slow = [name for name, ratio in ratios.items() if ratio < SLOW_RATIO]
    print(f"{len(slow)} below {SLOW_RATIO}" + (f": {', '.join(slow)}" if slow else ""))
    return len(ratios) == len(cases)


def compare_builds(args: Namespace, cases: list[Case]) -> bool:
    this, other = open_runner(args, args.binary, cases, args.profiles), open_runner(args, args.against, cases)
    named = {case.query.name: case for case in cases}

    def measure(runner: Runner, name: str) -> Run:
        shape_data.warm(args.data, {named[name].table.folder})
        return runner.measure("winnow", named[name].query)

    return timing.compare_builds(
        named,
        lambda name: measure(this, name),
        lambda name: measure(other, name),
        args.rounds,
        lambda name, ours, theirs: named[name].query.mismatch(ours, theirs),
    )


def run(args: Namespace) -> bool:
    cases = read_cases(args)
    # Only now, so that a user without clones installs nothing. With --against, DuckDB still counts the rows of exports.
    args.peers = args.peers or workload.python("peers")
    if not args.against:
        print(f"{THREADS} threads, least CPU seconds of {args.rounds} rounds")
        print(f"a ratio is the best peer's time over winnow's, with {PADDING} s added to both")
    compare = compare_builds if args.against else compare_peers
    all_equal = True
    for mode, title in MODES.items():
        if selected := [case for case in cases if case.mode == mode]:
            print(f"\n## {title}\n")
            all_equal &= compare(args, selected)
    return all_equal
