#!/usr/bin/env python3
"""Reads and changes an AWS Glue Data Catalog whose files are in S3. moto stands in for both.

usage: glue.py WINNOW [PARTITIONS]

It lists, prunes and adds PARTITIONS partitions (default 2000) while the catalog throttles, loses responses and has an outage. It needs
moto[server] and boto3, and runs in its own network namespace, so nothing can reach AWS.
"""

import http.client
import json
import os
import sys
import threading
import time
from collections import Counter
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

import boto3
from metastore import Checker, ask, outlives
from support.moto_server import Moto
from support.serving import Server

TEXT = {
    "InputFormat": "org.apache.hadoop.mapred.TextInputFormat",
    "OutputFormat": "org.apache.hadoop.hive.ql.io.HiveIgnoreKeyTextOutputFormat",
    "SerdeInfo": {"SerializationLibrary": "org.apache.hadoop.hive.serde2.lazy.LazySimpleSerDe", "Parameters": {"field.delim": ","}},
}


class Between(ThreadingHTTPServer):
    """Passes the calls of winnow on to the catalog, unless told otherwise."""

    daemon_threads = True

    def __init__(self, port: int) -> None:
        super().__init__(("127.0.0.1", 0), Passing)
        self.port = port
        self.calls: Counter[str] = Counter()
        self.slow = False  # refuses every second call
        self.away = False  # closes each connection
        self.lose = 0  # answers of BatchCreatePartition to lose
        self.conditions: list[str] = []  # on partitions
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *_: object) -> None:
        """A connection that winnow has given up is no news."""

    def pause(self) -> None:
        """The catalog is away for 10 seconds."""
        self.away = True
        time.sleep(10)
        self.away = False


