"""After a catalog is restored from a copy, INSERT works, no file is deleted, and the rows of a table are stable."""

import os
import shutil

from harness import DIR, Tally, ask, must

wh, t = DIR + "/wh", Tally()


def rows(sql, where=wh):
    return sorted(ask(where, sql).rows)


must(wh, f"create external table e (a int) location '{DIR}/data'; insert into e values (1)")
shutil.copyfile(wh + "/.catalog.db", DIR + "/backup")
must(wh, "insert into e values (2); insert into e values (3); insert into e values (4); insert into e values (5)")
files = set(os.listdir(DIR + "/data"))
shutil.copyfile(DIR + "/backup", wh + "/.catalog.db")
want = rows("select a from e")
for n in (20, 30):
    a = ask(wh, f"insert into e values ({n})")
    t(a.code == 0, "an INSERT works after the catalog is restored", a.error)
    want += [str(n)] * (a.code == 0)
    t(files <= set(os.listdir(DIR + "/data")), "no file of the external table is deleted", files - set(os.listdir(DIR + "/data")))
must(wh, "create table other (a int)")
t(rows("select a from e") == sorted(want), "rows do not come and go with statements about other tables", rows("select a from e"))
t.end("checks after a restored catalog were right")
