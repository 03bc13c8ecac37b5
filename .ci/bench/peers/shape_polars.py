"""Polars as a peer of shape_peer.py.

A query is SQL, or a Python expression over the tables, pl, c (which is pl.col), top and xpath.
"""

import glob
from collections.abc import Callable
from xml.etree import ElementTree

import polars as pl
import shape_codecs
from shape_columns import Types
from shape_peer import Job
from shape_tables import Table

SCALARS = {"int": pl.Int32, "bigint": pl.Int64, "double": pl.Float64, "string": pl.String, "json": pl.String}
TYPES = Types(scalar=lambda kind: SCALARS[kind], struct=pl.Struct, array=pl.List)


def scan(table: Table, schema: dict[str, pl.DataType]) -> pl.LazyFrame:
    files = [shape_codecs.source(path) for path in sorted(glob.glob(table.files))]
    if table.form == "lines":
        return pl.scan_lines(files, name="line")
    if table.form == "json":
        return pl.scan_ndjson(files, schema=schema)
    if table.form in ("array", "document"):
        return pl.concat([pl.read_json(file, schema=schema) for file in files]).lazy()
    if table.form == "records":
        documents = pl.scan_ndjson(files, schema={"Records": pl.List(pl.Struct(schema))})
        return documents.explode("Records").unnest("Records")
    return pl.scan_csv(
        files,
        has_header=False,
        skip_rows=int(table.header),
        separator=table.form,
        quote_char=table.quote or None,
        schema=schema,
        **table.peer_options.get("polars", {}),
    )


def top(frame: pl.LazyFrame, *keys: pl.Expr) -> pl.LazyFrame:
    """Returns the 20 most frequent combinations of keys with their counts."""
    named = {f"k{i}": key for i, key in enumerate(keys)}
    counts = frame.select(**named).drop_nulls().group_by(*named).len()
    return counts.sort("len", *named, descending=[True] + [False] * len(keys)).head(20)


def xpath(*paths: str) -> pl.Expr:
    """Extracts the fields x0, x1, … from each line. No peer reads XML, so their users call Python's parser."""
    schema = {f"x{i}": pl.String for i in range(len(paths))}

    def values(line: str) -> list[str | None]:
        element = ElementTree.fromstring(line)
        return [element.get(path[1:]) if path[0] == "@" else element.findtext(path) for path in paths]

    def parse(lines: pl.Series) -> pl.Series:
        return pl.DataFrame([values(line) for line in lines], schema, orient="row").to_struct()

    return pl.col.line.map_batches(parse, pl.Struct(schema))


def prepare(job: Job) -> Callable[[], object]:
    schemas = {name: TYPES.of(table.columns_for_peer(job.text)) for name, table in job.tables.items()}

    def run() -> object:
        frames = {name: scan(table, schemas[name]) for name, table in job.tables.items()}
        if job.text.startswith(("select", "with")):
            plan = pl.SQLContext(frames).execute(job.text)
        else:
            plan = eval(f"({job.text}\n)", {"pl": pl, "c": pl.col, "top": top, "xpath": xpath, **frames})
        return [] if plan is None else plan.collect(engine="streaming").rows()

    return run
