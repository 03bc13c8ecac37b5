#!/usr/bin/env python3
"""Checks that the tables of `winnow export ddl --for spark` have the same rows in Spark 3.5 as in winnow.

usage: spark_tables.py WINNOW

It needs micromamba and Maven. It starts Spark unless $WINNOW_HIVE2 has the address of one.
"""

import json
import os
import subprocess
import sys
from pathlib import Path

from support.servers import SERVERS, class_path, client_python
from support.serving import Server

# Runs each statement of standard input, a JSON array, at the address in the first argument. An array of rows or an error's text is the answer.
CLIENT = """
import json, sys
from pyhive import hive

host, port = sys.argv[1].split(":")
cursor, out = hive.connect(host, int(port), username="me").cursor(), []
for sql in json.load(sys.stdin):
    try:
        cursor.execute(sql)
        out.append([[None if v is None else str(v) for v in row] for row in cursor.fetchall()] if cursor.description else [])
    except TypeError:  # PyHive's, where DDL has no page
        out.append([])
    except Exception as e:
        out.append(str(e)[:600])
json.dump(out, sys.stdout)
"""
NUMBERS = "a int, b string, c double, d decimal(8,2), e boolean, f date, g timestamp, h bigint"
VALUES = ["1{0}x{0}1.5{0}2.345{0}true{0}2024-01-02{0}2024-01-02 03:04:05.6{0}9", r"\N{0}\N{0}\N{0}\N{0}\N{0}\N{0}\N{0}\N", "{0}{0}{0}{0}{0}{0}{0}", "",
    "7", "1{0}a b{0}1e3{0}-7{0}FALSE{0}1500-01-01{0}1500-01-01 00:00:00{0}-1{0}more", "x{0}ü{0}NaN{0}x{0}yes{0}x{0}x{0}9223372036854775808",
    " 1 {0} b {0} 2 {0}3{0} true {0}2024-01-02{0} 2024-01-02 00:00:00 {0} 4 ", "4.7{0}b{0}.5{0}.5{0}1{0}2024-1-2{0}2024-01-02{0}4.7"]
JSON = ['{"a": 1, "b": "x", "c": 1.5, "d": 2.5, "e": true, "f": "2024-01-02", "g": "2024-01-02 03:04:05", "h": 9}', "{}", '{"A": 2, "b": null, "more": [1]}',
    '{"a": 3, "b": "ü \\\\u00e4 \\\\n"}']
NESTED = "id int, l array<int>, m map<string,int>, s struct<x:int,y:string>"

# name, columns and format, files by their paths
TABLES: list[tuple[str, str, dict[str, list[str]]]] = [
    ("text", f"({NUMBERS}) row format delimited fields terminated by ','", {"a": [v.format(",") for v in VALUES]}),
    ("old", f"({NUMBERS})", {"a": [v.format("\x01") for v in VALUES]}),
    ("escaped", r"(a string, b string) row format delimited fields terminated by '|' escaped by '\\' null defined as '-'", {"a": [r"a\|b|c", "-|x", "x|-", r"a\\|b"]}),
    ("nested", f"({NESTED}) row format delimited fields terminated by ',' collection items terminated by ';' map keys terminated by ':'",
        {"a": ["1,1;2,a:1;b:2,7;z", "2,,,", r"3,\N,\N,\N", "4,1;x,a;b:x,7"]}),
    ("last", "(a string, b string) row format delimited fields terminated by ' '", {"a": ["a b c", "a"]}),
    ("header", "(a string, b string) row format delimited fields terminated by ',' tblproperties ('skip.header.line.count'='1')", {"a": ["A,B", "1,2"], "b": ["A,B", "3,4"]}),
    ("csv", "(a string, b string) row format serde 'org.apache.hadoop.hive.serde2.OpenCSVSerde'", {"a": ['"a,b",c', '"a ""b""",', r'"a\"b",x', "a", "", '"",b']}),
    ("csv2", """(a string, b string) row format serde 'org.apache.hadoop.hive.serde2.OpenCSVSerde' with serdeproperties ('separatorChar'=';', 'quoteChar'="'")""", {"a": ["'a;b';c"]}),
    ("json", f"({NUMBERS}) row format serde 'org.apache.hive.hcatalog.data.JsonSerDe'", {"a": JSON}),
    ("json_odd", "(a int, b string, c double) row format serde 'org.apache.hive.hcatalog.data.JsonSerDe'", {"a": ['{"a": "7", "b": 7, "c": "1.5"}', '{"a": 1.7, "b": {"x": 1}, "c": 2}', '{"b": true}']}),
    ("json_nested", f"({NESTED}) row format serde 'org.apache.hive.hcatalog.data.JsonSerDe'", {"a": ['{"id": 1, "l": [1, null], "m": {"a": 1}, "s": {"x": 1, "Y": "b"}}', '{"id": 2, "l": null, "s": {}}']}),
    ("regex", r"(a string, b int) row format serde 'org.apache.hadoop.hive.serde2.RegexSerDe' with serdeproperties ('input.regex'='(\\w+)\\s+(\\d+).*')", {"a": ["ab 12 x", "no", "c 3"]}),
    ("parts", "(a int) partitioned by (day string, n int) row format delimited fields terminated by ','", {"day=2024-01-01/n=1/a": ["1"], "day=b%3Ac/n=2/a": ["2", "3"]}),
    ("json_parts", "(a int) partitioned by (day string) row format serde 'org.apache.hive.hcatalog.data.JsonSerDe'", {"day=x y/a": ['{"a": 1}']}),
]

