"""The spans from ${run.previous} to ${run.time} do not overlap, also for the first planned run after a backfill."""

import itertools

from harness import BINARY, DIR, Tally, ask, begin, end, give_up, must, wait_until

wh, t = DIR + "/wh", Tally()


def rows(sql, where=wh):
    return sorted(ask(where, sql).rows)


def report(*words):
    return end(begin([BINARY, "report", *words, "--warehouse", wh]), 110)


def overlaps():
    spans = sorted((r.split(",") for r in rows("select * from spans")), key=lambda s: s[1])
    return [(a, b) for a, b in itertools.pairwise(spans) if b[0] < a[1]] if len(spans) > 1 else give_up("too few runs")


must(wh, "create table spans (f string, t string); create scheduled query q every 2 second as insert into spans select '${run.previous}', '${run.time}'")
report("backfill", "q", "--from", "2020-01-01 00:00:00", "--to", "2020-01-01 00:00:04")
backfilled = len(rows("select * from spans"))
if not wait_until(lambda: report("run-due").code == 0 and len(rows("select * from spans")) > backfilled):
    give_up("no planned run became due")
t(not overlaps(), "the first planned run does not cover the backfilled times", overlaps())
t.end("series of runs had no overlap")
