"""retention.py BINARY [EVERY] [HOURS] keeps 120 days of logs in a mock of S3, with the statements of docs/retention.md.

The schedules run on one night in EVERY, and a day has folders for HOURS hours. A ledger of the delivered records is
the oracle. The files are read without winnow, so this needs pyarrow.
"""

import gzip
import io
import json
import random
import re
import sys
from collections import Counter, defaultdict
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import mocks
import pyarrow.parquet
from harness import BINARY, DIR, ENV, Tally, begin, end, must

Record = dict[str, Any]

EVERY, HOURS = (int(text) for text in (sys.argv[2:] or ["1", "24"]))
DAYS, KEPT = 120, 90
BLANK_LINE, SHIPPER_DOWN, BAD_VALUE, NEW_KEY = 10, 20, 30, 40
STRAGGLER, STRAGGLER_DELAY = 25, 45  # its day has no text left by then
CONVERSION_DOWN = range(75, 112)  # longer than the text is kept
PAGE = (Path(__file__).resolve().parents[2] / "docs/retention.md").read_text()
TODAY = datetime.now(UTC).date()
tally = Tally()


def date(day: int) -> str:
    """The last night is yesterday's, so that its expiry is close to the floors, which count from the clock."""
    return str(TODAY - timedelta(DAYS + 2 - day))


def statements(heading: str) -> str:
    """Returns the SQL of a section of the page without its repairs, for the layout with hours."""
    section = PAGE.split(f"\n## {heading}\n")[1].split("\n## ")[0].split("\n### When the text stays")[0]
    sql = "".join(re.findall(r"(?ms)^```sql\n(.*?)^```$", section))
    return sql.replace("(day string) stored as jsonfile", "(day string, hour string) stored as jsonfile")


def records_of(day: int, hour: int, host: str) -> list[Record]:
    records: list[Record] = [
        {"ts": f"{date(day)}T{hour:02}:{minute:02}:00Z", "url": f"/{day}/{hour}/{host}/{minute}", "status": 200,
         "user": f"u{minute}", **({"geo": {"region": "eu", "zone": hour}} if day >= NEW_KEY else {})}
        for minute in (5, 25, 45)
    ]
    if (day, hour, host) == (BAD_VALUE, 0, "a"):
        records[0]["status"] = "timeout"
    return records


def deliveries() -> dict[int, list[tuple[int, int, str]]]:
    """Returns the day, the hour and the host of each file, by the day of its arrival."""
    draw, files = random.Random(7), defaultdict(list)
    for day in range(1, DAYS + 1):
        for hour in range(0, 24, 24 // HOURS):
            for host in "ab":
                delay = draw.randint(1, 3) if draw.random() < 0.01 else 0
                if day == SHIPPER_DOWN:
                    delay = 2
                if (day, hour, host) == (STRAGGLER, 0, "b"):
                    delay = STRAGGLER_DELAY
                files[day + delay].append((day, hour, host))
    return files


def restored(row: Record) -> Record:
    """Returns the record of a row of the Parquet copy, with the values of the columns that have one."""
    columns = {"ts": f"{row['ts']:%FT%TZ}", "url": row["url"], "status": row["status"]}
    record: Record = json.loads(row["record"])
    return record | {name: value for name, value in columns.items() if value is not None}


class Archive:
    """A bucket and a warehouse that follow some sections of the page."""

    def __init__(self, name: str, *headings: str) -> None:
        self.server, self.warehouse = mocks.S3(), f"{DIR}/{name}"
        self.objects: dict[str, bytes] = self.server.objects["b"]
        self.ledger: dict[str, tuple[int, Record]] = {}
        ENV["AWS_ENDPOINT_URL"] = self.server.url
        sections = [statements(heading) for heading in headings]
        for sql in sections:
            must(self.warehouse, sql)
        found = re.findall(r"create scheduled query (\w+) cron '(\d+) (\d+)", "".join(sections))
        self.schedules = [name for name, minute, hour in sorted(found, key=lambda f: (int(f[2]), int(f[1])))]
        self.converts = "convert_days" in self.schedules

    def deliver(self, day: int, hour: int, host: str) -> None:
        folder, records = f"logs/raw/day={date(day)}/", records_of(day, hour, host)
        if self.converts and (day, hour, host) == (STRAGGLER, 0, "b"):
            tally(not self.files(folder), "the straggler arrives after the text of its day has expired")
        text = "".join(json.dumps(r) + "\n" for r in records) + ("\n" if day == BLANK_LINE else "")
        self.objects[f"{folder}hour={hour:02}/{host}.json.gz"] = gzip.compress(text.encode())
        self.ledger |= {r["url"]: (day, r) for r in records}

    def files(self, prefix: str) -> list[bytes]:
        return [data for key, data in self.objects.items() if key.startswith(prefix) and not re.search(r"/[._]|/$", key)]

    def command(self, *words: str) -> None:
        answer = end(begin([BINARY, *words, "--warehouse", self.warehouse]), 600)
        tally(answer.code == 0, f"{' '.join(words[:3])} succeeds", answer)

    def run_night(self, day: int) -> None:
        for name in self.schedules:
            if name != "convert_days" or day not in CONVERSION_DOWN:
                self.command("report", "backfill", name, "--from", date(day + 1), "--to", date(day + 1))
        if day // 7 > (day - EVERY) // 7:
            self.command("vacuum", "--yes")

    def check(self, day: int) -> None:
        due = {url: record for url, (written, record) in self.ledger.items() if written > day - KEPT}
        lines = [line for data in self.files("logs/raw/") for line in gzip.decompress(data).splitlines()]
        text = [json.loads(line) for line in lines if line]
        tables = [pyarrow.parquet.read_table(io.BytesIO(data), use_threads=False) for data in self.files("logs/archive/")]
        copy = [restored(row) for table in tables for row in table.to_pylist()]
        for records in (text, copy):
            tally(len({r["url"] for r in records}) == len(records), "no table has a row twice", day)
        stored = {r["url"]: r for r in text + copy}  # a converted row must not rely on its text
        tally(due.keys() <= stored.keys(), "no row is lost", (day, due.keys() - stored.keys()))
        tally(stored.keys() <= due.keys(), "old rows are gone", (day, stored.keys() - due.keys()))
        changed = [r for url, r in stored.items() if r != self.ledger[url][1]]
        tally(not changed, "no key or value is lost", (day, changed))
        seen = must(self.warehouse, "select url from logs" if self.converts else "select url from raw where url is not null")
        tally(Counter(seen) == Counter(due.keys()), "a query has each row once", (day, len(seen), len(due)))
        if day == DAYS:
            days = {r["ts"][:10] for r in text}
            tally(len(days) == (30 if self.converts else KEPT), "the text expires", len(days))
            print(f"{len(self.ledger)} rows delivered, {len(due)} due, {len(text)} as text, {len(copy)} in Parquet")

    def live(self) -> None:
        arrivals = deliveries()
        for day in range(1, DAYS + 1):
            for file in arrivals[day]:
                self.deliver(*file)
            if day % EVERY == 0:
                self.run_night(day)
                self.check(day)


TEXT = "Keep the text, index it and expire it"
Archive("text", TEXT).live()
Archive("parquet", TEXT, "Convert to Parquet").live()
tally.end("checks of the archives hold")
