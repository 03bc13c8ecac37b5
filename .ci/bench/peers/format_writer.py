"""Writes the tables of TPC-H in the formats that formats.py compares.

usage: format_writer.py DATA OUT

DATA is a folder of tpc.py. OUT/FORM.sql declares the tables of each form.
"""

import re
import sys
from pathlib import Path

import pyarrow as pa
from pyarrow import csv, orc
from pyiceberg.catalog.memory import InMemoryCatalog

TYPES = {
    "int": pa.int32(),
    "bigint": pa.int64(),
    "string": pa.string(),
    "date": pa.date32(),
    "decimal(15,2)": pa.decimal128(15, 2),
}
CLAUSES = {
    "orc": "stored as orc location '{}'",
    "orc_plain": "stored as orc location '{}'",
    "iceberg": "location '{}' tblproperties ('table_type'='ICEBERG')",
    "parquet": "stored as parquet location '{}'",
}


def read(folder: Path, columns: str) -> pa.Table:
    types = {name: TYPES[kind] for name, kind in re.findall(r"`(\w+)` (\S+?),?$", columns, re.MULTILINE)}
    options = (
        csv.ReadOptions(column_names=list(types)),
        csv.ParseOptions(delimiter="|", quote_char=False),
        csv.ConvertOptions(column_types=types),
    )
    return pa.concat_tables(csv.read_csv(file, *options) for file in sorted(folder.iterdir()))


def write(rows: pa.Table, out: Path, name: str) -> None:
    folders = {form: out / form / name for form in CLAUSES}
    for folder in folders.values():
        folder.mkdir(parents=True)
    # Hive's threshold for dictionaries. pyarrow by default writes none, and does not compress.
    orc.write_table(rows, folders["orc"] / "0.orc", compression="snappy", dictionary_key_size_threshold=0.8)
    orc.write_table(rows, folders["orc_plain"] / "0.orc")
    catalog = InMemoryCatalog("bench", warehouse=out.as_uri())
    catalog.create_namespace("tpch")
    properties = {"write.parquet.compression-codec": "snappy"}
    catalog.create_table(f"tpch.{name}", rows.schema, folders["iceberg"].as_uri(), properties=properties).append(rows)
    for file in folders["iceberg"].rglob("*.parquet"):
        (folders["parquet"] / file.name).hardlink_to(file)


def main() -> None:
    data, out = map(Path, sys.argv[1:])
    tables = re.findall(r"(?s)create external table (\w+) \(\n(.*?)\)\nrow", (data / "ddl.sql").read_text())
    for name, columns in tables:
        write(read(data / "data" / name, columns), out, name)
    for form, clause in CLAUSES.items():
        with (out / f"{form}.sql").open("w") as ddl:
            for name, columns in tables:
                print(f"create external table {name} ({columns}) {clause.format(out / form / name)};", file=ddl)


if __name__ == "__main__":
    main()
