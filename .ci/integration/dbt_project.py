#!/usr/bin/env python3
"""Builds dbt-project twice with dbt's Trino adapter, with new rows in between, and checks the rows of each model.

usage: dbt_project.py WINNOW DBT

DBT is the command of an installed dbt-core with dbt-trino.
"""

import os
import shutil
import subprocess
import sys
import urllib.request
from pathlib import Path

from support.serving import Server

# The rows of default.requests that come before each run.
REQUESTS = [
    "(200, 1, 'mon'), (500, 1, 'mon'), (200, 1, 'tue')",
    "(200, 1, 'tue'), (500, 2, 'tue'), (200, 1, 'wed')",
]
# Each query with its rows after the first and after the second run.
ANSWERS = {
    "select status, weight, since from marts.statuses order by 1": ["200,0.25,2024-01-01 500,1.50,2024-01-02"] * 2,
    "select weight from marts.meanings order by meaning": ["1.50 0.50", "3.00 1.00"],
    "select hits from marts.total": ["3", "6"],
    "select day, hits from marts.overwritten order by 1": ["mon,2 tue,1", "mon,2 tue,3 wed,1"],
    "select day, hour, hits from marts.deleted order by 1, 2": ["mon,1,2 tue,1,1", "mon,1,2 tue,1,2 tue,2,1 wed,1,1"],
    "select * from marts.appended order by hits": ["mon,3", "3, 6,wed"],
    "select comment from information_schema.columns where table_schema = 'marts' and table_name = 'requests' and column_name = 'status'": [
        "HTTP's status"
    ] * 2,
    "select comment from system.metadata.table_comments where table_name = 'meanings'": ["Each status's weight"] * 2,
}


def ask(server: Server, sql: str) -> str:
    """Returns the rows of a statement as CSV, with blanks between them."""
    request = urllib.request.Request(f"http://{server.http}/v1/query", sql.encode(), {"Accept": "text/csv"})
    with urllib.request.urlopen(request, timeout=60) as answer:
        return " ".join(answer.read().decode().splitlines()[1:])


def main() -> int:
    if len(sys.argv) != 3:
        print(__doc__)
        return 2
    wrong = 0
    with Server(sys.argv[1]) as server:
        project = shutil.copytree(Path(__file__).with_name("dbt-project"), Path(server.folder.name, "project"))
        env = {**os.environ, "WINNOW_PORT": server.http.rsplit(":", 1)[1], "DO_NOT_TRACK": "1", "DBT_SEND_ANONYMOUS_USAGE_STATS": "false"}
        ask(server, "create table requests (status int, hour int) partitioned by (day string)")
        for run, rows in enumerate(REQUESTS):
            ask(server, f"insert into requests values {rows}")
            subprocess.run([os.path.abspath(sys.argv[2]), "build", "--quiet"], cwd=project, env=env, check=True, timeout=300)
            for sql, answers in ANSWERS.items():
                if (got := ask(server, sql)) != answers[run]:
                    wrong += 1
                    print(f"after run {run + 1}: {sql}\n  got  {got}\n  want {answers[run]}")
    total = len(REQUESTS) * len(ANSWERS)
    print(f"{total - wrong} of {total} answers are right")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
