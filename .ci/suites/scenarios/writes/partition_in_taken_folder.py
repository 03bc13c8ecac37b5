"""A new partition does not share its folder with a renamed partition. The INSERT may be refused."""

from harness import DIR, Tally, ask, must

wh, t = DIR + "/wh", Tally()


def rows(sql, where=wh):
    return sorted(ask(where, sql).rows)


must(
    wh,
    f"create external table t (a int) partitioned by (day string) location '{DIR}/t'; insert into t values (1, 'today');"
    "alter table t partition (day = 'today') rename to partition (day = '2024-05-06')",
)
ok = ask(wh, "insert into t values (2, 'today')").code == 0
t(rows("select * from t") == ["1,2024-05-06"] + ["2,today"] * ok, "each row is once in the table, in its partition", rows("select * from t"))
t.end("tables had each row once")
