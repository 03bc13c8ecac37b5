#!/usr/bin/env python3
"""Fluent Bit tails logs and writes them to a real S3 server with its default record. Their fields must be columns.

usage: fluent_bit.py WINNOW [FOLDER]

The objects are copied to FOLDER. Debian has no package of Fluent Bit. Unless fluent-bit is on the PATH, the server gets
the objects in testdata/fluent-bit instead, which version 5.1.1 wrote in this check.
"""

import gzip
import json
import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

from support.bench import workload
from support.hosts import isolate, run
from support.servers import CACHE
from support.serving import daemon, free_port, wait_until

RECORDED = Path(__file__).parents[2] / "testdata/fluent-bit"
ROUNDS, LINES = 2, 300  # each round becomes at least one object


def clock(n: int) -> str:
    return f"10:{n // 60:02}:{n % 60:02}"


def event(n: int) -> dict[str, str | int]:
    return {"time": f"2025-03-01T{clock(n)}Z", "msg": f"request {n}", "status": 200 if n % 3 else 503, "bytes": n}


def nginx(n: int) -> str:
    return f'192.0.2.7 - - [01/Mar/2025:{clock(n)} +0000] "GET /{n} HTTP/1.1" {event(n)["status"]} {n} "-" "curl/8.5.0"'


FORMATS: dict[str, Callable[[int], str]] = {
    "nginx": nginx,
    "json": lambda n: json.dumps(event(n)),
    "logfmt": lambda n: 'time={time} msg="{msg}" status={status} bytes={bytes}'.format_map(event(n)),
    "cri": lambda n: f"2025-03-01T{clock(n)}.000000000Z stdout F {json.dumps(event(n))}",
}
BUCKETS = {"plain": [], "gzip": ["compression=gzip"]}


def plugin(flag: str, name: str, *properties: str) -> list[str]:
    return [flag, name, *(word for setting in properties for word in ("-p", setting))]


def shipper(folder: Path, endpoint: str) -> list[str]:
    command = ["fluent-bit", "--quiet", "--flush", "0.2"]
    for tag in FORMATS:
        parser = ["multiline.parser=cri"] if tag == "cri" else []
        command += plugin("-i", "tail", f"path={folder / tag}.log", f"tag={tag}", "read_from_head=on", *parser)
    for bucket, options in BUCKETS.items():
        command += plugin("-o", "s3", "match=*", f"bucket={bucket}", f"endpoint={endpoint}", f"store_dir={folder / bucket}",
                          "use_put_object=on", "total_file_size=1M", "upload_timeout=1s", *options)
    return command


def has_arrived(folder: Path, lines: int) -> bool:
    """Reports whether the buckets have that many lines of each log."""
    objects = [path.read_bytes() for path in folder.glob("s3/*/fluent-bit-logs/**/*") if path.is_file()]
    texts = [gzip.decompress(data) if data.startswith(b"\x1f\x8b") else data for data in objects]
    return sum(text.count(b"\n") for text in texts) == lines * len(FORMATS) * len(BUCKETS)


def write_round(folder: Path, numbers: range) -> None:
    for tag, line in FORMATS.items():
        with (folder / f"{tag}.log").open("a") as log:
            log.write("".join(line(n) + "\n" for n in numbers))
    if not wait_until(lambda: has_arrived(folder, numbers.stop)):
        sys.exit("Fluent Bit did not upload each line once")


def ship(folder: Path, env: dict[str, str]) -> None:
    for tag in FORMATS:
        (folder / f"{tag}.log").touch()
    with subprocess.Popen(shipper(folder, env["AWS_ENDPOINT_URL"]), env=env) as process:
        try:
            for first in range(0, ROUNDS * LINES, LINES):
                write_round(folder, range(first, first + LINES))
        finally:
            process.kill()


def replay(folder: Path) -> None:
    print("fluent-bit is not on the PATH, so its recorded objects are read")
    for bucket in BUCKETS:
        shutil.copytree(RECORDED, folder / "s3" / bucket / "fluent-bit-logs")
    for path in folder.glob("s3/plain/**/*-object*"):
        path.write_bytes(gzip.decompress(path.read_bytes()))


def has_fields(winnow: str, path: str, env: dict[str, str]) -> bool:
    errors = range(0, ROUNDS * LINES, 3)
    sql = f"set winnow.strict = true; select count(*) as n, sum(bytes) as total from '{path}' where status = 503"
    done = subprocess.run([winnow, "sql", "--format", "csv", "-e", sql], env=env, capture_output=True, text=True, check=False)
    is_right = done.stdout.split() == ["n,total", f"{len(errors)},{sum(errors)}"] and "warning" not in done.stderr
    print(f"{path}: {'ok' if is_right else done.stdout + done.stderr}", flush=True)
    return is_right


def main() -> int:
    if len(sys.argv) < 2:
        print(__doc__)
        return 2
    isolate()  # Fluent Bit ignores AWS_EC2_METADATA_DISABLED
    run("ip", "link", "set", "lo", "up")
    winnow, port = os.path.abspath(sys.argv[1]), free_port()
    with tempfile.TemporaryDirectory(prefix="winnow-test-") as name:
        folder, env = Path(name), workload.s3_environment(f"http://127.0.0.1:{port}", name)
        env = {key: value for key, value in env.items() if not key.lower().endswith("_proxy")}
        for bucket in BUCKETS:
            (folder / "s3" / bucket).mkdir(parents=True)
        server = [str(CACHE / "bin/versitygw"), "--access", "x", "--secret", "x", "--port", f"127.0.0.1:{port}", "--quiet"]
        with daemon([*server, "posix", str(folder / "s3")], port):
            if shutil.which("fluent-bit"):
                ship(folder, env)
            else:
                replay(folder)
            if len(sys.argv) > 2:
                shutil.copytree(folder / "s3", sys.argv[2], dirs_exist_ok=True, ignore=shutil.ignore_patterns(".*"))
            passed = [has_fields(winnow, f"s3://{bucket}/fluent-bit-logs/{tag}/", env) for bucket in BUCKETS for tag in FORMATS]
    return 0 if all(passed) else 1


if __name__ == "__main__":
    sys.exit(main())
