"""ALTER SCHEDULED QUERY … DEFINED AS resolves names in the database of the session that runs it."""

from harness import BINARY, DIR, Tally, ask, begin, end, must

wh, t = DIR + "/wh", Tally()


def rows(sql, where=wh):
    return sorted(ask(where, sql).rows)


def report(*words):
    return end(begin([BINARY, "report", *words, "--warehouse", wh]), 110)


must(
    wh,
    "create table t as select 1 a; create database test; create table test.t (a int); create table log (a int);"
    "create scheduled query q cron '0 0 1 1 *' as insert into log select 0",
)
changed = ask(wh, "use test; alter scheduled query q defined as insert overwrite table t select 2").code == 0
report("run", "q")
t(rows("select a from default.t") == ["1"], "the table of another database is left alone", rows("select a from default.t"))
t(rows("select a from test.t") == ["2"] * changed, "the table that was meant has the rows", rows("select a from test.t"))
t.end("tables were as the new definition said")
