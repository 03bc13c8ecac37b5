"""DuckDB as a peer of shape_peer.py."""

import json
from collections.abc import Callable

import duckdb
from shape_columns import Types, listed
from shape_peer import Job
from shape_tables import Table

TYPES = Types[str](scalar=str, struct=lambda fields: "struct(" + listed('"{}" {}', fields) + ")", array="{}[]".format)


def view(table: Table, sql: str) -> str:
    columns = table.columns_for_peer(sql)
    types = TYPES.of({"Records": [columns]} if table.form == "records" else columns)
    # For long lists, such as CloudTrail's records and WAF's headers, from_json is ten times as fast as read_json.
    documents = f"(select from_json(json, '{json.dumps(types)}') j from read_ndjson_objects('{table.files}'))"
    if table.form == "records":
        return f"select r.* from (select unnest(j.Records) r from {documents})"
    if table.form == "json" and "headers" in sql:
        return f"select j.* from {documents}"
    source = f"'{table.files}', auto_detect=false, columns={types}"
    if table.form == "json":
        return f"from read_json({source}, format='newline_delimited')"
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
        connection.execute(f"create view {name} as {view(table, job.text)}")
    return lambda: connection.execute(job.text).fetchall()
