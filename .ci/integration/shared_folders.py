#!/usr/bin/env python3
"""Checks that pyarrow, DuckDB and Polars find winnow's rows in a table's folder after each of many random writes.

usage: shared_folders.py WINNOW [--writes N] [--seed N] [--stores disk s3]

Each write is one process of `winnow sql`. S3 is moto on loopback, which DuckDB reads through fsspec, because it would
download its own extension for S3. The check needs the packages of venv:lake.
"""

import argparse
import collections
import logging
import os
import random
import subprocess
import tempfile
from dataclasses import dataclass
from pathlib import Path

import duckdb
import polars as pl
import pyarrow as pa
import pyarrow.dataset as ds
import pyarrow.fs as pafs
import pyarrow.parquet as pq
from fsspec.implementations.arrow import ArrowFSWrapper
from moto.server import ThreadedMotoServer


@dataclass
class Table:
    """A table with the column n, and perhaps the partition column p."""

    name: str
    folder: str
    external: bool
    partitioned: bool

    def create(self) -> str:
        """Returns its definition."""
        return (
            f"create {'external' * self.external} table {self.name} (n int) "
            f"{'partitioned by (p int)' * self.partitioned} stored as parquet location '{self.folder}'"
        )


class Bucket(ArrowFSWrapper):  # type: ignore[misc]
    """pyarrow's S3 under a scheme for which DuckDB loads no extension."""

    protocol = "bucket"
    root_marker = ""


class Lake:
    """Tables below one folder, and a warehouse that writes them."""

    def __init__(self, binary: str, home: str, root: str, files: pafs.FileSystem, seed: int) -> None:
        self.binary, self.home, self.files, self.random = binary, home, files, random.Random(seed)
        self.duck = duckdb.connect(config={"autoinstall_known_extensions": False, "threads": 1})
        self.duck.register_filesystem(Bucket(files))
        self.tables = [Table(f"t{i}", f"{root}/t{i}", bool(i & 1), bool(i & 2)) for i in range(4)]
        self.export = Table("export", f"{root}/export", external=True, partitioned=False)
        self.sql(";".join(t.create() for t in [*self.tables, self.export]))
        self.sql("insert into t1 values (0)")

    def run(self, *args: str) -> str:
        """Returns the output of a command, which must succeed."""
        command = [self.binary, *args, "--warehouse", f"{self.home}/warehouse"]
        done = subprocess.run(command, cwd=self.home, capture_output=True, text=True, timeout=120, check=False)
        if done.returncode != 0:
            raise SystemExit(f"{args}\n{done.stderr}")
        return done.stdout

    def sql(self, text: str) -> list[int]:
        """Runs statements, and returns the numbers that they print."""
        lines = self.run("sql", "-q", "--format", "csv", "-e", text).splitlines()
        return sorted(int(line) for line in lines if line.isdigit())

    def statements(self, t: Table, n: int) -> dict[str, str]:
        """Returns the writes that are possible for a table, by kind. New rows begin at n."""
        p = self.random.randrange(3)
        rows = f"select cast(x as int) n from (select explode(sequence({n}, {n + self.random.randrange(4)})) x) s"
        if t is self.export:
            export = f"insert overwrite directory '{t.folder}' stored as parquet select n from ({rows}) r"
            unload = f"set winnow.force.overwrite=true; unload ({rows}) to '{t.folder}' with (format = 'parquet')"
            return {"export": export, "empty export": f"{export}; {export} where false", "unload": unload}
        target = t.name + f" partition (p = {p})" * t.partitioned
        spread = f"select n {', n % 3 p' * t.partitioned} from ({rows}) r"
        load = f"copy ({rows}) to '{self.home}/{n}.parquet'; load data local inpath '{self.home}/{n}.parquet'"
        writes = {
            "insert": f"insert into {t.name} {spread}",
            "overwrite": f"insert overwrite table {target} {rows}",
            "dynamic overwrite": f"insert overwrite table {t.name} {spread}",
            "compact": f"insert into {target} {rows}; insert overwrite table {t.name} select * from {t.name}",
            "delete": f"delete from {t.name}" + f" where p <= {p}" * t.partitioned,
            "load": f"{load} into table {target}",
            "load overwrite": f"{load} overwrite into table {target}",
            "create again": f"drop table {t.name}; {t.create()}; insert into {target} {rows}",
        }
        if not t.partitioned:
            writes["forced overwrite"] = "set winnow.force.overwrite=true;" + writes["overwrite"]
        if not t.external:
            writes["truncate"] = f"truncate table {t.name}"
            writes["undrop"] = f"drop table {t.name}; undrop table {t.name}"
        if t.partitioned and not t.external:
            writes["drop partition"] = f"alter table {t.name} drop if exists partition (p = {p})"
            writes["rename partition"] = f"insert into {target} {rows}; alter table {target} rename to partition (p = {n})"
        return writes

    def seen_by_others(self, t: Table) -> dict[str, list[int]]:
        """Returns the rows that each way to read the folder finds."""
        dataset = ds.dataset([])
        path = t.folder.removeprefix("s3://")
        if self.files.get_file_info(path).type != pafs.FileType.NotFound:
            dataset = ds.dataset(path, filesystem=self.files)
        seen = {"pyarrow": dataset.to_table()["n"].to_pylist() if dataset.files else []}
        for pattern in ("**/*.parquet", "**"):
            glob = f"{t.folder.replace('s3://', 'bucket://')}/{pattern}"
            # Like DuckDB's own file systems, and unlike fsspec, this leaves out folders.
            found = [f for (f,) in self.duck.execute("from glob(?)", [glob]).fetchall() if self.is_file(f)]
            rows = self.duck.execute("select n from read_parquet(?)", [found]).fetchall() if found else []
            seen[f"DuckDB {pattern}"] = [n for (n,) in rows]
        if dataset.files:
            for pattern in ("**/*.parquet", ""):
                seen[f"Polars /{pattern}"] = pl.scan_parquet(f"{t.folder}/{pattern}").collect()["n"].to_list()
        return seen

    def is_file(self, path: str) -> bool:
        """Returns whether a path of DuckDB names a file."""
        return bool(self.files.get_file_info(path.removeprefix("bucket://")).is_file)

    def write(self, step: int) -> str:
        """Runs one random write, compares the readers, and returns the kind of the write."""
        t = self.random.choice([*self.tables, self.export])
        kind, statement = self.random.choice(list(self.statements(t, 10 * step).items()))
        if kind == "forced overwrite":
            theirs = pa.table({"n": pa.array([1], pa.int32())})
            pq.write_table(theirs, f"{t.folder.removeprefix('s3://')}/theirs.parquet", filesystem=self.files)
        self.sql(statement)
        seen = self.seen_by_others(t)  # before another process of winnow can clean up
        if self.random.randrange(25) == 0:
            self.run("vacuum", "--yes")
        want = self.sql(f"select n from {t.name}")
        for reader, rows in seen.items():
            if sorted(rows) != want:
                raise SystemExit(f"write {step}: {statement}\n{reader} finds {sorted(rows)}, and winnow {want}")
        return kind


