"""Two processes that add rows to one workbook in S3 lose none. The mock honours If-Match and If-None-Match, as S3 does."""

import hashlib
import time

import mocks
from harness import DIR, ENV, UNCACHED, Tally, begin, end, must, shell


class Conditional(mocks.S3):
    def answer(self, h, body):
        if h.command != "PUT" or ".xlsx" not in h.path:
            return super().answer(h, body)
        time.sleep(1)  # the upload
        with self.lock:  # S3 compares and stores in one step
            old = self.objects["b"].get(h.path.partition("?")[0][3:])
            if h.headers.get("If-Match") not in (None, old is not None and f'"{hashlib.md5(old).hexdigest()}"'):
                return mocks.refuse(h, 412, "PreconditionFailed")
            return super().answer(h, body)


s3, tally = Conditional(), Tally()
ENV["AWS_ENDPOINT_URL"] = s3.url
for what, houses in ("one warehouse", ("a", "a")), ("two warehouses", ("b", "c")):
    houses = [f"{DIR}/{h}" for h in houses]
    for wh in set(houses):
        must(wh, f"create external table t (n int) stored by 'xlsx' location 's3://b/{houses[0][-1]}.xlsx'")
    must(houses[0], "insert into t values (0)")
    ends = [end(p) for p in [begin(shell(wh, "-e", f"insert into t values ({i + 1})")) for i, wh in enumerate(houses)]]
    want = ["0"] + [str(i + 1) for i, a in enumerate(ends) if a.code == 0]
    got = must(houses[0], "select n from t order by n", "--set", UNCACHED)
    tally(got == want, f"each INSERT that succeeded has its row, with {what}", f"want {want}, got {got}")
tally.end("pairs of writers lose no row")
