#!/usr/bin/env python3
"""Runs a daily report into a workbook with a key, which a manager edits and saves in LibreOffice between the runs.

usage: daily_workbook.py WINNOW DAYS [FOLDER FOR THE WORKBOOK AND A PDF]

DAYS is at least 6. Three days get late rows and run again. After each run, the rows, the sums and the pivot table must equal the result
of SQL over the logs, and each note must be beside its day. It needs soffice and a Python that has LibreOffice's module uno.
"""

import contextlib
import datetime
import os
import random
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import uno

FIRST = datetime.date(2024, 3, 1)
SERIAL = (FIRST - datetime.date(1899, 12, 30)).days  # of FIRST, in a cell
YELLOW = 0xFFFF00
WIDE = 3500  # hundredths of a millimetre
BAD_DAY = 10  # errors
TABLES = """
create external table requests (day date, status int) row format delimited fields terminated by ',' location 'logs';
create external table daily (day date, requests bigint, errors bigint)
  stored by 'xlsx' location 'daily.xlsx' tblproperties ('key.columns'='day', 'chart'='line');
create scheduled query daily_errors cron '30 6 * * *' as
  insert into daily
  select date '${run.date - 1 day}', count(*), count_if(status >= 500) from requests where day = date '${run.date - 1 day}';
"""
Rows = list[tuple[int, ...]]  # the serial number of a day, its requests and its errors


def expect(what: str, got: object, wanted: object) -> None:
    if got != wanted:
        sys.exit(f"WRONG {what}: got {got}, wanted {wanted}")


class Report:
    def __init__(self, binary: Path, folder: Path) -> None:
        self.binary, self.folder, self.random = binary, folder, random.Random(1)
        (folder / "logs").mkdir()
        self.winnow("sql", "-q", "-e", TABLES)

    def winnow(self, *args: str) -> str:
        env = os.environ | {"WINNOW_WAREHOUSE": str(self.folder / "warehouse"), "TZ": "UTC"}
        done = subprocess.run([self.binary, *args], cwd=self.folder, env=env, capture_output=True, text=True, timeout=120, check=False)
        if done.returncode or "warning" in done.stderr.lower():
            sys.exit(f"WRONG {args}: {done.stdout}{done.stderr}")
        return done.stdout

    def log_and_run(self, day: int, *flags: str) -> None:
        date = FIRST + datetime.timedelta(days=day)
        with (self.folder / "logs" / f"{date}.csv").open("a") as log:
            log.write(f"{date},200\n" * self.random.randint(100, 200) + f"{date},500\n" * self.random.randint(1, 20))
        morning = str(date + datetime.timedelta(days=1))
        self.winnow("report", "backfill", "daily_errors", "--from", morning, "--to", morning, *flags)

    def rows(self, rest: str) -> Rows:
        text = self.winnow("sql", "-q", "--format", "csv", "-e", f"select datediff(day, date '{FIRST}') + {SERIAL}, {rest} order by 1")
        return [tuple(map(int, line.split(","))) for line in text.splitlines() if line[0].isdigit()]


def struct(name: str, **fields: object) -> Any:
    value = uno.createUnoStruct("com.sun.star." + name)
    for field, content in fields.items():
        setattr(value, field, content)
    return value


def properties(**values: object) -> tuple[Any, ...]:
    return tuple(struct("beans.PropertyValue", Name=name, Value=value) for name, value in values.items())


@contextlib.contextmanager
def libreoffice(profile: Path) -> Iterator[Any]:
    """Starts LibreOffice and yields its desktop."""
    address = f"pipe,name=daily_workbook_{os.getpid()};urp;"
    local = uno.getComponentContext()
    resolver = local.ServiceManager.createInstanceWithContext("com.sun.star.bridge.UnoUrlResolver", local)
    with subprocess.Popen(["soffice", "--headless", f"-env:UserInstallation={profile.as_uri()}", f"--accept={address}"]) as process:
        for _ in range(900):
            with contextlib.suppress(uno.getClass("com.sun.star.connection.NoConnectException")):
                remote = resolver.resolve(f"uno:{address}StarOffice.ComponentContext")
                break
            time.sleep(0.2)
        else:
            process.terminate()
            sys.exit("LibreOffice did not start")
        desktop = remote.ServiceManager.createInstanceWithContext("com.sun.star.frame.Desktop", remote)
        try:
            yield desktop
        finally:
            with contextlib.suppress(uno.getClass("com.sun.star.lang.DisposedException")):  # it can exit before it answers
                desktop.terminate()


