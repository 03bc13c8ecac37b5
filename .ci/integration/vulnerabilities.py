"""Looks for known vulnerabilities in the binary, with govulncheck and the latest version of the Go vulnerability database.

usage: vulnerabilities.py WINNOW     (needs go and the network; the binary must not be stripped)

Vulnerabilities of the standard library are listed but do not fail the check: a newer Go fixes them, not a change to winnow.
"""

import json
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

TOOL = "golang.org/x/vuln/cmd/govulncheck@v1.11.0"
DATA = "golang.org/x/vulndb@latest"
WHEN = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())  # the files of the module have no modification time


def database(folder: Path) -> int:
    """Writes the database in the layout that govulncheck reads, and returns how many entries it has."""
    module = json.loads(subprocess.run(["go", "mod", "download", "-json", DATA], check=True, capture_output=True, text=True).stdout)["Dir"]
    (folder / "ID").mkdir(parents=True)
    (folder / "index").mkdir()
    modules: dict[str, list[dict[str, str]]] = {}
    entries = []
    for file in sorted(Path(module, "data", "osv").glob("GO-*.json")):
        entry = json.loads(file.read_text())
        entry["modified"] = WHEN
        (folder / "ID" / file.name).write_text(json.dumps(entry))
        entries.append({"id": entry["id"], "modified": WHEN, "aliases": entry.get("aliases", [])})
        for path in {affected["package"]["name"] for affected in entry.get("affected", [])}:
            modules.setdefault(path, []).append({"id": entry["id"], "modified": WHEN})
    (folder / "index" / "db.json").write_text(json.dumps({"modified": WHEN}))
    (folder / "index" / "vulns.json").write_text(json.dumps(entries))
    (folder / "index" / "modules.json").write_text(json.dumps([{"path": path, "vulns": found} for path, found in sorted(modules.items())]))
    return len(entries)


def findings(text: str) -> dict[str, set[str]]:
    """The vulnerabilities whose code is in the program, by module, from the stream of objects that govulncheck writes."""
    decoder, at, found = json.JSONDecoder(), 0, dict[str, set[str]]()
    while at < len(text):
        message, end = decoder.raw_decode(text, at)
        at = end + len(text[end:]) - len(text[end:].lstrip())
        if "finding" in message and "function" in message["finding"]["trace"][0]:
            where = message["finding"]["trace"][0]
            found.setdefault(f"{where['module']}@{where.get('version', '')}", set()).add(f"{message['finding']['osv']} (fixed in {message['finding'].get('fixed_version', 'none')})")
    return found


def main() -> int:
    if len(sys.argv) != 2:
        print(__doc__)
        return 2
    program = Path(sys.argv[1]).resolve()
    with tempfile.TemporaryDirectory() as work:
        folder = Path(work)
        subprocess.run(["go", "install", TOOL], check=True, env=os.environ | {"GOBIN": work})
        known = database(folder / "db")
        said = subprocess.run(
            [folder / "govulncheck", f"-db=file://{folder / 'db'}", "-mode=binary", "-format=json", program], check=True, capture_output=True, text=True, timeout=600
        ).stdout  # fmt: skip
    found = findings(said)
    for module, ids in sorted(found.items()):
        print(f"{module}: {', '.join(sorted(ids))}")
    ours = [module for module in found if not module.startswith("stdlib@")]
    print(f"{known} known vulnerabilities; of modules with code in the program that has one: {len(ours)}")
    return 1 if ours or known < 1000 or '"SBOM"' not in said else 0


if __name__ == "__main__":
    sys.exit(main())
