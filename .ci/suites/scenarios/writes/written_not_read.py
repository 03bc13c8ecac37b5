"""A table can read what LOAD DATA has accepted, whatever the formats of the table and the files."""

from pathlib import Path

from harness import DIR, Tally, ask, must

wh, t = DIR + "/wh", Tally()


def reads_back(what, prepare, write, query, before, after):
    """The write may be refused; the table then has the rows of before."""
    must(wh, prepare)
    want = after if ask(wh, write).code == 0 else before
    a = ask(wh, query)
    t(a.code == 0 and sorted(a.rows) == want, what, a.error or a.rows)


Path(DIR, "a.csv").write_text("2\n")
reads_back(
    "LOAD DATA of text into a Parquet table",
    "create table p stored as parquet as select 1 a",
    f"load data local inpath '{DIR}/a.csv' into table p",
    "select a from p",
    ["1"],
    ["1", "2"],
)
reads_back(
    "LOAD DATA OVERWRITE of Parquet into a table that has turned to Parquet",
    f"create table q (a int) partitioned by (d string); insert into q values (1, 'x'); alter table q set fileformat parquet;"
    f"unload (select 2 a) to '{DIR}/new' with (format = 'parquet')",
    f"load data local inpath '{DIR}/new' overwrite into table q partition (d = 'x')",
    "select a from q",
    ["1"],
    ["2"],
)
t.end("tables read what was written")
