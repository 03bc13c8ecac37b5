"""Measures one query over S3 in one peer. It reads the job as JSON and prints the seconds and the rows.

The function of each peer connects and returns a function that runs the query. Only that second function is measured.
"""

import json
import os
import sys
import time
from types import SimpleNamespace


def pairs(columns: str) -> list[list[str]]:
    return [column.split() for column in columns.split(", ")]


def polars(case, url, columns):
    import polars as pl

    login = {"aws_endpoint_url": url, "aws_allow_http": "true", "aws_region": "us-east-1", "aws_access_key_id": "x", "aws_secret_access_key": "x"}

    def scan():
        if case.parquet:
            return pl.scan_parquet(f"s3://{case.bucket}/", storage_options=login, hive_partitioning=False)
        return pl.scan_csv(
            f"s3://{case.bucket}/",
            has_header=False,
            separator="\t",
            quote_char=None,
            storage_options=login,
            schema={name: pl.Int32 if kind == "int" else pl.String for name, kind in pairs(columns)},
        )

    return lambda: pl.SQLContext(t=scan()).execute(case.sql).collect(engine="streaming").rows()


def chdb(case, url, columns):
    import chdb

    con = chdb.connect(":memory:")
    form = "Parquet" if case.parquet else "TSV"
    t = f"s3('{url}/{case.bucket}/**', 'x', 'x', '{form}', '{columns.replace('string', 'String')}')"
    settings = f" settings max_threads = {case.threads}, input_format_tsv_detect_header = 0, use_hive_partitioning = 0"
    return lambda: json.loads(con.query(case.sql.replace("from t", "from " + t) + settings, "JSONCompact").bytes())["data"]


def duckdb(case, url, columns):
    import duckdb

    con = duckdb.connect()
    con.execute(f"set extension_directory = '{os.path.dirname(os.path.dirname(duckdb.__file__))}/duckdb_ext/extensions'; load httpfs")
    con.execute("set s3_use_ssl = false; set s3_url_style = 'path'; set s3_access_key_id = 'x'; set s3_secret_access_key = 'x'")
    con.execute(f"set s3_endpoint = '{url[7:]}'; set threads = {case.threads}; set preserve_insertion_order = false")
    t = (
        f"read_csv('s3://{case.bucket}/**', auto_detect = false, delim = '\t', quote = '', escape = '', new_line = '\\n', "
        f"hive_partitioning = false, compression = '{'gzip' if case.gz else 'none'}', columns = {dict(pairs(columns))})"
    )
    if case.parquet:
        t = f"read_parquet('s3://{case.bucket}/**', hive_partitioning = false)"
    return lambda: con.execute(case.sql.replace("from t", "from " + t)).fetchall()


def datafusion(case, url, columns):
    import datafusion
    from datafusion.object_store import AmazonS3

    context = datafusion.SessionContext(datafusion.SessionConfig().with_target_partitions(case.threads))
    store = AmazonS3(bucket_name=case.bucket, region="us-east-1", access_key_id="x", secret_access_key="x", endpoint=url, allow_http=True)
    context.register_object_store("s3://", store, None)
    options = (
        "options ('format.has_header' 'false', 'format.delimiter' '\t', 'format.quote' '\x02', "
        f"'format.compression' '{'gzip' if case.gz else 'uncompressed'}')"
    )
    form = "parquet" if case.parquet else "csv " + options

    def query():
        context.sql(f"create external table t ({columns}) stored as {form} location 's3://{case.bucket}/'")
        return [tuple(row.values()) for row in context.sql(case.sql).to_pylist()]

    return query


PEERS = {"polars": polars, "chdb": chdb, "duckdb": duckdb, "datafusion": datafusion}


def main():
    job = json.load(sys.stdin)
    os.environ["POLARS_MAX_THREADS"] = "16"  # Polars is slower with 2 and 4.
    query = PEERS[job["engine"]](SimpleNamespace(**job["case"]), job["url"], job["columns"])
    wall, cpu = time.perf_counter(), time.process_time()
    rows = query()
    print(json.dumps({"wall": time.perf_counter() - wall, "cpu": time.process_time() - cpu, "rows": rows}))


if __name__ == "__main__":
    main()
