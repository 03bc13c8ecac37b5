"""Follows docs/erasure.md in the archive of docs/retention.md, on SeaweedFS, and searches all bytes for the erased ID.

usage: erasure.py WINNOW

The search must find the ID in each place until the step that clears that place. The files are read without winnow.
"""

import gzip
import io
import json
import os
import random
import re
import subprocess
import sys
import tempfile
import time
import zlib
from collections import Counter, defaultdict
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import boto3
import pyarrow.parquet
from support import nodes
from support.carving import encodings_with
from support.hosts import NO_METADATA
from support.servers import CACHE
from support.storage import server

DOCS = Path(__file__).resolve().parents[2] / "docs"
BUCKET, ID, SECOND_ID = "erasure", "c7f3a9c1e", "d41b8e07a"
EXPIRED_DAY, DAY, NEXT_DAY = "2024-01-15", "2024-05-01", "2024-05-02"
SETTLED_SECONDS = 2.5  # younger files are neither cached nor indexed

# The places, by the start of the names of their files. The first match counts.
PLACES = {
    "old versions": "noncurrent/", "text": "s3/logs/raw/", "copy": "s3/logs/archive/", "trash": "s3/logs/.winnow-trash/",
    "index": "s3/index/", "old backup": "s3/backups/monday/", "catalog in the new backup": "s3/backups/tuesday/data/catalog.db",
    "catalog copy": "s3/catalog/", "catalog": "warehouse/.catalog.db", "local trash": "warehouse/.trash/",
    "history": "warehouse/.winnow-history/", "cache": ".cache/", "shell history": ".local/state/",
    "audit log": "audit.log", "file with the ID": "erase.txt",
}
# The last section of the guide names these. A run of the conversion has quoted the corrupt record in the catalog.
EXCEPTIONS = {"catalog", "catalog copy", "catalog in the new backup", "audit log"}


def expect(holds: object, what: str) -> None:
    if not holds:
        sys.exit("broken: " + what)


def blocks(page: str, heading: str, language: str) -> list[str]:
    """Returns the examples in the section whose heading begins so, without those of its repairs."""
    section = (DOCS / page).read_text().split(f"\n## {heading}")[1].split("\n## ")[0].split("\n### When the text stays")[0]
    return re.findall(rf"(?ms)^```{language}\n(.*?)^```$", section.replace("s3://b/", f"s3://{BUCKET}/"))


