"""Tables and partitions of Glue, as Athena and Trino understand them."""

import collections
import io
import json

import mocks
import pyarrow as pa
import pyarrow.parquet as pq
from harness import DIR, ENV, UNCACHED, Tally, ask, give_up

HIVE = "org.apache.hadoop.hive."


class Glue(mocks.Server):
    def __init__(self):
        self.tables, self.parts, self.unprocessed = {}, collections.defaultdict(list), 0
        super().__init__()

    def answer(self, h, body):
        q, op = json.loads(body), h.headers["X-Amz-Target"].split(".")[1]
        parts, out = self.parts[q.get("TableName")], {}
        if op == "GetDatabases":
            out = {"DatabaseList": [{"Name": "d"}]}
        elif op == "GetTables":
            out = {"TableList": list(self.tables.values())}
        elif op == "GetTable":
            out = {"Table": self.tables[q["Name"]]}
        elif op == "GetPartitions":
            out = {"Partitions": parts}
        elif op == "BatchGetPartition" and self.unprocessed:
            self.unprocessed -= 1
            out = {"Partitions": [], "UnprocessedKeys": q["PartitionsToGet"]}
        elif op == "BatchGetPartition":
            out = {"Partitions": [p for p in parts if {"Values": p["Values"]} in q["PartitionsToGet"]]}
        elif op == "BatchCreatePartition":
            parts += q["PartitionInputList"]
        h.send(200, json.dumps(out).encode())

    def table(self, name, columns, where, parquet=False, keys=(), serde=None, props=None, **more):
        sd = {
            "Columns": [{"Name": n, "Type": t} for n, t in columns],
            "Location": where,
            "NumberOfBuckets": -1,
            "InputFormat": HIVE + "ql.io.parquet.MapredParquetInputFormat" if parquet else "org.apache.hadoop.mapred.TextInputFormat",
            "OutputFormat": HIVE + ("ql.io.parquet.MapredParquetOutputFormat" if parquet else "ql.io.HiveIgnoreKeyTextOutputFormat"),
            "SerdeInfo": {
                "SerializationLibrary": HIVE + ("ql.io.parquet.serde.ParquetHiveSerDe" if parquet else "serde2.lazy.LazySimpleSerDe"),
                "Parameters": serde or ({} if parquet else {"field.delim": ","}),
            },
            **more,
        }
        self.tables[name] = {
            "Name": name,
            "TableType": "EXTERNAL_TABLE",
            "StorageDescriptor": sd,
            "Parameters": props or {},
            "PartitionKeys": [{"Name": k, "Type": "string"} for k in keys],
        }
        return sd


def parquet(**columns):
    b = io.BytesIO()
    pq.write_table(pa.table(columns), b)
    return b.getvalue()


glue, s3, tally = Glue(), mocks.S3(), Tally()
ENV.update(AWS_ENDPOINT_URL=s3.url, AWS_ENDPOINT_URL_GLUE=glue.url)
run = lambda sql: ask(DIR + "/wh", sql, "--metastore", "glue://us-east-1", "--dialect", "athena", "--set", UNCACHED)
b, NS = s3.objects["b"], [("n", "bigint"), ("s", "string")]

b["plain/a.csv"] = b"1,a\n"
glue.table("plain", NS, "s3://b/plain/")
if run("select * from hive.d.plain").rows != ["1,a"]:
    give_up("a plain table is not read")

b["renamed/a.parquet"] = parquet(old_n=[1], old_s=["a"])
glue.table("renamed", NS, "s3://b/renamed/", True, serde={"parquet.column.index.access": "true"})
a = run("select * from hive.d.renamed")
tally(a.rows == ["1,a"] or a.code, "parquet.column.index.access=true is followed or refused", a)

b["delta/part-0.parquet"], b["delta/part-1.parquet"] = parquet(n=[1], s=["replaced"]), parquet(n=[1], s=["current"])
b["delta/_delta_log/00000000000000000000.json"] = b'{"add":{"path":"part-0.parquet"}}\n'
b["delta/_delta_log/00000000000000000001.json"] = b'{"remove":{"path":"part-0.parquet"}}\n{"add":{"path":"part-1.parquet"}}\n'
glue.table("delta", NS, "s3://b/delta/", True, props={"table_type": "DELTA"})
a = run("select * from hive.d.delta")
tally(a.code and "Delta" in a.error, "a table with table_type=DELTA is refused", a)

s3.objects["cold"].update({"t/new.csv": b"1,a\n", "t/old.csv": b"2,b\n"})
glue.table("aged", NS, "s3://cold/t/")
a = run("select * from hive.d.aged")
tally(a.rows == ["1,a"], "objects in Glacier are left out, as in Athena", a.error)

glue.table("buckets", NS, "s3://b/buckets/", keys=["day"], NumberOfBuckets=4, BucketColumns=["n"], SortColumns=[{"Column": "n", "SortOrder": 1}])
a = run("alter table hive.d.buckets add partition (day='1')")
sd = a.code or glue.parts["buckets"][0]["StorageDescriptor"]
tally(
    a.code or sd.get("BucketColumns") == ["n"] and sd.get("SortColumns"),
    "a new partition has the bucket columns of its table",
    a.code or {k: v for k, v in sd.items() if "Bucket" in k or "Sort" in k},
)

b["days/day=1/a.csv"] = b"1,a\n"
sd = glue.table("days", NS, "s3://b/days/", keys=["day"])
glue.parts["days"] = [{"Values": ["1"], "StorageDescriptor": {**sd, "Location": "s3://b/days/day=1/"}}]
glue.unprocessed = 2
a = run("select * from hive.d.days")
tally(a.rows == ["1,a,1"], "keys that were not processed twice are requested again", a.error)
glue.unprocessed = 0

glue.parts["days"] = [{"Values": ["1"], "StorageDescriptor": {"Location": "s3://b/days/day=1/"}}]
a = run("select * from hive.d.days")
tally(a.rows == ["1,a,1"] or a.code, "a partition without a SerDe is read as its table, or refused", a)

glue.parts["days"] = [{"Values": ["1"], "StorageDescriptor": {k: v for k, v in sd.items() if k != "Location"}}]
a = run("select * from hive.d.days")
tally(a.rows == ["1,a,1"] or a.code, "a partition without a location is read in its usual folder, or refused", a)
tally.end("Glue definitions are handled correctly")
