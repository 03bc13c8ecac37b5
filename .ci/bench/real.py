"""The table "real": winnow on real archives beside its best peer, with a declared table and by path.

README.md describes the method, and queries/real.toml has the archives and queries.
"""

import dataclasses
import re
import sys
from argparse import Namespace
from collections import defaultdict

import real_data
import shape_data
import shape_tables
import shapes
import timing
import workload
from queryfile import Query
from shape_runner import THREADS, Runner
from shape_tables import Table
from timing import Run

WAYS = {"table": "declared tables", "path": "by path"}  # How winnow gets the files, with the title in the summary.
PEERS = ["duckdb", "chdb", "polars", "datafusion"]
JSON_PEERS = [*PEERS, "duckdb-text", "chdb-text"]
UNNEST = {
    "winnow": "{source} lateral view explode({array}) u as e",
    "duckdb": "(select unnest({array}) as e from {source}) u",
    "chdb": "{source} array join {array} as e",
    "polars": "(select e from (select unnest({array}) as e from {source}) u where e is not null) v",
    "datafusion": "(select unnest({array}) as e from {source}) u",
}


def statement(query: dict[str, str], engine: str, source: str) -> str:
    """Returns a query of real.toml in the SQL of an engine."""
    dialect = engine.removesuffix("-text")
    if "unnest" in query:
        source = UNNEST[dialect].format(source=source, array=query["unnest"])
    sql = query["sql"].replace("{t}", source)
    if dialect == "chdb":  # Its functions of these names work on bytes.
        sql = re.sub(r"\b(length|lower|upper)\(", r"\1UTF8(", sql)
    return sql if dialect == "winnow" else sql.replace("`", '"')


@dataclasses.dataclass
class Case:
    """One query over one form of an archive."""

    name: str  # ARCHIVE_QUERY_FORM, which also names the table
    table: Table
    definition: dict[str, str]  # the query's keys in real.toml

    def query(self, way: str = "table") -> Query:
        source = self.name if way == "table" else shape_tables.quoted(self.table.folder)
        texts = {peer: statement(self.definition, peer, self.name) for peer in JSON_PEERS}
        return Query(f"{self.name}_{way}", {}, texts | {"winnow": statement(self.definition, "winnow", source)})


def read_cases(args: Namespace) -> list[Case]:
    """Returns the selected cases whose archives have a clone, and prepares their files."""
    forms = [args.form] if args.form else list(real_data.FORMS)
    cases = []
    for archive in real_data.read_archives().values():
        named = {f"{archive.name}_{title}_{form}": (title, form) for title in archive.queries for form in forms}
        selected = [name for name in named if re.search(args.only, name)]
        if not selected or not (folder := real_data.prepare(args, archive)):
            continue
        for name in selected:
            title, form = named[name]
            query = archive.queries[title]
            fields = archive.table.copy()
            fields["columns"] = query.get("columns") or fields.get("columns", "")
            table = Table(str(folder / form), **fields)
            # chDB reads several files at once anyway, and its parallel parser only adds CPU time.
            table.peer_options.setdefault("chdb", {}).setdefault("input_format_parallel_parsing", 0)
            cases.append(Case(name, table, query))
    return cases or sys.exit(f"nothing to measure: no selected query has a clone in {args.clones}")


def open_runners(args: Namespace, binary: str, cases: list[Case], profiles: str | None = None) -> dict[str, Runner]:
    """Returns a runner for each of WAYS. That for paths has an empty warehouse, as a new user has."""
    tables = {case.name: case.table for case in cases}
    return {"table": Runner(args, binary, tables, profiles), "path": Runner(args, binary, {}, profiles)}