def deliveries() -> dict[str, list[str]]:
    """Returns the lines of each text file, by its key. The names are like those of several shippers."""
    draw = random.Random(1)

    def lines(day: str, count: int, *users: str) -> list[str]:
        return [
            json.dumps({"ts": f"{day}T10:00:{n % 60:02}Z", "url": f"/users/{user}/{draw.getrandbits(32):x}", "status": 200,
                        "user": user})
            for n, user in enumerate(users * (count // len(users)))
        ]

    corrupt = f'{{"user": "{ID}", "url": "/ca'
    files = {
        f"{EXPIRED_DAY}/a.json.gz": lines(EXPIRED_DAY, 20, "ann", ID),
        f"{DAY}/1714557600-0d1f2a3b.log.gz": lines(DAY, 1200, "ann", "bob", ID, SECOND_ID),
        f"{DAY}/web-1-2024-05-01-10-00-00-5c1e.gz": [*lines(DAY, 9, "bob", SECOND_ID, "cy"), corrupt, '{"user": "bob", "ur'],
        f"{DAY}/hosts-merged-1.json.gz": lines(DAY, 10, "ann", ID),
        f"{DAY}/hosts-merged-2.json.gz": lines(DAY, 10, "ann", "bob"),
        f"{NEXT_DAY}/only.json.gz": lines(NEXT_DAY, 5, ID),
    }
    return {"logs/raw/day=" + name: text for name, text in files.items()}


def gzip_in_blocks(lines: list[str]) -> bytes:
    """Ends a deflate block every 200 lines, so that the index can divide a small file."""
    packer = zlib.compressobj(wbits=31)
    pieces = ("".join(line + "\n" for line in lines[at:at + 200]).encode() for at in range(0, len(lines), 200))
    return b"".join(packer.compress(piece) + packer.flush(zlib.Z_BLOCK) for piece in pieces) + packer.flush()


class Site:
    """A bucket with versioning, and a home folder with the warehouse, the caches, the logs and temporary files."""

    def __init__(self, winnow: str, home: Path, store: dict[str, str]) -> None:
        self.winnow, self.home, self.warehouse = winnow, home, str(home / "warehouse")
        for name in [name for name in os.environ if name.startswith(("AWS_", "WINNOW_CACHE", "XDG_"))]:
            del os.environ[name]
        (home / "tmp").mkdir()
        os.environ.update(store | NO_METADATA, HOME=str(home), TMPDIR=str(home / "tmp"), TZ="UTC")
        os.environ.update(WINNOW_WAREHOUSE=self.warehouse, WINNOW_CACHE_DIR=str(home / ".cache/winnow"))
        os.environ["WINNOW_REAL_CACHE"] = str(CACHE)  # its default, which stopping the S3 server needs, depends on HOME
        self.s3 = boto3.client("s3")
        self.s3.create_bucket(Bucket=BUCKET)
        self.s3.put_bucket_versioning(Bucket=BUCKET, VersioningConfiguration={"Status": "Enabled"})

    def run(self, *command: str) -> str:
        done = subprocess.run(command, cwd=self.home, input="", capture_output=True, text=True, timeout=120, check=False)
        expect(done.returncode == 0, f"{command}: {done.stderr}")
        return done.stdout

    def sql(self, statements: str, *flags: str) -> list[str]:
        return self.run(self.winnow, "sql", "--format", "csv", "--no-header", *flags, "-e", statements).splitlines()

    def backfill(self, name: str, day: str) -> None:
        self.run(self.winnow, "report", "backfill", name, "--from", day, "--to", day)

    def follow(self, step: int) -> str:
        """Runs the commands of a step of the guide, and returns their output. boto3 stands in for the AWS CLI."""
        output = ""
        script = "".join(blocks("erasure.md", f"{step}. ", "sh")).replace("/data/warehouse", '"$WINNOW_WAREHOUSE"')
        for part in re.split(r"(?m)^(aws .*)$", script):
            if part.startswith("aws "):
                for key in self.objects(part.removeprefix(f"aws s3 rm --recursive s3://{BUCKET}/")):
                    self.s3.delete_object(Bucket=BUCKET, Key=key)
            else:
                output += self.run("sh", "-ec", 'winnow() { "$0" "$@"; }\n' + part, self.winnow)
        return output

    @contextmanager
    def serving(self) -> Iterator[str]:
        """Runs a server with an audit log and a catalog copy, and gives its address."""
        logs = ["env", f"WINNOW_AUDIT_LOG={self.home}/audit.log", f"WINNOW_CATALOG_COPY=s3://{BUCKET}/catalog"]
        process, addresses = nodes.start(self.winnow, str(self.home), "server", self.warehouse, "both", inside=logs)
        try:
            yield addresses["flight"]
        finally:
            nodes.stop([process])

    def versions(self, prefix: str = "") -> Iterator[tuple[str, str, bool]]:
        """Yields the key and the ID of each version of an object, and whether it is current."""
        for page in self.s3.get_paginator("list_object_versions").paginate(Bucket=BUCKET, Prefix=prefix):
            yield from ((v["Key"], v["VersionId"], v["IsLatest"]) for v in page.get("Versions", []) if v["Key"][-1] != "/")

    def read(self, key: str, version: str) -> bytes:
        return bytes(self.s3.get_object(Bucket=BUCKET, Key=key, VersionId=version)["Body"].read())

    def objects(self, prefix: str) -> dict[str, bytes]:
        return {key: self.read(key, version) for key, version, current in self.versions(prefix) if current}

    def data_files(self, prefix: str) -> dict[str, bytes]:
        return {key: data for key, data in self.objects(prefix).items() if not re.search(r"/[._]", key)}

    def expire_versions(self) -> None:
        """Does what a lifecycle rule would."""
        for key, version, current in list(self.versions()):
            if not current:
                self.s3.delete_object(Bucket=BUCKET, Key=key, VersionId=version)

    def search(self) -> dict[str, set[str]]:
        """Returns the encodings of the ID by its places. A file in no known place counts as a place."""
        files = [(str(path.relative_to(self.home)), path.read_bytes()) for path in self.home.rglob("*") if path.is_file()]
        for key, version, current in self.versions():
            files.append((("s3/" if current else "noncurrent/") + key, self.read(key, version)))
        found: dict[str, set[str]] = defaultdict(set)
        for name, data in files:
            if encodings := encodings_with(ID.encode(), data) | encodings_with(ID.encode(), name.encode()):
                found[next((place for place, start in PLACES.items() if name.startswith(start)), name)] |= encodings
        return found


def build_archive(site: Site, files: dict[str, list[str]]) -> None:
    for key, lines in files.items():
        site.s3.put_object(Bucket=BUCKET, Key=key, Body=gzip_in_blocks(lines))
    for heading in ("Keep the text", "Convert to Parquet"):
        site.sql("".join(blocks("retention.md", heading, "sql")))
    site.sql("alter scheduled query expire_raw disable; alter scheduled query expire_archive disable")
    site.backfill("convert_days", "2024-05-03")
    site.sql(f"set winnow.force.overwrite = true; delete from raw where day = '{EXPIRED_DAY}'")
    site.sql("create table sample as select url from raw where day = '2024-05-02'")
    site.run(site.winnow, "backup", f"s3://{BUCKET}/backups/monday")
    site.sql("drop table sample")
    time.sleep(SETTLED_SECONDS)
    site.sql("set winnow.index.block.bytes = 32768; analyze table raw compute statistics for columns `$raw`, url")
    with site.serving() as address:
        for table in ("raw", "raw", "logs"):
            site.sql(f"select status, max(url) from {table} group by status", "--server", address)
        site.sql(f"select count(*) from raw where url like '%{ID}%'", "--server", address)
    # Only a shell on a terminal writes its history.
    history = site.home / ".local/state/winnow/history"
    history.parent.mkdir(parents=True, exist_ok=True)
    history.write_text(f"select * from raw where url like '%{ID}%';\n")


def check_others(site: Site, files: dict[str, list[str]], *erased: str) -> None:
    """All other records must be in the text, the copy and the view once, also after a further conversion."""
    kept = {key: [line for line in lines if not any(name in line for name in erased)] for key, lines in files.items()}
    expected = ["".join(line + "\n" for line in lines).encode() for key, lines in kept.items() if lines and EXPIRED_DAY not in key]
    text = [gzip.decompress(data) for data in site.data_files("logs/raw/").values()]
    expect(sorted(text) == sorted(expected), "the other records of the text have their bytes and their order")
    expect(not site.sql("select source from unverified"), "unverified is empty")
    site.backfill("convert_days", f"2024-06-0{len(erased)}")
    rows = Counter((f"s3://{BUCKET}/{key}", line) for key, lines in kept.items() for line in lines)
    tables = [pyarrow.parquet.read_table(io.BytesIO(data), use_threads=False) for data in site.data_files("logs/archive/").values()]
    copied = Counter((row["source"], row["record"]) for table in tables for row in table.to_pylist())
    expect(copied == rows, "the copy has each other record once")
    seen = Counter(bytes.fromhex(record).decode() for record in site.sql("select hex(record) from logs"))
    expect(seen == Counter(line for _, line in rows.elements()), "logs has each other record once")
    print(f"{rows.total()} of {sum(map(len, files.values()))} records are left, each once and unchanged")


def check_places(site: Site, when: str, expected: set[str]) -> dict[str, set[str]]:
    found = site.search()
    expect(found.keys() == expected, f"{when}, the ID is also in {found.keys() - expected}, and not in {expected - found.keys()}")
    return found


def erase(site: Site, files: dict[str, list[str]]) -> None:
    (site.home / "erase.txt").write_text(ID + "\n")
    places = PLACES.keys() - {"catalog in the new backup"}
    found = check_places(site, "at first", places)
    print("at first:", "; ".join(f"{place} ({', '.join(sorted(found[place]))})" for place in sorted(found)))
    for place, encoding in {"text": "gzip", "copy": "zstd", "index": "deflate", "cache": "s2"}.items():
        expect(encoding in found[place], f"the search decodes {encoding} in the {place}")

    cleared_by_step: list[set[str]] = [
        set(), {"text", "copy"}, {"file with the ID"}, {"trash", "local trash"}, {"index"},
        {"cache", "history", "shell history"}, {"old backup"},
    ]
    for step, cleared in enumerate(cleared_by_step, start=1):
        output = site.follow(step)
        if step == 3:
            expect("\n0,0\n" in output, "the guide's check finds no record: " + output)
        if step == 7:
            places.add("catalog in the new backup")
        places -= cleared
        check_places(site, f"after step {step}", places)
    site.expire_versions()
    check_others(site, files, ID)
    site.expire_versions()
    check_places(site, "at last", EXCEPTIONS)
    print("at last:", "; ".join(sorted(EXCEPTIONS)))


def erase_again(site: Site, files: dict[str, list[str]]) -> None:
    """A second erasure renames the copies of the first."""
    (site.home / "erase.txt").write_text(SECOND_ID + "\n")
    for step in (1, 2, 3):
        site.follow(step)
    check_others(site, files, ID, SECOND_ID)


def clear_catalog(site: Site) -> None:
    """The guide's remedy for a schedule whose run has quoted the ID."""
    site.sql("drop scheduled query convert_days")
    site.run(site.winnow, "vacuum", "--yes")
    site.sql("create scheduled query again cron '0 3 * * *' as analyze table raw compute statistics")
    site.run(site.winnow, "backup", f"s3://{BUCKET}/backups/wednesday")
    for key in site.objects("backups/tuesday/"):
        site.s3.delete_object(Bucket=BUCKET, Key=key)
    site.expire_versions()
    check_places(site, "without that schedule", {"audit log"})


def main() -> None:
    with tempfile.TemporaryDirectory() as home, server("seaweedfs") as store:
        site, files = Site(os.path.abspath(sys.argv[1]), Path(home), store), deliveries()
        build_archive(site, files)
        erase(site, files)
        erase_again(site, files)
        clear_catalog(site)


if __name__ == "__main__":
    main()