class Book:
    """The open workbook. It finds cells by their headers and days, as a person does. Rows and columns count from 0."""

    def __init__(self, desktop: Any, file: Path) -> None:
        self.document = desktop.loadComponentFromURL(file.as_uri(), "_blank", 0, properties(Hidden=True))
        self.sheets = self.document.Sheets
        self.sheet = self.sheets.getByIndex(0)
        self.look()

    def look(self) -> None:
        cursor = self.sheet.createCursor()
        cursor.gotoEndOfUsedArea(True)
        self.grid = cursor.DataArray
        self.top = next(i for i, row in enumerate(self.grid) if str(row[0]).lower() == "day")
        self.headers = [text.lower() for text in self.grid[self.top]]
        self.days = {i: int(row[0]) - SERIAL for i, row in enumerate(self.grid) if isinstance(row[0], float)}
        self.last = max(self.days)

    def cell(self, header: str, row: int) -> Any:
        return self.sheet.getCellByPosition(self.headers.index(header), row)

    def of_day(self, header: str, day: int) -> Any:
        return self.cell(header, next(row for row in self.days if self.days[row] == day))

    def column(self, header: str) -> str:
        at = self.headers.index(header)
        return str(self.sheet.getCellRangeByPosition(at, self.top + 1, at, self.last).AbsoluteName)

    def table(self) -> Any:
        return self.sheet.getCellRangeByPosition(0, self.top, len(self.headers) - 1, self.last)

    def add_total(self) -> None:
        row = self.last + 1
        total = self.sheet.getCellRangeByPosition(0, row, 2, row)
        total.FormulaArray = (("Total", f"=SUM(B2:B{row})", f"=SUM(C2:C{row})"),)
        total.CharWeight = 150
        self.cell("day", row + 2).String = "Checked by Ann"

    def add_summary(self) -> None:
        self.sheets.insertNewByName("Summary", 1)
        summary = self.sheets.getByName("Summary")
        summary.getCellRangeByName("A1:B3").FormulaArray = (
            ("Requests", f"=SUM({self.column('requests')})"),
            ("On bad days", f'=SUMIF({self.column("errors")};">{BAD_DAY}";{self.column("requests")})'),
            ("Errors", "=" + self.cell("errors", self.last + 1).AbsoluteName),
        )
        summary.getCellRangeByName("A1:E1").Columns.Width = WIDE
        pivot = summary.DataPilotTables.createDataPilotDescriptor()
        pivot.SourceRange = self.table().RangeAddress
        for header, place in (("day", "ROW"), ("errors", "DATA")):
            field = pivot.DataPilotFields.getByIndex(self.headers.index(header))
            field.Orientation = uno.Enum("com.sun.star.sheet.DataPilotFieldOrientation", place)
        summary.DataPilotTables.insertNewByName("Errors", summary.getCellRangeByName("D1").CellAddress, pivot)

    def mark(self) -> None:
        cell = self.of_day("errors", 1)
        cell.CellBackColor = YELLOW
        self.sheet.Annotations.insertNew(cell.CellAddress, "An outage")

    def insert_column(self) -> None:
        self.sheet.Columns.insertByIndex(2, 1)
        self.sheet.getCellByPosition(2, self.top).String = "Good"
        for row in self.days:
            self.sheet.getCellByPosition(2, row).Formula = f"=B{row + 1}-D{row + 1}"
        # LibreOffice would otherwise save the pivot table with the old positions of its fields.
        self.sheets.getByName("Summary").DataPilotTables.getByIndex(0).refresh()

    def insert_title(self) -> None:
        self.sheet.Rows.insertByIndex(0, 2)
        self.sheet.getCellByPosition(0, 0).String = "Web shop"

    def sort(self, header: str = "errors") -> None:
        field = struct("table.TableSortField", Field=self.headers.index(header), IsAscending=header == "day")
        fields = uno.Any("[]com.sun.star.table.TableSortField", (field,))
        self.table().sort(properties(SortFields=fields, ContainsHeader=True, BindFormatsToContent=True))

    def filter(self) -> None:
        ranges = self.document.getPropertyValue("UnnamedDatabaseRanges")
        ranges.setByTable(self.table().RangeAddress)
        ranges.getByTable(0).AutoFilter = True
        greater = uno.Enum("com.sun.star.sheet.FilterOperator", "GREATER")
        self.show(struct("sheet.TableFilterField", Field=0, Operator=greater, IsNumeric=True, NumericValue=SERIAL + 2))
        expect("a filtered row is visible", self.of_day("day", 1).Rows.IsVisible, False)

    def show(self, *conditions: Any) -> None:
        descriptor = self.table().createFilterDescriptor(True)
        descriptor.ContainsHeader = True
        descriptor.setFilterFields(conditions)
        self.table().filter(descriptor)

    def tidy(self) -> None:
        self.show()
        self.sort("day")

    def values(self, *headers: str) -> list[tuple[Any, ...]]:
        return sorted(tuple(self.grid[row][self.headers.index(header)] for header in headers) for row in self.days)

    def check(self, rows: Rows, notes: dict[int, str]) -> None:
        """Checks what a person sees on opening the workbook, without asking for a recalculation."""
        expect("rows", self.values("day", "requests", "errors"), rows)
        if notes:
            expect("notes", {day - SERIAL: note for day, note in self.values("day", "note") if note}, notes)
        if "good" in self.headers:
            expect("the manager's column", self.values("day", "good"), [(day, requests - errors) for day, requests, errors in rows])

    def check_summaries(self, rows: Rows) -> None:
        requests, errors = sum(row[1] for row in rows), sum(row[2] for row in rows)
        expect("totals", [self.cell(header, self.last + 1).Value for header in ("requests", "errors")], [requests, errors])
        expect("below the rows", [row[0] for row in self.grid[self.last + 1 :]], ["Total", "", "Checked by Ann"])
        summary = self.sheets.getByName("Summary")
        on_bad_days = sum(row[1] for row in rows if row[2] > BAD_DAY)
        expect("summary", summary.getCellRangeByName("B1:B3").DataArray, ((requests,), (on_bad_days,), (errors,)))
        pivot = summary.DataPilotTables.getByIndex(0)
        pivot.refresh()
        at = pivot.OutputRange
        *days, total = summary.getCellRangeByPosition(at.StartColumn, at.StartRow, at.EndColumn, at.EndRow).DataArray
        expect("pivot table", sorted(row for row in days if isinstance(row[1], float)), [(row[0], row[2]) for row in rows])
        expect("total of the pivot table", total[1], errors)
        charts = [chart.EmbeddedObject.Data.Data for chart in self.sheet.Charts]
        lines = sorted(line for points in charts for line in zip(*points, strict=True))
        expect("chart", lines, [tuple(row[column] for row in rows) for column in (2, 1)])
        expect("comments", [(self.days[note.Position.Row], note.String) for note in self.sheet.Annotations], [(1, "An outage")])
        expect("highlights", [day for row, day in self.days.items() if self.cell("errors", row).CellBackColor == YELLOW], [1])

    def print_to(self, file: Path) -> None:
        for sheet in self.sheets:
            self.document.StyleFamilies.getByName("PageStyles").getByName(sheet.PageStyle).ScaleToPages = 1
        self.document.storeToURL(file.as_uri(), properties(FilterName="calc_pdf_Export"))