def best_runs(args: Namespace, ways: dict[str, tuple[Runner, Query]], peers: list[str]) -> dict[str, Run]:
    """Returns the best run of each way and peer. Rows that differ from those of the first way are an error.

    The peers get the runner and the query of the first way.
    """
    first_way = next(iter(ways))
    peer_runner, query = ways[first_way]
    runs: dict[str, list[Run]] = defaultdict(list)
    for _ in range(args.rounds):
        for way, (runner, way_query) in ways.items():
            runs[way].append(runner.without_startup(runner.measure("winnow", way_query)))
        for peer in peers:
            runs[peer].append(peer_runner.measure(peer, query))
        for *_, latest in runs.values():
            latest.error = latest.error or query.mismatch(latest, runs[first_way][0])
        agreeing = [peer for peer in peers if not runs[peer][-1].error]
        peers = sorted(agreeing, key=lambda peer: runs[peer][0].cpu)[: 2 if args.best is None else args.best]
    return {name: shapes.best_of(query, rounds) for name, rounds in runs.items()}


def compare_peers(args: Namespace, runners: dict[str, Runner], cases: list[Case]) -> bool:
    """Prints a row for each case, and returns whether both ways always had the rows of a peer."""
    print(f"{THREADS} threads, best of {args.rounds}; a cell is CPU / wall, in seconds or as a ratio")
    print("a ratio is the best peer's time over winnow's\n")
    timing.print_header("query", "declared", "ratio", "by path", "ratio", "peers with equal rows")
    cpu: dict[str, dict[str, float]] = {way: {} for way in WAYS}
    wall: dict[str, dict[str, float]] = {way: {} for way in WAYS}
    for case in cases:
        shape_data.warm(args.data, {case.table.folder})
        ways = {way: (runners[way], case.query(way)) for way in WAYS}
        runs = best_runs(args, ways, JSON_PEERS if case.table.form in shape_tables.JSON_FORMS else PEERS)
        for name, run in runs.items():
            if run.error:
                print(f"{case.name}, {name} does not count: {run.error}", file=sys.stderr)
        peers = {name: run for name, run in runs.items() if name not in WAYS and not run.error}
        cells = []
        for way in WAYS:
            if runs[way].error or not peers:
                cells += [cell(runs[way]), "WRONG"]
                continue
            cpu[way][case.name] = min(peer.cpu for peer in peers.values()) / runs[way].cpu
            wall[way][case.name] = min(peer.wall for peer in peers.values()) / runs[way].wall
            cells += [cell(runs[way]), f"{cpu[way][case.name]:.2f} / {wall[way][case.name]:.2f}"]
        timing.print_row(case.name, *cells, ", ".join(f"{name} {cell(run)}" for name, run in peers.items()))
    for way, title in WAYS.items():
        print_summaries(f"{title}, CPU time", cpu[way], cases)
        print_summaries(f"{title}, wall time", wall[way], cases)
    return all(len(ratios) == len(cases) for ratios in cpu.values())


def cell(run: Run) -> str:
    return f"{run.cpu:.2f} / {run.wall:.2f}"


def print_summaries(title: str, ratios: dict[str, float], cases: list[Case]) -> None:
    timing.print_summary(title, ratios, len(cases))
    for form in real_data.FORMS:
        names = [case.name for case in cases if case.name.endswith(form)]
        timing.print_summary(f"- {form}", {name: ratios[name] for name in names if name in ratios}, len(names))


def compare_builds(args: Namespace, this: dict[str, Runner], other: dict[str, Runner], cases: list[Case]) -> bool:
    named = {case.query(way).name: (case, way) for case in cases for way in WAYS}

    def measure(runners: dict[str, Runner], case: Case, way: str) -> Run:
        shape_data.warm(args.data, {case.table.folder})
        return runners[way].measure("winnow", case.query(way))

    return timing.compare_builds(
        named,
        lambda name: measure(this, *named[name]),
        lambda name: measure(other, *named[name]),
        args.rounds,
        lambda name, ours, theirs: named[name][0].query().mismatch(ours, theirs),
    )


def run(args: Namespace) -> bool:
    cases = read_cases(args)
    this = open_runners(args, args.binary, cases, args.profiles)
    if args.against:
        return compare_builds(args, this, open_runners(args, args.against, cases), cases)
    args.peers = args.peers or workload.python("peers")  # Only now, so that a user without clones installs nothing.
    return compare_peers(args, this, cases)
