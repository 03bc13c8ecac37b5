"""Queries by path over files that are too large for a session file, or are not UTF-8 text."""

import io
import json
import os
import re
import subprocess
import tempfile
import zipfile
from pathlib import Path

from harness import BINARY, DIR, ENV, Tally

tally = Tally()


def query(files, sql, form="tsv2"):
    """Writes the files to a new folder, runs a query there, and returns its output and its messages."""
    folder = tempfile.mkdtemp(dir=DIR)
    for name, data in files.items():
        path = Path(folder, name)
        path.parent.mkdir(exist_ok=True)
        path.write_bytes(data if isinstance(data, bytes) else data.encode())
        os.utime(path, (1e9, 1e9))
    command = [BINARY, "sql", "--no-header", "--format", form, "-e", sql]
    finished = subprocess.run(command, cwd=folder, env={**ENV, "HOME": folder}, capture_output=True, timeout=120, check=False)
    return finished.stdout.decode(errors="replace").strip(), finished.stderr.decode(errors="replace")


def check(files, sql, want):
    output, messages = query(files, sql)
    tally(output.replace("\t", " | ") == want, f"{sql} returns {want}", output or messages)


def late(early, last):
    return {"a.csv": "id,v\n" + "".join(f"{i},{early}\n" for i in range(100_000)) + f"100000,{last}\n"}


def workbook(rows):
    def cell(v):
        return f"<c><v>{v}</v></c>" if not isinstance(v, str) else f'<c t="inlineStr"><is><t>{v}</t></is></c>'

    base = "http://schemas.openxmlformats.org/"
    main, rel, kind = (
        base + "spreadsheetml/2006/main",
        base + "officeDocument/2006/relationships",
        "application/vnd.openxmlformats-officedocument.spreadsheetml.",
    )
    link = '<Relationships xmlns="' + base + 'package/2006/relationships"><Relationship Id="r1" Type="' + rel + '/{}" Target="{}"/></Relationships>'
    out = io.BytesIO()
    with zipfile.ZipFile(out, "w", zipfile.ZIP_DEFLATED) as z:
        z.writestr(
            "[Content_Types].xml",
            f'<Types xmlns="{base}package/2006/content-types"><Default Extension="rels" ContentType="application/vnd.openxmlformats-package.relationships+xml"/>'
            f'<Override PartName="/xl/workbook.xml" ContentType="{kind}sheet.main+xml"/><Override PartName="/xl/worksheets/sheet1.xml" ContentType="{kind}worksheet+xml"/></Types>',
        )
        z.writestr("_rels/.rels", link.format("officeDocument", "xl/workbook.xml"))
        z.writestr("xl/_rels/workbook.xml.rels", link.format("worksheet", "worksheets/sheet1.xml"))
        z.writestr("xl/workbook.xml", f'<workbook xmlns="{main}" xmlns:r="{rel}"><sheets><sheet name="Data" sheetId="1" r:id="r1"/></sheets></workbook>')
        data = "".join(f'<row r="{i}">{"".join(map(cell, r))}</row>' for i, r in enumerate(rows, 1))
        z.writestr("xl/worksheets/sheet1.xml", f'<worksheet xmlns="{main}"><sheetData>{data}</sheetData></worksheet>')
    return out.getvalue()


def is_json(text):
    def refuse(constant):
        raise ValueError(constant)

    try:
        return bool(json.loads(text, parse_constant=refuse))
    except ValueError:
        return False


# Each file is read in its own encoding, and CR ends a line even in a file that also has an LF.
towns = {f"towns/{i}.csv": "id,town\n2,Köln\n".encode("cp1252" if i == 0 else "utf-8") for i in range(4)}
check(towns, "select town, count(*) from 'towns' group by town", "Köln | 4")
check({"a.csv": ("id,town\n" + "2,Bonn\n" * 100_000 + "3,Köln\n").encode("cp1252")}, "select count(*) from 'a.csv' where town = 'Köln'", "1")
check({"a.csv": "id,v\r1,a\r2,b\r3,c\n"}, "select count(*), sum(id) from 'a.csv'", "3 | 6")

# A JSON key can be queried wherever it first appears.
many = {f"logs/{i:03}.json": f'{{"id":{i}' + (',"err":"full"' if i == 199 else "") + "}\n" for i in range(240)}
check(many, "select id, err from 'logs' where err is not null", "199 | full")
one = {"a.json": "".join(f'{{"id":{i}}}\n' for i in range(100_000)) + '{"id":100000,"err":"full"}\n'}
check(one, "select count(err) from 'a.json'", "1")

# The result is right even if the type of a column's values changes late in the file.
check(late("2", "0.75"), "select cast(sum(v) * 100 as bigint) from 'a.csv'", "20000075")
check(late("2", "A7"), "select count(*) from 'a.csv' where v = 'A7'", "1")
check(late("1", "3000000000"), "select sum(v) from 'a.csv'", "3000100000")
check(late("10115", "01234"), "select v from 'a.csv' where id = 100000", "01234")
check(late("2024-01-05", "2024-01-05 13:45:00"), "select max(v) from 'a.csv'", "2024-01-05 13:45:00")
check(late("x", '"two\nlines"'), "select count(*) from 'a.csv'", "100001")

# A workbook can be queried like any other file.
orders = {"orders.xlsx": workbook([["id", "item", "qty"], [1, "tea", 3], [2, "milk", 4]])}
check(orders, "select count(*), max(item), cast(sum(qty) as int) from 'orders.xlsx'", "2 | tea | 7")

# A row with too many fields has its values in the wrong columns, so a warning reports it, whichever columns are read.
for text, sql in [
    ("id,name,town,note\n" + "".join(f"{i},Ann,Oslo,\n" for i in range(2, 12)) + "12,Lee, Ann,Oslo,\n", "select * from 'a.csv'"),
    ("id,price,item\n" + "".join(f"{i},5,tea\n" for i in range(2, 12)) + "12,1,250,stove\n", "select sum(price) from 'a.csv'"),
]:
    _, messages = query({"a.csv": text}, sql)
    tally(re.search(r"more fields|too many fields|\d+ fields", messages), f"{sql} warns about the number of fields", messages)

# JSON output is valid, whatever maps and arrays contain.
for sql in ("select map(1, 'a') as m", "select array(cast('x' as binary)) as a"):
    output, _ = query({}, sql, "jsonl")
    tally(is_json(output), f"{sql} prints JSON", output)

tally.end("queries are right")