def run_days(report: Report, desktop: Any, days: int) -> None:
    step = days // 6
    edits = {
        1: [Book.add_total, Book.add_summary, Book.mark],
        2 * step: [Book.insert_column, Book.sort],
        3 * step: [Book.insert_title, Book.filter],
        4 * step: [Book.tidy],
    }
    late = {2 * step + 1: 0, 3 * step + 1: 1, days - 1: days - 2}
    notes: dict[int, str] = {}
    for day in range(days):
        report.log_and_run(day)
        if day in late:
            report.log_and_run(late[day], "--again")
        rows = report.rows("count(*), count_if(status >= 500) from requests group by day")
        expect("days in the logs", len(rows), day + 1)
        expect("SELECT", report.rows("requests, errors from daily"), rows)
        book = Book(desktop, report.folder / "daily.xlsx")
        book.check(rows, notes)
        if day > 1:
            book.check_summaries(rows)
        if day == 0:
            book.sheet.getCellRangeByName("D1").String = "Note"
            book.sheet.Columns.getByName("D").Width = WIDE
            book.look()
        if day % 3 != 2:
            notes[day] = book.of_day("note", day).String = f"Seen on day {day + 1}"
        for edit in edits.get(day, []):
            edit(book)
            book.look()
        book.document.store()
        if day == days - 1:
            book.print_to(report.folder / "daily.pdf")
        book.document.close(True)
        print(f"day {day + 1}: {sum(row[1] for row in rows)} requests, {sum(row[2] for row in rows)} errors, {len(notes)} notes", flush=True)


def main() -> None:
    with tempfile.TemporaryDirectory() as name, libreoffice(Path(name) / "profile") as desktop:
        try:
            run_days(Report(Path(sys.argv[1]).resolve(), Path(name)), desktop, int(sys.argv[2]))
        finally:
            if len(sys.argv) > 3:
                for file in Path(name).glob("daily.*"):
                    shutil.copy(file, sys.argv[3])


if __name__ == "__main__":
    main()
