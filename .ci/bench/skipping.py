"""The table about data skipping: what a query fetches and costs when winnow has read the archive before.

The 720 gz web logs are served as S3. A case runs its earlier statements with a new home folder and warehouse, and then the query that is measured,
each in a new process with default settings. The result must equal that of a process with an empty cache, whose CPU time is the reference. Finally
one file is replaced, and every result must change with it.
"""

import gzip
import shutil
import sys
import tempfile
from typing import NamedTuple

import timing
import workload

DDL = """create external table t (ts timestamp, request_id string, ip string, user_id bigint, method string, url string, status int, bytes bigint,
  latency_ms double, referrer string, user_agent string, dims map<string,string>) partitioned by (year string, month string, day string, hour string)
  row format delimited fields terminated by '\\t' collection items terminated by ',' map keys terminated by ':' location 's3://logs/'"""
SPAN = "select count(*), sum(bytes) from t where ts between '2024-03-{0} 10:05:00' and '2024-03-{0} 10:25:00'"
LOOKUP = "select ts, url from t where request_id = '{}'"
ROLLING = "select split(url, '/')[1] as area, count(*), sum(bytes) from t where day between '{}' and '{}' group by 1 order by 1"


class Case(NamedTuple):
    earlier: str
    sql: str
    max_objects: int
    min_gain: int  # The CPU time of the reference over that of the query.
    reference: str = ""  # The query of the reference, if it is not sql.


def cases(first_id, second_id):
    return {
        "time-declared": Case("alter table t set tblproperties ('winnow.time.column'='ts')", SPAN.format(17), 3, 20),
        "time-learnt": Case(SPAN.format("03"), SPAN.format(17), 3, 15),
        "lookup": Case(LOOKUP.format(first_id), LOOKUP.format(second_id), 7, 10),
        "word": Case(
            "analyze table t compute statistics for columns `$raw`",
            f"select ts, url from t where search(`$raw`, '{second_id}')",
            7,
            10,
            LOOKUP.format(second_id),
        ),
        "columns": Case("select status, count(*), sum(bytes) from t group by status", "select count(*), max(bytes) from t where status >= 500", 0, 10),
        "strings": Case("select count(*) from t where url like '%cart%'", "select count(*) from t where url like '%checkout%'", 0, 4),
        "rolling": Case(ROLLING.format("01", "29"), ROLLING.format("02", "30"), 24, 10),
    }


class User:
    """A home folder with its own warehouse and cache."""

    def __init__(self, args, url):
        self.binary, self.home = args.binary, tempfile.mkdtemp(dir=args.scratch)
        self.query(url, DDL)

    def query(self, url, sql):
        command = [self.binary, "sql", "-q", "--warehouse", f"{self.home}/warehouse", "--format", "csv", "-e", sql]
        measured = timing.process(command, env=workload.s3_environment(url, self.home), cache=f"{self.home}/cache")
        if measured.error:
            sys.exit(f"{sql}: {measured.error}")
        return measured


def reference(args, url, case):
    user = User(args, url)
    measured = user.query(url, case.reference or case.sql)
    shutil.rmtree(user.home)
    return measured


def read_lines(path):
    with gzip.open(path) as file:
        return file.readlines()


def run(args):
    buckets = f"{args.scratch}/buckets"
    shutil.copytree(f"{args.data}/weblogs/gz", f"{buckets}/logs")
    early, late = (f"{buckets}/logs/year=2024/month=03/day={day}/hour=10/000000_0.gz" for day in ("03", "17"))
    all_cases = cases(*(read_lines(path)[100].split(b"\t")[1].decode() for path in (early, late)))
    chosen = {name: all_cases[name] for name in workload.select(all_cases, args.only)}
    users, passed = {}, {}
    timing.print_header("case", "objects", "at most", "times less CPU", "at least", "CPU s", "earlier statement", "empty cache", "result")
    with workload.s3_server(buckets, "20ms") as url:
        for name, case in chosen.items():
            users[name], cold = User(args, url), reference(args, url, case)
            earlier = users[name].query(url, case.earlier)
            timing.s3_requests(url)
            warm = users[name].query(url, case.sql)
            requests = timing.s3_requests(url)
            objects, gain, equal = requests["Get"] + requests["GetRange"], cold.cpu / warm.cpu, warm.output == cold.output
            passed[name] = equal and objects <= case.max_objects and gain >= case.min_gain
            timing.print_row(name, objects, case.max_objects, gain, case.min_gain, warm.cpu, earlier.cpu, cold.cpu, "equal" if equal else "WRONG")
    lines = read_lines(late)
    with gzip.open(late, "wb") as file:
        file.writelines(lines + lines[: len(lines) // 2])
    with workload.s3_server(buckets, "20ms") as url:
        for name, case in chosen.items():
            if users[name].query(url, case.sql).output != reference(args, url, case).output:
                passed[name] = False
                print(f"{name}: the result is stale after a file was replaced")
    print(f"\n{sum(passed.values())} of {len(passed)} queries are right and within their limits")
    return all(passed.values())
