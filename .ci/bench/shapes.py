"""The suites shapes and services: winnow beside its best peer on the log formats of real systems.

README.md describes the method. A suite is queries/NAME.sql with the tables in queries/NAME.toml.
"""

import dataclasses
import shutil
import sys
from argparse import Namespace

import queryfile
import shape_data
import shape_tables
import timing
import workload
from queryfile import Query
from shape_runner import THREADS, Runner
from timing import Run


def best_runs(runner: Runner, query: Query) -> dict[str, Run]:
    """Returns for each engine its least CPU and wall time, or its first failure."""
    shape_data.warm(runner.args.data, shape_data.folders(runner.tables, query))
    runs: dict[str, list[Run]] = {engine: [] for engine in query.texts}
    for engine in list(runs) * runner.args.rounds:
        runs[engine].append(runner.measure(engine, query))
    return {engine: best_of(query, rounds) for engine, rounds in runs.items()}


def best_of(query: Query, rounds: list[Run]) -> Run:
    for run in rounds:
        if run.error:
            return run
        if difference := query.mismatch(rounds[0], run):
            return dataclasses.replace(run, error=f"two rounds differ: {difference}")
    return dataclasses.replace(min(rounds, key=lambda run: run.cpu), wall=min(run.wall for run in rounds))


def problems(query: Query, ours: Run, peers: dict[str, Run], size: str) -> list[str]:
    """Lists why a query does not count. Every peer must agree, since the one that fails might be the fastest."""
    if ours.error:
        return [f"winnow: {ours.error}"]
    if not ours.rows and size == "full":
        return ["winnow: no rows"]
    notes = {engine: run.error or query.mismatch(ours, run) for engine, run in peers.items()}
    return [f"{engine}: {note}" for engine, note in notes.items() if note]


def cell(run: Run) -> str:
    return f"{run.cpu:.2f} / {run.wall:.2f} / {run.peak_mb}"


def compare_peers(runner: Runner, queries: dict[str, Query]) -> bool:
    """Prints a row for each query, and returns whether all results were equal."""
    print(f"{THREADS} threads, best of {runner.args.rounds}; a cell is CPU s / wall s / peak RSS MB")
    print("a ratio is the best peer's time over winnow's\n")
    timing.print_header("query", "winnow", "best peer by CPU", "CPU ratio", "wall ratio", "cores busy", "result")
    cpu, wall = {}, {}
    for name, query in queries.items():
        peers = best_runs(runner, query)
        ours = runner.without_startup(peers.pop("winnow"))
        if wrong := problems(query, ours, peers, runner.args.size):
            timing.print_row(name, cell(ours), "–", "–", "–", "–", "WRONG")
            print(*(f"{name}, {problem}" for problem in wrong), sep="\n", file=sys.stderr)
            continue
        engine, best = min(peers.items(), key=lambda peer: peer[1].cpu)
        cpu[name] = best.cpu / ours.cpu
        wall[name] = min(run.wall for run in peers.values()) / ours.wall
        cores = ours.cpu / ours.wall
        timing.print_row(name, cell(ours), f"{engine} {cell(best)}", cpu[name], wall[name], cores, "equal")
    timing.print_summary("CPU time", cpu, len(queries))
    timing.print_summary("wall time", wall, len(queries))
    return len(cpu) == len(queries)


def compare_builds(this: Runner, other: Runner, queries: dict[str, Query]) -> bool:
    def measure(runner: Runner, name: str) -> Run:
        shape_data.warm(runner.args.data, shape_data.folders(runner.tables, queries[name]))
        return runner.measure("winnow", queries[name])

    return timing.compare_builds(
        queries,
        lambda name: measure(this, name),
        lambda name: measure(other, name),
        this.args.rounds,
        lambda name, ours, theirs: queries[name].mismatch(ours, theirs),
    )


def run(args: Namespace) -> bool:
    all_queries = queryfile.read(workload.HERE / f"queries/{args.table}.sql")
    queries = {name: all_queries[name] for name in workload.select(all_queries, args.only)}
    needs_ripgrep = not args.against and any("rg" in query.texts for query in queries.values())
    if needs_ripgrep and not shutil.which("rg"):
        sys.exit("ripgrep is missing: install it, or leave out its queries with --only '^(?!grep)'")
    all_tables = shape_tables.read(workload.HERE / f"queries/{args.table}.toml", args.data)
    tables, folders = {}, set()
    for query in queries.values():
        folders |= shape_data.folders(all_tables, query)
        for text in query.texts.values():
            tables.update(shape_tables.named_in(all_tables, text))
    shape_data.generate(args, folders)
    this = Runner(args, args.binary, tables, args.profiles)
    if args.against:
        return compare_builds(this, Runner(args, args.against, tables), queries)
    return compare_peers(this, queries)
