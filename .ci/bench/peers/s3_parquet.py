"""Writes the Parquet files of a case of the table s3 with Polars. It reads the job as JSON. Each block is a row group."""

import json
import sys
from pathlib import Path

import polars as pl
from s3_peer import pairs


def main() -> None:
    job = json.load(sys.stdin)
    schema = {name: pl.Int32 if kind == "int" else pl.String for name, kind in pairs(job["columns"])}
    block = pl.read_csv(job["text"].encode(), has_header=False, separator="\t", schema=schema)
    blocks = job["case"]["blocks"]
    for hour in range(job["case"]["files"]):
        path = Path(job["folder"], f"day=2024-03-{hour // 24 + 1:02}/hour={hour % 24:02}/part-0.parquet")
        path.parent.mkdir(parents=True, exist_ok=True)
        rows = pl.concat(block.with_columns(n=pl.lit(n, pl.Int32)) for n in range(hour * blocks, (hour + 1) * blocks))
        rows.write_parquet(path, compression="snappy", row_group_size=len(block))


if __name__ == "__main__":
    main()
