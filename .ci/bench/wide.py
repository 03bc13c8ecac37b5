"""The wide suite, and TPC-H and TPC-DS over Parquet: winnow beside its best peer.

Each query runs in a new process of each engine, in turns, with two threads. CPU time is the least of the rounds, without the start of the
program. The ratio is the best peer's CPU time over winnow's. A query that reaches the time limit counts with the time that it has used.

queryfile.py describes queries/wide.sql. With the option output=csv or output=jsonl, the shell writes to {OUT}/rows.
"""

import json
import os
import re
import shutil
import sys
from argparse import Namespace
from pathlib import Path

import queryfile
import rowsets
import timing
import tpc_warm
import wide_tables
import workload

LIMIT = 60  # CPU seconds for a query.


def peer(args, engine, tables, sql, limit=LIMIT, warm=False):
    """Measures a query in a peer. If warm is true, the second of two runs is measured."""
    used = {name: t for name, t in tables.items() if re.search(rf"\b{name}\b", sql)}
    job = {"engine": engine, "sql": sql, "tables": used, "spill": f"{args.scratch}/spill", "memory": args.memory, "warm": warm}
    measured = timing.process([args.peers, workload.HERE / "peers/wide_peer.py"], json.dumps(job), limit=limit)
    if not measured.error:
        result = json.loads(measured.output)
        measured.cpu, measured.rows = result["cpu"], result["rows"]
    return measured


def duckdb(args, tables, sql):
    """Runs a statement that prepares data."""
    if error := peer(args, "duckdb", tables, sql, limit=900).error:
        sys.exit(f"{sql}: {error}")


class Bench:
    """Measures queries in one build of winnow and in the peers."""

    def __init__(self, args, binary, folder, tables, profiles=None):
        self.args, self.tables, self.profiles, self.out = args, tables, profiles, f"{folder}/out"
        os.makedirs(f"{folder}/spill")
        self.shell = [binary, "sql", "-q", "--warehouse", f"{folder}/warehouse", "--slots", "2", "--spill-dir", f"{folder}/spill"]
        self.shell += workload.NO_RESULT_CACHE + (["--memory", args.memory] if args.memory else [])
        if error := timing.process([*self.shell, "-f", "-"], "".join(wide_tables.hive_ddl(name, t) for name, t in tables.items())).error:
            sys.exit(f"cannot create the tables: {error}")
        self.startup = min(timing.process([*self.shell, "-e", "select 1"]).cpu for _ in range(3))

    def winnow(self, query, sql):
        output = query.options.get("output")
        command = [*self.shell, "--dialect", query.options.get("dialect", "hive"), "--no-header", "--null", "\\N", "--format", output or "csv", "-f", "-"]
        if output:
            command += ["-o", f"{self.out}/rows"]
        if self.profiles:
            os.makedirs(self.profiles, exist_ok=True)
            command += ["--cpuprofile", f"{self.profiles}/{query.name}.prof"]
        measured = timing.process(command, sql, limit=LIMIT)
        measured.rows = rowsets.from_csv(measured.output)
        return measured

    def measure(self, engine, query):
        shutil.rmtree(self.out, ignore_errors=True)
        os.makedirs(self.out)
        sql = query.texts[engine].replace("{OUT}", self.out)
        measured = self.winnow(query, sql) if engine == "winnow" else peer(self.args, engine, self.tables, sql)
        if query.check and not measured.error:
            written = peer(self.args, "duckdb", self.tables, query.check.replace("{OUT}", self.out), limit=300)
            measured.rows, measured.error = written.rows, written.error
        return measured

    def best_runs(self, query):
        """Returns the fastest run of each engine, or its first failure."""
        best = {}
        for engine in list(query.texts) * self.args.rounds:
            if engine not in best or not best[engine].error:
                measured = self.measure(engine, query)
                if engine not in best or measured.error or measured.cpu < best[engine].cpu:
                    best[engine] = measured
        return best