class Passing(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: Between

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        operation = self.headers["X-Amz-Target"].partition(".")[2]
        self.server.calls[operation] += 1
        self.server.conditions.append(json.loads(body).get("Expression", ""))
        if self.server.away:
            self.close_connection = True
            return
        if self.server.slow and self.server.calls.total() % 2:
            self.answer(400, json.dumps({"__type": "ThrottlingException", "message": "Rate exceeded"}).encode())
            return
        to = http.client.HTTPConnection("127.0.0.1", self.server.port, timeout=60)
        to.request("POST", "/", body, dict(self.headers))
        response = to.getresponse()
        answer = response.read()
        to.close()
        if operation == "BatchCreatePartition" and self.server.lose > 0:
            self.server.lose -= 1
            self.close_connection = True
            return
        self.answer(response.status, answer)

    def answer(self, status: int, body: bytes) -> None:
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        """Nothing is logged."""


def equal(checker: Checker, what: str, got: object, want: object) -> None:
    if got != want:
        checker.failed += 1
        print(f"  FAILED: {what}: {str(got)[:300]}, want {str(want)[:300]}")


def listed(glue: Any, table: str) -> int:
    pages = glue.get_paginator("get_partitions").paginate(DatabaseName="logs", TableName=table, ExcludeColumnSchema=True)
    return sum(len(page["Partitions"]) for page in pages)


def of_others(glue: Any, s3: Any) -> None:
    """A table that somebody else has made. Glue keeps capitals only in the names of columns."""
    glue.create_database(DatabaseInput={"Name": "shop"})
    columns = [{"Name": "Id", "Type": "int"}, {"Name": "Item", "Type": "string"}]
    storage = {**TEXT, "Columns": columns, "Location": "s3://lake/Orders/"}
    table = {"Name": "orders", "TableType": "EXTERNAL_TABLE", "StorageDescriptor": storage, "PartitionKeys": [{"Name": "Day", "Type": "string"}]}
    glue.create_table(DatabaseName="shop", TableInput=table)
    for i, day in enumerate(("2024-01-01", "2024-01-02")):
        s3.put_object(Bucket="lake", Key=f"Orders/Day={day}/a.csv", Body=f"{i},tea\n".encode())
        own = {**storage, "Location": f"s3://lake/Orders/Day={day}/"}
        glue.create_partition(DatabaseName="shop", TableName="orders", PartitionInput={"Values": [day], "StorageDescriptor": own})


def check(winnow: str, partitions: int, moto: int) -> int:
    glue, s3 = boto3.client("glue"), boto3.client("s3")
    s3.create_bucket(Bucket="lake", CreateBucketConfiguration={"LocationConstraint": "eu-central-1"})
    between = Between(moto)
    os.environ["AWS_ENDPOINT_URL_GLUE"] = f"http://127.0.0.1:{between.server_port}"
    of_others(glue, s3)
    for i in range(10):
        s3.put_object(Bucket="lake", Key=f"hits/day={i:05}/a.csv", Body=f"{i},x\n".encode())
    with Server(winnow, "--metastore", "glue://eu-central-1") as server:
        print(f"catalog of Glue, {partitions} partitions")
        checker = Checker(server)
        checker.want("a table of others", "select day, count(*), max(item) from hive.Shop.Orders group by day order by day", "2024-01-01,1,tea\n2024-01-02,1,tea")
        ask(server, "create database hive.Logs location 's3://lake/logs'")
        ask(server, "create external table hive.Logs.Hits (N int, s string) partitioned by (Day string) "
            "row format delimited fields terminated by ',' location 's3://lake/hits'")
        made = glue.get_table(DatabaseName="logs", Name="hits")["Table"]
        equal(checker, "columns that others see", [c["Name"] for c in made["StorageDescriptor"]["Columns"] + made["PartitionKeys"]], ["n", "s", "day"])
        checker.want("found by msck repair", "msck repair table hive.logs.hits", "")
        checker.want("read", "select sum(n), count(*) from hive.logs.hits", "45,10")
        more = " ".join(f"partition (day='{i:05}')" for i in range(10, partitions))
        between.lose = 2
        checker.want("added, two answers were lost", f"alter table hive.logs.hits add {more}", "")
        equal(checker, "partitions that others see", listed(glue, "hits"), partitions)
        print(f"  calls to add them: {between.calls['BatchCreatePartition']}")
        with Server(winnow, "--metastore", "glue://eu-central-1") as other:
            first = Checker(other)
            first.want("two of them read by another server", "select sum(n) from hive.logs.hits where day between '00007' and '00008'", "15")
            equal(first, "the catalog finds them", "day >= '00007' AND day <= '00008'" in between.conditions, True)
            first.want("all listed", 'select count(*) from hive.logs."hits$partitions"', str(partitions))
            checker.failed += first.failed
        between.slow = True
        with Server(winnow, "--metastore", "glue://eu-central-1") as other:
            first = Checker(other)
            first.want("read while every second call is refused", "select n from hive.logs.hits where day = '00007'", "7")
            first.want("all listed", 'select count(*) from hive.logs."hits$partitions"', str(partitions))
            checker.failed += first.failed
        between.slow = False
        checker.want("all listed", 'select count(*) from hive.logs."hits$partitions"', str(partitions))
        outlives(checker, "hive.logs.hits", between.pause)
        checker.want("inserted", "insert into hive.logs.hits partition (day='99999') values (1, 'y')", "")
        own = glue.get_partition(DatabaseName="logs", TableName="hits", PartitionValues=["99999"])["Partition"]["StorageDescriptor"]
        equal(checker, "folder of the new partition", own["Location"], "s3://lake/hits/day=99999")
        checker.want("read", "select s from hive.logs.hits where day = '99999'", "y")
        checker.want("a partition dropped", "alter table hive.logs.hits drop partition (day='99999')", "")
        equal(checker, "partitions left", listed(glue, "hits"), partitions)
        checker.want("the table dropped", "drop table hive.logs.hits", "")
        equal(checker, "tables left", glue.get_tables(DatabaseName="logs")["TableList"], [])
        equal(checker, "files left", s3.list_objects_v2(Bucket="lake", Prefix="hits/")["KeyCount"], 11)
        return checker.failed


def main() -> int:
    if len(sys.argv) not in (2, 3):
        print(__doc__)
        return 2
    with Moto() as moto:
        failed = check(sys.argv[1], int(sys.argv[2]) if len(sys.argv) == 3 else 2000, moto.port)
    print("all right" if failed == 0 else f"{failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
