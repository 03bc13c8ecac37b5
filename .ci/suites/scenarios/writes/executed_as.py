"""A scheduled query that is executed as a user has that user's privileges, whichever process runs it."""

import json
import subprocess
from pathlib import Path

from harness import BINARY, DIR, ENV, Tally, begin, end, give_up, must, wait_until

wh, t = DIR + "/wh", Tally()


def report(*words):
    return end(begin([BINARY, "report", *words, "--warehouse", wh]), 110)


ENV["WINNOW_PASSWORD"] = "only for this test"
for user in ("root", "bob"):
    end(begin([BINARY, "user", "add", user, "--users-file", DIR + "/users"]))
Path(DIR, "rules.json").write_text(json.dumps({"tables": [{"user": "bob", "table": "sales", "filter": "region = 'north'"}]}))
begin(
    [
        BINARY,
        "serve",
        "--warehouse",
        wh,
        "--users-file",
        DIR + "/users",
        "--rules-file",
        DIR + "/rules.json",
        "--ready-file",
        DIR + "/ready",
        *(f"--{port}=127.0.0.1:0" for port in ("flight", "http", "rpc", "gossip")),
    ],
    stdout=subprocess.DEVNULL,
    stderr=subprocess.DEVNULL,
)
if not wait_until(Path(DIR, "ready").exists):
    give_up("the server did not start")
server = json.loads(Path(DIR, "ready").read_text())["flight"]
must(
    server,
    "create table sales (region string); insert into sales values ('north'), ('south'); create table mine (region string);"
    "grant select on table sales to user bob; grant select, insert on table mine to user bob;"
    "create scheduled query q cron '0 0 1 1 *' executed as 'bob' as insert into mine select * from sales",
    "-u",
    "root",
)
report("run", "q")
got = must(server, "select * from mine", "-u", "bob")
t("south" not in got, "bob's report has no row that his filter hides", got)
t.end("runs had their user's privileges")
