"""An INSERT that succeeds during RENAME PARTITION keeps its rows."""

import subprocess
import threading

import mocks
from harness import DIR, ENV, Tally, ask, begin, end, must, shell

wh, t = DIR + "/wh", Tally()


def rows(sql, where=wh):
    return sorted(ask(where, sql).rows)


class Slow(mocks.S3):
    """Holds back the requests of one shell, as a store far away does."""

    reached, go = threading.Event(), threading.Event()
    late = lambda self, h: True

    def answer(self, h, body):
        if "Credential=slow/" in (h.headers.get("Authorization") or "") and self.late(h):
            self.reached.set()
            self.go.wait(40)
        super().answer(h, body)


s3 = Slow()
ENV["AWS_ENDPOINT_URL"] = s3.url


def meet(slow, quick):
    """quick begins and ends while slow waits for the store. Returns whether each succeeded."""
    s3.reached.clear(), s3.go.clear()
    p = begin(shell(wh, "-e", slow), env={**ENV, "AWS_ACCESS_KEY_ID": "slow"})
    s3.reached.wait(10)
    q = begin(shell(wh, "-e", quick))
    try:
        q.wait(10)  # it may wait for the other
    except subprocess.TimeoutExpired:
        pass
    s3.go.set()
    return end(p).code == 0, end(q).code == 0


must(wh, "create table t (a int) partitioned by (p string) location 's3://strict/t'; insert into t values (1, 'new')")
renamed, inserted = meet("alter table t partition (p = 'new') rename to partition (p = 'done')", "insert into t values (2, 'new')")
got = rows("select a from t")
t(got == ["1"] + ["2"] * inserted, "the row of an INSERT beside RENAME PARTITION is in the table", got)
t.end("tables kept the rows of an INSERT that succeeded")
