#!/usr/bin/env python3
"""Clients read and write: each example of docs/clients.md in Python and for curl runs as it stands there, and so does clients/more.py.

usage: clients.py WINNOW [VENV]

VENV is a Python environment, which is made and filled with pip if it lacks the clients (about 600 MB). Without it a temporary one is made.
"""

import re
import subprocess
import sys
import tempfile
from pathlib import Path

from support.serving import Server

PACKAGES = ["adbc-driver-flightsql==1.13.0", "adbc-driver-manager==1.13.0", "pyarrow==26.0.1", "pandas==3.1.2", "polars==2.2.0",
            "SQLAlchemy==2.1.10", "sqlalchemy-adbc==0.3.0", "trino==0.340.0", "PyHive==0.7.0", "pure-sasl==0.6.2",
            "thrift-sasl==0.4.3", "impyla==0.24.0"]
HERE = Path(__file__).resolve().parent


def python_with_clients(folder: Path) -> str:
    python = folder / "bin" / "python"
    if not python.exists():
        subprocess.run([sys.executable, "-m", "venv", str(folder)], check=True)
    if subprocess.run([str(python), "-c", "import adbc_driver_flightsql, pandas, polars, sqlalchemy_adbc, trino, pyhive, impala"], check=False, capture_output=True).returncode:
        subprocess.run([str(python), "-m", "pip", "install", "-q", *PACKAGES], check=True)
    return str(python)


def main() -> int:
    if len(sys.argv) not in (2, 3):
        print(__doc__)
        return 2
    examples = re.findall(r"^```(python|sh)\n(.*?)^```$", (HERE / "../../docs/clients.md").read_text(), re.MULTILINE | re.DOTALL)
    programs = {f"example {i + 1} of docs/clients.md": example for i, example in enumerate(examples)}
    programs["clients/more.py"] = ("python", (HERE / "clients/more.py").read_text())
    if len(examples) < 6:
        print("docs/clients.md has fewer examples than clients")
        return 1
    failed = 0
    with tempfile.TemporaryDirectory() as made, Server(sys.argv[1], "--hive-port", "0") as server:
        python = python_with_clients(Path(sys.argv[2] if len(sys.argv) == 3 else made).absolute())
        for name, (language, text) in programs.items():
            command = {"python": [python, "-W", "ignore", "-c"], "sh": ["bash", "-ec"]}[language]
            text = text.replace("127.0.0.1:32010", server.flight).replace("127.0.0.1:8080", server.http).replace("curl ", "curl --fail --silent ")
            text = re.sub(r"\b10000\b", server.hive.rpartition(":")[2], text)
            done = subprocess.run([*command, text], check=False, timeout=300, capture_output=True, text=True)
            if done.returncode:
                failed += 1
                print(f"broken: {name}: {done.stderr.strip()[-1500:]}")
    print(f"{len(programs) - failed} of {len(programs)} programs ran")
    return min(failed, 1)


if __name__ == "__main__":
    sys.exit(main())