def compare_peers(bench, queries):
    """Prints a row for each query, and returns whether winnow ran them all with the same results as a peer."""
    timing.print_header("query", "winnow, CPU s / MB", "peers, CPU s / MB", "ratio", "result")
    ratios, wrong = {}, 0
    for name, query in queries.items():
        runs = bench.best_runs(query)
        ours = runs.pop("winnow")
        cpu = max(ours.cpu - bench.startup, 0.005)
        notes = {engine: r.error or ("" if ours.error else query.mismatch(ours, r)) for engine, r in runs.items()}
        finished = [r for r in runs.values() if not r.error]
        agreeing = [r for engine, r in runs.items() if not ours.error and not notes[engine]]
        # A peer with a different result counts only if none agrees, and one that reached the limit only if none finished.
        counted = agreeing or finished or [r for r in runs.values() if r.error == timing.TIME_LIMIT]
        if counted and ours.error in ("", timing.TIME_LIMIT):
            ratios[name] = min(r.cpu for r in counted) / cpu
        right = not ours.error and bool(agreeing or not finished)
        wrong += not right
        result = f"FAILED: {ours.error}" if ours.error else "equal" if agreeing else "DIFFERENT" if finished else "no peer finished"
        peers = ", ".join(f"{engine} {r.cpu:.2f} / {r.peak_mb}" for engine, r in runs.items())
        timing.print_row(name, f"{cpu:.2f} / {ours.peak_mb}", peers, ratios.get(name, "–"), result)
        for engine, note in notes.items():
            if note:
                print(f"{name}, {engine}: {note}", file=sys.stderr)
    timing.print_summary("CPU time", ratios, len(queries))
    return not wrong


def compare(args, tables, queries):
    this = Bench(args, args.binary, f"{args.scratch}/this", tables, args.profiles)
    if not args.against:
        return compare_peers(this, queries)
    other = Bench(args, args.against, f"{args.scratch}/other", tables)
    return timing.compare_builds(
        queries,
        lambda name: this.measure("winnow", queries[name]),
        lambda name: other.measure("winnow", queries[name]),
        args.rounds,
        lambda name, ours, theirs: queries[name].mismatch(ours, theirs),
    )


def read_queries():
    """Returns our own queries, and those adapted from ClickBench if the external data has them."""
    queries = queryfile.read(workload.HERE / "queries/wide.sql")
    root = os.environ.get("WINNOW_EXTERNAL_DATA")
    if root and (adapted := Path(root, "bench/wide/open.sql")).exists():
        return {name: query for name, query in queryfile.read(adapted).items() if name.startswith("click_")} | queries
    print("left out: the queries adapted from ClickBench, $WINNOW_EXTERNAL_DATA/bench/wide/open.sql", file=sys.stderr)
    return queries


def run(args):
    all_queries, days = read_queries(), args.days or 3
    queries = {name: all_queries[name] for name in workload.select(all_queries, args.only)}
    words = set(re.findall(r"\w+", " ".join(query.texts["winnow"] for query in queries.values())))
    for prefix, source in (("weblogs_", "weblogs"), ("hits_", "hits"), ("tweet_", "tweets")):  # A derived table needs its source.
        if any(word.startswith(prefix) for word in words):
            words.add(source)
    derived = f"{args.derived or args.data + '/derived'}/{days}"
    tables = {name: t for name, t in wide_tables.describe(args.data, derived).items() if name in words}
    wide_tables.derive(args.data, derived, days, tables, lambda source, sql: duckdb(args, {source: tables[source]}, sql))
    return compare(args, tables, queries)


def parquet_tables(args: Namespace, schemas: tpc_warm.Schemas) -> dict[str, object]:
    """Has DuckDB write the text tables of TPC-H or TPC-DS as Parquet, once."""
    tables = {}
    for name, columns in schemas.items():
        file = Path(args.data, "parquet", name, "0.parquet")
        tables[name] = wide_tables.table(str(file.parent), columns, "parquet")
        if not file.exists():
            file.parent.mkdir(parents=True, exist_ok=True)
            duckdb(args, {"t": wide_tables.table(f"{args.data}/data/{name}", columns, "|")}, f"copy (from t) to '{file}' (format parquet)")
    return tables


def run_tpc(args):
    """Measures TPC-H or TPC-DS over Parquet files or cached columns, which shows the operators without the text reader."""
    bodies = re.findall(r"(?s)create external table (\w+) \(\n(.*?)\)\nrow", Path(args.data, "ddl.sql").read_text())
    schemas = {name: re.findall(r"`(\w+)` (\S+?),?$", body, re.MULTILINE) for name, body in bodies}
    queries = {}
    for name in workload.select(sorted(path.stem for path in Path(args.data).glob("queries/q*.sql")), args.only):
        sql = Path(args.data, f"queries/{name}.sql").read_text().strip().rstrip(";")
        # AT, an alias in one query of TPC-DS, is a keyword in DuckDB 2.
        texts = {"winnow": sql, "duckdb": sql.replace("`", '"').replace(") AT,", ") at_,")}
        queries[name] = queryfile.Query(name, {"tolerance": "1e-4"}, texts)
    if args.warm:
        return tpc_warm.compare(args, schemas, queries)
    return compare(args, parquet_tables(args, schemas), queries)
