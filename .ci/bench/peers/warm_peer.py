"""DuckDB as the peer on its own tables. Like winnow sql --stdio-json, it answers each line of JSON with one.

A response has the CPU time of the statement, without that of converting its rows to Python's values.
"""

import json
import sys
import time

import duckdb


def main() -> None:
    connection = duckdb.connect(config={"autoinstall_known_extensions": False})
    connection.execute("set enable_progress_bar=false; set default_null_order='postgres'")
    for line in sys.stdin:
        begin = time.process_time()
        try:
            result = connection.execute(json.loads(line)["sql"]).to_arrow_table()
        except duckdb.Error as error:
            print(json.dumps({"error": " ".join(str(error).split())}), flush=True)
            continue
        cpu = time.process_time() - begin
        rows = list(zip(*(column.to_pylist() for column in result.columns), strict=True))
        print(json.dumps({"cpu": cpu, "rows": rows}, default=str), flush=True)


if __name__ == "__main__":
    main()
