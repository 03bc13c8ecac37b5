"""The main table: winnow beside DuckDB, chDB, Polars and DataFusion over the same text files.

Each engine runs a query twice in a process of its own, and the second run is measured. The engines take turns. winnow's caches are off, and its
results are compared with the expected ones.
"""

import json
import sys

import timing
import workload

PEERS = {"duckdb": "DuckDB", "chdb": "chDB", "polars": "Polars", "datafusion": "DataFusion"}


def measurer(binary, warehouse, args):
    """Creates the tables and returns a function that measures a query by its name."""
    workload.create_tables(binary, warehouse, args.data, args.form or "plain")

    def measure(name):
        sql = workload.query(name)
        with timing.Shell.winnow(binary, warehouse) as shell:
            shell.query(sql)
            measured = shell.query(sql)
        measured.error = measured.error or workload.mismatch({"rows": measured.rows}, name, args.size)
        return measured

    return measure


def peer(args, engine, form, name, loaded=False):
    """Measures a query in a peer. If loaded is true, DuckDB reads the data into its own tables first."""
    job = {"engine": engine, "data": args.data, "form": form, "name": name, "sql": workload.query(name), "loaded": loaded}
    measured = timing.process([args.peers, workload.HERE / "peers/measure.py"], json.dumps(job))
    return measured if measured.error else timing.Run(**json.loads(measured.output), peak_mb=measured.peak_mb)


def cell(runs):
    if not runs:
        return "–"
    return f"{timing.median(runs, 'wall'):.2f} / {timing.median(runs):.2f} / {max(r.peak_mb for r in runs)}"


def run(args):
    names, form = workload.select(workload.TITLES, args.only), args.form or "plain"
    winnow = measurer(args.binary, f"{args.scratch}/warehouse", args)
    if args.against:
        return timing.compare_builds(names, winnow, measurer(args.against, f"{args.scratch}/other", args), args.rounds, lambda *_: "")
    print(f"{args.size} size, {form} files, median of {args.rounds} interleaved rounds; a cell is wall s / CPU s / peak RSS MB\n")
    timing.print_header("query", "winnow", *PEERS.values(), "best peer's CPU over winnow's")
    right, failures, ratios = True, [], {}
    for name in names:
        ours, theirs, active = [], {engine: [] for engine in PEERS}, list(PEERS)
        for _ in range(args.rounds):
            ours.append(winnow(name))
            for engine in active:
                measured = peer(args, engine, form, name)
                if measured.error:
                    failures.append(f"{name}, {PEERS[engine]}: {measured.error}")
                else:
                    theirs[engine].append(measured)
            cpu = {engine: timing.median(runs) for engine, runs in theirs.items() if runs}
            active = sorted(cpu, key=cpu.get)[: 1 if args.best is None else args.best]
        wrong = next((r.error for r in ours if r.error), "")
        right &= not wrong
        if cpu and not wrong:
            ratios[name] = min(cpu.values()) / timing.median(ours)
        ratio = f"WRONG: {wrong}" if wrong else ratios.get(name, "–")
        timing.print_row(f"{name} {workload.TITLES[name]}", cell(ours), *map(cell, theirs.values()), ratio)
    timing.print_summary("CPU time", ratios, len(names))
    if failures:
        print("\nPeers that failed:", *failures, sep="\n", file=sys.stderr)
    return right
