"""CREATE TABLE AS over the files of a dropped table has only the rows of its query, or is refused."""

from harness import DIR, Tally, ask, must

wh, t = DIR + "/wh", Tally()


def rows(sql, where=wh):
    return sorted(ask(where, sql).rows)


for name, create in {
    "a": "create external table a as select 1 n",
    "b": f"set winnow.dialect = athena; create table b with (external_location = '{DIR}/b', format = 'PARQUET') as select 1 n",
}.items():
    must(wh, f"{create}; drop table {name}")
    made = ask(wh, create).code == 0
    t(not made or rows(f"select n from {name}") == ["1"], f"table {name} has the one row of its query", rows(f"select n from {name}"))
t.end("tables that were made twice had each row once")