def main() -> None:
    """Runs the writes on each store."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("winnow", type=Path)
    parser.add_argument("--writes", type=int, default=30)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--stores", nargs="+", choices=["disk", "s3"], default=["disk", "s3"])
    args = parser.parse_args()
    logging.getLogger("werkzeug").setLevel(logging.ERROR)
    server = ThreadedMotoServer("127.0.0.1", 0, verbose=False)
    server.start()
    endpoint = f"http://127.0.0.1:{server.get_host_and_port()[1]}"
    for name in [name for name in os.environ if name.startswith("AWS_")]:
        del os.environ[name]
    os.environ.update(
        AWS_ENDPOINT_URL=endpoint,
        AWS_ACCESS_KEY_ID="test",
        AWS_SECRET_ACCESS_KEY="test",
        AWS_REGION="us-east-1",
        AWS_EC2_METADATA_DISABLED="true",
        AWS_ALLOW_HTTP="true",
    )
    s3 = pafs.S3FileSystem(endpoint_override=endpoint, region="us-east-1", allow_bucket_creation=True, request_timeout=120)
    s3.create_dir("lake")
    for store in args.stores:
        with tempfile.TemporaryDirectory(prefix="shared-folders-") as home:
            os.environ["XDG_CACHE_HOME"] = f"{home}/cache"
            root, files = ("s3://lake/marts", s3) if store == "s3" else (f"{home}/marts", pafs.LocalFileSystem())
            lake = Lake(str(args.winnow.resolve()), home, root, files, args.seed)
            kinds = collections.Counter(lake.write(step) for step in range(1, args.writes + 1))
            print(f"{store}: all readers agree after each of {args.writes} writes of {len(kinds)} kinds", flush=True)
    server.stop()


if __name__ == "__main__":
    main()
