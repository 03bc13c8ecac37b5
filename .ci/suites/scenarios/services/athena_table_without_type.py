"""A query over a Glue table without TableType can be offloaded, although Athena cannot run SHOW CREATE TABLE on it."""

import json

import mocks
from harness import DIR, ENV, Tally, ask

TABLE = {
    "Name": "t",
    "PartitionKeys": [],
    "StorageDescriptor": {
        "Columns": [{"Name": "n", "Type": "bigint"}],
        "Location": "s3://b/t/",
        "InputFormat": "org.apache.hadoop.mapred.TextInputFormat",
        "OutputFormat": "org.apache.hadoop.hive.ql.io.HiveIgnoreKeyTextOutputFormat",
        "SerdeInfo": {"SerializationLibrary": "org.apache.hadoop.hive.serde2.lazy.LazySimpleSerDe"},
    },
}
DDL = [
    "CREATE EXTERNAL TABLE `d.t`(",
    "  `n` bigint)",
    "ROW FORMAT SERDE ",
    "  'org.apache.hadoop.hive.serde2.lazy.LazySimpleSerDe' ",
    "STORED AS INPUTFORMAT ",
    "  'org.apache.hadoop.mapred.TextInputFormat' ",
    "OUTPUTFORMAT ",
    "  'org.apache.hadoop.hive.ql.io.HiveIgnoreKeyTextOutputFormat'",
    "LOCATION",
    "  's3://b/t'",
]


class Amazon(mocks.S3):
    def answer(self, h, body):
        if not h.headers["X-Amz-Target"]:
            return super().answer(h, body)
        q, op = json.loads(body), h.headers["X-Amz-Target"].split(".")[1]
        show = q.get("QueryExecutionId") == "SHOW"
        status = {"State": "SUCCEEDED"}
        if show and "TableType" not in TABLE:
            status = {"State": "FAILED", "StateChangeReason": "FAILED: NullPointerException Name is null", "AthenaError": {"ErrorCategory": 2}}
        h.send(
            200,
            json.dumps(
                {
                    "GetDatabases": {"DatabaseList": [{"Name": "d"}]},
                    "GetTables": {"TableList": [TABLE]},
                    "GetTable": {"Table": TABLE},
                    "StartQueryExecution": {"QueryExecutionId": q.get("QueryString", "")[:4]},
                    "GetQueryExecution": {"QueryExecution": {"StatementType": "UTILITY" if show else "DML", "Status": status}},
                    "GetQueryResults": {
                        "ResultSet": {
                            "Rows": [{"Data": [{"VarCharValue": v}]} for v in (DDL if show else ["n", "1"])],
                            "ResultSetMetadata": {"ColumnInfo": [{"Name": "createtab_stmt", "Type": "string"} if show else {"Name": "n", "Type": "bigint"}]},
                        }
                    },
                }[op]
            ).encode(),
        )


amazon, tally = Amazon(), Tally()
amazon.objects["b"]["t/a"] = b"1\n"
ENV["AWS_ENDPOINT_URL"] = amazon.url
for what in "without TableType", "with TableType":
    a = ask(DIR + "/wh", "set winnow.engine=athena; select n from hive.d.t", "--metastore", "glue://us-east-1", "--athena", "athena://us-east-1/primary")
    tally(a.rows == ["1"], "a table " + what, a.error)
    TABLE["TableType"] = "EXTERNAL_TABLE"
tally.end("tables are offloaded")
