"""Generates the data of the suites shapes and services."""

import re
import subprocess
import time
from argparse import Namespace
from pathlib import Path

import shape_tables
import workload
from queryfile import Query

SCALES = {"small": 0.01, "full": 1}
COMPRESSED_COPIES = {"app_zst", "app_snappy", "app_bz2"}  # of the shape app
SETTLING_SECONDS = 2  # winnow caches nothing of younger files, which would spare it the cost of filling the cache.


def folders(tables: dict[str, shape_tables.Table], query: Query) -> set[str]:
    """Returns the names of the folders that a query reads."""
    text = query.texts["winnow"]
    by_table = {Path(table.folder).name for table in shape_tables.named_in(tables, text).values()}
    return by_table | set(re.findall(r"{DATA}/(\w+)", text))


def generate(args: Namespace, names: set[str], factor: int = 1) -> None:
    """Writes those of the folders that are missing."""
    sources = {"app"} if names & COMPRESSED_COPIES else set()
    missing = {name for name in names | sources if not Path(args.data, name).exists()}
    if shapes := "|".join(missing - COMPRESSED_COPIES):
        flags = ["-out", args.data, "-scale", str(SCALES[args.size] * factor), "-only", f"^({shapes})$"]
        subprocess.run([workload.go_program("shapegen"), *flags], check=True)
    for name in missing & COMPRESSED_COPIES:
        script = workload.HERE / "peers/shape_codecs.py"
        subprocess.run([args.peers, script, f"{args.data}/app", name.removeprefix("app_")], check=True)
    if missing:
        time.sleep(SETTLING_SECONDS)


def warm(data: str, names: set[str]) -> None:
    """Reads folders into the page cache, so that the first engine does not pay for it."""
    for name in names:
        for path in filter(Path.is_file, Path(data, name).rglob("*")):
            with path.open("rb") as file:
                while file.read(1 << 20):
                    pass
