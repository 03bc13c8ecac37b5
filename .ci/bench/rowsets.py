"""Compares the results of two engines, whose values are strings or None and whose rows may be in any order."""

import csv
import math
import re

Rows = list[list[str | None]]

INTEGER = re.compile(r"-?\d+")
NUMBER = re.compile(r"-?\d+\.?\d*([eE][-+]?\d+)?")
TIMESTAMP = re.compile(r"\d{4}-\d\d-\d\d \d\d:")


def from_csv(text: str) -> Rows:
    r"""Parses the output of winnow's shell, in which NULL is \N."""
    return [[None if value == "\\N" else value for value in row or [""]] for row in csv.reader(text.splitlines(True))]


def normalize(value: str) -> str:
    """Removes the differences in how engines print booleans and timestamps."""
    if value in ("True", "False"):
        return value.lower()
    return re.sub(r"(:\d\d\.\d*?)0+$", r"\1", value).rstrip(".") if TIMESTAMP.match(value) else value


def equal_values(x: str | None, y: str | None, tolerance: float) -> bool:
    if x is None or y is None or x == y:
        return x == y
    if INTEGER.fullmatch(x) and INTEGER.fullmatch(y) and tolerance < 1e-3:
        return False
    try:
        return math.isclose(float(x), float(y), rel_tol=tolerance, abs_tol=tolerance)
    except ValueError:
        return normalize(x) == normalize(y)


def mismatch(got: Rows, want: Rows, tolerance: float) -> str:
    """Describes a difference between two results. It returns "" if they are equal."""

    def key(row: list[str | None]) -> list[str]:
        return ["" if v is None else f"{float(v):.3e}" if NUMBER.fullmatch(v) else normalize(v) for v in row]

    def first_difference(rows: Rows, others: Rows) -> str:
        for row, other in zip(rows, others, strict=True):
            if len(row) != len(other) or not all(equal_values(x, y, tolerance) for x, y in zip(row, other, strict=True)):
                return f"{row} against {other}"[:400]
        return ""

    if len(got) != len(want):
        return f"{len(got)} rows against {len(want)}"
    return first_difference(got, want) and first_difference(sorted(got, key=key), sorted(want, key=key))
