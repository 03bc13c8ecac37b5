#!/usr/bin/env python3
"""Checks that winnow reads ORC files as pyarrow does.

usage: orc_files.py WINNOW [--seeds N] [--first SEED] [--keep FOLDER] [--files FILE…]

For each seed, pyarrow writes a random table with random options. It reads the file again and stores what it saw as
Parquet. Random queries must then give the same rows for both files. --files compares existing files instead.
"""

import argparse
import datetime
import decimal
import itertools
import random
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pyarrow as pa
from pyarrow import orc, parquet

PRIMITIVES = [
    *(pa.bool_(), pa.int8(), pa.int16(), pa.int32(), pa.int64(), pa.float32(), pa.float64(), pa.date32()),
    *(pa.string(), pa.string(), pa.string(), pa.binary(), pa.timestamp("ns"), pa.timestamp("us", "UTC")),
    *(pa.decimal128(5, 0), pa.decimal128(15, 2), pa.decimal128(18, 9), pa.decimal128(38, 6)),
]


def random_type(r: random.Random, depth: int = 0) -> Any:
    choice = r.randrange(10) if depth < 3 else None
    if choice == 0:
        return pa.list_(random_type(r, depth + 1))
    if choice == 1:
        return pa.map_(r.choice([pa.string(), pa.int32()]), random_type(r, depth + 1))
    if choice == 2:
        return pa.struct([(f"f{i}", random_type(r, depth + 1)) for i in range(r.randint(1, 3))])
    return r.choice(PRIMITIVES)


