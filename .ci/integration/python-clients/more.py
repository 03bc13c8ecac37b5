"""What the examples of the manual leave out: all types there and back, errors, several threads, a cancelled query, a large result."""

import concurrent.futures
import datetime
import threading

import adbc_driver_flightsql.dbapi as flight_sql
import pandas
import polars
import pyarrow
import sqlalchemy

URI = "grpc://127.0.0.1:32010"
connection = flight_sql.connect(URI, autocommit=True)

# Types there and back, in every mode of to_sql.
frame = pandas.DataFrame({
    "n": [1, 2], "Name": ["é", None], "at": pandas.to_datetime(["2024-01-02 03:04:05.123456", None]), "x": [1.5, None], "ok": [True, False],
    "day": [datetime.date(2024, 1, 2), None], "berlin": pandas.to_datetime(["2024-07-01 12:00", None]).tz_localize("Europe/Berlin"),
    "kind": pandas.Categorical(["u", "v"]),
})
for mode, rows in {"fail": 2, "append": 4, "replace": 2}.items():
    frame.to_sql("frame", connection, index=False, if_exists=mode)
    back = pandas.read_sql("select * from frame order by n", connection)
    assert len(back) == rows, (mode, len(back))
first = back.iloc[0]
assert (first["name"], first["x"], first["kind"], first["day"]) == ("é", 1.5, "u", datetime.date(2024, 1, 2)), first
assert first["at"] == frame["at"][0] and first["berlin"] == frame["berlin"][0], first
assert pandas.read_sql_table("frame", connection, schema="default").shape == (2, 8)

table = polars.DataFrame({
    "n": [1, 2], "l": [[1], [2, 3]], "s": [{"a": 1}, {"a": 2}], "c": polars.Series(["x", "y"], dtype=polars.Categorical),
    "big": polars.Series([1, 2**64 - 1], dtype=polars.UInt64), "d": polars.Series(["1.5", "2.5"]).cast(polars.Decimal(10, 2)),
})
table.write_database("default.polar", connection, engine="adbc")
got = polars.read_database("select * from polar order by n", connection)
assert got["l"].to_list() == [[1], [2, 3]] and got["s"].to_list() == [{"a": 1}, {"a": 2}] and got["c"].to_list() == ["x", "y"], got
assert int(got["big"][1]) == 2**64 - 1 and got["d"].equals(table["d"]), got

# An alias in quotes keeps its case; a type that SQL does not have is named.
with connection.cursor() as cursor:
    cursor.execute("select 1 as \"Total\", 2 as Other")
    assert [c[0] for c in cursor.description or []] == ["Total", "other"], cursor.description
    try:
        cursor.execute("select ?", (datetime.timedelta(hours=1),))
        raise SystemExit("a duration was taken")
    except flight_sql.Error as e:
        assert "duration" in str(e), e

engine = sqlalchemy.create_engine("adbc+flightsql://127.0.0.1:32010?tls=false")
frame.drop(columns="kind").to_sql("by_engine", engine, index=False)
assert pandas.read_sql("select count(*) as n from by_engine", engine)["n"][0] == 2
assert sqlalchemy.inspect(engine).has_table("by_engine") and "default" in sqlalchemy.inspect(engine).get_schema_names()

# An error has its place and a hint.
with connection.cursor() as cursor:
    try:
        cursor.execute("select nmae from frame")
        raise SystemExit("a wrong name was taken")
    except flight_sql.Error as e:
        assert "1:8" in str(e) and 'did you mean "name"' in str(e), e


# Threads have connections of their own, with their own databases.
def ask(i: int) -> tuple[str, int]:
    with flight_sql.connect(URI, autocommit=True) as own, own.cursor() as cursor:
        cursor.execute(f"create database if not exists d{i}")
        cursor.execute(f"use d{i}")
        cursor.execute("select current_database(), count(*) from (select explode(sequence(1, 100000)) as n) x")
        name, count = cursor.fetchone()
        return str(name), int(count)


with concurrent.futures.ThreadPoolExecutor(8) as pool:
    assert list(pool.map(ask, range(16))) == [(f"d{i}", 100_000) for i in range(16)]

# A cancelled query ends, and its connection goes on.
with connection.cursor() as cursor:
    cursor.execute("select a.n from (select explode(sequence(1, 3000)) as n) a cross join (select explode(sequence(1, 3000)) as n) b")
    threading.Timer(0.5, cursor.adbc_cancel).start()
    try:
        while cursor.fetchmany(10_000):
            pass
        raise SystemExit("the query was not cancelled")
    except flight_sql.Error:
        pass
with connection.cursor() as cursor:
    cursor.execute("select repeat('x', 1000) as s, n from (select explode(sequence(1, 100000)) as n) x")
    large: pyarrow.Table = cursor.fetch_arrow_table()
    assert large.num_rows == 100_000 and large.nbytes > 100_000_000
connection.close()
