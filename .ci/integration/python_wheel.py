#!/usr/bin/env python3
"""Installs the wheel in a new virtual environment, and runs its tests, its type check, the tutorial and docs/python.md.

usage: python_wheel.py WINNOW MYPY
"""

import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

from support import tutorial
from support.serving import Server

TREE = Path(__file__).resolve().parents[2]
PINNED = "adbc-driver-flightsql==1.13.0\nadbc-driver-manager==1.13.0\npyarrow==27.0.0\npandas==3.1.2\npolars==2.2.0\n"
LOG = '10.0.0.1 - - [01/May/2024:10:00:00 +0000] "GET /a HTTP/1.1" {} 12 "-" "curl/8"\n'


def run(*command: str | Path) -> None:
    subprocess.run(command, check=True, timeout=900)


def install(winnow: str) -> None:
    architecture = subprocess.check_output(["go", "env", "GOARCH"], text=True).strip()
    run(sys.executable, TREE / ".ci/lib/build_wheel.py", winnow, "0.0.0~test", f"linux/{architecture}", ".")
    run(sys.executable, "-m", "venv", "venv")
    Path("pinned").write_text(PINNED)
    run("venv/bin/pip", "-q", "install", "--no-compile", "-c", "pinned", *Path().glob("*.whl"), "pandas", "polars")


def run_examples(server: str) -> None:
    Path("logs").mkdir()
    Path("logs/access.log").write_text("".join(LOG.format(status) for status in (200, 200, 503)))
    examples = re.findall(r"^```python\n(.*?)^```$", (TREE / "docs/python.md").read_text(), re.MULTILINE | re.DOTALL)
    examples[0] += "assert sorted(frame.values.tolist()) == [[200, 2], [503, 1]], frame"
    for example in examples:
        run("venv/bin/python", "-W", "error", "-c", example.replace("db1:32010", server))
    print(f"{len(examples)} examples ran")


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    winnow, mypy = map(os.path.abspath, sys.argv[1:])
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        install(winnow)
        run(mypy, "--config-file", TREE / ".ci/mypy.ini", "--python-executable", "venv/bin/python", TREE / "cmd/python")
        if difference := tutorial.follow(Path(folder, "venv/bin/winnow"), Path(folder, "reader")):
            sys.exit(difference)
        os.environ.update(HOME=folder, PATH=f"{folder}/venv/bin", WINNOW_PASSWORD="secret")
        os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
        run("winnow", "user", "add", "ann", "--users-file", "users")
        with Server(winnow, "--users-file", "users") as server:
            run_examples(server.flight)
            os.environ["TEST_SERVER"] = server.flight
            run("venv/bin/python", TREE / "cmd/python/tests/test_winnowdb.py")


if __name__ == "__main__":
    main()
