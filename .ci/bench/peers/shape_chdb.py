"""chDB as a peer of shape_peer.py."""

import json
from collections.abc import Callable

import chdb
from shape_columns import Columns, Types, is_named, listed
from shape_peer import Job
from shape_tables import JSON_FORMS, Table, quoted

SCALARS = {"int": "Int32", "bigint": "Int64", "double": "Float64", "string": "String", "json": "String"}
TYPES = Types[str](
    scalar=lambda kind: SCALARS[kind],
    struct=lambda fields: f"Tuple({listed('`{}` {}', fields)})",
    array="Array({})".format,
)
# The other forms are CSV.
FORMATS = dict.fromkeys([*JSON_FORMS, "records"], "JSONEachRow") | {"lines": "LineAsString", "\t": "TSV"}
SETTINGS = {
    "input_format_csv_detect_header": "0",
    "input_format_csv_allow_whitespace_or_tab_as_delimiter": "1",
    "output_format_parquet_compression_method": "snappy",
    "prefer_column_name_to_alias": "1",
    "session_timezone": "UTC",
}


def source(table: Table, columns: Columns) -> str:
    reader = FORMATS.get(table.form, "CSV") + ("WithNames" if table.header else "")
    return f"file('{table.files}', {reader}, {quoted(listed('`{}` {}', TYPES.of(columns)))})"


def view(table: Table, sql: str, as_text: bool) -> str:
    columns = table.columns_for_peer(sql)
    if as_text:  # JSONExtract uses simdjson.
        reader = "LineAsString" if table.form == "json" else "JSONAsString"
        record = f"JSONExtract(j, {quoted(TYPES.struct(TYPES.of(columns)))})"
        fields = ", ".join(f"tupleElement(r, '{name}') as `{name}`" for name in columns)
        return f"select {fields} from (select {record} as r from file('{table.files}', {reader}, 'j String'))"
    if table.form == "records":
        fields = ", ".join(f"r.{name} as {name}" for name in columns)
        return f"select {fields} from {source(table, {'Records': [columns]})} array join Records as r"
    if table.header:  # With a header, chDB can skip columns.
        columns = {title: columns[name] for name, title in table.titles().items() if is_named(name, sql)}
    return f"select * from {source(table, columns)}"


def prepare(job: Job) -> Callable[[], object]:
    settings = SETTINGS | {"max_threads": str(job.threads), "max_parsing_threads": str(job.threads)}
    for table in job.tables.values():
        settings |= table.peer_options.get("chdb", {})
        if table.form not in FORMATS:
            settings["format_csv_delimiter"] = table.form
    connection = chdb.connect(":memory:")
    connection.query("set " + listed("{}='{}'", settings))
    for name, table in job.tables.items():
        connection.query(f"create view {name} as {view(table, job.text, job.engine.endswith('-text'))}")
    return lambda: json.loads(connection.query(job.text, "JSONCompact").bytes() or '{"data": []}')["data"]
