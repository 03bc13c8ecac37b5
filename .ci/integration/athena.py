#!/usr/bin/env python3
"""Offloads queries to Athena. moto stands in for it: it accepts statements and returns rows that the test has prepared.

usage: athena.py WINNOW

The prepared rows are winnow's own result in Athena's format, so both results must be equal. It needs moto[server] and boto3.
"""

import json
import os
import subprocess
import sys
import tempfile
import urllib.request
from typing import Any

import boto3
from support.moto_server import Moto

QUERY = """select item, count(*) as n, cast(sum(price) as decimal(12,2)) as total, collect_list(id) as ids, max(at) as last, cast(item as binary) as bytes
from hive.shop.orders group by item"""
TYPES = ["varchar", "bigint", "decimal", "varchar", "timestamp", "varbinary"]
ROWS = [
    ["item", "n", "total", "ids", "last", "bytes"],  # Athena's answers begin with the names
    ["rum", "1", "12.50", "[2]", "2024-01-01 10:00:00.500", "72 75 6d"],
    ["", "2", "3.75", "[1,3]", "2024-01-02 09:30:00.000", ""],
]
SHOWN = """CREATE EXTERNAL TABLE `shop.orders`(
  `id` int,{blank}
  `item` string,{blank}
  `price` decimal(10,2),{blank}
  `at` timestamp)
PARTITIONED BY ({blank}
  `day` string)
ROW FORMAT DELIMITED{blank}
  FIELDS TERMINATED BY ','{blank}
STORED AS INPUTFORMAT{blank}
  'org.apache.hadoop.mapred.TextInputFormat'{blank}
OUTPUTFORMAT{blank}
  'org.apache.hadoop.hive.ql.io.HiveIgnoreKeyTextOutputFormat'
LOCATION
  's3://lake/orders'
TBLPROPERTIES (
  'transient_lastDdlTime'='1700000000')""".format(blank=" ")


class Checker:
    def __init__(self, winnow: str, moto: Moto) -> None:
        self.winnow, self.moto, self.failed = os.path.abspath(winnow), moto, 0
        self.folder = tempfile.TemporaryDirectory(prefix="winnow-test-")

    def tell(self, path: str, what: object) -> None:
        request = urllib.request.Request(f"{self.moto.url}/moto-api/{path}", json.dumps(what).encode(), {"Content-Type": "application/json"})
        urllib.request.urlopen(request, timeout=60).close()

    def prepare(self, *answers: tuple[list[str], list[list[str]]]) -> None:
        """Sets the answers to the next statements: the types of the columns, and the rows."""
        results = []
        for types, rows in answers:
            info = [{"Name": name, "Type": t, "Precision": 12, "Scale": 2} for name, t in zip(rows[0], types, strict=True)]
            results.append({"column_info": info, "rows": [{"Data": [{"VarCharValue": v} for v in row]} for row in rows]})
        self.tell("static/athena/query-results", {"region": "eu-central-1", "results": results})

    def run(self, sql: str, *flags: str, glue: str = "glue://123456789012@eu-central-1") -> subprocess.CompletedProcess[str]:
        """Runs statements. A catalog with an account may be another one than Athena's, so its tables are compared."""
        command = [self.winnow, "sql", "--warehouse", self.folder.name, "--metastore", glue,
                   "--athena", "athena://eu-central-1/primary?output=s3://lake/results", *flags, "-e", sql]
        return subprocess.run(command, check=False, capture_output=True, text=True, timeout=120, env={**os.environ, "TZ": "UTC"})

    def want(self, what: str, right: bool, got: object) -> None:
        print(f"  {'right' if right else 'FAILED'}: {what}")
        if not right:
            self.failed += 1
            print(f"    {str(got)[:2000]}")


def statements(athena: Any) -> list[dict[str, Any]]:
    ids = athena.list_query_executions()["QueryExecutionIds"]
    return [athena.get_query_execution(QueryExecutionId=i)["QueryExecution"] for i in ids]


