"""Measures one query of the suites shapes, services, real and analysts in one peer. The job and the result are JSON.

A peer is a module shape_ENGINE.py. Its function prepare returns a function that runs the query, which alone is timed.
The engines duckdb-text and chdb-text read JSON records as text and parse them with a function, which can be faster.
"""

import importlib
import json
import os
import sys
import time
from dataclasses import dataclass

from shape_tables import Table


@dataclass
class Job:
    engine: str
    text: str
    tables: dict[str, Table]
    threads: int
    spill: str


def main() -> None:
    fields = json.load(sys.stdin)
    tables = {name: Table(**table) for name, table in fields.pop("tables").items()}
    job = Job(**fields, tables=tables)
    os.environ["POLARS_MAX_THREADS"] = str(job.threads)  # Polars reads it on import.
    run = importlib.import_module(f"shape_{job.engine.removesuffix('-text')}").prepare(job)
    cpu, wall = time.process_time(), time.perf_counter()
    rows = run()
    cpu, wall = time.process_time() - cpu, time.perf_counter() - wall
    rows = [[None if value is None else str(value) for value in row] for row in rows]
    print(json.dumps({"cpu": cpu, "wall": wall, "rows": rows}), flush=True)
    os._exit(0)  # The engines need not shut down.


if __name__ == "__main__":
    main()
