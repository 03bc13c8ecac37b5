"""Temporary credentials are renewed before they expire, and a credential_process may take as long as the SDK allows."""

import sys
import time
from pathlib import Path

import mocks
from harness import DIR, ENV, UNCACHED, Tally, ask, must


class Strict(mocks.S3):
    """The token is its own expiry time. A request is checked when it has arrived, 100 ms after it was signed."""

    def answer(self, h, body):
        time.sleep(0.1)
        if float(h.headers.get("X-Amz-Security-Token")) < time.time():
            return mocks.refuse(h, 400, "ExpiredToken", "The provided token has expired.")
        super().answer(h, body)


s3, tally, wh = Strict(), Tally(), DIR + "/wh"
s3.objects["b"]["t/a.csv"] = b"1\n"
Path(DIR, "process.py").write_text("""import datetime, json, os, sys, time
time.sleep(float(sys.argv[1]))
first = not os.path.exists(sys.argv[2])
open(sys.argv[2], "w")
end = int(time.time()) + (3 if first and sys.argv[1] == "0" else 3600)  # the last seconds of the first ones, then new ones
print(json.dumps({"Version": 1, "AccessKeyId": "x", "SecretAccessKey": "x", "SessionToken": str(end),
                  "Expiration": datetime.datetime.fromtimestamp(end, datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")}))
""")
del ENV["AWS_ACCESS_KEY_ID"], ENV["AWS_SECRET_ACCESS_KEY"]
ENV.update(AWS_ENDPOINT_URL=s3.url, AWS_CONFIG_FILE=DIR + "/config")
use = lambda wait, mark: Path(DIR, "config").write_text(f"[default]\ncredential_process = {sys.executable} {DIR}/process.py {wait} {DIR}/{mark}\n")
use(0.1, "made")
must(wh, "create external table t (n int) location 's3://b/t/'")
use(0, "short")
a = ask(wh, "select sum(n) from t;" * 25, "--set", UNCACHED)
tally(a.rows == ["1"] * 25, "queries continue while credentials expire and new ones are available", a.error)
use(7, "slow")
a = ask(wh, "select sum(n) from t", "--set", UNCACHED)
tally(a.rows == ["1"], "a credential_process that takes 7 seconds", a.error)
tally.end("kinds of temporary credentials work")
