"""DataFusion as a peer of shape_peer.py, for JSON and delimited text."""

import glob
from collections.abc import Callable

import datafusion  # type: ignore[import-not-found]
from shape_columns import Types, listed
from shape_peer import Job
from shape_tables import JSON_FORMS, Table

TYPES = Types[str](scalar=str, struct=lambda fields: f"struct<{listed('`{}` {}', fields)}>", array="array<{}>".format)


def ddl(name: str, table: Table, sql: str) -> str:
    if table.form in JSON_FORMS:
        reader, options = "json", {"newline_delimited": str(table.form != "array")}
    else:
        reader, options = "csv", {"has_header": str(table.header), "delimiter": table.form}
    if glob.glob(table.files + ".gz"):
        options["compression"] = "gzip"
    pairs = listed("'format.{}' '{}'", options | table.peer_options.get("datafusion", {}))
    columns = listed("`{}` {}", TYPES.of(table.columns_for_peer(sql)))
    return f"create external table {name} ({columns}) stored as {reader} location '{table.folder}/' options ({pairs})"


def prepare(job: Job) -> Callable[[], object]:
    settings = {
        "datafusion.execution.target_partitions": str(job.threads),
        "datafusion.optimizer.repartition_file_scans": "false",  # It would split indented JSON at a line break.
        "datafusion.sql_parser.enable_ident_normalization": "false",
    }
    context = datafusion.SessionContext(datafusion.SessionConfig(settings))
    context.sql("select 1").to_pylist()  # The first result loads more modules.
    for name, table in job.tables.items():
        context.sql(ddl(name, table, job.text))
    return lambda: [row.values() for row in context.sql(job.text).to_pylist()]