# What Spark cannot read: the words of the export or of Spark.
REFUSED = {"header": "skip.header.line.count", "json_odd": "JsonParseException"}


def main() -> int:
    if len(sys.argv) != 2:
        print(__doc__)
        return 2
    env = {**os.environ, "WINNOW_REAL_NAME": f"tables-{os.getpid()}", "TZ": "UTC"}

    def script(*command: str) -> str:
        return subprocess.run([str(SERVERS / command[0]), *command[1:]], env=env, check=True, stdout=subprocess.PIPE, text=True).stdout

    python = client_python()
    given = os.environ.get("WINNOW_HIVE2")
    spark = (given or script("hive_clients.sh", "start").split("'")[1]).split("/")[2]

    def ask(address: str, statements: list[str]) -> list[list[list[str | None]] | str]:
        done = subprocess.run([python, "-c", CLIENT, address], input=json.dumps(statements), check=True, stdout=subprocess.PIPE, text=True, timeout=600)
        answers: list[list[list[str | None]] | str] = json.loads(done.stdout)
        return answers

    failed = 0
    try:
        with Server(sys.argv[1], "--hive-port", "0") as server:
            folder = Path(server.folder.name)
            setup = ["create database exported"]
            for name, definition, files in TABLES:
                for path, lines in files.items():
                    file = folder / name / path
                    file.parent.mkdir(parents=True, exist_ok=True)
                    file.write_text("".join(line + "\n" for line in lines))
                setup.append(f"create external table exported.{name} {definition} location '{folder}/{name}'")
                if "partitioned" in definition:
                    setup.append(f"msck repair table exported.{name}")
            (folder / "away").mkdir()
            (folder / "away" / "a").write_text("9\n")
            setup.append(f"alter table exported.parts add partition (day='away', n=3) location '{folder}/away'")
            setup.append("create table exported.parquet stored as parquet as select * from exported.text")
            setup.append("create table exported.parquet_nested stored as parquet as select * from exported.nested")
            for answer in ask(server.hive, setup):
                if isinstance(answer, str):
                    print("FAILED  " + answer)
                    return 1
            names = [name for name, _, _ in TABLES] + ["parquet", "parquet_nested"]
            queries = [f"select * from exported.{name}" for name in names]
            ask(spark, ["add jar " + class_path("hive-json")])
            for name, ours in zip(names, ask(server.hive, queries), strict=True):
                command = [server.winnow, "export", "ddl", "--warehouse", str(folder / "warehouse"), "--for", "spark", f"exported.{name}"]
                ddl = subprocess.run(command, capture_output=True, text=True, check=False)
                errors, theirs = [ddl.stderr] if ddl.returncode else [], ""
                if not errors:
                    drop = f"drop table if exists exported.{name}"
                    statements = [s for s in ddl.stdout.split(";\n") if s]
                    answers = ask(spark, [drop, *statements, f"select * from exported.{name}", drop])
                    errors, theirs = [a for a in answers if isinstance(a, str)], str(sorted(map(str, answers[-2])))
                said, mine = "\n".join(errors), str(sorted(map(str, ours)))
                right = REFUSED[name] in said if name in REFUSED else not said and mine == theirs
                failed += not right
                print(f"{'right  ' if right else 'FAILED '} {name}" + (f": refused for {REFUSED[name]}" if right and said else ""))
                if not right:
                    print(said or f"winnow {mine}\nSpark  {theirs}", ddl.stdout, sep="\n")
    finally:
        if not given:
            script("hive_clients.sh", "stop")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
