"""The data, tables, queries and expected results of the benchmark, and the tools that it installs."""

import contextlib
import functools
import json
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
CACHE = Path(os.environ.get("WINNOW_BENCH_CACHE") or Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache", "winnow-bench")).resolve()

# The Python environments in CACHE. DuckDB 1.1.3 is the last release whose wheel has the generators and queries of TPC, and 1.4.4 is the last
# one whose S3 extension is on PyPI.
ENVIRONMENTS = {
    "peers": ["duckdb==2.0.1", "chdb==4.5.1", "polars==2.2.0", "datafusion==55.0.0"],
    "formats": ["pyarrow==27.0.0", "pyiceberg[sql-sqlite]==0.12.0"],
    "tpchgen": ["tpchgen-cli==4.0.0"],
    "tpc": ["duckdb==1.1.3"],
    "duckdb-s3": ["duckdb==1.4.4", "duckdb-ext-httpfs==1.4.4.20260205"],
    "duckdb-shell": ["duckdb-cli==2.0.1"],
}
# These environments get their Python from conda-forge, because their packages have no builds for a later one.
OLDER_PYTHON = {"tpc": "3.13"}

NO_CACHES = ["--set", "winnow.cache=false"]  # Every query reads its files.
NO_RESULT_CACHE = ["--set", "hive.query.results.cache.nontransactional.tables.enabled=false"]  # Statistics and cached columns are still used.

LOG_SETS = "weblogs,users,nginx,cloudfront,tweets,wide"
TITLES = {
    "q01": "count(*)",
    "q02": "filter on an int",
    "q03": "group by status",
    "q04": "top 10 of 1.6 M URLs",
    "q05": "distinct users a day",
    "q06": "one day of 30",
    "q07": "like '%…%'",
    "q08": "group by a map key",
    "q09": "percentiles by hour",
    "q10": "join",
    "q11": "regex log",
    "q12": "JSON, nested field",
    "q13": "5,000 small gz",
    "q14": "3 of 105 columns",
    "q15": "top 10 of wide URLs",
    "q16": "window over groups",
    "h01": "TPC-H Q1",
    "h03": "TPC-H Q3",
    "h06": "TPC-H Q6",
    "h09": "TPC-H Q9",
    "h18": "TPC-H Q18",
}
LOG_QUERIES = [name for name in TITLES if name.startswith("q")]


def python(name: str) -> str:
    """Returns the interpreter of one of ENVIRONMENTS, and installs its packages if necessary."""
    home, packages = CACHE / "venv" / name, ENVIRONMENTS[name]
    interpreter, installed = home / "bin/python", home / "installed.txt"
    if not installed.exists() or installed.read_text().split() != packages:
        print("installing", *packages, file=sys.stderr)
        shutil.rmtree(home, ignore_errors=True)
        if version := OLDER_PYTHON.get(name):
            create = ["micromamba", "create", "-q", "-y", "--override-channels", "-c", "conda-forge"]
            subprocess.run([*create, "-p", home, f"python={version}", "pip"], check=True, stdout=sys.stderr)
        else:
            subprocess.run([sys.executable, "-m", "venv", home], check=True)
        subprocess.run([interpreter, "-m", "pip", "install", "-q", "--disable-pip-version-check", *packages], check=True)
        installed.write_text("\n".join(packages))
    return str(interpreter)


def go_program(name: str) -> Path:
    """Builds the Go program in a folder of the benchmark and returns its path."""
    program = CACHE / "bin" / name
    subprocess.run(["go", "build", "-o", program, "."], cwd=HERE / name, check=True)
    return program


def generate(data: str, size: str, sets: str = "") -> None:
    """Generates the named data sets, or all of them, unless the folder has data already."""
    if Path(data, "manifest.json").exists():
        return
    env = dict(os.environ)
    if not sets:
        env["PATH"] = os.path.dirname(python("tpchgen")) + os.pathsep + env["PATH"]
    subprocess.run([go_program("generator"), "-out", data, "-preset", size, "-only", sets], env=env, check=True)


def execute(winnow: str, warehouse: str, statements: Sequence[str], env: dict[str, str] | None = None) -> list[dict[str, Any]]:
    """Runs statements in one process and returns the responses."""
    requests = "".join(json.dumps({"sql": sql}) + "\n" for sql in statements)
    command = [winnow, "sql", "--stdio-json", *NO_RESULT_CACHE, "--warehouse", warehouse]
    output = subprocess.run(command, input=requests, stdout=subprocess.PIPE, text=True, env=env, check=True).stdout
    return [json.loads(line) for line in output.splitlines()]


def create_tables(winnow: str, warehouse: str, data: str, form: str, tpch: bool = True, env: dict[str, str] | None = None) -> None:
    """Creates the tables over a folder of data. form is plain or gz."""
    ddl = [sql for sql in _read_sql(HERE / "queries/ddl.sql").split(";") if tpch or "tpch" not in sql]
    statements = [sql.replace("${DATA}", data).replace("${FORM}", form) for sql in ddl]
    statements += [f"msck repair table {table}" for table in ("weblogs", "nginx", "tweets")]
    for sql, response in zip(statements, execute(winnow, warehouse, statements, env), strict=True):
        if "error" in response:
            sys.exit(f"{sql.strip()[:60]}: {response['error']}")


def tpc_data(folder: str, suite: str, scale: str) -> str:
    """Generates the data, queries and results of TPC-H (h) or TPC-DS (ds) in a folder, once, and returns the folder."""
    if not Path(folder, "ddl.sql").exists():
        subprocess.run([python("tpc"), HERE / "tpc.py", "make", "--suite", suite, "--sf", scale, "--out", folder], check=True)
    return folder


def query(name: str) -> str:
    """Returns the text of one of TITLES. The texts of TPC-H are not in the repository: they come with its generator."""
    if name in LOG_QUERIES:
        return _read_sql(HERE / f"queries/{name}.sql")
    return _read_sql(Path(tpc_data(str(CACHE / "tpch-0"), "h", "0"), f"queries/q{name[1:]}.sql"))


def _read_sql(path: Path) -> str:
    return "\n".join(line for line in path.read_text().splitlines() if not line.startswith("--")).strip().rstrip(";")


@functools.cache
def _expected() -> Any:
    return json.loads((HERE / "queries/expected.json").read_text())


def mismatch(response: dict[str, Any], name: str, size: str) -> str:
    """Describes how a response differs from the expected result of a query. It returns "" if they are equal."""
    if "error" in response:
        return str(response["error"])
    want = _expected()[size][name]
    if name == "q03" and want[0][0] is None:  # The expected rows have NULL first, as Hive before 4 sorts it.
        want = want[1:] + want[:1]
    if name == "q09":  # The expected percentiles are exact and Hive's are approximate, the more so when an hour has few rows.
        tolerance = 0.5 if size == "small" else 0.02
    elif name == "h01":  # Hive's averages of decimals have 6 decimal places.
        tolerance = 1e-5
    else:  # The expected results of TPC-H have 9 digits.
        tolerance = 1e-9 if name in LOG_QUERIES else 1e-8
    return row_mismatch(response["rows"], want, tolerance)


def row_mismatch(rows: Sequence[Sequence[Any]], want: Sequence[Sequence[Any]], tolerance: float) -> str:
    """Describes the first difference between two ordered results. Numbers are compared with a relative tolerance."""

    def equal(got: Any, value: Any) -> bool:
        if got is None or value is None:
            return got is value
        if isinstance(value, (int, float)) and not isinstance(value, bool):
            return abs(float(got) - value) <= tolerance * max(1, abs(value))
        return str(got) == str(value)

    if len(rows) != len(want):
        return f"{len(rows)} rows, want {len(want)}"
    for i, (row, wanted) in enumerate(zip(rows, want, strict=True)):
        if len(row) != len(wanted) or not all(map(equal, row, wanted)):
            return f"row {i}: {row}, want {wanted}"
    return ""


@contextlib.contextmanager
def s3_server(folder: str | Path, delay: str = "0s") -> Iterator[str]:
    """Serves the subfolders of a folder as S3 buckets and yields the URL. Every response is delayed."""
    with subprocess.Popen([go_program("s3server"), "-dir", folder, "-delay", delay], stdout=subprocess.PIPE, text=True) as server:
        try:
            assert server.stdout
            yield server.stdout.readline().strip()
        finally:
            server.kill()


def s3_environment(url: str, home: str) -> dict[str, str]:
    """Returns the environment for a client of s3_server, without the user's own credentials and settings."""
    env = {name: value for name, value in os.environ.items() if not name.startswith(("AWS_", "GOOGLE_", "WINNOW_", "XDG_"))}
    credentials = {"AWS_REGION": "us-east-1", "AWS_ACCESS_KEY_ID": "x", "AWS_SECRET_ACCESS_KEY": "x", "AWS_EC2_METADATA_DISABLED": "true"}
    azure = f"AccountName=bench;AccountKey=eA==;BlobEndpoint={url}"
    endpoints = {"AWS_ENDPOINT_URL": url, "STORAGE_EMULATOR_HOST": url, "AZURE_STORAGE_CONNECTION_STRING": azure}
    return {**env, **credentials, **endpoints, "HOME": home}


def select(names: Iterable[str], pattern: str) -> list[str]:
    """Returns the names that match a regular expression, and exits if there are none."""
    return [name for name in names if re.search(pattern, name)] or sys.exit(f"no query or case matches {pattern!r}")
