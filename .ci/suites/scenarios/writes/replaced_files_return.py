"""Files that INSERT OVERWRITE has replaced stay hidden in a copy of the warehouse that was made during a query."""

import os
import shutil
import subprocess

from harness import DIR, Tally, ask, begin, must, shell

wh, t = DIR + "/wh", Tally()


def rows(sql, where=wh):
    return sorted(ask(where, sql).rows)


must(wh, "create table big as select x, repeat('y', 100) y from (select explode(sequence(1, 30000)) x) z")


def slow_reader():
    """A query of another table whose client is slow: it runs until it is killed."""
    p = begin(shell(wh, "-e", "select * from big"))
    p.stdout.read(10)
    return p


must(wh, "create table t (a int); insert into t values (1), (2)")
reader = slow_reader()
must(wh, "insert overwrite table t select a + 10 from t")
shutil.copytree(wh, DIR + "/plain", copy_function=shutil.copy)
os.mkdir(DIR + "/tar")
subprocess.run(f"tar cf - -C {wh} . | tar xf - -C {DIR}/tar", shell=True, check=True)
for how in ("plain", "tar"):
    got = rows("select a from t", f"{DIR}/{how}")
    t(got == ["11", "12"], f"the {how} copy has the table's rows once", got)
t.end("copies that were made beside a reader had each row once")
