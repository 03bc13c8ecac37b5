"""Workbooks as Excel makes them stay valid, and their tables reach to the new rows."""

import re
import xml.etree.ElementTree as ET
import zipfile

import openpyxl
from harness import DIR, Tally, must
from openpyxl.worksheet.table import Table

tally, wh, count = Tally(), DIR + "/wh", iter(range(99))


def after(rows, change=lambda ws: None, patch=lambda text: text, props="", columns="day string, hits int"):
    """Makes a workbook with that many rows below its header, has three added, and returns its parts."""
    n, wb = next(count), openpyxl.Workbook()
    path = f"{DIR}/{n}.xlsx"
    for row in [["day", "hits"]] + [["d", 1]] * rows:
        wb.active.append(row)
    change(wb.active)
    wb.save(path)
    with zipfile.ZipFile(path) as z:
        parts = {name: z.read(name).decode() for name in z.namelist()}
    with zipfile.ZipFile(path, "w") as z:
        for name, text in parts.items():
            z.writestr(name, patch(text) if name.endswith("sheet1.xml") else text)
    must(wh, f"create external table t{n} ({columns}) stored by 'xlsx' location '{path}' {props}; insert into t{n} values ('a', 1), ('b', 2), ('c', 3)")
    with zipfile.ZipFile(path) as z:
        return {name: z.read(name).decode() for name in z.namelist()}


for what, rows, ref, want in [
    ("that ends with its data", 2, "A1:B3", "A1:B6"),
    ("that is new: a header and one empty row", 0, "A1:B2", "A1:B4"),
    ("with one empty row left", 2, "A1:B4", "A1:B6"),
]:
    got = re.search(r' ref="([^"]*)"', after(rows, lambda ws, ref=ref: ws.add_table(Table(displayName="T", ref=ref)))["xl/tables/table1.xml"])[1]
    tally(got == want, f"a table {what} reaches to the last row", f"{got}, not {want}")

# A data bar as Excel 2010 and later write it.
X14 = 'xmlns:x14="http://schemas.microsoft.com/office/spreadsheetml/2009/9/main"'
ID = "{DA7ABA51-AAAA-BBBB-0001-000000000001}"
bars = lambda text: text.replace(
    "</sheetData>",
    '</sheetData><conditionalFormatting sqref="B2:B3"><cfRule type="dataBar" priority="1"><dataBar><cfvo type="min"/>'
    f'<cfvo type="max"/><color rgb="FF638EC6"/></dataBar><extLst><ext {X14} uri="{{B025F937-C7B1-47D3-B67F-A62EFF666E3E}}"><x14:id>{ID}</x14:id></ext></extLst></cfRule></conditionalFormatting>',
).replace(
    "</worksheet>",
    f'<extLst><ext {X14} uri="{{78C0D931-6437-407d-A8EE-F0AAD7539E65}}"><x14:conditionalFormattings>'
    f'<x14:conditionalFormatting xmlns:xm="http://schemas.microsoft.com/office/excel/2006/main"><x14:cfRule type="dataBar" id="{ID}"><x14:dataBar minLength="0" maxLength="100">'
    '<x14:cfvo type="autoMin"/><x14:cfvo type="autoMax"/></x14:dataBar></x14:cfRule><xm:sqref>B2:B3</xm:sqref></x14:conditionalFormatting></x14:conditionalFormattings></ext></extLst></worksheet>',
)
sheet = after(2, patch=bars, props="tblproperties ('chart'='line')")["xl/worksheets/sheet1.xml"]
local = lambda e: e.tag.rpartition("}")[2]
parents = [local(e) for e in ET.fromstring(sheet).iter() if "drawing" in map(local, e)]
tally(parents == ["worksheet"], "<drawing> is a child of <worksheet>", parents)
tally("<xm:sqref>B2:B6<" in sheet, "both halves of a data bar reach to the last row", re.findall(r'sqref[=>]"?([A-Z0-9:]+)', sheet))

# A formula that was filled down, in a column that INSERT writes.
filled = lambda text: text.replace(
    "</sheetData>",
    "".join(
        f'<row r="{r}"><c r="B{r}">' + ('<f t="shared" ref="B4:B9" si="0">LEN(A4)</f>' if r == 4 else '<f t="shared" si="0"/>') + "</c></row>"
        for r in range(4, 10)
    )
    + "</sheetData>",
)
formulas = re.findall(r'<f t="shared"[^>]*>', after(2, patch=filled)["xl/worksheets/sheet1.xml"])
tally(not formulas or any("ref=" in f for f in formulas), "a shared formula keeps a cell that has its text", formulas)

book = after(2, props="tblproperties ('xlsx.sheet'='5%drop')")["xl/workbook.xml"]
tally(re.search(r'name="5%drop" sheetId="\d+"', book), "a new worksheet has its name and a number", re.findall(r"<sheet [^>]*sheetId=\S*", book))
tally.end("workbooks are as Excel wants them")
