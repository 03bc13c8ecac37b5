#!/usr/bin/env python3
"""Checks that the clients of Trino and Presto, and plain HTTP requests, connect, browse and get the right results.

usage: trino_clients.py WINNOW

It needs Java 25 and Maven.
"""

import json
import os
import subprocess
import sys
import time
import urllib.error
import urllib.request

from support.servers import SERVERS, client_python
from support.serving import Server

TABLE = "create table shop.orders as select id, concat('it''s ', cast(id as varchar)) as note, id * 1.5 as price from unnest(sequence(1, 1000)) t (id)"
QUERIES = [
    'select "note" from "shop"."orders" where id = 7',
    "select count(*) n, sum(price) s from orders",
    "select id, note from winnow.shop.orders where note = 'it''s 3'",
    "select date '2024-01-02' d, timestamp '2024-01-02 03:04:05.678' t, array[1, null] a, cast(row(1, 'x') as row(a integer, b varchar)) r",
    "select id from orders order by id offset 2 limit 3",
]
# What Superset asks when it connects, browses, draws and prices, and Grafana when it draws a line.
TOOLS = [
    "SELECT 1", "SHOW CATALOGS", 'SHOW SCHEMAS FROM "winnow"', 'SHOW TABLES FROM "shop"', "SHOW TABLES FROM winnow.shop", "SHOW FUNCTIONS",
    'SELECT "schema_name" FROM "information_schema"."schemata"', 'SHOW COLUMNS FROM "shop"."days"', 'SHOW CREATE TABLE "shop"."days"',
    "SELECT table_name FROM information_schema.tables WHERE table_schema = 'shop' AND table_type = 'BASE TABLE'",
    'SELECT * FROM shop."days$partitions" ORDER BY day DESC LIMIT 1', "EXPLAIN (TYPE IO, FORMAT JSON) SELECT * FROM shop.days",
    ("SELECT date_trunc('day', CAST(day AS TIMESTAMP)) AS __timestamp, COUNT(*) AS \"COUNT(*)\" FROM (SELECT * FROM shop.days) AS virtual_table "
    "WHERE day >= '2023-01-01' GROUP BY date_trunc('day', CAST(day AS TIMESTAMP)) ORDER BY \"COUNT(*)\" DESC LIMIT 10000"),
    ("SELECT date_trunc('hour', ts) AS time, count(*) AS value FROM (VALUES TIMESTAMP '2024-01-01 10:20:30') t (ts) "
    "WHERE ts BETWEEN TIMESTAMP '2024-01-01 00:00:00' AND TIMESTAMP '2024-01-02 00:00:00' GROUP BY 1 ORDER BY 1"),
]
WANT = ["it's 7", "750750", "it's 3", "2024-01-02", "5"]


def ask(address: str, sql: str, accept: str = "text/csv") -> tuple[int, str]:
    request = urllib.request.Request(f"http://{address}/v1/query?database=shop", sql.encode(), {"Accept": accept})
    try:
        with urllib.request.urlopen(request, timeout=60) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as e:
        return e.code, e.read().decode()


def statement(address: str, sql: str, schema: str) -> None:
    """Runs one statement by the protocol itself, to its end."""
    request = urllib.request.Request(f"http://{address}/v1/statement", sql.encode(), {"X-Trino-User": "me", "X-Trino-Schema": schema})
    while True:
        with urllib.request.urlopen(request, timeout=60) as reply:
            answer = json.load(reply)
        if "error" in answer:
            sys.exit(f"{sql}: {answer['error']['message']}")
        if "nextUri" not in answer:
            return
        request = urllib.request.Request(answer["nextUri"])


def main() -> int:
    if len(sys.argv) != 2:
        print(__doc__)
        return 2
    subprocess.run([str(SERVERS / "trino_clients.sh"), "install"], check=True, stdout=sys.stderr)
    python = client_python("trino")
    failed = 0
    with Server(sys.argv[1]) as server:
        statement(server.http, "create schema shop", "default")
        statement(server.http, TABLE, "shop")
        statement(server.http, "create table days (n int) partitioned by (day string)", "shop")
        statement(server.http, "insert into days values (1, '2024-01-02')", "shop")
        for sql in TOOLS:
            statement(server.http, sql, "shop")
        print(f"{len(TOOLS)} statements of Superset and Grafana were answered")
        url = f"http://me@{server.http}/winnow/shop"
        clients = [[str(SERVERS / "trino_clients.sh"), c, url] for c in ("presto-cli", "presto-jdbc", "trino-cli", "trino-jdbc")]
        clients.append([python, str(SERVERS / "trino_client.py"), url])
        for command in clients:
            name = command[1].rpartition("/")[2]
            queries, environment = QUERIES, dict(os.environ)
            if name.endswith("-cli"):  # one process for all: each takes seconds to start
                queries, environment["BROWSE"] = ["; ".join(["show catalogs", "show schemas", "show tables", *QUERIES])], "0"
            begun = time.monotonic()
            run = subprocess.run([*command, *queries], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=600, check=False, env=environment)
            missing = [w for w in WANT if w not in run.stdout]
            if run.returncode or missing:
                failed += 1
                print(f"{name}: exit {run.returncode}, answers without {missing}\n{run.stdout[-4000:]}")
            else:
                print(f"{name}: all answers came, {time.monotonic() - begun:.0f} s", flush=True)
        for accept, want in (("text/csv", "n\n1000\n"), ("application/json", '{"n":1000}\n')):
            if ask(server.http, "select count(*) n from orders", accept) != (200, want):
                failed += 1
                print(f"curl, {accept}: {ask(server.http, 'select count(*) n from orders', accept)}")
        status, text = ask(server.http, "select nothere from orders")
        if status != 404 or json.loads(text)["column"] != 8:
            failed += 1
            print(f"an error: {status} {text}")
    print(f"{failed} of 8 failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