def numbers(r: random.Random, bits: int) -> Iterator[int]:
    """Yields signed numbers in stretches that suit each kind of run."""
    bits = r.choice([bits, r.randint(1, bits)])
    limit = 1 << bits - 1
    while True:
        width, shape = r.randint(1, bits), r.randrange(5)
        base, sign = r.randrange(-limit, limit) >> r.randrange(bits), r.choice([-1, 1])
        for i in range(r.choice([1, 4, 11, 130, 700])):
            if shape == 0:
                base += sign * r.getrandbits(width // 2)
            outlier = r.getrandbits(width if r.random() < 0.03 else width // 3)
            value = base + (0, 0, sign * i * width, sign * r.getrandbits(width), outlier)[shape]
            yield max(-limit, min(limit - 1, value))


def primitives(r: random.Random, kind: Any) -> Iterator[Any]:
    if pa.types.is_boolean(kind):
        return (v % 2 == 0 for v in numbers(r, 8))
    if pa.types.is_integer(kind):
        return numbers(r, kind.bit_width)
    if pa.types.is_floating(kind):
        odd = r.choice([0, 0.001, 0.3])
        return (float(r.choice(["nan", "inf", "-inf"])) if r.random() < odd else v / 8 for v in numbers(r, 24))
    if pa.types.is_date(kind):
        return numbers(r, 20)
    if pa.types.is_timestamp(kind):
        unit = 10 ** r.randrange(10)
        return (v // unit * unit for v in numbers(r, 63 if kind.unit == "ns" else 53))
    if pa.types.is_decimal(kind):
        return (decimal.Decimal(f"{v}e-{kind.scale}") for v in numbers(r, int(kind.precision * 3.32)))
    words = ["", "a", "größe", "😀", "\uffee", "z ", "long " * r.randrange(30)]
    return (words[v % 7] + str(v // 7 or "") for v in numbers(r, 14))


def values(r: random.Random, kind: Any) -> Iterator[Any]:
    source: Iterator[Any]
    if pa.types.is_map(kind):
        keys, items = primitives(r, kind.key_type), values(r, kind.item_type)
        source = ({next(keys): next(items) for _ in range(n % 4)} for n in numbers(r, 8))
    elif pa.types.is_list(kind):
        items = values(r, kind.value_type)
        source = (list(itertools.islice(items, n % 4)) for n in numbers(r, 8))
    elif pa.types.is_struct(kind):
        source = zip(*(values(r, field.type) for field in kind), strict=True)
    else:
        source = primitives(r, kind)
    shares = r.choice([[0], [0], [0.02], [0.5], [0, 0.9, 1]])
    while True:
        nulls = r.choice(shares)
        for _ in range(3000):
            yield None if r.random() < nulls else next(source)


def write(r: random.Random, path: Path) -> None:
    rows = r.choice([0, 1, 100, 3000, 3000, 20000, 50000])
    columns = {"id": pa.array(range(rows), pa.int64())}
    for i in range(4 if rows > 3000 else 16):
        kind = random_type(r)
        columns[f"c{i}"] = pa.array(list(itertools.islice(values(r, kind), rows)), kind)
    orc.write_table(
        pa.table(columns),
        path,
        file_version=r.choice(["0.11", "0.12", "0.12"]),
        compression=r.choice(["uncompressed", "zlib", "snappy", "lz4", "zstd"]),
        compression_strategy=r.choice(["speed", "compression"]),
        batch_size=r.choice([200, 1024]),
        stripe_size=r.choice([1 << 10, 1 << 17, 1 << 26, 1 << 26]),
        row_index_stride=r.choice([77, 1000, 10000]),
        dictionary_key_size_threshold=r.choice([0, 0.5, 1]),
    )


def literal(scalar: Any) -> str | None:
    """Returns a value as SQL, or None if conditions on it are not tested."""
    if pa.types.is_nested(scalar.type) or not scalar.is_valid:
        return None
    if pa.types.is_timestamp(scalar.type):
        return None if scalar.type.tz else f"timestamp '{scalar.cast(pa.string())}'"
    match value := scalar.as_py():
        case datetime.date():
            return f"date '{value}'"
        case decimal.Decimal():
            return f"{value:f}BD"
        case float():
            return f"cast('{str(value).replace('inf', 'Infinity').replace('nan', 'NaN')}' as double)"
        case int() | str():
            return repr(value)
    return None


def queries(r: random.Random, table: Any) -> Iterator[str]:
    """Yields queries that read all rows, that skip rows, and that skip stripes."""
    yield "select * from $file"
    yield "select count(*) from $file"
    if len(table) == 0:
        return
    if table.column_names[:2] == ["id", "c0"]:
        yield f"select * from $file where id % 20011 = {r.randrange(len(table)) % 20011} or id = {len(table) - 1}"
        yield f"select * from $file where id % 7 = 1 and c0 is not null and id > {r.randrange(len(table))}"
    for name, column in zip(table.column_names, table.columns, strict=True):
        name = f"`{name}`"
        yield f"select count(*) from $file where {name} is {r.choice(['null', 'not null'])}"
        if value := literal(column[r.randrange(len(table))]):
            yield f"select {'*' if r.random() < 0.3 else name} from $file where {name} = {value}"
            yield f"select count(*) from $file where {name} {r.choice(['<', '<=', '>', '>='])} {value}"
            yield f"select {name} from $file order by 1 {r.choice(['asc', 'desc'])} nulls last limit 3"


class QueryError(Exception):
    pass


def answers(binary: Path, home: Path, path: Path, statements: list[str]) -> list[list[bytes]]:
    script = "; select 'next' as mark;".join(statements).replace("$file", f"'{path}'")
    command = [str(binary), "sql", "--format", "jsonl", "--warehouse", str(home / "warehouse"), "-e", script]
    done = subprocess.run(command, capture_output=True, timeout=600, check=False)
    if done.returncode != 0:
        raise QueryError(done.stderr.decode(errors="replace")[-600:])
    return [sorted(part.splitlines()) for part in done.stdout.split(b'{"mark":"next"}')]


def compare(r: random.Random, binary: Path, home: Path, path: Path) -> int:
    """Returns the number of queries, which have all given the right rows."""
    table, truth = orc.read_table(path), home / "truth.parquet"
    parquet.write_table(table, truth, write_statistics=False)
    statements = list(queries(r, table))
    results = zip(statements, *(answers(binary, home, p, statements) for p in (path, truth)), strict=True)
    for statement, got, want in results:
        for mine, theirs in itertools.zip_longest(got, want):
            if mine != theirs:
                raise QueryError(f"{statement}\n  winnow:  {mine!r:.900}\n  pyarrow: {theirs!r:.900}")
    return len(statements)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("winnow", type=Path)
    parser.add_argument("--seeds", type=int, default=20)
    parser.add_argument("--first", type=int, default=0)
    parser.add_argument("--keep", type=Path)
    parser.add_argument("--files", type=Path, nargs="+")
    args = parser.parse_args()
    cases = args.files or range(args.first, args.first + args.seeds)
    count = failed = 0
    with tempfile.TemporaryDirectory() as temporary:
        home = (args.keep or Path(temporary)).resolve()
        for case in cases:
            r, path = random.Random(str(case)), home / "random.orc"
            if isinstance(case, Path):
                path = case.resolve()
            else:
                write(r, path)
            try:
                count += compare(r, args.winnow.resolve(), home, path)
            except (QueryError, OSError, pa.ArrowException) as error:
                failed += 1
                print(f"{case}: {type(error).__name__}: {error}", flush=True)
    print(f"{len(cases) - failed} of {len(cases)} files are read as pyarrow reads them, in {count} queries")
    raise SystemExit(failed > 0)


if __name__ == "__main__":
    main()
