"""Measures one query of the wide suite in one peer. It reads the job as JSON and prints the CPU seconds and the rows."""

import bz2
import glob
import json
import os
import re
import sys
import time
from pathlib import Path

import tables


def duckdb_source(t):
    def kind(k):
        return "varchar" if k.startswith("map") else re.sub(r"array<(struct<\w+:\w+>)>", r"\1[]", k).replace("<", "(").replace(">", ")").replace(":", " ")

    columns = "columns=" + str({c: kind(k) for c, k in t["columns"]})
    parts = "hive_partitioning=true, hive_types={" + ", ".join(f"'{p}': varchar" for p in t["parts"]) + "}" if t["parts"] else "hive_partitioning=false"

    def text(delim, quote, cols):
        return f"read_csv('{t['files']}', auto_detect=false, header=false, delim='{delim}', quote='{quote}', escape='{quote}', new_line='\\n', nullstr='\\N', {parts}, {cols})"

    if t["form"] == "parquet":
        return f"select * from read_parquet('{t['files']}')"
    if t["form"] == "json":
        return f"select * from read_json('{t['files']}', format='newline_delimited', auto_detect=false, {parts}, {columns})"
    if t["form"] == "regex":
        return f"select unnest(regexp_extract(line, '{tables.NGINX}', {[c for c, _ in t['columns']]})), {', '.join(t['parts'])} from " + text(
            "\x01", "", "columns={'line': 'varchar'}"
        )
    return "select * from " + text({"csv": ",", "lines": "\x01"}.get(t["form"], t["form"]), '"' if t["form"] == "csv" else "", columns)


def open_duckdb(used, sql, job):
    import duckdb

    con = duckdb.connect(
        config={
            "autoinstall_known_extensions": False,
            "threads": 2,
            "preserve_insertion_order": False,
            "memory_limit": job["memory"] or "4GB",
            "temp_directory": job["spill"],
        }
    )
    con.execute("set enable_progress_bar=false; set timezone='UTC'; set default_null_order='postgres'")
    for name, t in used.items():
        con.execute(f"create view {name} as {duckdb_source(t)}")
    return lambda: con.execute(sql).fetchall()


def open_chdb(used, sql, job):
    import chdb

    con, views = chdb.connect(":memory:"), []
    kinds = {"int": "Int32", "bigint": "Int64", "double": "Float64", "timestamp": "DateTime64(3)", "date": "Date"}

    def quoted(s):
        return "'" + s.replace("\\", "\\\\").replace("'", "\\'") + "'"

    for name, t in used.items():  # chDB parses every column, so unused ones are declared as strings.

        def kind(c, k):
            k = kinds.get(k, "String")
            return "String" if not re.search(rf"\b{c}\b", sql) else f"Nullable({k})" if c in ("user_id", "referrer") else k

        structure = ", ".join([f"`{c}` {kind(c, k)}" for c, k in t["columns"]] + [f"{p} String" for p in t["parts"]])
        form = {"parquet": "Parquet", "csv": "CSV", "lines": "LineAsString", "\t": "TSV", "regex": "LineAsString"}[t["form"]]
        if t["form"] == "regex":
            groups = ", ".join(f"m[{i}] as `{c}`" for i, (c, _) in enumerate(t["columns"], 1))
            views.append(
                f"{name} as (select {groups} from (select extractGroups(line, {quoted(tables.NGINX)}) as m from file('{t['files']}', '{form}', 'line String')))"
            )
        else:
            views.append(f"{name} as (select * from file('{t['files']}', '{form}'" + ("" if form == "Parquet" else ", " + quoted(structure)) + "))")
    sql = (
        f"with {', '.join(views)} select * from ({sql}) settings max_threads=2, use_hive_partitioning=1, use_cache_for_count_from_files=0, join_use_nulls=1, "
        "input_format_tsv_detect_header=0, input_format_csv_detect_header=0, session_timezone='UTC'"
    )
    con.query("select 1")
    return lambda: json.loads(con.query(sql, "JSONCompact").bytes())["data"]


def open_polars(used, sql, job):
    import polars as pl

    kinds = {"int": pl.Int32, "bigint": pl.Int64, "double": pl.Float64, "timestamp": pl.Datetime("us"), "date": pl.Date}

    def scan(t):
        if t["form"] == "parquet":
            return pl.scan_parquet(t["files"])
        if t["form"] == "lines":
            return pl.scan_lines(sorted(glob.glob(t["files"])), name="line")
        sources = [bz2.decompress(Path(p).read_bytes()) if p.endswith(".bz2") else p for p in sorted(glob.glob(t["files"]))]  # No peer reads bzip2 itself.
        return pl.scan_csv(
            sources,
            has_header=False,
            separator="," if t["form"] == "csv" else t["form"],
            quote_char='"' if t["form"] == "csv" else None,
            null_values="\\N",
            empty_string_is_null=False,
            schema={c: pl.Float64 if k.startswith("decimal") else kinds.get(k, pl.String) for c, k in t["columns"]},
        )

    return lambda: pl.SQLContext({n: scan(t) for n, t in used.items()}).execute(sql).collect(engine="streaming").rows()


def main():
    job = json.load(sys.stdin)
    os.environ["POLARS_MAX_THREADS"] = "2"
    run = {"duckdb": open_duckdb, "chdb": open_chdb, "polars": open_polars}[job["engine"]](job["tables"], job["sql"], job)
    if job["warm"]:
        run()
    begin = time.process_time()
    rows = run()
    cpu = time.process_time() - begin
    print(json.dumps({"cpu": cpu, "rows": [[None if v is None else str(v) for v in row] for row in rows]}), flush=True)
    os._exit(0)  # The engines need not shut down.


if __name__ == "__main__":
    main()
