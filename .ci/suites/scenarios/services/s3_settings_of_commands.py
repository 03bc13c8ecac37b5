"""Commands that read S3 outside a statement use the settings of their session."""

import mocks
from harness import BINARY, DIR, ENV, Tally, begin, end

s3, t = mocks.S3(), Tally()
s3.objects["payer"]["t/a.csv"] = b"n,s\n1,needle\n"
ENV.update(AWS_ENDPOINT_URL=s3.url, AWS_ACCESS_KEY_ID="test", AWS_SECRET_ACCESS_KEY="test", AWS_REGION="us-east-1")
HADOOP = "set winnow.strict=true; set fs.s3a.aws.credentials.provider=org.apache.hadoop.fs.s3a.SimpleAWSCredentialsProvider"
for words in (
    ["grep", "needle", "s3://payer/t"],
    ["grep", "-r", "needle", "s3://payer/t"],
    ["tail", "-c", "9", "s3://payer/t/a.csv"],
    ["s3://payer/t/a.csv", "-e", "select s from a"],
    ["sql", "-e", HADOOP + "; select s from 's3://payer/t'"],
):
    a = end(begin([BINARY, *words, "--warehouse", DIR + "/wh", "--set", "fs.s3a.requester.pays.enabled=true"]))
    t(a.code == 0 and "needle" in str(a.rows), " ".join(words), a)
t.end("commands use the settings of S3")
