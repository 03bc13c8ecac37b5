"""Google Sheets: long strings are sent in requests of the recommended size, and a date is not read as its serial number."""

import json

import mocks
from harness import DIR, ENV, Tally, ask, must


class Sheets(mocks.Sheets):
    """The cell 45292 is a date, and a number unless a formatted date or value is requested."""

    longest = 0

    def answer(self, h, body):
        self.longest, self.formatted = max(self.longest, len(body)), "FORMATTED_STRING" in h.path or "=FORMATTED_VALUE" in h.path
        super().answer(h, body)

    def reply(self, path, q):
        code, out = super().reply(path, q)
        return code, json.loads(json.dumps(out).replace("45292", '"2024-01-01"')) if self.formatted else out


tally, wh = Tally(), DIR + "/wh"
sheets = Sheets([["day", "hits"], [45292, 5]])
ENV["WINNOW_GSHEETS_ENDPOINT"] = sheets.url
must(wh, "create external table t (day string, hits int) stored by 'gsheet' tblproperties ('gsheet.spreadsheet.id'='id')")
a = ask(wh, "select * from t")
tally(a.rows == ["2024-01-01,5"], "a date in a column of the type string", a.rows or a.error)
must(wh, "insert into t select repeat('x', 6000), i from (select posexplode(split(space(1999), ' ')) as (i, s)) x")
tally(sheets.longest <= 2 << 20, "2,000 strings of 6 KB go in requests of at most 2 MB", f"{sheets.longest} bytes")
tally.end("uses of Google Sheets are right")
