#!/usr/bin/env python3
"""Checks the rows that Trino's drivers for Go and Node return. The Go driver is the one that Grafana's data source uses.

usage: trino_drivers.py WINNOW
"""

import json
import shutil
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

from support.serving import Server


@dataclass
class Case:
    sql: str
    want: list[list[object]] | str  # rows, or a part of the error
    parameters: tuple[str, ...] = ()


NUMBERS = "(select a * 300 + b as n from unnest(sequence(0, 299)) x (a), unnest(sequence(0, 299)) y (b))"
TIMES = "select date '2024-01-02', timestamp '2024-01-02 03:04:05.678', timestamp '2024-01-02 03:04:05.678 +01:00'"
EVERY_DRIVER = [
    Case("select 1", [[1]]),
    Case("select 1 where false", []),
    Case(f"create table numbers as select * from {NUMBERS}", [[90000]]),
    Case("select n, format('%040d', n) from numbers order by n", [[n, f"{n:040}"] for n in range(90000)]),
    Case("insert into numbers values (-1)", [[1]]),
    Case("select true, 1.5e0, decimal '1.50', 'it''s ü', null", [[True, 1.5, "1.50", "it's ü", None]]),
    Case("select array[1, null], map(array['k'], array[2]), row(1, 'x')", [[[1, None], {"k": 2}, [1, "x"]]]),
    Case("select interval '-90' minute, interval '14' month", [["-0 01:30:00.000", "1-2"]]),
    Case("show tables", [["numbers"]]),
    Case("describe numbers", [["n", "bigint", "", ""]]),
    Case("select nothere from numbers", "nothere"),
    Case("select 1 / (n - 89999) from numbers", "by zero"),
]
GO = [
    Case(TIMES, [["2024-01-02T00:00:00Z", "2024-01-02T03:04:05.678Z", "2024-01-02T03:04:05.678+01:00"]]),
    Case("select ? || cast(count(*) as varchar) from numbers", [["it's ?90001"]], ("it's ?",)),
]
NODE = [Case(TIMES, [["2024-01-02", "2024-01-02 03:04:05.678", "2024-01-02 03:04:05.678 +01:00"]])]
BUILD = """
go vet .
go build -o go-driver .
npm ci --no-audit --no-fund --silent
npx biome lint --error-on-warnings main.mts
npx tsc --strict --skipLibCheck --module nodenext --types node main.mts
"""
DRIVERS = {
    "trino-go-client": (["env", "TZ=UTC", "./go-driver"], GO),
    "trino-client": (["node", "main.mjs", "trino-client"], NODE),
    "presto-client": (["node", "main.mjs", "presto-client"], NODE),
}


def count_right(command: list[str], cases: list[Case], folder: str) -> int:
    statements = json.dumps([{"sql": case.sql, "parameters": case.parameters} for case in cases])
    output = subprocess.check_output(command, input=statements, text=True, cwd=folder, timeout=600)
    right = 0
    for case, line in zip(cases, output.splitlines(), strict=True):
        got = json.loads(line)
        is_right = case.want in got.get("error", "") if isinstance(case.want, str) else got.get("rows") == case.want
        right += is_right
        if not is_right:
            print(f"FAILED {case.sql}: {line[:300]}")
    return right


def main() -> int:
    if len(sys.argv) != 2:
        print(__doc__)
        return 2
    failed = False
    with tempfile.TemporaryDirectory() as folder:
        shutil.copytree(Path(__file__).with_name("trino-drivers"), folder, dirs_exist_ok=True)
        subprocess.run(["bash", "-ec", BUILD], cwd=folder, check=True)
        for name, (command, own) in DRIVERS.items():
            cases = EVERY_DRIVER + own
            with Server(sys.argv[1]) as server:
                right = count_right([*command, server.http], cases, folder)
            print(f"{name}: {right} of {len(cases)} results are right")
            failed |= right < len(cases)
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
