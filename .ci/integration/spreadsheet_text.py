"""Checks that LibreOffice does not evaluate formulas in CSV and TSV written with --for-spreadsheets, and does without the option.

usage: spreadsheet_text.py WINNOW     (needs soffice)
"""

import subprocess
import sys
import tempfile
from pathlib import Path
from xml.etree import ElementTree

TABLE = "{urn:oasis:names:tc:opendocument:xmlns:table:1.0}"
TEXT = "{urn:oasis:names:tc:opendocument:xmlns:text:1.0}"

TEXTS = [
    "=1+1", "+1+1", "-1+1", "@SUM(1)", "=HYPERLINK(\"http://127.0.0.1:1/\";\"a\")", "\t=1+1", "\r=1+1", "\n=1+1", "=cmd|' /C calc'!A0", "+A1", "-A1",
    "a;=1+1", "a\t=1+1", "'=1+1", " =1+1", "=", "-5", "+49 30 1234", "a=b", "＝1+1",
]  # fmt: skip
SEPARATORS = {"csv": 44, "tsv": 9}


def rows(winnow: str, folder: Path, kind: str, *flags: str) -> Path:
    """Writes a row for each text, with a number beside it that is one."""
    escapes = str.maketrans({"\\": "\\\\", "'": "\\'", "\t": "\\t", "\r": "\\r", "\n": "\\n"})
    literals = ", ".join(f"({i}, '{text.translate(escapes)}', -{i + 1})" for i, text in enumerate(TEXTS))
    file = folder / f"{'-'.join([kind, *flags]).replace('--', '')}.{kind}"
    subprocess.run([winnow, "sql", "-q", "--warehouse", folder / "w", "--format", kind, "-o", file, *flags, "-e", f"select * from (values {literals}) t (i, s, n) order by i"], check=True, timeout=60)
    return file


def opened(file: Path, folder: Path) -> tuple[list[str], int, int]:
    """The formulas of a file that LibreOffice has opened with its formulas computed, and how many rows and numbers it has."""
    separator = SEPARATORS[file.suffix.removeprefix(".")]
    with tempfile.TemporaryDirectory() as profile:
        subprocess.run(
            ["soffice", "--headless", f"-env:UserInstallation=file://{profile}", f"--infilter=CSV:{separator},34,76,1,,0,false,true,false,false,false,0,true",
             "--convert-to", "fods", "--outdir", folder, file],
            check=True, capture_output=True, timeout=180,
        )  # fmt: skip
    sheet = ElementTree.parse(folder / (file.stem + ".fods")).getroot()
    cells = list(sheet.iter(TABLE + "table-cell"))
    formulas = [c.attrib[TABLE + "formula"] for c in cells if TABLE + "formula" in c.attrib]
    numbers = [p.text for c in cells for p in c.iter(TEXT + "p") if c.attrib.get("{urn:oasis:names:tc:opendocument:xmlns:office:1.0}value-type") == "float"]
    return formulas, len(list(sheet.iter(TABLE + "table-row"))), len(numbers)


def main() -> int:
    if len(sys.argv) != 2:
        print(__doc__)
        return 2
    failed = 0
    with tempfile.TemporaryDirectory() as work:
        folder = Path(work)
        for kind in SEPARATORS:
            for flags in (["--for-spreadsheets"], []):
                formulas, _, numbers = opened(rows(sys.argv[1], folder, kind, *flags), folder)
                # Both numbers of each row, and -5.
                right = (not formulas and numbers >= 2 * len(TEXTS)) if flags else bool(formulas)
                failed += not right
                print(f"{'ok    ' if right else 'FAILED'} {kind} {' '.join(flags) or 'as for programs'}: {len(formulas)} formulas, {numbers} numbers {formulas[:5]}")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
