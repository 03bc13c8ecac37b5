#!/usr/bin/env python3
"""Compares winnow with pyiceberg on Iceberg tables with random histories.

usage: iceberg_histories.py WINNOW [COUNT [FIRST_SEED]]

After every few changes, winnow must return the rows that pyiceberg reads. Random conditions are evaluated here on those rows,
so that the expected result depends on nobody's pruning. The caches stay on. The table of a failing seed is kept.
"""

import base64
import datetime as dt
import json
import math
import operator
import random
import shutil
import subprocess
import sys
import tempfile
import warnings
from collections import Counter
from collections.abc import Callable
from decimal import Decimal
from pathlib import Path
from typing import Any

from pyiceberg.catalog.memory import InMemoryCatalog
from support.iceberg_history import VALUES, History, Impossible, kind, scalars

ROUNDS, CHANGES, CONDITIONS = 4, 4, 12
COMPARISONS = {"=": operator.eq, "<>": operator.ne, "<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge}
Row = dict[str, Any]
Test = Callable[[Row], bool | None]


def plain(of: Any, value: Any) -> Any:
    """Returns the same form for a value from pyarrow and from winnow's JSON."""
    if value is None:
        return None
    match kind(of):
        case "struct":
            return [plain(field.field_type, value[field.name]) for field in of.fields]
        case "list":
            return [plain(of.element_type, item) for item in value]
        case "map":
            return {key: plain(of.value_type, item) for key, item in dict(value).items()}
        case "float" | "double":
            return repr(float(value))
        case "binary" | "fixed":
            return base64.b64decode(value) if isinstance(value, str) else value
        case "timestamp" | "timestamptz":
            return dt.datetime.fromisoformat(str(value).replace(" UTC", "+00:00"))
        case "time":
            return dt.time.fromisoformat(str(value))
        case "date" | "uuid":
            return str(value)
    return value


def literal(of: Any, value: Any) -> str:
    match kind(of):
        case "string" | "uuid":
            return f"'{value}'"
        case "time":
            return f"'{value:%H:%M:%S.%f}'"
        case "date" | "timestamp":
            return f"{kind(of)} '{value}'"
        case "timestamptz":
            return f"cast('{value.replace(tzinfo=None)} UTC' as timestamp with local time zone)"
        case "float" | "double":
            return f"cast('{json.dumps(value)}' as {kind(of)})"
        case "binary" | "fixed":
            return f"unhex('{value.hex()}')"
    return str(value)


def rank(value: Any) -> tuple[Any, ...]:
    """Orders values as Hive does: NaN is the largest number."""
    return (1,) if isinstance(value, float) and math.isnan(value) else (0, value)


def predicate(r: random.Random, history: History) -> tuple[str, Test]:
    schema = history.table.schema()
    sources = {schema.find_column_name(f.source_id) for spec in history.table.specs().values() for f in spec.fields}
    columns = scalars(schema)
    path, of = r.choice(columns + 3 * [column for column in columns if ".".join(column[0]) in sources])
    name = ".".join(path)
    values: list[Any] = list(range(history.rows + 1)) if name == "id" else VALUES[kind(of)]
    a, b = r.choices(values, k=2)

    def value(row: Any) -> Any:
        for step in path:
            row = row and row[step]
        return row

    def strict(test: Callable[[Any], bool]) -> Test:
        return lambda row: None if value(row) is None else test(value(row))

    match r.randrange(8):
        case 0:
            return f"{name} is null", lambda row: value(row) is None
        case 1:
            return f"{name} in ({literal(of, a)}, {literal(of, b)})", strict(lambda v: rank(v) in (rank(a), rank(b)))
        case 2:
            return f"{name} between {literal(of, a)} and {literal(of, b)}", strict(lambda v: rank(a) <= rank(v) <= rank(b))
        case 3 if kind(of) == "string":
            return f"{name} like '{a}%'", strict(lambda v: v.startswith(a))
        case 3 if kind(of) == "timestamp":
            return f"cast({name} as date) = date '{a.date()}'", strict(lambda v: v.date() == a.date())
    sign = r.choice(["=", *COMPARISONS])
    return f"{name} {sign} {literal(of, a)}", strict(lambda v: COMPARISONS[sign](rank(v), rank(a)))


def condition(r: random.Random, history: History) -> tuple[str, Test]:
    """Returns a random condition in SQL and as a function."""
    word = r.choice(["and", "or", "not", *6 * [""]])
    if not word:
        return predicate(r, history)
    text, test = condition(r, history)
    if word == "not":
        return f"not ({text})", lambda row: None if test(row) is None else not test(row)
    other_text, other = condition(r, history)
    precedence = [word == "or", None, word == "and"]
    return f"({text}) {word} ({other_text})", lambda row: min(test(row), other(row), key=precedence.index)


def results(binary: str, home: Path, setup: str, queries: list[str]) -> list[list[Row]]:
    script = setup + "".join(f"{query};\nselect 1 as done;\n" for query in queries)
    command = [binary, "sql", "--format", "jsonl", "--cache-dir", str(home / "cache"), "-e", script]
    done = subprocess.run(command, cwd=home, capture_output=True, text=True, timeout=300, check=False)
    assert done.returncode == 0, done.stderr[-1000:]
    return [[json.loads(line, parse_float=Decimal) for line in part.splitlines()] for part in done.stdout.split('{"done":1}\n')[:-1]]


def compare(binary: str, home: Path, history: History, rows: list[Row], split: int) -> int:
    """Checks the table in its present state, and returns the number of queries."""
    r, table, of = history.random, f"'{history.folder}'", history.table.schema().as_struct()
    expected: dict[str, list[Row]] = {
        f"select count(*) n from {table}": [{"n": len(rows)}],
        f"select coalesce(sum(id), 0) n from {table}": [{"n": sum(row["id"] for row in rows)}],
        f"select count(*) n from (select id from {table} limit 25) t": [{"n": min(25, len(rows))}],
        f"select id from {table} order by id limit 3": [{"id": row["id"]} for row in rows[:3]],
    }
    for _ in range(CONDITIONS):
        text, test = condition(r, history)
        zone = r.choice(["UTC", "Asia/Kolkata", "America/Los_Angeles"])
        query = f"set time zone '{zone}'; select id from {table} where {text} order by id"
        expected[query] = [{"id": row["id"]} for row in rows if test(row)]
    columns = [f"base64({f.name}) {f.name}" if kind(f.field_type) in ("binary", "fixed") else f.name for f in of.fields]
    everything = f"select {', '.join(columns)} from {table} order by id"
    setup = f"set time zone 'UTC'; set winnow.strict=true; set winnow.split.bytes={split};\n"
    read, *others = results(binary, home, setup, [everything, *expected])
    assert len(read) == len(rows), f"{everything}: {len(read)} rows, want {len(rows)}"
    for ours, theirs in zip(read, rows, strict=True):
        assert plain(of, ours) == plain(of, theirs), f"{everything}\n got {plain(of, ours)}\nwant {plain(of, theirs)}"
    for (query, want), got in zip(expected.items(), others, strict=True):
        assert got == want, f"{query}\n got {len(got)} rows: {got[:5]}\nwant {len(want)} rows: {want[:5]}"
    return 1 + len(expected)


def run(binary: str, home: Path, seed: int, counts: Counter[str]) -> None:
    catalog = InMemoryCatalog("lake", warehouse=str(home))
    catalog.create_namespace("d")
    history = History(catalog, home / "table", seed)
    split = history.random.choice([1500, 1 << 25])
    changes = [history.pick([history.add_partition, history.append]), history.pick([history.append, history.import_file])]
    for _ in range(ROUNDS):
        changes += [history.any_change() for _ in range(CHANGES)]
        while changes:
            change = changes.pop(0)
            try:
                change()
                counts[change.__name__] += 1
            except Impossible:
                continue
            except Exception as error:  # noqa: BLE001 - pyiceberg lacks many combinations, and then commits nothing
                counts[f"pyiceberg refused {change.__name__}: {str(error)[:40]!r}"] += 1
        try:
            rows = sorted(history.table.scan().to_arrow().to_pylist(), key=lambda row: row["id"])
        except Exception as error:  # noqa: BLE001 - main limits how often this may happen
            counts[f"pyiceberg cannot read its table: {str(error)[:40]!r}"] += 1
            return
        counts.update(queries=compare(binary, home, history, rows, split), rows=len(rows), states=1)


def main() -> int:
    binary = str(Path(sys.argv[1]).resolve())
    count = int(sys.argv[2]) if len(sys.argv) > 2 else 10
    first = int(sys.argv[3]) if len(sys.argv) > 3 else 0
    warnings.filterwarnings("ignore", "Delete operation did not match")
    counts: Counter[str] = Counter(failed=0)
    for seed in range(first, first + count):
        home = Path(tempfile.mkdtemp(prefix=f"iceberg-{seed}-"))
        try:
            run(binary, home, seed, counts)
            shutil.rmtree(home)
        except AssertionError as error:
            print(f"seed {seed} in {home}: {error}", flush=True)
            counts["failed"] += 1
    for what, n in sorted(counts.items()):
        print(f"{n:8} {what}")
    enough = counts["states"] >= 0.75 * count * ROUNDS and min(counts["append"], counts["delete_positions"]) >= count // 2
    if not enough:
        print("too little was compared")
    return 0 if enough and not counts["failed"] else 1


if __name__ == "__main__":
    sys.exit(main())
