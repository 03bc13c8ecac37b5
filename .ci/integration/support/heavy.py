"""Statements that need more than 512 MB unless they spill or stream, with their tables and answers."""

import hashlib
from pathlib import Path
from typing import NamedTuple

ROWS = 6_000  # of table t: n from 0 on, k = n % 1000, s of 46 bytes, of which 1000 take 263 MiB in all
MANY = 2_000_000  # rows of table big, which has n and k like t, and a distinct s of 128 bytes
SMALL = ("select count(*), sum(n) from small", "100,4950")


class Case(NamedTuple):
    """A statement and its only right answer; None: it cannot have one, and LIMIT is wanted.

    TARGET in the statement stands for a new table name.
    """

    sql: str
    answer: str | None


def either(sql: str, answer: str) -> Case:
    return Case(sql, answer)


def refused(sql: str) -> Case:
    return Case(sql, None)


LINE = "row {:08d} of a table that is none too small"
LENGTH = len(LINE.format(0))
STATEMENTS = [
    # Values that grow inside a batch.
    either("select max(length(repeat(s, 1000))) from t", str(LENGTH * 1000)),
    either("select length(max(repeat(s, 1000))) from t", str(LENGTH * 1000)),
    either("select count(*) from t where repeat(s, 1000) like '%nowhere%'", "0"),
    either("select max(length(concat(repeat(s, 500), repeat(s, 500), repeat(s, 500)))) from t", str(LENGTH * 1500)),
    either("select sum(length(lpad(s, 50000, 'xy'))) from t", str(ROWS * 50000)),
    either("select max(length(replace(repeat(s, 10), 'o', repeat('o', 2000)))) from t", str((LENGTH - 5 + 10000) * 10)),
    either("select max(length(regexp_replace(repeat(s, 10), 'o', repeat('o', 2000)))) from t", str((LENGTH - 5 + 10000) * 10)),
    refused("select length(replace(repeat('a', 10000000), 'a', repeat('b', 10000000)))"),
    refused("select length(regexp_replace(repeat('a', 10000000), 'a', repeat('b', 10000000)))"),
    refused("select length(concat_ws(repeat('-', 100000000), 'a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'i', 'j', 'k', 'l', 'm'))"),
    either("select max(size(split(repeat(s, 100), ' '))) from t", str(100 * 9 + 1)),
    either("select max(length(get_json_object(concat('{\"a\":\"', repeat(s, 500), '\"}'), '$.a'))) from t", str(LENGTH * 500)),
    either("select max(length(to_json(named_struct('a', repeat(s, 500))))) from t", str(LENGTH * 500 + 8)),
    either("select max(length(base64(cast(repeat(s, 500) as binary)))) from t", str((LENGTH * 500 + 2) // 3 * 4)),
    # Arrays that grow inside a batch.
    either("select max(size(sequence(1, 10000 + n - n))) from t", "10000"),
    either("select sum(size(transform(sequence(1, 20000 + n - n), x -> x * 2))) from t where n < 3000", str(3000 * 20000)),
    either("select count(*) from t lateral view explode(sequence(1, 300 + n - n)) e as x", str(ROWS * 300)),
    either("select max(length(big)) from (select repeat(s, 10000) big from t where n < 2) b lateral view explode(sequence(1, 10000)) e as x", str(LENGTH * 10000)),
    either("select max(pos) from t lateral view posexplode(split(repeat(s, 100), '')) e as pos, x where n < 2000", str(LENGTH * 100)),
    # Aggregates whose groups grow.
    refused("select length(group_concat(repeat(s, 1000))) from t"),
    refused("select size(collect_list(repeat(s, 1000))) from t"),
    refused("select size(collect_set(concat(repeat(s, 1000), n))) from t"),
    refused("select size(map_agg(n, repeat(s, 1000))) from t"),
    either("select sum(size(l)) from (select k, collect_list(repeat(s, 1000)) l from t group by k) g", str(ROWS)),
    either("select sum(length(l)) from (select k, group_concat(repeat(s, 1000)) l from t group by k) g", str(ROWS * LENGTH * 1000 + ROWS - 1000)),
    either("select sum(size(l)) from (select k, map_agg(n, repeat(s, 1000)) l from t group by k) g", str(ROWS)),
    either("select max(length(m)) from (select n, max(repeat(s, 1000)) m from t group by n) g", str(LENGTH * 1000)),
    either("select count(distinct repeat(s, 1000)) from t", str(ROWS)),
    # Many groups, sorts, joins, windows.
    either("select count(*) from (select n, x, count(*) c from t lateral view explode(sequence(1, 400)) e as x group by n, x) g", str(ROWS * 400)),
    either("select count(distinct n * 100 + x) from t lateral view explode(sequence(1, 400)) e as x", str((ROWS - 1) * 100 + 400)),
    either("select max(length(b)) from (select repeat(s, 1000) b from t order by b desc limit 5500) o", str(LENGTH * 1000)),
    either("select max(r) from (select row_number() over (order by repeat(s, 1000)) r from t) w", str(ROWS)),
    either("select max(length(f)) from (select first_value(repeat(s, 1000)) over (partition by 1 order by n) f from t) w", str(LENGTH * 1000)),
    either("select count(*) from (select n, repeat(s, 1000) b from t) a join (select n, repeat(s, 1000) b from t) c on a.n = c.n and a.b = c.b", str(ROWS)),
    either("select count(*) from (select distinct repeat(s, 1000) b from t) d", str(ROWS)),
    either("select count(*) from (select repeat(s, 1000) b from t union select repeat(s, 1000) b from t) u", str(ROWS)),
    either("select count(*) from (select repeat(s, 1000) b from t except select repeat(s, 1000) b from t where n > 0) u", "1"),
    # Constants, worked out before anything runs.
    refused("select length(repeat('x', 2147483647))"),
    refused("select size(sequence(1, 1000000000000))"),
    refused("select length(to_json(collect_list(repeat(s, 1000000)))) from t where n < 1000"),
    # Many files, so that rows are shuffled.
    either("select count(*), max(c) from (select s, count(*) c from big group by s) g", f"{MANY},1"),
    either("select count(distinct s), count(distinct n), count(distinct k) from big", f"{MANY},{MANY},1000"),
    either("select count(*) from (select s, k from big group by cube(s, k)) g", str(2 * MANY + 1001)),
    either("select count(*), max(a.n - b.n) from big a full join big b on a.s = b.s", f"{MANY},0"),
    either("select count(*) from big where s not in (select s from big where n > 0)", "1"),
    either("select count(*) from (select s from big intersect all select s from big) i", str(MANY)),
    either(f"select length(s) from big order by s limit 1 offset {MANY - 1}", "128"),
    either("select max(r) from (select rank() over (order by s) r from big) w", str(MANY)),
    either("select count(p) from (select lag(s) over (partition by k order by s) p from big) w", str(MANY - 1000)),
    either("select sum(size(l)) from (select collect_set(s) l from big group by k) g", str(MANY)),
    either("select max(d) from (select approx_distinct(s) d from big group by n) g", "1"),
    either("select max(size(l)) from (select collect_list(s) over (order by n) l from t) w", str(ROWS)),
    either("select max(length(concat(a.s, b.s))) from t a cross join t b where b.n < 2000", str(2 * LENGTH)),
    either("select c from big match_recognize (order by n measures count(s) as c pattern (a+) define a as n >= 0)",
           str(MANY)),
    # Rows that the coordinator holds.
    either("with recursive r(i, s) as (select 1, repeat(s, 30) from t union all "
           "select i + 1, concat(s, '.') from r where i < 100) select count(*), max(length(s)) from r",
           f"{ROWS * 100},{LENGTH * 30 + 99}"),
    either("select s from big", f"{MANY} lines"),
    either("select s from big order by s", f"{MANY} lines"),
    either(f"tail {MANY // 2} select s from big", f"{MANY // 2} lines"),
    # Writers.
    *(either(f"create table TARGET partitioned by (k) stored as {form} as select n, s, k from big where n < 200000; "
             "select count(*) from TARGET", "200000") for form in ("parquet", "textfile")),
    either("create table TARGET stored as parquet as select repeat(s, 1000) b from t; "
           "select sum(length(b)) from TARGET", str(ROWS * LENGTH * 1000)),
    # Large plans.
    either("select count(*) from (" + " union ".join(f"select n + {i} from t" for i in range(300)) + ") u",
           str(ROWS + 299)),
    either("select count(*) from (select distinct " + ", ".join(f"concat(s, {i}) c{i}" for i in range(2000))
           + " from t where n < 1500) d", "1500"),
    either("with c0 as (select n from small), "
           + ", ".join(f"c{i + 1} as (select a.n from c{i} a join c{i} b on a.n = b.n)" for i in range(40))
           + " select count(*) from c40", "100"),
    either("select max(" + "case " * 40 + "n" + " when 1 then 1 when 2 then 2 else 0 end" * 40 + ") from small", "2"),
]


def write_tables(folder: Path) -> str:
    """Writes the files of the tables, and returns the statements that define them."""

    def text(table: str, n: int) -> str:
        return hashlib.sha512(str(n).encode()).hexdigest() if table == "big" else LINE.format(n)

    ddl = ""
    for table, rows, files in (("t", ROWS, 1), ("small", 100, 1), ("big", MANY, 16)):
        (folder / table).mkdir()
        for file in range(files):
            lines = (f"{n},{n % 1000},{text(table, n)}\n" for n in range(file, rows, files))
            (folder / table / f"{file}.csv").write_text("".join(lines))
        ddl += (f"create external table {table} (n int, k int, s string) "
                f"row format delimited fields terminated by ',' location '{folder / table}';")
    return ddl
