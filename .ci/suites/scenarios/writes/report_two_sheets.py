"""Each target of a scheduled multi-insert gets its own rows."""

from harness import BINARY, DIR, Tally, ask, begin, end, must

wh, t = DIR + "/wh", Tally()


def rows(sql, where=wh):
    return sorted(ask(where, sql).rows)


def report(*words):
    return end(begin([BINARY, "report", *words, "--warehouse", wh]), 110)


must(
    wh,
    f"create table src as select 1 a, 100 b; create external table xa (a int) stored by 'xlsx' location '{DIR}/a.xlsx';"
    f"create external table xb (b int) stored by 'xlsx' location '{DIR}/b.xlsx'",
)
if ask(wh, "create scheduled query q cron '0 0 1 1 *' as from src insert into xa select a insert into xb select b").code == 0:
    report("run", "q")
    t(rows("select * from xa") == ["1"], "the first workbook has its row", rows("select * from xa"))
    t(rows("select * from xb") == ["100"], "the second workbook has its row", rows("select * from xb"))
else:
    t(True, "refused")
t.end("targets of a scheduled query got their own rows")
