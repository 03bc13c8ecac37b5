"""skip_all_glacier, which the error advises, also leaves out objects in the archive tiers of Intelligent-Tiering, or the error gives other advice."""

import mocks
from harness import DIR, ENV, Tally, ask, must


class Tiered(mocks.S3):
    def answer(self, h, body):
        send = h.send
        h.send = lambda code, body=b"", **more: send(code, body.replace(b">GLACIER<", b">INTELLIGENT_TIERING<"), **more)
        super().answer(h, body)
        del h.send


s3, tally, wh = Tiered(), Tally(), DIR + "/wh"
s3.objects["cold"].update({"t/new.csv": b"1\n", "t/old.csv": b"2\n"})
ENV["AWS_ENDPOINT_URL"] = s3.url
must(wh, "create external table t (n int) location 's3://cold/t/'")
a = ask(wh, "select sum(n) from t", "--set", "fs.s3a.glacier.read.restored.objects=skip_all_glacier")
tally(a.rows == ["1"] or "SKIP_ALL_GLACIER" not in a.error, "the error does not advise the setting that is already set", a.error)
tally.end("errors help with an archive tier")
