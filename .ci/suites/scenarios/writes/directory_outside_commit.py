"""A statement that fails does not publish its INSERT OVERWRITE DIRECTORY."""

import os
from pathlib import Path

from harness import BINARY, DIR, Tally, ask, begin, end, must

wh, t = DIR + "/wh", Tally()


def report(*words):
    return end(begin([BINARY, "report", *words, "--warehouse", wh]), 110)


files = lambda name: [f for f in os.listdir(f"{DIR}/{name}") if f[0] not in "._"] if os.path.isdir(f"{DIR}/{name}") else []

must(wh, "create table src as select 1 a; create table t (a int)")
a = ask(wh, f"from src insert overwrite directory '{DIR}/out' select a insert into t select assert_true(a < 0)")
t(a.code != 0 and not files("out"), "a statement that fails leaves no folder of rows", files("out"))

os.mkdir(DIR + "/bad")
Path(DIR, "bad/a.json").write_text('{"a":1}\nxx\nyy\n')
must(
    wh,
    f"create external table bad (a int) stored as jsonfile location '{DIR}/bad';"
    f"create scheduled query q cron '0 0 1 1 *' properties ('max.bad.rows'='1%') as insert overwrite directory '{DIR}/export' select * from bad",
)
a = report("run", "q")
t(a.code != 0 and not files("export"), "a run that max.bad.rows refuses publishes nothing", files("export"))
t.end("failed statements left nothing")
