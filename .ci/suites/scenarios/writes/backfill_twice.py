"""A repeated backfill skips the runs that have succeeded, even if there are more than the history keeps."""

from harness import BINARY, DIR, Tally, ask, begin, end, must

wh, t = DIR + "/wh", Tally()


def rows(sql, where=wh):
    return sorted(ask(where, sql).rows)


def report(*words):
    return end(begin([BINARY, "report", *words, "--warehouse", wh]), 110)


must(wh, "create table days (d string); create scheduled query q cron '0 6 * * *' as insert into days select '${run.date}'")
report("backfill", "q", "--from", "2020-01-01", "--to", "2020-04-20")
report("backfill", "q", "--from", "2020-01-01", "--to", "2020-04-21")
got = rows("select d from days group by d having count(*) > 1")
t(got == [] and rows("select count(*) from days") != ["0"], "no day is there twice after a backfill is repeated", got)
t.end("repeated backfills added no row twice")
