"""EXCHANGE PARTITION changes no row, even if the types or properties of the tables differ."""

from harness import DIR, Tally, ask, must

wh, t = DIR + "/wh", Tally()


def rows(sql, where=wh):
    return sorted(ask(where, sql).rows)


def exchange(n, to, source, values, want, shown="*"):
    """The partition may be refused; its rows are the same in whichever table has it."""
    must(wh, f"create table to{n} {to}; create table from{n} {source}; insert into from{n} partition (p = 'x') values {values}")
    table = f"to{n}" if ask(wh, f"alter table to{n} exchange partition (p = 'x') with table from{n}").code == 0 else f"from{n}"
    t(rows(f"select {shown} from {table}") == want, f"from {source} to {to}", rows(f"select {shown} from {table}"))


P = "partitioned by (p string)"
exchange(1, f"(a int) {P} tblproperties ('skip.header.line.count'='1')", f"(a int) {P}", "(1), (2)", ["1,x", "2,x"])
exchange(2, f"(a int) {P}", f"(a string) {P}", "('k')", ["k,x"])
t.end("exchanged partitions kept their rows")
