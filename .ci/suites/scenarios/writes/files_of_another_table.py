"""Renaming a managed table does not take files away from an external table."""

from harness import DIR, Tally, ask, must

wh, t = DIR + "/wh", Tally()


def rows(sql, where=wh):
    return sorted(ask(where, sql).rows)


must(
    wh,
    "create table m (a int) partitioned by (p string); insert into m values (1, 'x'); create external table e (a int) partitioned by (p string);"
    f"alter table e add partition (p = 'x') location '{wh}/m/p=x'",
)
ask(wh, "alter table m rename to m2")
t(rows("select a from e") == ["1"], "an external table keeps its rows when a managed one is renamed", rows("select a from e"))
t.end("tables kept their rows")
