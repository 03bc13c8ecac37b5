"""A table without partitions is converted by SET FILEFORMAT PARQUET and INSERT OVERWRITE, or the ALTER is refused."""

from harness import DIR, Tally, ask, must

wh, t = DIR + "/wh", Tally()


def rows(sql, where=wh):
    return sorted(ask(where, sql).rows)


must(wh, "create table t (a int, b string); insert into t values (1, 'x')")
if ask(wh, "alter table t set fileformat parquet").code == 0:
    a = ask(wh, "insert overwrite table t select * from t")
    t(a.code == 0, "the second statement of the recipe works", a.error)
t(rows("select * from t") == ["1,x"], "the table has its rows", ask(wh, "select * from t"))
t.end("steps of the recipe worked")
