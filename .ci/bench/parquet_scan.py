"""The table about Parquet files that winnow has written: the CPU time of two queries in winnow and in DuckDB."""

import sys

import timing
import wide
import wide_tables
import workload

COPY = ["create database copies", "use copies", "create table weblogs stored as parquet as select * from default.weblogs"]


def run(args):
    warehouse = f"{args.scratch}/warehouse"
    workload.create_tables(args.binary, warehouse, args.data, "plain")
    tables = {"weblogs": wide_tables.table(f"{warehouse}/copies.db/weblogs", [], "parquet", pattern="*.parquet")}
    with timing.Shell.winnow(args.binary, warehouse) as shell:
        for sql in COPY:
            if error := shell.query(sql).error:
                sys.exit(f"{sql}: {error}")
        timing.print_header("query", "winnow, CPU ms", "DuckDB, CPU ms", "ratio")
        for name in workload.select(["q02", "q04"], args.only):
            sql, ours, theirs = workload.query(name), [], []
            for _ in range(args.rounds):
                ours.append(shell.query(sql))
                theirs.append(wide.peer(args, "duckdb", tables, sql, warm=True))
                if wrong := ours[-1].error or theirs[-1].error or workload.row_mismatch(ours[-1].rows, theirs[-1].rows, 0):
                    sys.exit(f"{name}: {wrong}")
            here, there = timing.median(ours), timing.median(theirs)
            timing.print_row(workload.TITLES[name], round(1000 * here), round(1000 * there), here / there)
    return True
