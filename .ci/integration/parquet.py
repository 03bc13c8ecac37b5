#!/usr/bin/env python3
"""Checks that Parquet files keep their values between winnow, DuckDB and Polars.

usage: parquet.py WINNOW [FOLDER]

DuckDB and Polars write tables with all types, in several encodings and compressions. winnow reads each and writes it again, and DuckDB
compares the copy with the original. The files go to FOLDER, or to a temporary one. It needs the packages duckdb and polars.
"""

import subprocess
import sys
import tempfile
from pathlib import Path

import duckdb
import polars as pl

ROWS = 5000
TYPES = """
  i::int as id, i % 2 = 0 as truth, (i % 100)::tinyint as tiny, i::smallint as small, (i * 1000000007)::bigint as big,
  (i % 256)::utinyint as utiny, i::usmallint as usmall, i::uinteger as uint, i::ubigint + 9223372036854775808 as ubig,
  (i / 7)::float as single, i / 7.0::double as twice,
  (i * 1.25)::decimal(9,2) as dec9, (i * 12345.678)::decimal(18,3) as dec18, (i * -1234567890123.4567)::decimal(38,4) as dec38,
  case when i % 3 = 0 then null else 'text ' || (i % 17) || ' ä' end as words, repeat('x', (i % 50)::int) as lengths,
  '\\x00\\xff'::blob as bytes, date '1900-01-01' + i::int * 20 as day, now_at as at, now_at::timestamptz as point,
  now_at::timestamp_ns as nanos, now_at::timestamp_ms as millis, now_at::timestamp_s as seconds, now_at::time as clock, md5(i::text)::uuid as unique_id,
  case when i % 5 = 0 then null when i % 5 = 1 then [] else [i, null, i + 1] end as items,
  [['a', null], [], null, [i::varchar]] as lists, map {'a': i, 'b': null} as pairs,
  {'x': i, 'y': {'z': 'q' || i, 'w': [i]}} as parts, case when i % 4 = 0 then null else {'x': i, 'y': null::int} end as some_parts,
  [{'k': i, 'v': map {i: [i]}}] as deep, null::int as nothing
"""
FILES = {
    "snappy": "codec snappy",
    "zstd": "codec zstd, row_group_size 2048",
    "second": "codec gzip, parquet_version v2",
    "brotli": "codec brotli",
    "plain": "codec uncompressed",
}


def winnow(binary: str, home: Path, statement: str) -> str:
    """Returns what a statement prints, which must succeed."""
    done = subprocess.run([binary, "sql", "-e", statement], cwd=home, capture_output=True, text=True, timeout=60, check=False)
    if done.returncode != 0:
        raise SystemExit(f"{statement}\n{done.stdout}{done.stderr}")
    return done.stdout


def differences(db: duckdb.DuckDBPyConnection, one: str, other: str) -> list[str]:
    """Returns the columns of two files that do not have equal values in equal rows."""
    columns = [str(row[0]) for row in db.execute(f"describe select * from '{one}'").fetchall()]
    back = [str(row[0]) for row in db.execute(f"describe select * from '{other}'").fetchall()]
    if columns != back:
        return [f"columns {back}"]
    out = []
    for c in columns:
        query = f"select count(*), count(*) filter (a.{c} is distinct from b.{c}) from '{one}' a full join '{other}' b on a.id = b.id"
        if db.execute(query).fetchone() != (ROWS, 0):
            out.append(c)
    return out


def main() -> int:
    """Makes the files and compares them."""
    binary = str(Path(sys.argv[1]).resolve())
    home = Path(sys.argv[2] if len(sys.argv) > 2 else tempfile.mkdtemp(prefix="parquet-")).resolve()
    home.mkdir(parents=True, exist_ok=True)
    db = duckdb.connect()
    db.execute("set timezone = 'UTC'")
    db.execute(
        f"create table t as select {TYPES} from (select i, timestamp '1969-12-30 00:00:00.123456' + interval (i) minute as now_at from range({ROWS}) r(i))"
    )
    for name, options in FILES.items():
        db.execute(f"copy t to '{home}/{name}.parquet' (format parquet, {options})")
    frame = pl.read_parquet(home / "snappy.parquet").drop("pairs", "deep", "clock", "unique_id")  # maps it does not know, and what becomes text
    frame.write_parquet(home / "polars.parquet", row_group_size=1500)
    failed = 0
    for name in [*FILES, "polars"]:
        table = home / "warehouse" / name
        winnow(binary, home, f"create table {name} stored as parquet as select * from '{home}/{name}.parquet'")
        wrong = differences(db, f"{home}/{name}.parquet", f"{table}/*.parquet")
        print(f"{name}: {'differs in ' + ', '.join(wrong) if wrong else 'equal'}")
        failed += len(wrong)
    back = pl.read_parquet(home / "warehouse" / "polars" / "*.parquet").sort("id")
    for column in frame.columns:
        if not back[column].cast(frame[column].dtype, strict=False).equals(frame[column]):
            print(f"Polars reads other values in {column}")
            failed += 1
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
