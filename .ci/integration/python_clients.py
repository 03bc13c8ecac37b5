#!/usr/bin/env python3
"""Runs the Python and curl examples of docs/clients.md as they are written, and python-clients/more.py.

usage: python_clients.py WINNOW
"""

import re
import subprocess
import sys
from pathlib import Path

from support.servers import client_python
from support.serving import Server

HERE = Path(__file__).resolve().parent


def main() -> int:
    if len(sys.argv) != 2:
        print(__doc__)
        return 2
    examples = re.findall(r"^```(python|sh)\n(.*?)^```$", (HERE / "../../docs/clients.md").read_text(), re.MULTILINE | re.DOTALL)
    programs = {f"example {i + 1} of docs/clients.md": example for i, example in enumerate(examples)}
    programs["python-clients/more.py"] = ("python", (HERE / "python-clients/more.py").read_text())
    if len(examples) < 6:
        print("docs/clients.md has fewer examples than clients")
        return 1
    failed, python = 0, client_python("examples")
    with Server(sys.argv[1], "--hive-port", "0") as server:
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
