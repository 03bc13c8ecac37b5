"""DuckDB as a peer of shape_peer.py."""

import json
from collections.abc import Callable

import duckdb
from shape_columns import Types, listed
from shape_peer import Job
from shape_tables import Table

TYPES = Types[str](scalar=str, struct=lambda fields: "struct(" + listed('"{}" {}', fields) + ")", array="{}[]".format)
JSON_FORMATS = {"json": "newline_delimited", "array": "array", "document": "unstructured"}


def view(table: Table, sql: str, as_text: bool) -> str:
    columns = table.columns_for_peer(sql)
    types = TYPES.of({"Records": [columns]} if table.form == "records" else columns)
    # For long lists, such as CloudTrail's records and WAF's headers, from_json is ten times as fast as read_json.
    objects = f"read_json_objects('{table.files}', format='{JSON_FORMATS.get(table.form, 'newline_delimited')}')"
    documents = f"(select from_json(json, '{json.dumps(types)}') j from {objects})"
    if table.form == "records":
        return f"select r.* from (select unnest(j.Records) r from {documents})"
    if as_text or (table.form == "json" and "headers" in sql):
        return f"select j.* from {documents}"
    source = f"'{table.files}', auto_detect=false, columns={types}"
    if table.form in JSON_FORMATS:
        return f"from read_json({source}, format='{JSON_FORMATS[table.form]}')"
    delimiter = "\x04" if table.form == "lines" else table.form
    options = {"delim": delimiter, "quote": table.quote, "escape": table.quote, "new_line": "\\n"}
    arguments = listed("{}='{}'", options | table.peer_options.get("duckdb", {}))
    return f"from read_csv({source}, header={table.header}, {arguments})"


def prepare(job: Job) -> Callable[[], object]:
    config = {
        "autoinstall_known_extensions": False,
        "threads": job.threads,
        "preserve_insertion_order": False,
        "temp_directory": job.spill,
    }
    connection = duckdb.connect(config=config)
    connection.execute("set enable_progress_bar=false; set timezone='UTC'")
    for name, table in job.tables.items():
        connection.execute(f"create view {name} as {view(table, job.text, job.engine.endswith('-text'))}")
    return lambda: connection.execute(job.text).fetchall()
