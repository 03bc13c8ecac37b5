"""The S3 store's contract, and writes of each kind, against SeaweedFS, which lists keys folder by folder."""

import atexit
import os
import shutil
import subprocess

from harness import (
    BINARY,
    DIR,
    ENV,
    SERVERS,
    Node,
    Tally,
    ask,
    begin,
    end,
    install,
    must,
    shell,
)

os.environ["WINNOW_REAL_NAME"] = "ci"
install("seaweedfs.sh", "stop")  # one that a killed run has left
atexit.register(install, "seaweedfs.sh", "stop")
server = dict(line.removeprefix("export ").split("=") for line in install("seaweedfs.sh", "start").splitlines())
ENV.update(server)
tally = Tally()


def expect(where: str, sql: str, *rows: str) -> None:
    a = ask(where, sql)
    tally(a.code == 0 and a.rows == list(rows), sql, a)


def write_table(where: str, name: str, stored: str) -> None:
    location = f"s3://private/{name}/"
    counts = f"select app, count(*) from {name} group by app order by app"
    must(where, f"create table {name} (n int) partitioned by (app string, day int) stored as {stored} location '{location}'")
    rows = "select n, app, n % 3 from (select explode(sequence(1, 90)) as n) s lateral view explode(array('api', 'api-gateway', 'a b+c')) x as app"
    writers = [begin(shell(where, "-e", f"insert into {name} {rows}")) for _ in range(3)]
    for a in map(end, writers):
        tally(a.code == 0, "concurrent INSERTs", a)
    expect(where, counts, "a b+c,270", "api,270", "api-gateway,270")
    expect(where, f"insert overwrite table {name} partition (app='api', day=0) values (7); {counts}", "a b+c,270", "api,181", "api-gateway,270")
    expect(where, f"alter table {name} drop partition (app='api'); {counts}", "a b+c,270", "api-gateway,270")
    expect(where, f"insert overwrite table {name} select * from {name}; {counts}", "a b+c,270", "api-gateway,270")
    expect(where, f"truncate table {name}; {counts}")
    expect(where, rf"insert into {name} values (1, 'c:\\dir', 1); {counts}", r"c:\dir,1")
    expect(where, f"drop table {name} purge")


contract = ["go", "test", "-count=1", "-run", "TestReal(Contract|Versions)", "./connectors/stores/s3"]
env = {**ENV, "HOME": os.environ["HOME"], "WINNOW_REAL": "1"}  # Go's caches are in the real home
tally(subprocess.run(contract, cwd=SERVERS.parents[1], env=env, check=False).returncode == 0, "the store's contract")

local = DIR + "/local"
coordinator = Node("c", "coordinator")
Node("w", "worker", coordinator.at["gossip"])
write_table(local, "plain", "textfile")
write_table(coordinator.at["flight"], "columnar", "parquet")

large = "select repeat('x', 1000) as s from (select explode(sequence(1, 20000))) n"
expect(local, f"create table large location 's3://private/large' as {large}; select sum(length(s)) from large", "20000000")

warehouses = [f"{DIR}/appender{n}" for n in range(3)]
for warehouse in warehouses:
    must(warehouse, "create external table w (n int) stored by 'xlsx' location 's3://private/w.xlsx'")
appenders = [begin(shell(w, "-e", f"insert into w values ({n}); insert into w values ({n + 3})")) for n, w in enumerate(warehouses)]
for answer in map(end, appenders):
    tally(answer.code == 0, "concurrent appends to a workbook", answer)
expect(warehouses[0], "select n from w order by n", *"012345")

must(local, "create table owned location 's3://private/owned' as select 1 as n")
heir = shutil.copytree(local, DIR + "/heir")
answer = end(begin([BINARY, "restore", "--take-over", "--warehouse", heir]))
tally(answer.code == 0, "a take-over", answer)
expect(heir, "alter table owned change n m int; insert overwrite table owned values (2); select m from owned", "2")
answer = ask(local, "insert into owned values (3)")
tally("has taken over" in answer.error, "the former owner is fenced off", answer)

must(local, "copy (select 'Oslo' as city, 3 as n) to 's3://open/cities/a.csv'")
del ENV["AWS_ACCESS_KEY_ID"], ENV["AWS_SECRET_ACCESS_KEY"]
unsigned = "set fs.s3a.aws.credentials.provider=anonymous; "
expect(local, unsigned + "select n from 's3://open/cities/'", "3")
answer = ask(local, unsigned + "select count(*) from large")
tally("DENIED" in answer.error, "a private bucket needs credentials", answer)
tally.end("checks against SeaweedFS hold")
