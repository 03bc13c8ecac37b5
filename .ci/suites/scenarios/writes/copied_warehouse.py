"""A copy of a warehouse reads all files of an external table, including those that the original writes later."""

import shutil

from harness import DIR, Tally, ask, must

wh, t = DIR + "/wh", Tally()


def rows(sql, where=wh):
    return sorted(ask(where, sql).rows)


must(wh, f"create external table e (a int) location '{DIR}/data'; insert into e values (1)")
copy = shutil.copytree(wh, DIR + "/copy")
must(wh, "insert into e values (2); insert into e values (3)")
t(rows("select a from e", copy) == ["1", "2", "3"], "the copy reads all files", rows("select a from e", copy))
must(copy, "create table other (a int); insert into other values (1)")
t(rows("select a from e", copy) == ["1", "2", "3"], "the copy reads all files after a write of its own", rows("select a from e", copy))
t.end("results of a copied warehouse had all rows")
