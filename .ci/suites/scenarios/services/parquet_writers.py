"""Valid Parquet files of common writers are read."""

import datetime
import decimal
import os
from pathlib import Path

import pyarrow as pa
import pyarrow.parquet as pq
from harness import DIR, Tally, ask

tally, wh, count = Tally(), DIR + "/wh", iter(range(99))


def read(columns, *tables, select="*", patch=None, **how):
    n = next(count)
    os.makedirs(f"{DIR}/t{n}")
    for i, t in enumerate(tables):
        path = f"{DIR}/t{n}/{i}.parquet"
        pq.write_table(t, path, **how)
        if patch:
            patch(path)
        pq.read_table(path)  # it is valid
    a = ask(wh, f"create external table t{n} ({columns}) stored as parquet location '{DIR}/t{n}'; select {select} from t{n}")
    return sorted(a.rows) if a.code == 0 else a.error


got = read(
    "d decimal(25,2)",
    pa.table({"d": pa.array([decimal.Decimal("1.25")], pa.decimal128(25, 2))}),
    use_dictionary=False,
    column_encoding="DELTA_BYTE_ARRAY",
    data_page_version="2.0",
)
tally(got == ["1.25"], "DELTA_BYTE_ARRAY of a FIXED_LEN_BYTE_ARRAY", got)

got = read("a double", pa.table({"a": [1.5]}), pa.table({"a": [None]}))
tally(got == ["1.5", "NULL"], "a file whose column has only NULL, and so the type UNKNOWN", got)
got = read("l array<bigint>", pa.table({"l": [[1]]}), pa.table({"l": [[]]}), select="size(l)")
tally(got == ["0", "1"], "a file whose lists are all empty, and so of the type UNKNOWN", got)

for zone in "Asia/Shanghai", "GMT+08:00":
    t = pa.table({"t": pa.array([datetime.datetime(2024, 1, 1, 4)], pa.timestamp("ns"))}).replace_schema_metadata({"writer.time.zone": zone})
    got = read("t timestamp", t, use_deprecated_int96_timestamps=True)
    tally(got == ["2024-01-01 12:00:00"], f"INT96 of a Hive in the zone {zone}", got)


def varint(n):
    return bytes([n & 127 | 128]) + varint(n >> 7) if n > 127 else bytes([n])


def long_statistics(path):
    """Writes one string of 20,000 bytes as Polars 1.x does: the header of the page has it as min_value and as max_value."""
    num, text = lambda n: varint(2 * n), lambda b: varint(len(b)) + b
    value = b"x" * 20000
    data = len(value).to_bytes(4, "little") + value
    page = (
        b"\x15\0\x15"
        + num(len(data))
        + b"\x15"
        + num(len(data))
        + b"\x2c\x15\2\x15\0\x15\6\x15\6\x1c\x58"
        + text(value)
        + b"\x18"
        + text(value)
        + b"\0\0\0"
        + data
    )
    size = num(len(page))
    footer = (
        b"\x15\2\x19\x2c\x48"
        + text(b"root")
        + b"\x15\2\0\x15\x0c\x25\0\x18"
        + text(b"s")
        + b"\x25\0\0\x16\2\x19\x1c\x19\x1c\x26\x08\x1c\x15\x0c\x19\x15\0\x19\x18"
        + text(b"s")
        + b"\x15\0\x16\2\x16"
        + size
        + b"\x16"
        + size
        + b"\x26\x08\0\0\x16"
        + size
        + b"\x16\2\0\0"
    )
    Path(path).write_bytes(b"PAR1" + page + footer + len(footer).to_bytes(4, "little") + b"PAR1")


got = read("s string", pa.table({"s": ["x"]}), select="length(s)", patch=long_statistics)
tally(got == ["20000"], "a page whose header has 40 KB of statistics", got)
tally.end("kinds of Parquet files are read")
