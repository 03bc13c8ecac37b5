#!/usr/bin/env python3
"""Connects, browses, writes and binds with the Flight SQL JDBC driver as BI tools do, and runs the Java example of docs/clients.md.

usage: flight_jdbc.py WINNOW

It needs Java 25 and Maven.
"""

import re
import subprocess
import sys
import tempfile
from pathlib import Path

from support.servers import class_path
from support.serving import Server


def main() -> int:
    if len(sys.argv) != 2:
        print(__doc__)
        return 2
    here = Path(__file__).resolve().parent
    jars = class_path("flight-jdbc")
    java = ["java", "-Xmx256m", "-Duser.timezone=UTC", "--add-opens=java.base/java.nio=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow", "-cp", jars]
    example = re.search(r"^```java\n(.*?)^```$", (here / "../../docs/clients.md").read_text(), re.MULTILINE | re.DOTALL)
    with Server(sys.argv[1]) as server, tempfile.TemporaryDirectory() as folder:
        url = f"jdbc:arrow-flight-sql://{server.flight}/?useEncryption=false"
        browsed = subprocess.run([*java, str(here / "flight-jdbc/Browse.java"), url], check=False, stderr=subprocess.DEVNULL, timeout=300).returncode
        cases = [str(here / "flight-jdbc/Prepared.java"), url, str(here / "flight-jdbc/prepared.tsv")]
        prepared = subprocess.run([*java, *cases], check=False, timeout=300).returncode
        program = Path(folder, "Visits.java")
        program.write_text(example[1].replace("127.0.0.1:32010", server.flight) if example else "")
        said = subprocess.run([*java, str(program)], check=False, capture_output=True, text=True, timeout=300)
        if said.stdout != "3\n":
            print(f"broken: the example of docs/clients.md: {said.stdout}{said.stderr[-1500:]}")
            return 1
        return browsed or prepared


if __name__ == "__main__":
    sys.exit(main())
