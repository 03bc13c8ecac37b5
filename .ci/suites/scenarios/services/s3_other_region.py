"""A bucket in another region than AWS_REGION is found automatically, also by concurrent requests."""

import re
import time

import mocks
from harness import DIR, ENV, UNCACHED, Node, Tally, ask, give_up, must, wait_until


class Far(mocks.S3):
    """Returns 301 with x-amz-bucket-region for a request that is signed for another region."""

    def answer(self, h, body):
        if re.search(r"/\d{8}/([^/]+)/s3/", h.headers.get("Authorization", ""))[1] == "eu-west-1":
            return super().answer(h, body)
        time.sleep(0.05 if h.command == "HEAD" else 0.3)  # a listing takes a little longer
        h.send(
            301,
            b"<Error><Code>PermanentRedirect</Code><Message>The bucket you are attempting to access must be addressed using the specified endpoint.</Message></Error>",
            x_amz_bucket_region="eu-west-1",
        )


s3, tally, wh = Far(), Tally(), DIR + "/wh"
for day in range(1, 9):
    s3.objects["b"][f"logs/day={day}/a.csv"] = b"1\n"
    s3.objects["b"][f"flat/{day}.csv"] = b"1\n"
ENV.update(AWS_ENDPOINT_URL=s3.url, AWS_REGION="eu-west-1")
must(
    wh,
    "create external table flat (n int) location 's3://b/flat'; create external table slash (n int) location 's3://b/flat/';"
    "create external table logs (n int) partitioned by (day int) location 's3://b/logs'; msck repair table logs",
)
for region in "eu-west-1", "us-east-1":
    ENV["AWS_REGION"] = region
    for what, sql, want in [
        ("a table", "select sum(n) from flat", "8"),
        ("a table whose location ends with a slash", "select sum(n) from slash", "8"),
        ("partitions", "select sum(n) from logs where day in (1, 3, 5, 7)", "4"),
        ("a join of two tables", "select count(*) from slash join logs using (n)", "64"),
        ("a folder", "select count(*) > 0 from 's3://b/flat'", "true"),
    ]:
        a = ask(wh, sql, "--set", UNCACHED)
        tally(a.rows == [want], f"{what}, with AWS_REGION={region}", a.error or a.rows)
one = Node("c", "coordinator")
Node("w", "worker", join=one.at["gossip"])
if not wait_until(lambda: ask(one.at["flight"], "select count(*) from sys.nodes").rows == ["2"]):
    give_up("the worker did not join")
a = ask(one.at["flight"], "select sum(n) from slash")
tally(a.rows == ["8"], "the first query of a worker, with AWS_REGION=us-east-1", a.error or a.rows)
tally.end("queries find the bucket")
