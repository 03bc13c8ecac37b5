#!/usr/bin/env python3
"""Compares winnow with recorded results of Hive 4.0.1: values of expressions, lines read by SerDes, and which statements parse.

usage: hive_values.py WINNOW [--update]

The recordings are in testdata/hive. Every difference must be listed in hive_values.differences with its reason, and every entry there must still
differ. The numbers of equal results must not fall below hive_values.ratchet; --update raises them.
"""

import json
import os
import pathlib
import re
import sys
import tempfile

import suite

RATCHET = suite.HERE / "hive_values.ratchet"
DIFFERENCES = suite.HERE / "hive_values.differences"
RECORDED = suite.TESTDATA / "hive"


def execute(winnow: str, folder: str, statements: list[str]) -> list[dict]:
    """Runs statements in the time zone of the recordings."""
    return suite.execute(winnow, folder, statements, "--set", "hive.local.time.zone=America/New_York")


def plain_decimal(text: str) -> str:
    """A decimal without the zeros at its end: Hive's evaluator leaves them out, its columns do not."""
    return text.rstrip("0").rstrip(".") if re.fullmatch(r"-?\d+\.\d+", text) else text


# An expression, its value and its type. Quoted text may hold tabs, so may the value.
EXPRESSION = re.compile(r"""((?:'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|[^\t'"])+)\t(.*?)(?:\t([^\t]*))?""")


def expressions(winnow: str, folder: str):
    lines = (RECORDED / "expressions.tsv").read_text(errors="surrogateescape").splitlines()
    cases = [EXPRESSION.fullmatch(line).groups(default="") for line in lines if line.strip() and not line.startswith("#")]
    for (expression, want, kind), response in zip(cases, execute(winnow, folder, ["select " + case[0] for case in cases]), strict=True):
        if "error" in response:
            got = "ERR"
        else:
            cell, got_kind = response["rows"][0][0], response["types"][0]
            got = f"{'NULL' if cell is None else cell}\t{got_kind}"
            if got_kind.startswith("decimal"):
                got = f"{plain_decimal(got.split(chr(9))[0])}\t{got_kind}"
        yield expression, got, "ERR" if want.startswith("ERR") else f"{want}\t{kind}"


def top_level(types: str) -> list[str]:
    """Splits int:array<struct<x:int>> at its own colons."""
    out, depth, start = [], 0, 0
    for i, c in enumerate(types):
        depth += (c in "<(") - (c in ">)")
        if c == ":" and depth == 0:
            out.append(types[start:i])
            start = i + 1
    return out + [types[start:]]


def raw(text: str) -> bytes:
    """~hh stands for a byte."""
    return re.sub(rb"~([0-9a-f]{2})", lambda m: bytes([int(m[1], 16)]), text.encode("utf-8", "surrogateescape"))


def literal(b: bytes) -> str:
    return "'" + "".join(chr(c) if 32 <= c < 127 and c not in b"'\\" else f"\\{c:03o}" for c in b) + "'"


def serde_rows():
    """The recorded rows: (class, columns, types, properties, row, want)."""
    lines = []
    for line in (RECORDED / "serde.txt").read_bytes().decode("utf-8", "surrogateescape").split("\n"):
        if line.startswith(("@", "#", "  ")):
            lines.append(line)
        elif line:
            lines[-1] += "\n" + line  # a value with a line end
    for line in lines:
        if line.startswith("@"):
            name, columns, types, *properties = line[1:].split(";;")
            table = name, columns.split(","), top_level(types), [p.partition("=")[::2] for p in properties if p]
        elif not line.startswith("#") and "INIT ERR" not in line:
            row, _, want = line[2:].partition("  =>  ")
            yield *table, row.removeprefix(" "), want


def shown(column: str, kind: str, cell) -> str:
    """Formats a value as the recording does."""
    if cell is None:
        return f"{column}=NULL "
    if kind == "binary":
        return f"{column}=<{[b - 256 * (b > 127) for b in bytes.fromhex(cell)]}> "
    if kind.startswith("decimal"):
        cell = plain_decimal(cell)
    return f"{column}={cell} " if "<" in kind else f"{column}=<{cell}> "


def serde(winnow: str, folder: str):
    cases, statements = list(serde_rows()), []
    for n, (name, columns, types, properties, row, _) in enumerate(cases):
        place = os.path.join(folder, f"serde{n}")
        os.mkdir(place)
        pathlib.Path(place, "rows").write_bytes(raw(row) + b"\n")
        # columns.comments is in the recording only because Hive's class requires it.
        pairs = ", ".join(f"'{k}' = {literal(raw(v))}" for k, v in properties if k != "columns.comments")
        statements.append(
            f"create external table serde{n} ({', '.join(f'`{c}` {t}' for c, t in zip(columns, types))})"
            f" row format serde '{name}' {f'with serdeproperties ({pairs})' if pairs else ''} location '{place}'"
        )
        statements.append("select " + ", ".join(f"hex(`{c}`)" if t == "binary" else f"`{c}`" for c, t in zip(columns, types)) + f" from serde{n}")
    responses = execute(winnow, folder, statements)
    for (name, columns, types, properties, row, want), created, response in zip(cases, responses[::2], responses[1::2], strict=True):
        if "error" in created or "error" in response:
            got = "ERR"
        else:
            got = "\n".join("".join(map(shown, columns, types, r)) for r in response["rows"])
        if want == "null row":
            want = "".join(f"{c}=NULL " for c in columns)
        key = " ".join([name.rpartition(".")[2], ":".join(types), *map("=".join, properties), repr(row)[1:-1]])
        yield key, got, "ERR" if want.startswith("ERR") else want


def parsing(winnow: str, folder: str):
    lines = (RECORDED / "statements.txt").read_text().splitlines()
    cases = [(line[:4].strip(), line[5:].partition("   -- ")[0]) for line in lines if line.strip() and not line.startswith("#")]
    for (want, statement), response in zip(cases, execute(winnow, folder, ["explain ast " + case[1] for case in cases]), strict=True):
        yield statement, "FAIL" if "error" in response else "OK", want


def main() -> int:
    winnow = suite.binary(__doc__)
    allowed = {}
    for line in DIFFERENCES.read_text().splitlines():
        if line and not line.startswith("#"):
            kind, key, reason = line.split("\t")
            allowed[kind, key] = reason
    known = json.loads(RATCHET.read_text())
    equal, failed = {}, False
    with tempfile.TemporaryDirectory() as folder:
        for kind, cases in ("expression", expressions), ("serde", serde), ("parse", parsing):
            equal[kind] = 0
            for key, got, want in cases(winnow, folder):
                reason = allowed.pop((kind, key), None)
                if got == want:
                    equal[kind] += 1
                if (got == want) == (reason is not None):
                    failed = True
                    print(f"{kind} {key!r}: got {got!r}, Hive {want!r}" + (f", listed: {reason}" if reason else ""))
    for kind, key in allowed:
        failed = True
        print(f"{kind} {key!r} is listed and not in the recording")
    print("equal to Hive:", ", ".join(f"{n} {kind}" for kind, n in equal.items()))
    if "--update" in sys.argv:
        RATCHET.write_text(json.dumps({k: max(n, known.get(k, 0)) for k, n in equal.items()}) + "\n")
    for kind, n in known.items():
        if equal[kind] < n:
            failed = True
            print(f"{equal[kind]} results of kind {kind} are equal, the ratchet is at {n}")
    return failed


if __name__ == "__main__":
    sys.exit(main())
