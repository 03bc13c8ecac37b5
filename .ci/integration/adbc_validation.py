#!/usr/bin/env python3
"""Runs Arrow's ADBC validation suite against winnow, with the Flight SQL driver.

usage: adbc_validation.py WINNOW

Go downloads the modules of adbc-validation/go.mod once (about 60 MB). Three parts are skipped: transactions, which winnow does not have,
and two that no Flight SQL server can pass, which TestIngestErrors replaces.
"""

import os
import subprocess
import sys
from pathlib import Path

from support.serving import Server

LEFT_OUT = "TestValidation/TestSqlIngestErrors/(append_to_nonexistent_table|overwrite_and_incompatible_schema)"


def main() -> int:
    if len(sys.argv) != 2:
        print(__doc__)
        return 2
    said = subprocess.run([sys.argv[1], "version"], check=True, capture_output=True, text=True).stdout
    with Server(sys.argv[1]) as server:
        environment = {**os.environ, "WINNOW_FLIGHT": server.flight, "WINNOW_VERSION": said.split()[1], "GOFLAGS": os.environ.get("GOFLAGS", "") + " -mod=readonly"}
        command = ["go", "test", "-count=1", "-v", "-skip", LEFT_OUT, "."]
        done = subprocess.run(command, check=False, cwd=Path(__file__).parent / "adbc-validation", env=environment, capture_output=True, text=True)
    passed, failed = done.stdout.count("--- PASS"), done.stdout.count("--- FAIL")
    if done.returncode or not passed:
        print((done.stdout + done.stderr)[-6000:])
    print(f"{passed} of {passed + failed} tests passed, {done.stdout.count('--- SKIP')} were skipped")
    return done.returncode or int(not passed)


if __name__ == "__main__":
    sys.exit(main())