def check(checker: Checker) -> None:
    s3, athena = boto3.client("s3"), boto3.client("athena")
    s3.create_bucket(Bucket="lake", CreateBucketConfiguration={"LocationConstraint": "eu-central-1"})
    s3.put_object(Bucket="lake", Key="orders/day=1/a.csv", Body=b"1,,1.50,2024-01-01 08:00:00\n2,rum,12.50,2024-01-01 10:00:00.5\n")
    s3.put_object(Bucket="lake", Key="orders/day=2/a.csv", Body=b"3,,2.25,2024-01-02 09:30:00\n")
    made = checker.run("create database hive.shop location 's3://lake/shop'; create external table hive.shop.orders (id int, item string, price decimal(10,2), at timestamp) "
        "partitioned by (day string) row format delimited fields terminated by ',' location 's3://lake/orders'; msck repair table hive.shop.orders")
    checker.want("the table is made", made.returncode == 0, made)
    here = checker.run(QUERY)
    shown: tuple[list[str], list[list[str]]] = (["string"], [[line] for line in SHOWN.split("\n")])
    partitions: tuple[list[str], list[list[str]]] = (["string"], [["day=1"], ["day=2"]])
    checker.prepare(shown, partitions, (TYPES, ROWS))
    there = checker.run("set winnow.engine=athena; " + QUERY)
    checker.want("Athena's rows are winnow's", there.returncode == 0 and len(here.stdout.splitlines()) == 3 and
        sorted(here.stdout.splitlines()) == sorted(there.stdout.splitlines()), (here.stdout, there.stdout, there.stderr))
    asked = statements(athena)
    checker.want("three statements were sent", [a["Query"].split()[0] for a in asked] == ["SHOW", "SHOW", "SELECT"], asked)
    checker.want("the last line names the one with the rows", asked[-1]["QueryExecutionId"] in there.stderr, there.stderr)

    checker.prepare(shown, (["string"], [["day=1"]]))
    missing = checker.run("set winnow.engine=athena; " + QUERY)
    checker.want("a missing partition is seen before the query is sent", missing.returncode == 1 and "does not know partition day=2" in missing.stderr and
        len(statements(athena)) == 5, missing)

    auto = "set winnow.engine=auto; set winnow.engine.auto.bytes=1; "
    free = checker.run(auto + "explain " + QUERY)
    checker.want("auto does not choose what costs money", "charges for what it reads" in free.stdout and len(statements(athena)) == 5, free)
    checker.prepare(shown, partitions)
    paid = checker.run(auto + "set winnow.engine.auto.billed=true; explain " + QUERY)
    checker.want("auto chooses it where that is allowed", "runs in athena" in paid.stdout, paid)

    before = len(statements(athena))
    checker.prepare((TYPES, ROWS))
    own = checker.run("set winnow.engine=athena; " + QUERY, glue="glue://eu-central-1")
    checker.want("tables of Athena's own catalog are not compared", own.stdout == there.stdout and len(statements(athena)) == before + 1, own)

    checker.tell("state-manager/set-transition", {"model_name": "athena::execution", "transition": {"progression": "manual", "times": 100000}})
    ends = checker.run("set winnow.engine=athena; select id from hive.shop.orders", "--timeout", "2s")
    checker.want("a query that takes too long ends", ends.returncode == 124, ends)
    checker.want("it ends in Athena too", statements(athena)[-1]["Status"]["State"] == "CANCELLED", statements(athena)[-1])


def main() -> int:
    if len(sys.argv) != 2:
        print(__doc__)
        return 2
    with Moto() as moto:
        checker = Checker(sys.argv[1], moto)
        check(checker)
        checker.folder.cleanup()
    print("all right" if checker.failed == 0 else f"{checker.failed} failed")
    return 1 if checker.failed else 0


if __name__ == "__main__":
    sys.exit(main())
